/* SPDX-License-Identifier: Apache-2.0 */
/* Many requests of a command, several at a time, over keep-alive connections.
 * A request is sent again after status 429, and when a connection that has been
 * used closes, so each must be safe to repeat. */
#ifndef CLI_CLIENT_ENDPOINT_SERIES_H
#define CLI_CLIENT_ENDPOINT_SERIES_H

#include "base/buffer.h"
#include "src/cli/client/endpoint.h"

#define ENDPOINT_SERIES_PATH_BYTES 8192

struct endpoint_series {
    const char *method;
    size_t count;
    size_t connections_max;
    uint64_t timeout_ms; /* of each request */
    void *context;

    /* Append the path of request `index`, and return its body. */
    struct bytes (*prepare)(void *context, size_t index, struct buffer *path);

    /* With status 200, `text` is the body, and otherwise a sentence. Status 0:
     * there was no response. After false, no more requests begin. */
    bool (*finish)(void *context, size_t index, int status, struct bytes text);
};

/* Returns when every request that began has finished. */
void endpoint_series_run(const struct endpoint *endpoint,
                         const struct endpoint_series *series);

#endif
