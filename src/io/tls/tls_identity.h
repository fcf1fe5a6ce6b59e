/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a client certificate and its private key when they are configured, so
 * that a mistake does not first appear as a failed handshake. */
#ifndef IO_TLS_TLS_IDENTITY_H
#define IO_TLS_TLS_IDENTITY_H

#include "base/why.h"

/* Both are PEM text. RC_MALFORMED, with a message that quotes neither. */
int tls_identity_check(const char *certificate,
                       const char *key,
                       struct why *why);

#endif
