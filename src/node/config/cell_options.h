/* SPDX-License-Identifier: Apache-2.0 */
/* The section `cell` of a node's file. A text that is not set is NULL. */
#ifndef NODE_CONFIG_CELL_OPTIONS_H
#define NODE_CONFIG_CELL_OPTIONS_H

#include "base/texts.h"

#define CELL_OPTIONS_NAME_BYTES_MAX 50
#define CELL_OPTIONS_URLS_MAX 8

struct cell_options {
    const char *name; /* NULL: there is no control topic */
    struct texts urls;
    const char *engine;
    const char *topic;
    const char *secret;      /* as `weir key secret` prints it */
    const char *secret_file; /* read into `secret` */
    bool catalog;
};

/* A deep copy without `secret_file`, and the end of one. */
struct cell_options cell_options_copy(const struct cell_options *o);
void cell_options_done(struct cell_options *o);

#endif
