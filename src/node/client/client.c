/* SPDX-License-Identifier: Apache-2.0 */
/* A client connection: its life, its output and its waits. */
#include "src/node/client/client.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/splitmix.h"
#include "proto/http/http_reply.h"
#include "src/node/client/shard_state.h"

#include <stdlib.h>

/* Output is bounded by the send buffer's setting and what one read, or one
 * event, can still add to it; this is more than those can be. */
#define OUTPUT_BYTES_BEYOND_MAX ((size_t)64 << 20)

/* A read that came while the client could not use it, twice over. */
#define INPUT_BYTES_MAX ((size_t)16 << 20)

_Static_assert(sizeof(struct client) <= 360,
               "what few clients need belongs in struct client_rare");

void client_queues_init(struct client_queues *q)
{
    *q = (struct client_queues){0};
    list_init(&q->sending);
    list_init(&q->closing);
    list_init(&q->resumes);
    list_init(&q->reading);
    list_init(&q->deferred);
    list_init(&q->yielding);
    list_init(&q->blocked);
    list_init(&q->held);
    for (int i = 0; i < CLIENT_WAIT_COUNT; i++) {
        list_init(&q->waits[i]);
    }
    heap_init(&q->timers);
    heap_init(&q->write_delays);
    list_init(&q->unfinished);
    list_init(&q->limited);
}

void client_queues_done(struct client_queues *q)
{
    heap_done(&q->timers);
    heap_done(&q->write_delays);
}

struct client *client_new(struct shard *shard, uint64_t id, void *socket)
{
    struct client *c = alloc_zero(sizeof(*c));

    c->id = id;
    c->socket = socket;
    c->shard = shard;
    c->state = CLIENT_HTTP_IDLE;
    c->publisher = true;
    c->user = shard_user(c, 0);
    buffer_init(&c->out,
                shard->options.rules.limits->send_buffer_max +
                    OUTPUT_BYTES_BEYOND_MAX);
    list_init(&c->wait_node);
    heap_node_init(&c->timer);
    list_init(&c->subscriptions);
    list_init(&c->replays);
    list_init(&c->send_node);
    list_init(&c->resume_node);
    lease_holder_init(&c->lease);
    ws_stream_init(&c->ws, false);
    return c;
}

struct client_rare *client_rare(struct client *c)
{
    if (c->rare == NULL) {
        c->rare = alloc_zero(sizeof(*c->rare));
        c->rare->client = c;
        list_init(&c->rare->write_node);
        list_init(&c->rare->hold_node);
        list_init(&c->rare->unfinished_node);
        list_init(&c->rare->close_node);
        list_init(&c->rare->read_node);
        list_init(&c->rare->queue.requests);
        list_init(&c->rare->queue.publishes);
        list_init(&c->rare->queue.detained);
        heap_node_init(&c->rare->delay_node);
    }
    return c->rare;
}

static void free_rare(struct client_rare *rare)
{
    if (rare != NULL) {
        check(list_empty(&rare->queue.requests));
        check(list_empty(&rare->queue.detained));
        check(list_empty(&rare->queue.publishes));
        list_remove(&rare->write_node);
        list_remove(&rare->close_node);
        list_remove(&rare->read_node);
        heap_remove(&rare->client->shard->queues.write_delays,
                    &rare->delay_node);
        chain_table_unref(rare->chains);
        free(rare);
    }
}

static void unhold(struct client *c)
{
    if (c->held) {
        c->held = false;
        c->shard->queues.held_count--;
        list_remove(&c->rare->hold_node);
    }
}

void client_hold(struct client *c, struct moment now)
{
    struct client_queues *queues = &c->shard->queues;

    if (c->held || queues->held_count == CLIENT_HELD_MAX) {
        return;
    }
    c->held = true;
    client_rare(c)->hold_deadline_ms = now.mono_ms + CLIENT_HOLD_MS;
    list_push_back(&queues->held, &c->rare->hold_node);
    queues->held_count++;
    shard_count(c->shard, answers_held, 1);
}

void client_release(struct client *c, struct moment now)
{
    unhold(c);
    client_send(c);
    if (c->state == CLIENT_WS_OPEN && c->refusal != PROBLEM_NONE) {
        client_wait_start(c, CLIENT_WAIT_REFUSED, now);
    }
}

void client_free(struct client *c)
{
    struct shard *shard = c->shard;

    check(list_empty(&c->subscriptions) && client_charged(c) == 0);
    check(!c->has_waiters);
    if (client_is_ws(c)) {
        shard_count(shard, websockets_open, -1);
        shard_count_api(c, api_websockets_open, -1);
    }
    list_remove(&c->wait_node);
    client_timer_stop(c);
    unhold(c);
    list_remove(&c->send_node);
    list_remove(&c->resume_node);
    lease_release(&shard->leases, &c->lease);
    http_request_free(c->request);
    ws_stream_done(&c->ws, shard->ws_pool);
    client_drop_input(c);
    buffer_done(&c->out);
    free_rare(c->rare);
    free(c);
}

struct bytes client_path(const struct client *c)
{
    struct bytes path = http_request_path(c->request);
    struct bytes id;

    (void)api_id_take_path(&path, &id);
    return path;
}

enum problem client_channel(const struct client *c,
                            struct bytes text,
                            bool pattern,
                            struct channel_name *ret)
{
    if ((pattern ? channel_name_parse_pattern(text, ret)
                 : channel_name_parse(text, ret)) != 0) {
        return PROBLEM_CHANNEL_MALFORMED;
    }
    return c->api == 0 || channel_name_scope(ret, shard_api_of(c)->api.id)
               ? PROBLEM_NONE
               : PROBLEM_CHANNEL_TOO_LONG;
}

void client_uuid_of(const struct shard *shard, uint64_t id, uint8_t ret[16])
{
    uint64_t state =
        hash_seeded(bytes_of(&id, sizeof(id)), shard->options.seed);

    splitmix_uuid(&state, ret);
}

void client_uuid(const struct client *c, uint8_t ret[16])
{
    client_uuid_of(c->shard, c->id, ret);
}

static void move_to(struct list *list, struct list *node)
{
    list_remove(node);
    list_push_back(list, node);
}

bool client_takes_page(const struct client *c)
{
    return client_subscribes(c) && c->out.len == 0 && c->first_delivery == 0 &&
           !c->sated;
}

void client_send(struct client *c)
{
    if (list_empty(&c->send_node)) {
        list_push_back(&c->shard->queues.sending, &c->send_node);
    }
}

struct buffer *client_output(struct client *c)
{
    check(c->first_delivery == 0);
    client_send(c);
    return &c->out;
}

void client_block(struct client *c, struct moment now)
{
    c->blocked = true;
    client_count_unsent(c, c->out.len);
    client_rare(c)->write_deadline_ms =
        now.mono_ms + c->shard->options.rules.limits->write_timeout_ms;
    c->rare->framed_bytes = (uint32_t)c->out.len;
    if (c->rare->backlog_ms == 0) {
        c->rare->backlog_ms = now.mono_ms;
    }
    move_to(&c->shard->queues.blocked, &c->rare->write_node);
}

void client_unblock(struct client *c)
{
    c->blocked = false;
    client_count_unsent(c, 0);
    if (c->rare != NULL) {
        list_remove(&c->rare->write_node);
        c->rare->unblocked_ms = c->shard->now.mono_ms;
    }
    /* The connection was not idle while its response waited. */
    if (c->state == CLIENT_HTTP_IDLE &&
        (c->wait == CLIENT_WAIT_NONE || c->wait == CLIENT_WAIT_IDLE)) {
        client_wait_stop(c);
        client_wait_start(c, CLIENT_WAIT_IDLE, c->shard->now);
    }
    if (!c->aborted) {
        client_send(c);
    }
}

void client_chunk(struct client *c)
{
    http_reply_chunk(&c->out, c->rare->framed_bytes);
    c->rare->framed_bytes = 0; /* client_block() counts what is not taken */
    if (c->state == CLIENT_CLOSING) {
        buffer_text(&c->out, "0\r\n\r\n");
        c->transport = CLIENT_PLAIN;
    }
}

void client_count_unsent(struct client *c, size_t bytes)
{
    if (bytes > 0 || c->rare != NULL) {
        struct client_rare *rare = client_rare(c);

        shard_count(c->shard, unsent_bytes, bytes - rare->unsent_bytes);
        rare->unsent_bytes = (uint32_t)bytes;
    }
}

void client_close_socket(struct client *c)
{
    move_to(&c->shard->queues.closing, &client_rare(c)->close_node);
}

struct client *client_take_closing(struct client_queues *q)
{
    struct list *node = list_pop_front(&q->closing);

    return node == NULL
               ? NULL
               : list_entry(node, struct client_rare, close_node)->client;
}

struct client *client_take_reading(struct client_queues *q)
{
    struct list *node = list_pop_front(&q->reading);

    return node == NULL
               ? NULL
               : list_entry(node, struct client_rare, read_node)->client;
}

struct buffer client_take_input(struct client *c)
{
    struct buffer in = {.data = c->in.data,
                        .len = c->in.len,
                        .capacity = c->in.capacity,
                        .cap = INPUT_BYTES_MAX};

    c->in = (struct client_input){0};
    return in;
}

void client_put_input(struct client *c, struct buffer in)
{
    check(c->in.data == NULL && in.capacity <= INPUT_BYTES_MAX);
    c->in =
        (struct client_input){in.data, (uint32_t)in.len, (uint32_t)in.capacity};
}

void client_drop_input(struct client *c)
{
    struct buffer in = client_take_input(c);

    buffer_done(&in);
}

void client_finish(struct client *c)
{
    if (c->state == CLIENT_CLOSING) {
        return;
    }
    c->state = CLIENT_CLOSING;
    client_wait_stop(c);
    client_timer_stop(c);
    list_remove(&c->resume_node); /* it may be deferred */
    client_resume(c);
    client_send(c);
}

void client_leave(struct client *c, struct moment now)
{
    client_finish(c);
    client_wait_start(c, CLIENT_WAIT_CLOSE, now);
}

void client_abort(struct client *c)
{
    c->state = CLIENT_CLOSING;
    c->aborted = true;
    client_wait_stop(c);
    unhold(c);
    client_timer_stop(c);
    list_remove(&c->send_node);
    list_remove(&c->resume_node);
    client_resume(c);
    client_close_socket(c);
}

void client_end_if_done(struct client *c)
{
    if (c->peer_done && client_is_ws(c) && !c->aborted && !c->waiting &&
        client_publish_bytes(c) == 0) {
        client_abort(c);
    }
}

void client_wait_start(struct client *c,
                       enum client_wait wait,
                       struct moment now)
{
    const struct shard_limits *limits = c->shard->options.rules.limits;
    uint64_t wait_ms[CLIENT_WAIT_COUNT] = {
        [CLIENT_WAIT_REQUEST] = limits->request_timeout_ms,
        [CLIENT_WAIT_IDLE] = limits->idle_timeout_ms,
        [CLIENT_WAIT_CLOSE] = limits->close_timeout_ms,
        [CLIENT_WAIT_REFUSED] = CLIENT_REFUSED_TIMEOUT_MS,
        [CLIENT_WAIT_MESSAGE] = limits->request_timeout_ms,
        [CLIENT_WAIT_INFLATE] = 1, /* other sockets are read first */
    };

    check(wait != CLIENT_WAIT_NONE);
    /* One too many has a moment for its request, and one to close. */
    wait = c->unwelcome ? CLIENT_WAIT_REFUSED : wait;
    if (c->wait == wait) {
        return;
    }
    c->wait = wait;
    c->wait_deadline_ms = now.mono_ms + wait_ms[wait];
    move_to(&c->shard->queues.waits[wait], &c->wait_node);
}

void client_wait_stop(struct client *c)
{
    c->wait = CLIENT_WAIT_NONE;
    list_remove(&c->wait_node);
}

void client_timer_start(struct client *c, uint64_t due_ms)
{
    client_timer_stop(c);
    heap_insert(&c->shard->queues.timers, &c->timer, due_ms);
}

void client_timer_stop(struct client *c)
{
    heap_remove(&c->shard->queues.timers, &c->timer);
}

void client_resume(struct client *c)
{
    if (client_may_resume(c) && list_empty(&c->resume_node)) {
        list_push_back(&c->shard->queues.resumes, &c->resume_node);
    }
}

void client_read_on(struct client *c)
{
    if (!c->aborted) {
        client_send(c); /* after which the world asks whether to read */
        client_resume(c);
    }
}

void client_read_again(struct client *c)
{
    move_to(&c->shard->queues.reading, &client_rare(c)->read_node);
}

static bool drop_message(void *context,
                         enum ws_stream_kind kind,
                         struct bytes message)
{
    struct client *c = context;

    if (kind == WS_STREAM_PONG && c->protocol->pong != NULL) {
        c->protocol->pong(c, message);
    }
    return true;
}

void client_read_past(struct client *c, struct bytes in)
{
    CLEANUP(buffer_done) struct buffer answer = {.cap = 1024};

    ws_stream_drop(&c->ws);
    if (!client_is_ws(c) || c->ws.closed) {
        return;
    }
    (void)ws_stream_receive(
        &c->ws, c->shard->ws_pool, in, &answer, drop_message, c);
    if (c->ws.closed && c->out.len == 0) {
        client_close_socket(c);
    }
}

bool client_wants_read(const struct client *c)
{
    const struct shard_limits *limits = c->shard->options.rules.limits;

    if (c->peer_done) {
        return false;
    }
    switch (c->state) {
    case CLIENT_HTTP_IDLE:
    case CLIENT_HTTP_READING:
        return !c->held && c->in.len == 0 &&
               c->out.len <= limits->send_buffer_max;
    case CLIENT_HTTP_WAITING:
        return false;
    case CLIENT_HISTORY:
        return c->in.len == 0; /* to notice the end of a poll's client */
    case CLIENT_STREAM:
        return true; /* to notice the peer's end; the bytes are dropped */
    case CLIENT_WS_OPEN:
        return !c->held && c->in.len == 0 &&
               c->out.len <= limits->send_buffer_max && !client_is_paused(c) &&
               !c->ws.postponed &&
               (client_publish_bytes(c) <= CLIENT_WINDOW_BYTES ||
                (!list_has_several(&c->rare->queue.publishes) &&
                 !list_has_several(&c->rare->queue.detained))) &&
               (c->windowed || c->publishes_in_flight < shard_in_flight_max(c));
    case CLIENT_CLOSING:
        return true; /* to notice the peer's end; the bytes are dropped */
    }
    check_unreachable();
}
