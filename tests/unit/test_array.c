/* SPDX-License-Identifier: Apache-2.0 */
/* Elements keep their order, and nothing beyond them changes. */
#include "base/container/array.h"
#include "tests/lib/tap.h"

#include <stdlib.h>
#include <string.h>

TAP_CASE(an_array_opens_at_any_index_up_to_its_end)
{
    uint32_t a[] = {1, 2, 0, 0, 9};

    ARRAY_OPEN(a, 2, 2);
    a[2] = 3;
    ARRAY_OPEN(a, 3, 0);
    a[0] = 7;
    tap_check(memcmp(a, (uint32_t[]){7, 1, 2, 3, 9}, sizeof(a)) == 0);
}

TAP_CASE(an_array_closes_over_a_removed_element)
{
    uint32_t a[] = {1, 2, 3, 4, 9};

    ARRAY_REMOVE(a, 4, 3);
    ARRAY_REMOVE(a, 3, 0);
    tap_check(memcmp(a, (uint32_t[]){2, 3, 3, 4, 9}, sizeof(a)) == 0);
}

TAP_CASE(an_array_sorts_numbers_as_unsigned)
{
    uint64_t a[] = {UINT64_MAX, 5, 0, 5};

    array_sort_u64(a, 4);
    tap_check(memcmp(a, (uint64_t[]){0, 5, 5, UINT64_MAX}, sizeof(a)) == 0);
}

TAP_CASE(a_sorted_array_is_searched_up_to_its_count)
{
    const uint64_t a[] = {0, 5, 5, UINT64_MAX};

    for (size_t i = 0; i < 4; i++) {
        tap_check(array_search_u64(a, 4, a[i]));
    }
    tap_check(!array_search_u64(a, 4, 6) && !array_search_u64(a, 0, 0));
    tap_check(!array_search_u64(a, 3, UINT64_MAX));
}

TAP_CASE(an_array_keeps_its_elements_as_it_grows)
{
    uint64_t *a = NULL;
    size_t capacity = 0;

    for (size_t count = 0; count < 100; count++) {
        a = ARRAY_GROW(a, count, &capacity);
        tap_check(capacity > count && capacity <= 2 * count + 16);
        a[count] = count;
    }
    for (size_t i = 0; i < 100; i++) {
        tap_check(a[i] == i);
    }
    free(a);
}

TAP_CASE(a_search_ends_at_the_count)
{
    const uint64_t a[] = {7, 5, 9};

    tap_check(array_has_u64(a, 2, 7) && array_has_u64(a, 2, 5));
    tap_check(!array_has_u64(a, 2, 9) && !array_has_u64(NULL, 0, 0));
}

TAP_MAIN()
