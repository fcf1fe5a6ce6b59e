/* SPDX-License-Identifier: Apache-2.0 */
/* The answer to a request that has changed the registry. */
#ifndef NODE_HTTP_HTTP_KEPT_H
#define NODE_HTTP_HTTP_KEPT_H

#include "base/bytes.h"
#include "base/moment.h"

struct client;

/* Answer with `json`, which is copied, once the change is on this node's disk.
 */
void http_kept_answer(struct client *client,
                      struct moment now,
                      struct bytes json);

#endif
