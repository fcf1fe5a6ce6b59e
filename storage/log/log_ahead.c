/* SPDX-License-Identifier: Apache-2.0 */
/* LMDB does not tell where a page is before it reads it. But it allocates pages
 * in ascending order, also when it reuses them, so the next records usually
 * follow in the file. */
#include "storage/log/log_ahead.h"

#include "base/inlining.h"
#include "base/larger.h"
#include "storage/log/log.h"

#include <stdbool.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#define PAGE_BYTES ((uintptr_t)4096)

/* Linux shortens a request to the device's limit, which may be this low. */
#define CHUNK_BYTES ((uintptr_t)128 << 10)

/* The shortest run that reads ahead, in records. */
#define RUN_MIN 32

#define ASKED_COUNT 64

static _Thread_local struct {
    uintptr_t page; /* the address of the one in which the last value began */
    uintptr_t end;  /* of that value */
    uint64_t run;
    uint64_t asked[ASKED_COUNT]; /* recent chunks, by their address */
} last;

/* A chunk is asked for at most once a second, so readers of the same events
 * share one system call. After that, the kernel may have dropped it again. */
static void ask(MDB_txn *txn, uintptr_t from, uintptr_t until)
{
    const uint64_t second = (uint64_t)time(NULL) << 48;
    unsigned flags = 0;

    (void)mdb_env_get_flags(mdb_txn_env(txn), &flags);
    for (; (flags & MDB_NORDAHEAD) != 0 && from < until; from += CHUNK_BYTES) {
        uint64_t *asked = &last.asked[from / CHUNK_BYTES % ASKED_COUNT];
        uintptr_t page = from & -(uintptr_t)getpagesize();
        size_t len = smaller(until, from + CHUNK_BYTES) - page;

        if (*asked != (second ^ from)) {
            (void)madvise((void *)page, len, MADV_WILLNEED);
        }
        *asked = second ^ from;
    }
}

static INLINE_NEVER void enter(MDB_txn *txn, MDB_cursor_op op, MDB_val value)
{
    /* A damaged page may name any length. */
    const uintptr_t at = (uintptr_t)value.mv_data;
    const uintptr_t end = at + smaller(value.mv_size, LOG_RECORD_BYTES_MAX);
    const bool back = last.page - end <= 2 * PAGE_BYTES;

    /* A wildcard's scan jumps forward over other channels. */
    const size_t gap = op == MDB_SET_RANGE ? 4 * CHUNK_BYTES : 2 * PAGE_BYTES;

    /* A scan that meets a break in the file's order goes on with less. */
    if (!back && (at < last.page || at > last.end + gap)) {
        last.run = op == MDB_NEXT ? smaller(last.run, 2 * RUN_MIN) : 0;
    }
    if (last.run >= RUN_MIN) {
        size_t reach = smaller(last.run / 2 * PAGE_BYTES, 16 * CHUNK_BYTES);
        uintptr_t from = (back ? at - reach : at) & -CHUNK_BYTES;

        ask(txn, from, (end + !back * reach) | (CHUNK_BYTES - 1));
    } else if (end - at > PAGE_BYTES) {
        ask(txn, at, end);
    }
    last.run += end - at > PAGE_BYTES; /* a page of a replay has few of these */
    last.page = at & -PAGE_BYTES;
    last.end = end;

    /* The processor does not foresee the next page either, because a page's
     * records lie in descending order. A line of its cache has 64 bytes. */
    for (size_t n = 0; op == MDB_NEXT && n < PAGE_BYTES; n += 64) {
        __builtin_prefetch((void *)(last.page + PAGE_BYTES + n));
    }
}

void log_ahead_read(MDB_cursor *cursor, MDB_cursor_op op, MDB_val value)
{
    last.run++;
    if ((uintptr_t)value.mv_data - last.page >= PAGE_BYTES) {
        enter(mdb_cursor_txn(cursor), op, value);
    }
}

/* One edit in 64 looks up a record whose page it has not copied yet. */
void log_ahead_edit(MDB_txn *txn, MDB_dbi events, uint64_t place)
{
    MDB_val key = {sizeof(place), &(uint64_t){place + 128}};
    MDB_val value;

    if (place % 64 == 0 && mdb_get(txn, events, &key, &value) == 0) {
        uintptr_t from = (uintptr_t)value.mv_data & -CHUNK_BYTES;

        ask(txn, from, from + 3 * CHUNK_BYTES);
    }
}
