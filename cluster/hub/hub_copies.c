/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the nodes that have a registry change on disk. While a change waits,
 * each link sends SYNC behind its registry updates, and the peer responds with
 * SYNCED once its file has them. Editions are local to a process, so all of
 * this state belongs to a link, and a new link confirms everything again.
 *
 * Only confirmations on open links count. After a peer has missed a timeout,
 * changes wait for it only SHORT_WAIT_MS until it confirms again.
 *
 * A starting node also sends SYNC, and is ready only when each linked peer has
 * responded, or after twice the hub's `join_timeout_ms`. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "cluster/hub/hub_state.h"

#include <stdlib.h>

/* The wait for a peer that has missed a timeout, and at shutdown. */
#define SHORT_WAIT_MS 500

/* SYNC carries an edition plus this, so that the one which a starting node
 * sends for its empty edition confirms no change. A nonce of 0 is not sent. */
#define FIRST_NONCE 1

struct hub_change {
    struct list node;
    void *change;
    uint64_t edition;
    uint64_t since_ms;
};

void hub_copies_await(struct hub *h, struct moment now, void *change)
{
    struct hub_change *c = alloc_zero(sizeof(*c));

    c->change = change;
    c->edition = h->awaited_edition =
        registry_edition(h->options.registry) + FIRST_NONCE;
    c->since_ms = now.mono_ms;
    list_push_back(&h->changes, &c->node);
}

void hub_copies_hurry(struct hub *h)
{
    h->options.settings.copies_timeout_ms =
        smaller(h->options.settings.copies_timeout_ms, SHORT_WAIT_MS);
}

/* When the wait ends unless a peer confirms, and the copies so far. */
static uint64_t due_ms(const struct hub *h,
                       const struct hub_change *c,
                       unsigned *ret_copies)
{
    const struct hub_settings *settings = &h->options.settings;
    uint64_t wait_ms = 0;

    *ret_copies = 1;
    list_each(node, &h->links)
    {
        const struct hub_sync *s =
            &list_entry(node, struct hub_link, node)->sync;

        if (s->open && s->confirmed >= c->edition) {
            ++*ret_copies;
        } else if (s->open) {
            wait_ms = larger(wait_ms, s->late ? SHORT_WAIT_MS : UINT64_MAX);
        }
    }
    return *ret_copies >= settings->copies
               ? c->since_ms
               : c->since_ms + smaller(wait_ms, settings->copies_timeout_ms);
}

static struct hub_change *oldest(const struct hub *h)
{
    return list_empty(&h->changes)
               ? NULL
               : list_entry(h->changes.next, struct hub_change, node);
}

uint64_t hub_copies_deadline_ms(const struct hub *h)
{
    unsigned copies;

    return oldest(h) != NULL ? due_ms(h, oldest(h), &copies) : MOMENT_NEVER;
}

void *hub_copies_next(struct hub *h, struct moment now, unsigned *ret_copies)
{
    struct hub_change *c = oldest(h);
    void *change;

    if (c == NULL || now.mono_ms < due_ms(h, c, ret_copies)) {
        return NULL;
    }
    list_each(node, &h->links)
    {
        struct hub_sync *s = &list_entry(node, struct hub_link, node)->sync;

        s->late |= s->open && *ret_copies < h->options.settings.copies &&
                   s->confirmed < c->edition;
    }
    change = c->change;
    list_remove(&c->node);
    free(c);
    return change;
}

/* A peer sends SYNCED behind all of its own updates. */
bool hub_copies_heard_all(const struct hub *h)
{
    list_each(node, &h->links)
    {
        const struct hub_sync *s =
            &list_entry(node, struct hub_link, node)->sync;

        if (s->open && s->confirmed == 0) {
            return false;
        }
    }
    return true;
}

static void send_edition(struct hub_link *l, enum peer_kind kind, uint64_t e)
{
    check(link_send(l->link, &(struct peer_frame){.kind = kind, .nonce = e}) ==
          0);
}

static uint64_t wanted_nonce(const struct hub *h)
{
    return larger(h->awaited_edition, h->ready ? 0 : FIRST_NONCE);
}

/* A link has one SYNC outstanding, which the next cannot overtake. */
static bool requests(const struct hub *h, const struct hub_sync *s)
{
    return s->open && s->requested == s->confirmed &&
           s->confirmed < wanted_nonce(h);
}

bool hub_copies_due(const struct hub *h, const struct hub_link *l)
{
    return requests(h, &l->sync) || l->sync.owed != 0;
}

void hub_copies_send(struct hub *h, struct hub_link *l)
{
    struct hub_sync *s = &l->sync;

    if (requests(h, s) && link_takes_news(l->link)) {
        s->requested = wanted_nonce(h);
        send_edition(l, PEER_SYNC, s->requested);
    }
    if (s->owed != 0 && registry_is_kept(h->options.registry, s->owed_at) &&
        link_takes_news(l->link)) {
        send_edition(l, PEER_SYNCED, s->owed);
        s->owed = 0;
    }
}

void hub_copies_frame(struct hub *h,
                      struct hub_link *l,
                      const struct peer_frame *frame)
{
    if (frame->kind == PEER_SYNC) {
        l->sync.owed = frame->nonce;
        l->sync.owed_at = registry_edition(h->options.registry);
    } else if (frame->nonce == l->sync.requested) {
        l->sync.confirmed = frame->nonce;
        l->sync.late = false;
    }
}
