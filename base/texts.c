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
        alloc_resize(list->items, (list->count + 1) * sizeof(*list->items));
    list->items[list->count++] = texts_string(text);
}

struct texts texts_copy(const struct texts *list)
{
    struct texts copy = {0};

    for (size_t i = 0; i < list->count; i++) {
        texts_add(&copy, bytes_text(list->items[i]));
    }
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
