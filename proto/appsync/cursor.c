/* SPDX-License-Identifier: Apache-2.0 */
/* A cursor as text, and back. These entries follow those of real origins:
 *
 *     FOLD_ORIGIN          the ID of the fold's table
 *     SHARED_ORIGIN        its shared sequence, if it has one
 *     RUNS_ORIGIN + n      five runs each, from the low bits on
 *     CURSOR_CHECKS + n    two checks each, and the bit of an engine's sequence
 *     SNAPSHOT_ORIGIN + o  origin o of the snapshot's vector
 *     ENDED_ORIGIN         `incomplete`
 *     TOLD_ORIGIN          `told_ms`, as a sequence
 *     ENDED_ORIGIN + p     the stamp of a process
 *
 * A run has 10 bits of length and above them 2 bits of kind. The runs pass
 * through the table once for each of the two vectors. An origin stays listed if
 * no run is left for it, or if it fits no kind; it then overrides its run. */
#include "proto/appsync/cursor.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/event/event.h"
#include "base/event/rank.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/text.h"

#define CURSOR_VERSION 1
#define CURSOR_CHECKSUM_BYTES 4

#define FOLD_ORIGIN (CURSOR_CHECKS - CURSOR_FOLD_ENTRIES)
#define SHARED_ORIGIN (FOLD_ORIGIN + 1)
#define RUNS_ORIGIN (FOLD_ORIGIN + 2)
#define SNAPSHOT_ORIGIN (EVENT_ORIGIN_MAX + 1)
#define ENDED_ORIGIN (2 * SNAPSHOT_ORIGIN)
#define TOLD_ORIGIN (ENDED_ORIGIN + 1)
#define TOLD_SHIFT 16

#define WORDS ((size_t)CURSOR_FOLD_ENTRIES - 2)
#define WORD_RUNS 5
#define RUN_BITS 12
#define LENGTH_BITS 10
#define LENGTH_MAX 1023

enum run_kind { RUN_UNLISTED, RUN_ZERO, RUN_LAST, RUN_SHARED, RUN_ANY };

struct folding {
    uint64_t shared;
    uint64_t words[WORDS];
    size_t run_count;
    enum run_kind kind;              /* of the last run */
    size_t length;                   /* likewise */
    bool folded[VECTOR_ORIGINS_MAX]; /* by the cursor's entries */
};

const struct vector cursor_no_snapshot;

/* The second pass through the table is for the snapshot. */
static struct vector_entry row_at(const struct cursor_table *t, size_t i)
{
    struct vector_entry row = t->entries[i < t->count ? i : i - t->count];

    row.origin |= i < t->count ? 0 : SNAPSHOT_ORIGIN;
    return row;
}

/* A replay from a point in time gives all later origins the same sequence. */
static uint64_t find_shared(const struct vector *cursor,
                            const struct cursor_table *t)
{
    uint64_t floor = vector_get(cursor, VECTOR_FLOOR);
    uint64_t previous = 0;

    for (size_t i = t->count; i-- > 0;) {
        uint64_t sequence = vector_get(cursor, t->entries[i].origin);

        if (sequence == t->entries[i].sequence) {
            break;
        }
        if (sequence == previous && sequence != 0 && sequence != floor) {
            return sequence;
        }
        previous = sequence;
    }
    return 0;
}

static enum run_kind kind_of(uint64_t sequence, uint64_t last, uint64_t shared)
{
    if (sequence == 0) {
        return RUN_ZERO;
    }
    if (sequence == last) {
        return RUN_LAST;
    }
    return sequence == shared ? RUN_SHARED : RUN_ANY;
}

/* Add one origin to the runs. False: they are used up. */
static bool extend(struct folding *f, enum run_kind kind)
{
    uint64_t step = 1;
    size_t run;

    kind = kind == RUN_ANY ? f->kind : kind;
    if (f->run_count == 0 || kind != f->kind || f->length == LENGTH_MAX) {
        if (f->run_count == WORDS * WORD_RUNS) {
            return false;
        }
        f->run_count++;
        f->kind = kind;
        f->length = 0;
        step |= (uint64_t)kind << LENGTH_BITS;
    }
    f->length++;
    run = f->run_count - 1;
    f->words[run / WORD_RUNS] += step << (run % WORD_RUNS * RUN_BITS);
    return true;
}

static void find_runs(struct folding *f,
                      const struct cursor_table *t,
                      const struct vector *cursor)
{
    uint64_t last = cursor->entries[cursor->count - 1].origin;
    size_t passes = last >= SNAPSHOT_ORIGIN ? 2 : 1;

    for (size_t i = 0; i < passes * t->count; i++) {
        struct vector_entry row = row_at(t, i);
        size_t at = RANK_OF(cursor->entries, cursor->count, origin, row.origin);
        bool listed =
            at < cursor->count && cursor->entries[at].origin == row.origin;
        enum run_kind kind =
            listed
                ? kind_of(cursor->entries[at].sequence, row.sequence, f->shared)
                : RUN_UNLISTED;

        if (!extend(f, kind)) {
            return;
        }
        if (listed) {
            f->folded[at] = kind != RUN_ANY;
        }
    }
}

/* A member that is 0 has no entry. */
static void add_entry(struct vector *v, uint64_t origin, uint64_t value)
{
    if (value != 0) {
        (void)vector_set(v, origin, value);
    }
}

/* Fold the entries if that makes them fewer. */
static void fold_entries(const struct cursor_table *table,
                         struct vector *cursor)
{
    struct folding f = {.shared = find_shared(cursor, table)};
    bool floor = vector_knows(cursor, VECTOR_FLOOR) ||
                 vector_knows(cursor, SNAPSHOT_ORIGIN | VECTOR_FLOOR);
    struct vector folded;

    find_runs(&f, table, cursor);
    folded.count = 0;
    for (size_t i = 0; i < cursor->count; i++) {
        struct vector_entry e = cursor->entries[i];

        /* Without a floor, a node that is not listed has 0 too. */
        bool implied = !floor && e.sequence == 0 &&
                       (e.origin & ~SNAPSHOT_ORIGIN) < FOLD_ORIGIN;

        if (!f.folded[i] && !implied) {
            folded.entries[folded.count++] = e;
        }
    }
    if (folded.count + CURSOR_FOLD_ENTRIES > cursor->count) {
        return;
    }
    add_entry(&folded, FOLD_ORIGIN, table->id);
    add_entry(&folded, SHARED_ORIGIN, f.shared);
    for (size_t i = 0; i < WORDS; i++) {
        add_entry(&folded, RUNS_ORIGIN + i, f.words[i]);
    }
    vector_copy(cursor, &folded);
}

bool cursor_expand(const struct cursor_fold *fold,
                   const struct cursor_table *table,
                   struct vector *at,
                   struct vector *snapshot)
{
    uint64_t sequences[RUN_ANY] = {[RUN_SHARED] = fold->shared};
    size_t next = 0;

    check(fold->table == table->id);
    for (size_t i = 0; i < WORDS * WORD_RUNS; i++) {
        uint64_t run = fold->runs[i / WORD_RUNS] >> (i % WORD_RUNS * RUN_BITS);
        size_t kind = (run >> LENGTH_BITS) % RUN_ANY;
        size_t end = next + (run & LENGTH_MAX);

        if (end > 2 * table->count) {
            return false;
        }
        for (; next < end; next++) {
            struct vector_entry row = table->entries[next % table->count];
            struct vector *v = next < table->count ? at : snapshot;

            sequences[RUN_LAST] = row.sequence;
            if (kind != RUN_UNLISTED && !vector_knows(v, row.origin) &&
                (at->count + snapshot->count == VECTOR_ORIGINS_MAX ||
                 !vector_set(v, row.origin, sequences[kind]))) {
                return false;
            }
        }
    }
    return true;
}

static uint32_t checksum(struct bytes bytes)
{
    return (uint32_t)hash_checksum(bytes);
}

void cursor_print(const struct vector *v, struct buffer *out)
{
    uint8_t room[CURSOR_BYTES_MAX];
    size_t len = 1;
    uint32_t sum;

    check(v->count <= VECTOR_ORIGINS_MAX);
    room[0] = CURSOR_VERSION;
    for (size_t i = 0; i < v->count; i++) {
        const uint64_t entry[] = {htole64(v->entries[i].origin),
                                  htole64(v->entries[i].sequence)};

        memcpy(room + len, entry, sizeof(entry));
        len += sizeof(entry);
    }
    sum = htole32(checksum(bytes_of(room, len)));
    memcpy(room + len, &sum, sizeof(sum));
    buffer_base64url(out, bytes_of(room, len + sizeof(sum)));
}

/* The sequence of the entry for two checks; 0: they need none. */
static uint64_t pack(uint64_t even, uint64_t odd)
{
    return (even | odd) != 0
               ? EVENT_ENGINE_BIT | odd << CURSOR_CHECK_BITS | even
               : 0;
}

static uint32_t unpack(uint64_t both, size_t index)
{
    return event_is_engine(both)
               ? (uint32_t)(both >> index % 2 * CURSOR_CHECK_BITS &
                            CURSOR_CHECK_MASK)
               : 0;
}

/* It is not inlined, so that a plain cursor does not pay for its stack. */
static __attribute__((noinline)) void encode_members(const struct cursor *c,
                                                     struct buffer *out)
{
    const struct cursor_ended *e = &c->ended;
    struct vector v;

    cursor_join(&c->at, &c->snapshot, &v);
    for (size_t i = 0; i < c->check_count; i += 2) {
        add_entry(
            &v,
            CURSOR_CHECKS + i / 2,
            pack(c->checks[i], i + 1 < c->check_count ? c->checks[i + 1] : 0));
    }
    add_entry(&v, ENDED_ORIGIN, e->incomplete);
    add_entry(&v, TOLD_ORIGIN, e->told_ms << TOLD_SHIFT);
    for (size_t i = 0; i < e->count; i++) {
        add_entry(&v, ENDED_ORIGIN + e->stamps[i].process, e->stamps[i].stamp);
    }
    if (c->table != NULL && c->table->id != 0 &&
        v.count > CURSOR_FOLD_ENTRIES) {
        fold_entries(c->table, &v);
    }
    cursor_print(&v, out);
}

void cursor_encode(const struct cursor *c, struct buffer *out)
{
    check(!c->folded);
    if (c->table != NULL ||
        c->snapshot.count + c->check_count + cursor_ended_size(&c->ended) > 0) {
        encode_members(c, out);
    } else {
        cursor_print(&c->at, out);
    }
}

static int parse_entries(struct bytes rest, struct vector *ret)
{
    uint64_t origin;
    uint64_t sequence;
    uint64_t least = VECTOR_FLOOR;

    ret->count = 0;
    while (bytes_take_u64(&rest, &origin)) {
        if (!bytes_take_u64(&rest, &sequence) || origin < least ||
            origin > ENDED_ORIGIN + EVENT_ORIGIN_MAX ||
            !vector_set(ret, origin, sequence)) {
            return RC_MALFORMED;
        }
        least = origin + 1;
    }
    return rest.len > 0 ? RC_MALFORMED : 0;
}

static int parse_text(struct bytes text, struct vector *ret)
{
    uint8_t room[CURSOR_BYTES_MAX + 3];
    struct bytes body;
    struct bytes rest;
    size_t len;
    uint32_t stored;
    uint8_t version;

    if (text.len > CURSOR_TEXT_MAX ||
        !text_base64url_decode(text, room, &len) ||
        len < 1 + CURSOR_CHECKSUM_BYTES) {
        return RC_MALFORMED;
    }
    rest = bytes_of(room, len);
    if (!bytes_take(&rest, len - CURSOR_CHECKSUM_BYTES, &body) ||
        !bytes_take_u32(&rest, &stored) || stored != checksum(body) ||
        !bytes_take_u8(&body, &version)) {
        return RC_MALFORMED;
    }
    return version == CURSOR_VERSION ? parse_entries(body, ret)
                                     : RC_UNSUPPORTED;
}

/* The reserved entries are the last, and most vectors have none. */
static size_t count_below(const struct vector *v, uint64_t origin)
{
    size_t count = v->count;

    while (count > 0 && v->entries[count - 1].origin >= origin) {
        count--;
    }
    return count;
}

int cursor_parse(struct bytes text, struct vector *ret)
{
    struct vector v;
    int rc = parse_text(text, &v);

    if (rc == 0) {
        v.count = count_below(&v, ENDED_ORIGIN);
        vector_copy(ret, &v);
    }
    return rc;
}

static void decode_entry(struct vector_entry e, struct cursor *c)
{
    c->folded |= e.origin >= FOLD_ORIGIN && e.origin < CURSOR_CHECKS;
    if (e.origin > TOLD_ORIGIN) {
        cursor_set_stamp(&c->ended, e.origin - ENDED_ORIGIN, e.sequence);
    } else if (e.origin == TOLD_ORIGIN) {
        c->ended.told_ms = e.sequence >> TOLD_SHIFT;
    } else if (e.origin == ENDED_ORIGIN) {
        c->ended.incomplete = e.sequence;
    } else if (e.origin >= SNAPSHOT_ORIGIN || e.origin < FOLD_ORIGIN) {
        c->at.entries[c->at.count++] = e;
    } else if (e.origin >= CURSOR_CHECKS) {
        size_t even = 2 * (e.origin - CURSOR_CHECKS);

        _Static_assert(2 * (SNAPSHOT_ORIGIN - CURSOR_CHECKS) <=
                           VECTOR_ORIGINS_MAX,
                       "`checks` has room for every entry");
        for (size_t i = c->check_count; i < even + 2; i++) {
            c->checks[c->check_count++] = i < even ? 0 : unpack(e.sequence, i);
        }
    } else if (e.origin >= RUNS_ORIGIN) {
        c->fold.runs[e.origin - RUNS_ORIGIN] = e.sequence;
    } else if (e.origin == SHARED_ORIGIN) {
        c->fold.shared = e.sequence;
    } else {
        c->fold.table = e.sequence;
    }
}

int cursor_decode(struct bytes text, struct cursor *ret)
{
    struct vector v;
    int rc = parse_text(text, &v);

    cursor_clear(ret);
    ret->at.count = 0;
    ret->fold = (struct cursor_fold){0};
    for (size_t i = 0; rc == 0 && i < v.count; i++) {
        decode_entry(v.entries[i], ret);
    }
    cursor_split(&ret->at, &ret->snapshot);
    return rc;
}

void cursor_join(const struct vector *at,
                 const struct vector *snapshot,
                 struct vector *ret_list)
{
    size_t count = smaller(snapshot->count, VECTOR_ORIGINS_MAX - at->count);

    vector_copy(ret_list, at);
    for (size_t i = 0; i < count; i++) {
        ret_list->entries[ret_list->count] = snapshot->entries[i];
        ret_list->entries[ret_list->count++].origin += SNAPSHOT_ORIGIN;
    }
}

void cursor_split(struct vector *list, struct vector *ret_snapshot)
{
    ret_snapshot->count = list->count - count_below(list, SNAPSHOT_ORIGIN);
    list->count -= ret_snapshot->count;
    for (size_t i = 0; i < ret_snapshot->count; i++) {
        ret_snapshot->entries[i] = list->entries[list->count + i];
        ret_snapshot->entries[i].origin -= SNAPSHOT_ORIGIN;
    }
}

struct vector *cursor_compact(const struct vector *at,
                              const struct vector *snapshot,
                              const struct vector **ret_snapshot)
{
    size_t bytes = vector_bytes(at);
    size_t more = snapshot->count > 0 ? vector_bytes(snapshot) : 0;
    char *room = alloc_raw(bytes + more);

    *ret_snapshot =
        more > 0 ? memcpy(room + bytes, snapshot, more) : &cursor_no_snapshot;
    return memcpy(room, at, bytes);
}

bool cursor_has_pending(const struct vector *at)
{
    return count_below(at, CURSOR_CHECKS) < at->count;
}

uint64_t cursor_pending(const struct vector *at, size_t index)
{
    return unpack(vector_get(at, CURSOR_CHECKS + index / 2), index);
}

void cursor_set_pending(struct vector *at, size_t index, uint64_t value)
{
    uint64_t other = cursor_pending(at, index ^ 1);

    check(value <= CURSOR_CHECK_MASK);
    vector_remove(at, CURSOR_CHECKS + index / 2);
    add_entry(at,
              CURSOR_CHECKS + index / 2,
              index % 2 == 0 ? pack(value, other) : pack(other, value));
}

void cursor_clear_pending(struct vector *at)
{
    at->count = count_below(at, CURSOR_CHECKS);
}

static size_t oldest_stamp(const struct cursor_ended *e)
{
    size_t oldest = 0;

    for (size_t i = 1; i < e->count; i++) {
        oldest = e->stamps[i].stamp < e->stamps[oldest].stamp ? i : oldest;
    }
    return oldest;
}

void cursor_set_stamp(struct cursor_ended *e, uint64_t process, uint64_t stamp)
{
    size_t at = 0;

    check(process >= CURSOR_PROCESS_MIN && process <= EVENT_ORIGIN_MAX);
    for (; cursor_ended_size(e) > CURSOR_ENDED_MAX; e->count--) {
        e->stamps[oldest_stamp(e)] = e->stamps[e->count - 1];
    }
    while (at < e->count && e->stamps[at].process != process) {
        at++;
    }
    if (stamp > 0 && at == e->count) {
        at = cursor_ended_size(e) < CURSOR_ENDED_MAX ? e->count++
                                                     : oldest_stamp(e);
    }
    if (stamp > 0) {
        e->stamps[at] = (struct cursor_stamp){process, stamp};
    } else if (at < e->count) {
        e->stamps[at] = e->stamps[--e->count];
    }
}
