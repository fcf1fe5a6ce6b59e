/* SPDX-License-Identifier: Apache-2.0 */
/* A position whose check stays pending is ahead of the log, so its reader gets
 * nothing of that partition until the check is decided. */
#include "src/node/scope/scope_check.h"

#include "base/alloc.h"
#include "base/event/rank.h"
#include "base/larger.h"
#include "proto/appsync/cursor.h"
#include "src/node/config/shard_options.h"
#include "src/node/source/source_digest.h"

#define CHECK_MASK CURSOR_CHECK_MASK
#define UNCHECKED CHECK_MASK /* pending, for a position that has no check */
#define CACHE_PARTITIONS 1024
#define CACHE_WAYS 4
#define EPOCHS_MAX 8 /* in which a cursor's record is looked for */

/* This cell is up to date if it has asked the engine so long after a cursor. */
#define CURRENT_MS 5000

/* A busy partition must not displace the position of an idle one. */
struct scope_check_cache {
    size_t count;
    struct scope_check_row {
        uint64_t origin; /* 0: unused */
        size_t next;
        uint64_t sequences[CACHE_WAYS];
        uint32_t checks[CACHE_WAYS];
    } rows[CACHE_PARTITIONS];
};

/* What the log has at a position. An epoch begins with a stand-in for the last
 * record that it shares with the one before (src/node/source/source_epoch.h).
 */
struct found_record {
    uint64_t time_ms; /* of the event there; 0: there is none */
    uint64_t before;  /* in a hole, the event before it; otherwise 0 */
    uint64_t start;   /* of its epoch, unless the position is later; or 0 */
    bool trimmed;     /* what was there has left the log, */
    uint64_t next_ms; /* and this is the time of what is left; 0: not known */
};

/* A lookup gives the first record at or after a position. */
static struct found_record look(const struct shard_options *options,
                                uint64_t origin,
                                uint64_t sequence)
{
    const struct shard_lookup *lookup = &options->lookup;
    struct vector_entry name = {origin, sequence};
    struct event *e = lookup->record(lookup->context, name);
    struct found_record found = {0};

    if (e != NULL && e->sequence == sequence) {
        found.time_ms = e->gone ? 0 : e->time_ms;
    } else if (e != NULL && e->predecessor < sequence) {
        found.before = e->gone ? 0 : e->predecessor;
    }
    if (e != NULL && event_epoch(e->predecessor) < event_epoch(sequence)) {
        found.start = e->sequence;
    }
    found.trimmed =
        e == NULL || e->predecessor >= sequence ||
        (e->gone && event_epoch(e->predecessor) == event_epoch(e->sequence));
    found.next_ms = e != NULL && !e->gone ? e->time_ms : 0;
    event_unref(e);
    return found;
}

/* The position of a record's number, in `epoch` or the one that it continues.
 */
static uint64_t position_of(const struct shard_options *options,
                            uint64_t origin,
                            uint64_t epoch,
                            uint64_t number)
{
    uint64_t at = event_engine_sequence(epoch, number);

    while (epoch > 0 && look(options, origin, at).start > at) {
        at = event_engine_sequence(--epoch, number);
    }
    return at;
}

/* The time of the record at a position; 0: not known. The start of an epoch
 * stands for the record from which it continues. */
static uint64_t time_at(const struct shard_options *options,
                        struct vector_entry e)
{
    struct found_record found = look(options, e.origin, e.sequence);

    while (found.time_ms == 0 && found.start == e.sequence) {
        e.sequence = position_of(options,
                                 e.origin,
                                 event_epoch(e.sequence) - 1,
                                 event_number(e.sequence));
        found = look(options, e.origin, e.sequence);
    }
    return found.time_ms;
}

/* The last position up to `e` that its epoch shares with the later `epoch`. Its
 * number is 0 if the log cannot tell. */
static uint64_t last_common(const struct shard_options *options,
                            struct vector_entry e,
                            uint64_t epoch)
{
    uint64_t number = event_number(e.sequence);

    for (; number > 0 && epoch > event_epoch(e.sequence); epoch--) {
        uint64_t first = event_engine_sequence(epoch, 0);
        uint64_t start = look(options, e.origin, first).start;

        number = smaller(number, event_number(start));
    }
    return event_engine_sequence(event_epoch(e.sequence), number);
}

static size_t index_in(const struct scope *scope, uint64_t origin)
{
    return rank_find(
        scope->partitions, scope->count, sizeof(origin), 0, origin);
}

bool scope_check_pending(const struct scope *scope,
                         const struct vector *at,
                         uint64_t origin)
{
    return cursor_has_pending(at) &&
           (origin == 0 || cursor_pending(at, index_in(scope, origin)) != 0);
}

/* The last record of an idle partition leaves the log, but not the registry. */
static uint64_t saved_time(const struct shard_options *options,
                           struct vector_entry e)
{
    return options->registry != NULL ? source_digest_time(options->registry, e)
                                     : 0;
}

static struct scope_check_row *row_of(struct scope_check_cache **cache,
                                      uint64_t origin)
{
    struct scope_check_cache *c =
        *cache != NULL ? *cache : (*cache = alloc_zero(sizeof(**cache)));
    size_t i = origin % CACHE_PARTITIONS; /* origins are hashes */

    if (c->count > CACHE_PARTITIONS * 3 / 4) { /* most are retired */
        memset(c, 0, sizeof(*c));
    }
    while (c->rows[i].origin != origin && c->rows[i].origin != 0) {
        i = (i + 1) % CACHE_PARTITIONS;
    }
    c->count += c->rows[i].origin == 0;
    c->rows[i].origin = origin;
    return &c->rows[i];
}

static void remember(struct scope_check_row *row,
                     uint64_t sequence,
                     uint64_t time_ms)
{
    row->sequences[row->next] = sequence;
    row->checks[row->next] = (uint32_t)(time_ms & CHECK_MASK);
    row->next = (row->next + 1) % CACHE_WAYS;
}

void scope_check_note(struct scope_check_cache **cache,
                      struct vector_entry name,
                      uint64_t time_ms)
{
    if (time_ms != 0) {
        remember(row_of(cache, name.origin), name.sequence, time_ms);
    }
}

static uint64_t check_of(struct scope_check_cache **cache,
                         const struct shard_options *options,
                         struct vector_entry name)
{
    struct scope_check_row *row = row_of(cache, name.origin);
    const struct shard_lookup *lookup = &options->lookup;
    struct vector have;
    uint64_t time_ms;

    for (size_t i = 0; i < CACHE_WAYS; i++) {
        if (row->sequences[i] == name.sequence) {
            return row->checks[i];
        }
    }
    time_ms = time_at(options, name);
    if (time_ms == 0) {
        (void)lookup->vector(lookup->context, &have);
        if (vector_get(&have, name.origin) < name.sequence) {
            return 0; /* the event can still come */
        }
        time_ms = saved_time(options, name);
    }
    remember(row, name.sequence, time_ms);
    return time_ms & CHECK_MASK;
}

void scope_check_add(struct scope_check_cache **cache,
                     const struct shard_options *options,
                     const struct scope *scope,
                     struct cursor *cursor)
{
    struct vector *at = &cursor->at;
    bool pending;
    size_t i = 0;

    if (scope == NULL || scope->nodes) {
        return;
    }
    pending = cursor_has_pending(at);
    for (; i < at->count && at->entries[i].origin < CURSOR_CHECKS; i++) {
        struct vector_entry e = at->entries[i];
        uint64_t check =
            pending ? cursor_pending(at, index_in(scope, e.origin)) : 0;

        if (check == UNCHECKED) {
            check = 0;
        } else if (check == 0 && event_number(e.sequence) > 0) {
            check = check_of(cache, options, e);
        }
        cursor->checks[i] = (uint32_t)check;
    }
    cursor->check_count = i;
    if (pending) {
        cursor_clear_pending(at);
    }
}

/* The time with these low bits that is nearest to `near_ms`. */
static uint64_t time_of(uint64_t check, uint64_t near_ms)
{
    uint64_t ahead = (check - near_ms) & CHECK_MASK;

    return ahead <= CHECK_MASK / 2
               ? near_ms + ahead
               : near_ms - smaller(near_ms, CHECK_MASK + 1 - ahead);
}

static bool has_record(const struct shard_options *options,
                       struct vector_entry *e,
                       uint64_t epoch,
                       uint64_t check)
{
    uint64_t sequence = event_engine_sequence(epoch, event_number(e->sequence));

    if ((look(options, e->origin, sequence).time_ms & CHECK_MASK) != check) {
        return false;
    }
    e->sequence = sequence;
    return true;
}

enum verdict {
    VERDICT_VALID, /* or there is nothing to compare with */
    VERDICT_AHEAD,
    VERDICT_OTHER, /* the log has another record there, or may have */
};

/* Moves `e` to this cluster's epochs. `have` is the partition's last sequence.
 */
static enum verdict place(const struct shard_options *options,
                          uint64_t have,
                          uint64_t check,
                          struct vector_entry *e)
{
    uint64_t last = event_epoch(have);
    uint64_t epoch = event_epoch(e->sequence);
    uint64_t own = smaller(epoch, last);
    uint64_t number = event_number(e->sequence);
    struct found_record found;
    uint64_t before_ms;

    if (check == UNCHECKED && epoch > last && number > 0) {
        return VERDICT_OTHER;
    }
    if (check == 0 || check == UNCHECKED) {
        e->sequence = position_of(options, e->origin, own, number);
        return VERDICT_VALID;
    }
    e->sequence = event_engine_sequence(own, number);
    if ((time_at(options, *e) & CHECK_MASK) == check) {
        return VERDICT_VALID;
    }
    for (uint64_t back = 0; back <= smaller(last, EPOCHS_MAX); back++) {
        if (last - back != own && has_record(options, e, last - back, check)) {
            return VERDICT_VALID;
        }
    }
    if (own < last) {
        /* Unless it is too new for that, it may be this cluster's own. */
        found = look(options, e->origin, e->sequence);
        if (found.trimmed && (found.next_ms == 0 ||
                              time_of(check, found.next_ms) <= found.next_ms)) {
            return VERDICT_VALID;
        }
    }
    if (number > event_number(have)) {
        e->sequence = event_engine_sequence(larger(epoch, last), number);
        return VERDICT_AHEAD;
    }
    found =
        look(options, e->origin, position_of(options, e->origin, last, number));
    before_ms =
        found.before != 0 ? look(options, e->origin, found.before).time_ms : 0;
    if (found.time_ms != 0 || before_ms > time_of(check, before_ms) ||
        (found.before != 0 && last > 0) ||
        (epoch > last && (saved_time(options, *e) & CHECK_MASK) != check)) {
        e->sequence = event_engine_sequence(last + 1, number);
        return VERDICT_OTHER;
    }
    e->sequence = position_of(options, e->origin, own, number);
    return VERDICT_VALID;
}

/* Whether a position that place() has moved may have passed a loss unawares. A
 * node can append a peer's new records to its own lost ones before it notices.
 * A single node without a control topic gets such cursors only from a cell that
 * will never hear of the loss, and each move from there would get a gap. */
static bool passes_loss(const struct shard_options *options,
                        uint64_t from,
                        uint64_t to)
{
    return event_epoch(to) > event_epoch(from) &&
           (options->clustered || options->config->cell_name != NULL);
}

void scope_check_read(const struct shard_options *options,
                      const struct scope *scope,
                      const struct vector *have,
                      const struct cursor *cursor,
                      struct vector *at)
{
    struct vector pending;

    pending.count = 0;
    for (size_t i = 0; scope != NULL && i < at->count; i++) {
        struct vector_entry *in = &at->entries[i];
        struct vector_entry e = *in;
        uint64_t check = 0;

        if (cursor != NULL && !scope->nodes) {
            check = i < cursor->check_count ? cursor->checks[i] : 0;
            check = check != 0 ? check : UNCHECKED;
        }
        if (event_is_engine(e.sequence) &&
            scope_has_partition(scope, e.origin)) {
            enum verdict verdict =
                place(options, vector_get(have, e.origin), check, &e);
            bool passes = passes_loss(options, in->sequence, e.sequence);

            if (verdict != VERDICT_VALID || passes) {
                cursor_set_pending(&pending, index_in(scope, e.origin), check);
            }
            /* The cursor moves only together with its gap. */
            in->sequence = passes ? in->sequence : e.sequence;
        }
    }
    vector_merge(at, &pending);
}

void scope_check_drop(const struct shard_options *options,
                      const struct scope *scope,
                      const struct vector *have,
                      struct vector *at)
{
    for (size_t i = 0; scope != NULL && i < at->count; i++) {
        struct vector_entry *e = &at->entries[i];
        uint64_t last = vector_get(have, e->origin);

        if (scope_has_partition(scope, e->origin) &&
            scope_check_pending(scope, at, e->origin)) {
            (void)place(options,
                        last,
                        cursor_pending(at, index_in(scope, e->origin)),
                        e);
            e->sequence =
                smaller(e->sequence,
                        event_engine_sequence(event_epoch(last),
                                              event_number(e->sequence)));
        }
    }
    cursor_clear_pending(at);
}

static bool ends_before(const struct scope_check_reader *reader,
                        struct vector_entry e,
                        uint64_t after_ms)
{
    const struct shard_cluster *cluster = &reader->options->cluster;

    return cluster->ends_before != NULL &&
           cluster->ends_before(
               cluster->context, e, reader->began_ms + after_ms);
}

/* A record that is newer than all that the log has is from the engine's present
 * history, and this cell has yet to notice the failover. */
static bool is_outdated(const struct scope_check_reader *reader,
                        uint64_t origin,
                        uint64_t time_ms,
                        uint64_t last_ms)
{
    return time_ms > last_ms && time_ms < reader->now.wall_ms + CURRENT_MS &&
           !ends_before(
               reader, (struct vector_entry){origin, UINT64_MAX}, CURRENT_MS);
}

/* The position before the partition's first event that is newer than `time_ms`,
 * but no later than `limit`. If the log cannot be read, the gap is longer. A
 * reader before the start of its epoch would pass that without another gap. */
static uint64_t rewind_to(const struct shard_options *options,
                          struct vector_entry limit,
                          uint64_t time_ms)
{
    const struct shard_lookup *lookup = &options->lookup;
    struct vector at;

    limit.sequence = larger(limit.sequence,
                            look(options, limit.origin, limit.sequence).start);
    at.count = 1;
    at.entries[0] = limit;
    if (lookup->since(lookup->context, time_ms + 1, &at) != 0) {
        return limit.sequence;
    }
    return larger(vector_get(&at, limit.origin), EVENT_ENGINE_BIT);
}

/* Moves a position out of a lost history. False: it has to wait. */
static bool leave_lost(const struct scope_check_reader *reader,
                       enum verdict verdict,
                       uint64_t last,
                       uint64_t check,
                       struct vector_entry *e)
{
    uint64_t last_ms = look(reader->options, e->origin, last).time_ms;
    uint64_t time_ms =
        time_of(check, last_ms != 0 ? last_ms : reader->now.wall_ms);

    /* Without a time, the reader continues from the same number. */
    time_ms = check != UNCHECKED ? time_ms : UINT64_MAX - 1;
    if (verdict == VERDICT_AHEAD
            ? !ends_before(reader, *e, SCOPE_CHECK_FRESH_MS)
            : last_ms != 0 &&
                  is_outdated(reader, e->origin, time_ms, last_ms)) {
        return false;
    }
    e->sequence = smaller(
        last,
        event_engine_sequence(event_epoch(last), event_number(e->sequence)));
    e->sequence = rewind_to(reader->options, *e, time_ms);
    return true;
}

bool scope_check_decide(const struct scope_check_reader *reader,
                        struct vector *at,
                        struct vector *ret_from)
{
    const struct shard_options *options = reader->options;
    struct vector have;
    bool lost = false;

    vector_copy(ret_from, at);
    (void)options->lookup.vector(options->lookup.context, &have);
    for (size_t i = 0; i < reader->scope->count; i++) {
        uint64_t origin = reader->scope->partitions[i];
        uint64_t last = larger(vector_get(&have, origin), EVENT_ENGINE_BIT);
        uint64_t check = cursor_pending(at, i);
        const struct vector_entry was = {origin, vector_get(at, origin)};
        struct vector_entry e = was;
        enum verdict verdict;

        if (check == 0) {
            continue;
        }
        verdict = place(options, last, check, &e);
        if (reader->rewinds && verdict != VERDICT_VALID &&
            leave_lost(reader, verdict, last, check, &e)) {
            verdict = VERDICT_VALID;
            lost = true;
        }
        if (passes_loss(options, was.sequence, e.sequence)) {
            if (!reader->rewinds) {
                continue;
            }
            (void)vector_set(
                ret_from,
                origin,
                last_common(options, was, event_epoch(e.sequence)));
            cursor_set_pending(ret_from, i, 0);
            lost = true;
        }
        (void)vector_set(at, origin, e.sequence);
        cursor_set_pending(at, i, verdict == VERDICT_VALID ? 0 : check);
    }
    return lost;
}
