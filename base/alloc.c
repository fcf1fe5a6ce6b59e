/* SPDX-License-Identifier: Apache-2.0 */
/* The one place where malloc's failure is met. An allocation of nothing is one
 * byte, so that the result is never NULL. */
#include "base/alloc.h"

#include <sodium.h>
#include <stdckdint.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CACHED_BYTES_MAX 1024

static void *not_null(void *memory, size_t size)
{
    if (memory == NULL) {
        fprintf(
            stderr, "weir: out of memory: cannot allocate %zu bytes\n", size);
        abort();
    }
    return memory;
}

void *alloc_raw(size_t size)
{
    return not_null(malloc(size > 0 ? size : 1), size);
}

/* The calloc() of glibc 2.36 locks the arena instead of using the thread's
 * cache. Without `volatile`, a compiler turns the two calls back into it. */
void *alloc_zero(size_t size)
{
    void *volatile memory;

    if (size > CACHED_BYTES_MAX) {
        return not_null(calloc(1, size), size);
    }
    memory = alloc_raw(size);
    return memset(memory, 0, size);
}

void *alloc_resize(void *old, size_t size)
{
    return not_null(realloc(old, size > 0 ? size : 1), size);
}

size_t alloc_size(size_t head, size_t count, size_t size)
{
    size_t total;

    if (ckd_mul(&total, count, size) || ckd_add(&total, total, head)) {
        (void)not_null(NULL, SIZE_MAX);
    }
    return total;
}

void *alloc_array(size_t count, size_t size)
{
    return alloc_raw(alloc_size(0, count, size));
}

void *alloc_array_zero(size_t count, size_t size)
{
    return alloc_zero(alloc_size(0, count, size));
}

void *alloc_array_resize(void *old, size_t count, size_t size)
{
    return alloc_resize(old, alloc_size(0, count, size));
}

char *alloc_text(const char *text)
{
    size_t size = strlen(text) + 1;

    return memcpy(alloc_raw(size), text, size);
}

void *alloc_secret(size_t size)
{
    return not_null(sodium_malloc(size), size);
}

void alloc_secret_free(void *secret)
{
    sodium_free(secret);
}
