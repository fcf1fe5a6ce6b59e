/* SPDX-License-Identifier: Apache-2.0 */
/* Forgetting origins: a cluster whose nodes are replaced now and then would
 * have more of them with each, in every vector and every cursor, for ever. */
#include "storage/upkeep/log_prune.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/array.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"

#include <stdlib.h>

struct pruning {
    struct log *log;
    const struct log_nodes *nodes;
    const struct log_pruned *shared; /* NULL: prune down to `kept` */
    size_t kept;
    uint64_t before;
    uint64_t first_place;
};

static bool is_of_node(const struct log *log, const struct log_origin *o)
{
    return !log_origin_is_partition(o) &&
           !log_origin_is_configured(log, o->origin);
}

static size_t count_of_nodes(const struct log *log)
{
    size_t count = 0;

    for (size_t n = 0; n < log->origin_count; n++) {
        count += is_of_node(log, &log->origins[n]);
    }
    return count;
}

static bool is_counted_on(const struct log *log,
                          const struct log_nodes *nodes,
                          uint64_t origin)
{
    for (size_t n = 0; n < nodes->count; n++) {
        if (event_same_node(nodes->list[n], origin)) {
            return true;
        }
    }
    return event_same_node(log->origin, origin);
}

static bool may_go(const struct pruning *p, const struct log_origin *o)
{
    return o->last.place < p->first_place && o->base.count == 0 &&
           o->sequence < p->before && is_of_node(p->log, o) &&
           !is_counted_on(p->log, p->nodes, o->origin);
}

/* That had its last event before the others; NULL: all stay. */
static struct log_origin *find(const struct pruning *p)
{
    struct log_origin *oldest = NULL;

    for (size_t n = 0; n < p->log->origin_count; n++) {
        struct log_origin *o = &p->log->origins[n];

        if (may_go(p, o) &&
            (oldest == NULL || o->sequence < oldest->sequence)) {
            oldest = o;
        }
    }
    return oldest;
}

static void forget(struct log *log, struct log_origin *o)
{
    if (o->sequence > 0) {
        log_pruned_note(&log->pruned,
                        (struct vector_entry){o->origin, o->sequence});
    }
    log_origin_remove(log, o);
}

static int forget_all(const struct pruning *p)
{
    HOLD(&p->log->known_lock);
    struct log_origin *o;
    size_t left = count_of_nodes(p->log);
    int count = 0;

    for (; left > p->kept && (o = find(p)) != NULL; left--) {
        forget(p->log, o);
        count++;
    }
    return count;
}

/* The floor would cover the events of an origin that has no visible one yet. */
static bool is_pending(const struct pruning *p, const struct log_origin *o)
{
    uint64_t first = o->mark_begin < o->mark_end
                         ? o->marks[o->mark_begin].sequence
                         : o->sequence;

    return first > p->log->pruned.floor && first <= p->shared->floor &&
           !vector_knows(&p->log->visible.vector, o->origin);
}

static int forget_shared(const struct pruning *p)
{
    HOLD(&p->log->known_lock);
    struct log *log = p->log;
    int count = 0;

    for (size_t n = 0; n < log->origin_count; n++) {
        if (is_pending(p, &log->origins[n])) {
            return RC_BUSY;
        }
    }
    for (size_t n = 0; n < p->shared->count; n++) {
        struct vector_entry last = p->shared->last[n];
        struct log_origin *o = log_origin_find(log, last.origin);

        if (last.sequence >= p->before ||
            log_pruned_covers(&log->pruned, last) ||
            (o != NULL && (o->sequence > last.sequence || !may_go(p, o)))) {
            continue;
        }
        if (o != NULL) {
            log_origin_remove(log, o);
        }
        log_pruned_note(&log->pruned, last);
        count++;
    }
    if (count > 0 && p->shared->unlisted <= log->pruned.floor) {
        log_pruned_note(
            &log->pruned,
            (struct vector_entry){VECTOR_FLOOR, p->shared->unlisted});
    }
    return count;
}

static int prune(struct pruning *p, struct why *why)
{
    struct log *log = p->log;
    struct log_stat stat;
    int count;
    int error;

    check(!log->read_only);
    if (log->failed) {
        return 0;
    }
    log_stat(log, &stat);
    p->first_place = stat.head_place;
    count = p->shared != NULL ? forget_shared(p) : forget_all(p);
    if (count <= 0) {
        return count;
    }
    error = log_flush_origins(log, NULL);
    return error == 0 ? count : log_append_failed(log, error, 0, why);
}

int log_prune(struct log *log,
              const struct log_nodes *nodes,
              size_t kept,
              uint64_t before_ms,
              struct why *why)
{
    struct pruning p = {
        .log = log, .nodes = nodes, .kept = kept, .before = before_ms << 16};

    return prune(&p, why);
}

int log_prune_import(struct log *log,
                     const struct log_pruned *shared,
                     uint64_t before_ms,
                     struct why *why)
{
    static const struct log_nodes none;
    struct pruning p = {.log = log,
                        .nodes = &none,
                        .shared = shared,
                        .before = before_ms << 16};

    return prune(&p, why);
}

bool log_prune_export(struct log *log, struct log_pruned *shared)
{
    const struct log_pruned *own = &log->pruned;
    bool added = own->unlisted > shared->unlisted;

    log_pruned_note(shared, (struct vector_entry){VECTOR_FLOOR, own->unlisted});
    for (size_t n = 0; n < own->count; n++) {
        if (!log_pruned_covers(shared, own->last[n])) {
            log_pruned_note(shared, own->last[n]);
            added = true;
        }
    }
    return added;
}

/* Those that had their last event first go first. */
uint64_t log_prune_crowd_ms(struct log *log,
                            const struct log_nodes *nodes,
                            size_t kept)
{
    HOLD(&log->known_lock);
    uint64_t *last = alloc_array(log->origin_count + 1, sizeof(last[0]));
    size_t all = count_of_nodes(log);
    size_t over = all > kept ? all - kept : 0;
    size_t count = 0;
    uint64_t crowd_ms = 0;

    for (size_t n = 0; n < log->origin_count; n++) {
        if (is_of_node(log, &log->origins[n]) &&
            log->origins[n].base.count == 0 &&
            !is_counted_on(log, nodes, log->origins[n].origin)) {
            last[count++] = log->origins[n].sequence;
        }
    }
    array_sort_u64(last, count);
    over = over < count ? over : count;
    if (over > 0 && last[over - 1] > 0) {
        crowd_ms = event_sequence_ms(last[over - 1]) + 1;
    }
    free(last);
    return crowd_ms;
}
