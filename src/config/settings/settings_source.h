/* SPDX-License-Identifier: Apache-2.0 */
/* The rules for sources, which a file and the compiler both apply. Each error
 * begins with the name of the setting that is wrong. */
#ifndef CONFIG_SETTINGS_SETTINGS_SOURCE_H
#define CONFIG_SETTINGS_SETTINGS_SOURCE_H

#include "src/config/settings/settings_types.h"

#define SETTINGS_SOURCE_SEGMENTS 5 /* the default: all that a channel has */

/* Whether any of the settings differs from its default. */
bool settings_source_is_set(const struct source_options *o);

/* Check the source of a namespace, without its engine, and compile it. */
int settings_source_compile(const struct settings_namespace *n,
                            struct source_rules **ret,
                            struct why *why);

/* The sources of a cluster that were accepted so far. Zeroed, it has none. */
struct settings_source_all {
    const struct source_rules *items[SOURCE_RULES_TAKEN_MAX]; /* borrowed */
    size_t count;
    size_t taken;
};

/* Add a source, unless it conflicts with the others. */
int settings_source_add(struct settings_source_all *all,
                        const struct source_rules *s,
                        struct why *why);

#endif
