/* SPDX-License-Identifier: Apache-2.0 */
/* Writing the journal. The file's blocks are allocated and written beforehand,
 * so a sync has no file system metadata to write. */
#include "storage/journal/journal.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "storage/journal/journal_layout.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

void journal_init(struct journal *j)
{
    uint8_t *memory = alloc_raw(JOURNAL_BYTES_MAX + JOURNAL_BLOCK_BYTES);

    *j = (struct journal){
        .fd = -1,
        .memory = memory,
        .image = memory + (-(uintptr_t)memory % JOURNAL_BLOCK_BYTES),
        .slots = alloc_raw(JOURNAL_SLOTS_MAX * sizeof(j->slots[0]))};
}

static void close_file(struct journal *j)
{
    if (j->fd >= 0) {
        close(j->fd);
    }
    j->fd = -1;
}

void journal_done(struct journal *j)
{
    close_file(j);
    free(j->memory);
    free(j->slots);
}

/* After an error, `*from` is where the writing stopped. */
static int write_synced(const struct journal *j, size_t *from, size_t to)
{
    while (*from < to) {
        ssize_t n = pwrite(j->fd, j->image + *from, to - *from, (off_t)*from);

        if (n < 0 && errno == EINVAL &&
            (fcntl(j->fd, F_GETFL) & O_DIRECT) != 0 &&
            fcntl(j->fd, F_SETFL, 0) == 0) {
            continue; /* direct I/O needs a coarser alignment here */
        }
        if (n == 0 || (n < 0 && errno != EINTR)) {
            return n == 0 ? EIO : errno;
        }
        *from += n < 0 ? 0 : (size_t)n;
    }
    /* Whatever a sync reports, it is unknown what reached the disk. */
    return fdatasync(j->fd) == 0 ? 0 : EIO;
}

int journal_wipe(struct journal *j)
{
    size_t written = 0;
    int error;

    check(journal_count(j) == 0);
    memset(j->image, 0, j->bytes);
    error = write_synced(j, &written, j->bytes);
    if (error != 0) {
        close_file(j);
    }
    return error;
}

int journal_create(struct journal *j, const char *path, size_t bytes)
{
    int error;

    check(j->fd < 0 && journal_count(j) == 0);
    check(bytes <= JOURNAL_BYTES_MAX && bytes % JOURNAL_BLOCK_BYTES == 0);
    j->fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (j->fd < 0) {
        return errno;
    }
    /* Bypassing the page cache saves a third of the time, where it works. */
    (void)fcntl(j->fd, F_SETFL, O_DIRECT);
    j->bytes = bytes;
    error = journal_wipe(j);
    if (error != 0) {
        journal_remove(j, path);
    }
    return error;
}

void journal_remove(struct journal *j, const char *path)
{
    close_file(j);
    (void)unlink(path); /* a file that stays is ignored and later replaced */
}

void journal_restart(struct journal *j, struct journal_start start)
{
    j->start = start;
    j->used = 0;
    atomic_store(&j->count, 0);
}

static void put_u32(uint8_t *at, size_t value)
{
    uint32_t little = htole32((uint32_t)value);

    memcpy(at, &little, sizeof(little));
}

static void put_u64(uint8_t *at, uint64_t value)
{
    uint64_t little = htole64(value);

    memcpy(at, &little, sizeof(little));
}

/* The sectors of an entry that has `bytes` beside their own sums. */
static size_t count_sectors(size_t bytes)
{
    const size_t each = JOURNAL_SECTOR_BYTES - JOURNAL_SUM_BYTES;

    return (bytes + each - 1) / each;
}

bool journal_begin(struct journal *j,
                   struct bytes state,
                   size_t count,
                   size_t record_bytes)
{
    uint32_t sums[JOURNAL_BYTES_MAX / JOURNAL_SECTOR_BYTES];
    size_t before = JOURNAL_HEAD_BYTES + state.len;
    size_t sectors =
        count_sectors(before + count * JOURNAL_ROW_BYTES + record_bytes);
    uint8_t *head = j->image + j->used;

    if (j->fd < 0 || j->used + sectors * JOURNAL_SECTOR_BYTES > j->bytes ||
        journal_count(j) + count > JOURNAL_SLOTS_MAX) {
        return false;
    }
    for (size_t n = 0; n < sectors; n++) {
        sums[n] = htole32(journal_layout_sum(head + n * JOURNAL_SECTOR_BYTES));
    }
    put_u64(head + 8, j->start.generation);
    put_u64(head + 16, journal_end(j));
    put_u32(head + 24, count);
    put_u32(head + 28, sectors);
    put_u32(head + 32, state.len);
    memcpy(head + JOURNAL_HEAD_BYTES, state.data, state.len);
    memcpy(head + before, sums, sectors * JOURNAL_SUM_BYTES);
    j->sums = j->used + before;
    j->table = j->sums + sectors * JOURNAL_SUM_BYTES;
    j->added = 0;
    j->end = j->table + count * JOURNAL_ROW_BYTES;
    return true;
}

uint8_t *journal_add(struct journal *j, size_t len)
{
    size_t offset = j->end;

    check(len >= JOURNAL_TIE_BYTES && offset + len <= j->bytes);
    j->slots[journal_count(j) + j->added++] =
        (struct journal_slot){(uint32_t)offset, (uint32_t)len};
    j->end += len;
    return j->image + offset;
}

/* A sector that this write does not change must not look unwritten. */
static void mark_unchanged(struct journal *j)
{
    const uint8_t *sector = j->image + j->used;

    for (size_t at = j->sums; at < j->table; at += JOURNAL_SUM_BYTES) {
        uint32_t sum = htole32(journal_layout_sum(sector));

        if (memcmp(j->image + at, &sum, sizeof(sum)) == 0) {
            j->image[at] ^= 0xa5;
            j->image[at + 3] ^= 0x5a;
        }
        sector += JOURNAL_SECTOR_BYTES;
    }
}

/* Fill in the table and the checksum, now that the records are there. */
static void seal(struct journal *j)
{
    const struct journal_slot *slot = j->slots + journal_count(j);
    uint8_t *checked = j->image + j->used + JOURNAL_CHECKSUM_BYTES;
    uint8_t *row = j->image + j->table;

    for (size_t n = 0; n < j->added; n++, slot++, row += JOURNAL_ROW_BYTES) {
        put_u32(row, slot->len);
        memcpy(row + sizeof(uint32_t),
               j->image + slot->offset + slot->len - JOURNAL_TIE_BYTES,
               JOURNAL_TIE_BYTES);
    }
    put_u64(j->image + j->used,
            hash_checksum(bytes_of(checked, (size_t)(row - checked))));
}

int journal_write(struct journal *j)
{
    size_t end = journal_layout_blocks(j->end);
    size_t written = j->used;
    int error;

    memset(j->image + j->end, 0, end - j->end);
    mark_unchanged(j);
    seal(j);
    error = write_synced(j, &written, end);
    if (error != 0) {
        /* The image differs from the file now, so further sums would be wrong.
         * The entry counts as torn only if its last sector is untouched. */
        close_file(j);
        return written > (j->end - 1) / JOURNAL_SECTOR_BYTES *
                             JOURNAL_SECTOR_BYTES
                   ? EIO
                   : error;
    }
    j->used = end;
    atomic_fetch_add_explicit(&j->count, j->added, memory_order_release);
    return 0;
}
