/* SPDX-License-Identifier: Apache-2.0 */
/* Each retry parses and authorizes the publish again, so the delay grows. It
 * stays below the second's worth that a rate saves up: no throughput is lost.
 */
#include "src/node/client/pace.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/limit.h"
#include "src/node/client/shard_state.h"

#include <stdlib.h>

#define DELAY_STEP_MS 100
#define DELAY_MS_MAX 500
#define RECENT_MS 10000

/* The caller puts the copy into the client's list. */
static struct list *keep(struct client *c, struct bytes message)
{
    struct client_delayed *d = alloc_raw(sizeof(*d) + message.len);
    uint8_t *behind = (uint8_t *)(d + 1);

    d->message = bytes_keep(&behind, message);
    c->rare->delayed_bytes += (uint32_t)message.len;
    c->ws.defers_close = c->websocket;
    return &d->node;
}

void pace_park(struct client *client, struct bytes message)
{
    list_push_back(&client->rare->parked, keep(client, message));
}

void pace_postpone(struct client *client, struct bytes message, uint64_t due_ms)
{
    struct list *delayed = &client_rare(client)->delayed;

    list_push_back(delayed->next, keep(client, message)); /* to the front */
    client->resting = true;
    if (!client->windowed) {
        client_pause(client);
    }
    client_timer_start(client, due_ms);
}

enum problem pace_delay(struct client *client,
                        enum problem problem,
                        struct bytes message)
{
    struct shard *shard = client->shard;
    bool passes = limit_is_rate(problem) ||
                  (problem == PROBLEM_BUSY && client->delays < PACE_DELAYS_MAX);

    if (!client->paced || !passes) {
        client->delays = 0;
        return problem;
    }
    shard_count(shard, publishes_delayed, client->delays == 0);
    if (client->delays < PACE_DELAYS_MAX) {
        client->delays++;
    }
    pace_postpone(
        client,
        message,
        shard->now.mono_ms +
            smaller((uint64_t)client->delays * DELAY_STEP_MS, DELAY_MS_MAX));
    return PROBLEM_PENDING;
}

static void start_first(struct client *c)
{
    struct client_delayed *d = list_entry(
        list_pop_front(&c->rare->delayed), struct client_delayed, node);

    c->rare->delayed_bytes -= (uint32_t)d->message.len;
    c->ws.defers_close = c->rare->delayed_bytes > 0;
    c->pauses = 0;
    c->waiting = false;
    client_go_on(c, d->message);
    free(d);
}

void pace_retry(struct client *client)
{
    client->resting = false;
    if (client->windowed) {
        pace_advance(client);
    } else {
        start_first(client);
    }
}

/* A client that is sent away starts nothing, or a busy one would never go. A
 * postponed message must not find the client paused by a queued publish. */
static bool may_start(const struct client *c)
{
    return c->state == CLIENT_WS_OPEN && !c->resting && !c->held &&
           !c->leaving && !c->ws.postponed && !c->waiting &&
           c->publishes_in_flight < shard_in_flight_max(c);
}

static bool has_queue(const struct client *c)
{
    return c->rare != NULL && !list_empty(&c->rare->delayed);
}

bool pace_enqueue(struct client *client, struct bytes message)
{
    struct list *delayed;

    if (!has_queue(client) && may_start(client)) {
        return false;
    }
    delayed = &client_rare(client)->delayed;
    list_push_back(delayed, keep(client, message));
    return true;
}

void pace_advance(struct client *client)
{
    while (has_queue(client) && may_start(client)) {
        start_first(client);
    }
}

struct chain_id pace_chain(struct client *client, uint64_t number)
{
    if (number == 0 || !client->windowed) {
        return (struct chain_id){0};
    }
    if (client_rare(client)->chains == NULL) {
        client->rare->chains = chain_table_new();
    }
    return (struct chain_id){client->rare->chains, number};
}

void pace_report(struct client *client,
                 const struct grant *grant,
                 const struct channel_name *channel,
                 enum problem problem)
{
    struct client_rare *rare = client_rare(client);
    struct bytes prefix = channel_name_view(channel);
    char address[IP_TEXT_BYTES_MAX];

    rare->paced_by =
        problem == PROBLEM_BUSY ? "a full queue" : limit_name(problem);
    rare->paced_ms = client->shard->now.mono_ms;
    /* "/NAMESPACE/", so that a backend with many channels has one record. */
    prefix.len = smaller(prefix.len, channel_name_namespace(channel).len + 2);
    (void)client_record_refusal(
        client,
        &(struct client_refusal){.right = RIGHT_PUBLISH,
                                 .problem = problem,
                                 .reason = rare->paced_by,
                                 .grant = grant,
                                 .paced = true,
                                 .channel_text = prefix});
    ip_print(&client->address, address);
    shard_tell(client->shard, SHARD_PUBLISH_PACED, address, rare->paced_by);
}

const char *pace_limit(const struct client *client)
{
    const struct client_rare *rare = client->rare;

    return rare != NULL &&
                   client->shard->now.mono_ms < rare->paced_ms + RECENT_MS
               ? rare->paced_by
               : NULL;
}
