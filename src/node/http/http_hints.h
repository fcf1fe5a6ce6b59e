/* SPDX-License-Identifier: Apache-2.0 */
/* Reports a mistake in a request that earlier releases accepted. */
#ifndef NODE_HTTP_HTTP_HINTS_H
#define NODE_HTTP_HTTP_HINTS_H

#include "src/node/client/client.h"

/* Append Weir-Ignored for the parts of the request that had no effect. */
void http_hints_ignored(const struct client *c, struct buffer *out);

#endif
