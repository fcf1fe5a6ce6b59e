/* SPDX-License-Identifier: Apache-2.0 */
/* From files to shards. */
#include "src/io/server/server_tls.h"

#include "src/io/os/logger.h"
#include "src/io/tls/tls_context.h"

void server_tls_count(const struct server_common *common,
                      const struct tls_context *context)
{
    if (context != NULL) {
        metrics_set(common->server_metrics,
                    certificate_expiry_timestamp_seconds,
                    tls_context_expiry_s(context));
    }
}

void server_tls_reload(const struct server_common *common,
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
    server_tls_count(common, context);
    tls_context_unref(context);
    logger_line(
        LOGGER_TLS_RELOADED, "file=\"%s\"", tls->context.certificate_file);
}

void server_tls_reload_backends(const struct server_common *common,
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
    } else if (backends != NULL) {
        backend_loop_renew(backends);
    }
    tls_context_unref(context);
}
