/* SPDX-License-Identifier: Apache-2.0 */
/* Writing the journal. The file's blocks are allocated and written beforehand,
 * so a sync has no file system metadata to write. */
#include "storage/journal/journal.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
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
        .slots = alloc_array(JOURNAL_SLOTS_MAX, sizeof(j->slots[0]))};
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

/* Reading a journal's file after a crash, or beside the node that writes it. */

struct journal_entry {
    uint64_t checksum;
    uint64_t generation;
    uint64_t first_place;
    size_t count;
    struct bytes state;
    struct bytes sums;
    struct bytes rows;
    size_t begin;   /* offset of the entry */
    size_t records; /* offset of the first */
    size_t end;     /* offset of the next entry */
};

static int read_file(int fd, uint8_t *to, size_t *ret_len)
{
    size_t len = 0;

    while (len < JOURNAL_BYTES_MAX) {
        ssize_t n = pread(fd, to + len, JOURNAL_BYTES_MAX - len, (off_t)len);

        if (n == 0) {
            break;
        }
        if (n < 0 && errno != EINTR) {
            return errno;
        }
        len += n < 0 ? 0 : (size_t)n;
    }
    *ret_len = len;
    return 0;
}

/* One read is not atomic: beside a node it may miss an entry and see the next.
 * The second read tells that from damage. */
int journal_load(struct journal *j, const char *path)
{
    AUTO_FREE uint8_t *again = NULL;
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    size_t len = 0;
    int error;

    if (fd < 0) {
        return errno;
    }
    again = alloc_raw(JOURNAL_BYTES_MAX);
    error = read_file(fd, j->image, &j->bytes);
    if (error == 0) {
        error = read_file(fd, again, &len);
    }
    close(fd);
    j->changing = len != j->bytes || memcmp(again, j->image, len) != 0;
    return error;
}

/* False: nothing at `offset` has the shape of a head. */
static bool parse_head(const struct journal *j,
                       size_t offset,
                       struct journal_entry *e)
{
    struct bytes rest = bytes_of(j->image + offset, j->bytes - offset);
    uint32_t count;
    uint32_t sectors;

    if (!bytes_take_u64(&rest, &e->checksum) ||
        !bytes_take_u64(&rest, &e->generation) ||
        !bytes_take_u64(&rest, &e->first_place) ||
        !bytes_take_u32(&rest, &count) || count > JOURNAL_SLOTS_MAX ||
        !bytes_take_u32(&rest, &sectors) ||
        !bytes_take_blob(&rest, &e->state) ||
        !bytes_take(&rest, sectors * JOURNAL_SUM_BYTES, &e->sums) ||
        !bytes_take(&rest, count * JOURNAL_ROW_BYTES, &e->rows)) {
        return false;
    }
    e->count = count;
    e->begin = offset;
    e->records = j->bytes - rest.len;
    return true;
}

static bool has_valid_head(const struct journal *j,
                           const struct journal_entry *e)
{
    size_t checked = e->begin + JOURNAL_CHECKSUM_BYTES;

    return e->checksum ==
           hash_checksum(bytes_of(j->image + checked, e->records - checked));
}

/* False: no entry of this generation, with places from `place` on, has a valid
 * head at `offset`. */
static bool read_head(const struct journal *j,
                      size_t offset,
                      uint64_t place,
                      struct journal_entry *e)
{
    return parse_head(j, offset, e) && e->generation == j->start.generation &&
           e->first_place >= place &&
           e->first_place - j->start.place <= JOURNAL_SLOTS_MAX - e->count &&
           has_valid_head(j, e);
}

static bool has_changed(const struct journal *j, const char *path)
{
    CLEANUP(journal_done) struct journal again;

    journal_init(&again);
    return journal_load(&again, path) != 0 ||
           memcmp(again.image, j->image, JOURNAL_SECTOR_BYTES) != 0;
}

bool journal_load_is_wrong(const struct journal *j, const char *path)
{
    struct journal_entry e = {.generation = 0}; /* as in a wiped file */
    bool valid = parse_head(j, 0, &e) && has_valid_head(j, &e);

    if (e.generation == 0 || e.generation == j->start.generation) {
        return false;
    }
    return (valid && e.first_place >= j->start.place) ||
           (j->start.previous != 0 && e.generation != j->start.previous &&
            journal_count(j) == 0 && !has_changed(j, path));
}

/* Whether the invalid head at `offset` was written and was damaged later: a
 * power cut cannot tear a head that fits into one sector. */
static bool is_damaged_head(const struct journal *j, size_t offset)
{
    struct journal_entry e;

    return offset < j->bytes && parse_head(j, offset, &e) &&
           e.generation == j->start.generation &&
           e.records - e.begin <= JOURNAL_SECTOR_BYTES;
}

/* What stands for a record that cannot be found: too short to be whole. */
static const struct journal_slot missing = {.offset = 0, .len = 1};

/* Note where the entry's records are. False: some are not whole. */
static bool read_records(struct journal *j,
                         const struct journal_recovery *r,
                         struct journal_entry *e)
{
    struct journal_slot *slot = j->slots + (e->first_place - j->start.place);
    struct bytes rest = bytes_of(j->image + e->records, j->bytes - e->records);
    struct bytes tie;
    bool all = true;
    uint32_t len;

    while (bytes_take_u32(&e->rows, &len) &&
           bytes_take(&e->rows, JOURNAL_TIE_BYTES, &tie)) {
        struct journal_slot found = {(uint32_t)(j->bytes - rest.len), len};
        struct bytes record;

        if (!bytes_take(&rest, len, &record)) {
            rest = bytes_from(rest, rest.len);
            found = missing;
            all = false;
        } else if (!r->is_whole(record)) {
            all = false;
        } else if (!bytes_ends_with(record, tie)) {
            found = missing; /* it is left from an earlier generation */
            all = false;
        }
        *slot++ = found;
    }
    e->end = journal_layout_blocks(j->bytes - rest.len);
    return all;
}

/* Whether a sector of the entry still has what it had before the write. A
 * repeated byte has a sum near 0, so that sum alone proves no empty sector. */
static bool is_torn(const struct journal *j, const struct journal_entry *e)
{
    static const uint8_t empty[JOURNAL_SECTOR_BYTES];
    struct bytes sums = e->sums;
    size_t at = e->begin;
    uint32_t sum;

    for (; bytes_take_u32(&sums, &sum) && at + JOURNAL_SECTOR_BYTES <= j->bytes;
         at += JOURNAL_SECTOR_BYTES) {
        if (sum == 0 ? memcmp(j->image + at, empty, sizeof(empty)) == 0
                     : sum == journal_layout_sum(j->image + at)) {
            return true;
        }
    }
    return false;
}

static void keep(struct journal *j,
                 const struct journal_recovery *r,
                 const struct journal_entry *e)
{
    r->on_entry(r->context, e->first_place, e->state);
    atomic_store(&j->count, e->first_place + e->count - j->start.place);
}

/* Every place before `place` may have been acknowledged. */
static void keep_before(struct journal *j, uint64_t place)
{
    while (journal_end(j) < place && journal_count(j) < JOURNAL_SLOTS_MAX) {
        j->slots[atomic_fetch_add(&j->count, 1)] = missing;
    }
}

/* No valid head follows `end`. `damaged` is the last entry if it is not whole.
 */
static void keep_last(struct journal *j,
                      const struct journal_recovery *r,
                      const struct journal_entry *damaged,
                      size_t end)
{
    bool followed = is_damaged_head(j, end);

    if (damaged->count > 0 && (followed || !is_torn(j, damaged))) {
        keep(j, r, damaged);
    }
    if (followed) {
        keep_before(j, journal_end(j) + 1);
    }
}

void journal_load_records(struct journal *j, const struct journal_recovery *r)
{
    struct journal_entry damaged = {.count = 0};
    uint64_t place = r->start.place;
    size_t offset = 0;
    size_t end = 0; /* of the last entry with a valid head */

    journal_restart(j, r->start);
    while (offset < j->bytes) {
        struct journal_entry e;
        bool found = read_head(j, offset, place, &e);

        if (j->changing && (!found || damaged.count > 0)) {
            break;
        }
        if (!found) {
            offset += JOURNAL_BLOCK_BYTES;
            continue;
        }
        if (damaged.count > 0) {
            keep(j, r, &damaged);
        }
        keep_before(j, e.first_place);
        damaged.count = 0;
        if (read_records(j, r, &e)) {
            keep(j, r, &e);
        } else {
            damaged = e;
        }
        place = e.first_place + e.count;
        offset = end = e.end;
    }
    if (!j->changing) {
        keep_last(j, r, &damaged, end);
    }
}
