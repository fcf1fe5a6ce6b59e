/* SPDX-License-Identifier: Apache-2.0 */
/* The measured node has the C library's heap to itself, as in a process of its
 * own. Otherwise the allocations of its peers and clients would lie between its
 * own, and malloc_trim() would walk theirs too. Those get a simple heap with a
 * list of free blocks for each size.
 *
 * Free space between the measured node's allocations does not count. */
#include "tests/bench/million.h"

#include "base/check.h"

#include <sys/mman.h>

#define CHUNK_HEADER_BYTES 8

#define OTHERS_BYTES ((size_t)64 << 30) /* of address space */
#define BLOCK_STEP 16                   /* between the sizes of small blocks */
#define BLOCK_SMALL_MAX 1024            /* larger sizes are powers of two */
#define BLOCK_MAX ((size_t)512 << 10)   /* the C library maps larger ones */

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

/* A block of the others' heap begins with its size, in one word. A free one
 * continues with the address of the next. */
static uint8_t *others_begin;
static uint8_t *others_end;
static void *free_blocks[BLOCK_MAX / BLOCK_STEP + 1];

static bool is_measured(void)
{
    const struct million_thread *t = million_threads_current;

    return t != NULL && t->node->measured && !million_heap_paused;
}

static bool is_others(const void *memory)
{
    return (uintptr_t)memory - (uintptr_t)others_begin <
           (uintptr_t)others_end - (uintptr_t)others_begin;
}

static bool fits_others(size_t size)
{
    return !is_measured() && size <= BLOCK_MAX - sizeof(size_t);
}

static size_t *size_of(void *memory)
{
    return (size_t *)memory - 1;
}

static void *others_malloc(size_t size)
{
    size_t block = BLOCK_STEP;
    void *memory;

    while (block < size + sizeof(size_t)) {
        block += block < BLOCK_SMALL_MAX ? BLOCK_STEP : block;
    }
    memory = free_blocks[block / BLOCK_STEP];
    if (memory != NULL) {
        memcpy(&free_blocks[block / BLOCK_STEP], memory, sizeof(memory));
        return memory;
    }
    if (others_begin == NULL) {
        others_begin = mmap(NULL,
                            OTHERS_BYTES,
                            PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE,
                            -1,
                            0);
        check(others_begin != MAP_FAILED);
        (void)madvise(
            others_begin, OTHERS_BYTES, MADV_HUGEPAGE); /* for speed */
        others_end = others_begin + BLOCK_STEP - sizeof(size_t);
    }
    memory = others_end + sizeof(size_t);
    others_end += block;
    check((size_t)(others_end - others_begin) <= OTHERS_BYTES);
    *size_of(memory) = block;
    return memory;
}

static void others_free(void *memory)
{
    void **first = &free_blocks[*size_of(memory) / BLOCK_STEP];

    memcpy(memory, first, sizeof(*first));
    *first = memory;
}

static void *others_realloc(void *old, size_t size)
{
    size_t room = *size_of(old) - sizeof(size_t);
    void *memory;

    if (size <= room) {
        return old;
    }
    memory = million_heap_malloc(size);
    memcpy(memory, old, room);
    others_free(old);
    return memory;
}

static void *count(void *memory, int64_t sign)
{
    if (memory != NULL && is_measured()) {
        million_threads_current->node->heap_bytes +=
            sign * (int64_t)(libc_usable_size(memory) + CHUNK_HEADER_BYTES);
    }
    return memory;
}

void *million_heap_malloc(size_t size)
{
    return fits_others(size) ? others_malloc(size)
                             : count(libc_malloc(size), 1);
}

void *million_heap_calloc(size_t items, size_t size)
{
    size_t bytes;

    if (!__builtin_mul_overflow(items, size, &bytes) && fits_others(bytes)) {
        return memset(others_malloc(bytes), 0, bytes);
    }
    return count(libc_calloc(items, size), 1);
}

void *million_heap_realloc(void *old, size_t size)
{
    if (old == NULL) {
        return million_heap_malloc(size);
    }
    return is_others(old) ? others_realloc(old, size)
                          : count(libc_realloc(count(old, -1), size), 1);
}

void *million_heap_aligned(size_t alignment, size_t size)
{
    return count(libc_memalign(alignment, size), 1);
}

void million_heap_free(void *memory)
{
    if (is_others(memory)) {
        others_free(memory);
    } else {
        libc_free(count(memory, -1));
    }
}
