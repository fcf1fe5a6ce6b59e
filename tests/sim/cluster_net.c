/* SPDX-License-Identifier: Apache-2.0 */
/* A calendar of what will happen, and pipes. */
#include "tests/sim/cluster_net.h"

#include "base/alloc.h"
#include "base/check.h"

#include <stdlib.h>

struct net_entry {
    struct list node;
    struct net_event event;
};

void net_init(struct net_queue *q)
{
    q->now_ms = 0;
    list_init(&q->spare);
    for (size_t i = 0; i < NET_WHEEL_MS; i++) {
        list_init(&q->wheel[i]);
    }
}

void net_push(struct net_queue *q, struct net_event event)
{
    struct list *spare = list_pop_front(&q->spare);
    struct net_entry *e = spare != NULL
                              ? list_entry(spare, struct net_entry, node)
                              : alloc_raw(sizeof(*e));

    check(event.at_ms >= q->now_ms);
    e->event = event;
    list_init(&e->node);
    list_push_back(&q->wheel[event.at_ms % NET_WHEEL_MS], &e->node);
}

bool net_pop(struct net_queue *q, uint64_t until_ms, struct net_event *ret)
{
    for (;; q->now_ms++) {
        list_each(node, &q->wheel[q->now_ms % NET_WHEEL_MS])
        {
            struct net_entry *e = list_entry(node, struct net_entry, node);

            if (e->event.at_ms == q->now_ms) {
                *ret = e->event;
                e->event.data = NULL;
                list_remove(node);
                list_push_back(q->spare.next, node); /* in front: it is warm */
                return true;
            }
        }
        if (q->now_ms >= until_ms) {
            return false;
        }
    }
}

void net_done(struct net_queue *q)
{
    struct list *node;

    for (size_t i = 0; i < NET_WHEEL_MS; i++) {
        list_splice_back(&q->spare, &q->wheel[i]);
    }
    while ((node = list_pop_front(&q->spare)) != NULL) {
        struct net_entry *e = list_entry(node, struct net_entry, node);

        free(e->event.data);
        free(e);
    }
}

static struct net_socket *socket_new(struct list *sockets)
{
    struct net_socket *s = alloc_zero(sizeof(*s));

    list_init(&s->pieces);
    list_push_back(sockets, &s->entry);
    return s;
}

struct net_socket *net_socket_pair(struct list *sockets)
{
    struct net_socket *s = socket_new(sockets);

    s->other = socket_new(sockets);
    s->other->other = s;
    return s;
}

void net_socket_write(struct net_socket *s, uint64_t at_ms, struct bytes bytes)
{
    struct net_piece *piece = alloc_raw(sizeof(*piece) + bytes.len);

    if (at_ms < s->last_at_ms) {
        at_ms = s->last_at_ms;
    }
    s->last_at_ms = at_ms;
    piece->at_ms = at_ms;
    piece->len = bytes.len;
    if (bytes.len > 0) {
        memcpy(piece->data, bytes.data, bytes.len);
    }
    s->bytes += bytes.len;
    list_push_back(&s->pieces, &piece->entry);
}

struct net_piece *net_socket_first(struct net_socket *s)
{
    return list_empty(&s->pieces)
               ? NULL
               : list_entry(s->pieces.next, struct net_piece, entry);
}

void net_socket_drop_first(struct net_socket *s)
{
    struct net_piece *piece =
        list_entry(list_pop_front(&s->pieces), struct net_piece, entry);

    s->bytes -= piece->len;
    free(piece);
}

void net_sockets_free(struct list *sockets)
{
    struct list *entry;

    while ((entry = list_pop_front(sockets)) != NULL) {
        struct net_socket *s = list_entry(entry, struct net_socket, entry);

        while (!list_empty(&s->pieces)) {
            net_socket_drop_first(s);
        }
        free(s);
    }
}
