/* SPDX-License-Identifier: Apache-2.0 */
/* The namespaces that exist and what each promises. Channels need no making;
 * the namespace in front must be there, or nobody may publish or subscribe
 * below it.
 *
 * A table does not change once it is shared: all shards read it at once,
 * without a lock. Where the settings change, they are given another. */
#ifndef NODE_CONFIG_NAMESPACE_H
#define NODE_CONFIG_NAMESPACE_H

#include "base/event/window.h"
#include "base/texts.h"
#include "src/node/common/limiter.h"
#include "src/node/config/handler.h"

#define NAMESPACE_COUNT_MAX 1024 /* of a cluster */

#define NAMESPACE_MEMBERS_MAX 1000 /* of a channel, that are listed */

#define NAMESPACE_RESUME_MS_MAX (UINT64_C(24) * 3600 * 1000)

#define NAMESPACE_WRITE_DELAY_MS_MAX 250 /* a topic stores it in one byte */

/* The node's own: nobody else publishes there, and no star alone opens it. */
#define NAMESPACE_SYSTEM "weir"
#define NAMESPACE_PRESENCE_CHANNEL "/" NAMESPACE_SYSTEM "/presence"

/* What an answer to a publish means: how much is lost with what. */
enum namespace_durability {
    NAMESPACE_QUORUM, /* synced on as many nodes as `copies` says */
    NAMESPACE_DISK,   /* synced to this node's log */
    NAMESPACE_MEMORY, /* named, in order, on its way there */
};

enum namespace_wildcard {
    NAMESPACE_ALLOW,
    NAMESPACE_DENY,
};

enum namespace_resume_by {
    NAMESPACE_RESUME_BY_ID,
    NAMESPACE_RESUME_BY_USER,
};

enum namespace_keep {
    NAMESPACE_KEEP_ALL,
    NAMESPACE_KEEP_LATEST,
};

/* The highest bytes_per_day, which stands for no quota. */
#define NAMESPACE_QUOTA_MAX (UINT64_C(8) << 30)

/* What one user may publish in a period; 0: no limit. */
struct namespace_user_limit {
    uint64_t events;
    uint64_t bytes;
    uint64_t period_ms;
    uint64_t bytes_per_day; /* of the log, whatever the period is */

    /* Only of the node: the bytes of history that one user may have in the log
     * through it. 0: the node's file sets bytes_per_day instead. */
    uint64_t history_bytes;
};

struct namespace_rules {
    enum namespace_durability durability;
    unsigned copies; /* of a quorum, to EVENT_COPIES_MAX; 0 is 1 */
    bool history;    /* whether its events can be had later */
    bool hides_past; /* only admins read what preceded their subscription */
    enum namespace_keep keep; /* compiled into window.channel.latest */
    uint64_t replay_ms; /* given to subscriptions that know no cursors; only
                           whole seconds of it */
    uint64_t resume_ms; /* how long they can resume; 0: they cannot */
    enum namespace_resume_by resume_by;
    bool resume_after_unsubscribe;
    uint64_t abandon_ms;     /* the silence that abandons a stream; 0: none */
    uint64_t write_delay_ms; /* see walk_delay.h; 0: none */
    uint64_t update_interval_ms; /* the least of a reader of values; 0: none */
    bool presence;
    bool inherits_limit;    /* it sets no part of user_limit itself */
    bool presence_events;   /* only NAMESPACE_SYSTEM has it */
    bool presence_by_token; /* an authorizer's members are tokens, not users */
    uint64_t presence_grace_ms;
    size_t presence_members_max;
    struct handler *handler;           /* NULL: none */
    const struct source_rules *source; /* see source_rules.h; NULL: none */
    uint64_t source_age_ms; /* of the oldest records that a new source reads */
    uint64_t stated_age_ms; /* age_max, if it is set and log.age_max applies */
    unsigned
        publish_modes; /* AUTH_BIT() of each; 0: the API's, as with the next */
    unsigned subscribe_modes;
    enum namespace_wildcard wildcard;
    struct texts origins; /* not given: the API's */
    struct limiter_rates rates;
    struct namespace_user_limit user_limit;
    uint64_t crowded_quota; /* replaces a default bytes_per_day; 0: none does */
    uint64_t log_bytes_max; /* 0: no limit, as with the next */
    uint64_t channels_max;
    uint16_t metrics_slot;    /* see namespace_metrics.h */
    uint64_t name;            /* hash_checksum() of the scoped name */
    struct log_window window; /* includes the scoped name */
};

/* Complete a namespace's user_limit with `all`, which is the node's. Its
 * retention must be settled. */
void namespace_inherit_limit(struct namespace_rules *rules,
                             const struct namespace_user_limit *all);

/* Zeroed, it is empty. It borrows the rules that are added. */
struct namespace_table {
    const struct namespace_rules **items; /* sorted by name */
    size_t count;
    bool any; /* every other name is a namespace too, with `others` */
    struct namespace_rules others;

    /* Summaries of all items. */
    bool presence;
    bool has_code;
    bool has_quota;  /* log_bytes_max or channels_max */
    unsigned copies; /* the most that an event needs */
    unsigned modes;
    struct texts origins;
};

void namespace_table_done(struct namespace_table *t);

/* The name must be new to the table. Adding in sorted order is fastest. */
void namespace_table_add(struct namespace_table *t,
                         const struct namespace_rules *rules);

/* Accept every name that was not added, with these rules but no handler, no
 * source and no values. */
void namespace_table_add_all(struct namespace_table *t,
                             const struct namespace_rules *rules);

/* How many copies an event needs before it is acknowledged. */
unsigned namespace_copies(const struct namespace_rules *rules);

/* Valid as long as the table; NULL: there is no such namespace. `name` is the
 * first segment alone, without slashes (channel_name_namespace()). */
const struct namespace_rules *namespace_table_find(
    const struct namespace_table *t, struct bytes name);

#endif
