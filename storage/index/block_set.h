/* SPDX-License-Identifier: Apache-2.0 */
/* A set of blocks of places. Adding a place adds its whole block. The set takes
 * 16 bytes for each 64 blocks that have a member. */
#ifndef STORAGE_INDEX_BLOCK_SET_H
#define STORAGE_INDEX_BLOCK_SET_H

#include <stddef.h>
#include <stdint.h>

#define BLOCK_SET_PLACES 32

/* A zeroed set is empty. */
struct block_set {
    struct block_set_word {
        uint64_t number;
        uint64_t bits;
    } * words; /* ascending */
    size_t count;
    size_t capacity;
};

void block_set_done(struct block_set *s);
void block_set_add(struct block_set *s, uint64_t place);

/* The first place of the first block that has `from` or a later place;
 * UINT64_MAX: there is none. */
uint64_t block_set_next(const struct block_set *s, uint64_t from);

/* Remove the blocks from the one that has `from` to the last one that ends
 * before `until`. */
void block_set_remove(struct block_set *s, uint64_t from, uint64_t until);

#endif
