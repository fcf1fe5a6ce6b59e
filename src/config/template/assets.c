/* SPDX-License-Identifier: Apache-2.0 */
/* Of two members with one name the last counts, as in json_value_find(). */
#include "src/config/template/assets.h"

#include "proto/json/json_walk.h"

struct asset {
    struct map_node node;
    struct bytes value;
};

static struct asset *find(const struct map *assets, const char *name)
{
    return (struct asset *)map_find(assets, bytes_text(name));
}

void assets_index(struct map *assets, struct bytes object)
{
    for (JSON_WALK(m, object); json_walk_next(&m);) {
        struct asset *a = find(assets, m.name);

        a = a != NULL ? a : map_add(assets, sizeof(*a), bytes_text(m.name));
        a->value = m.value;
    }
}

struct bytes assets_find(const struct map *assets, const char *location)
{
    const struct asset *a = find(assets, location);
    const char *slash = strrchr(location, '/');

    if (a == NULL && slash != NULL) {
        a = find(assets, slash + 1);
    }
    return a != NULL ? a->value : bytes_of(NULL, 0);
}
