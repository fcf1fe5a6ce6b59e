/* SPDX-License-Identifier: Apache-2.0 */
/* A certificate that was renewed while the node serves. */
#ifndef IO_SERVER_SERVER_TLS_H
#define IO_SERVER_SERVER_TLS_H

#include "src/io/server/server_shards.h"

/* Read it again and hand it to every shard, for the connections to come; one
 * that cannot be used changes nothing and is logged. Without TLS it does
 * nothing. */
void server_tls_reload(const struct server_common *common,
                       const struct server_shards *shards);

/* Tell monitors when the certificate ends. `context` is NULL where there is
 * none. */
void server_tls_count(const struct server_common *common,
                      const struct tls_context *context);

/* Make outbound requests read the CA certificates again, unless
 * backends.ca_file is unusable. `backends` may be NULL. */
void server_tls_reload_backends(const struct server_common *common,
                                struct backend_loop *backends);

#endif
