/* SPDX-License-Identifier: Apache-2.0 */
/* Settings by the names that people have typed, and what they may have meant.
 */
#ifndef CONFIG_SETTINGS_SETTINGS_FIND_H
#define CONFIG_SETTINGS_SETTINGS_FIND_H

#include "base/bytes.h"
#include "base/why.h"
#include "src/config/settings/settings_table.h"

/* NULL: there is none, as the sentence says. */
const struct settings_entry *settings_find(const struct settings_table *table,
                                           const char *name,
                                           struct why *why);

/* Whether `name` is a section of the table. RC_NOT_FOUND; `elsewhere` is "", or
 * says why it is none where it stands, whatever it is called. */
int settings_find_section(const struct settings_table *table,
                          struct bytes name,
                          const char *elsewhere,
                          struct why *why);

/* Set in `target` what "NAME=VALUE" of a command line says. `ret`, unless it is
 * NULL, is which setting that was. */
int settings_find_set(const struct settings_table *table,
                      void *target,
                      const char *text,
                      const struct settings_entry **ret,
                      struct why *why);

#endif
