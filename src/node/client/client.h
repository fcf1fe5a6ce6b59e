/* SPDX-License-Identifier: Apache-2.0 */
/* One client connection as its shard sees it: what it speaks, what it has
 * subscribed to, what still has to be sent. An idle one is this struct and its
 * subscriptions; parsers and buffers come and go with the bytes.
 *
 * A client ends in two steps: a state of CLIENT_CLOSING, which client_finish(),
 * client_leave() and client_abort() set and nothing takes back, and its
 * memory's end, when the shard hands its socket out to be closed. So no
 * function here frees the client that it is called with, but for client_free().
 *
 * Private to src/node. Other threads know a client by its id only, which is
 * never used again, so an answer for one that has gone finds nobody. */
#ifndef NODE_CLIENT_CLIENT_H
#define NODE_CLIENT_CLIENT_H

#include "base/buffer.h"
#include "base/container/heap.h"
#include "base/container/list.h"
#include "base/moment.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"
#include "proto/http/http_request.h"
#include "proto/proxy/ip.h"
#include "proto/ws/ws_stream.h"
#include "src/node/auth/lease.h"
#include "src/node/client/protocol.h"
#include "src/node/common/chain.h"

struct client_record;
struct connection_note;
struct history;
struct http_route;
struct pending_request;
struct ping_waiters;
struct resume_session;
struct shard;

enum __attribute__((packed)) client_state {
    CLIENT_HTTP_IDLE,    /* between requests, or before the first */
    CLIENT_HTTP_READING, /* inside a request */
    CLIENT_HTTP_WAITING, /* its publish is on the way to the log */
    CLIENT_WS_OPEN,
    CLIENT_HISTORY, /* its answer is being made, or waits for an event */
    CLIENT_STREAM, /* is sent events as they come, and reads no more requests */
    CLIENT_CLOSING, /* what is queued goes out, nothing is read; then closed */
};

/* Why a client is in one of the lists of deadlines. All waits of one kind are
 * equally long, so each list is in order of its deadlines. */
enum __attribute__((packed)) client_wait {
    CLIENT_WAIT_NONE,
    CLIENT_WAIT_REQUEST, /* a whole request, or the close that was promised */
    CLIENT_WAIT_IDLE,    /* the next request on a kept connection */
    CLIENT_WAIT_CLOSE,   /* the peer's half of a close */
    CLIENT_WAIT_REFUSED, /* the first message of one who may not be here */
    CLIENT_WAIT_MESSAGE, /* the rest of a WebSocket message */
    CLIENT_WAIT_INFLATE, /* the turn of its postponed message (ws_budget.h) */
    CLIENT_WAIT_COUNT,
};

/* As what a client counts for its address. Behind a proxy, requests have their
 * own count, so that an address with all permitted sockets can load pages. */
enum __attribute__((packed)) client_count {
    CLIENT_UNCOUNTED,
    CLIENT_CONNECTION,
    CLIENT_REQUEST,
};

/* How the connection carries its messages. Unlike its state, this still holds
 * while it closes. Each value has its own bit, which is cheaper to test for
 * every delivery. The lower two bits are the cheapest. */
enum __attribute__((packed)) client_transport {
    CLIENT_PLAIN = 0,     /* a request, and then its response */
    CLIENT_DUPLEX = 1,    /* a request during its response: protocol_duplex */
    CLIENT_CHUNKED = 2,   /* an event stream, until its last HTTP chunk */
    CLIENT_WEBSOCKET = 4, /* until the client is freed */
};

/* Whether the client has said which API it means (api_choice.h). */
enum __attribute__((packed)) client_naming {
    CLIENT_API_NAMED,     /* yes, or there is no doubt */
    CLIENT_API_BY_KEY,    /* no, at the shared host, where a key can choose */
    CLIENT_API_UNCLAIMED, /* no, at a domain name that has no API */
};

/* A WebSocket is not read while its waiting `requests` reach either limit. */
#define CLIENT_PENDING_MAX 64
#define CLIENT_PENDING_BYTES ((size_t)1 << 20)

/* For CLIENT_WAIT_REFUSED; the other waits are settings (shard_limits). */
#define CLIENT_REFUSED_TIMEOUT_MS 500

/* How long the answer to a bad key is held back, and for how many clients of a
 * shard at once; those beyond are answered, as holding them would cost. */
#define CLIENT_HOLD_MS 1000
#define CLIENT_HELD_MAX 1024

/* A WebSocket is not read while its waiting publishes exceed this. A single one
 * may be larger. */
#define CLIENT_WINDOW_BYTES ((size_t)1 << 20)

/* All requests of a connection that wait. pending.h explains the rules, and
 * only pending.c changes this. The lists hold struct pending_entry. */
struct pending_queue {
    struct list requests;  /* wait for a decision, or behind one that does */
    struct list detained;  /* publishes behind a subscribe in `requests` */
    struct list publishes; /* the other publishes; the first starts next */
    struct pending_request *running; /* the one of `requests` that runs now */
    size_t request_bytes; /* of `requests`, for CLIENT_PENDING_BYTES */
    size_t publish_bytes; /* of the other two lists, for CLIENT_WINDOW_BYTES */
};

/* What few clients need, or only at their end. It is allocated on first use
 * (client_rare()) and stays until the client is freed. */
struct client_rare {
    struct client *client;
    uint64_t write_deadline_ms;
    struct list write_node; /* with those blocked, while bytes wait */
    uint64_t hold_deadline_ms;
    struct list hold_node;       /* with those held, while it is */
    struct list unfinished_node; /* while it is charged */
    struct list close_node;      /* is to be closed */
    struct list read_node;       /* its socket is to be read again */
    uint32_t charged;            /* to the node's budget (unfinished.h) */
    uint32_t charged_user;
    uint32_t unsent_bytes; /* of `out`, as counted; 0 while it is not blocked */
    uint32_t framed_bytes; /* at the start of `out`: see client_chunk() */

    struct pending_queue queue;

    /* The limit that last delayed a publish, and when (pace.h). */
    const char *paced_by;
    uint64_t paced_ms;

    /* The time in which the node last held its input back (pending.h). */
    uint64_t held_from_ms;
    uint64_t held_until_ms;

    struct chain_table *chains; /* may be NULL */

    uint64_t counted_user;   /* see limit_enter_user(); 0: none */
    uint64_t probe_due_ms;   /* for a pong (limit_timer.h); 0: no probe */
    uint32_t response_bytes; /* see owner_charge() */
    uint32_t response_user;

    uint64_t backlog_ms;   /* since when `out` has not drained; 0: it has */
    uint64_t unblocked_ms; /* when its full socket last took bytes */
    struct client_record *record; /* once it ends: connection_record.h */

    enum problem outage; /* its timer closes it with this: ws_end.h */

    /* For write delays (walk_delay.h). */
    uint64_t event_ms; /* of its last event that had one; 0: none had */
    struct heap_node delay_node;
};

/* Bytes that came before they could be used: a buffer at rest. */
struct client_input {
    uint8_t *data;
    uint32_t len;
    uint32_t capacity;
};

/* Every connection pays for each field. Those that a delivery uses come first,
 * so that it touches few cache lines. */
struct client {
    struct shard *shard;
    void *socket; /* the world's; only handed back */

    /* Deliveries of this turn, oldest first, by index + 1 into the arena
     * (delivery.h); 0: none. And about how many bytes they will be. */
    uint32_t first_delivery;
    uint32_t last_delivery;
    uint32_t delivery_bytes;

    enum problem refusal : 8; /* of the request or WebSocket: to be told */
    enum client_state state;
    enum client_wait wait;
    uint8_t pauses; /* of this request, to be authorized */
    enum client_count counted : 2;
    enum client_transport transport : 3;
    bool blocked : 1; /* the socket took less than it was given */
    bool held : 1;    /* is sent nothing, and not read, for a moment */
    bool saving : 1;  /* is sent nothing yet: resume_table.h */
    enum client_naming naming : 2;
    bool waiting : 1;    /* a request blocks the connection: pending.h */
    bool keep_alive : 1; /* of the request being answered */
    bool head_only : 1;
    bool publisher : 1; /* has all the room for what it says (unfinished.h) */
    bool has_published : 1;
    bool paced : 1;          /* asked for pacing (pace.h) */
    bool windowed : 1;       /* and for a publish window */
    bool delayed : 1;        /* its publishes wait for its timer: pending.h */
    bool secure : 1;         /* it speaks TLS */
    bool at_admin : 1;       /* it has come to admin.listen */
    bool by_cookie : 1;      /* its request's credential is a cookie */
    bool controls : 1;       /* its request is for the control plane */
    bool proxied : 1;        /* its peer is a proxy that is trusted */
    bool forwarded : 1;      /* which has said what `address` is */
    bool unwelcome : 1;      /* is refused on arrival: `refusal` */
    bool sated : 1;          /* a sink's: it takes no page now */
    bool aborted : 1;        /* to be closed without waiting for the peer */
    bool half_closed : 1;    /* our half of the connection is shut */
    bool peer_done : 1;      /* the peer sends nothing more */
    bool leaving : 1;        /* sent away, once it has its answers */
    bool ignores_close : 1;  /* never answers a close frame (upgrade.c) */
    bool remote : 1;         /* a network may be in between (upgrade.c) */
    bool has_waiters : 1;    /* see ping.h */
    bool extended : 1;       /* has used one of weir's extensions: ws_end.h */
    bool failover : 1;       /* leaves an isolated node by itself: drain.h */
    uint8_t cursor_form : 2; /* enum cursor_form (stream_request.h) */
    bool listed : 1; /* an accepted WebSocket or stream, with `opened_ms` */
    uint8_t delays;  /* of its current publish (pace.h) */
    uint16_t publishes_in_flight;
    uint16_t subscription_count;
    uint16_t api;       /* of its request, or its WebSocket: see apis.h */
    uint32_t last_ping; /* its number: ping.h */
    uint32_t unfinished_bytes; /* of its input, when that was last settled */
    uint32_t user;             /* whose shares it uses: shard_user() */
    struct list send_node;     /* has output this turn */
    struct buffer out;         /* bytes that the socket has not taken */
    struct client_input in;
    struct ws_stream ws;
    struct list replays; /* of its subscriptions, the next to read first */
    struct resume_session *resume; /* resume_session.h; may be NULL */
    const struct protocol *protocol;

    uint64_t id;
    uint64_t wait_deadline_ms;
    struct list wait_node;
    struct heap_node timer;     /* its protocol's */
    struct list resume_node;    /* its bytes are used next */
    struct ip address;          /* of the peer */
    uint64_t origin;            /* of its page (arrival.h); 0: none */
    uint64_t publishes_paid_ns; /* limiter.h */
    uint32_t verdicts;  /* that the shard had before the first of `pauses` */
    uint32_t key_fetch; /* that decides about its token (key_store.h) */
    struct http_request *request; /* NULL while idle or a WebSocket */
    union {
        const struct http_route *route; /* of a request judged by its head */
        struct ping_waiters *waiters;   /* of a WebSocket that `has_waiters` */
    };
    struct list subscriptions;
    struct lease_holder lease; /* a WebSocket's: of the key it was opened by */
    union {
        struct history *history; /* while it asks for that */
        uint64_t opened_ms;      /* wall time, if it is `listed` */
    };
    struct connection_note *note; /* connection_event.h; may be NULL */
    struct client_rare *rare;     /* may be NULL */
};

/* The clients of a shard, by what is to be done with them. */
struct client_queues {
    struct list sending;  /* have output this turn */
    struct list closing;  /* are to be closed, all is out */
    struct list resumes;  /* what they sent is used, and settled, at the end of
                             the step */
    struct list reading;  /* want to be read again, without new output */
    struct list deferred; /* are resumed at deferred_due_ms (receive.h) */
    uint64_t deferred_due_ms;
    struct list yielding; /* give way to other users (receive.h) */
    uint64_t yielded_ms;  /* when one of them last had its turn */
    uint64_t yield_due_ms;
    uint64_t drained_ms;
    size_t drained_bytes; /* in that millisecond, to clients with kept input */
    struct list blocked;  /* take nothing, by their deadlines */
    struct list held;     /* by their deadlines */
    size_t held_count;
    struct list waits[CLIENT_WAIT_COUNT];
    uint64_t inflate_due_ms; /* no CLIENT_WAIT_INFLATE ends before it */
    struct heap timers;
    struct heap write_delays; /* by delay_node */
    struct list unfinished;   /* are charged, the newest last */

    /* For limit_timer.h. */
    struct list limited; /* of struct pending_request: they wait for a limit */
    uint64_t limited_tick_ms;
    size_t probed_parts;
};

void client_queues_init(struct client_queues *q);
void client_queues_done(struct client_queues *q);

/* One that has just come, for client_table_add(). Its protocol and address are
 * still to be set. */
struct client *client_new(struct shard *shard, uint64_t id, void *socket);

/* It leaves every list. It has no subscriptions and no waiting requests, and
 * is not charged. */
void client_free(struct client *c);

/* Its `rare`, which is allocated if it has none. */
struct client_rare *client_rare(struct client *c);

static inline bool client_is_ws(const struct client *c)
{
    return (c->transport & CLIENT_WEBSOCKET) != 0;
}

static inline bool client_is_duplex(const struct client *c)
{
    return (c->transport & CLIENT_DUPLEX) != 0;
}

static inline size_t client_charged(const struct client *c)
{
    return c->rare != NULL ? c->rare->charged : 0;
}

/* How much of its input waits: see struct pending_queue. */
static inline size_t client_publish_bytes(const struct client *c)
{
    return c->rare != NULL ? c->rare->queue.publish_bytes : 0;
}

static inline size_t client_request_bytes(const struct client *c)
{
    return c->rare != NULL ? c->rare->queue.request_bytes : 0;
}

static inline bool client_is_paused(const struct client *c)
{
    return c->waiting || client_request_bytes(c) >= CLIENT_PENDING_BYTES;
}

/* The path of its request, without what says the API. */
struct bytes client_path(const struct client *c);

/* A channel that it names, or with `pattern` also many, as one of its API. */
enum problem client_channel(const struct client *c,
                            struct bytes text,
                            bool pattern,
                            struct channel_name *ret);

/* What backends and other clients know it by: no other has it, anywhere. */
void client_uuid(const struct client *c, uint8_t ret[16]);
void client_uuid_of(const struct shard *shard, uint64_t id, uint8_t ret[16]);

/* Have its output go out this turn. Once is enough, more often does no harm. */
void client_send(struct client *c);

/* The same, and append to what is returned, until anything else is done with
 * the client. No deliveries may be noted for it: whoever may be delivered
 * events is answered by delivery_output(), which puts those in front. */
struct buffer *client_output(struct client *c);

/* Whether it may be sent events now: a WebSocket, an event stream, or a history
 * that is being made; none that closes or whose credential has expired. */
static inline bool client_subscribes(const struct client *c)
{
    return (c->state == CLIENT_WS_OPEN && c->refusal == PROBLEM_NONE) ||
           c->state == CLIENT_STREAM || c->state == CLIENT_HISTORY;
}

/* Whether its output may be waiting for a write delay, and not for its socket.
 */
static inline bool client_delays_writes(const struct client *c)
{
    return c->rare != NULL && c->rare->event_ms != 0 && !c->blocked;
}

/* Whether older output waits, so that a keep-alive would be of no use. */
static inline bool client_has_backlog(const struct client *c)
{
    return c->out.len > 0 && !client_delays_writes(c);
}

/* Whether it may be given a page of the log: all that it had to get is out. */
bool client_takes_page(const struct client *c);

/* Send nothing, and read no more, for CLIENT_HOLD_MS. Nothing happens when it
 * is held already, or CLIENT_HELD_MAX others are. */
void client_hold(struct client *c, struct moment now);

/* End that, and send what has gathered. The first message of one who may not be
 * here is waited for from then on. */
void client_release(struct client *c, struct moment now);

/* Its socket took less than it was given: count what waits, and start the write
 * timeout anew. */
void client_block(struct client *c, struct moment now);
void client_unblock(struct client *c);

/* For CLIENT_CHUNKED: before the output is sent, make one HTTP chunk of all
 * that follows `framed_bytes`. If the client is closing, also end the body. */
void client_chunk(struct client *c);

/* Set how much of the gauge `unsent_bytes` is this client's. */
void client_count_unsent(struct client *c, size_t bytes);

/* Queue its socket to be closed. */
void client_close_socket(struct client *c);

/* Take the next client whose socket is to be closed, or to be read again; NULL
 * if there is none. */
struct client *client_take_closing(struct client_queues *q);
struct client *client_take_reading(struct client_queues *q);

/* Take the input that waits out of the client, as a buffer for the caller to
 * free or to put back. */
struct buffer client_take_input(struct client *c);
void client_put_input(struct client *c, struct buffer in);

/* Discard the input that waits. */
void client_drop_input(struct client *c);

/* Close once all output is out, a WebSocket also after the peer's goodbye. What
 * the peer still says is read past. write_timeout_ms bounds the sending, and
 * close_timeout_ms starts after it. */
void client_finish(struct client *c);

/* The same, but close_timeout_ms starts now, so output may be cut off. */
void client_leave(struct client *c, struct moment now);

/* Close now, without a goodbye and whatever is queued. */
void client_abort(struct client *c);

/* Have it time out when that has not come in its time: see client_wait, and
 * deadline.h for what happens then. One wait at a time: another kind takes the
 * place of the last, the same kind goes on as it began. */
void client_wait_start(struct client *c,
                       enum client_wait wait,
                       struct moment now);
void client_wait_stop(struct client *c);

/* When to call its protocol's timer, on the monotonic clock; once, and in place
 * of what was said before. */
void client_timer_start(struct client *c, uint64_t due_ms);
void client_timer_stop(struct client *c);

/* Let what it sent, and could not be used yet, be used when this step ends:
 * what it asks for is never begun inside of what answers the request before
 * it. What it holds is settled then, too. */
void client_resume(struct client *c);

/* Whether client_resume() has anything to do. It is checked per delivery. */
static inline bool client_may_resume(const struct client *c)
{
    return c->in.len > 0 || c->unfinished_bytes > 0 || client_is_duplex(c);
}

/* Use and read the input of a client that had to wait, unless it is aborted. */
void client_read_on(struct client *c);

/* Have its socket read again although nothing is sent to it in this turn. */
void client_read_again(struct client *c);

/* Bytes from one that closes: of a WebSocket, only its goodbye matters. */
void client_read_past(struct client *c, struct bytes in);

/* Whether the world should read from this client's socket: not while it owes
 * us a drained buffer or waits for an answer. */
bool client_wants_read(const struct client *c);

/* Abort a WebSocket whose input has ended, once its publishes have started. */
void client_end_if_done(struct client *c);

#endif
