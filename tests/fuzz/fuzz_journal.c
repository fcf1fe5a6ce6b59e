/* SPDX-License-Identifier: Apache-2.0 */
/* A journal's file from anywhere: recovery stays within the file, and reports
 * entries in order. Each input is tried as it is and with the checksums of its
 * heads put right, so that mutations get behind them. */
#include "base/check.h"
#include "base/hash.h"
#include "base/larger.h"
#include "storage/journal/journal_layout.h"
#include "storage/log/record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

/* So many bytes of the input begin each block, and zeros follow. */
#define PIECE_BYTES ((size_t)256)

static const struct journal_start start = {.generation = 1, .place = 1};

/* Any record of an even length passes, so that ties are compared as well. */
static bool is_whole(struct bytes bytes)
{
    struct record record;

    return record_decode(bytes, &record) == 0 || bytes.len % 2 == 0;
}

static void on_entry(void *context, uint64_t first_place, struct bytes state)
{
    uint64_t *last = context;

    check(first_place >= *last);
    *last = first_place;
    (void)hash_checksum(state);
}

static void recover(struct journal *j, bool changing)
{
    uint64_t last = start.place;
    const struct journal_recovery recovery = {.start = start,
                                              .is_whole = is_whole,
                                              .on_entry = on_entry,
                                              .context = &last};
    struct bytes record;

    j->changing = changing;
    journal_load_records(j, &recovery);
    check(journal_count(j) <= JOURNAL_SLOTS_MAX && journal_end(j) >= last);
    for (uint64_t n = start.place; journal_get(j, n, &record); n++) {
        check(record.data + record.len <= j->image + j->bytes);
    }
}

static void seal(uint8_t *head, size_t room)
{
    struct bytes rest = bytes_of(head, room);
    struct bytes skipped;
    uint32_t count;
    uint32_t sectors;
    uint64_t sum;

    if (bytes_take(&rest, 3 * sizeof(uint64_t), &skipped) &&
        bytes_take_u32(&rest, &count) && bytes_take_u32(&rest, &sectors) &&
        bytes_take_blob(&rest, &skipped) &&
        bytes_take(&rest,
                   sectors * JOURNAL_SUM_BYTES + count * JOURNAL_ROW_BYTES,
                   &skipped)) {
        sum = htole64(hash_checksum(
            bytes_of(head + sizeof(sum), room - rest.len - sizeof(sum))));
        memcpy(head, &sum, sizeof(sum));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct journal j;
    size_t at = 0;

    journal_init(&j);
    for (size_t n = 0; n < len && at < JOURNAL_BYTES_MAX; n += PIECE_BYTES) {
        size_t piece = smaller(len - n, PIECE_BYTES);

        memset(j.image + at, 0, JOURNAL_BLOCK_BYTES);
        memcpy(j.image + at, data + n, piece);
        j.bytes = at + piece;
        at += JOURNAL_BLOCK_BYTES;
    }
    recover(&j, false);
    while (at > 0) {
        at -= JOURNAL_BLOCK_BYTES;
        seal(j.image + at, j.bytes - at);
    }
    recover(&j, false);
    recover(&j, true);
    journal_done(&j);
    return 0;
}
