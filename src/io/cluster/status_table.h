/* SPDX-License-Identifier: Apache-2.0 */
/* The table of members, for /cluster.txt and `weir status`. A `member` is an
 * item of "members" in GET /cluster. Scripts read
 * the columns by position, so their order and widths are fixed. */
#ifndef IO_CLUSTER_STATUS_TABLE_H
#define IO_CLUSTER_STATUS_TABLE_H

#include "base/buffer.h"

/* Each appends one line, without its end. */
void status_table_heading(struct buffer *out);
void status_table_row(struct bytes member, struct buffer *out);

/* The JSON value that a table shows for the field `name`. It is "-" if the
 * field does not apply to the member, and "?" if it applies but is unknown. */
struct bytes status_table_value(struct bytes member, const char *name);

#endif
