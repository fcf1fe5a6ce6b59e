/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves the relative paths of a configuration file against the directory of
 * that file.
 *
 * Earlier releases used the working directory, so a path that works from there
 * stays as it is: one that exists there, and one that the node creates, if it
 * exists in neither place and can be created there. The setting
 * search_working_directory (`search`) turns that off. */
#ifndef CONFIG_LOAD_SETTINGS_PATH_H
#define CONFIG_LOAD_SETTINGS_PATH_H

#include "src/config/settings/settings_table.h"

/* Resolve the paths that the file `config` has just assigned to `entry` in
 * `target`. Does nothing for a setting that is no path, or for a URL. Returns
 * true if a path stays relative to a working directory that is not the
 * directory of `config`. */
bool settings_path_resolve(const char *config,
                           bool search,
                           const struct settings_entry *entry,
                           void *target);

#endif
