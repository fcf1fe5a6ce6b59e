/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard is made with: the settings of its node, what it may ask of the
 * log and of the cluster, and what is its own. None of it changes, but for the
 * rules and what is behind the pointers.
 *
 * The functions are called in the middle of a step, so none of them may wait
 * for more than a few records of the log, or call the shard. */
#ifndef NODE_CONFIG_SHARD_OPTIONS_H
#define NODE_CONFIG_SHARD_OPTIONS_H

#include "base/buffer.h"
#include "base/event/event_location.h"
#include "base/event/loss_report.h"
#include "base/event/vector.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"
#include "proto/peer/cluster_secret.h"
#include "proto/proxy/ip.h"
#include "src/node/common/limiter.h"
#include "src/node/common/metrics.h"
#include "src/node/config/config_snapshot.h"

struct channel_start;
struct authority;
struct backend_watch;
struct erasure_progress;
struct ended_query;
struct erasure_table;
struct intake;
struct key_store;
struct registry;
struct roster;
struct shares;
struct usage_lookup;

/* What the shard may ask of the log at once: all of it is in memory or a few
 * records away. Called in the shard's thread, while the log thread writes: two
 * answers may be of different moments. Places begin with 1. A channel with len
 * 0 stands for all of them. */
struct shard_lookup {
    void *context;
    /* What is visible: the last place, and what all up to there comes to. */
    uint64_t (*vector)(void *context, struct vector *ret);

    /* Whether the origin is one of the log's or a member's. A cursor with any
     * other is of another cluster. */
    bool (*knows)(void *context, uint64_t origin);

    /* Up to where events of each origin may have left the disk: all, or those
     * of `channel`, which may be a wildcard's prefix. */
    void (*low_water)(void *context, struct bytes channel, struct vector *ret);

    /* The place from which on to read for whoever has had `after`. */
    uint64_t (*seek)(void *context, const struct vector *after);

    /* A place after which no event is covered by `before`. */
    uint64_t (*covered)(void *context, const struct vector *before);

    /* As log_start_newest() (log_start.h). Errors as vector_at(). */
    int (*newest)(void *context,
                  struct bytes channel,
                  uint64_t *ret_place,
                  bool *ret_end);

    /* As log_start_find() (storage/log/log_start.h). Errors as vector_at(). */
    int (*start)(void *context,
                 struct bytes channel,
                 uint64_t last_place,
                 const struct vector *origins,
                 struct channel_start *ret);

    /* A place up to which this node took everything before `ms` (Unix time),
     * whatever the events' origins say; 0: none is known. */
    uint64_t (*taken_before)(void *context, uint64_t ms);

    /* Lower each partition in `at` to just before its first event of `ms` or
     * later, by the engine's time; or take it out. Errors as vector_at(). */
    int (*since)(void *context, uint64_t ms, struct vector *at);

    /* The oldest of the channel's last `count` that are visible; 0: none is. */
    uint64_t (*last)(void *context, struct bytes channel, uint64_t count);

    /* What all events up to and with `place` come to. 0, or an RC_ when the log
     * cannot be read, which is logged there. */
    int (*vector_at)(void *context, uint64_t place, struct vector *ret);

    /* For namespaces that keep values: log_seek_passed(), with errors as above,
     * and index_ended_find(). */
    int (*passed)(void *context, uint64_t place, struct vector *ret);
    void (*ended)(void *context, struct ended_query *query);

    /* Where what the windows hold of the patterns begins; when they hold none
     * of it, the place of the next event. */
    uint64_t (*retained_from)(void *context,
                              const struct channel_name *patterns,
                              size_t pattern_count);

    /* As log_loss_report() (storage/log/log_loss.h). */
    struct loss_report (*lost)(void *context,
                               struct bytes name,
                               const struct vector *after);

    /* True only if a reader that has all of `after` would find neither an event
     * of the channel nor a gap from `place` on. May be NULL. */
    bool (*is_quiet)(void *context,
                     struct bytes channel,
                     uint64_t place,
                     const struct vector *after);

    /* The bytes that the namespace of `channel` has on disk; and how many
     * channels it would have there with this one, 0 if that is one of them. */
    uint64_t (*holds)(void *context,
                      struct bytes channel,
                      uint64_t *ret_channels);

    /* Looks an event up by its origin and sequence. */
    void (*locate)(void *context,
                   struct vector_entry name,
                   struct event_location *ret);

    /* A reference to the origin's first record at or after `name`, which may be
     * blank or a stand-in; NULL if there is none. */
    struct event *(*record)(void *context, struct vector_entry name);

    /* Finds the event that has this idempotency key. */
    bool (*find_key)(void *context,
                     struct bytes channel,
                     struct bytes key,
                     struct vector_entry *ret);

    /* The names under which nodes have stored the event `name`, whose key has
     * that digest. Returns how many; 0: it has no duplicate. */
    size_t (*copies)(void *context,
                     uint64_t key_digest,
                     struct vector_entry name,
                     size_t count_max,
                     struct vector_entry *ret);

    /* What the log has, whether it is visible or not. */
    void (*stored)(void *context, struct vector *ret);

    const struct usage_lookup *usage; /* usage_lookup.h */
};

/* The node's cluster, be it the node alone; asked in the shard's thread. */
enum shard_cluster_form {
    SHARD_CLUSTER_JSON,
    SHARD_CLUSTER_TEXT,
    SHARD_CLUSTER_URLS,    /* JSON, for clients: where the nodes are */
    SHARD_CLUSTER_METRICS, /* those of METRICS_TOLD_MAP that are of it */
    SHARD_CLUSTER_CELLS,   /* JSON: see cell_report.h */
    SHARD_CLUSTER_FORMS,
};

/* Whether the node can take clients. */
enum shard_readiness {
    SHARD_READY,
    SHARD_ALONE,        /* it must join a cluster and has never met a member */
    SHARD_INCOMPATIBLE, /* its peers speak another protocol version */
    SHARD_STALE,        /* it may have values that the cluster has removed */
};

struct shard_cluster {
    void *context;

    /* Append what is known of it, in that form. */
    void (*show)(void *context,
                 enum shard_cluster_form form,
                 struct buffer *out);
    /* Ask that a member be forgotten; or PROBLEM_MEMBER_UNKNOWN or _LIVES. */
    enum problem (*forget)(void *context, uint64_t node);
    enum shard_readiness (*readiness)(void *context);

    /* Whether there are other members, and none is in reach. May be NULL. */
    bool (*is_cut_off)(void *context);

    /* Whether this node has stopped reading the partition with this origin,
     * because the engine has or may have replaced its records. May be NULL. */
    bool (*stopped)(void *context, uint64_t origin);

    /* Whether the engine, asked at `mono_ms` or later, said that the partition
     * ends before this record. May be NULL. */
    bool (*ends_before)(void *context,
                        struct vector_entry record,
                        uint64_t mono_ms);
};

/* A request that its key did not open. */
struct shard_refusal {
    const struct ip *address; /* whose it was */
    const char *reason;       /* for who runs the node */
    struct bytes channel;     /* len 0: it did not come to that */
};

/* What those who run the node are to hear of, with a name and a reason. */
enum shard_news {
    SHARD_AUTH_FAILED,
    SHARD_HANDLER_FAILED,
    SHARD_CONNECTION_LOST,
    SHARD_DEV_NAMESPACE,
    SHARD_ENGINE_REUSED,
    SHARD_PRESENCE_DELAYED,
    SHARD_PUBLISH_PACED,
    SHARD_RESUME_LOST,
    SHARD_RESUME_REFUSED,
    SHARD_SINK_BEGUN,
    SHARD_SINK_FAILED,
    SHARD_SINK_RECOVERED,
    SHARD_SINK_PAUSED,
    SHARD_SINK_PARKED,
    SHARD_SINK_PARTIAL,
    SHARD_SINK_REPEATED,
    SHARD_SINK_GAP,
    SHARD_SINK_YIELDED,
    SHARD_UNFIT,
    SHARD_FIT,
    SHARD_USER_NEAR_LIMIT,
    SHARD_NEWS_COUNT,
};

/* Who can bring a line about: where there is no room for all, the later stay.
 */
enum shard_audit_cause {
    SHARD_AUDIT_STRANGER,
    SHARD_AUDIT_CLIENT,
    SHARD_AUDIT_ADMIN,
};

struct shard_audit {
    void *context;
    /* NULL: there is no audit log. */
    void (*write)(void *context,
                  struct bytes line,
                  enum shard_audit_cause cause);
};

struct shard_options {
    uint32_t index;
    uint32_t other_shards; /* how many the node has besides this one */
    uint64_t node;         /* its identity */
    uint64_t seed;         /* of its maps */
    uint64_t random_seed;  /* of what need not be secret */
    uint64_t last_place;   /* of the log, when the shard starts */

    /* What the log had when the node started, visible or not; may be NULL. */
    const struct vector *inherited;
    struct shard_lookup lookup;
    struct shard_cluster cluster;
    void (*refused)(const struct shard_refusal *refusal); /* NULL: not told */
    const uint8_t *token_secret;                          /* the node's */
    void (*told)(enum shard_news news, const char *name, const char *reason);
    struct registry *registry;
    struct erasure_table *erasures;          /* the shard makes it */
    const struct erasure_progress *progress; /* may be NULL */
    uint64_t values_bytes_max; /* publish_accept.c; 0: no limit, as the next */
    uint64_t values_memory_max;
    struct roster *roster;
    struct resume_store *resumes; /* needed for resume_ms */
    struct limiter *limiter;
    struct share_period *erasure_shares; /* needed once their list is full */
    struct key_store *keys;              /* needed for JWT providers */
    struct keys_in_use *keys_in_use;     /* may be NULL */
    struct backend_watch *backends;      /* likewise */
    struct shard_audit audit;

    /* What the certificate of a socket's peer says, if TLS has found it good:
     * u64 start and u64 end in Unix ms, and a blob for each name. Else len 0.
     */
    struct bytes (*certified)(void *socket);

    /* Let the kernel hold only about so many unsent bytes. May be NULL. */
    void (*limit_unsent)(void *socket, size_t bytes);

    const struct config_snapshot *config;
    struct shard_rules rules;    /* the default API's; the shard copies them */
    struct authority *authority; /* this shard's own: it holds a cache */
    struct intake *intake;
    struct intake *unfinished;          /* the node's, see unfinished.h */
    struct intake *responses;           /* see owner.h; may be NULL */
    struct shares *connection_shares;   /* likewise */
    const atomic_size_t *connections;   /* of the node; NULL without those */
    struct metrics *metrics;            /* this shard's own */
    struct metrics *const *all_metrics; /* for /metrics */
    size_t all_metrics_count;
    bool clustered;   /* other nodes may have events that we still lack */
    bool disconnects; /* cluster.when_isolated is disconnect */
    bool compression; /* take permessage-deflate when it is offered */
    bool development; /* `weir dev`; see console.h and user_pool.h */
    const char *shared_host;      /* api_choice.h; NULL: none, "": every host */
    uint64_t history_wait_ms_max; /* 0: HISTORY_WAIT_MS_DEFAULT */
};

static inline void shard_options_tell(const struct shard_options *options,
                                      enum shard_news news,
                                      const char *name,
                                      const char *reason)
{
    if (options->told != NULL) {
        options->told(news, name, reason);
    }
}

#endif
