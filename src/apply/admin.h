/* SPDX-License-Identifier: Apache-2.0 */
/* What the commands of the control plane have in common: whom they ask. */
#ifndef APPLY_ADMIN_H
#define APPLY_ADMIN_H

#include "base/buffer.h"
#include "src/args/environment.h"
#include "src/args/options.h"
#include "src/endpoint/endpoint.h"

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
