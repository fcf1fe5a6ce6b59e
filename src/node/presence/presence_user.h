/* SPDX-License-Identifier: Apache-2.0 */
/* The verified identity of a member, for every authorization mode. Two
 * credentials get the same text only if one authority vouches for one user, so
 * a token's subject cannot pass for an API key or another provider's user. */
#ifndef NODE_PRESENCE_PRESENCE_USER_H
#define NODE_PRESENCE_PRESENCE_USER_H

#include "base/buffer.h"

struct grant;

/* Append the JSON members key, user, mode and perhaps issuer, each behind a
 * comma: at most 768 bytes. With `by_token`, the user that an authorizer names
 * is ignored. */
void presence_user_print(const struct grant *grant,
                         bool by_token,
                         struct buffer *out);

#endif
