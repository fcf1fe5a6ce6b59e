/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard remembers of clients for its operators: closed connections,
 * ended subscriptions, and refused or paced requests. Each kind has a ring,
 * bounded in count and bytes, so strangers cannot push out users' records.
 *
 * A record holds no credential and no free text of a client or a handler,
 * except for the start of an invalid channel name, and of a subscription's
 * filter, which only admins see.
 *
 * These records, like those of handlers and attempts, stay in memory, so that a
 * reconnect storm does not compete with events for the disk. A restart clears
 * them. */
#ifndef NODE_CLIENT_CLIENT_RECORD_H
#define NODE_CLIENT_CLIENT_RECORD_H

#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"
#include "proto/key/rights.h"
#include "proto/proxy/ip.h"

struct client;
struct connection_subscription;
struct grant;
struct shard;

/* Of each ring. */
#define CLIENT_RECORD_COUNT_MAX 4096
#define CLIENT_RECORD_BYTES_MAX ((size_t)2 << 20)

/* Of each ring of refused or paced requests. */
#define CLIENT_RECORD_REFUSAL_BYTES_MAX ((size_t)512 << 10)

/* Equal refusals within this time are counted in one record. */
#define CLIENT_RECORD_REPEAT_MS 60000

enum client_record_kind {
    CLIENT_RECORD_CLOSED,
    CLIENT_RECORD_UNSUBSCRIBED, /* one subscription; its connection stayed */
    CLIENT_RECORD_REFUSED,      /* a request of a known user */
    CLIENT_RECORD_STRANGER,     /* a refused request without one */
    CLIENT_RECORD_PACED,        /* like a refusal, but it was only delayed */
    CLIENT_RECORD_OPEN,         /* has no ring: a view of an open connection */
};

/* One allocation, with its texts behind it. Times are wall times. */
struct client_record {
    uint64_t client_id;
    uint64_t number;    /* in its ring */
    uint64_t opened_ms; /* of a refusal: the first of `count` */
    uint64_t ended_ms;  /* 0: it is open */
    struct ip address;
    struct bytes user; /* empty: not known */
    struct bytes message;
    const char *reason;
    const char *transport;
    enum client_record_kind kind;
    uint32_t bytes; /* of memory, with its subscriptions */
    uint32_t count; /* of subscriptions, kept or not; or of equal refusals */
    uint8_t mode;   /* enum auth_mode */
    char api[API_ID_LEN + 1];

    /* Of a connection (connection_record.h). */
    struct connection_subscription *subscriptions;

    /* Frees those, and notes their users with client_record_forget() unless
     * `shard` is NULL. May be NULL. */
    void (*release)(struct shard *shard, struct client_record *record);
    uint32_t unsent_bytes;
    uint16_t code; /* of the WebSocket close; 0: there was none */

    /* Of a refusal. */
    enum problem problem;
    const char *operation;
    struct bytes channel; /* canonical and scoped; may be empty */
};

/* Set the members that the client has. The caller sets the others. */
void client_record_describe(const struct client *c, struct client_record *ret);

/* Allocate a copy with its own user, message and channel. */
struct client_record *client_record_copy(const struct client_record *record);

/* The ring of its kind takes it over. */
void client_record_add(struct shard *shard, struct client_record *record);

struct client_refusal {
    enum right right;
    enum problem problem;
    const struct channel_name *channel; /* may be NULL */
    const char *reason;                 /* NULL: the problem's message */

    /* The credential, or else the user and mode that one had. Without either,
     * the user is the connection's, if it has one. */
    const struct grant *grant;
    struct bytes user;
    uint8_t mode;
    bool paced;    /* for CLIENT_RECORD_PACED */
    bool rejected; /* the credential itself, not only what it asked for */
    struct bytes channel_text; /* canonical; used if `channel` is NULL */
    struct bytes sent_channel; /* for PROBLEM_CHANNEL_MALFORMED */
};

/* Does nothing for PROBLEM_NONE and PROBLEM_PENDING. Returns the problem. */
enum problem client_record_refusal(const struct client *c,
                                   const struct client_refusal *refusal);

/* The same for a problem of client_channel() with `text`. */
enum problem client_record_channel(const struct client *c,
                                   enum right right,
                                   struct bytes text,
                                   enum problem problem);

/* The number that the next record of a kind will have; the first has 0. */
uint64_t client_record_end(const struct shard *shard,
                           enum client_record_kind kind);

/* A record with a lower number than that. NULL: it has been dropped. */
const struct client_record *client_record_at(const struct shard *shard,
                                             enum client_record_kind kind,
                                             uint64_t number);

/* The latest ended_ms of the records that were dropped; 0: none was. */
uint64_t client_record_forgotten_ms(const struct shard *shard,
                                    enum client_record_kind kind);

/* The user had a connection or a subscription until `ms`, and no record says so
 * any more. The query errs only towards a later time; 0: there was none. */
void client_record_forget(struct shard *shard, struct bytes user, uint64_t ms);
uint64_t client_record_user_forgotten_ms(const struct shard *shard,
                                         struct bytes user);

/* Free all of the shard's records. */
void client_record_done(struct shard *shard);

#endif
