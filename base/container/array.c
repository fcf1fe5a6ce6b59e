/* SPDX-License-Identifier: Apache-2.0 */
/* The index arithmetic around memmove() and qsort(), with its bounds. */
#include "base/container/array.h"

#include "base/alloc.h"
#include "base/check.h"

#include <stdlib.h>
#include <string.h>

void *array_grow(void *array,
                 size_t count,
                 size_t *capacity,
                 size_t element_bytes)
{
    check(count <= *capacity);
    if (count < *capacity) {
        return array;
    }
    *capacity = 2 * count + 16;
    return alloc_array_resize(array, *capacity, element_bytes);
}

void array_open(void *array, size_t count, size_t at, size_t element_bytes)
{
    uint8_t *slot = (uint8_t *)array + at * element_bytes;

    check(at <= count);
    memmove(slot + element_bytes, slot, (count - at) * element_bytes);
}

void array_remove(void *array, size_t count, size_t at, size_t element_bytes)
{
    uint8_t *slot = (uint8_t *)array + at * element_bytes;

    check(at < count);
    memmove(slot, slot + element_bytes, (count - at - 1) * element_bytes);
}

bool array_has_u64(const uint64_t *array, size_t count, uint64_t value)
{
    for (size_t i = 0; i < count; i++) {
        if (array[i] == value) {
            return true;
        }
    }
    return false;
}

static int compare(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

void array_sort_u64(uint64_t *array, size_t count)
{
    qsort(array, count, sizeof(array[0]), compare);
}

bool array_search_u64(const uint64_t *array, size_t count, uint64_t value)
{
    return bsearch(&value, array, count, sizeof(array[0]), compare) != NULL;
}
