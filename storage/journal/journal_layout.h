/* SPDX-License-Identifier: Apache-2.0 */
/* The sizes within an entry (journal.h), for its writer and its reader. */
#ifndef STORAGE_JOURNAL_JOURNAL_LAYOUT_H
#define STORAGE_JOURNAL_JOURNAL_LAYOUT_H

#include "storage/journal/journal.h"

#define JOURNAL_CHECKSUM_BYTES ((size_t)8)
#define JOURNAL_HEAD_BYTES ((size_t)32)
#define JOURNAL_ROW_BYTES ((size_t)8)
#define JOURNAL_TIE_BYTES ((size_t)4)

/* A record and its row take more than 32 bytes. */
#define JOURNAL_SLOTS_MAX (JOURNAL_BYTES_MAX / 32)

static inline size_t journal_layout_blocks(size_t bytes)
{
    return (bytes + JOURNAL_BLOCK_BYTES - 1) & ~(JOURNAL_BLOCK_BYTES - 1);
}

#endif
