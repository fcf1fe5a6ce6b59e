/* SPDX-License-Identifier: Apache-2.0 */
/* The code files or nested templates that come with a template, indexed by
 * name. */
#ifndef CONFIG_TEMPLATE_ASSETS_H
#define CONFIG_TEMPLATE_ASSETS_H

#include "base/container/map.h"

/* Before a logical ID: names the local copy of that resource's S3 object. */
#define ASSETS_OF_RESOURCE "#"

/* Add the members of a JSON object to a zeroed map, which borrows their values.
 * map_delete_all() frees it. */
void assets_index(struct map *assets, struct bytes object);

/* The JSON value for a whole location, or else for the file name at its end.
 * len 0: there is none. */
struct bytes assets_find(const struct map *assets, const char *location);

#endif
