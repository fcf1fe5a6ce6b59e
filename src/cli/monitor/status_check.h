/* SPDX-License-Identifier: Apache-2.0 */
/* `weir status --check`: the verdict of GET /cluster/stats as an exit status.
 * For a node that lacks the route, the command judges that node's own view by
 * the same rules. */
#ifndef CLI_MONITOR_STATUS_CHECK_H
#define CLI_MONITOR_STATUS_CHECK_H

#include "src/cli/args/options.h"

/* Returns the exit status. */
int status_check_run(const struct options *o);

#endif
