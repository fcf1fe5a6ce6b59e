/* SPDX-License-Identifier: Apache-2.0 */
/* Operations on plain arrays. The caller owns the memory and the count. */
#ifndef BASE_CONTAINER_ARRAY_H
#define BASE_CONTAINER_ARRAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The array, with room for one element after its `count`. If that equals
 * `*capacity`, the array is reallocated and `*capacity` about doubles. */
#define ARRAY_GROW(array, count, capacity) \
    array_grow((array), (count), (capacity), sizeof(__typeof__((array)[0])))

/* Make room at index `at` among `count` elements, by moving the later ones up.
 * The array must have room for one more. */
#define ARRAY_OPEN(array, count, at) \
    array_open((array), (count), (at), sizeof(__typeof__((array)[0])))

/* Remove the element at index `at` from `count` elements, and keep their order.
 */
#define ARRAY_REMOVE(array, count, at) \
    array_remove((array), (count), (at), sizeof(__typeof__((array)[0])))

void *array_grow(void *array,
                 size_t count,
                 size_t *capacity,
                 size_t element_bytes);
void array_open(void *array, size_t count, size_t at, size_t element_bytes);
void array_remove(void *array, size_t count, size_t at, size_t element_bytes);

bool array_has_u64(const uint64_t *array, size_t count, uint64_t value);

/* Sort in ascending order. */
void array_sort_u64(uint64_t *array, size_t count);

/* As array_has_u64(), in logarithmic time, after array_sort_u64(). */
bool array_search_u64(const uint64_t *array, size_t count, uint64_t value);

#endif
