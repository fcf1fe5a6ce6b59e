/* SPDX-License-Identifier: Apache-2.0 */
/* Clients of a simulated cluster: each is one connection at a time, with any
 * node's shard, in one of three ways (struct sim_way). They are slow at times,
 * lose their connections, and go on at another node with the cursors that they
 * have; what they published and got no answer for, they publish again there if
 * it has a key.
 *
 * What they see they tell the checkers: cluster_check of what became of their
 * events, cluster_view of what their subscriptions are given. */
#ifndef TESTS_SIM_CLUSTER_CLIENT_H
#define TESTS_SIM_CLUSTER_CLIENT_H

#include "proto/appsync/client_request.h"
#include "proto/appsync/cursor.h"
#include "tests/sim/cluster_message.h"

#define CLIENT_COUNT 6
#define CLIENT_PATTERNS_MAX 32
#define CLIENT_SUBSCRIPTIONS 3
#define CLIENT_SENT_MAX 6 /* publishes without an answer */
#define CLIENT_REQUESTS_MAX (CLIENT_SENT_MAX + CLIENT_SUBSCRIPTIONS)
#define CLIENT_OUT_BYTES_MAX (64 * 1024)
#define CLIENT_IN_BYTES_MAX (1024 * 1024)

/* What it has sent and has no answer for. */
struct sim_sent {
    uint64_t number; /* of its first event; 0: none */
    size_t count;
    size_t channel;
    bool keyed;
    bool asked; /* by this connection */
};

/* How a subscription asks for its first events. */
struct sim_begin {
    enum view_begin view;
    const char *member; /* on a WebSocket */
    const char *query;  /* over HTTP, where nobody is without cursors */
};

struct sim_subscription {
    struct check_view *view;
    const struct sim_begin *begin;
    unsigned name; /* its id, new each time */
    bool asked;
    bool known;        /* then, by its node */
    unsigned refusals; /* of its cursor, one after the other */
    size_t cursor_len; /* 0: it has none yet */
    char cursor[CURSOR_TEXT_MAX];
    bool behind; /* its last page had events */
};

/* One over HTTP that has no answer yet: a publish, or for a subscription. */
struct sim_request {
    struct sim_sent *sent;
    struct sim_subscription *subscription;
    size_t limit;
};

enum sim_client_state {
    SIM_CLIENT_AWAY,
    SIM_CLIENT_BEGINS,
    SIM_CLIENT_GREETS,
    SIM_CLIENT_OPEN, /* it may publish */
    SIM_CLIENT_LISTENS,
};

struct sim_client {
    struct sim_clients *all;
    size_t index;
    enum sim_client_state state;
    const struct sim_way *way;
    bool compresses; /* if that is a WebSocket */
    struct net_socket *socket;
    size_t node;
    bool pinned;  /* a scenario keeps it at that node */
    bool held;    /* a scenario keeps it from connecting */
    bool stalled; /* a scenario keeps it from reading */
    uint64_t connection;
    unsigned plain_channels; /* read without cursors on it, a bit each */
    struct vector shown;     /* by its node when it connected */
    size_t refused;          /* of those that it no longer wants */
    uint64_t next_ms;        /* when it connects */
    uint64_t heard_ms;
    uint64_t slow_until_ms;
    unsigned names;
    uint64_t mask;
    struct buffer in;
    struct sim_request requests[CLIENT_REQUESTS_MAX];
    size_t request_count;
    struct sim_sent sent[CLIENT_SENT_MAX];
    struct sim_subscription subscriptions[CLIENT_SUBSCRIPTIONS];

    /* For cluster_access.h. */
    const char *user; /* NULL: it subscribes with the API key */
    const char *plain_patterns[CLIENT_PATTERNS_MAX]; /* that it has asked for */
    bool ever_denied;    /* that user, by the handler */
    bool denied;         /* at its node, during this connection */
    bool failed;         /* the handler has, likewise */
    struct sim_ban *ban; /* of the denial, if its node had the recheck */
};

struct sim_clients {
    struct world *world;
    struct check *check;
    struct sim_access *access;
    uint64_t random;
    uint64_t way_random; /* apart: the rest is the same without other ways */
    bool http;
    bool compression;
    bool marks_ends;
    struct ws_deflate *deflate;
    struct buffer out; /* see sim_client_write() */
    uint64_t connections;
    bool calm;        /* no more trouble of their own making */
    bool one_channel; /* all publish to the first */
    size_t moved;     /* times that a cursor went to another node */
    size_t behind;    /* and that node was behind it */
    struct sim_client clients[CLIENT_COUNT];
};

void clients_init(struct sim_clients *all, struct world *w, struct check *c);
void clients_done(struct sim_clients *all);

/* Let them come and go. */
void clients_step(struct sim_clients *all);

/* Have one that is connected, if possible with that node, publish something. */
void clients_publish(struct sim_clients *all, size_t node);

/* Have this one, which is open, publish. Returns the number of its first event,
 * or 0 if too many are unanswered. */
uint64_t sim_client_publish(struct sim_client *c,
                            size_t channel,
                            size_t count,
                            bool keyed);

/* Whether one waits for an answer. */
bool clients_wait(const struct sim_clients *all);

/* What a connection is used as. */
struct sim_way {
    const char *name;
    uint64_t deaf_ms; /* when nothing comes for so long, it is no more */
    void (*begin)(struct sim_client *c);

    /* Take one thing off what has come; false: none is whole. */
    bool (*take)(struct sim_client *c, struct bytes *in);

    /* Once it is open; the last two may be NULL. */
    void (*publish)(struct sim_client *c,
                    struct sim_sent *s,
                    const struct client_request_events *events);
    void (*renew)(struct sim_client *c, struct sim_subscription *s);
    void (*step)(struct sim_client *c);
};

extern const struct sim_way sim_way_ws;       /* cluster_ws.c */
extern const struct sim_way sim_way_stream;   /* cluster_http.c */
extern const struct sim_way sim_way_requests; /* cluster_http.c */

/* Take a whole HTTP response off `in`; that of a stream is its head. */
bool sim_way_http_response(struct bytes *in,
                           bool *ret_good,
                           struct bytes *ret_body);

/* Take a whole WebSocket frame off `in`: its first byte, and its payload. */
bool sim_way_ws_frame(struct bytes *in, uint8_t *ret_first, struct bytes *ret);

/* For the ways. Send what is in `out`; it may publish from now on; it goes; it
 * was told what nobody may tell it. */
void sim_client_write(struct sim_client *c);
void sim_client_open(struct sim_client *c);
void sim_client_disconnect(struct sim_client *c, bool silent);
void sim_client_wrong(struct sim_client *c,
                      const char *what,
                      struct bytes text);

/* A subscription is another one from now on; is asked for; refused; taken; and
 * given an event, a gap, or else where to go on. */
void sim_client_choose(struct sim_client *c, struct sim_subscription *s);
void sim_client_asks(struct sim_client *c, struct sim_subscription *s);
void sim_client_refused(struct sim_client *c,
                        struct sim_subscription *s,
                        const struct message *m);
void sim_client_subscribed(struct sim_client *c,
                           struct sim_subscription *s,
                           struct bytes cursor);
void sim_client_given(struct sim_client *c,
                      struct sim_subscription *s,
                      const struct message *m);

/* Its subscription to `pattern` gets an event; `confirms`: on a WebSocket. */
void sim_client_received(struct sim_client *c,
                         const char *pattern,
                         uint64_t number,
                         bool confirms);

/* Whether the head or body of a response is the 429 for a request that waited
 * for onSubscribe while its node began to shut down. */
bool sim_client_is_sent_away(const struct sim_client *c, struct bytes text);

/* Append the token or key with which it subscribes. */
void sim_client_credential(const struct sim_client *c, struct buffer *out);

/* A publish has its answer. */
void sim_client_answered(struct sim_client *c,
                         struct sim_sent *s,
                         bool good,
                         const struct message *m);

#endif
