/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the idempotency keys of users apart. The log drops an event whose
 * channel has its key already, so a user's key is stored as a hash of the key
 * and the user. That hash is the same on every node, for every token of the
 * user, and after any change of the provider's settings.
 *
 * Backends share their keys, which are stored as they are. A backend is an API
 * key, a client certificate, an access key or an IAM role. */
#ifndef NODE_AUTH_USER_KEYS_H
#define NODE_AUTH_USER_KEYS_H

#include "proto/appsync/client_msg.h"

struct grant;

#define USER_KEY_LEN 17 /* a tilde and 16 hexadecimal digits */

struct user_keys {
    struct idempotency keys;
    char texts[IDEMPOTENCY_KEYS_MAX][USER_KEY_LEN];
};

/* The keys to store for a publish of `grant`. They point into `msg` or `room`,
 * which needs no initialization. */
[[nodiscard]] const struct idempotency *user_keys_of(
    const struct grant *grant,
    const struct client_msg *msg,
    struct user_keys *room);

#endif
