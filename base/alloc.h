/* SPDX-License-Identifier: Apache-2.0 */
/* Memory. Every amount weir asks for is bounded by a named limit, so running
 * out is not a state to serve in: the process says so and ends. What it had
 * acknowledged is on disk.
 *
 * All of it is the caller's, who gives it back by free(). No result is NULL, be
 * the size 0. */
#ifndef BASE_ALLOC_H
#define BASE_ALLOC_H

#include <stddef.h>

void *alloc_raw(size_t size); /* with anything in it */
void *alloc_zero(size_t size);

/* As realloc(): what `old` held moves along, and `old` is gone. NULL: new. */
void *alloc_resize(void *old, size_t size);

/* The same for `count` elements of `size` bytes. A product that overflows ends
 * the process, instead of giving less memory than the caller will use. */
void *alloc_array(size_t count, size_t size);
void *alloc_array_zero(size_t count, size_t size);
void *alloc_array_resize(void *old, size_t count, size_t size);

/* The size of `head` bytes and such an array, with the same check. */
size_t alloc_size(size_t head, size_t count, size_t size);

char *alloc_text(const char *text); /* a copy */

/* For secrets, after sodium_init(): pages of their own, which are not swapped
 * as far as the system allows, not dumped, and wiped when they are given back.
 */
void *alloc_secret(size_t size);
void alloc_secret_free(void *secret); /* accepts NULL */

#endif
