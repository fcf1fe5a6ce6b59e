/* SPDX-License-Identifier: Apache-2.0 */
/* `weir serve`: the settings of a node handed to it, and its ready line. */
#include "src/cli/command/serve.h"

#include "src/cli/args/commands.h"
#include "src/cli/command/dev_rotation.h"
#include "src/cli/command/serve_cluster.h"
#include "src/cli/command/serve_server.h"
#include "src/config/load/settings_doubts.h"
#include "src/io/os/logger.h"
#include "src/io/os/signals.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const struct options_entry entries[] = {
    {"dev",
     "DIR",
     "Run a development node with all data in DIR, which is created if "
     "missing. It accepts every namespace, serves a console at /console, and "
     "creates an API key with all permissions (DIR/dev/api-key), an AWS access "
     "key (DIR/dev/aws-credentials) and a CA (DIR/dev/ca.pem). Add --config "
     "for other settings.",
     false},
    {"listen",
     "HOST:PORT",
     "With --dev: HTTP address (default: 127.0.0.1:8080).",
     false},
    {"tls-listen",
     "HOST:PORT",
     "With --dev: HTTPS address (default: " SERVE_OPTIONS_TLS_LISTEN ").",
     false},
    {"admin-listen",
     "HOST:PORT",
     "Control plane address; same as the setting admin.listen.",
     false},
    {"replay",
     "DURATION",
     "With --dev: how much history to replay to clients that do not use "
     "cursors, such as aws-amplify (default: " SERVE_OPTIONS_REPLAY
     "; 0 disables it).",
     false},
    {"fixed-namespaces",
     NULL,
     "With --dev: serve only \"default\" and the configured namespaces.",
     false},
    {"cluster-listen",
     "HOST:PORT",
     "With --dev: address for traffic between cluster nodes.",
     false},
    {"join",
     "HOST:PORT,...",
     "With --dev: addresses of existing cluster nodes to join.",
     false},
    {"cluster-secret-file",
     "FILE",
     "With --dev: file with the cluster secret from 'weir key secret'.",
     false},
    {"config",
     "FILE",
     "Read the configuration from FILE; see weir.conf(5).",
     false},
    {"set",
     "NAME=VALUE",
     "Override a setting of the configuration file. Separate list items with "
     "commas. May be repeated.",
     true},
    {"check",
     NULL,
     "With --config: validate the configuration and the files it refers to, "
     "then exit.",
     false},
    {"list-settings",
     NULL,
     "List all settings with their defaults and allowed values, and exit.",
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
    .summary = "Run a node until SIGTERM or SIGINT. When the node accepts "
               "connections, it prints 'weir ready' and its URLs on standard "
               "output. SIGHUP or 'weir reload' reloads the configuration and "
               "the TLS certificate.",
    .entries = entries,
    .entry_count = sizeof(entries) / sizeof(entries[0]),
    .run = run,
};

/* The one line on standard output, for people and for scripts that wait. Who
 * tries weir at a terminal is told more. */
static void say_ready(void *context,
                      const struct serve_options *o,
                      const struct address at[SERVER_PORTS])
{
    char urls[SERVER_PORTS][ADDRESS_URL_BYTES_MAX];

    (void)context;
    printf("weir ready");
    for (enum server_port port = 0; port < SERVER_PORTS; port++) {
        if (serve_options_url(o, at, port, urls[port])) {
            printf(" %s%s", port == SERVER_ADMIN ? "admin=" : "", urls[port]);
        }
    }
    printf("\n");
    if (o->is_dev && isatty(STDOUT_FILENO)) {
        dev_greet(&o->dev,
                  urls[SERVER_PLAIN],
                  urls[SERVER_TLS],
                  settings_namespace(&o->settings, bytes_text("default"))
                      ->rules.replay_ms);
    }
}

/* A node that runs. */
struct serve {
    struct serve_options options;
    const struct serve_herald *herald;
    struct serve_reload reload;
    struct dev_rotation rotation;
};

static void on_ready(const struct address at[SERVER_PORTS], void *context)
{
    struct serve *s = context;

    dev_rotation_commit(&s->rotation);
    plane_ready(&s->reload.plane, at);
    s->herald->ready(s->herald->context, &s->options, at);
    (void)fflush(stdout);
}

static const struct server_options *on_reload(void *context,
                                              enum server_reload cause,
                                              struct buffer *ret_restart,
                                              struct why *why)
{
    return serve_server_reload(
        &((struct serve *)context)->reload, cause, ret_restart, why);
}

static int serve(struct serve *s,
                 const struct server_cluster *cluster,
                 struct why *why)
{
    struct serve_options *o = &s->options;
    struct serve_server server;
    int rc = serve_server_make(
        options_value(o->command_line, "config"), &o->settings, &server, why);

    settings_doubts_tell(&o->settings, o->is_dev, serve_server_doubt);
    s->reload = (struct serve_reload){.options = o, .cluster = cluster};
    plane_init(&s->reload.plane,
               (struct plane_source){&o->settings, &server.declared});
    server.options.loop.shard.console = o->is_dev;
    server.options.loop.shard.shared_host =
        o->is_dev ? dev_shared_host(&o->dev, o->settings.tls.listen.host)
                  : NULL;
    server.options.cluster = cluster;
    server.options.plane = plane_view(&s->reload.plane);
    server.options.on_ready = on_ready;
    server.options.on_reload = on_reload;
    server.options.context = s;
    if (rc == 0) {
        rc = dev_rotation_begin(&s->rotation, &o->dev, &server.options, why);
    }
    if (rc == 0) {
        rc = server_run(&server.options, why);
    }
    dev_rotation_end(&s->rotation);
    serve_server_reload_done(&s->reload);
    serve_server_done(&server);
    return rc;
}

static int serve_clustered(struct serve *s, struct why *why)
{
    struct serve_cluster cluster;
    int rc;

    if (!serve_cluster_wanted(&s->options.settings)) {
        return serve(s, NULL, why);
    }
    rc = serve_cluster_read(&s->options.settings, &cluster, why);
    if (rc == 0) {
        rc = serve(s, &cluster.server, why);
    }
    serve_cluster_done(&cluster);
    return rc;
}

int serve_run(const struct options *o, const struct serve_herald *herald)
{
    struct serve s = {.herald = herald};
    struct why why;
    int status;

    signals_defer();
    if (sodium_init() < 0) {
        why_set(&why, RC_IO, "cannot get random numbers from the system");
        return options_fail(o, &why);
    }
    if (!serve_options_read(o, &s.options, &status)) {
        return status;
    }
    logger_init(STDERR_FILENO, s.options.settings.log_level);
    if (serve_clustered(&s, &why) != 0) {
        status = options_fail(o, &why);
    }
    serve_options_done(&s.options);
    return status;
}

static int run(const struct options *o)
{
    return serve_run(o, &(struct serve_herald){say_ready, NULL});
}
