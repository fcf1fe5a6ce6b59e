/* SPDX-License-Identifier: Apache-2.0 */
/* The table of `weir status --short`. Scripts parse it, so its columns are
 * fixed: node, state, for, link, lag, behind, address, urls. */
#ifndef CLI_CLIENT_STATUS_SHORT_H
#define CLI_CLIENT_STATUS_SHORT_H

#include "base/buffer.h"

/* Append a heading and a line for each member in the body of GET /cluster.
 * False: the body is malformed, or the table does not fit into `out`. */
bool status_short_table(struct bytes body, struct buffer *out);

#endif
