/* SPDX-License-Identifier: Apache-2.0 */
/* Lists are short and made once, so they grow by one. */
#include "base/texts.h"

#include "base/alloc.h"

#include <stdlib.h>
#include <string.h>

char *texts_string(struct bytes text)
{
    char *string = alloc_raw(text.len + 1);

    if (text.len > 0) {
        memcpy(string, text.data, text.len);
    }
    string[text.len] = '\0';
    return string;
}

void texts_add(struct texts *list, struct bytes text)
{
    list->items =
        alloc_array_resize(list->items, list->count + 2, sizeof(*list->items));
    list->items[list->count++] = texts_string(text);
    list->items[list->count] = NULL;
}

void texts_add_all(struct texts *list, const struct texts *more)
{
    for (size_t i = 0; i < more->count; i++) {
        texts_add(list, bytes_text(more->items[i]));
    }
}

bool texts_has(const struct texts *list, struct bytes text)
{
    for (size_t i = 0; i < list->count; i++) {
        if (bytes_equal_text(text, list->items[i])) {
            return true;
        }
    }
    return false;
}

void texts_give(struct texts *list)
{
    if (list->items == NULL) {
        list->items = alloc_zero(sizeof(list->items[0]));
    }
}

struct texts texts_copy(const struct texts *list)
{
    struct texts copy = {0};

    if (texts_given(list)) {
        texts_give(&copy);
    }
    texts_add_all(&copy, list);
    return copy;
}

void texts_done(struct texts *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->items[i]);
    }
    free(list->items);
    *list = (struct texts){0};
}
