/* SPDX-License-Identifier: Apache-2.0 */
/* A node's settings as its server is handed them: bounds that go together made
 * one, the files of issuers read. */
#ifndef CLI_COMMAND_SERVE_SERVER_H
#define CLI_COMMAND_SERVE_SERVER_H

#include "base/texts.h"
#include "src/cli/command/serve_options.h"
#include "src/config/control_plane/plane.h"

struct serve_server {
    struct server_options options; /* points to what stands below */
    struct catalog declared;       /* the resources of the file */
    struct texts files;
    struct buffer issuers;
};

/* `config`, the file that the settings are from or NULL, and `s` are borrowed.
 * The cluster, the callbacks and all that is for development only are the
 * caller's to add. Any error, with a sentence; serve_server_done() is to follow
 * either way. */
int serve_server_make(const char *config,
                      struct settings *s,
                      struct serve_server *ret,
                      struct why *why);
void serve_server_done(struct serve_server *s);

/* The configuration of a node that runs, read again: in force as a whole or not
 * at all, and in either case a line in the log. */
struct serve_reload {
    const struct serve_options *options; /* that the node was started with */
    const struct server_cluster *cluster;
    struct plane plane;
    struct serve_reloaded *last; /* in force; NULL: what it started with */
};

/* As `on_reload` of struct server_options: the settings that need a restart are
 * as they were. */
const struct server_options *serve_server_reload(struct serve_reload *r,
                                                 enum server_reload cause,
                                                 struct buffer *ret_restart,
                                                 struct why *why);

/* Log a doubt, see settings_doubts_tell(). */
void serve_server_doubt(const char *setting, const char *reason);

/* After the server's end. */
void serve_server_reload_done(struct serve_reload *r);

#endif
