/* SPDX-License-Identifier: Apache-2.0 */
/* Many erasures can have one pattern, which is marked only once. */
#include "src/io/log/log_targets.h"

#include "src/io/log/log_locate.h"
#include "src/io/os/clock.h"
#include "storage/index/index_window.h"
#include "storage/upkeep/log_scrub.h"

#include <stdlib.h>

/* Each search reads up to LOG_SEEK_SLACK records while commits wait. A longer
 * backlog goes by its patterns, which the scrub reads in steps. */
#define SEARCHES_MAX 4096

struct targets {
    struct log *log;
    const struct erasure_table *table;
    struct log_stat stat;
    struct map patterns;
    size_t search_count;
    uint64_t next_place;
};

/* False: the name may cover a record that it has not marked. */
static bool mark_name(struct targets *t,
                      const struct erasure *e,
                      struct vector_entry name)
{
    struct event_location l;

    if (name.origin == ERASURE_NAME_KEY) {
        return log_find_mark(t->log, name.sequence);
    }
    /* The record may be stored under another epoch or origin. */
    if (event_is_engine(name.sequence) &&
        (e->foreign || t->table->histories.count > 0)) {
        return false;
    }
    if (t->search_count++ >= SEARCHES_MAX) {
        return false;
    }
    log_locate(t->log, name, &l);
    if (l.place > 0) {
        index_window_mark(log_index(t->log), INDEX_TO_ERASE, l.place);
        return !l.keyed || log_find_mark(t->log, l.key_digest);
    }
    /* An event that has left the log may still have a copy there. */
    return l.state == EVENT_LOCATION_AHEAD ||
           (l.state != EVENT_LOCATION_DAMAGED &&
            l.state != EVENT_LOCATION_UNREADABLE &&
            t->stat.corrupt_count == 0 && !log_find_any_duplicate(t->log));
}

static void mark_erasure(void *context, const struct erasure *e)
{
    struct targets *t = context;
    struct bytes prefix = e->pattern;
    struct bytes rest = e->names;
    struct vector_entry name;
    bool found = rest.len > 0;

    prefix.len -= prefix.data[prefix.len - 1] == '*';
    if (map_find(&t->patterns, prefix) != NULL) {
        return;
    }
    while (found && erasure_take_pair(&rest, &name)) {
        found = mark_name(t, e, name);
    }
    if (!found) {
        (void)map_add(&t->patterns, sizeof(struct map_node), prefix);
        index_window_mark_pattern(
            log_index(t->log), INDEX_TO_ERASE, prefix, t->stat.first_place);
    }
}

static void free_pattern(struct map_node *node, void *context)
{
    (void)context;
    free(node);
}

void log_targets_mark(struct log *log,
                      const struct erasure_table *table,
                      uint64_t edition)
{
    struct targets t = {.log = log, .table = table};

    log_stat(log, &t.stat);
    map_init(&t.patterns, table->entries.seed);
    erasure_table_since(table, edition, mark_erasure, &t);
    map_each(&t.patterns, free_pattern, NULL);
    map_done(&t.patterns);
}

bool log_targets_erase_copies(struct erasure_copies *c, struct buffer *names)
{
    struct bytes rest = buffer_view(names);
    struct vector_entry name;
    bool added = false;

    while (erasure_take_pair(&rest, &name)) {
        struct event *event = c->log.record(c->log.context, name);

        added |= event != NULL &&
                 erasure_copies_erase(c, event, clock_now().wall_ms);
        event_unref(event);
    }
    buffer_clear(names);
    return added;
}

static bool is_erased(void *context, const struct record *r)
{
    const struct targets *t = context;
    const struct erasure_event event = {
        r->channel, r->origin, r->sequence, record_key_digest(r), r->time_ms};

    return !r->gone && r->blank == EVENT_NOT_BLANK &&
           erasure_table_covers_ever(t->table, &event);
}

static bool mark_erased(uint64_t place, const struct record *r, void *context)
{
    struct targets *t = context;

    if (is_erased(t, r)) {
        index_window_mark(log_index(t->log), INDEX_TO_ERASE, place);
    }
    t->next_place = place + 1;
    return true;
}

int log_targets_erase_archived(struct log *log,
                               const struct erasure_table *table,
                               struct why *why)
{
    struct targets t = {.log = log, .table = table, .next_place = 1};
    struct log_scrub pass = {.task = INDEX_TO_ERASE,
                             .is_erased = is_erased,
                             .context = &t,
                             .until = UINT64_MAX};
    uint64_t from = 0;
    int rc = 0;

    while (rc == 0 && table->archive != NULL && from < t.next_place) {
        from = t.next_place;
        rc = log_read(log, from, LOG_PAGE_BYTES_MAX, mark_erased, &t, why);
    }
    while (rc == 0 && pass.from != UINT64_MAX) {
        rc = log_scrub_step(log, &pass, why);
    }
    return rc;
}
