/* SPDX-License-Identifier: Apache-2.0 */
/* Settings that are allowed and surely not what is wanted: told at the start
 * and by --check, and no reason to refuse them. */
#ifndef CONFIG_LOAD_SETTINGS_DOUBTS_H
#define CONFIG_LOAD_SETTINGS_DOUBTS_H

#include "src/config/settings/settings.h"

typedef void doubt_teller(const char *setting, const char *reason);

/* Call `tell` for each, with its name and a sentence. Asks the system how many
 * descriptors the process may have, and nobody else. `is_dev`: the node made
 * its own access key, which may stay unused. */
void settings_doubts_tell(const struct settings *s,
                          bool is_dev,
                          doubt_teller *tell);

/* The same for addresses with which no cluster can form. Not for a reload,
 * because it can block on the resolver. An unknown name causes no warning. */
void settings_doubts_cluster(const struct settings *s, doubt_teller *tell);

/* Why no page has this origin; NULL: one may. */
const char *settings_doubts_origin(const char *origin);

#endif
