/* SPDX-License-Identifier: Apache-2.0 */
/* `weir sink show`: a sink's status and definition, its oldest parked events,
 * and its latest attempts on every node. */
#ifndef CLI_SINK_SINK_SHOW_H
#define CLI_SINK_SINK_SHOW_H

struct options;

/* Returns the exit status. */
int sink_show_run(const struct options *o);

#endif
