/* SPDX-License-Identifier: Apache-2.0 */
/* The login with an NKey: an Ed25519 key that the server lists, or that a JWT
 * names. Only the thread that connects may call this. */
#ifndef ENGINE_NATS_NATS_NKEY_H
#define ENGINE_NATS_NATS_NKEY_H

#include "base/bytes.h"

#include <nats/nats.h>

/* Makes the next connection log in with the user's seed that is a line of
 * `text`. Returns NULL, or the end of a sentence that says why it cannot. */
const char *nats_nkey_apply(struct bytes text, natsOptions *to);

/* The same with the first JWT and the first seed of a credentials file. */
const char *nats_nkey_apply_jwt(struct bytes text, natsOptions *to);

/* Whether libnats may have left out the signature since the last call. It takes
 * one that starts with a zero byte for an empty string. */
bool nats_nkey_take_dropped(void);

#endif
