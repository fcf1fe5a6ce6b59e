/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions of one shard, found by channel: exact names and wildcards.
 *
 * A wildcard is kept under what its channels begin with ("/default/"), so an
 * event looks up its own name and, for each of its at most five slashes, what
 * stands before: no pattern is ever tried in vain. */
#ifndef NODE_DELIVERY_SUBSCRIPTION_H
#define NODE_DELIVERY_SUBSCRIPTION_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/container/map.h"
#include "proto/appsync/channel_name.h"
#include "src/node/auth/lease.h"
#include "src/node/delivery/eligibility.h"

struct access_context;
struct client;
struct format;
struct presence;
struct replay;
struct scope;

/* All subscriptions to one name or pattern, the live ones first: an event walks
 * only them, so those that are not cost it nothing. */
struct topic {
    struct map_node node;
    uint32_t count;
    uint32_t live_count;
    uint32_t capacity_bits : 5;
    uint32_t visited : 27;     /* counts the visits of progress_follow() */
    uint16_t metrics_slot;     /* see namespace_metrics.h */
    bool latest : 1;           /* it has had a subscription with `latest` */
    bool shallow : 1;          /* and one with a `shallow` link */
    bool filtered : 1;         /* and one with a filter */
    uint8_t write_delay_ms;    /* of its namespace */
    struct topic_link **links; /* otherwise in no order */
    union {
        struct topic_link *only; /* `links` points here while one fits */

        /* After that, the name for which its links have filter_excludes(). It
         * is 0 until a filter has had a filter_first_name(). */
        uint64_t filter_name;
    };
    char name[];
};

/* A subscription's place in one of its topics. */
struct topic_link {
    struct topic *topic;
    struct subscription *subscription;
    uint32_t slot; /* where the topic lists it */

    union {
        uint32_t excludes; /* with a filter: see `filter_name` */

        /* For a reader of values, which has no filter. Only its first link has
         * these, because the subscription has no room. */
        struct {
            uint16_t asked_ms;    /* its client's intervalMs, or 0 */
            uint16_t interval_ms; /* see subscription_interval_ms() */
        };
    };

    struct eligibility_limits limits;
};

/* Why the node makes a subscription wait: see subscriber_suspend(). */
enum suspend_reason {
    SUSPEND_PAUSE = 1,   /* after subscribe_success (delivery_pause.h) */
    SUSPEND_LOOKUP = 2,  /* for its resume record (resume.h) */
    SUSPEND_RECHECK = 4, /* for the application's decision (access.h) */
};

struct subscription {
    struct list client_node; /* in its client's list */
    struct client *client;
    struct access_context *context; /* may be NULL; see access_context.h */
    const struct format *format;
    struct lease_holder lease; /* of the key that allowed it */
    struct replay *replay;     /* NULL: live, see subscription_replay() */
    struct presence *presence; /* its seats; may be NULL */
    struct scope *scope;       /* see scope.h; NULL is a scope too */
    uint64_t after_place;      /* has seen, or need not see, all up to here */
    uint64_t trace;            /* reader_trace.h */
    uint8_t begin_at;          /* words from `links` to subscription_begin() */
    uint8_t suspended : 6;     /* a set of enum suspend_reason */
    bool restricted : 1;       /* one of its links has a not_before_ms */
    uint8_t link_count : 6;
    bool decided : 1;    /* the application has allowed it (access.h) */
    bool takes_live : 1; /* it is neither suspended nor paced, and its format is
                            `live` */
    uint8_t id_len;
    uint8_t begin_len;
    uint8_t more_rights : 7; /* that it needs besides, a bit each */
    bool observes : 1;       /* it confirms nothing (confirm.h) */
    bool renewed : 1;        /* along with something else (ws_renew.h) */
    bool until_end : 1;  /* it stops at the end of a stream (stream_end.h) */
    bool finished : 1;   /* and has reached it */
    bool gapped : 1;     /* and has been given a gap on the way */
    bool latest : 1;     /* all of its namespaces keep values */
    bool incomplete : 1; /* see replay_ended.h */
    bool progress : 1;   /* it has asked for progress.h */
    bool replayed : 1;   /* or skipped, since its last such cursor */
    uint8_t ended_by;    /* enum problem: why the node is dropping it */
    struct topic_link links[];
};

struct subscription_table {
    struct map exact;
    struct map wildcard;
    size_t count;
};

void subscription_table_init(struct subscription_table *t, uint64_t seed);
void subscription_table_done(struct subscription_table *t); /* must be empty */

/* Live from this call on, for events after `after_place`. No two patterns are
 * alike. The caller links client_node and sets the format. `id` is that of a
 * WebSocket's subscription, the name of an event stream's messages, or empty.
 */
struct subscription *subscription_new(struct subscription_table *t,
                                      struct client *client,
                                      struct bytes id,
                                      const struct channel_name *patterns,
                                      size_t pattern_count,
                                      uint64_t after_place);

/* It leaves its topics and its client's list, and matches nothing any more; its
 * memory is there until subscription_free(). Its replay has ended before. */
void subscription_end(struct subscription_table *t, struct subscription *s);
void subscription_free(struct subscription *s); /* one that has ended */

/* No longer live, until it is called with NULL again: `replay` reads for it. */
void subscription_replay(struct subscription *s, struct replay *replay);

/* As its client named it; len 0: it did not. Valid as long as `s`. */
struct bytes subscription_id(const struct subscription *s);

/* What each of its data frames begins with, up to where the shared suffix
 * follows; len 0 without an id. Valid as long as `s`. */
struct bytes subscription_begin(const struct subscription *s);

/* The wall time at which its client subscribed. */
void subscription_set_time(struct subscription *s, uint64_t wall_ms);
uint64_t subscription_time_ms(const struct subscription *s);

/* What it was made with, of one that has one pattern. */
void subscription_pattern(const struct subscription *s,
                          struct channel_name *ret);

/* The same of any subscription. Returns how many it has. */
size_t subscription_patterns(
    const struct subscription *s,
    struct channel_name ret[SUBSCRIPTION_PATTERNS_MAX]);

/* The one channel it is for; len 0 when there are several, or wildcards. */
struct bytes subscription_channel(const struct subscription *s);

/* Append what tells its topics and limits from those of others. */
#define SUBSCRIPTION_TOPICS_BYTES_MAX \
    (SUBSCRIPTION_PATTERNS_MAX * 3 * sizeof(uint64_t) + FILTER_BYTES_MAX)
void subscription_print_topics(const struct subscription *s,
                               struct buffer *out);

/* Its wildcard matches only one segment. It must be new, and have one pattern.
 */
void subscription_make_shallow(struct subscription *s);

/* Give a new subscription a filter, which it frees. The filter must have the
 * seed of the subscription's table. */
void subscription_set_filter(struct subscription *s, struct filter *filter);

static inline const struct filter *subscription_filter(
    const struct subscription *s)
{
    return s->links[0].limits.filter;
}

/* The time that a reader of values rests after each round (replay_latest.h). It
 * is *paced* unless that is 0. */
static inline uint64_t subscription_interval_ms(const struct subscription *s)
{
    return s->latest ? s->links[0].interval_ms : 0;
}

/* Its client's intervalMs, which the namespace may have raised; or 0. */
static inline uint64_t subscription_asked_ms(const struct subscription *s)
{
    return s->latest ? s->links[0].asked_ms : 0;
}

/* A link of the topic hides the event if its `excludes` has all these bits.
 * `content` is as in struct eligibility_event. */
uint32_t subscription_event_bits(const struct subscription_table *t,
                                 const struct topic *topic,
                                 struct filter_event *content);

/* Reorder the topic's live links, so that those whose limits hide the event
 * come first. Returns how many they are. The subscription of such a link can
 * still get the event through another of its patterns. */
uint32_t subscription_sort_out(const struct subscription_table *t,
                               struct topic *topic,
                               struct eligibility_event event);

/* Why it does not get the event, whatever has become of that. The event is
 * visible if any of its patterns matches it and has limits that allow it. */
enum eligibility_hidden subscription_hides(const struct subscription *s,
                                           struct eligibility_event event);

/* The index of a pattern that matches the channel, or else 0. */
size_t subscription_link_of(const struct subscription *s, struct bytes channel);

/* A copy for free(), without filter and notBefore. It is in no topic and has no
 * id, so it only serves to read the log. */
struct subscription *subscription_copy_unlimited(const struct subscription *s);

/* Whether it gets new events of that channel. */
bool subscription_matches(const struct subscription *s, struct bytes channel);

/* The lowest notBefore of its patterns. */
uint64_t subscription_not_before(const struct subscription *s);

/* Whether it is for channels of those namespaces (event_gone_of()). */
bool subscription_in(const struct subscription *s, struct bytes gone);

/* At most this many topics can match one channel. */
#define SUBSCRIPTION_TOPICS_MAX (CHANNEL_NAME_SEGMENTS_MAX + 1)

/* The topics that match a canonical channel name; returns how many. They are
 * valid until a subscription ends. */
size_t subscription_topics(const struct subscription_table *t,
                           struct bytes channel,
                           struct topic *ret[SUBSCRIPTION_TOPICS_MAX]);

#endif
