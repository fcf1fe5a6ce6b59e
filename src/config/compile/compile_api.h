/* SPDX-License-Identifier: Apache-2.0 */
/* Compiles an API and the resources that only identify or open it. */
#ifndef CONFIG_COMPILE_COMPILE_API_H
#define CONFIG_COMPILE_COMPILE_API_H

#include "src/config/compile/compile_entry.h"
#include "src/config/settings/settings_types.h"

/* Its value is a struct settings_api. */
extern const struct compile_kind compile_api_kind;

/* Its value is a struct api_listed_key. */
extern const struct compile_kind compile_api_key_kind;

/* A domain name association. It is only checked. */
extern const struct compile_kind compile_api_association_kind;

/* A resource whose API does not exist. It always fails. */
extern const struct compile_kind compile_api_orphan_kind;

/* Default settings, with what the node passes on to every API. */
void compile_api_defaults(const struct config_node *node,
                          struct settings_api *ret);

#endif
