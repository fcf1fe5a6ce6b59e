/* SPDX-License-Identifier: Apache-2.0 */
/* `weir serve`: the settings of a node handed to it, and its ready line. */
#include "src/cli/command/serve.h"

#include "base/alloc.h"
#include "proto/peer/cluster_secret.h"
#include "src/cli/args/commands.h"
#include "src/cli/command/serve_cluster.h"
#include "src/config/control_plane/plane.h"
#include "src/config/load/settings_doubts.h"
#include "src/config/load/settings_load.h"
#include "src/io/os/logger.h"
#include "src/io/os/signals.h"
#include "src/io/server/data_dir.h"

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
     "warn of events that it would expire, then exit.",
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
    .brief = "Run a node, from a configuration file or with --dev.",
    .operands = "",
    .summary = "Run a node until SIGTERM or SIGINT. When the node accepts "
               "connections, it prints 'weir ready' and its URLs on standard "
               "output. SIGHUP or 'weir reload' reloads the configuration and "
               "the TLS certificate.",
    COMMAND_OPTIONS(entries),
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
    for (enum server_port port = 0; port <= SERVER_ADMIN; port++) {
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

/* Settings in the form that the server takes. */
struct serve_server {
    struct server_options options; /* points to what stands below */
    struct catalog declared;       /* the resources of the file */
    struct texts files;
    struct buffer issuers;
};

struct serve_reloaded {
    struct settings settings;
    struct serve_server server;
};

/* A node that runs. */
struct serve {
    struct serve_options options; /* that it was started with */
    struct serve_cluster cluster; /* zeroed on a single node */
    serve_herald *herald;
    void *context;
    struct plane plane;
    struct serve_reloaded *last; /* in force; NULL: what it started with */
};

/* `config`, the file that the settings are from or NULL, and `s` are borrowed.
 * Call server_done() also after an error. */
static int make_server(const char *config,
                       struct settings *s,
                       struct serve_server *ret,
                       struct why *why)
{
    struct server_options *options = &ret->options;
    int rc;

    *ret = (struct serve_server){.options = s->server};
    rc = settings_load(s, &ret->declared, why);
    ret->files = serve_options_files(config, s);
    options->named_files = ret->files;
    if (s->aws.credentials != NULL) {
        options->aws_token_file = s->aws.credentials->provider.token_file;
    }
    options->cell = s->server.cell; /* with the secret of its file */
    options->engines = s->engines;
    options->engine_count = s->engine_count;
    options->tls = s->tls.listen.host[0] != '\0' ? &s->tls : NULL;
    options->files =
        s->watch_files ? (const char *const *)ret->files.items : NULL;
    buffer_init(&ret->issuers, SERVE_OPTIONS_ISSUERS_BYTES_MAX);
    if (rc == 0) {
        rc = serve_options_issuers(s, &ret->issuers, why);
    }
    options->issuers = buffer_view(&ret->issuers);
    return rc;
}

static void server_done(struct serve_server *s)
{
    catalog_done(&s->declared);
    texts_done(&s->files);
    buffer_done(&s->issuers);
}

static void on_ready(const struct address at[SERVER_PORTS], void *context)
{
    struct serve *s = context;

    plane_ready(&s->plane, at);
    s->herald(s->context, &s->options, at);
    (void)fflush(stdout);
}

static void free_reloaded(struct serve_reloaded *r)
{
    if (r != NULL) {
        server_done(&r->server);
        settings_done(&r->settings);
        free(r);
    }
}

/* A secret takes a restart of all nodes: note when there is another. */
static int look_at_cluster(const struct serve *r,
                           const struct settings *s,
                           struct buffer *names,
                           struct why *why)
{
    struct serve_cluster cluster;
    int rc;

    if (r->cluster.secret == NULL) {
        return 0;
    }
    rc = serve_cluster_read(s, &cluster, why);
    if (rc == 0 && sodium_memcmp(cluster.secret,
                                 r->cluster.secret,
                                 CLUSTER_SECRET_BYTES) != 0) {
        buffer_text(names, "cluster.secret_file ");
    }
    serve_cluster_done(&cluster);
    return rc;
}

static size_t issuer_count(const struct settings *s)
{
    return s->issuers.count + s->issuer_files.count;
}

/* A file that was cut short on a full disk, say, would withdraw all issuers for
 * the whole cluster. */
static int check_issuers(const struct serve *r,
                         const struct settings *next,
                         struct why *why)
{
    const struct settings *now =
        r->last != NULL ? &r->last->settings : &r->options.settings;

    return issuer_count(next) > 0 || issuer_count(now) == 0
               ? 0
               : why_set(why,
                         RC_MALFORMED,
                         "the configuration no longer lists any issuer; "
                         "removing the last one requires a restart");
}

static int read_all(struct serve *r,
                    const char *file,
                    struct serve_reloaded *ret,
                    struct buffer *names,
                    struct why *why)
{
    int rc = serve_options_read_again(&r->options, &ret->settings, why);

    if (rc == 0) {
        rc = check_issuers(r, &ret->settings, why);
    }
    if (rc == 0) {
        settings_keep(&ret->settings, &r->options.settings, names);
        rc = look_at_cluster(r, &ret->settings, names, why);
    }
    if (rc == 0) {
        rc = make_server(file, &ret->settings, &ret->server, why);
    }
    return rc;
}

static void log_doubt(const char *setting, const char *reason)
{
    logger_line(
        LOGGER_CONFIG_DOUBTFUL, "setting=%s reason=\"%s\"", setting, reason);
}

/* The new configuration takes effect as a whole or not at all. */
static const struct server_options *on_reload(void *context,
                                              enum server_reload cause,
                                              struct buffer *ret_restart,
                                              struct why *why)
{
    struct serve *r = context;
    struct serve_reloaded *next = alloc_zero(sizeof(*next));
    const char *file = options_value(r->options.command_line, "config");

    if (read_all(r, file, next, ret_restart, why) != 0 ||
        plane_take_file(
            &r->plane,
            (struct plane_source){&next->settings, &next->server.declared},
            cause,
            why) != 0) {
        logger_line(LOGGER_CONFIG_REFUSED,
                    "reason=\"%s\" action=\"the previous configuration stays "
                    "in effect\"",
                    why->text);
        free_reloaded(next);
        return NULL;
    }
    logger_init(STDERR_FILENO, next->settings.log_level);
    logger_use(next->settings.log_format);
    logger_line(
        LOGGER_CONFIG_RELOADED, "file=\"%s\"", file != NULL ? file : "");
    if (ret_restart->len > 0) {
        logger_line(LOGGER_CONFIG_RESTART,
                    "settings=\"%.*s\"",
                    (int)ret_restart->len - 1,
                    (const char *)ret_restart->data);
    }
    settings_doubts_tell(&next->settings, r->options.is_dev, log_doubt);
    free_reloaded(r->last);
    r->last = next;
    return &next->server.options;
}

static int serve(struct serve *s, struct why *why)
{
    struct serve_options *o = &s->options;
    struct serve_server server;
    int rc = make_server(
        options_value(o->command_line, "config"), &o->settings, &server, why);

    settings_doubts_tell(&o->settings, o->is_dev, log_doubt);
    settings_doubts_cluster(&o->settings, log_doubt);
    plane_init(&s->plane,
               (struct plane_source){&o->settings, &server.declared});
    server.options.loop.shard.development = o->is_dev;
    server.options.loop.shard.shared_host =
        o->is_dev ? dev_shared_host(&o->dev, o->settings.tls.listen.host)
                  : NULL;
    server.options.cluster =
        s->cluster.secret != NULL ? &s->cluster.server : NULL;
    s->plane.has_cluster = server.options.cluster != NULL;
    server.options.plane = plane_view(&s->plane);
    server.options.on_ready = on_ready;
    server.options.on_reload = on_reload;
    server.options.context = s;
    if (rc == 0) {
        rc = server_run(&server.options, why);
    }
    plane_done(&s->plane);
    free_reloaded(s->last);
    server_done(&server);
    return rc;
}

/* A collector of JSON lines must get the last line too. */
static int fail(const struct options *o, const struct why *why)
{
    if (!logger_writes_json()) {
        return options_fail(o, why);
    }
    logger_line(LOGGER_NODE_FAILED, "reason=\"%s\"", why->text);
    return 1;
}

int serve_run(const struct options *o, serve_herald *herald, void *context)
{
    struct serve s = {.herald = herald, .context = context};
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
    logger_use(s.options.settings.log_format);
    if (s.options.dev.ca_replaced) {
        logger_line(LOGGER_DEV_CA_REPLACED,
                    "file=\"%s\" reason=\"the previous CA could sign for any "
                    "host, or could not sign for this one\" action=\"remove "
                    "the previous CA from your trust stores, run 'weir dev "
                    "trust %s', and restart browsers and programs that read "
                    "this file\"",
                    s.options.dev.ca,
                    s.options.dev.dir);
    }
    if ((s.options.settings.upgrade_hold &&
         data_dir_check_hold(s.options.settings.server.log.dir, false, &why) !=
             0) ||
        (serve_cluster_wanted(&s.options.settings) &&
         serve_cluster_read(&s.options.settings, &s.cluster, &why) != 0) ||
        serve(&s, &why) != 0) {
        status = fail(o, &why);
    }
    serve_cluster_done(&s.cluster);
    settings_done(&s.options.settings);
    return status;
}

static int run(const struct options *o)
{
    return serve_run(o, say_ready, NULL);
}
