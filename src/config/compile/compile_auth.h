/* SPDX-License-Identifier: Apache-2.0 */
/* Compiles token providers, and computes the `source` of each credential: a
 * hash of the settings that allowed it. A connection survives a change while
 * its source exists. Stored resume records contain sources, so these hashes
 * must stay the same in every release. */
#ifndef CONFIG_COMPILE_COMPILE_AUTH_H
#define CONFIG_COMPILE_COMPILE_AUTH_H

#include "base/why.h"
#include "src/config/settings/settings_types.h"

/* Check and complete a provider of the API with that ID; "" is the default. */
int compile_auth_provider(struct auth_provider *p,
                          const char *api,
                          struct why *why);

/* The same for the API's Lambda authorizer. */
int compile_auth_lambda(struct settings_api *s,
                        const char *api,
                        struct why *why);

/* Two of those checks: of the settings, and of the keys in `jwks_text`. */
int compile_auth_check_provider(const struct auth_provider *p, struct why *why);
int compile_auth_check_keys(const struct auth_provider *p, struct why *why);

/* Set the sources of access keys or certificates. */
void compile_auth_accounts(struct auth_accounts *all);

#endif
