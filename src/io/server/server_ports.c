/* SPDX-License-Identifier: Apache-2.0 */
/* A descriptor is -1 as soon as it is somebody else's. */
#include "src/io/server/server_ports.h"

#include "base/alloc.h"
#include "base/check.h"
#include "src/io/net/listener.h"
#include "src/io/server/shard_mail.h"

#include <unistd.h>

void server_ports_init(struct server_ports *p,
                       const struct server_options *options,
                       unsigned count)
{
    check(count <= SERVER_SHARDS_MAX);
    *p = (struct server_ports){.at[SERVER_PLAIN] = options->listen,
                               .at[SERVER_ADMIN] = options->admin_listen,
                               .at[SERVER_ALSO] = options->listen_also,
                               .count = count};
    if (options->tls != NULL) {
        p->at[SERVER_TLS] = options->tls->listen;
    }
    memset(p->fds, -1, sizeof(p->fds));
}

void server_ports_close(struct server_ports *p)
{
    for (size_t port = 0; port < SERVER_PORTS; port++) {
        for (unsigned i = 0; i < p->count && p->fds[port][i] >= 0; i++) {
            close(p->fds[port][i]);
        }
    }
    memset(p->fds, -1, sizeof(p->fds));
}

int server_ports_open(struct server_ports *p, struct why *why)
{
    for (size_t port = 0; port < SERVER_PORTS; port++) {
        int rc = p->fds[port][0] >= 0 || p->at[port].host[0] == '\0'
                     ? 0
                     : listener_open(&p->at[port], p->fds[port], p->count, why);

        if (rc != 0) {
            p->fds[port][0] = -1;
            server_ports_close(p);
            return rc;
        }
    }
    return 0;
}

void server_ports_hand_over(struct server_ports *p,
                            const struct server_shards *shards)
{
    for (unsigned i = 0; i < p->count; i++) {
        struct shard_loop_ports *ports = alloc_zero(sizeof(*ports));
        const struct mail mail = {.kind = MAIL_LISTEN, .content = ports};

        for (size_t port = 0; port < SERVER_PORTS; port++) {
            ports->fds[port] = p->fds[port][i];
        }
        mailbox_post(shards->mailboxes[i], &mail, 1);
    }
    memset(p->fds, -1, sizeof(p->fds));
}
