/* SPDX-License-Identifier: Apache-2.0 */
/* Each kind of letter has its own end. */
#include "src/io/server/shard_mail.h"

#include "base/buffer.h"
#include "src/io/tls/tls_context.h"
#include "src/node/commit/batch.h"
#include "src/node/config/config_snapshot.h"

#include <stdlib.h>
#include <unistd.h>

void shard_mail_close_ports(struct shard_loop_ports *ports)
{
    for (size_t port = 0; port < SERVER_PORTS; port++) {
        if (ports->fds[port] >= 0) {
            close(ports->fds[port]);
        }
    }
    free(ports);
}

static void drop(const struct mail *mail)
{
    if (mail->kind == MAIL_BATCH) {
        batch_unref(mail->content);
    } else if (mail->kind == MAIL_TLS) {
        tls_context_unref(mail->content);
    } else if (mail->kind == MAIL_LISTEN) {
        shard_mail_close_ports(mail->content);
    } else if (mail->kind == MAIL_ISSUERS) {
        buffer_done(mail->content);
        free(mail->content);
    } else if (mail->kind == MAIL_RULES) {
        config_snapshot_unref(mail->content);
    }
}

void shard_mail_drop(struct mailbox *m)
{
    const struct mail *mail;
    size_t count = mailbox_take(m, &mail);

    for (size_t i = 0; i < count; i++) {
        drop(&mail[i]);
    }
}
