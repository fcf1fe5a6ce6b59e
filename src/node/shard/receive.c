/* SPDX-License-Identifier: Apache-2.0 */
/* A connection's bytes, to whoever reads what it speaks. */
#include "src/node/shard/receive.h"

#include "base/check.h"
#include "base/inlining.h"
#include "src/node/client/client.h"
#include "src/node/client/pending.h"
#include "src/node/client/shard_state.h"
#include "src/node/client/unfinished.h"
#include "src/node/common/intake.h"
#include "src/node/delivery/delivery.h"
#include "src/node/presence/connection_record.h"

#define BACKLOG_BYTES ((size_t)512 << 10)
#define YIELD_BYTES_PER_MS ((size_t)64 << 10)

/* A backlog that waits for a stalled disk must not stop all input. */
#define YIELD_MS_MAX 100

/* Use as many of the bytes as can be used now; returns how many. Behind an
 * upgrade, they are the next protocol's. */
static size_t use_bytes(struct client *c, struct moment now, struct bytes in)
{
    size_t (*receive)(struct client *, struct moment, struct bytes);
    size_t used = 0;

    do {
        receive = c->protocol->receive;
        used += receive(c, now, bytes_from(in, used));
    } while (c->protocol->receive != receive && used < in.len &&
             c->state != CLIENT_CLOSING);
    return c->state == CLIENT_CLOSING ? in.len : used;
}

static void keep(struct client *c, struct bytes bytes)
{
    struct buffer in = client_take_input(c);

    buffer_append(&in, bytes);
    client_put_input(c, in);
    if (in.overflowed) {
        connection_record_end(c, CONNECTION_END_FLOOD, 0);
        client_abort(c);
    }
}

static enum connection_end end_of(const struct client *c,
                                  bool reset,
                                  bool silent)
{
    if (reset) {
        return silent ? CONNECTION_END_SILENCE : CONNECTION_END_NETWORK;
    }
    return client_is_ws(c) ? CONNECTION_END_VANISHED : CONNECTION_END_CLIENT;
}

void receive_record_end(struct client *client, bool reset, bool silent)
{
    connection_record_end(client, end_of(client, reset, silent), 0);
}

/* Publishes that only wait for copies have left the intake, and delay nobody.
 */
static size_t queued_bytes(const struct client *c)
{
    const struct intake *intake = c->shard->options.intake;

    return smaller(share_held(&intake->shares, c->user), intake->bytes);
}

/* NDJSON reads ahead on purpose. A proxy's next request may be another user's.
 */
__attribute__((noinline)) static bool must_yield(const struct client *c)
{
    const struct shard_options *o = &c->shard->options;
    size_t unfinished =
        client_is_duplex(c) ? 0 : share_held(&o->unfinished->shares, c->user);

    return c->in.len == 0 && queued_bytes(c) + unfinished > BACKLOG_BYTES &&
           !(c->proxied && c->state == CLIENT_HTTP_IDLE) &&
           c->state != CLIENT_STREAM && list_empty(&c->resume_node);
}

void receive_bytes(struct client *client, struct moment now, struct bytes in)
{
    size_t used = 0;

    if (client->state == CLIENT_CLOSING) {
        client_read_past(client, in);
        return;
    }
    if (now.mono_ms < client->shard->options.intake->shared_until_ms &&
        must_yield(client)) {
        list_push_back(&client->shard->queues.yielding, &client->resume_node);
    } else if (client->in.len == 0) {
        used = use_bytes(client, now, in);
    }
    if (used < in.len) {
        keep(client, bytes_from(in, used));
    }
    unfinished_settle(client, now);
}

/* Use what waited, as far as it can be used now. */
static void resume(struct client *c, struct moment now)
{
    struct buffer in;
    size_t used;

    if (c->in.len == 0 || c->state == CLIENT_CLOSING) {
        return;
    }
    in = client_take_input(c);
    used = client_wants_read(c) ? use_bytes(c, now, buffer_view(&in)) : 0;
    check(c->in.len == 0);
    if (used == in.len) {
        buffer_done(&in);
    } else {
        buffer_consume(&in, used);
        client_put_input(c, in);
    }
}

INLINE_NEVER void receive_waiting(struct shard *shard, struct moment now)
{
    struct list *node;

    while ((node = list_pop_front(&shard->queues.resumes)) != NULL) {
        struct client *c = list_entry(node, struct client, resume_node);

        delivery_render(c);
        if (client_is_duplex(c) && c->state != CLIENT_CLOSING) {
            c->protocol->duplex->resume(c, now);
        }
        pending_advance(c);
        client_end_if_done(c);
        resume(c, now);
        unfinished_settle(c, now);
    }
}

void receive_drained(struct client *client, struct moment now, size_t bytes)
{
    struct client_queues *q = &client->shard->queues;

    if (client->in.len == 0) {
        client_resume(client);
        return;
    }
    if (q->drained_ms != now.mono_ms) {
        q->drained_ms = now.mono_ms;
        q->drained_bytes = 0;
    }
    q->drained_bytes += bytes;
    if (q->drained_bytes <= RECEIVE_OUTPUT_BYTES_PER_MS) {
        client_resume(client);
    } else if (list_empty(&client->resume_node)) {
        if (list_empty(&q->deferred)) {
            q->deferred_due_ms = now.mono_ms + 1;
        }
        list_push_back(&q->deferred, &client->resume_node);
    }
}

uint64_t receive_due_ms(const struct shard *shard)
{
    const struct client_queues *q = &shard->queues;

    return smaller(list_empty(&q->deferred) ? MOMENT_NEVER : q->deferred_due_ms,
                   list_empty(&q->yielding)
                       ? MOMENT_NEVER
                       : larger(q->yield_due_ms, shard->now.mono_ms));
}

static void wake(struct client *c)
{
    list_remove(&c->resume_node);
    client_read_on(c);
}

static void serve_yielding(struct shard *shard, uint64_t now_ms)
{
    struct client_queues *q = &shard->queues;
    bool overdue = now_ms >= q->yielded_ms + YIELD_MS_MAX;

    q->yield_due_ms = now_ms + 1;
    for (size_t bytes = 0;
         bytes < YIELD_BYTES_PER_MS && !list_empty(&q->yielding);) {
        struct client *c =
            list_entry(q->yielding.next, struct client, resume_node);

        if (!overdue && queued_bytes(c) > BACKLOG_BYTES) {
            return;
        }
        q->yielded_ms = now_ms;
        bytes += c->in.len;
        wake(c);
    }
}

void receive_tick(struct shard *shard)
{
    struct client_queues *q = &shard->queues;
    uint64_t now_ms = shard->now.mono_ms;

    while (!list_empty(&q->deferred) && q->deferred_due_ms <= now_ms) {
        wake(list_entry(q->deferred.next, struct client, resume_node));
    }
    if (q->yield_due_ms <= now_ms) {
        serve_yielding(shard, now_ms);
    }
}
