/* SPDX-License-Identifier: Apache-2.0 */
/* The keys of session tickets. Each seals for one period and opens for one
 * more; then it is wiped, and what it has sealed is safe from a later thief. */
#ifndef IO_TLS_TLS_TICKETS_H
#define IO_TLS_TLS_TICKETS_H

#include <stdint.h>

struct ssl_ctx_st;

/* Have a server's context use such keys, until it is freed. */
void tls_tickets_rotate(struct ssl_ctx_st *ssl, uint64_t period_ms);

#endif
