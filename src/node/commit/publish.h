/* SPDX-License-Identifier: Apache-2.0 */
/* One request to publish, on its way from the shard that read it to the log and
 * back to the same shard, which answers and frees it. It has one owner at a
 * time, so nothing in it is locked: the shard until it is taken, then the
 * committer, then the batch that brings it back.
 *
 * What becomes of each event is written into its item on the way. Either the
 * whole request has a problem, or each item says for itself: stored under an
 * identifier, or refused. */
#ifndef NODE_COMMIT_PUBLISH_H
#define NODE_COMMIT_PUBLISH_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/event/event.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/problem.h"
#include "src/node/common/chain.h"
#include "src/node/common/intake.h"
#include "src/node/common/limiter.h"

/* What the namespace's onPublish handler did to an event. */
enum publish_handled {
    PUBLISH_UNHANDLED, /* or it repeats an event, and has that one's name */
    PUBLISH_PASSED,
    PUBLISH_CHANGED,
    PUBLISH_NOTIFIED,    /* the publish did not wait for the handler */
    PUBLISH_FAILED_OPEN, /* the handler failed, and the event went on */
    PUBLISH_DROPPED,
    PUBLISH_REJECTED,
    PUBLISH_OVERSIZED, /* by the handler's change */
    PUBLISH_FAILED,
};

struct publish_item {
    struct event *event; /* NULL: refused before the log, or in it already */
    struct answer_outcome outcome;

    /* Valid only if the publish is `handled`. */
    enum publish_handled handled;
    uint32_t published_bytes;
};

struct publish;
typedef void publish_done(void *owner, const struct publish *publish);

struct publish {
    struct list node;
    uint32_t shard;        /* whom to answer */
    uint32_t user;         /* see share_user() */
    struct shares *shares; /* count its `bytes` until it is freed, or NULL */
    uint64_t client_id;    /* and there, which connection (client_table) */
    uint64_t taken_ms;     /* when, on the monotonic clock */
    uint64_t round;        /* the round that it waits for (gate.h), or 0 */
    size_t bytes;          /* charged to the intake until the batch is gone */
    unsigned copies;       /* that its events need (base/event/event.h) */
    unsigned reach;        /* how many nodes there were for them */
    bool early;            /* answered before its events are on disk */
    bool to_engine;        /* and not to the log (publish_engine.h) */
    bool latest;           /* its namespace keeps values (publish_accept.c) */
    bool handled;          /* a handler was invoked for it */
    bool end_dropped;      /* the response says that the stream stays open */
    enum problem problem;  /* of the whole request; PROBLEM_NONE: see items */
    struct problem_words *words; /* of that; owned, as those of items */
    publish_done *done;          /* of the node's own, in place of a client */
    void *owner;
    struct limiter_cost quota; /* its user's; see limit_quota() */
    struct chain_id chain;     /* holds a reference to its table */
    uint16_t metrics_slot;     /* see namespace_metrics.h */
    size_t count;
    size_t count_max;
    size_t id_len; /* 0: over HTTP */
    char id[CLIENT_MSG_ID_BYTES_MAX];
    struct publish_item items[];
};

/* What the largest is charged to the intake: more than its records in the log
 * take, so a batch that is bounded by it fits one transaction. */
#define PUBLISH_BYTES_MAX                                       \
    (sizeof(struct publish) +                                   \
     CLIENT_MSG_EVENTS_MAX *                                    \
         (sizeof(struct publish_item) + sizeof(struct event) +  \
          CHANNEL_NAME_BYTES_MAX + CLIENT_MSG_EVENT_BYTES_MAX + \
          EVENT_KEY_BYTES_MAX))

/* Without events, of the client with that id at that shard. `id` is the
 * message's, which the answer repeats; it is copied, and empty over HTTP. */
struct publish *publish_new(uint32_t shard,
                            uint64_t client_id,
                            struct bytes id,
                            size_t count_max);

/* Drops its references to events. What it is charged stays charged: who frees
 * one that no batch has releases that first. Accepts NULL. */
void publish_free(struct publish *p);

/* The two halves of reusing one: publish_free() that keeps the memory, and
 * publish_new() in that memory, for the same `count_max`. */
void publish_empty(struct publish *p);
void publish_init(struct publish *p,
                  uint32_t shard,
                  uint64_t client_id,
                  struct bytes id);

/* Free a list of them that no batch has, and release what they are charged. */
void publish_free_all(struct list *publishes, struct intake *intake);

/* Add one event, of at most `count_max`; the texts are copied. `key`
 * is its idempotency key; len 0: it has none. With a `problem` the event is not
 * stored, and only answered, under `identifier`; without, `identifier` is not
 * looked at, as the sequencer gives it one. */
void publish_add(struct publish *p,
                 struct bytes channel,
                 struct bytes content,
                 struct bytes key,
                 enum problem problem,
                 const uint8_t identifier[16]);

/* Mark the last event as the end of its stream, unless it was refused. One
 * that repeats a key of the same publish is never stored, so it is skipped. */
void publish_mark_end(struct publish *p);

/* Give an event another content, which is copied; with len 0 it is left out.
 * Before the publish is charged. */
void publish_change(struct publish *p, size_t index, struct bytes content);

/* Release the item's event, if it has one, so that it is not stored. */
void publish_drop(struct publish_item *item);

/* How many of its events are to be stored. */
size_t publish_event_count(const struct publish *p);

/* The channel of its events; len 0: it has none to be stored. */
struct bytes publish_channel(const struct publish *p);

/* What there is to say of its problem; returns `ret`. */
const struct problem_words *publish_words(const struct publish *p,
                                          struct problem_words *ret);

/* Append its answer, good or bad: with `id` a WebSocket's message, without
 * (data NULL) the body for HTTP. */
void publish_print(const struct publish *p,
                   struct bytes id,
                   struct buffer *out);

/* The message's id, as given to publish_new(); valid as long as `p`. */
struct bytes publish_id(const struct publish *p);

#endif
