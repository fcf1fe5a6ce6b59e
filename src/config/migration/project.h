/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the stack for a file called template.*, whose name does not tell one
 * project from another. A stack records its origin, a hash of that file's
 * directory, so that a guessed name never changes another project's stack. */
#ifndef CONFIG_MIGRATION_PROJECT_H
#define CONFIG_MIGRATION_PROJECT_H

#include "src/config/catalog/catalog.h"

/* `by_file`, under which old data has it, if that stack exists and may have
 * come from this template. Otherwise `project`. `origin` is a JSON string. */
const char *project_stack(const struct catalog *c,
                          const char *by_file,
                          const char *project,
                          struct bytes origin,
                          struct bytes template);

#endif
