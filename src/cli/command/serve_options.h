/* SPDX-License-Identifier: Apache-2.0 */
/* `weir serve`'s command line, turned into the settings of the node that is to
 * run: from a configuration file, or for development. */
#ifndef CLI_COMMAND_SERVE_OPTIONS_H
#define CLI_COMMAND_SERVE_OPTIONS_H

#include "src/cli/args/options.h"
#include "src/cli/command/dev.h"
#include "src/config/settings/settings.h"

#define SERVE_OPTIONS_TLS_LISTEN "127.0.0.1:8443" /* with --dev */
#define SERVE_OPTIONS_REPLAY "60s"

struct serve_options {
    const struct options *command_line;
    struct settings settings;
    bool is_dev;
    struct dev dev; /* where its files are, when is_dev */
};

/* True: serve with `ret`, then call settings_done() on its settings. False: end
 * with `ret_status`; what there is to say has been said (--check,
 * --sample-config, or a complaint on standard error). */
bool serve_options_read(const struct options *o,
                        struct serve_options *ret,
                        int *ret_status);

/* Read the configuration file again, and what --set says, as settings of their
 * own. Any error, with a sentence; settings_done() is to follow either way. */
int serve_options_read_again(const struct serve_options *o,
                             struct settings *ret,
                             struct why *why);

/* The URL of a port; false: there is none of that kind. */
bool serve_options_url(const struct serve_options *o,
                       const struct address at[SERVER_PORTS],
                       enum server_port port,
                       char ret[ADDRESS_URL_BYTES_MAX]);

/* The files that a reload reads: `config`, unless it is NULL, and those that
 * the settings name. Handlers and providers must have been made. The caller
 * frees the list with texts_done(). */
struct texts serve_options_files(const char *config, const struct settings *s);

/* Enough for all issuers that settings can name. */
#define SERVE_OPTIONS_ISSUERS_BYTES_MAX 8192

/* Append the public key of each issuer that the settings name, reading the
 * files of those that are in files. Any error, with a sentence. */
int serve_options_issuers(const struct settings *s,
                          struct buffer *ret,
                          struct why *why);

#endif
