/* SPDX-License-Identifier: Apache-2.0 */
/* API keys that AWS AppSync issued: "da2-" and 26 random characters.
 *
 * weir knows such a key only by its ID, "imported-" and a 128-bit hash of the
 * key in hex. The key has about 130 random bits, so the hash needs no salt and
 * is not secret. The ID is the name of the key's resource in the catalog. An
 * older node preserves that name, and finds no key to accept in the resource.
 *
 * The hash is BLAKE2b. `weir export` carries the ID to another cluster, unless
 * the key is revoked. */
#ifndef PROTO_AUTH_IMPORTED_KEY_H
#define PROTO_AUTH_IMPORTED_KEY_H

#include "base/bytes.h"

#define IMPORTED_KEY_FORM "da2- followed by 26 lowercase letters and digits"
#define IMPORTED_KEY_UNKNOWN                                                   \
    "this AWS AppSync key is not imported into this API, or was deleted: see " \
    "'weir key import'"
#define IMPORTED_KEY_HASH_BYTES 16
#define IMPORTED_KEY_ID_BYTES 42 /* with the NUL */

/* Whether the text has the form of such a key. */
bool imported_key_valid(struct bytes text);

void imported_key_hash(struct bytes text, uint8_t ret[IMPORTED_KEY_HASH_BYTES]);

/* Returns `ret`. */
const char *imported_key_id(struct bytes text, char ret[IMPORTED_KEY_ID_BYTES]);

bool imported_key_is_id(const char *id);

/* The hash in an ID. False: it is not the ID of an imported key. */
bool imported_key_parse_id(const char *id,
                           uint8_t ret[IMPORTED_KEY_HASH_BYTES]);

#endif
