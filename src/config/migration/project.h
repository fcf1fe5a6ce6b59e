/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the stack for a file called template.*, whose name does not tell one
 * project from another. A stack records its origin, a hash of that file's
 * directory, so that a guessed name never changes another project's stack. */
#ifndef CONFIG_MIGRATION_PROJECT_H
#define CONFIG_MIGRATION_PROJECT_H

#include "src/config/catalog/catalog.h"

/* `by_file`, which releases up to 0.8.0 used, if that stack exists and may have
 * come from this template. Otherwise `project`. `origin` is a JSON string. */
const char *project_stack(const struct catalog *c,
                          const char *by_file,
                          const char *project,
                          struct bytes origin,
                          struct bytes template);

/* Whether the project has its stack under `former`, the name that an earlier
 * release read from the same files, and not under `project`. */
bool project_keeps_name(const struct catalog *c,
                        const char *former,
                        const char *project,
                        struct bytes origin,
                        struct bytes template);

#endif
