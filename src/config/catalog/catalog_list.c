/* SPDX-License-Identifier: Apache-2.0 */
/* The array has room for at least the next power of two of its count. */
#include "src/config/catalog/catalog_list.h"

#include "base/alloc.h"
#include "base/container/array.h"

#include <stdlib.h>

static void insert(struct catalog_list *list, size_t at, struct resource *r)
{
    if ((list->count & (list->count - 1)) == 0) { /* 0, or a power of two */
        list->items = alloc_array_resize(
            list->items, 2 * list->count + 1, sizeof(struct resource *));
    }
    ARRAY_OPEN(list->items, list->count++, at);
    list->items[at] = r;
}

/* The number of items that sort before `r`. */
static size_t rank(const struct catalog_list *list, const struct resource *r)
{
    size_t low = 0;
    size_t high = list->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (resource_compare(list->items[middle], r) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void catalog_list_append(struct catalog_list *list, struct resource *r)
{
    insert(list, list->count, r);
}

void catalog_list_add(struct catalog_list *list, struct resource *r)
{
    insert(list, rank(list, r), r);
}

struct resource *catalog_list_find(const struct catalog_list *list,
                                   const struct resource *r)
{
    size_t at = rank(list, r);

    return at < list->count && resource_compare(list->items[at], r) == 0
               ? list->items[at]
               : NULL;
}

struct resource *catalog_list_take(struct catalog_list *list,
                                   const struct resource *r)
{
    struct resource *found = catalog_list_find(list, r);

    if (found != NULL) {
        size_t at = rank(list, r);

        ARRAY_REMOVE(list->items, list->count--, at);
    }
    return found;
}

const struct resource *const *catalog_list_seek(const struct catalog_list *list,
                                                enum resource_kind kind,
                                                const char *api,
                                                const char *after)
{
    const struct resource r = {
        .kind = kind, .api = api != NULL ? api : "", .name = after};
    size_t at = rank(list, &r) + (catalog_list_find(list, &r) != NULL);

    return at < list->count ? (const void *)&list->items[at] : NULL;
}

const struct resource *catalog_list_next(const struct catalog_list *list,
                                         const struct resource *const **at,
                                         enum resource_kind kind,
                                         const char *api)
{
    while (*at != NULL && (**at)->kind == kind) {
        const struct resource *r = **at;

        *at = r != list->items[list->count - 1] ? *at + 1 : NULL;
        if (api == NULL || strcmp(r->api, api) == 0) {
            return r;
        }
        if (resource_types[kind].place == RESOURCE_IN_API) {
            break; /* these are sorted by API */
        }
    }
    return NULL;
}

void catalog_list_free(struct catalog_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->items[i]);
    }
    free(list->items);
    *list = (struct catalog_list){0};
}
