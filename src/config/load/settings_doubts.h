/* SPDX-License-Identifier: Apache-2.0 */
/* Settings that are allowed and surely not what is wanted: told at the start
 * and by --check, and no reason to refuse them. */
#ifndef CONFIG_LOAD_SETTINGS_DOUBTS_H
#define CONFIG_LOAD_SETTINGS_DOUBTS_H

#include "src/config/settings/settings.h"

/* Call `tell` for each, with its name and a sentence. Asks the system how many
 * descriptors the process may have, and nobody else. `is_dev`: the node made
 * its own access key, which may stay unused. */
void settings_doubts_tell(const struct settings *s,
                          bool is_dev,
                          void (*tell)(const char *setting,
                                       const char *reason));

/* The same for each namespace to which users may publish at any rate. Only
 * --check reports these, because a private service needs no limit. */
void settings_doubts_unlimited(const struct settings *s,
                               void (*tell)(const char *setting,
                                            const char *reason));

#endif
