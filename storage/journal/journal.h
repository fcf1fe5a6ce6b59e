/* SPDX-License-Identifier: Apache-2.0 */
/* The journal: a small file that makes the newest records durable with one
 * write and one sync, until LMDB takes many of them in one transaction.
 *
 * The file has a fixed size and is overwritten from its start in each
 * generation. An entry holds one batch and begins on a block boundary, so a
 * write never touches a block that was acknowledged earlier:
 *
 *     u64  checksum of what follows, up to the records (base/hash)
 *     u64  generation
 *     u64  place of the first record
 *     u32  count of records
 *     u32  count of the 512-byte sectors of the entry
 *     u32  length of the state
 *     state, which the journal does not interpret
 *     for each sector, u32: a sum of what it held before this write
 *     count times: u32 length, and the record's last four bytes
 *     records
 *     zeros up to the next block
 *
 * Integers are little-endian. A record ends with its own checksum, so its last
 * bytes tie it to its entry. The sums tell a write that a power cut has torn
 * from one that was complete and was damaged later. Clients cannot forge an
 * entry within a record, because they do not know the generation.
 *
 * A last entry is torn if it has an invalid head or an unwritten sector. An
 * invalid head that has the right generation and fits into one sector cannot be
 * torn, so as the last entry it counts as one damaged record.
 *
 * The journal keeps an image of the file in memory, from which it writes and
 * from which readers get the records. One thread writes. Others may call the
 * functions under "Reading" meanwhile, but not during journal_restart().
 * Errors are errno values. */
#ifndef STORAGE_JOURNAL_JOURNAL_H
#define STORAGE_JOURNAL_JOURNAL_H

#include "base/bytes.h"

#include <stdatomic.h>

#define JOURNAL_BLOCK_BYTES ((size_t)4096)
#define JOURNAL_BYTES_MAX ((size_t)1 << 20)

/* Which entries count: the log stores this in the transaction that takes the
 * records of the generation before. */
struct journal_start {
    uint64_t generation;
    uint64_t place;    /* of the first record */
    uint64_t bytes;    /* of the file */
    uint64_t previous; /* the last generation with entries; 0: unknown */
};

struct journal_slot {
    uint32_t offset;
    uint32_t len;
};

struct journal {
    int fd;       /* -1: the journal takes no entries */
    size_t bytes; /* of the file */
    size_t used;  /* by the entries of this generation */
    uint8_t *memory;
    uint8_t *image; /* within `memory`, aligned for direct I/O */
    struct journal_start start;
    struct journal_slot *slots; /* one for each record, in order */
    atomic_size_t count;        /* of durable records */
    bool changing;              /* a node wrote the file while it was loaded */

    /* The entry between journal_begin() and journal_write(). */
    size_t sums;
    size_t table;
    size_t added;
    size_t end;
};

void journal_init(struct journal *j);
void journal_done(struct journal *j);

/* Writing. */

/* Create the file with `bytes` of zeros, a multiple of the block size, and sync
 * it. The caller syncs the directory. After an error there is no file. */
[[nodiscard]] int journal_create(struct journal *j,
                                 const char *path,
                                 size_t bytes);

/* Close the file and remove it. */
void journal_remove(struct journal *j, const char *path);

/* Overwrite the file with zeros and sync it. The journal has no records. After
 * an error it takes no entries until it is created again. */
[[nodiscard]] int journal_wipe(struct journal *j);

/* Forget all records, and write the next entry at the start of the file. */
void journal_restart(struct journal *j, struct journal_start start);

/* Begin an entry of `count` records with `record_bytes` in all. False: the
 * journal has no room for it. */
bool journal_begin(struct journal *j,
                   struct bytes state,
                   size_t count,
                   size_t record_bytes);

/* Where to encode the entry's next record. */
uint8_t *journal_add(struct journal *j, size_t len);

/* Write the entry and sync it; then readers see its records. After an error
 * they do not, and the journal takes no entries until it is created again. With
 * EIO the entry may be on disk; with a full disk it is not. */
[[nodiscard]] int journal_write(struct journal *j);

/* Recovery. */

/* Read the file into memory. The journal has no records yet. */
[[nodiscard]] int journal_load(struct journal *j, const char *path);

struct journal_recovery {
    struct journal_start start;
    bool (*is_whole)(struct bytes record);
    /* Called for each entry that counts, in order. */
    void (*on_entry)(void *context, uint64_t first_place, struct bytes state);
    void *context;
};

/* Find the records of the loaded file. A last entry that is torn was never
 * acknowledged, and is left out. Any other may have been, so its records keep
 * their places even if they are damaged, and those that cannot be found at all
 * become one-byte records. A last entry with a damaged head becomes one such
 * record. */
void journal_load_records(struct journal *j, const struct journal_recovery *r);

/* After that: whether the file is of another time or log, or begins with
 * damage. It reads the file again, to tell that from a running node's writes.
 */
bool journal_load_is_wrong(const struct journal *j, const char *path);

/* Reading. */

static inline size_t journal_count(const struct journal *j)
{
    return atomic_load_explicit(&j->count, memory_order_acquire);
}

/* The place after the last record. */
static inline uint64_t journal_end(const struct journal *j)
{
    return j->start.place + journal_count(j);
}

/* False: the journal has no record at `place`. */
static inline bool journal_get(const struct journal *j,
                               uint64_t place,
                               struct bytes *ret)
{
    const struct journal_slot *slot;

    if (place < j->start.place || place >= journal_end(j)) {
        return false;
    }
    slot = &j->slots[place - j->start.place];
    *ret = bytes_of(j->image + slot->offset, slot->len);
    return true;
}

#endif
