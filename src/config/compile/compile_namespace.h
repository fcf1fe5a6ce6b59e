/* SPDX-License-Identifier: Apache-2.0 */
/* Compiles a namespace with its handlers, and checks what handlers call. */
#ifndef CONFIG_COMPILE_COMPILE_NAMESPACE_H
#define CONFIG_COMPILE_COMPILE_NAMESPACE_H

#include "src/config/compile/compile_entry.h"

/* Its value is a struct settings_namespace, whose `rules` are complete. */
extern const struct compile_kind compile_namespace_kind;

/* A data source and a function. Both are checked while nothing uses them too,
 * so that an error names the resource that has it. */
extern const struct compile_kind compile_namespace_source_kind;
extern const struct compile_kind compile_namespace_function_kind;

#endif
