/* SPDX-License-Identifier: Apache-2.0 */
/* The record is under known_lock, which no call of the index may be. */
#include "storage/log/log_loss.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_state.h"

#include <stdlib.h>

/* The names take at most 1.2 % of the log's budget, and 6 MB. */
#define LOG_BYTES_PER_NAME 2048
#define NAMES_MIN 512
#define NAMES_MAX 250000

void log_loss_init(struct log *log, const struct log_options *options)
{
    size_t names = larger(
        smaller(options->bytes_max / LOG_BYTES_PER_NAME, NAMES_MAX), NAMES_MIN);

    loss_table_init(&log->losses.table, options->index_seed, names);
    index_pin_losses(log->index, &log->losses.table);
}

void log_loss_done(struct log *log)
{
    loss_table_done(&log->losses.table);
    free(log->losses.told);
}

static void *copy_of(const void *data, size_t bytes)
{
    return bytes > 0 ? memcpy(alloc_raw(bytes), data, bytes) : NULL;
}

void log_loss_begin(struct log *log)
{
    struct log_losses *l = &log->losses;

    l->old_table = l->table;
    l->old_fork_count = log->forks.count;
    l->old_origin_count = log->origin_count;
    l->old_origins =
        copy_of(log->origins, log->origin_count * sizeof(*log->origins));
    for (size_t n = 0; n < l->old_origin_count; n++) {
        struct log_origin *o = &l->old_origins[n];

        o->breaks = copy_of(o->breaks, o->break_count * sizeof(*o->breaks));
    }
    loss_table_begin(&l->table);
}

/* Other threads may have added origins, and what peers have forgotten. */
void log_loss_end(struct log *log, bool committed)
{
    struct log_losses *l = &log->losses;

    for (size_t n = 0; n < l->old_origin_count; n++) {
        struct log_origin *old = &l->old_origins[n];
        struct log_origin *o = log_origin_find(log, old->origin);

        check(o != NULL && o->loss.holes == old->loss.holes);
        free(committed ? old->breaks : o->breaks);
        if (!committed) {
            old->loss.forgotten = o->loss.forgotten;
            o->loss = old->loss;
            o->low = old->low;
            o->low_known = old->low_known;
            o->breaks = old->breaks;
            o->break_count = old->break_count;
        }
    }
    free(l->old_origins);
    log->forks.count = committed ? log->forks.count : l->old_fork_count;
    loss_table_end(&l->table, committed ? NULL : &l->old_table);
}

/* Every loss enters the record here. */
static void add(struct log *log,
                const struct loss_bounds *loss,
                struct bytes channel,
                bool pending)
{
    struct loss_bounds wide;
    struct log_origin *o;

    if (loss->key == 0) {
        wide = *loss;
    } else if (!loss_table_raise(
                   &log->losses.table, loss, channel, pending, &wide)) {
        return;
    }
    o = log_origin_find(log, wide.origin);
    if (o != NULL) {
        wide.unknown = wide.removal = wide.last;
        loss_table_merge(&o->loss.all, &wide);
    }
}

void log_loss_unknown(struct log *log, uint64_t key, struct vector_entry last)
{
    struct loss_bounds loss = {.key = key, .origin = last.origin};

    loss.last = loss.unknown = loss.removal = last.sequence;
    add(log, &loss, bytes_of(NULL, 0), false);
}

void log_loss_unread(struct log *log, struct log_origin *o, uint64_t sequence)
{
    /* A partition's first record follows EVENT_ENGINE_BIT, which is none. */
    if (sequence > o->loss.unread && sequence != EVENT_ENGINE_BIT) {
        o->loss.unread = sequence;
        o->loss.earlier_ms = o->loss.unread_ms;
        o->loss.unread_ms =
            larger(log->taken.clock_ms, log_taken_last_ms(&log->taken));
    }
}

void log_loss_break(struct log *log,
                    struct log_origin *o,
                    uint64_t until,
                    bool describes)
{
    o->loss.reach = larger(o->loss.reach, until);
    if (!describes) {
        log_loss_unread(log, o, until);
        log_loss_unknown(log, 0, (struct vector_entry){o->origin, until});
    }
}

/* Events come in runs of one namespace, which then need one hash. */
static uint64_t key_of(struct log *log, struct bytes name, uint64_t origin)
{
    struct log_loss_key *k = &log->losses.last_key;

    check(name.len <= sizeof(k->name));
    if (name.len == 0) {
        return 0;
    }
    if (origin != k->origin || !bytes_equal(name, bytes_of(k->name, k->len))) {
        memcpy(k->name, name.data, name.len);
        k->len = name.len;
        k->origin = origin;
        k->key = loss_table_key(name, origin);
    }
    return k->key;
}

static void note_event(struct log *log, const struct log_loss *l)
{
    const struct record *r = l->record;
    bool cuts =
        l->kind == LOG_LOSS_DELETED &&
        (!log->spaces.latest ||
         index_latest_role(log->index, r->channel, l->place) == INDEX_ORDINARY);
    struct loss_bounds loss = {.origin = r->origin, .last = r->sequence};
    struct bytes channel = r->channel;
    HOLD(&log->known_lock);
    bool pending = !log->visible.all && event_origin_copies(r->origin) > 1 &&
                   r->sequence > vector_get(&log->visible.vector, r->origin);

    check(!r->gone);
    loss.key = key_of(log, event_namespace(r->channel), r->origin);
    if (l->kind == LOG_LOSS_DROPPED) {
        loss.last = channel.len = 0; /* LOG_LOSS_DELETED has noted those */
        loss.dropped = r->sequence;
        loss.dropped_place = l->place;
        loss.dropped_since = l->since;
    } else if (l->kind == LOG_LOSS_REMOVAL) {
        struct log_origin *o = log_origin_find(log, r->origin);

        check(o != NULL);
        loss.removal = r->sequence;
        o->loss.forgotten = larger(o->loss.forgotten, r->sequence);
        o->loss.reach = larger(o->loss.reach, r->sequence);
    } else if (cuts) {
        /* A move can bring back a pending end, with a part of its stream. */
        loss_table_cut(&log->losses.table, r->channel, r->end && !pending);
    }
    add(log, &loss, channel, pending);
}

/* A full list first loses what the log has trimmed. */
static void add_hole(struct log_origin *o,
                     uint64_t key,
                     bool evicted,
                     struct log_base_entry hole)
{
    struct log_loss_holes *h = o->loss.holes;

    while (h != NULL && (h->key != key || h->evicted != evicted)) {
        h = h->next;
    }
    if (h == NULL) {
        h = alloc_raw(sizeof(*h));
        *h = (struct log_loss_holes){
            .next = o->loss.holes, .key = key, .evicted = evicted};
        o->loss.holes = h;
    }
    /* Pending stand-ins come again at later places. */
    h->count = RANK_OF(h->entries, h->count, sequence, hole.sequence);
    if (h->count >= h->capacity) {
        h->count = 0;
        for (size_t n = 0; n < h->capacity; n++) {
            if (h->entries[n].sequence > o->low) {
                h->entries[h->count++] = h->entries[n];
            }
        }
        h->capacity = 2 * h->count + 4;
        h->entries = alloc_array_resize(h->entries, h->capacity, sizeof(hole));
    }
    h->entries[h->count++] = hole;
}

/* A stand-in names only namespaces. So it counts for all their channels, unless
 * the record already has its events. */
static void note_stand_in(struct log *log, const struct log_loss *l)
{
    HOLD(&log->known_lock);
    const struct record *r = l->record;
    struct log_origin *o = log_origin_find(log, r->origin);
    bool found = l->kind != LOG_LOSS_REPLACED;
    bool between = l->kind == LOG_LOSS_BETWEEN;
    bool unread = found && l->place > log->losses.saved_place;
    bool blank = r->blank != EVENT_NOT_BLANK;
    bool by_engine = blank && bytes_contain_text(r->channel, EVENT_GONE_UNREAD);
    struct bytes rest = bytes_from(r->channel, 1);
    struct loss_bounds loss = {.origin = r->origin,
                               .evicted = blank || between ? 0 : r->sequence,
                               .dropped = blank && !by_engine ? r->sequence : 0,
                               .dropped_place = blank ? l->place : 0};

    check(o != NULL && r->gone && l->place > 0);
    o->loss.reach = larger(o->loss.reach, r->sequence);
    o->loss.between = larger(o->loss.between, between ? r->sequence : 0);
    o->loss.has_evicted |= !blank;
    log_loss_unread(log, o, unread ? r->sequence : 0);
    if (unread || (found && !log->losses.loaded)) {
        loss.last = loss.unknown = loss.removal = r->sequence;
    }
    do {
        struct bytes name_space = {0};

        (void)bytes_split(&rest, '/', &name_space);
        loss.key = key_of(log, name_space, r->origin);
        add(log, &loss, bytes_of(NULL, 0), false);
        if (between ||
            (found && blank && (by_engine || r->sequence <= o->loss.unread))) {
            add_hole(o,
                     loss.key,
                     between,
                     (struct log_base_entry){r->sequence, l->place});
        }
    } while (rest.len > 0);
}

void log_loss_note(struct log *log, const struct log_loss *loss)
{
    check((loss->record == NULL) == (loss->kind == LOG_LOSS_VALUES));
    if (loss->record == NULL) {
        HOLD(&log->known_lock);

        for (size_t n = 0; n < log->origin_count; n++) {
            log->origins[n].loss.values = log->origins[n].sequence;
        }
    } else if (loss->kind >= LOG_LOSS_REPLACED) {
        note_stand_in(log, loss);
    } else if (loss->record->channel.len > 0) { /* else see log_lost_left() */
        note_event(log, loss);
    }
}

struct loss_bounds log_loss_of(const struct log *log,
                               const struct log_origin *o,
                               struct bytes name)
{
    struct loss_bounds loss = {.last = UINT64_MAX};

    if (name.len > 1) {
        loss = loss_table_find(
            &log->losses.table, event_namespace(name), name, o->origin);
    }
    if (name.len > 0) { /* a reader of all channels meets the stand-ins */
        loss_table_merge(&loss, &o->loss.all);
    }
    loss.evicted = smaller(loss.evicted, loss.last);
    loss.dropped = smaller(loss.dropped, loss.last);
    return loss;
}

static struct loss_report report_origins(struct log *log,
                                         struct bytes name,
                                         const struct vector *after)
{
    HOLD(&log->known_lock);
    struct loss_report r = {.damaged_place = log->damage.left_place};

    r.any = r.trimmed = r.removal = log_pruned_gone(&log->pruned, after);
    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        uint64_t had = vector_get(after, o->origin);

        if (had < larger(o->low, o->loss.reach)) {
            const struct loss_bounds loss = log_loss_of(log, o, name);

            /* The records that an engine has lost were of any channel. */
            if (had < loss.last ||
                event_epoch(had) < event_epoch(o->sequence)) {
                r.any = true;
                r.trimmed |= had < o->low;
            }
            r.evicted |= larger(had, o->low) < loss.evicted;
            r.between |=
                larger(had, o->low) < smaller(o->loss.between, loss.last);
            r.removal |= had < loss.removal;

            /* A removal may have been among the values that were lost. */
            r.removal |= had < smaller(o->loss.values, loss.last) &&
                         had < vector_get(&log->visible.vector, o->origin);
            r.dropped_place = larger(r.dropped_place, loss.dropped_place);
            r.dropped_since = larger(r.dropped_since, loss.dropped_since);
        }
    }
    return r;
}

struct loss_report log_loss_report(struct log *log,
                                   struct bytes name,
                                   const struct vector *after)
{
    struct loss_report r = report_origins(log, name, after);

    check(r.any || !(r.trimmed || r.evicted));

    /* A channel's winner replaces whatever its reader has. */
    r.removal =
        r.removal && name.len > 0 && !index_latest_has_winner(log->index, name);
    if (r.dropped_place > 0) {
        r.aged_before = index_expired_before(log->index, event_namespace(name));
        r.aged_before = r.aged_before == INDEX_UNLIMITED ? 0 : r.aged_before;
    }
    return r;
}

void log_loss_forgotten(struct log *log,
                        const struct vector *heard,
                        struct vector *ret)
{
    HOLD(&log->known_lock);

    ret->count = 0;
    for (size_t n = 0; n < log->origin_count; n++) {
        struct log_origin *o = &log->origins[n];
        uint64_t last = smaller(vector_get(heard, o->origin), o->sequence);

        o->loss.forgotten = larger(o->loss.forgotten, last);
        if (o->loss.forgotten > 0) {
            (void)vector_raise(ret, o->origin, o->loss.forgotten);
        }
    }
}

void log_loss_values(struct log *log, struct vector *ret)
{
    HOLD(&log->known_lock);

    ret->count = 0;
    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        (void)vector_raise(ret, o->origin, o->loss.values);
    }
}
