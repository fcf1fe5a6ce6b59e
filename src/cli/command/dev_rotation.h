/* SPDX-License-Identifier: Apache-2.0 */
/* Replaces the certificate authority of a development node, but only in a start
 * that succeeds. Browsers and programs trust the old one, and another node may
 * be running with it.
 *
 * The new files are staged beside the old ones, and the node loads the staged
 * certificate. A child process renames them once the node is ready, or removes
 * them if it never is: by then the node's sandbox forbids it to write there. */
#ifndef CLI_COMMAND_DEV_ROTATION_H
#define CLI_COMMAND_DEV_ROTATION_H

#include "src/cli/command/dev.h"
#include "src/io/server/server.h"

#include <sys/types.h>

/* Zeroed, no rotation is under way. */
struct dev_rotation {
    const struct dev *dev;
    struct dev staged;
    struct server_tls tls; /* the node's, with the staged files until ready */
    pid_t child;
    int socket; /* to the child */
};

/* Does nothing unless `dev->ca_outgrown`. Otherwise it stages the files and
 * points `options->tls` at them. Call it while the process has one thread;
 * `dev` stays borrowed. Any error with a sentence. */
int dev_rotation_begin(struct dev_rotation *r,
                       const struct dev *dev,
                       struct server_options *options,
                       struct why *why);

/* The node is ready: install the files and log what the user must do. */
void dev_rotation_commit(struct dev_rotation *r);

/* Discards the files unless they were installed, and waits for the child. */
void dev_rotation_end(struct dev_rotation *r);

#endif
