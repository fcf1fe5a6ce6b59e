/* SPDX-License-Identifier: Apache-2.0 */
/* What the commands of the control plane have in common: whom they ask. */
#ifndef CLI_APPLY_ADMIN_H
#define CLI_APPLY_ADMIN_H

#include "base/buffer.h"
#include "src/cli/args/environment.h"
#include "src/cli/args/options.h"
#include "src/cli/client/endpoint.h"

/* For their tables of options. */
#define ADMIN_OPTIONS                                                \
    {"url",                                                          \
     "URL",                                                          \
     "URL of a node's admin.listen (default: " ENVIRONMENT_ADMIN_URL \
     ", then WEIR_URL).",                                            \
     false},                                                         \
        ENDPOINT_OPTIONS

/* As endpoint_ask(). */
int admin_ask(const struct options *o,
              const char *path,
              struct bytes body,
              struct buffer *ret);

#endif
