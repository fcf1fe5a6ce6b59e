/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard holds. First what all its clients have in common; then the parts
 * that belong to the rooms above them: a file sees into its own part, and into
 * those that it may include the header of. No header needs this one. */
#ifndef NODE_CLIENT_SHARD_STATE_H
#define NODE_CLIENT_SHARD_STATE_H

#include "base/container/share.h"
#include "base/larger.h"
#include "base/step.h"
#include "proto/appsync/channel_name.h"
#include "proto/http/http_date.h"
#include "src/node/auth/recheck_log.h"
#include "src/node/auth/refusals.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/client_table.h"
#include "src/node/common/call.h"
#include "src/node/common/fitness.h"
#include "src/node/config/apis.h"
#include "src/node/config/namespace.h"
#include "src/node/config/shard_options.h"
#include "src/node/mode/mode.h"

struct handlers;

struct shard {
    struct shard_options options;
    struct moment now;     /* of the step */
    bool draining;         /* the node stops */
    bool isolated;         /* it cannot show new events: drain.h */
    bool dismissed;        /* during this isolation: drain_dismiss() */
    uint64_t isolated_ms;  /* when that is due; 0: it is not */
    struct buffer scratch; /* of one message, while it is looked at */
    struct buffer text;    /* of one answer, while it is made */
    uint64_t date_s;       /* that `date` is for; 0: none */
    char date[HTTP_DATE_LEN];

    struct client_table clients;
    struct client_queues queues;
    bool crowd_changed; /* a connection is new, or has a new user: crowd.h */
    struct client_records *records; /* client_record.h; may be NULL */
    struct buffer *offered;         /* to a socket, until shard_sent() */
    uint64_t sent_bytes; /* copied to the metric after a run of writes */
    struct ws_stream_pool *ws_pool;
    uint64_t inflate_paid; /* ws_budget.c */
    uint64_t inflate_reserve_paid;

    struct recheck_log recheck_log;
    struct refusals refusals;

    /* The last PROBLEM_FORBIDDEN, for authorize_denial(). */
    uint64_t forbidden_client;
    char forbidden_reason[GRANT_REASON_BYTES_MAX];

    struct lease_table leases;
    struct modes modes;
    uint64_t told_paid_ns; /* arrival.c */
    struct call_table calls;
    size_t control_calls;            /* of those: by admins */
    size_t survey_calls;             /* of those: survey_ask.h */
    struct list survey_keys;         /* survey_keys.h */
    uint64_t connection_events_lost; /* that no event has told of */

    struct publish_accept *publishes;   /* publish_accept.h */
    struct fanout *fanout;              /* fanout_state.h */
    struct replays *replays;            /* replay_state.h */
    struct handlers *handlers;          /* handler_state.h */
    struct access_table *accesses;      /* access_state.h */
    struct presences *presences;        /* presence.h */
    struct presence_reporter *reporter; /* presence_event.h; may be NULL */
    struct stream_watches *streams;     /* stream_end.h; may be NULL */
    struct sinks *sinks;                /* sink_table.h; may be NULL */
    struct http_parsers *parsers;       /* http_parser.h */
    struct walk *walk;                  /* walk.h */
    struct drain *drain;                /* drain.h */
    struct resume_table *resumes;       /* resume_state.h */
    uint64_t resume_due_ms;             /* for resume_table_tick() */

    uint64_t rechecked_ms; /* wall time of the last recheck; 0: none */

    /* See shard_is_reviewing(). At most one of them is not 0. */
    uint32_t slots_to_review; /* of `clients`, after a reload (rules.h) */
    size_t rows_to_recheck;   /* of `accesses` (access.h) */
};

/* A reload or a recheck *reviews* the readers, which takes several steps if
 * they are many. No reader may get an event before its review, so the fan-out,
 * replays, timers and surveys wait until all are done. Input does not wait. */
static inline bool shard_is_reviewing(const struct shard *shard)
{
    return shard->slots_to_review > 0 || shard->rows_to_recheck > 0;
}

/* Count in this shard's metrics; `n` may be negative, for a gauge. */
#define shard_count(shard, name, n) \
    metrics_add((shard)->options.metrics, name, (uint64_t)(n))

/* The rules of the API that a client has come for. */
static inline const struct shard_rules *shard_api_of(const struct client *c)
{
    const struct shard_options *o = &c->shard->options;

    return c->api == 0 ? &o->rules : apis_at(o->config, c->api);
}

/* Count in the metrics of that. */
#define shard_count_api(c, name, n)                                  \
    do {                                                             \
        struct metrics_api *counted = shard_api_of(c)->api.metrics;  \
                                                                     \
        if (counted != NULL) {                                       \
            metrics_add(&counted->shards[(c)->shard->options.index], \
                        name,                                        \
                        (uint64_t)(n));                              \
        }                                                            \
    } while (false)

/* Two limits of a WebSocket have a higher default with a publish window
 * (pace.h). 256 in flight carry 5,000 a second at a latency of 50 ms. */
static inline uint64_t shard_publishes_per_s(const struct client *c)
{
    uint64_t set = shard_api_of(c)->limits->connection_publishes_per_s;

    return set != CONFIG_SNAPSHOT_UNSET ? set : c->windowed ? 10000 : 25;
}

static inline uint64_t shard_in_flight_max(const struct client *c)
{
    uint64_t set = c->shard->options.rules.limits->publishes_in_flight_max;

    return set != CONFIG_SNAPSHOT_UNSET ? set : c->windowed ? 256 : 64;
}

#define SHARD_KEEPALIVE_CROWD 64
#define SHARD_KEEPALIVE_STEPS 32

/* Start a client's timer for its next keep-alive. Among many clients it comes
 * up to one step early, so that they share a few ticks: each tick wakes an idle
 * shard, and keeps new events from joining a fan-out in progress. */
static inline void shard_keepalive(struct client *c,
                                   struct moment now,
                                   uint64_t interval_ms)
{
    uint64_t due_ms = now.mono_ms + interval_ms;
    uint64_t step_ms = interval_ms / SHARD_KEEPALIVE_STEPS;

    if (step_ms > 0 && c->shard->queues.timers.count >= SHARD_KEEPALIVE_CROWD) {
        due_ms -= due_ms % step_ms;
    }
    client_timer_start(c, due_ms);
}

/* The size of one step (base/step.h). */
static inline size_t shard_visits_max(const struct shard *shard)
{
    return larger(client_table_count(&shard->clients) / STEP_VISITS_DIVISOR,
                  STEP_VISITS_MIN);
}

static inline void shard_tell(const struct shard *shard,
                              enum shard_news news,
                              const char *name,
                              const char *reason)
{
    shard_options_tell(&shard->options, news, name, reason);
}

/* A metric of the whole node. */
#define SHARD_METRIC(shard, name)                   \
    METRICS_SUM((shard)->options.all_metrics,       \
                (shard)->options.all_metrics_count, \
                name)

static inline struct fitness shard_fitness(const struct shard *shard)
{
    const struct shard_options *o = &shard->options;

    return fitness_of(o->all_metrics, o->all_metrics_count, shard->now.mono_ms);
}

/* Of the channel's namespace; NULL: there is none. */
static inline const struct namespace_rules *shard_rules_of(
    const struct shard *shard, const struct channel_name *name)
{
    return apis_namespace(shard->options.config, channel_name_namespace(name));
}

/* The key for the shares of a client whose latest grant has that `user`. A
 * client without one is counted by its connection. */
static inline uint32_t shard_user(const struct client *c, uint64_t user)
{
    const struct shard_options *o = &c->shard->options;

    return share_user(user != 0 ? user ^ o->node : c->id ^ o->seed);
}

#endif
