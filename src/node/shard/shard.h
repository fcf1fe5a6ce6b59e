/* SPDX-License-Identifier: Apache-2.0 */
/* A shard: the client connections of one event loop, without the loop. It reads
 * HTTP and WebSocket, keeps subscriptions, and walks every batch that has
 * become safe against them. Shards share nothing: all calls with one shard come
 * from one thread at a time, and none from within another.
 *
 * One door: shard_step() takes one thing that happened. What is to be done
 * about it is pulled afterwards, once a turn, so that all a connection gets in
 * one turn leaves in one write:
 *     shard_acknowledge()    responses to publishers, ahead of the fan-out
 *     shard_join()           new events for a fan-out in progress
 *     shard_next_send()      bytes for a socket; answer with shard_sent()
 *     shard_walk()           when there are none: events to subscribers, then
 *                            there may be more
 *     shard_next_page()      a page of the log to be read; answer with
 *                            shard_page_read()
 *     shard_next_close()     a socket to close, or our half of it
 *     shard_take_publishes() what goes to the log
 *     shard_take_calls()     what goes to backends
 *
 * A turn may end in the middle of a fan-out, once shard_owes_output() is false.
 * Pages are then not read until the round has ended.
 *
 * The world names a connection by its client, from the step that opened it to
 * the call of shard_next_close() that closes it whole, and is handed its own
 * socket back wherever there is something to do with it. */
#ifndef NODE_SHARD_SHARD_H
#define NODE_SHARD_SHARD_H

#include "base/container/list.h"
#include "base/moment.h"
#include "proto/proxy/ip.h"
#include "src/node/auth/authority.h"
#include "src/node/auth/refusals.h"
#include "src/node/commit/batch.h"
#include "src/node/common/call.h"
#include "src/node/config/shard_options.h"
#include "src/node/replay/log_page.h"
#include "src/node/shard/drain.h"

struct shard;
struct client;
struct survey_part;

enum shard_input_kind {
    SHARD_INPUT_OPENED,   /* a connection; `client` is set by the step */
    SHARD_INPUT_RELAYED,  /* it is from `address`, its proxy's preface says */
    SHARD_INPUT_BYTES,    /* from its peer */
    SHARD_INPUT_EOF,      /* the peer sends no more, or the socket failed */
    SHARD_INPUT_WRITABLE, /* a blocked socket takes bytes again */
    SHARD_INPUT_BATCHES,  /* safe now, oldest first */
    SHARD_INPUT_TICK,     /* time has passed, see shard_deadline_ms() */
    SHARD_INPUT_ISSUERS,  /* these are believed now, and no others */
    SHARD_INPUT_RULES,    /* these hold now, and no others */
    SHARD_INPUT_CALL,     /* is back from its backend */
    SHARD_INPUT_SINKS,   /* work them from now on, with a TICK when the registry
                            changes; once, one shard of a node */
    SHARD_INPUT_DRAIN,   /* the node stops: send everybody away; once */
    SHARD_INPUT_FITNESS, /* in a cluster, every DRAIN_LOOK_MS */
    SHARD_INPUT_DISMISS, /* see drain_dismiss() */
};

struct shard_input {
    enum shard_input_kind kind;
    struct client *client;
    union {
        struct {
            void *socket;
            struct ip address; /* of the peer */
            bool secure;       /* it speaks TLS */
            bool at_admin;     /* it has come to admin.listen */
            bool surplus;      /* the node is full: see arrival.h */
        };                     /* OPENED */
        struct bytes bytes;    /* BYTES, ISSUERS (authority_trust_only()):
                                  borrowed */
        struct {
            bool reset;  /* nothing can be sent either */
            bool silent; /* because the peer acknowledged nothing */
        };               /* EOF */
        struct {
            struct batch *const *list; /* borrowed for the step */
            size_t count;
        } batches;
        const struct config_snapshot *config; /* RULES: valid until the next */
        struct call *call;                    /* CALL */
        uint64_t drain_ms;                    /* DRAIN: over how long */
    };
};

/* `options` are copied; what they point to is borrowed until shard_free(). */
struct shard *shard_new(const struct shard_options *options);

/* With all of its clients, whose sockets are still the world's to close, and
 * with publishes that were not taken. Accepts NULL. */
void shard_free(struct shard *shard);

/* One thing has happened; `in` need not outlive the call. `client` is whose it
 * is, where it is one's. What a peer does wrong is answered to the peer, so
 * there is no error to return. */
void shard_step(struct shard *shard, struct moment now, struct shard_input *in);

/* Do one step of this shard's part of a survey. True: the part is complete. */
bool shard_survey(struct shard *shard,
                  struct moment now,
                  struct survey_part *part);

/* When to call with TICK next, on the monotonic clock; MOMENT_NEVER. */
uint64_t shard_deadline_ms(const struct shard *shard);

/* Respond to the publishers of batches that have arrived (walk.h), and make
 * room on a node that is nearly full (crowd.h). */
void shard_acknowledge(struct shard *shard, struct moment now);

/* Let those batches join a fan-out in progress. Call it once owed output is
 * sent, which would otherwise count against a reader's send buffer. */
void shard_join(struct shard *shard, struct moment now);

/* The fan-out: walk a round of batches (walk.h), as many events at once as
 * their deliveries may take memory. Called only when shard_next_send() has no
 * more, as what was noted for clients is forgotten here, and again, with sends
 * in between, until it returns false: the round has ended. */
bool shard_walk(struct shard *shard, struct moment now);

/* Whether a round has begun and not ended. */
bool shard_in_round(const struct shard *shard);

/* The same, or the next round is due. */
bool shard_walk_pending(const struct shard *shard);

/* How many clients have live events to be sent, at most. */
size_t shard_queued_writes(const struct shard *shard);

/* See walk_take_delivered(). */
uint64_t shard_take_delivered(struct shard *shard);

/* Whether a client waits for more than live events. shard_next_send() returns
 * such clients first. */
bool shard_owes_output(const struct shard *shard);

/* The next client with output, or false. The bytes are all that it is to be
 * sent, and valid until shard_sent(), which must be the next call. */
bool shard_next_send(struct shard *shard,
                     struct client **ret_client,
                     void **ret_socket,
                     struct bytes *ret_bytes);

/* So many of the bytes are the socket's now, 0 to all. With fewer than all the
 * client is offered no more, and SHARD_INPUT_WRITABLE must follow when its
 * socket takes bytes again; what becomes of one that never does is in
 * deadline.h. */
void shard_sent(struct shard *shard,
                struct moment now,
                struct client *client,
                size_t taken);

/* The next page of the log that clients are to be given, or false. What it
 * points to is valid until shard_page_read(), which must be the next call. */
bool shard_next_page(struct shard *shard, struct log_page_request *ret);

/* The page that was asked for, as log_page_read() fills it, also when that
 * failed; borrowed. Returns how many bytes of output it led to, about, so that
 * the caller can send before it reads too many. */
size_t shard_page_read(struct shard *shard,
                       struct moment now,
                       const struct log_page *page);

/* The next socket to close, or false. Its client is freed by the call, and must
 * not be named again. With `ret_half`, only our half is to be shut, and the
 * client lives on until the peer has closed, or has had its time to: it has its
 * answer to read, and a full close with bytes of its own unread would cut that
 * short. */
bool shard_next_close(struct shard *shard, void **ret_socket, bool *ret_half);

/* Move this turn's publishes (publish.h) to the end of `out`, which owns them
 * from then on. They come back in a batch, to this shard. */
void shard_take_publishes(struct shard *shard, struct list *out);

/* Whether the socket of this client should be read now. Bytes that come all the
 * same are kept, up to a bound at which the client is closed. */
bool shard_wants_read(const struct client *client);

/* Whether it is a WebSocket that has no subscription and has not published, so
 * that no user notices yet if its input waits. */
bool shard_is_newcomer(const struct client *client);

/* The loop postpones the client's first read, or gets to it. Meanwhile the
 * client counts as idle, so its wait has a bound and a full node can close it.
 * The time for its request begins again afterwards. */
void shard_shelve(struct client *c, bool shelved);

/* Whether the client has a subscription. */
bool shard_is_subscriber(const struct client *client);

/* Whether it was allowed to publish over HTTP, as a backend is. */
bool shard_is_backend(const struct client *client);

/* The client's IP address, which a trusted proxy may have named. */
struct bytes shard_address_of(const struct client *client);

/* A socket to read again although this turn sent it nothing. A caller that asks
 * shard_wants_read() only after a send calls this until it returns false. */
bool shard_next_read(struct shard *shard, void **ret_socket);

/* Connections, with those whose close is under way. */
size_t shard_client_count(const struct shard *shard);

/* Move this turn's calls (call.h) to the end of `out`, by their `node`. */
void shard_take_calls(struct shard *shard, struct list *out);

/* Whether one that drains is done: no client, no call, no lease. */
bool shard_idle(const struct shard *shard);

#endif
