/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the files that the authentication settings name. Private to
 * settings_load.c. */
#ifndef CONFIG_LOAD_LOAD_AUTH_H
#define CONFIG_LOAD_LOAD_AUTH_H

#include "src/config/settings/settings.h"

/* Read the keys and secrets of all token providers. */
int load_auth_providers(struct auth_rules *r, struct why *why);

/* Complete what all APIs inherit from the node: hosts, proxies, certificates
 * and access keys. */
int load_auth_node(struct settings *s, struct why *why);

#endif
