/* SPDX-License-Identifier: Apache-2.0 */
/* From the settings of who may come in to the rules that a node works with:
 * files are read and all is checked, so that nothing is found out at the first
 * client. */
#ifndef CONFIG_SETTINGS_SETTINGS_AUTH_H
#define CONFIG_SETTINGS_SETTINGS_AUTH_H

#include "base/bytes.h"
#include "base/texts.h"
#include "base/why.h"
#include "src/config/settings/settings.h"
#include "src/config/settings/settings_table.h"

/* Add a provider or a certificate's name, as `table` says, with the settings
 * that it has when nobody says; borrowed until the next is added. */
int settings_auth_add(struct settings *s,
                      const struct settings_table *table,
                      struct bytes title,
                      void **ret,
                      struct why *why);

/* The same for a role of a provider. */
int settings_auth_add_role(struct auth_provider *p,
                           struct bytes title,
                           void **ret,
                           struct why *why);

/* Complete the server's auth rules: what an API has of them, or that and all
 * that is the node's own. Once. */
int settings_auth_api(struct settings *s, struct why *why);
int settings_auth_make(struct settings *s, struct why *why);

/* Add the files that are read for it. */
void settings_auth_files(const struct settings *s, struct texts *files);

#endif
