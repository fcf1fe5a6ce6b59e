/* SPDX-License-Identifier: Apache-2.0 */
/* The *view* is the set of nodes among which this node chooses homes: itself
 * and its linked peers. One absent peer stays in it for a while, so a restart
 * moves no records. When the view changes, the node sends what it holds to the
 * new homes. Nodes need not agree on it, because a lookup asks every peer until
 * they do. */
#include "base/alloc.h"
#include "base/splitmix.h"
#include "cluster/resume/resume_private.h"

#include <stdlib.h>

#define ABSENT_MS 60000

/* Several absent peers leave the view once no link has changed for so long. */
#define STEADY_MS 3000

/* Of each of a link's buffers. Only queries to a silent peer come near it. */
#define BUFFER_BYTES_MAX ((size_t)32 << 20)

struct resume_peer *resume_view_peer(struct resume_store *s, uint64_t node)
{
    struct resume_peer *p = resume_homes_find(s, node);

    if (p == NULL) {
        p = alloc_zero(sizeof(*p));
        p->id = node;
        list_init(&p->marks);
        list_init(&p->place.node);
        list_push_back(&s->peers, &p->node);
        resume_view_unlink(s, p);
    }
    return p;
}

void resume_view_unlink(struct resume_store *s, struct resume_peer *p)
{
    struct buffer *buffers[] = {
        &p->out, &p->sent_at, &p->heard_at, &p->queries, &p->requests};

    for (size_t i = 0; i < sizeof(buffers) / sizeof(buffers[0]); i++) {
        buffer_done(buffers[i]);
        buffer_init(buffers[i], BUFFER_BYTES_MAX);
    }
    list_each(node, &p->marks)
    {
        list_entry(node, struct resume_mark, node)->stale = true;
    }
    list_remove(&p->place.node);
    p->linked = p->caught_up = false;
    p->view = p->complete = p->complete_sent = p->synced = 0;
    p->queries_sent = 0;
    p->unlinked_ms = s->links_changed_ms = 0;
}

void resume_view_remove(struct resume_store *s, struct resume_peer *p)
{
    resume_view_unlink(s, p);
    resume_copy_detach(s, p, true);
    check(list_empty(&p->marks));
    list_remove(&p->node);
    free(p);
}

void resume_view_update(struct resume_store *s)
{
    uint64_t view = 0;

    s->member_count = 0;
    list_each(node, &s->peers)
    {
        const struct resume_peer *p = resume_peer_at(node);

        view += p->member ? splitmix_next(&(uint64_t){p->id}) : 0;
        s->member_count += p->member;
    }
    if (view == s->view) {
        return;
    }
    s->view = view;
    s->stream++;
    if (!s->file.loading) {
        s->self->stream = 0;
    }
    list_each(node, &s->peers)
    {
        resume_peer_at(node)->restarts |= resume_peer_at(node)->member;
    }
    /* Any copy may be surplus now. Equal times leave the heap in order. */
    for (size_t i = 0; i < s->reviews.count; i++) {
        s->reviews.slots[i]->due = s->wall_ms + RESUME_RECORD_HEARTBEAT_MS;
    }
    resume_wake_links(s);
    resume_wake_file(s, RESUME_STORE_CHANGED);
}

void resume_view_tick(struct resume_store *s, uint64_t now_ms)
{
    size_t absent = 0;
    bool several;

    list_each(node, &s->peers)
    {
        struct resume_peer *p = resume_peer_at(node);

        if (p != s->self && !p->linked) {
            p->unlinked_ms = p->unlinked_ms != 0 ? p->unlinked_ms : now_ms;
            absent++;
        }
    }
    if (s->links_changed_ms == 0) {
        s->links_changed_ms = now_ms;
    }
    /* A node without links has nowhere to move records to. */
    several = absent > 1 && absent + 1 < s->member_count &&
              (s->leaving || now_ms >= s->links_changed_ms + STEADY_MS);
    list_each_safe(node, &s->peers)
    {
        struct resume_peer *p = resume_peer_at(node);

        if (p != s->self && !p->linked &&
            (several || now_ms >= p->unlinked_ms + ABSENT_MS)) {
            resume_view_remove(s, p);
        }
    }
    resume_view_update(s);
}
