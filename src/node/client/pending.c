/* SPDX-License-Identifier: Apache-2.0 */
/* A client has few pending requests, so a list in their order suffices. */
#include "src/node/client/pending.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/client/unfinished.h"
#include "src/node/common/intake.h"

#include <stdlib.h>

static struct pending_request *pending_of(struct list *node)
{
    return list_entry(node, struct pending_request, client_node);
}

static size_t weight_of(const struct pending_request *p)
{
    return larger(p->message.len, CLIENT_PENDING_BYTES / CLIENT_PENDING_MAX);
}

/* A long message gets only a stranger's share of the budget. */
static struct pending_request *add(struct client *c,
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
    p->message = bytes_keep(&behind, text);
    if (msg != NULL && id.len > 0 && msg->type == CLIENT_MSG_SUBSCRIBE &&
        client_channel(c, msg->channel, true, &p->channel) != PROBLEM_NONE) {
        p->channel.len = 0;
    }
    list_push_back(&client_rare(c)->pending, &p->client_node);
    c->rare->pending_bytes += weight_of(p);
    return p;
}

/* Detach it from its client, and free it unless it still waits. */
static void release(struct pending_request *p)
{
    if (p->client != NULL && p->followed) {
        struct client_rare *rare = p->client->rare;

        /* A parked publish precedes those of its channel in the queue. */
        list_splice_back(&rare->parked, &rare->delayed);
        list_splice_back(&rare->delayed, &rare->parked);
    }
    if (p->client != NULL) {
        p->client->rare->pending_bytes -= weight_of(p);
        p->client = NULL;
        list_remove(&p->client_node);
    }
    if (!p->waits) {
        intake_release_for(p->shard->options.unfinished,
                           p->charged_user,
                           sizeof(*p) + p->message.len);
        free(p->call.words);
        free(p);
    }
}

struct pending_request *pending_wait(struct client *c,
                                     const struct client_msg *msg,
                                     struct list *waiters)
{
    struct pending_request *p = pending_running(c);

    if (p == NULL || p->waits) {
        bool blocks = !c->websocket || msg->type != CLIENT_MSG_SUBSCRIBE;

        p = add(c, blocks ? bytes_of(NULL, 0) : msg->id, msg);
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
        client_pause(c);
    }
    return p;
}

static bool has_earlier(const struct client *c,
                        const struct list *end,
                        struct bytes id)
{
    for (struct list *n = c->rare->pending.next; n != end; n = n->next) {
        if (!pending_of(n)->blocks &&
            (id.len == 0 || bytes_equal(id, pending_of(n)->id))) {
            return true;
        }
    }
    return false;
}

bool pending_follow(struct client *c,
                    struct bytes id,
                    const struct client_msg *msg)
{
    if (c->rare == NULL || !has_earlier(c, &c->rare->pending, id)) {
        return false;
    }
    if (add(c, id, msg) == NULL) {
        c->protocol->refuse(c, c->shard->now);
    }
    return true;
}

static void run(struct client *c, struct pending_request *p)
{
    check(c->rare->running == NULL);
    c->rare->running = p;
    c->pauses = p->pauses;
    c->verdicts = p->verdicts;
    c->key_fetch = p->key_fetch;
    c->waiting &= !p->blocks;
    client_go_on(c, p->message);
    c->rare->running = NULL;
    if (!p->waits) {
        release(p);
    }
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
    list_each_safe(node, &c->rare->pending)
    {
        p = pending_of(node);
        if (!p->waits && (p->blocks || !has_earlier(c, node, p->id))) {
            run(c, p);
        }
    }
    client_end_if_done(c);
}

bool pending_delays(struct client *c, struct bytes channel)
{
    list_each(node, &c->rare->pending)
    {
        struct pending_request *p = pending_of(node);

        if (p->channel.len > 0 &&
            channel_name_covers(channel_name_view(&p->channel), channel)) {
            p->followed = true;
            return true;
        }
    }
    return false;
}

const struct problem_words *pending_words(const struct client *c,
                                          enum problem problem)
{
    const struct pending_request *p = pending_running(c);

    return p != NULL && p->call.problem == problem ? p->call.words : NULL;
}

void pending_cancel(struct client *c)
{
    while (client_pending_bytes(c) > 0) {
        release(pending_of(list_pop_front(&c->rare->pending)));
    }
}

void pending_check(const struct client *c)
{
    size_t bytes = 0;
    bool followed = false;

    list_each(node, &c->rare->pending)
    {
        const struct pending_request *p = pending_of(node);

        check(p->client == c && (p->waits || p->call.awaited == 0));
        check(p->blocks ? p->waits && c->waiting
                        : p->waits != has_earlier(c, node, p->id));
        check(!p->followed || !p->blocks);
        bytes += weight_of(p);
        followed |= p->followed;
    }
    check(followed || list_empty(&c->rare->parked));
    check(bytes == c->rare->pending_bytes && c->rare->running == NULL);
}
