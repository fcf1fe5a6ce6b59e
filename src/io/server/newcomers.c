/* SPDX-License-Identifier: Apache-2.0 */
/* Three queues of shelved sockets, and a table of the backends' addresses. */
#include "src/io/server/newcomers.h"

#include "base/hash.h"
#include "base/larger.h"
#include "base/step.h"
#include "src/io/os/clock.h"
#include "src/io/os/memory.h"
#include "src/io/tls/tls.h"
#include "src/node/shard/shard.h"

#include <stdatomic.h>

/* A round reads one socket from each of the first two queues, and the rest from
 * the third, because a user needs several reads after the first. */
#define ROUND_READS 8

/* Before its handshake, only the address tells a backend from a user. All
 * shards share the hashes of the addresses that have published over HTTPS. A
 * collision only changes the order of handshakes. */
#define BACKENDS 1024
static atomic_uint backends[BACKENDS];

void newcomers_init(struct newcomers *all, struct socket_watch *watch)
{
    *all = (struct newcomers){.watch = watch};
    for (size_t i = 0; i < NEWCOMERS_QUEUES; i++) {
        list_init(&all->queues[i]);
    }
}

void newcomers_done(struct newcomers *all)
{
    for (size_t i = 0; i < NEWCOMERS_QUEUES; i++) {
        list_splice_back(&all->watch->sockets, &all->queues[i]);
    }
}

bool newcomers_wait(const struct newcomers *all)
{
    return !list_empty(&all->queues[NEWCOMERS_BEGUN]) ||
           !list_empty(&all->queues[NEWCOMERS_STRANGER]) ||
           !list_empty(&all->queues[NEWCOMERS_BACKEND]);
}

static unsigned address_hash(const struct socket *s)
{
    return (unsigned)hash_table(shard_address_of(s->client), 0);
}

void newcomers_note(const struct socket *s)
{
    if (shard_is_backend(s->client)) {
        unsigned hash = address_hash(s);

        backends[hash % BACKENDS] = hash;
    }
}

static bool shakes_hands(const struct stream *s)
{
    return s->tls != NULL && s->preface_min == 0 && !tls_handshake_done(s->tls);
}

static void enqueue(struct newcomers *all, struct socket *s)
{
    unsigned hash = address_hash(s);
    bool known = shakes_hands(&s->stream) && backends[hash % BACKENDS] == hash;
    struct list *queue = &all->queues[s->stream.begun ? NEWCOMERS_BEGUN
                                      : known         ? NEWCOMERS_BACKEND
                                                      : NEWCOMERS_STRANGER];

    if (!s->stream.begun) {
        shard_shelve(s->client, true);
    }
    s->stream.shelved = true;
    list_remove(&s->watch_node);
    list_push_back(queue, &s->watch_node);
}

/* A proxy's preface is read at once, because it has the address. */
bool newcomers_shelve(struct newcomers *all, struct socket *s)
{
    struct stream *stream = &s->stream;

    if (!stream->shelved && !all->reading &&
        (shakes_hands(stream) || shard_is_newcomer(s->client)) &&
        (newcomers_wait(all) || poller_is_behind(&stream->entry))) {
        enqueue(all, s);
    }
    if (!stream->shelved && stream->preface_min == 0) {
        stream->begun = true;
    }
    return stream->shelved;
}

static void unshelve(struct newcomers *all, struct socket *s)
{
    if (!s->stream.begun) {
        shard_shelve(s->client, false);
    }
    s->stream.shelved = false;
    socket_watch_add(all->watch, s);
    stream_read_now(&s->stream);
}

/* The newest and the oldest handshake take turns. So a backend that comes after
 * a crowd does not wait for it, and nobody waits for all who come later. */
static struct list *next_shelved(struct newcomers *all)
{
    unsigned read = all->round++;
    size_t index = smaller(read % ROUND_READS, NEWCOMERS_BEGUN);
    struct list *queue = &all->queues[index];

    if (list_empty(queue)) {
        return NULL;
    }
    return index != NEWCOMERS_BEGUN && read / ROUND_READS % 2 == 0
               ? queue->prev
               : queue->next;
}

/* Newcomers get the rest of the turn. They also get a third of a turn that has
 * no rest, so that they can join a node that is always busy. That part has a
 * bound, because the turn may include a time in which the process stood still.
 */
void newcomers_read(struct newcomers *all, uint64_t began_ms, uint64_t now_ms)
{
    uint64_t part_ms = smaller((now_ms - began_ms) / 2, STEP_INPUT_MS);
    uint64_t until_ms = larger(began_ms + STEP_INPUT_MS, now_ms + part_ms);

    if (newcomers_wait(all)) {
        memory_expect_growth();
    }
    all->reading = true;
    while (newcomers_wait(all)) {
        struct list *node = next_shelved(all);

        if (node != NULL) {
            unshelve(all, list_entry(node, struct socket, watch_node));
            if (clock_now().mono_ms >= until_ms) {
                break;
            }
        }
    }
    all->reading = false;
}

/* No socket leaves the watch meanwhile: only the end of a turn closes one. */
void newcomers_read_publishers(struct newcomers *all)
{
    all->reading = true;
    list_each(node, &all->watch->sockets)
    {
        struct socket *s = list_entry(node, struct socket, watch_node);

        if (s->stream.reading && !shakes_hands(&s->stream) &&
            !shard_is_subscriber(s->client)) {
            stream_read_now(&s->stream);
        }
    }
    list_each_safe(node, &all->queues[NEWCOMERS_BEGUN])
    {
        unshelve(all, list_entry(node, struct socket, watch_node));
    }
    all->reading = false;
}
