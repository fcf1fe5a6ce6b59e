/* SPDX-License-Identifier: Apache-2.0 */
/* One request of a command to a node, waited for. */
#ifndef ENDPOINT_ENDPOINT_ASK_H
#define ENDPOINT_ENDPOINT_ASK_H

#include "base/buffer.h"
#include "src/args/commands.h"
#include "src/args/options.h"
#include "src/endpoint/endpoint.h"

/* GET, or with a body POST. With an answer of 200 its body is in `ret`, a new
 * buffer that is the caller's either way, and 0 is returned; else it has been
 * said what went wrong, and the status to exit with is. */
int endpoint_ask(const struct options *o,
                 const char *url,
                 const char *path,
                 struct bytes body,
                 struct buffer *ret);

/* The same where the key is not that of the options. */
int endpoint_ask_as(const struct command *command,
                    const struct endpoint_arguments *arguments,
                    const char *path,
                    struct bytes body,
                    struct buffer *ret);

#endif
