/* SPDX-License-Identifier: Apache-2.0 */
/* The snapshot's records are merged by place with those that the log still has.
 *
 * A stand-in has the place of the last event that it replaces. A new one may
 * therefore cover records that the copy has, or lie beyond the copy's end. The
 * copy gets only its pieces between those records. Leaving it out would break
 * the chain, which is a gap for all namespaces. */
#include "storage/upkeep/log_copy.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/array.h"
#include "base/event/rank.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/index/index_channel.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_live.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* What a copy of a running node's log must read in one transaction: `meta`, and
 * the records for which a gap would be no substitute. These are
 *
 *   - values and removals, whose successors the copy will not have;
 *   - pending and damaged records, which may move beyond the copy's end;
 *   - the last record of each origin, which determines the version vector;
 *   - the newest records, including the journal's.
 *
 * A survey in short transactions finds them first. They are then kept in
 * memory, or above 16 MB in an unnamed file on the log's volume if the node can
 * spare the space.
 *
 * The survey may list too much but never too little, because a superseded or
 * visible event stays so. */

struct log_snapshot {
    struct log *state;  /* `meta` and the journal in memory; it cannot read */
    struct buffer meta; /* as LOG_PART_META */
    uint64_t format;    /* as log_meta_format() gives it */
    bool has_journal;
    bool needs_state;      /* the journal is ahead of `meta` */
    uint64_t count;        /* of records, without stand-ins before `end` */
    uint64_t end;          /* all records from this place on are kept */
    uint64_t stand_in_sum; /* of snapshot_digest() before `end` */
    struct bytes records;  /* for snapshot_next() */
};

struct log_snapshot_record {
    uint64_t place;
    struct bytes bytes;
    /* The previous record of its origin in the survey; zeros: unknown. */
    uint64_t previous_place;
    uint64_t previous_sequence;
};

#define MEMORY_BYTES_MAX ((uint64_t)16 << 20)

/* Overwritten pages may form a loop. */
#define META_BYTES_MAX ((size_t)256 << 20)

struct wanted {
    uint64_t origin;
    uint64_t sequence;
    uint64_t place;
    uint64_t previous_place;
    uint64_t previous_sequence;
    bool only_if_pending;
};

struct wanted_list {
    struct wanted *items;
    size_t count;
    size_t capacity;
};

struct snapshot_survey {
    struct log_snapshot *snapshot;
    struct log_live *live;
    struct wanted_list wanted;
    struct wanted_list last; /* of each origin, by origin */
    uint64_t wanted_bytes;
    uint64_t stand_in_count;
    int fd; /* takes the records */
    size_t written;
    struct buffer unwritten;
};

static void insert(struct wanted_list *l, size_t at, struct wanted item)
{
    l->items = ARRAY_GROW(l->items, l->count, &l->capacity);
    ARRAY_OPEN(l->items, l->count++, at);
    l->items[at] = item;
}

/* The index lacks the records that came after the log was opened. */
static bool may_win(struct index *index, uint64_t place, const struct record *r)
{
    return !r->gone && index_latest_any(index) &&
           index_channel_space(index, event_namespace(r->channel))->values !=
               NULL &&
           (!index_has(index, r->channel, place) ||
            index_latest_role(index, r->channel, place) != INDEX_OUTDATED);
}

static bool is_wanted(const struct log *log, const struct wanted *w)
{
    return !w->only_if_pending ||
           (!event_is_engine(w->sequence) &&
            !log_visible_covers(&log->visible, 0, w->origin, w->sequence));
}

static void link_previous(struct wanted_list *last, struct wanted *w)
{
    size_t at = RANK_OF(last->items, last->count, origin, w->origin);

    if (at >= last->count || last->items[at].origin != w->origin) {
        insert(last, at, (struct wanted){0});
    }
    w->previous_place = last->items[at].place;
    w->previous_sequence = last->items[at].sequence;
    last->items[at] = *w;
}

/* A hash of a stand-in; 0 for any other record. */
static uint64_t snapshot_digest(const struct record *record)
{
    return record->gone ? hash_checksum(record->whole) : 0;
}

static void survey_record(struct snapshot_survey *s,
                          uint64_t place,
                          struct bytes bytes)
{
    struct wanted w = {.place = place};
    struct record r;

    if (record_decode(bytes, &r) == 0) {
        w.origin = r.origin;
        w.sequence = r.sequence;
        link_previous(&s->last, &w);
        w.only_if_pending = !may_win(s->live->indexed->index, place, &r);
        s->snapshot->stand_in_sum += snapshot_digest(&r);
        s->stand_in_count += r.gone;
    }
    if (is_wanted(s->live->log, &w)) {
        insert(&s->wanted, s->wanted.count, w);
        s->wanted_bytes += bytes.len;
    }
}

static int survey_to_end(struct snapshot_survey *s, struct why *why)
{
    do {
        int rc = log_live_read(s->live, why);
        struct bytes rest = buffer_view(&s->live->part);
        struct bytes bytes;
        uint64_t place;

        if (rc != 0) {
            return rc;
        }
        while (bytes_take_u64(&rest, &place) &&
               bytes_take_blob(&rest, &bytes)) {
            survey_record(s, place, bytes);
        }
    } while (!s->live->at_end);
    return 0;
}

static int flush(struct snapshot_survey *s)
{
    struct bytes rest = buffer_view(&s->unwritten);

    while (rest.len > 0) {
        ssize_t n = write(s->fd, rest.data, rest.len);

        if (n < 0 && errno != EINTR) {
            return errno;
        }
        rest = bytes_from(rest, n < 0 ? 0 : (size_t)n);
    }
    s->written += s->unwritten.len;
    buffer_clear(&s->unwritten);
    return 0;
}

static int keep(struct snapshot_survey *s,
                const struct wanted *w,
                MDB_val value)
{
    log_live_append(&s->unwritten, w->place, value);
    buffer_u64(&s->unwritten, w->previous_place);
    buffer_u64(&s->unwritten, w->previous_sequence);
    if (s->unwritten.len < LOG_PART_BYTES) {
        return 0;
    }
    return log_directory_is_detached(s->live->log) ? ESTALE : flush(s);
}

/* Take the first record off `rest`, if its place is at most `until`. */
static bool snapshot_next(struct bytes *rest,
                          uint64_t until,
                          struct log_snapshot_record *ret)
{
    struct bytes after = *rest;

    if (!bytes_take_u64(&after, &ret->place) || ret->place > until ||
        !bytes_take_blob(&after, &ret->bytes) ||
        !bytes_take_u64(&after, &ret->previous_place) ||
        !bytes_take_u64(&after, &ret->previous_sequence)) {
        return false;
    }
    *rest = after;
    return true;
}

static int keep_wanted(struct snapshot_survey *s, MDB_cursor *cursor)
{
    uint64_t place = 0;
    int error = 0;

    for (size_t n = 0; error == 0 && n < s->wanted.count; n++) {
        const struct wanted *w = &s->wanted.items[n];
        MDB_val value;

        if (w->place != place && is_wanted(s->live->log, w)) {
            place = w->place;
            error = log_txn_get(cursor, MDB_SET_KEY, &place, &value);
            error = error != 0 ? error : keep(s, w, value);
            error = error == MDB_NOTFOUND ? 0 : error;
        }
    }
    return error;
}

static int keep_newest(struct snapshot_survey *s, MDB_cursor *cursor)
{
    struct log_walker w = {
        .log = s->live->log, .cursor = cursor, .place = s->snapshot->end};
    int error = log_read_first(&w);

    while (error == 0 && (!w.in_journal || s->snapshot->needs_state)) {
        s->snapshot->count += w.in_journal;
        error = keep(s, &(struct wanted){.place = w.place}, w.value);
        error = error != 0 ? error : log_read_next(&w);
    }
    return error == MDB_NOTFOUND ? 0 : error;
}

/* Append all of the database `meta` to `out`. Errors are LMDB's. */
static int snapshot_meta(MDB_txn *txn, MDB_dbi meta, struct buffer *out)
{
    MDB_cursor *cursor;
    MDB_val key;
    MDB_val value;
    int error = mdb_cursor_open(txn, meta, &cursor);

    if (error != 0) {
        return error;
    }
    while (!out->overflowed &&
           (error = mdb_cursor_get(cursor, &key, &value, MDB_NEXT)) == 0) {
        buffer_blob(out, bytes_of(key.mv_data, key.mv_size));
        buffer_blob(out, bytes_of(value.mv_data, value.mv_size));
    }
    mdb_cursor_close(cursor);
    if (out->overflowed) {
        return MDB_CORRUPTED;
    }
    return error == MDB_NOTFOUND ? 0 : error;
}

/* If the transaction is of a later generation than the journal that `log` has
 * loaded, it has those events already. While the journal is empty, `meta` may
 * change within a generation, so the transaction's state is the newer one. */
static int keep_all(struct log *log, MDB_cursor *cursor, void *context)
{
    struct snapshot_survey *s = context;
    struct log_snapshot *to = s->snapshot;
    MDB_txn *txn = mdb_cursor_txn(cursor);
    struct journal_start start;
    MDB_stat stat;
    int error;

    if (!log_meta_format(log, txn, &to->format, &start) ||
        mdb_stat(txn, log->events, &stat) != 0) {
        return MDB_INVALID;
    }
    to->has_journal = start.place != 0;
    to->needs_state = to->has_journal && journal_count(&log->journal) > 0 &&
                      start.generation == log->journal.start.generation;
    to->count = stat.ms_entries - smaller(stat.ms_entries, s->stand_in_count);
    to->end = s->live->next;
    error = snapshot_meta(txn, log->meta, &to->meta);
    error = error != 0 ? error : keep_wanted(s, cursor);
    error = error != 0 ? error : keep_newest(s, cursor);
    return error != 0 ? error : flush(s);
}

static int open_store(const struct snapshot_survey *s)
{
    uint64_t growth;
    uint64_t room = log_live_room(s->live, &growth);
    int fd = -1;

    if (s->wanted_bytes > MEMORY_BYTES_MAX &&
        room > growth + 2 * s->wanted_bytes) {
        fd = open(s->live->log->dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    }
    return fd >= 0 ? fd : memfd_create("snapshot", MFD_CLOEXEC);
}

static int by_place(const void *a, const void *b)
{
    const struct wanted *one = a;
    const struct wanted *two = b;

    return one->place < two->place ? -1 : one->place > two->place;
}

static int store_failed(const struct snapshot_survey *s, struct why *why)
{
    return log_error_why(
        s->live->log, errno, "cannot keep a snapshot of the log", why);
}

/* RC_AGAIN: the node has detached the reader. */
static int try_snapshot(struct snapshot_survey *s, struct why *why)
{
    int rc;

    for (size_t n = 0; n < s->last.count; n++) {
        insert(&s->wanted, s->wanted.count, s->last.items[n]);
    }
    if (s->wanted.count > 0) {
        qsort(
            s->wanted.items, s->wanted.count, sizeof(struct wanted), by_place);
    }
    s->written = 0;
    buffer_clear(&s->unwritten);
    buffer_clear(&s->snapshot->meta);
    s->fd = open_store(s);
    if (s->fd < 0) {
        return store_failed(s, why);
    }
    /* Most of the events that were pending in the survey are visible by now. */
    log_close(log_live_release(s->live));
    rc = log_live_try(s->live, keep_all, s, why);
    if (rc == 0 && s->written > 0) {
        void *map = mmap(NULL, s->written, PROT_READ, MAP_SHARED, s->fd, 0);

        if (map == MAP_FAILED) {
            rc = store_failed(s, why);
        } else {
            s->snapshot->records = bytes_of(map, s->written);
        }
    }
    close(s->fd);
    return rc;
}

/* The caller calls snapshot_done() also after an error, which is one of
 * log_live.h. */
static int snapshot_take(struct log_snapshot *s,
                         struct log_live *live,
                         struct why *why)
{
    struct snapshot_survey survey = {
        .snapshot = s, .live = live, .unwritten = {.cap = SIZE_MAX / 4}};
    int rc;

    *s = (struct log_snapshot){.meta = {.cap = META_BYTES_MAX}};
    do {
        rc = survey_to_end(&survey, why);
        rc = rc != 0 ? rc : try_snapshot(&survey, why);
    } while (rc == RC_AGAIN);
    s->state = log_live_release(live);
    free(survey.wanted.items);
    free(survey.last.items);
    buffer_done(&survey.unwritten);
    return rc;
}

/* It accepts a zeroed one. */
static void snapshot_done(struct log_snapshot *s)
{
    if (s->records.len > 0) {
        (void)munmap((void *)(uintptr_t)s->records.data, s->records.len);
    }
    buffer_done(&s->meta);
    log_close(s->state);
}

/* Missing events of one origin, and the place of the last one. */
struct missing {
    uint64_t after;
    uint64_t sequence;
    uint64_t place;
};

struct chain {
    uint64_t origin;
    uint64_t sequence; /* of its last record in the copy */
    /* Each struct missing waits for the origin's next record in the log. */
    struct buffer missing;
};

struct copier {
    struct log_copy *copy;
    struct log_live live;
    struct log_snapshot snapshot;
    struct log_build build; /* without a path, only for `meta` */
    struct bytes kept;      /* the rest of the snapshot's records */
    uint64_t kept_place;    /* of the last one that was copied */
    struct chain *chains;   /* by origin */
    size_t chain_count;
    size_t missing_count;
    struct buffer part;
    uint64_t written_bytes;
    uint64_t count; /* as in the snapshot */
    uint64_t stand_in_sum;
    int rc; /* the first error, after which nothing is written */
    struct why *why;
};

static int check_room(const struct copier *c)
{
    uint64_t growth;
    uint64_t room = log_live_room(&c->live, &growth);

    if (room >= growth || room >= c->written_bytes) {
        return 0;
    }
    return why_set(c->why,
                   RC_NO_SPACE,
                   "copying the log '%s' was aborted because the running node "
                   "would have run out of space; copy to a separate disk, or "
                   "free space on the node's disk",
                   c->live.indexed->dir);
}

static void end_part(struct copier *c, enum log_part kind)
{
    const struct log_copy *copy = c->copy;
    struct bytes part = buffer_view(&c->part);
    MDB_envinfo info;

    if (c->rc == 0 && copy->path == NULL) {
        c->rc = copy->write(copy->write_context, kind, part, c->why);
        c->written_bytes += part.len;
    } else if (c->rc == 0) {
        c->rc = log_build_add(&c->build, kind, part, c->why);
        if (c->rc == 0 && mdb_env_info(c->build.env, &info) == 0) {
            c->written_bytes = info.me_last_pgno * c->live.indexed->page_bytes;
        }
    }
    if (c->rc == 0 && copy->shares_volume) {
        c->rc = check_room(c);
    }
    buffer_clear(&c->part);
}

static void put(struct copier *c, uint64_t place, struct bytes bytes)
{
    buffer_u64(&c->part, place);
    buffer_blob(&c->part, bytes);
    if (c->part.len >= LOG_PART_BYTES) {
        end_part(c, LOG_PART_RECORDS);
    }
}

static void put_damaged(struct copier *c, uint64_t place, struct bytes bytes)
{
    c->copy->corrupt_count++;
    c->count++;
    put(c, place, bytes);
}

static void put_record(struct copier *c, uint64_t place, const struct record *r)
{
    uint8_t bytes[RECORD_BLANK_BYTES_MAX];
    enum event_blank blank = c->copy->filter(c->copy->filter_context, place, r);

    c->stand_in_sum += place < c->snapshot.end ? snapshot_digest(r) : 0;
    c->copy->event_count += !r->gone;
    c->count += !r->gone || place >= c->snapshot.end;
    put(c,
        place,
        blank != EVENT_NOT_BLANK ? record_encode_blank(r, blank, bytes)
                                 : r->whole);
}

/* Write the piece of a stand-in that covers the missing events. */
static void put_piece(struct copier *c, struct record piece, struct missing m)
{
    uint8_t bytes[RECORD_BLANK_BYTES_MAX];
    struct event *event;

    piece.predecessor = larger(piece.predecessor, m.after);
    piece.sequence = m.sequence;
    event = record_event_new(&piece);
    piece.whole = bytes_of(bytes, record_len(event));
    check(piece.whole.len <= sizeof(bytes));
    record_encode(event, bytes);
    event_unref(event);
    put_record(c, m.place, &piece);
}

static struct chain *chain_of(struct copier *c, uint64_t origin)
{
    size_t at = RANK_OF(c->chains, c->chain_count, origin, origin);

    if (at == c->chain_count || c->chains[at].origin != origin) {
        const struct chain chain = {.origin = origin,
                                    .missing = {.cap = SIZE_MAX / 4}};

        c->chains =
            alloc_array_resize(c->chains, c->chain_count + 1, sizeof(chain));
        ARRAY_OPEN(c->chains, c->chain_count++, at);
        c->chains[at] = chain;
    }
    return &c->chains[at];
}

static void copy_kept(struct copier *c, uint64_t until)
{
    struct log_snapshot_record k;

    while (c->rc == 0 && snapshot_next(&c->kept, until, &k)) {
        struct chain *chain;
        struct record r;

        c->kept_place = k.place;
        if (record_decode(k.bytes, &r) != 0) {
            put_damaged(c, k.place, k.bytes);
            continue;
        }
        chain = chain_of(c, r.origin);
        if (r.predecessor > chain->sequence &&
            r.predecessor == k.previous_sequence) {
            const struct missing m = {
                chain->sequence, r.predecessor, k.previous_place};

            buffer_append(&chain->missing, bytes_of(&m, sizeof(m)));
            c->missing_count++;
        }
        chain->sequence = r.sequence;
        put_record(c, k.place, &r);
    }
}

/* Events that `next` does not stand for have left at the head. */
static void settle_missing(struct copier *c,
                           struct chain *chain,
                           const struct record *next)
{
    struct missing m;

    for (size_t at = 0; at < chain->missing.len; at += sizeof(m)) {
        memcpy(&m, chain->missing.data + at, sizeof(m));
        c->missing_count--;
        if (next->gone && next->predecessor < m.sequence &&
            m.sequence <= next->sequence) {
            put_piece(c, *next, m);
        }
    }
    buffer_clear(&chain->missing);
}

static void copy_live(struct copier *c, uint64_t place, struct bytes bytes)
{
    bool wanted = place < c->snapshot.end && place != c->kept_place;
    struct chain *chain;
    struct record r;

    if (record_decode(bytes, &r) != 0) {
        if (wanted) {
            put_damaged(c, place, bytes);
        }
        return;
    }
    chain = chain_of(c, r.origin);
    settle_missing(c, chain, &r);
    if (!wanted) {
        return;
    }
    if (r.gone && r.predecessor < chain->sequence &&
        chain->sequence < r.sequence) {
        put_piece(c, r, (struct missing){chain->sequence, r.sequence, place});
    } else {
        put_record(c, place, &r);
    }
    chain->sequence = r.sequence;
}

static void copy_records(struct copier *c)
{
    struct log_live *live = &c->live;

    c->kept = c->snapshot.records;
    live->next = 1;
    do {
        struct bytes rest;
        struct bytes bytes;
        uint64_t place;

        c->rc = log_live_read(live, c->why);
        rest = buffer_view(&live->part);
        while (c->rc == 0 && bytes_take_u64(&rest, &place) &&
               bytes_take_blob(&rest, &bytes)) {
            copy_kept(c, place);
            copy_live(c, place, bytes);
        }
    } while (c->rc == 0 && !live->at_end &&
             (live->next < c->snapshot.end || c->missing_count > 0));
    copy_kept(c, UINT64_MAX);
    end_part(c, LOG_PART_RECORDS);
    c->copy->missed_count =
        c->snapshot.count - smaller(c->snapshot.count, c->count);
}

static int update_meta(MDB_txn *txn, void *context)
{
    struct copier *c = context;
    struct log_snapshot *s = &c->snapshot;
    int error = 0;

    s->state->meta = c->build.meta;
    if (s->needs_state) {
        error = log_flush_state(s->state, txn);
    } else if (s->format != LOG_FORMAT_OLDEST) { /* that needs log_migrate() */
        error = log_meta_save_format(
            s->state, txn, s->format == LOG_FORMAT_ENGINE, NULL);
    }
    if (error == 0 &&
        (c->stand_in_sum != s->stand_in_sum || c->copy->missed_count > 0)) {
        error = log_loss_store_outdate(s->state, txn);
    }
    buffer_clear(&s->meta);
    return error != 0 ? error : snapshot_meta(txn, c->build.meta, &s->meta);
}

static int send_meta(struct copier *c)
{
    struct bytes rest = buffer_view(&c->snapshot.meta);
    struct bytes key;
    struct bytes value;

    while (bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &value)) {
        buffer_blob(&c->part, key);
        buffer_blob(&c->part, value);
        if (c->part.len >= LOG_PART_BYTES || rest.len == 0) {
            end_part(c, LOG_PART_META);
        }
    }
    return c->rc;
}

static int copy_all(struct copier *c, const char *path)
{
    struct log_build *b = &c->build;
    int rc = log_build_begin(b, path, c->why);

    rc = rc != 0 ? rc : snapshot_take(&c->snapshot, &c->live, c->why);
    if (rc == 0) {
        rc = log_build_add(
            b, LOG_PART_META, buffer_view(&c->snapshot.meta), c->why);
    }
    if (rc != 0) {
        return rc;
    }
    copy_records(c);
    rc = c->rc != 0 ? c->rc : log_build_change(b, update_meta, c, c->why);
    if (rc != 0) {
        return rc;
    }
    return c->copy->path != NULL ? log_build_sync(b, c->why) : send_meta(c);
}

/* The functions that update `meta` need a database, so a stream has one in
 * memory. */
static int copy_to_stream(struct copier *c)
{
    int fd = memfd_create("meta", MFD_CLOEXEC);
    char path[32];
    int rc;

    if (fd < 0) {
        return log_error_why(
            c->live.indexed, errno, "cannot copy the log", c->why);
    }
    (void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
    rc = copy_all(c, path);
    c->build.path = NULL;
    close(fd);
    return rc;
}

int log_copy(struct log *log, struct log_copy *copy, struct why *why)
{
    struct copier c = {.copy = copy, .part = {.cap = SIZE_MAX / 4}, .why = why};
    int rc;

    check(log->read_only);
    log_live_init(&c.live, log);
    rc = copy->path != NULL ? copy_all(&c, copy->path) : copy_to_stream(&c);
    for (size_t n = 0; n < c.chain_count; n++) {
        buffer_done(&c.chains[n].missing);
    }
    free(c.chains);
    buffer_done(&c.part);
    log_build_done(&c.build);
    snapshot_done(&c.snapshot);
    log_live_done(&c.live);
    return rc;
}

int log_copy_rename(struct log *log, uint64_t origin, struct why *why)
{
    MDB_txn *txn;
    int error;

    /* The copy may exceed the log's budget, and have no free pages. */
    (void)log_grow_use_reserve(log);
    error = log_flush_begin(log, &txn);
    if (error == 0) {
        error = log_txn_end(txn, log_meta_rename(log, txn, origin));
    }
    if (error == 0) {
        log->reservation.stored = log->reservation.next = 0;
    }
    return error == 0
               ? 0
               : log_error_end(log, error, "cannot write to the log", why);
}
