/* SPDX-License-Identifier: Apache-2.0 */
/* Queries and responses go ahead of the stream, so a subscribe does not wait
 * for records that are moving. */
#include "cluster/resume/resume_link.h"

#include "base/check.h"
#include "base/larger.h"
#include "base/rc.h"
#include "cluster/resume/resume_private.h"

/* A node sends a frame of its own accord every FRAME_MS on average. It may save
 * up for BURST_MS, and gathers for no longer than that. */
#define FRAME_MS 13
#define BURST_MS 100

#define FIELDS_MAX 12

struct resume_peer *resume_link_open(struct resume_store *s,
                                     uint64_t node,
                                     bool homes)
{
    struct resume_peer *p;

    resume_lock(s);
    p = resume_view_peer(s, node);
    resume_view_unlink(s, p);
    p->member = homes;
    p->linked = p->due = true;
    if (homes) {
        resume_item(p, RESUME_ITEM_OPEN, p->stream, p->edition);
    } else {
        resume_copy_detach(s, p, true);
        resume_stream_begin(s, p, 0, 0);
    }
    resume_view_update(s);
    resume_wake_links(s);
    resume_unlock(s);
    return p;
}

void resume_link_close(struct resume_store *s, struct resume_peer *p)
{
    resume_lock(s);
    if (p->member) {
        resume_view_unlink(s, p);
    } else {
        resume_view_remove(s, p);
    }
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
        resume_stream_begin(s, p, f[0], f[1]);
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
    int rc;

    resume_lock(s);
    rc = p->member ? 0 : resume_format_merge(s, p, frame);
    while (p->member && rc == 0 && frame.len > 0) {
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

void resume_link_flush(struct resume_store *s, uint64_t now_ms)
{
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
                resume_stream_record(s, p, c, false);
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

    if (p->member && complete != p->complete_sent) {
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
    return resume_stream_fill(s, p) || p->queries_sent < count ||
           p->requests.len > 0;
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
        (p->member ? buffer_blob : buffer_append)(out, item);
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

bool resume_link_is_loading(const struct resume_peer *p)
{
    return p->holding;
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
