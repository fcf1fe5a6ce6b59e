/* SPDX-License-Identifier: Apache-2.0 */
/* The complete configuration that a node serves, made by config_compile().
 * A snapshot never changes, so shards and the log thread read it without a
 * lock. After a change each of them gets the next one, and the last thread to
 * release the old one frees it. */
#ifndef NODE_CONFIG_CONFIG_SNAPSHOT_H
#define NODE_CONFIG_CONFIG_SNAPSHOT_H

#include "src/node/config/api.h"
#include "src/node/config/auth_rules.h"
#include "src/node/config/namespace.h"
#include "src/node/config/rollout.h"

#include <stdatomic.h>

/* The first four are what buffers are made for, and the same in all rules that
 * a shard is given. */
struct shard_limits {
    size_t head_bytes_max;
    size_t body_bytes_max;
    size_t message_bytes_max;         /* of a WebSocket message that arrives */
    size_t send_buffer_max;           /* above it a client reads from the log */
    uint16_t subscriptions_max;       /* a connection */
    uint64_t publishes_in_flight_max; /* or CONFIG_SNAPSHOT_UNSET */
    size_t publish_events_max;
    size_t presence_bytes_max;   /* of the node's seats */
    size_t resume_bytes_max;     /* of this node's resume state */
    size_t resume_principal_max; /* its records of one principal; 0: any */
    size_t revocations_max;
    uint64_t request_timeout_ms;
    uint64_t idle_timeout_ms;
    uint64_t write_timeout_ms;
    uint64_t close_timeout_ms;
    uint64_t keepalive_ms;          /* between two ka */
    uint64_t connection_timeout_ms; /* told in connection_ack */
    uint64_t subscribe_pause_ms;    /* delivery_pause.h; 0: none */

    /* For the loop around the shard. */
    size_t connections_max; /* of all shards together */
    size_t receive_buffer_max;
    uint64_t silence_timeout_ms;

    /* See limit.h; 0 is no limit. */
    uint64_t connection_publishes_per_s; /* or CONFIG_SNAPSHOT_UNSET */
    struct limiter_rates key;
    struct limiter_rates address;
    size_t user_connections_max;
    uint64_t user_subscribes_per_min;
    uint64_t user_history_per_s; /* bytes */
    size_t address_connections_max;
    uint64_t address_connections_per_s;
    uint64_t address_failures_per_min;
    uint64_t websockets_per_s;
    uint64_t websockets_burst;
};

/* A limit that is not set, and whose default depends on the client. */
#define CONFIG_SNAPSHOT_UNSET UINT64_MAX

/* The configuration of one API. */
struct shard_rules {
    struct api api;
    const struct shard_limits *limits;
    const struct namespace_table *namespaces; /* by their scoped names */
    const struct auth_rules *auth;
    struct texts origins; /* of the pages that are allowed; "*": any */
};

#define CONFIG_SNAPSHOT_QUOTAS 9

struct config_quota {
    char name[64];
    size_t used;
    size_t limit;
};

/* The limits of this node's log that are in effect. */
struct config_log {
    uint64_t age_max_ms;     /* of all namespaces; or CONFIG_SNAPSHOT_UNSET */
    uint64_t default_age_ms; /* of a namespace without age_max */
    uint64_t bytes_max;      /* 0: the log keeps the sizes that it has */
    uint64_t index_bytes_max;
    bool is_held; /* the file's retention is shorter (plane_retention.h) */
};

#define CONFIG_SNAPSHOT_CONFIRM                                               \
    "confirm it on that node with 'systemctl reload weir', 'weir reload' or " \
    "SIGHUP, or with 'weir-start reload' in its container"

struct config_snapshot {
    atomic_uint refs;
    void (*destroy)(struct config_snapshot *s);

    /* The default API, then the others by ID. One more follows, which allows
     * nothing; it serves the clients of a deleted API until they have left. */
    struct shard_rules *apis;
    size_t api_count;
    uint64_t apis_hash;         /* equal if the APIs are; 0: not known */
    struct config_sink **sinks; /* see config_sink.h */
    size_t sink_count;
    const struct namespace_rules **sources; /* of all APIs, with a source */
    size_t source_count;
    struct texts engines; /* the names in this node's file */
    char *cell_name;      /* NULL: there is no control topic */
    bool upgrade_hold;
    bool dev_default; /* see settings.h */
    struct config_log log;

    /* How long the log keeps events: log.age_max if it is set, and otherwise
     * the longest retention of a namespace. */
    uint64_t retention_ms;

    /* Quotas count expired events, so those must not wait for another
     * namespace's longer retention. They then go at this age; 0: never. */
    uint64_t sweep_ms;

    /* Of namespaces that are not served: first the undeclared ones, then those
     * that keep values and have an error. Without a window, the log would
     * delete their values. */
    struct log_window *unserved;
    size_t unserved_count;
    size_t undeclared_count;
    struct buffer undeclared_partitions; /* see undeclared.h */

    const struct config_error **errors; /* see config_compile.h */
    size_t error_count;
    size_t resource_count; /* in the catalog */
    size_t unusable_count; /* of those, and of entries not understood */

    struct config_quota size; /* of the catalog, in bytes */
    struct config_quota quotas[CONFIG_SNAPSHOT_QUOTAS]; /* by kind */
};

/* For any thread. */
struct config_snapshot *config_snapshot_ref(struct config_snapshot *s);
void config_snapshot_unref(struct config_snapshot *s); /* accepts NULL */

/* The retention of all namespaces, for free(). It borrows their names. */
struct log_window *config_snapshot_windows(const struct config_snapshot *s,
                                           size_t *ret_count);

#endif
