/* SPDX-License-Identifier: Apache-2.0 */
/* Checks weir's record layer (tls_record.h) against the OpenSSL that is loaded.
 *
 * That layer infers which key and sequence number OpenSSL has reached at the
 * end of a handshake. OpenSSL does not promise either, and a wrong guess could
 * reuse a nonce. So OpenSSL's client first exchanges records with it in memory,
 * where an error exposes nothing. */
#ifndef IO_TLS_TLS_SELF_TEST_H
#define IO_TLS_TLS_SELF_TEST_H

#include "src/io/tls/tls_context.h"

/* Tries a full and a resumed handshake with each TLS 1.3 cipher suite that
 * `options` enable, and after each of them data and a key update in both
 * directions. RC_MALFORMED: an exchange has failed, and `why` names it. Also
 * fails as tls_context_new_server(). */
int tls_self_test(const struct tls_context_options *options, struct why *why);

#endif
