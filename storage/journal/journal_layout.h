/* SPDX-License-Identifier: Apache-2.0 */
/* The sizes within an entry (journal.h), for its writer and its reader. */
#ifndef STORAGE_JOURNAL_JOURNAL_LAYOUT_H
#define STORAGE_JOURNAL_JOURNAL_LAYOUT_H

#include "storage/journal/journal.h"

#include <endian.h>

#define JOURNAL_CHECKSUM_BYTES ((size_t)8)
#define JOURNAL_HEAD_BYTES ((size_t)36)
#define JOURNAL_SECTOR_BYTES ((size_t)512)
#define JOURNAL_SUM_BYTES ((size_t)4)
#define JOURNAL_ROW_BYTES ((size_t)8)
#define JOURNAL_TIE_BYTES ((size_t)4)

/* A record and its row take more than 32 bytes. */
#define JOURNAL_SLOTS_MAX (JOURNAL_BYTES_MAX / 32)

static inline size_t journal_layout_blocks(size_t bytes)
{
    return (bytes + JOURNAL_BLOCK_BYTES - 1) & ~(JOURNAL_BLOCK_BYTES - 1);
}

/* The sum of a sector's 64-bit words, with its upper half folded in. */
static inline uint32_t journal_layout_sum(const uint8_t *sector)
{
    uint64_t sum = 0;

    for (size_t at = 0; at < JOURNAL_SECTOR_BYTES; at += sizeof(sum)) {
        uint64_t word;

        memcpy(&word, sector + at, sizeof(word));
        sum += le64toh(word);
    }
    return (uint32_t)(sum ^ (sum >> 32));
}

#endif
