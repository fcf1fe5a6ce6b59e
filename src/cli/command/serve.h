/* SPDX-License-Identifier: Apache-2.0 */
/* `weir serve`, for who runs a node under another name. */
#ifndef CLI_COMMAND_SERVE_H
#define CLI_COMMAND_SERVE_H

#include "src/cli/args/options.h"
#include "src/cli/command/serve_options.h"
#include "src/io/server/server.h"

/* Says on standard output that the node is there. */
typedef void serve_herald(void *context,
                          const struct serve_options *o,
                          const struct address at[SERVER_PORTS]);

/* `o` has the options of serve_command. Returns the status to exit with. */
int serve_run(const struct options *o, serve_herald *herald, void *context);

#endif
