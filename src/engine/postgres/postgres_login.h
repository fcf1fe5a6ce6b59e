/* SPDX-License-Identifier: Apache-2.0 */
/* Logs in to all of an engine's servers at once, so that a frozen one does not
 * keep weir from the others. Threads do it, because libpq resolves names by
 * blocking calls and applies its timeout only in its blocking mode. */
#ifndef ENGINE_POSTGRES_POSTGRES_LOGIN_H
#define ENGINE_POSTGRES_POSTGRES_LOGIN_H

#include "base/why.h"
#include "proto/engine/engine_settings.h"

#include <libpq-fe.h>

struct postgres_login;

/* NULL: the settings cannot be used. */
struct postgres_login *postgres_login_start(
    const struct engine_settings *settings, struct why *why);

/* Becomes readable when an attempt has ended. */
int postgres_login_fd(const struct postgres_login *login);

/* Whether all attempts have ended. `ret_writable`: one has succeeded. */
bool postgres_login_is_over(struct postgres_login *login, bool *ret_writable);

/* Hands over the connection to a server, if that attempt has ended. */
PGconn *postgres_login_take(struct postgres_login *login, size_t server);

/* Attempts that are still under way end by themselves. */
void postgres_login_free(struct postgres_login *login);

#endif
