/* SPDX-License-Identifier: Apache-2.0 */
/* `weir serve`: the settings of a node handed to it, and its ready line. */
#include "src/args/commands.h"

#include "src/command/serve_cluster.h"
#include "src/command/serve_server.h"
#include "src/io/os/logger.h"
#include "src/settings/settings_doubts.h"
#include "src/settings/settings_print.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const struct options_entry entries[] = {
    {"dev",
     "DIR",
     "Run for development with all data in DIR, which is made when absent: an "
     "API key with every right in DIR/dev/api-key, an access key in "
     "DIR/dev/aws-credentials, a CA in DIR/dev/ca.pem, "
     "every namespace, a console at /console. With --config as well, the file "
     "says the rest.",
     false},
    {"listen",
     "HOST:PORT",
     "With --dev: where to listen for HTTP; 127.0.0.1:8080 when not given.",
     false},
    {"tls-listen",
     "HOST:PORT",
     "With --dev: where to listen for HTTPS; " SERVE_OPTIONS_TLS_LISTEN
     " when not given.",
     false},
    {"replay",
     "DURATION",
     "With --dev: how far back clients begin that know no cursors, such as "
     "aws-amplify, so that they get what they missed; " SERVE_OPTIONS_REPLAY
     " when not given, 0 for none.",
     false},
    {"cluster-listen",
     "HOST:PORT",
     "With --dev: where to listen for the cluster's other nodes.",
     false},
    {"join",
     "HOST:PORT,...",
     "With --dev: nodes of the cluster to find the others by.",
     false},
    {"cluster-secret-file",
     "FILE",
     "With --dev: the cluster's secret, as 'weir key secret' prints it.",
     false},
    {"config", "FILE", "Run as the file says, see weir.conf(5).", false},
    {"set",
     "NAME=VALUE",
     "Set what the configuration file would, and wins over it; commas separate "
     "the items of a list. May be given more than once.",
     true},
    {"check",
     NULL,
     "With --config: only check the file and those that it names.",
     false},
    {"sample-config",
     NULL,
     "Print a configuration file with every setting and exit.",
     false},
};

static int run(const struct options *o);

const struct command serve_command = {
    .name = "weir serve",
    .brief = "Run a node.",
    .operands = "",
    .summary = "Run a node until SIGTERM or SIGINT. Once it accepts "
               "connections it prints 'weir ready' and its URLs on standard "
               "output. SIGHUP makes it read its configuration and its "
               "certificate again.",
    .entries = entries,
    .entry_count = sizeof(entries) / sizeof(entries[0]),
    .print_more = settings_print_help,
    .run = run,
};

/* The one line on standard output, for people and for scripts that wait. Who
 * tries weir at a terminal is told more. */
static void ready(const struct address *listen,
                  const struct address *tls_listen,
                  void *context)
{
    const struct serve_reload *reload = context;
    const struct serve_options *o = reload->options;
    char url[ADDRESS_URL_BYTES_MAX];
    char tls_url[ADDRESS_URL_BYTES_MAX];

    address_url(listen, "http", url);
    printf("weir ready %s", url);
    if (tls_listen != NULL) {
        address_url(tls_listen, "https", tls_url);
        printf(" %s", tls_url);
    }
    printf("\n");
    if (o->is_dev && isatty(STDOUT_FILENO)) {
        dev_greet(&o->dev,
                  url,
                  tls_url,
                  settings_namespace(&o->settings, bytes_text("default"))
                      ->rules.replay_ms);
    }
    (void)fflush(stdout);
}

static const struct server_options *on_reload(void *context)
{
    return serve_server_reload(context);
}

static int serve(struct serve_options *o,
                 const struct server_cluster *cluster,
                 struct why *why)
{
    struct serve_reload reload = {.options = o, .cluster = cluster};
    struct serve_server server;
    const char *config =
        o->is_dev ? NULL : options_value(o->command_line, "config");
    int rc = serve_server_make(config, &o->settings, &server, why);

    server.options.loop.shard.console = o->is_dev;
    server.options.cluster = cluster;
    server.options.on_ready = ready;
    server.options.on_reload = o->is_dev ? NULL : on_reload;
    server.options.context = &reload;
    if (rc == 0) {
        rc = server_run(&server.options, why);
    }
    serve_server_reload_done(&reload);
    serve_server_done(&server);
    return rc;
}

static int serve_clustered(struct serve_options *o, struct why *why)
{
    struct serve_cluster cluster;
    int rc;

    if (!serve_cluster_wanted(&o->settings)) {
        return serve(o, NULL, why);
    }
    rc = serve_cluster_read(&o->settings, &cluster, why);
    if (rc == 0) {
        rc = serve(o, &cluster.server, why);
    }
    serve_cluster_done(&cluster);
    return rc;
}

static int run(const struct options *o)
{
    struct serve_options serve;
    struct why why;
    int status;

    if (sodium_init() < 0) {
        why_set(&why, RC_IO, "the system gives no random numbers");
        return options_fail(o, &why);
    }
    if (!serve_options_read(o, &serve, &status)) {
        return status;
    }
    logger_init(STDERR_FILENO, serve.settings.log_level);
    settings_doubts_tell(&serve.settings, serve_server_doubt);
    if (serve_clustered(&serve, &why) != 0) {
        status = options_fail(o, &why);
    }
    serve_options_done(&serve);
    return status;
}
