/* SPDX-License-Identifier: Apache-2.0 */
/* How each kind of resource is compiled. Private to this folder. */
#ifndef CONFIG_COMPILE_COMPILE_KINDS_H
#define CONFIG_COMPILE_COMPILE_KINDS_H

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

/* Its value is a struct settings_namespace, whose `rules` are complete. */
extern const struct compile_kind compile_namespace_kind;

/* A data source and a function. Both are checked while nothing uses them too,
 * so that an error names the resource that has it. */
extern const struct compile_kind compile_namespace_source_kind;
extern const struct compile_kind compile_namespace_function_kind;

/* The value of both is a pointer to a config_sink. */
extern const struct compile_kind compile_sink_kind;       /* of the catalog */
extern const struct compile_kind compile_sink_added_kind; /* of POST /sinks */

#endif
