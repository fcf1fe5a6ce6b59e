/* SPDX-License-Identifier: Apache-2.0 */
/* The user of a grant, as presence and the list of connections show it. It is
 * never a credential. doc/reference/presence.md has the rule for each mode. */
#ifndef NODE_AUTH_GRANT_USER_H
#define NODE_AUTH_GRANT_USER_H

#include "base/buffer.h"

/* OpenID Connect limits a subject to 255 characters. */
#define GRANT_USER_BYTES_MAX 255

struct grant;

/* The grant's identity as a JSON object, for buffer_done(). */
struct buffer grant_user_identity(const struct grant *grant);

/* The user that the grant's identity names, for free(); or NULL. */
char *grant_user_named(const struct grant *grant);

/* Copy `name` to `room`, or "KIND-HASH" if it is too long or is not UTF-8. */
struct bytes grant_user_shorten(const char *name,
                                const char *kind,
                                char room[GRANT_USER_BYTES_MAX + 1]);

/* The named user, shortened, or else the grant's id. It is in `room` or in the
 * grant, and a NUL follows it. */
struct bytes grant_user(const struct grant *grant,
                        char room[GRANT_USER_BYTES_MAX + 1]);

#endif
