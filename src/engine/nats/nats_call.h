/* SPDX-License-Identifier: Apache-2.0 */
/* Requests to JetStream that do not block, and their responses. libnats' own
 * JetStream functions wait for one response at a time, so one stream without a
 * leader would delay all others.
 *
 * A call receives responses until its owner ends it. If its time runs out or
 * there is no connection, it is ended and receives a `silent` response. A
 * handler never runs inside the function that begins the call. */
#ifndef ENGINE_NATS_NATS_CALL_H
#define ENGINE_NATS_NATS_CALL_H

#include "base/container/map.h"
#include "src/engine/nats/nats_link.h"

#define NATS_CALL_SUBJECT_BYTES 640
#define NATS_CALL_WAIT_MS 4000
#define NATS_CALL_NO_RESPONDERS 503

struct nats_call_response {
    bool failed;       /* one of the next three is set */
    bool silent;       /* the server may have acted on the request */
    uint64_t status;   /* of a status message, such as 408 */
    uint64_t error;    /* the HTTP-like code of a JSON error */
    uint64_t code;     /* that error's jsErrCode, or 0 */
    const char *text;  /* explains a failure */
    struct bytes body; /* JSON */
};

struct nats_call;
typedef void nats_call_handler(struct nats_call *call,
                               const struct nats_call_response *response);

/* Zeroed, it is ended. */
struct nats_call {
    struct map_node node;
    struct list link;
    nats_call_handler *handler; /* NULL: it is ended */
    uint64_t token;
    uint64_t due_ms;
};

/* Connects. Returns a descriptor that is readable when there is input for
 * nats_call_receive(). */
int nats_call_start(const struct nats_options *options);

/* Runs the handlers of responses. `on_record` takes over each message that has
 * a reply subject. True: the connection's state has changed. */
bool nats_call_receive(void (*on_record)(natsMsg *message));

/* Advances the clock, and runs the handlers of calls whose time is over. */
void nats_call_tick(void);

/* A clock that stands still while the node blocks this thread, because
 * responses wait unread during that time. */
uint64_t nats_call_now_ms(void);

/* The likely reason that a request has no response. */
const char *nats_call_silence(void);

const struct nats_link_state *nats_call_link(void);
void nats_call_flush(void);

/* Ends the call first, if necessary. */
void nats_call_begin(struct nats_call *call,
                     nats_call_handler *handler,
                     uint64_t wait_ms);
void nats_call_postpone(struct nats_call *call, uint64_t wait_ms);
void nats_call_end(struct nats_call *call);

/* The subject for responses. With NULL, they are ignored. */
void nats_call_reply(const struct nats_call *call,
                     char ret[NATS_CALL_SUBJECT_BYTES]);

/* Sends a request to the API subject that ends as `format` says. */
void nats_call_api(const struct nats_call *call,
                   const char *body,
                   const char *format,
                   ...) __attribute__((format(printf, 3, 4)));

#endif
