/* SPDX-License-Identifier: Apache-2.0 */
/* A node's *stream* to a peer has the changes that the peer is a home for. The
 * marks follow only when the stream has caught up, so no peer has a mark
 * without the records that were written before it.
 *
 * Queries and responses go ahead of the stream, so a subscribe does not wait
 * for records that are moving. */
#include "cluster/resume/resume_link.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/rc.h"
#include "base/step.h"
#include "cluster/resume/resume_private.h"

/* A node sends a frame of its own accord every FRAME_MS on average. It may save
 * up for BURST_MS, and gathers for no longer than that. */
#define FRAME_MS 13
#define BURST_MS 100

#define FIELDS_MAX 12

/* A frame holds blobs, each of which is u8 kind and these u64 fields. A node
 * skips kinds that it does not know. */
enum resume_item {
    RESUME_ITEM_OPEN = 1, /* stream, edition: what the sender has of yours */
    RESUME_ITEM_RESET,    /* the sender's stream starts over */
    RESUME_ITEM_POSITION, /* origin, sequence, ...: of the next items */
    RESUME_ITEM_RECORD,   /* the fields of send_record() */
    RESUME_ITEM_MARK,     /* owner, time */
    RESUME_ITEM_SYNCED,   /* stream, edition, view: you have all up to there */
    RESUME_ITEM_COMPLETE, /* resume_homes_complete() */
    RESUME_ITEM_QUERY,    /* principal, subscription */
    RESUME_ITEM_QUERY_SIBLINGS,
    RESUME_ITEM_RESPONDED, /* how many queries the preceding records settle */
};

/* Added to a record's state: it follows the sender's mark. */
#define RESUME_ITEM_ATTACHED 4

#define resume_item(peer, kind, ...)           \
    send_item(peer,                            \
              kind,                            \
              (const uint64_t[]){__VA_ARGS__}, \
              sizeof((uint64_t[]){__VA_ARGS__}) / sizeof(uint64_t))

static void send_item(struct resume_peer *p,
                      enum resume_item kind,
                      const uint64_t *fields,
                      size_t count)
{
    uint64_t little[FIELDS_MAX];

    check(count <= FIELDS_MAX);
    buffer_u32(&p->out, (uint32_t)(1 + count * sizeof(*fields)));
    buffer_u8(&p->out, (uint8_t)kind);
    for (size_t i = 0; i < count; i++) {
        little[i] = htole64(fields[i]);
    }
    buffer_append(&p->out, bytes_of(little, count * sizeof(*little)));
}

/* Records that were written together mostly have the same position. */
static void send_position(struct resume_peer *p, const struct vector *at)
{
    struct bytes raw = bytes_of(at->entries, at->count * sizeof(*at->entries));

    if (!bytes_equal(raw, buffer_view(&p->sent_at))) {
        buffer_clear(&p->sent_at);
        buffer_append(&p->sent_at, raw);
        buffer_u32(&p->out, (uint32_t)(1 + raw.len));
        buffer_u8(&p->out, RESUME_ITEM_POSITION);
        vector_put_entries(&p->out, at->entries, at->count);
    }
}

static void send_record(struct resume_peer *p,
                        const struct resume_copy *c,
                        bool attached)
{
    struct vector at;
    struct resume_version v = resume_copy_read(c, &at);

    send_position(p, &at);
    resume_item(p,
                RESUME_ITEM_RECORD,
                v.record.key.principal,
                v.record.key.subscription,
                v.record.claim,
                v.record.owner,
                v.record.written_ms,
                v.record.window_ms,
                (uint64_t)v.record.state +
                    (attached ? RESUME_ITEM_ATTACHED : 0),
                v.stamp,
                v.node,
                v.first_claim,
                v.asked,
                v.answered);
}

static void send_mark(struct resume_peer *p, const struct resume_mark *mark)
{
    check(mark->at != NULL);
    send_position(p, mark->at);
    resume_item(p, RESUME_ITEM_MARK, mark->owner, mark->written_ms);
}

/* Begin behind what the peer has, or start over if that is not enough. */
static void begin_stream(struct resume_store *s,
                         struct resume_peer *p,
                         uint64_t stream,
                         uint64_t edition)
{
    if (stream != s->stream) {
        /* This run reuses the editions that the last one did not save. */
        edition = stream != 0 && stream == s->self->stream
                      ? smaller(edition, s->self->edition)
                      : 0;
    }
    p->synced = edition >= s->forgotten ? edition : 0;
    p->began = p->synced == 0 ? s->edition : 0;
    p->restarts = p->caught_up = false;
    p->owes_synced = true;
    resume_copy_rewind(s, &p->place);
    if (p->synced == 0) {
        send_item(p, RESUME_ITEM_RESET, NULL, 0);
    }
}

static bool is_due(const struct resume_store *s,
                   const struct resume_peer *p,
                   const struct resume_copy *c)
{
    const struct resume_version *v = &c->version;

    if (c->push_edition <= p->synced) {
        /* A stream that starts over has all that no linked writer sends. */
        return p->synced == 0 &&
               (c->mark == NULL || !c->mark->source->linked) &&
               resume_homes_include(s, v, p->id);
    }
    if (c->notify == p->id || c->notify == RESUME_NOTIFY_ALL) {
        return true;
    }
    /* Another node's version goes to the homes of any that it has replaced. */
    return v->node == s->self->id
               ? resume_homes_include(s, v, p->id)
               : resume_homes_ranks(
                     s, v->record.key, p->id, 0, RESUME_HOMES + 1);
}

static void catch_up(struct resume_store *s, struct resume_peer *p)
{
    check(!p->restarts);
    list_each(node, &s->self->marks)
    {
        const struct resume_mark *m =
            list_entry(node, struct resume_mark, node);

        if (m->edition > (p->caught_up ? p->synced : 0)) {
            send_mark(p, m);
            p->owes_synced = true;
        }
    }
    if (p->owes_synced) {
        resume_item(p, RESUME_ITEM_SYNCED, s->stream, s->edition, s->view);
    }
    p->synced = s->edition;
    p->caught_up = true;
    p->owes_synced = false;
}

/* Add the next changes to `p->out`. Returns whether more are left. */
static bool fill_stream(struct resume_store *s, struct resume_peer *p)
{
    size_t full = p->out.len + RESUME_PIECE_BYTES;

    if (list_empty(&p->place.node)) {
        return false;
    }
    if (p->restarts) {
        begin_stream(s, p, 0, 0);
    }
    if (resume_link_is_paused(s)) {
        s->wakes = true;
        return true;
    }
    for (size_t i = 0; i < RESUME_PIECE_CHANGES && p->out.len < full; i++) {
        const struct resume_copy *c = resume_copy_pass(s, &p->place);

        s->changes_read++;
        if (c == NULL) {
            catch_up(s, p);
            return false;
        }
        if (is_due(s, p, c)) {
            send_record(p,
                        c,
                        c->mark != NULL && c->mark->source == s->self &&
                            resume_homes_include(s, &c->version, p->id));
            p->owes_synced = true;
        }
    }
    return true;
}

struct resume_peer *resume_link_open(struct resume_store *s, uint64_t node)
{
    struct resume_peer *p;

    resume_lock(s);
    p = resume_view_peer(s, node);
    resume_view_unlink(s, p);
    p->member = p->linked = p->due = true;
    resume_item(p, RESUME_ITEM_OPEN, p->stream, p->edition);
    resume_view_update(s);
    resume_wake_links(s);
    resume_unlock(s);
    return p;
}

void resume_link_close(struct resume_store *s, struct resume_peer *p)
{
    resume_lock(s);
    resume_view_unlink(s, p);
    resume_wake_links(s);
    resume_unlock(s);
}

static bool take_record(struct resume_store *s,
                        struct resume_peer *p,
                        const uint64_t f[FIELDS_MAX])
{
    const struct resume_version v = {
        .record = {.key = {f[0], f[1]},
                   .claim = f[2],
                   .owner = f[3],
                   .written_ms = f[4],
                   .window_ms = f[5],
                   .state =
                       (enum resume_record_state)(f[6] % RESUME_ITEM_ATTACHED)},
        .stamp = f[7],
        .node = f[8],
        .first_claim = f[9],
        .asked = f[10],
        .answered = f[11]};
    struct vector at;

    if (v.stamp == 0 || v.stamp >= INT64_MAX ||
        !resume_copy_parse_position(buffer_view(&p->heard_at), &at)) {
        return false;
    }
    (void)resume_merge(
        s, v, &at, (f[6] & RESUME_ITEM_ATTACHED) != 0 ? p : NULL);
    return true;
}

static bool take_mark(struct resume_store *s,
                      struct resume_peer *p,
                      const uint64_t f[FIELDS_MAX])
{
    struct vector at;

    if (!resume_copy_parse_position(buffer_view(&p->heard_at), &at)) {
        return false;
    }
    resume_copy_set_mark(s, resume_copy_mark(p, f[0], true), f[1], &at);
    return true;
}

/* A mark that the new link has not brought belongs to an earlier run. */
static void take_synced(struct resume_store *s,
                        struct resume_peer *p,
                        const uint64_t f[FIELDS_MAX],
                        bool reset)
{
    if (reset || p->view != f[2]) {
        resume_copy_detach(s, p, reset);
        resume_wake_links(s);
    }
    p->stream = f[0];
    p->edition = f[1];
    p->view = f[2];
    resume_wake_file(s, RESUME_STORE_CHANGED);
}

static bool take_item(struct resume_store *s,
                      struct resume_peer *p,
                      uint8_t kind,
                      struct bytes item)
{
    uint64_t f[FIELDS_MAX] = {0};
    struct bytes rest = item;

    for (size_t i = 0; i < FIELDS_MAX && bytes_take_u64(&rest, &f[i]); i++) {
    }
    switch (kind) {
    case RESUME_ITEM_OPEN:
        if (!list_empty(&p->place.node)) {
            return false; /* repeats could overflow `out` */
        }
        begin_stream(s, p, f[0], f[1]);
        p->due = true;
        return true;
    case RESUME_ITEM_RESET:
    case RESUME_ITEM_SYNCED:
        take_synced(s, p, f, kind == RESUME_ITEM_RESET);
        return true;
    case RESUME_ITEM_POSITION:
        buffer_clear(&p->heard_at);
        buffer_append(&p->heard_at, item);
        return true;
    case RESUME_ITEM_RECORD:
        return take_record(s, p, f);
    case RESUME_ITEM_MARK:
        return take_mark(s, p, f);
    case RESUME_ITEM_COMPLETE:
        p->complete = f[0];
        return true;
    case RESUME_ITEM_QUERY:
    case RESUME_ITEM_QUERY_SIBLINGS:
        buffer_u8(&p->requests, kind);
        buffer_u64(&p->requests, f[0]);
        buffer_u64(&p->requests, f[1]);
        p->due = true;
        return !p->requests.overflowed;
    case RESUME_ITEM_RESPONDED:
        if (f[0] > p->queries_sent) {
            return false;
        }
        p->queries_sent -= f[0];
        buffer_consume(&p->queries, f[0] * sizeof(struct resume_query));
        return true;
    default:
        return true;
    }
}

int resume_link_receive(struct resume_store *s,
                        struct resume_peer *p,
                        struct bytes frame)
{
    struct bytes item;
    uint8_t kind;
    int rc = 0;

    resume_lock(s);
    while (rc == 0 && frame.len > 0) {
        if (!bytes_take_blob(&frame, &item) || !bytes_take_u8(&item, &kind) ||
            !take_item(s, p, kind, item)) {
            rc = RC_MALFORMED;
        }
    }
    resume_unlock(s);
    return rc;
}

uint64_t resume_link_due_ms(const struct resume_store *s)
{
    return s->pending ? s->paid_ms : MOMENT_NEVER;
}

bool resume_link_is_paused(const struct resume_store *s)
{
    return s->changes_read >= STEP_RESUME_CHANGES;
}

void resume_link_flush(struct resume_store *s, uint64_t now_ms)
{
    s->changes_read = 0;
    if (now_ms < resume_link_due_ms(s)) {
        return;
    }
    resume_lock(s);
    s->pending = false;
    s->flushed_ms = now_ms;
    s->paid_ms = larger(s->paid_ms + BURST_MS, now_ms) - BURST_MS;
    list_each(node, &s->peers)
    {
        resume_peer_at(node)->due = resume_peer_at(node)->paced = true;
    }
    resume_unlock(s);
}

static void respond(struct resume_store *s, struct resume_peer *p)
{
    struct bytes rest = buffer_view(&p->requests);
    struct resume_key key;
    uint64_t count = 0;
    uint8_t kind;

    for (; p->out.len < RESUME_PIECE_BYTES && bytes_take_u8(&rest, &kind) &&
           bytes_take_u64(&rest, &key.principal) &&
           bytes_take_u64(&rest, &key.subscription);
         count++) {
        for (const struct resume_copy *c = NULL;
             (c = resume_copy_next(s, key, c)) != NULL;) {
            if ((kind == RESUME_ITEM_QUERY_SIBLINGS &&
                 p->out.len < p->out.cap / 2) ||
                c->version.record.key.subscription == key.subscription) {
                send_record(p, c, false);
            }
        }
    }
    if (count > 0) {
        buffer_consume(&p->requests, p->requests.len - rest.len);
        resume_item(p, RESUME_ITEM_RESPONDED, count);
    }
}

/* Returns whether more is left than `p->out` has. */
static bool fill(struct resume_store *s, struct resume_peer *p)
{
    const struct resume_query *queries = (const void *)p->queries.data;
    size_t count = p->queries.len / sizeof(*queries);
    uint64_t complete = resume_homes_complete(s);

    check(p->queries_sent <= count);
    if (complete != p->complete_sent) {
        p->complete_sent = complete;
        resume_item(p, RESUME_ITEM_COMPLETE, complete);
    }
    while (p->queries_sent < count && p->out.len < RESUME_PIECE_BYTES / 2) {
        const struct resume_query *q = &queries[p->queries_sent++];

        resume_item(p,
                    q->siblings ? RESUME_ITEM_QUERY_SIBLINGS
                                : RESUME_ITEM_QUERY,
                    q->key.principal,
                    q->key.subscription);
    }
    respond(s, p);
    return fill_stream(s, p) || p->queries_sent < count || p->requests.len > 0;
}

bool resume_link_next(struct resume_store *s,
                      struct resume_peer *p,
                      struct buffer *out)
{
    struct bytes rest;
    struct bytes item;

    if (!p->due) {
        return false;
    }
    buffer_clear(out);
    resume_lock(s);
    p->due = p->out.len >= RESUME_PIECE_BYTES / 2 || fill(s, p);
    check(!p->out.overflowed);
    rest = buffer_view(&p->out);
    while (out->len < RESUME_PIECE_BYTES && bytes_take_blob(&rest, &item)) {
        buffer_blob(out, item);
    }
    p->due |= rest.len > 0;
    buffer_consume(&p->out, p->out.len - rest.len);
    if (p->paced && out->len > 0) {
        s->paid_ms = smaller(s->paid_ms + FRAME_MS, s->flushed_ms + BURST_MS);
    }
    p->paced = false;
    resume_unlock(s);
    return out->len > 0 || p->due;
}

bool resume_link_hand_on(struct resume_store *s, uint64_t now_ms)
{
    bool sent;

    resume_lock(s);
    s->leaving = true;
    resume_view_tick(s, now_ms);
    sent = !s->pending;
    list_each(node, &s->peers)
    {
        const struct resume_peer *p = resume_peer_at(node);

        sent &= !p->linked || (p->caught_up && !p->due);
    }
    resume_unlock(s);
    return sent;
}
