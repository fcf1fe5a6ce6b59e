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

/* The longest request, which most devices take as one read. */
#define READ_BYTES (4 * CHUNK_BYTES)

/* On a cloud volume, one read costs as much as transferring this. */
#define WORTH_BYTES (10 * PAGE_BYTES)

/* The shortest run that reads ahead, in records. */
#define RUN_MIN 32

#define SLOTS 256

struct read_run {
    uintptr_t page; /* the address of the one in which the last value began */
    uintptr_t end;  /* of that value */
    uint64_t records;
    size_t slack; /* the bytes that it may skip next */
    bool back;
};

static _Thread_local struct read_run last;
static _Thread_local uint64_t asked[SLOTS]; /* recent chunks, by address */

/* Interrupted runs, by the megabyte of their `page`, and by `back`. */
static _Thread_local struct read_run paused[SLOTS][2];

/* A chunk is asked for at most once a second, so readers of the same events
 * share one system call. After that, the kernel may have dropped it again.
 * Requests overlap, so no chunk is left out if Linux shortens them. */
static void ask(MDB_txn *txn, uintptr_t from, uintptr_t until)
{
    const uint64_t second = (uint64_t)time(NULL) << 48;
    unsigned flags = 0;

    (void)mdb_env_get_flags(mdb_txn_env(txn), &flags);
    for (; (flags & MDB_NORDAHEAD) != 0 && from < until; from += CHUNK_BYTES) {
        uint64_t *slot = &asked[from / CHUNK_BYTES % SLOTS];
        uintptr_t page = from & -(uintptr_t)getpagesize();
        size_t len = smaller(until, from + READ_BYTES) - page;

        if (*slot != (second ^ from)) {
            (void)madvise((void *)page, len, MADV_WILLNEED);
        }
        *slot = second ^ from;
    }
}

/* The bytes between the run's last value and another, in either direction. */
static size_t gap(const struct read_run *run, uintptr_t at, uintptr_t end)
{
    return larger(larger(at, run->page), smaller(end, run->end)) -
           smaller(end, run->end);
}

static INLINE_NEVER void enter(MDB_txn *txn, MDB_cursor_op op, MDB_val value)
{
    /* A damaged page may name any length. */
    const uintptr_t at = (uintptr_t)value.mv_data;
    const uintptr_t end = at + smaller(value.mv_size, LOG_RECORD_BYTES_MAX);

    /* A wildcard's scan jumps forward over other channels. */
    const bool jumps = op == MDB_SET_RANGE && at - last.page <= READ_BYTES;
    const bool breaks = !jumps && gap(&last, at, end) > last.slack;

    /* Each page of a history that goes backwards is then read forwards. */
    if (last.slack > WORTH_BYTES && (breaks || (last.back && at > last.page))) {
        paused[(last.page >> 20) % SLOTS][last.back] = last;
    }

    /* A scan that meets a break in the file's order goes on with less. */
    if (breaks) {
        last.records = op == MDB_NEXT ? smaller(last.records, 2 * RUN_MIN) : 0;
        last.slack = 0;
    }

    /* Only a further page resumes a run, so repeated reads do not add up. */
    for (size_t back = 0; back < 2; back++) {
        struct read_run *run = &paused[(at >> 20) % SLOTS][back];

        if (gap(run, at, end) < run->slack && run->records > last.records &&
            (back ? at < run->page : at >= run->page + PAGE_BYTES)) {
            last = *run;
            run->slack = 0;
        }
    }
    last.slack -= smaller(last.slack, gap(&last, at, end));
    last.slack = smaller(last.slack + WORTH_BYTES, READ_BYTES);
    last.back = at < last.page;
    if (last.records >= RUN_MIN) {
        size_t reach = smaller(last.records / 2 * PAGE_BYTES, 4 * READ_BYTES);
        size_t step = reach < 4 * READ_BYTES ? CHUNK_BYTES : READ_BYTES;
        uintptr_t from = (at - last.back * reach) & -step;

        ask(txn, from, (end + !last.back * reach) | (step - 1));
    } else if (end - at > PAGE_BYTES) {
        ask(txn, at, end);
    }
    last.records += end - at > PAGE_BYTES; /* a long value counts twice */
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
    last.records++;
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
