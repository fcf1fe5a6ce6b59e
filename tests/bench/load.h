/* SPDX-License-Identifier: Apache-2.0 */
/* The load generator of tests/bench/compare. One thread drives weir, Redis,
 * NATS, nchan or Centrifugo over loopback with the same events, windows and
 * clocks.
 *
 *     load.c         options, the phases of a run, and the report
 *     load_traffic   publishes, and checks what is acknowledged and delivered
 *     load_socket    TCP, TLS, WebSocket frames and HTTP responses
 *     load_crowd     the mode of tests/bench/crowd, with load_user
 *     the others     one protocol each
 *
 * Except in a crowd, each channel has one publisher, and any rejected, missing,
 * repeated or misrouted event ends the program with status 1. */
#ifndef TESTS_BENCH_LOAD_H
#define TESTS_BENCH_LOAD_H

#include "base/histogram.h"
#include "src/cli/bench/bench_frames.h"

#define LOAD_WINDOW_MAX 64
#define LOAD_BUFFER_MAX ((size_t)64 << 20)

enum load_role {
    LOAD_PUBLISHER,
    LOAD_SUBSCRIBER, /* receives new events */
    LOAD_READER,     /* receives the stored events */
};

struct load_client {
    struct load *load;
    enum load_role role;
    unsigned index;
    unsigned channel; /* a publisher's first */
    unsigned port;
    bool ready;  /* to publish, or subscribed */
    bool probed; /* a probe event has arrived */

    /* Of load_socket. */
    int fd;
    struct ssl_st *tls;
    bool awaits_greeting;
    bool open;
    bool upgrading;
    bool websocket;
    bool blocked;
    bool closing; /* it has sent a close frame, and ignores further frames */
    bool ended;   /* the caller of load_socket_serve() must close it */
    struct buffer in;
    struct buffer out;
    struct bench_frames frames;

    /* Of load_traffic. */
    uint64_t sent;
    uint64_t acknowledged;
    uint64_t received;
    uint64_t sent_ns[LOAD_WINDOW_MAX];
    size_t event_offset;

    /* Of load_redis. */
    uint64_t elements_left; /* of the response that is arriving */
    uint64_t unconfirmed;   /* entries that await the result of WAIT */
    char entry_id[48];      /* the last that was read */
};

struct load_protocol {
    const char *name;
    bool escapes_events;    /* an event is sent inside a JSON string */
    bool binds_channel;     /* a WebSocket can publish to one channel only */
    bool greets_publishers; /* over TCP, a line precedes the TLS handshake */
    bool reconnects; /* a lost connection sets `ended`, and is no failure */

    /* The socket is connected; and, later, a WebSocket is upgraded. */
    void (*on_open)(struct load_client *c);
    void (*on_upgrade)(struct load_client *c);
    void (*on_frame)(struct load_client *c, struct bytes payload);
    /* Takes one unit from the front of `rest`; false if it is incomplete. */
    bool (*parse)(struct load_client *c, struct bytes *rest);
    void (*publish)(struct load_client *c,
                    unsigned channel,
                    struct bytes event);
    /* Follows the publishes that share a write. May be NULL. */
    void (*end_burst)(struct load_client *c);
};

extern const struct load_protocol load_appsync;
extern const struct load_protocol load_centrifugo;
extern const struct load_protocol load_nats;
extern const struct load_protocol load_nchan;
extern const struct load_protocol load_redis;

struct load {
    /* Options; see load.c. */
    const struct load_protocol *protocol;
    const char *key;
    const char *secret;
    unsigned event_bytes;
    unsigned publishers;
    unsigned subscribers;
    unsigned channels;
    unsigned window;
    bool websocket;
    bool tls;
    bool resumable;
    bool replicated;
    bool reads_back;

    int epoll;
    struct ssl_ctx_st *tls_context;
    uint64_t mask_state;
    uint64_t now_ns;       /* of the last read */
    struct buffer message; /* where a protocol composes what it sends */
    struct buffer event;
    size_t event_digits;

    uint64_t *sequences;  /* the next of each channel */
    uint64_t publish_max; /* publishers stop when `sent` reaches it */
    unsigned listeners;   /* subscribers that each event must reach */
    uint64_t ready;
    uint64_t probed;
    uint64_t sent;
    uint64_t acknowledged;
    uint64_t delivered;
    struct histogram ack_ns;
    struct histogram delivery_ns;
};

/* load_appsync.c */

/* These queue `load->message`. The first adds the authorization and the closing
 * brace, and the second a request's head with further header lines. */
void load_appsync_send(struct load_client *c);
void load_appsync_post(struct load_client *c, const char *fields);

/* load_socket.c */

_Noreturn void load_socket_fail(const char *format, ...)
    __attribute__((format(printf, 1, 2)));
_Noreturn void load_socket_unexpected(struct bytes response);
uint64_t load_socket_now_ns(void);
void load_socket_connect(struct load_client *c);
void load_socket_close(struct load_client *c); /* it may connect again */

/* Queues a close frame, as a browser does for a closed tab. */
void load_socket_goodbye(struct load_client *c);

/* If the protocol reconnects and the response is a 429 or 5xx, sets `ended` and
 * returns true. */
bool load_socket_retries(struct load_client *c, struct bytes response);

/* Handles what epoll reported. */
void load_socket_serve(struct load_client *c);
void load_socket_flush(struct load_client *c);

/* Queues and clears `load->message`, as one frame on a WebSocket. */
void load_socket_send(struct load_client *c);

/* `fields` are further header lines, each with its line end. */
void load_socket_upgrade(struct load_client *c,
                         const char *path,
                         const char *fields);

/* Gives the next bytes of a stream to the protocol's parse(). */
void load_socket_parse(struct load_client *c, struct bytes bytes);

/* These take from the front of `rest`, or return false if more must arrive.
 * A line loses its line end. A response must have a 2xx status. */
bool load_socket_line(struct bytes *rest, struct bytes *ret);
bool load_socket_response(struct bytes *rest, struct bytes *ret_body);

/* The decimal number at the front of `text`. */
size_t load_socket_number(struct bytes text);

/* load_traffic.c */

/* Publishes as much as the window and `publish_max` allow. */
void load_traffic_publish(struct load_client *c);

/* Publishes an event that only shows whether subscriptions are in effect. */
void load_traffic_probe(struct load_client *c);

/* Appends a JWT for a user that no other client has, signed with `secret`. */
void load_traffic_token(const struct load_client *c, struct buffer *out);

/* What the protocols report. `text` contains one event. */
void load_traffic_ready(struct load_client *c);
void load_traffic_acknowledged(struct load_client *c);
void load_traffic_delivered(struct load_client *c, struct bytes text);

#endif
