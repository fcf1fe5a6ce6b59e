/* SPDX-License-Identifier: Apache-2.0 */
/* A publish leaves the queue when it runs, and gets a new entry if it must wait
 * again. A request that waits for a decision keeps its entry until it ends. */
#include "src/node/client/pending.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/client/unfinished.h"
#include "src/node/common/intake.h"

#include <stdlib.h>

/* The time to read what has gathered in the socket of a client that waited. */
#define BACKLOG_MS 1000

static struct pending_request *request_of(struct list *node)
{
    return list_entry(node, struct pending_request, entry.node);
}

static void block_connection(struct client *c)
{
    c->waiting = true;
    if (!client_is_ws(c)) {
        c->state = CLIENT_HTTP_WAITING;
        client_wait_stop(c);
    }
}

/* A paced client is never refused for a burst, and needs no allowance. */
void pending_released(struct client *c, uint64_t since_ms)
{
    if (client_is_ws(c) && !c->paced) {
        struct client_rare *r = client_rare(c);
        uint64_t now_ms = c->shard->now.mono_ms;

        r->held_from_ms = smaller(
            since_ms, now_ms < r->held_until_ms ? r->held_from_ms : now_ms);
        r->held_until_ms = now_ms + BACKLOG_MS;
    }
}

static void run(struct client *c, const struct pending_entry *p, uint8_t pauses)
{
    pending_released(c, p->since_ms);
    c->pauses = pauses;
    if (c->state != CLIENT_CLOSING) {
        c->protocol->judged(c, p->message);
        client_read_on(c);
    }
}

/* Insert a copy of `text` before `next`, which may be the head of a list. */
static void add_publish(struct client *c, struct list *next, struct bytes text)
{
    struct pending_entry *p = alloc_raw(sizeof(*p) + text.len);
    uint8_t *behind = (uint8_t *)(p + 1);

    p->message = bytes_keep(&behind, text);
    p->since_ms = c->shard->now.mono_ms;
    list_push_back(next, &p->node);
    c->rare->queue.publish_bytes += text.len;
    c->ws.defers_close = client_is_ws(c);
}

static bool has_publishes(const struct client *c)
{
    return c->rare != NULL && !list_empty(&c->rare->queue.publishes);
}

static struct pending_entry *pop_publish(struct pending_queue *q)
{
    check(!list_empty(&q->publishes));
    return list_entry(
        list_pop_front(&q->publishes), struct pending_entry, node);
}

static void run_next_publish(struct client *c)
{
    struct pending_entry *p = pop_publish(&c->rare->queue);

    c->rare->queue.publish_bytes -= p->message.len;
    c->ws.defers_close = client_publish_bytes(c) > 0;
    run(c, p, 0);
    free(p);
}

/* A client that is sent away starts nothing, or a busy one would never go. A
 * postponed message must not find the client paused by a queued publish. */
static bool may_publish(const struct client *c)
{
    return c->state == CLIENT_WS_OPEN && !c->delayed && !c->held &&
           !c->leaving && !c->ws.postponed && !c->waiting &&
           c->publishes_in_flight < shard_in_flight_max(c);
}

bool pending_enqueue(struct client *c, struct bytes message)
{
    if (!has_publishes(c) && may_publish(c)) {
        return false;
    }
    add_publish(c, &client_rare(c)->queue.publishes, message);
    return true;
}

void pending_delay(struct client *c, struct bytes message, uint64_t wait_ms)
{
    add_publish(c, client_rare(c)->queue.publishes.next, message);
    c->delayed = true;
    if (!c->windowed) {
        block_connection(c);
    }
    client_timer_start(c, c->shard->now.mono_ms + wait_ms);
}

bool pending_detain(struct client *c, struct bytes channel, struct bytes text)
{
    list_each(node, &c->rare->queue.requests)
    {
        struct pending_request *p = request_of(node);

        if (p->channel.len > 0 &&
            channel_name_covers(channel_name_view(&p->channel), channel)) {
            p->has_detained = true;
            add_publish(c, &c->rare->queue.detained, text);
            return true;
        }
    }
    return false;
}

void pending_advance(struct client *c)
{
    while (has_publishes(c) && may_publish(c)) {
        run_next_publish(c);
    }
}

void pending_wake(struct client *c)
{
    check(c->delayed);
    c->delayed = false;
    if (c->windowed) {
        pending_advance(c);
    } else {
        c->waiting = false;
        run_next_publish(c);
    }
}

/* A short message counts for so much that CLIENT_PENDING_MAX fill the list. */
static size_t weight_of(const struct pending_request *p)
{
    return larger(p->entry.message.len,
                  CLIENT_PENDING_BYTES / CLIENT_PENDING_MAX);
}

/* A long message may use only a quarter of the budget, like a WebSocket that
 * may not publish (unfinished.h). */
static struct pending_request *add_request(struct client *c,
                                           struct bytes id,
                                           const struct client_msg *msg)
{
    struct bytes text = msg != NULL ? msg->text : bytes_of(NULL, 0);
    struct intake *budget = c->shard->options.unfinished;
    size_t max =
        budget->bytes_max / (text.len > UNFINISHED_SMALL_BYTES ? 4 : 1);
    struct pending_request *p;
    uint8_t *behind;

    if (!intake_charge(budget, c->user, 0, sizeof(*p) + text.len, max)) {
        return NULL;
    }
    p = alloc_zero(sizeof(*p) + id.len + text.len);
    behind = (uint8_t *)(p + 1);
    p->shard = c->shard;
    p->client = c;
    p->charged_user = c->user;
    p->id = bytes_keep(&behind, id);
    p->entry.message = bytes_keep(&behind, text);
    p->entry.since_ms = c->shard->now.mono_ms;
    if (msg != NULL && id.len > 0 && msg->type == CLIENT_MSG_SUBSCRIBE &&
        client_channel(c, msg->channel, true, &p->channel) != PROBLEM_NONE) {
        p->channel.len = 0;
    }
    list_push_back(&client_rare(c)->queue.requests, &p->entry.node);
    c->rare->queue.request_bytes += weight_of(p);
    return p;
}

/* Take it out of the queue, and free it unless it waits for a decision. */
static void release(struct pending_request *p)
{
    if (p->client != NULL) {
        struct pending_queue *q = &p->client->rare->queue;

        if (p->has_detained) {
            /* They go to the front, ahead of later ones of their channels. */
            list_splice_back(q->publishes.next, &q->detained);
        }
        q->request_bytes -= weight_of(p);
        p->client = NULL;
        list_remove(&p->entry.node);
    }
    if (!p->waits) {
        intake_release_for(p->shard->options.unfinished,
                           p->charged_user,
                           sizeof(*p) + p->entry.message.len);
        free(p->call.words);
        free(p);
    }
}

static void run_request(struct client *c, struct pending_request *p)
{
    check(pending_running(c) == NULL);
    c->rare->queue.running = p;
    c->verdicts = p->verdicts;
    c->key_fetch = p->key_fetch;
    if (p->blocks) {
        c->waiting = false;
    }
    run(c, &p->entry, p->pauses);
    c->rare->queue.running = NULL;
    if (!p->waits) {
        release(p);
    }
}

struct pending_request *pending_wait(struct client *c,
                                     const struct client_msg *msg,
                                     struct list *waiters)
{
    struct pending_request *p = pending_running(c);

    if (p == NULL || p->waits) {
        bool blocks = !client_is_ws(c) || msg->type != CLIENT_MSG_SUBSCRIBE;

        p = add_request(c, blocks ? bytes_of(NULL, 0) : msg->id, msg);
        if (p == NULL) {
            return NULL;
        }
        p->blocks = blocks;
    }
    p->waits = true;
    p->pauses = c->pauses;
    p->verdicts = c->verdicts;
    p->key_fetch = c->key_fetch;
    list_push_back(waiters, &p->node);
    if (p->blocks) {
        block_connection(c);
    }
    return p;
}

/* Whether a request before `end` blocks `id`, or any id if that is empty. */
static bool has_earlier(const struct client *c,
                        const struct list *end,
                        struct bytes id)
{
    for (struct list *n = c->rare->queue.requests.next; n != end; n = n->next) {
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): release() unlinks */
        if (!request_of(n)->blocks &&
            (id.len == 0 || bytes_equal(id, request_of(n)->id))) {
            return true;
        }
    }
    return false;
}

bool pending_follow(struct client *c,
                    struct bytes id,
                    const struct client_msg *msg)
{
    if (c->rare == NULL || !has_earlier(c, &c->rare->queue.requests, id)) {
        return false;
    }
    if (add_request(c, id, msg) == NULL) {
        c->protocol->refuse(c, c->shard->now);
    }
    return true;
}

void pending_continue(struct pending_request *p)
{
    struct client *c = p->client;

    check(p->waits && p->call.awaited == 0);
    p->waits = false;
    list_remove(&p->node);
    if (c == NULL) {
        release(p);
        return;
    }
    list_each_safe(node, &c->rare->queue.requests)
    {
        p = request_of(node);
        if (!p->waits && (p->blocks || !has_earlier(c, node, p->id))) {
            run_request(c, p);
        }
    }
    client_end_if_done(c);
}

const struct problem_words *pending_words(const struct client *c,
                                          enum problem problem)
{
    const struct pending_request *p = pending_running(c);

    return p != NULL && p->call.problem == problem ? p->call.words : NULL;
}

void pending_drop_publishes(struct client *c)
{
    if (c->rare != NULL) {
        struct pending_queue *q = &c->rare->queue;

        list_splice_back(&q->publishes, &q->detained);
        while (!list_empty(&q->publishes)) {
            free(pop_publish(q));
        }
        q->publish_bytes = 0;
    }
}

void pending_cancel(struct client *c)
{
    pending_drop_publishes(c);
    while (client_request_bytes(c) > 0) {
        release(request_of(list_pop_front(&c->rare->queue.requests)));
    }
}

void pending_check(const struct client *c)
{
    const struct pending_queue *q = &c->rare->queue;
    size_t bytes = 0;
    bool has_detained = false;

    /* Nothing is left in `requests` that could run. */
    list_each(node, &q->requests)
    {
        const struct pending_request *p = request_of(node);

        check(p->client == c && (p->waits || p->call.awaited == 0));
        check(p->blocks ? p->waits && c->waiting && !p->has_detained
                        : p->waits != has_earlier(c, node, p->id));
        bytes += weight_of(p);
        has_detained |= p->has_detained;
    }
    check(bytes == q->request_bytes && q->running == NULL);

    /* Each reason has its cause, and a close waits behind the publishes. */
    check(has_detained || list_empty(&q->detained));
    check(!c->delayed || c->state == CLIENT_CLOSING || has_publishes(c));
    check(!c->delayed || c->windowed || c->waiting);
    check(q->publish_bytes == 0 || c->ws.defers_close);
    check(q->publish_bytes == 0 || has_publishes(c) ||
          !list_empty(&q->detained));
}
