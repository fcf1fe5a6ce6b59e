/* SPDX-License-Identifier: Apache-2.0 */
/* A lane outlives its client: what was taken goes on, answered or not. */
#include "src/node/handler/handler_publish.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/container/map.h"
#include "proto/appsync/answer.h"
#include "proto/bridge/invocation.h"
#include "proto/json/json_edit.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_user.h"
#include "src/node/auth/user_keys.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/client_table.h"
#include "src/node/client/limit.h"
#include "src/node/client/pace.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish.h"
#include "src/node/commit/publish_accept.h"
#include "src/node/common/intake.h"
#include "src/node/config/handler.h"
#include "src/node/config/namespace.h"
#include "src/node/config/namespace_metrics.h"
#include "src/node/handler/handler_outcome.h"
#include "src/node/handler/handler_run.h"
#include "src/node/handler/handler_state.h"

#include <stdlib.h>
#include <string.h>

/* The publishes of one connection on one channel. */
struct handler_lane {
    struct map_node node;
    struct shard *shard;
    struct list held;
};

struct handler_held {
    struct list node;
    struct handler_lane *lane;
    struct publish *publish;
    struct handler *handler; /* which it is charged to once it is decided */
    size_t charged;
    bool decided;
    uint8_t mode;
    struct bytes user; /* stored after this struct */
};

/* A handler that returns an event as it came may still respace its JSON. */
static bool same_value(struct bytes a, struct bytes b)
{
    CLEANUP(buffer_done) struct buffer compact_a = {.cap = a.len};
    CLEANUP(buffer_done) struct buffer compact_b = {.cap = b.len};

    if (bytes_equal(a, b)) {
        return true;
    }
    json_edit_compact(a, &compact_a);
    json_edit_compact(b, &compact_b);
    return !compact_a.overflowed && !compact_b.overflowed &&
           bytes_equal(buffer_view(&compact_a), buffer_view(&compact_b));
}

/* Readers wait for the end, so a null takes the mark of a dropped event if the
 * handler passed another one. With keep = latest, it would remove the value. */
static bool keeps_end(const struct publish *p,
                      const struct invocation_entry *entries)
{
    size_t count = entries != NULL && !p->latest ? publish_event_count(p) : 0;

    for (size_t i = 0; i < count; i++) {
        if (entries[i].payload.len > 0 &&
            entries[i].payload.len <= CLIENT_MSG_EVENT_BYTES_MAX) {
            return true;
        }
    }
    return false;
}

static void take_entry(struct shard *shard,
                       struct publish *p,
                       size_t index,
                       const struct invocation_entry *entry,
                       bool end_kept)
{
    struct publish_item *item = &p->items[index];
    struct answer_outcome *outcome = &item->outcome;
    bool dropped = entry->error.len == 0 && entry->payload.len == 0;
    struct bytes payload = dropped && end_kept && item->event->end
                               ? bytes_text("null")
                               : entry->payload;

    if (entry->error.len > 0) {
        outcome->problem = PROBLEM_HANDLER_REFUSED;
        outcome->words = invocation_words(entry->error, bytes_of(NULL, 0));
        item->handled = PUBLISH_REJECTED;
    } else if (payload.len > CLIENT_MSG_EVENT_BYTES_MAX) {
        outcome->problem = PROBLEM_EVENT_TOO_LARGE;
        item->handled = PUBLISH_OVERSIZED;
    } else if (payload.len == 0) {
        item->handled = PUBLISH_DROPPED;
        p->end_dropped |= item->event->end;
    } else {
        item->handled = same_value(payload, item->event->content)
                            ? PUBLISH_PASSED
                            : PUBLISH_CHANGED;
    }
    if (outcome->problem != PROBLEM_NONE || payload.len == 0) {
        handler_outcome_unstored(shard->handlers, item, shard->now.wall_ms);
    }
    shard_count(shard, handler_events_failed, outcome->problem != PROBLEM_NONE);
    shard_count(shard, handler_events_dropped, dropped);
    namespace_metrics_add(&shard->options,
                          p->metrics_slot,
                          namespace_handler_events_failed,
                          outcome->problem != PROBLEM_NONE);
    namespace_metrics_add(&shard->options,
                          p->metrics_slot,
                          namespace_handler_events_dropped,
                          dropped);
    publish_change(p,
                   index,
                   outcome->problem == PROBLEM_NONE ? payload
                                                    : bytes_of(NULL, 0));
}

static void take_verdict(struct shard *shard,
                         struct publish *p,
                         const struct handler_verdict *verdict)
{
    const struct invocation_entry *entry = verdict->entries;
    bool end_kept = keeps_end(p, entry);

    p->problem = verdict->problem;
    p->words = verdict->words;
    for (size_t i = 0; i < p->count; i++) {
        struct publish_item *item = &p->items[i];

        if (item->event == NULL) {
            continue;
        }
        if (entry != NULL) {
            take_entry(shard, p, i, entry++, end_kept);
        } else if (p->problem == PROBLEM_NONE) {
            item->handled = PUBLISH_FAILED_OPEN;
        } else {
            item->handled = p->problem == PROBLEM_HANDLER_FAILED
                                ? PUBLISH_FAILED
                                : PUBLISH_REJECTED;
            handler_outcome_unstored(shard->handlers, item, shard->now.wall_ms);
        }
    }
}

/* A handler's error text may contain event data, so it is not recorded. */
static const char *reason_of(enum problem problem)
{
    return problem == PROBLEM_HANDLER_FAILED ? "the onPublish handler failed"
           : problem == PROBLEM_HANDLER_REFUSED
               ? "the onPublish handler refused it"
               : NULL;
}

static void record(const struct handler_held *held, enum problem problem)
{
    const struct client *client = client_table_find(&held->lane->shard->clients,
                                                    held->publish->client_id);

    if (client != NULL) {
        (void)client_record_refusal(
            client,
            &(struct client_refusal){
                .right = RIGHT_PUBLISH,
                .problem = problem,
                .channel_text =
                    bytes_from(held->lane->node.key, sizeof(client->id)),
                .reason = reason_of(problem),
                .user = held->user,
                .mode = held->mode});
    }
}

/* Record the first event that the handler refused or made too large. */
static void record_events(const struct handler_held *held)
{
    const struct publish *p = held->publish;

    for (size_t i = 0; p->problem == PROBLEM_NONE && i < p->count; i++) {
        if (p->items[i].handled == PUBLISH_REJECTED ||
            p->items[i].handled == PUBLISH_OVERSIZED) {
            record(held, p->items[i].outcome.problem);
            return;
        }
    }
}

/* To the log or the engine or, with nothing for them, straight back to its
 * client. The namespace may have gained or lost its source meanwhile. */
static void pass_on(const struct handler_held *held)
{
    struct shard *shard = held->lane->shard;
    struct publish *p = held->publish;
    struct client *client = client_table_find(&shard->clients, p->client_id);

    if (p->problem == PROBLEM_NONE && publish_event_count(p) > 0) {
        const struct namespace_rules *rules = apis_namespace(
            shard->options.config, event_namespace(publish_channel(p)));

        if (rules != NULL) {
            p->to_engine = rules->source != NULL;
            p->latest = rules->window.channel.latest;
        }
        p->problem = chain_is_broken(p->chain, CHAIN_QUEUE)
                         ? PROBLEM_CHAIN_BROKEN
                         : publish_accept_queue(shard->publishes, p);
        if (p->problem == PROBLEM_NONE) {
            return;
        }
    }
    chain_refused(p->chain, CHAIN_QUEUE, p->problem);
    namespace_metrics_add(&shard->options,
                          p->metrics_slot,
                          namespace_publishes_refused,
                          p->problem != PROBLEM_NONE);
    record(held, p->problem);
    if (client != NULL) {
        client->protocol->answer(client, shard->now, p);
        client_resume(client);
    }
    publish_free(p);
}

static void release(struct handler_lane *lane, bool shard_ends)
{
    /* A response can make an NDJSON request add its last line to the lane. */
    for (struct list *node = lane->held.next, *next; node != &lane->held;
         node = next) {
        struct handler_held *held = list_entry(node, struct handler_held, node);

        if (!held->decided) {
            return;
        }
        if (held->handler != NULL) {
            intake_release_for(
                &held->handler->waiting, held->publish->user, held->charged);
        }
        if (shard_ends) {
            publish_free(held->publish);
        } else {
            pass_on(held);
        }
        handler_unref(held->handler);
        next = node->next;
        list_remove(node);
        free(held);
    }
    map_remove(&lane->shard->handlers->lanes, &lane->node);
    free(lane);
}

static void on_verdict(void *owner, const struct handler_verdict *verdict)
{
    struct handler_held *held = owner;

    if (verdict != NULL) {
        take_verdict(held->lane->shard, held->publish, verdict);
        record_events(held);
    }
    held->decided = true;
    held->charged = held->publish->bytes;
    intake_add_for(&held->handler->waiting, held->publish->user, held->charged);
    release(held->lane, verdict == NULL);
}

/* NULL: there is none, and none was to be made. */
static struct handler_lane *lane_of(const struct client *client,
                                    const struct channel_name *name,
                                    bool make)
{
    struct map *lanes = &client->shard->handlers->lanes;
    uint8_t text[sizeof(client->id) + CHANNEL_NAME_BYTES_MAX];
    struct bytes key;
    struct handler_lane *lane;

    memcpy(text, &client->id, sizeof(client->id));
    memcpy(text + sizeof(client->id), name->text, name->len);
    key = bytes_of(text, sizeof(client->id) + name->len);
    lane = (void *)map_find(lanes, key);
    if (lane == NULL && make) {
        lane = map_add(lanes, sizeof(*lane), key);
        lane->shard = client->shard;
        list_init(&lane->held);
    }
    return lane;
}

/* Without a handler it waits only for those before it. */
static struct handler_held *hold(struct handler_lane *lane,
                                 struct publish *p,
                                 struct handler *handler,
                                 const struct grant *grant)
{
    char room[GRANT_USER_BYTES_MAX + 1];
    struct bytes user = grant_user(grant, room);
    struct handler_held *held = alloc_zero(sizeof(*held) + user.len);
    uint8_t *behind = (uint8_t *)(held + 1);

    held->mode = (uint8_t)grant->terms.mode;
    held->user = bytes_keep(&behind, user);
    held->lane = lane;
    held->publish = p;
    held->handler = handler_ref(handler);
    held->decided = handler == NULL;
    list_push_back(&lane->held, &held->node);
    return held;
}

/* Others may still be with a handler that the namespace had before. */
static enum problem pass_by(struct client *client,
                            const struct grant *grant,
                            const struct channel_name *name,
                            struct publish *p)
{
    struct shard *shard = client->shard;
    struct handler_lane *lane =
        shard->handlers->lanes.count > 0 ? lane_of(client, name, false) : NULL;

    if (lane == NULL) {
        return publish_accept_queue(shard->publishes, p);
    }
    (void)hold(lane, p, NULL, grant);
    return PROBLEM_NONE;
}

static enum problem invoke(struct client *client,
                           const struct authorization *auth,
                           const struct channel_name *name,
                           const struct client_msg *msg,
                           struct publish *p)
{
    struct handler *handler = auth->rules->handler;
    const struct handler_hook *hook = &handler->hooks[HANDLER_PUBLISH];
    bool waits = hook->invoke == HANDLER_REQUEST_RESPONSE;
    struct handler_run *run = handler_run_new(
        client, auth->grant, handler, HANDLER_PUBLISH, name, msg);
    enum problem problem;

    for (size_t i = 0; i < p->count; i++) {
        struct publish_item *item = &p->items[i];

        item->handled = PUBLISH_UNHANDLED;
        if (item->event != NULL) {
            item->handled = PUBLISH_NOTIFIED; /* until a verdict says more */
            item->published_bytes = (uint32_t)item->event->content.len;
            handler_run_add(
                run, item->event->content, item->outcome.identifier);
        }
    }
    if (!handler_run_admit(run, waits ? p->bytes : 0)) {
        return waits ? PROBLEM_BUSY : pass_by(client, auth->grant, name, p);
    }
    p->handled = true;
    if (waits) {
        handler_run_start(
            run,
            on_verdict,
            hold(lane_of(client, name, true), p, handler, auth->grant));
        return PROBLEM_NONE;
    }
    problem = pass_by(client, auth->grant, name, p);
    if (problem == PROBLEM_NONE) {
        handler_run_start(run, NULL, NULL);
    } else {
        handler_run_cancel(run);
    }
    return problem;
}

static inline enum problem submit(struct client *client,
                                  const struct authorization *auth,
                                  const struct channel_name *name,
                                  const struct client_msg *msg,
                                  const struct handler *handler)
{
    struct shard *shard = client->shard;
    const struct namespace_rules *rules = auth->rules;
    struct publish *p = NULL;
    struct user_keys room;
    const struct idempotency *keys = user_keys_of(auth->grant, msg, &room);
    enum problem problem =
        publish_accept_make(shard->publishes, name, rules, msg, keys, &p);
    size_t stored;

    if (problem != PROBLEM_NONE) {
        return problem;
    }
    p->taken_ms = shard->now.mono_ms;
    p->client_id = client->id;
    if (rules->user_limit.bytes_per_day > 0) {
        p->quota = limit_quota(shard, auth);
    }
    p->user = client->user;
    if (client->windowed && msg->chain != 0) {
        p->chain = pace_chain(client, msg->chain);
        chain_table_ref(p->chain.table);
    }
    stored = publish_event_count(p);
    problem = handler_has(handler, HANDLER_PUBLISH) && stored > 0
                  ? invoke(client, auth, name, msg, p)
                  : pass_by(client, auth->grant, name, p);
    if (problem != PROBLEM_NONE) {
        publish_free(p);
        return problem;
    }
    if (stored < msg->event_count) {
        (void)client_record_refusal(
            client,
            &(struct client_refusal){.right = RIGHT_PUBLISH,
                                     .problem = PROBLEM_EVENT_TOO_LARGE,
                                     .channel = name,
                                     .grant = auth->grant});
    }
    shard_count_api(client, api_events, msg->event_count);
    return PROBLEM_NONE;
}

enum problem handler_publish(struct client *client,
                             const struct authorization *auth,
                             const struct channel_name *name,
                             const struct client_msg *msg)
{
    return submit(client, auth, name, msg, auth->rules->handler);
}

enum problem handler_publish_closing(struct client *client,
                                     const struct authorization *auth,
                                     const struct channel_name *name,
                                     const struct client_msg *msg)
{
    return submit(client, auth, name, msg, NULL);
}
