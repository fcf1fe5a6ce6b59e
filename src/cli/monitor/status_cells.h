/* SPDX-License-Identifier: Apache-2.0 */
/* `weir status --cells`. */
#ifndef CLI_MONITOR_STATUS_CELLS_H
#define CLI_MONITOR_STATUS_CELLS_H

#include "src/cli/args/options.h"

/* Returns the exit status. */
int status_cells_run(const struct options *o);

#endif
