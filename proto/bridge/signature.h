/* SPDX-License-Identifier: Apache-2.0 */
/* How a backend knows that a request is weir's: the three header fields of
 * Standard Webhooks 1.0, for which there are libraries in most languages.
 *
 *     webhook-id: ID
 *     webhook-timestamp: SECONDS
 *     webhook-signature: v1,BASE64 v1,BASE64
 *
 * Each is HMAC-SHA256 of "ID.SECONDS.BODY" under one secret, so that a backend
 * may know the old one or the new.
 *
 * The libraries decode a secret as base64 even without "whsec_", whereas weir
 * has always used such a secret's text as the key. A secret that can be read in
 * both ways therefore gives two signatures, the text's first, unless `single`
 * asks for only that one.
 *
 * The text of a secret's file gives these keys. Every form but the first
 * causes a warning:
 *
 * - "whsec_" and standard base64: the decoded bytes.
 * - "whsec_" and URL-safe or unpadded base64: the decoded bytes too. A
 *   library needs the same secret in standard base64.
 * - Base64 or hexadecimal digits without the prefix: both, as above.
 * - A secret with a byte order mark: the secret with and without the mark.
 * - Any other text: that text. */
#ifndef PROTO_BRIDGE_SIGNATURE_H
#define PROTO_BRIDGE_SIGNATURE_H

#include "base/buffer.h"
#include "base/texts.h"

#define SIGNATURE_SECRETS_MAX 4
#define SIGNATURE_SECRET_BYTES_MIN 16
#define SIGNATURE_SECRET_BYTES_MAX 256

/* A secret is "whsec_" and a key in base64, or any other text, which is the key
 * itself. Whether this is one, within the bounds. */
bool signature_secret_valid(struct bytes secret);

/* For a valid secret: why the libraries may not read it as weir does, and what
 * to do. NULL: it has the standard form. */
const char *signature_secret_warning(struct bytes secret, bool single);

/* Append the fields, each with a line feed; without secrets, the first two. */
void signature_fields(const struct texts *secrets,
                      bool single,
                      struct bytes id,
                      uint64_t unix_s,
                      struct bytes body,
                      struct buffer *out);

#endif
