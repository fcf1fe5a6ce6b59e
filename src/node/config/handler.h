/* SPDX-License-Identifier: Apache-2.0 */
/* All that a namespace's handlers are, as one value, wherever it was set. Like
 * a backend it does not change, and is shared by count. */
#ifndef NODE_CONFIG_HANDLER_H
#define NODE_CONFIG_HANDLER_H

#include "base/bytes.h"
#include "proto/appsync/channel_name.h"
#include "src/node/common/backend.h"
#include "src/node/common/intake.h"

#include <stdatomic.h>

enum handler_operation {
    HANDLER_PUBLISH,
    HANDLER_SUBSCRIBE,
    HANDLER_OPERATIONS,
};

enum handler_kind {
    HANDLER_NONE,
    HANDLER_DIRECT,   /* the backend is given the invocation */
    HANDLER_FUNCTION, /* code is */
    HANDLER_SOURCE,   /* code is, before and behind what it asks for */
};

enum handler_invoke {
    HANDLER_REQUEST_RESPONSE,
    HANDLER_EVENT, /* nobody waits for the answer */
};

/* What becomes of an operation whose handler gives no verdict. */
enum handler_fail {
    HANDLER_CLOSED,
    HANDLER_OPEN,
};

struct handler_hook {
    enum handler_kind kind;
    enum handler_invoke invoke;
    enum handler_fail fail;
    bool hides_error;        /* the client does not get the text of `error` */
    struct backend *backend; /* owned; NULL: there is no URL */
    struct channel_name bus; /* where PutEvents goes; len 0: nowhere */
};

struct handler {
    atomic_uint refs;
    char name[CHANNEL_NAME_NAMESPACE_BYTES_MAX + 1]; /* the namespace's */
    struct backend *code; /* owned; NULL: there is none */
    struct handler_hook hooks[HANDLER_OPERATIONS];
    /* What waits for them has a bound of its own, so that a slow backend takes
     * no room from other namespaces. */
    struct intake waiting;
};

/* With one reference and no hooks, to be filled in before it is shared. */
struct handler *handler_new(struct bytes name, size_t waiting_bytes_max);

/* Both accept NULL. */
struct handler *handler_ref(struct handler *h);
void handler_unref(struct handler *h);

/* Whether there is a hook for the operation; accepts NULL. */
bool handler_has(const struct handler *h, enum handler_operation operation);

/* The file name in messages about code that is in no file. */
#define HANDLER_CODE_FILE "code"

/* The text of a WORKER_FRAME_USE for `code`, for free(). */
char *handler_code_use(const char *name,
                       const char *file,
                       struct bytes code,
                       bool any_syntax);

#endif
