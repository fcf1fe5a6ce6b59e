/* SPDX-License-Identifier: Apache-2.0 */
/* A request over HTTP that has a state of its own. For as long as it lasts, its
 * client speaks a copy of its protocol, in which the request has put its own
 * functions; so an idle client has no field for any of them. */
#ifndef NODE_CLIENT_ERRAND_H
#define NODE_CLIENT_ERRAND_H

#include "base/alloc.h"
#include "src/node/client/client.h"
#include "src/node/client/protocol.h"

#include <stdlib.h>

/* The first member of such a state. */
struct errand {
    struct protocol protocol;
    const struct protocol *before;
};

/* A new state of `size` bytes, zeroed. `close` is to free what it holds and to
 * call errand_end(). */
static inline void *errand_begin(struct client *client,
                                 size_t size,
                                 void (*close)(struct client *client))
{
    struct errand *errand = alloc_zero(size);

    errand->protocol = *client->protocol;
    errand->protocol.close = close;
    errand->before = client->protocol;
    client->protocol = &errand->protocol;
    return errand;
}

static inline void *errand_of(const struct client *client)
{
    return (void *)(uintptr_t)client->protocol;
}

static inline void errand_end(struct client *client)
{
    struct errand *errand = errand_of(client);

    client_timer_stop(client);
    client->protocol = errand->before;
    free(errand);
}

#endif
