/* SPDX-License-Identifier: Apache-2.0 */
/* A node's *stream* to a peer has the changes that the peer is a home for. The
 * marks follow only when the stream has caught up, so no peer has a mark
 * without the records that were written before it. */
#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/resume/resume_private.h"

void resume_stream_item(struct resume_peer *p,
                        enum resume_item kind,
                        const uint64_t *fields,
                        size_t count)
{
    buffer_u32(&p->out, (uint32_t)(1 + count * sizeof(*fields)));
    buffer_u8(&p->out, (uint8_t)kind);
    for (size_t i = 0; i < count; i++) {
        buffer_u64(&p->out, fields[i]);
    }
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
        resume_copy_print_position(&p->out, at);
    }
}

void resume_stream_record(struct resume_store *s,
                          struct resume_peer *p,
                          const struct resume_copy *c,
                          bool attached)
{
    CLEANUP(buffer_done) struct buffer entry = {.cap = RESUME_PIECE_BYTES};
    struct vector at;
    struct resume_version v = resume_copy_read(c, &at);

    if (!p->member) {
        /* There, the copy that still follows its mark must win. */
        v.stamp -= v.node != s->self->id && resume_record_is_open(&v.record);
        resume_format_record(&entry, v, &at, attached);
        buffer_blob(&p->out, buffer_view(&entry));
        return;
    }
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
    CLEANUP(buffer_done) struct buffer entry = {.cap = RESUME_PIECE_BYTES};

    if (p->member) {
        send_position(p, mark->at);
        resume_item(p, RESUME_ITEM_MARK, mark->owner, mark->written_ms);
    } else {
        resume_format_mark(&entry, mark);
        buffer_blob(&p->out, buffer_view(&entry));
    }
}

void resume_stream_begin(struct resume_store *s,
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
    if (p->synced == 0 && p->member) {
        resume_stream_item(p, RESUME_ITEM_RESET, NULL, 0);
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
               (!p->member || resume_homes_include(s, v, p->id));
    }
    if (!p->member || c->notify == p->id || c->notify == RESUME_NOTIFY_ALL) {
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
    list_each(node, &s->self->marks)
    {
        const struct resume_mark *m =
            list_entry(node, struct resume_mark, node);

        if (m->edition > (p->caught_up ? p->synced : 0)) {
            send_mark(p, m);
            p->owes_synced = true;
        }
    }
    if (p->owes_synced && p->member) {
        resume_item(p, RESUME_ITEM_SYNCED, s->stream, s->edition, s->view);
    }
    p->synced = s->edition;
    p->caught_up = true;
    p->owes_synced = false;
}

bool resume_stream_fill(struct resume_store *s, struct resume_peer *p)
{
    size_t full = p->out.len + RESUME_PIECE_BYTES;

    if (list_empty(&p->place.node)) {
        return false;
    }
    if (p->restarts) {
        resume_stream_begin(s, p, 0, 0);
    }
    for (size_t i = 0; i < RESUME_PIECE_CHANGES && p->out.len < full; i++) {
        const struct resume_copy *c = resume_copy_pass(s, &p->place);

        if (c == NULL) {
            catch_up(s, p);
            return false;
        }
        if (is_due(s, p, c)) {
            resume_stream_record(
                s,
                p,
                c,
                c->mark != NULL && c->mark->source == s->self &&
                    (!p->member ||
                     resume_homes_include(s, &c->version, p->id)));
            p->owes_synced = true;
        }
    }
    return true;
}
