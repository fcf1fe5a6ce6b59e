/* SPDX-License-Identifier: Apache-2.0 */
/* The log is read as a sink reads it, by a client that has no socket. One
 * publish is under way at a time, which keeps the events in order. */
#include "src/node/presence/presence_event.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish_accept.h"
#include "src/node/config/apis.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/presence/presence.h"
#include "src/node/presence/presence_ledger.h"
#include "src/node/replay/replay.h"

#include <stdlib.h>

#define CHANNEL NAMESPACE_PRESENCE_CHANNEL
#define LEASE_KEY "~presence"

#define RENEW_MS 1000
#define CLAIM_MS 600 /* for the claims of others to be heard */
#define RETRY_MS 1000
#define EXPIRE_MS 10000

struct presence_reporter {
    struct channel_name channel;
    struct presence_ledger *ledger; /* NULL: there is nothing to report */
    struct client *client;
    struct subscription *subscription; /* NULL: the log is to be read anew */
    struct buffer sent; /* the events of the publish that is under way */
    uint64_t tick_ms;
    uint64_t expire_ms;
    uint64_t patient_until_ms;
    uint64_t wait_until_ms; /* before it claims the lease, or publishes */
    bool named;             /* a sink names the channel */
    bool holds;
    uint64_t lease;    /* the version that was seen last, */
    uint64_t lease_ms; /* and since when */
};

static void print(struct buffer *out, const struct answer_event *event)
{
    buffer_append(out, event->content);
}

static void add(struct client *client, struct bytes event)
{
    const struct presence_reporter *r = client->shard->reporter;

    presence_ledger_record(r->ledger, event, r->holds);
}

/* Members whose events are gone are reported again. */
static bool gap(struct subscription *s,
                struct moment now,
                const struct answer_gap *gap)
{
    (void)s;
    (void)now;
    (void)gap;
    return true;
}

static void end(struct subscription *s, struct moment now, enum problem problem)
{
    struct presence_reporter *r = s->client->shard->reporter;

    (void)problem;
    subscriber_drop(s);
    r->subscription = NULL;
    r->tick_ms = now.mono_ms + RETRY_MS;
}

static const struct format format = {
    .print = print,
    .cursors = true,
    .add = add,
    .gap = gap,
    .end = end,
};

static void read_log(struct shard *shard, struct presence_reporter *r)
{
    struct replay_start start;

    if (replay_find(&shard->options,
                    shard->now,
                    &r->channel,
                    1,
                    &(struct replay_request){.kind = REPLAY_ALL},
                    &start) != PROBLEM_NONE) {
        r->tick_ms = shard->now.mono_ms + RETRY_MS;
        return;
    }
    r->subscription = subscriber_add(
        r->client,
        NULL,
        (struct subscriber_params){.format = &format,
                                   .patterns = &r->channel,
                                   .pattern_count = 1,
                                   .after_place = shard->fanout->place});
    replay_begin(r->subscription, &start);
}

/* Returns the lease's version; 0 for both: nobody holds it. */
static uint64_t read_lease(const struct shard *shard, uint64_t *ret_node)
{
    CLEANUP(buffer_done) struct buffer value;
    struct bytes rest;
    uint64_t version;

    buffer_init(&value, REGISTRY_VALUE_BYTES_MAX);
    version = registry_get(shard->options.registry, LEASE_KEY, &value);
    rest = buffer_view(&value);
    if (!bytes_take_u64(&rest, ret_node)) {
        *ret_node = 0;
    }
    return version;
}

static void write_lease(struct shard *shard, bool held)
{
    struct presence_reporter *r = shard->reporter;
    CLEANUP(buffer_done) struct buffer value;
    uint64_t node;

    buffer_init(&value, sizeof(node));
    if (held) {
        buffer_u64(&value, shard->options.node);
    }
    registry_put(shard->options.registry,
                 shard->now.wall_ms,
                 LEASE_KEY,
                 buffer_view(&value));
    r->holds = held;
    r->lease = read_lease(shard, &node);
    r->lease_ms = shard->now.mono_ms;
}

/* A holder that was paused for a whole lease first hears what became of it. */
static void tend_lease(struct shard *shard, struct presence_reporter *r)
{
    uint64_t now_ms = shard->now.mono_ms;
    uint64_t node;
    uint64_t version = read_lease(shard, &node);
    bool others = node != 0 && node != shard->options.node;
    bool over;

    if (version != r->lease) {
        r->lease = version;
        r->lease_ms = now_ms;
    }
    over = now_ms - r->lease_ms >= PRESENCE_EVENT_LEASE_MS;
    if (r->holds && (others || over)) {
        r->holds = false;
        r->wait_until_ms = now_ms + RENEW_MS;
    } else if (r->holds && now_ms - r->lease_ms >= RENEW_MS) {
        write_lease(shard, true);
    } else if (!r->holds && (!others || over) && now_ms >= r->wait_until_ms) {
        write_lease(shard, true);
        r->wait_until_ms = now_ms + CLAIM_MS;
    }
}

static void hand_back(struct shard *shard, struct presence_reporter *r)
{
    if (r->holds && shard->options.clustered) {
        write_lease(shard, false);
    }
    r->holds = false;
}

/* After a failure, another node gets the chance to do better. */
static void finish(struct shard *shard, enum problem problem)
{
    struct presence_reporter *r = shard->reporter;
    struct bytes rest = buffer_view(&r->sent);
    uint64_t now_ms = shard->now.mono_ms;
    struct bytes event;

    while (r->ledger != NULL && bytes_take_blob(&rest, &event)) {
        if (problem == PROBLEM_NONE) {
            presence_ledger_record(r->ledger, event, true);
            shard_count(shard, presence_events, 1);
        } else {
            presence_ledger_doubt(r->ledger, now_ms, event);
        }
    }
    buffer_done(&r->sent);
    r->tick_ms = now_ms + 1;
    if (problem != PROBLEM_NONE) {
        shard_tell(shard,
                   SHARD_PRESENCE_DELAYED,
                   CHANNEL,
                   problem_message_http(problem));
        hand_back(shard, r);
        r->wait_until_ms = now_ms + RETRY_MS;
    }
}

static void on_published(void *owner, const struct publish *publish)
{
    finish(owner, publish->problem);
}

static void report(struct shard *shard, struct presence_reporter *r)
{
    struct client_msg msg;
    struct bytes rest;
    enum problem problem;

    if (presence_ledger_plan(r->ledger,
                             shard->now.mono_ms < r->patient_until_ms,
                             CLIENT_MSG_EVENTS_MOST,
                             &r->sent) == 0) {
        return;
    }
    check(!r->sent.overflowed);
    client_msg_clear(&msg);
    rest = buffer_view(&r->sent);
    while (rest.len > 0) {
        check(bytes_take_blob(&rest, &msg.events[msg.event_count++]));
    }
    problem = publish_accept_own(
        shard->publishes, shard->now, &r->channel, &msg, on_published, shard);
    if (problem != PROBLEM_NONE) {
        finish(shard, problem);
    }
}

void presence_event_tick(struct shard *shard)
{
    struct presence_reporter *r = shard->reporter;
    uint64_t now_ms = shard->now.mono_ms;
    struct buffer changes;

    if (now_ms < presence_event_due_ms(shard)) {
        return;
    }
    r->tick_ms = now_ms + PRESENCE_LOOK_MS;
    if (r->subscription == NULL) {
        read_log(shard, r);
    }
    if (r->subscription == NULL || r->subscription->replay != NULL) {
        return;
    }
    roster_changes(shard->options.roster, &changes);
    presence_ledger_observe(r->ledger, now_ms, buffer_view(&changes));
    buffer_done(&changes);
    if (now_ms >= r->expire_ms) {
        r->expire_ms = now_ms + EXPIRE_MS;
        presence_ledger_expire(r->ledger, now_ms);
    }
    if (shard->options.clustered) {
        tend_lease(shard, r);
    }
    if ((r->holds || !shard->options.clustered) && r->sent.len == 0 &&
        now_ms >= r->wait_until_ms) {
        report(shard, r);
    }
}

uint64_t presence_event_due_ms(const struct shard *shard)
{
    const struct presence_reporter *r = shard->reporter;

    return r != NULL && r->ledger != NULL ? r->tick_ms : MOMENT_NEVER;
}

static bool is_wanted(const struct shard *shard)
{
    const struct config_snapshot *all = shard->options.config;
    const struct namespace_rules *own = namespace_table_find(
        all->apis->namespaces, bytes_text(NAMESPACE_SYSTEM));
    bool presence = false;

    for (size_t i = 0; i < all->api_count; i++) {
        presence |= apis_at(all, i)->namespaces->presence;
    }
    return presence && !shard->draining && own != NULL &&
           (own->presence_events || shard->reporter->named);
}

static void start(struct shard *shard, struct presence_reporter *r)
{
    r->ledger = presence_ledger_new(shard->options.seed, shard->options.node);
    r->client = client_new(shard, 0, NULL);
    r->client->state = CLIENT_STREAM;
    r->tick_ms = shard->now.mono_ms;
    r->patient_until_ms = shard->now.mono_ms + PRESENCE_EVENT_RETURN_MS;
}

static void stop(struct shard *shard, struct presence_reporter *r)
{
    roster_stop_changes(shard->options.roster);
    subscriber_drop_all(r->client);
    client_free(r->client);
    presence_ledger_free(r->ledger);
    r->subscription = NULL;
    r->client = NULL;
    r->ledger = NULL;
}

void presence_event_review(struct shard *shard)
{
    struct presence_reporter *r = shard->reporter;

    if (r != NULL && r->ledger == NULL && is_wanted(shard)) {
        start(shard, r);
    } else if (r != NULL && r->ledger != NULL && !is_wanted(shard)) {
        hand_back(shard, r);
        stop(shard, r);
    }
}

void presence_event_named(struct shard *shard, bool named)
{
    if (shard->reporter != NULL && shard->reporter->named != named) {
        shard->reporter->named = named;
        presence_event_review(shard);
    }
}

void presence_event_begin(struct shard *shard)
{
    struct presence_reporter *r = alloc_zero(sizeof(*r));

    check(channel_name_parse(bytes_text(CHANNEL), &r->channel) == 0);
    buffer_init(&r->sent, PUBLISH_BYTES_MAX);
    shard->reporter = r;
    presence_event_review(shard);
}

void presence_event_free(struct shard *shard)
{
    struct presence_reporter *r = shard->reporter;

    if (r != NULL) {
        if (r->ledger != NULL) {
            stop(shard, r);
        }
        buffer_done(&r->sent);
        free(r);
    }
}
