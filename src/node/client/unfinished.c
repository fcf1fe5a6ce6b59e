/* SPDX-License-Identifier: Apache-2.0 */
/* Small amounts are only summed for the metrics. Larger ones are charged to the
 * node in granules, so that threads meet here only when a buffer grows. */
#include "src/node/client/unfinished.h"

#include "base/check.h"
#include "base/container/list.h"
#include "src/node/client/pending.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/intake.h"

#define GRANULE_BYTES ((size_t)16 * 1024)

static size_t held_by(const struct client *c)
{
    size_t request = c->request == NULL ? 0 : http_request_held(c->request);

    if (client_is_duplex(c)) {
        request += c->protocol->duplex->held(c);
    }
    return request + ws_stream_held(&c->ws) + c->in.capacity +
           client_publish_bytes(c);
}

/* What is charged for so many bytes. */
static size_t price(size_t bytes)
{
    return bytes <= UNFINISHED_SMALL_BYTES
               ? 0
               : (bytes + GRANULE_BYTES - 1) / GRANULE_BYTES * GRANULE_BYTES;
}

/* Have it charged what it holds; false, changing nothing, when there is no
 * room. */
static bool charge(struct client *c)
{
    struct shard *shard = c->shard;
    struct intake *budget = shard->options.unfinished;
    size_t max = c->publisher ? budget->bytes_max : budget->bytes_max / 4;
    size_t wanted = price(c->unfinished_bytes);
    size_t charged = client_charged(c);
    struct client_rare *rare;

    if (wanted == 0 && charged == 0) {
        return true;
    }
    rare = client_rare(c);
    if (rare->charged_user != c->user) {
        share_release(&budget->shares, rare->charged_user, charged);
        share_add(&budget->shares, c->user, charged);
        rare->charged_user = c->user;
    }
    if (wanted > charged &&
        !intake_charge(budget, c->user, charged, wanted - charged, max)) {
        return false;
    }
    if (wanted < charged) {
        intake_release_for(budget, c->user, charged - wanted);
    }
    if (wanted == 0) {
        list_remove(&rare->unfinished_node);
    } else if (charged == 0) {
        list_push_back(&shard->queues.unfinished, &rare->unfinished_node);
    }
    rare->charged = (uint32_t)wanted;
    return true;
}

static void count(struct client *c, size_t held)
{
    shard_count(c->shard, unfinished_bytes, held - c->unfinished_bytes);
    c->unfinished_bytes = (uint32_t)held;
}

/* Free the input of a client that closes: its partly received request, its
 * waiting publishes, and its unread bytes, of which only a close matters. */
static void let_go(struct client *c)
{
    struct buffer in = client_take_input(c);

    http_request_free(c->request);
    c->request = NULL;
    pending_drop_publishes(c);
    client_read_past(c, buffer_view(&in));
    buffer_done(&in);
}

/* What is left of it is charged whether there is room or not. */
static void refuse(struct client *c, struct moment now)
{
    shard_count(c->shard, unfinished_refused, 1);
    list_remove(&client_rare(c)->unfinished_node);
    if (c->state != CLIENT_CLOSING && c->protocol->refuse != NULL) {
        c->protocol->refuse(c, now);
    }
    if (c->state == CLIENT_CLOSING) {
        let_go(c);
    }
    count(c, held_by(c));
    if (price(c->unfinished_bytes) > c->rare->charged) {
        intake_add_for(c->shard->options.unfinished,
                       c->rare->charged_user,
                       price(c->unfinished_bytes) - c->rare->charged);
        c->rare->charged = (uint32_t)price(c->unfinished_bytes);
    }
    check(charge(c));
}

/* What its user holds on other connections. */
static size_t held_beside(const struct client_rare *rare)
{
    return share_held(&rare->client->shard->options.unfinished->shares,
                      rare->charged_user) -
           rare->charged;
}

/* The newest client whose user does not hold far less than that of `c`. */
static struct client *choose_refused(struct client *c)
{
    struct list *all = &c->shard->queues.unfinished;

    if (c->rare->charged == 0 || !c->publisher) {
        return c;
    }
    for (struct list *node = all->prev; node != all; node = node->prev) {
        struct client_rare *rare =
            list_entry(node, struct client_rare, unfinished_node);

        if (held_beside(rare) + rare->charged >= held_beside(c->rare)) {
            return rare->client;
        }
    }
    return c;
}

void unfinished_settle(struct client *client, struct moment now)
{
    size_t held = 0;

    if (client->state == CLIENT_CLOSING) {
        let_go(client);
    }
    held = held_by(client);
    if (held != client->unfinished_bytes) {
        count(client, held);
    }
    while (!charge(client)) {
        refuse(choose_refused(client), now);
    }
}

void unfinished_release(struct client *client)
{
    count(client, 0);
    check(charge(client));
}
