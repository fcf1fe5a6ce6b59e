/* SPDX-License-Identifier: Apache-2.0 */
/* The named sections of authentication: providers, their roles, and
 * certificates. */
#ifndef CONFIG_SETTINGS_SETTINGS_AUTH_H
#define CONFIG_SETTINGS_SETTINGS_AUTH_H

#include "base/bytes.h"
#include "base/why.h"
#include "src/config/settings/settings_table.h"
#include "src/node/config/auth_rules.h"

static inline const struct settings_table *settings_auth_table(
    enum auth_mode mode)
{
    return mode == AUTH_OPENID_CONNECT ? &settings_titled_oidc
           : mode == AUTH_AWS_IAM      ? &settings_titled_iam
                                       : &settings_titled_user_pool;
}

/* Add a provider or a certificate's name, as `table` says, with the settings
 * that it has when nobody says; borrowed until the next is added. */
int settings_auth_add(struct auth_rules *r,
                      const struct settings_table *table,
                      struct bytes title,
                      void **ret,
                      struct why *why);

/* Remember where a file has the section that settings_auth_add() has just
 * returned as `added`. `file` is borrowed. */
void settings_auth_locate(struct auth_rules *r,
                          const struct settings_table *table,
                          void *added,
                          const char *file,
                          unsigned line);

/* Like settings_auth_add(), for a role of a provider. */
int settings_auth_add_role(struct auth_provider *p,
                           struct bytes title,
                           void **ret,
                           struct why *why);

/* The OpenID Connect provider or user pool of that table and title, or NULL. */
struct auth_provider *settings_auth_find(const struct auth_rules *r,
                                         const struct settings_table *table,
                                         struct bytes title);

#endif
