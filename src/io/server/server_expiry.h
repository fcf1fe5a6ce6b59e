/* SPDX-License-Identifier: Apache-2.0 */
/* Notes when the certificates in the settings' files expire, for
 * capacity_table.h. The main thread calls each function when those files take
 * effect, so a failed reload keeps the dates of what is still in use.
 *
 * It omits a certificate whose file has a later one with the same subject,
 * and files with 32 or more certificates, such as a system's bundle. */
#ifndef IO_SERVER_SERVER_EXPIRY_H
#define IO_SERVER_SERVER_EXPIRY_H

#include "src/io/server/server_common.h"

/* `context` is NULL without TLS. */
void server_expiry_note_tls(struct server_common *c,
                            const struct tls_context *context);
void server_expiry_note_backends(struct server_common *c);
void server_expiry_note_engines(struct server_common *c);

#endif
