/* SPDX-License-Identifier: Apache-2.0 */
/* The nodes share one heap but no allocation, so each call counts for the node
 * that makes it. Free space between allocations does not count. */
#include "tests/bench/million.h"

#define CHUNK_HEADER_BYTES 8

void *libc_malloc(size_t size) __asm__("__libc_malloc");
void *libc_calloc(size_t items, size_t size) __asm__("__libc_calloc");
void *libc_realloc(void *old, size_t size) __asm__("__libc_realloc");
void *libc_memalign(size_t alignment, size_t size) __asm__("__libc_memalign");
void libc_free(void *memory) __asm__("__libc_free");
size_t libc_usable_size(void *memory) __asm__("malloc_usable_size");

void *million_heap_malloc(size_t size) MILLION_REPLACES(malloc);
void *million_heap_calloc(size_t items, size_t size) MILLION_REPLACES(calloc);
void *million_heap_realloc(void *old, size_t size) MILLION_REPLACES(realloc);
void *million_heap_aligned(size_t alignment, size_t size)
    MILLION_REPLACES(aligned_alloc);
void million_heap_free(void *memory) MILLION_REPLACES(free);

bool million_heap_paused;

static void *count(void *memory, int64_t sign)
{
    const struct million_thread *t = million_threads_current;

    if (memory != NULL && t != NULL && t->node->measured &&
        !million_heap_paused) {
        t->node->heap_bytes +=
            sign * (int64_t)(libc_usable_size(memory) + CHUNK_HEADER_BYTES);
    }
    return memory;
}

void *million_heap_malloc(size_t size)
{
    return count(libc_malloc(size), 1);
}

void *million_heap_calloc(size_t items, size_t size)
{
    return count(libc_calloc(items, size), 1);
}

void *million_heap_realloc(void *old, size_t size)
{
    return count(libc_realloc(count(old, -1), size), 1);
}

void *million_heap_aligned(size_t alignment, size_t size)
{
    return count(libc_memalign(alignment, size), 1);
}

void million_heap_free(void *memory)
{
    libc_free(count(memory, -1));
}
