/* SPDX-License-Identifier: Apache-2.0 */
/* The certificate is renewed by others than who writes the settings, so neither
 * waits for the other to be right. */
#include "src/io/server/server_control.h"

#include "base/cleanup.h"
#include "proto/appsync/answer.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/server/server_expiry.h"
#include "src/node/api/control_api.h"
#include "src/node/common/fitness.h"
#include "src/node/config/apis.h"

#include <stdio.h>
#include <stdlib.h>

#define NAMES_BYTES_MAX 2048

void server_control_tell_sources(const struct server_control *c)
{
    const struct server_common *common = c->threads->common;
    const size_t count = common->in_force->engine_count;
    const struct engine_settings *engines = common->in_force->engines;

    /* A writer creates an outbox too, if it comes before the reader. */
    if (c->threads->backends != NULL) {
        backend_loop_engines(c->threads->backends, engines, count);
    }
    source_loop_configure(c->threads->sources,
                          common->config,
                          &common->in_force->cell,
                          engines,
                          count);
}

/* Shards read the log directly, so it needs new windows before they get the
 * rules. A stalled log must not block the watchdog or the removal of a key. */
static void await_log(const struct server_threads *threads)
{
    uint64_t since_ms = threads->common->log_metrics->log_since_ms;

    log_inbox_await_config(log_thread_inbox(threads->log_thread),
                           (since_ms > 0 ? since_ms : clock_now().mono_ms) +
                               FITNESS_STALL_MS);
}

void server_control_follow(const struct server_control *c)
{
    const struct server_threads *threads = c->threads;
    uint64_t edition = registry_edition(threads->common->shared.registry);
    struct config_snapshot *old = config_snapshot_ref(threads->common->config);
    bool changed = server_common_follow(threads->common);

    log_inbox_config(log_thread_inbox(threads->log_thread),
                     changed ? threads->common->config : NULL,
                     edition);
    if (changed && !apis_same_windows(old, threads->common->config)) {
        await_log(threads);
    }
    config_snapshot_unref(old);
    if (!changed) {
        return;
    }
    server_control_tell_sources(c);
    for (unsigned i = 0; i < threads->shards->count; i++) {
        const struct mail mail = {
            .kind = MAIL_RULES,
            .content = config_snapshot_ref(threads->common->config)};

        mailbox_post_urgent(threads->shards->mailboxes[i], &mail);
    }
}

static void watch(struct server_control *c, const struct server_options *o)
{
    if (o->files != NULL) {
        file_watch_name(&c->files, o->files);
    }
}

/* Every shard gets it for new connections. An unusable one changes nothing. */
static void reload_certificate(struct server_common *common,
                               const struct server_shards *shards)
{
    const struct server_tls *tls = common->options->tls;
    struct tls_context *context;
    struct why why;

    if (tls == NULL) {
        return;
    }
    if (tls_context_new_server(&tls->context, &context, &why) != 0) {
        logger_line(
            LOGGER_TLS_RELOAD,
            "reason=\"%s\" action=\"the previous certificate stays in use\"",
            why.text);
        return;
    }
    for (unsigned i = 0; i < shards->count; i++) {
        const struct mail mail = {.kind = MAIL_TLS,
                                  .content = tls_context_ref(context)};

        mailbox_post(shards->mailboxes[i], &mail, 1);
    }
    server_expiry_note_tls(common, context);
    tls_context_unref(context);
    logger_line(
        LOGGER_TLS_RELOADED, "file=\"%s\"", tls->context.certificate_file);
}

/* Make outbound requests read the CA certificates again, unless
 * backends.ca_file is unusable. `backends` may be NULL. */
static void reload_backend_ca(struct server_common *common,
                              struct backend_loop *backends)
{
    const char *ca_file = common->options->backends.http.ca_file;
    struct tls_context *context = NULL;
    struct why why;

    if (ca_file != NULL &&
        tls_context_new_client(ca_file, &context, &why) != 0) {
        logger_line(LOGGER_TLS_RELOAD,
                    "reason=\"backends.ca_file: %s\" action=\"the CA "
                    "certificates that were already read stay in use\"",
                    why.text);
        return;
    }
    if (backends != NULL) {
        backend_loop_renew(backends);
    }
    server_expiry_note_backends(common);
    tls_context_unref(context);
}

static bool reload(struct server_control *c,
                   enum server_reload cause,
                   struct buffer *restart,
                   struct why *why)
{
    struct server_common *common = c->threads->common;
    const struct server_options *next;

    if (c->stopping) {
        (void)why_set(why, RC_CLOSED, "the node is shutting down");
        return false;
    }
    file_watch_read(&c->files);
    audit_log_reopen(&common->audit);
    next = common->options->on_reload(
        common->options->context, cause, restart, why);
    if (next != NULL) {
        common->in_force = next;
        server_control_follow(c);
        server_control_tell_sources(c);
        server_cluster_name_issuers(c->threads, next->issuers);
        server_expiry_note_engines(common);
        watch(c, next);
        audit_log_note(&common->audit, "reload");
    }
    reload_certificate(common, c->threads->shards);
    reload_backend_ca(common, c->threads->backends);
    return next != NULL;
}

static void reload_unanswered(struct server_control *c,
                              enum server_reload cause)
{
    CLEANUP(buffer_done) struct buffer restart = {.cap = NAMES_BYTES_MAX};
    struct why why;

    (void)reload(c, cause, &restart, &why);
}

void server_control_reload(struct server_control *c)
{
    reload_unanswered(c, SERVER_RELOAD_ASKED);
}

static void on_change(void *context)
{
    reload_unanswered(context, SERVER_RELOAD_SAVED);
}

void server_control_init(struct server_control *c,
                         uv_loop_t *loop,
                         struct server_threads *threads)
{
    *c = (struct server_control){.threads = threads};
    file_watch_init(&c->files, loop, on_change, c);
    watch(c, threads->common->options);
}

static void refuse(struct call *call,
                   int status,
                   const char *type,
                   const char *message)
{
    call->status = status;
    (void)snprintf(call->failure, sizeof(call->failure), "%s", type);
    buffer_clear(&call->answer);
    answer_control_error(&call->answer, message);
}

static void answer_reload(struct server_control *c, struct call *call)
{
    CLEANUP(buffer_done) struct buffer restart = {.cap = NAMES_BYTES_MAX};
    struct bytes name;
    struct why why;

    if (!reload(c, SERVER_RELOAD_ASKED, &restart, &why)) {
        refuse(call, 400, "BadRequestException", why.text);
        return;
    }
    call->status = 200;
    buffer_text(&call->answer, "{\"restart\":[");
    for (struct bytes rest = buffer_view(&restart);
         bytes_split(&rest, ' ', &name);) {
        json_edit_item_string(&call->answer, name);
    }
    buffer_text(&call->answer, "]}");
}

/* A request that changes nothing may repeat one that lacks copies, so it waits
 * for the whole registry too. */
void server_control_answer(struct server_control *c, struct call *call)
{
    struct server_common *common = c->threads->common;
    const struct server_cluster *cluster = common->options->cluster;
    const struct server_plane *plane = &common->options->plane;
    struct mail mail = {.kind = MAIL_CALL, .content = call};
    bool saved;

    if (call->path == NULL) {
        call->status = 200; /* the shard has made the change */
    } else if (strcmp(call->method, "POST") == 0 &&
               strcmp(call->path, "/control/reload") == 0) {
        answer_reload(c, call);
    } else {
        plane->answer(plane->context, call);
    }
    call->read_only |= call->status != 200;
    saved = call->read_only || server_shared_save_now(&common->shared);
    server_control_follow(c);
    if (!saved) {
        refuse(call, 500, "InternalFailureException", CONTROL_API_NOT_SAVED);
    } else if (!call->read_only) {
        call->copies = 1;
        call->copies_required = cluster != NULL ? cluster->copies : 1;
    }
    if (call->copies < call->copies_required) {
        mail.kind = MAIL_CHANGE;
        cluster_loop_post(c->threads->cluster, mail);
    } else {
        mailbox_post(c->threads->shards->mailboxes[call->shard], &mail, 1);
    }
}
