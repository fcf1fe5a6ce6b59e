/* SPDX-License-Identifier: Apache-2.0 */
/* A node has few engines, so a search is linear. */
#include "src/io/engine/engine_list.h"

#include "base/alloc.h"

#include <stdlib.h>
#include <string.h>

struct engine_list {
    size_t count;
    struct engine_settings items[];
};

struct engine_list *engine_list_new(const struct engine_settings *engines,
                                    size_t count)
{
    struct engine_list *list =
        alloc_zero(alloc_size(sizeof(*list), count, sizeof(list->items[0])));

    for (; list->count < count; list->count++) {
        list->items[list->count] = engine_settings_copy(&engines[list->count]);
    }
    return list;
}

void engine_list_free(struct engine_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        engine_settings_done(&list->items[i]);
    }
    free(list);
}

const struct engine_settings *engine_list_find(const struct engine_list *list,
                                               const char *name)
{
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->items[i].name, name) == 0) {
            return &list->items[i];
        }
    }
    return NULL;
}
