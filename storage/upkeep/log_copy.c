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
#include "base/event/rank.h"
#include "base/larger.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_snapshot.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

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
    bool any_blank;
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

    c->any_blank |= blank != EVENT_NOT_BLANK || r->blank != EVENT_NOT_BLANK;
    c->stand_in_sum += place < c->snapshot.end ? log_snapshot_digest(r) : 0;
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
            alloc_resize(c->chains, (c->chain_count + 1) * sizeof(chain));
        memmove(c->chains + at + 1,
                c->chains + at,
                (c->chain_count++ - at) * sizeof(chain));
        c->chains[at] = chain;
    }
    return &c->chains[at];
}

static void copy_kept(struct copier *c, uint64_t until)
{
    struct log_snapshot_record k;

    while (c->rc == 0 && log_snapshot_next(&c->kept, until, &k)) {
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
    log_raise_format(s->state, c->any_blank ? LOG_FORMAT_BLANK : 0);
    if (s->needs_state) {
        error = log_flush_state(s->state, txn);
    } else if (s->has_journal || c->any_blank) {
        error = log_meta_save_format(
            s->state, txn, s->format == LOG_FORMAT_ENGINE, NULL);
    }
    if (error == 0 &&
        (c->stand_in_sum != s->stand_in_sum || c->copy->missed_count > 0)) {
        error = log_summary_outdate(s->state, txn);
    }
    buffer_clear(&s->meta);
    return error != 0 ? error : log_snapshot_meta(txn, c->build.meta, &s->meta);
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

    rc = rc != 0 ? rc : log_snapshot_take(&c->snapshot, &c->live, c->why);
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
    log_snapshot_done(&c.snapshot);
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
