/* SPDX-License-Identifier: Apache-2.0 */
/* The operations of AppSync's control plane for Event APIs, as its REST-JSON
 * has them (AppSync API Reference): APIs, channel namespaces, API keys, data
 * sources, and tags. */
#ifndef CONFIG_CATALOG_OPERATION_H
#define CONFIG_CATALOG_OPERATION_H

#include "src/config/catalog/change.h"

struct operation_request {
    const char *method;
    struct bytes path; /* as it was sent, as the next */
    struct bytes query;
    struct bytes body;
};

/* Do it to the change's catalog, finish that, and append the answer. */
bool operation_run(struct change *c,
                   const struct operation_request *request,
                   struct buffer *out);

#endif
