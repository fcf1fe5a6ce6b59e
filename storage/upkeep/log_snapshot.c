/* SPDX-License-Identifier: Apache-2.0 */
/* The survey may list too much but never too little, because a superseded or
 * visible event stays so. */
#include "storage/upkeep/log_snapshot.h"

#include "base/alloc.h"
#include "base/event/rank.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/index/index_channel.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_build.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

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
    if (l->count == l->capacity) {
        l->capacity = 2 * l->capacity + 16;
        l->items = alloc_resize(l->items, l->capacity * sizeof(item));
    }
    memmove(l->items + at + 1, l->items + at, (l->count++ - at) * sizeof(item));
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

uint64_t log_snapshot_digest(const struct record *record)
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
        s->snapshot->stand_in_sum += log_snapshot_digest(&r);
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

bool log_snapshot_next(struct bytes *rest,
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

int log_snapshot_meta(MDB_txn *txn, MDB_dbi meta, struct buffer *out)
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
    error = log_snapshot_meta(txn, log->meta, &to->meta);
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

int log_snapshot_take(struct log_snapshot *s,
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

void log_snapshot_done(struct log_snapshot *s)
{
    if (s->records.len > 0) {
        (void)munmap((void *)(uintptr_t)s->records.data, s->records.len);
    }
    buffer_done(&s->meta);
    log_close(s->state);
}
