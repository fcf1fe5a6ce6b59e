/* SPDX-License-Identifier: Apache-2.0 */
/* From settings to a server's options. What is wrong with others is found
 * before anybody is told of any of it. */
#include "src/cli/command/serve_server.h"

#include "base/alloc.h"
#include "base/texts.h"
#include "proto/peer/cluster_secret.h"
#include "src/cli/command/serve_cluster.h"
#include "src/config/load/settings_doubts.h"
#include "src/config/load/settings_load.h"
#include "src/config/settings/settings.h"
#include "src/io/os/logger.h"
#include "src/io/server/server.h"

#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

int serve_server_make(const char *config,
                      struct settings *s,
                      struct serve_server *ret,
                      struct why *why)
{
    struct server_options *options = &ret->options;
    int rc;

    *ret = (struct serve_server){.options = s->server};
    rc = settings_load(s, &ret->declared, why);
    ret->files = serve_options_files(config, s);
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

void serve_server_done(struct serve_server *s)
{
    catalog_done(&s->declared);
    texts_done(&s->files);
    buffer_done(&s->issuers);
}

struct serve_reloaded {
    struct settings settings;
    struct serve_server server;
};

static void free_reloaded(struct serve_reloaded *r)
{
    if (r != NULL) {
        serve_server_done(&r->server);
        settings_done(&r->settings);
        free(r);
    }
}

/* A secret takes a restart of all nodes: note when there is another. */
static int look_at_cluster(const struct serve_reload *r,
                           const struct settings *s,
                           struct buffer *names,
                           struct why *why)
{
    struct serve_cluster cluster;
    int rc;

    if (r->cluster == NULL) {
        return 0;
    }
    rc = serve_cluster_read(s, &cluster, why);
    if (rc == 0 && sodium_memcmp(cluster.secret,
                                 r->cluster->secret,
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
static int check_issuers(const struct serve_reload *r,
                         const struct settings *next,
                         struct why *why)
{
    const struct settings *now =
        r->last != NULL ? &r->last->settings : &r->options->settings;

    return issuer_count(next) > 0 || issuer_count(now) == 0
               ? 0
               : why_set(why,
                         RC_MALFORMED,
                         "the configuration no longer lists any issuer; "
                         "removing the last one requires a restart");
}

static int read_all(struct serve_reload *r,
                    const char *file,
                    struct serve_reloaded *ret,
                    struct buffer *names,
                    struct why *why)
{
    int rc = serve_options_read_again(r->options, &ret->settings, why);

    if (rc == 0) {
        rc = check_issuers(r, &ret->settings, why);
    }
    if (rc == 0) {
        settings_keep(&ret->settings, &r->options->settings, names);
        rc = look_at_cluster(r, &ret->settings, names, why);
    }
    if (rc == 0) {
        rc = serve_server_make(file, &ret->settings, &ret->server, why);
    }
    return rc;
}

void serve_server_doubt(const char *setting, const char *reason)
{
    logger_line(
        LOGGER_CONFIG_DOUBTFUL, "setting=%s reason=\"%s\"", setting, reason);
}

const struct server_options *serve_server_reload(struct serve_reload *r,
                                                 enum server_reload cause,
                                                 struct buffer *ret_restart,
                                                 struct why *why)
{
    struct serve_reloaded *next = alloc_zero(sizeof(*next));
    const char *file = options_value(r->options->command_line, "config");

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
    logger_line(
        LOGGER_CONFIG_RELOADED, "file=\"%s\"", file != NULL ? file : "");
    if (ret_restart->len > 0) {
        logger_line(LOGGER_CONFIG_RESTART,
                    "settings=\"%.*s\"",
                    (int)ret_restart->len - 1,
                    (const char *)ret_restart->data);
    }
    settings_doubts_tell(
        &next->settings, r->options->is_dev, serve_server_doubt);
    free_reloaded(r->last);
    r->last = next;
    return &next->server.options;
}

void serve_server_reload_done(struct serve_reload *r)
{
    plane_done(&r->plane);
    free_reloaded(r->last);
}
