/* SPDX-License-Identifier: Apache-2.0 */
/* An array of pointers to resources. Zeroed, it is empty. A list that is filled
 * by catalog_list_add() is sorted by resource_compare(), and can be searched.
 */
#ifndef CONFIG_CATALOG_CATALOG_LIST_H
#define CONFIG_CATALOG_CATALOG_LIST_H

#include "src/config/catalog/resource.h"

struct catalog_list {
    struct resource **items;
    size_t count;
};

void catalog_list_append(struct catalog_list *list, struct resource *r);
void catalog_list_add(struct catalog_list *list, struct resource *r);

/* The item with the identity of `r`, or NULL. */
struct resource *catalog_list_find(const struct catalog_list *list,
                                   const struct resource *r);

/* The same, and the item is removed from the list. */
struct resource *catalog_list_take(struct catalog_list *list,
                                   const struct resource *r);

/* Iterate over the items of one kind and API (NULL: of any) whose names sort
 * behind `after`. The list must not change meanwhile. NULL: no more. */
const struct resource *const *catalog_list_seek(const struct catalog_list *list,
                                                enum resource_kind kind,
                                                const char *api,
                                                const char *after);
const struct resource *catalog_list_next(const struct catalog_list *list,
                                         const struct resource *const **at,
                                         enum resource_kind kind,
                                         const char *api);

/* Free the items and the array. The list is empty afterwards. */
void catalog_list_free(struct catalog_list *list);

#endif
