/* SPDX-License-Identifier: Apache-2.0 */
/* What `weir status` shows of the configuration: the compatibility level, the
 * state of an upgrade, undeclared namespaces that still have events, and the
 * use of each limit. */
#ifndef IO_SERVER_SERVER_STATUS_H
#define IO_SERVER_SERVER_STATUS_H

#include "src/io/server/server_common.h"

/* Add it to a form from cluster_status_copy(). Any thread. */
void server_status_show(struct server_common *c,
                        enum shard_cluster_form form,
                        struct buffer *out);

#endif
