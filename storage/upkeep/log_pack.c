/* SPDX-License-Identifier: Apache-2.0 */
/* LMDB joins two pages only when they are a quarter full, so the records that
 * stay between deleted ones would take four times their size. Records that are
 * written again in ascending order fill their pages by half or more. */
#include "base/check.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_latest.h"

/* For one transaction. Longer records have pages of their own. */
#define PART_BYTES ((size_t)512 << 10)
#define RECORD_BYTES_MAX 2000

/* The pages at both ends of a part say little, so it must have more. */
#define PAGES_MIN 8
#define FILL_PERCENT_MIN 40
#define NODE_BYTES 18 /* that LMDB adds to a record */

struct packed_part {
    uint64_t next; /* place */
    uint64_t until;
    uint64_t pages;
    uint64_t bytes;        /* that its records take in them */
    struct buffer records; /* each a place and a blob */
};

/* A damaged record is copied as it is. */
static int read_part(struct log *log, MDB_cursor *cursor, void *context)
{
    struct packed_part *p = context;
    uintptr_t last_page = 0;
    MDB_val value;
    int error = log_txn_get(cursor, MDB_SET_RANGE, &p->next, &value);

    for (; error == 0 && p->next < p->until && p->bytes < PART_BYTES;
         error = log_txn_get(cursor, MDB_NEXT, &p->next, &value)) {
        uintptr_t page = (uintptr_t)value.mv_data / log->page_bytes;

        p->bytes += NODE_BYTES;
        if (value.mv_size <= RECORD_BYTES_MAX) {
            p->pages += page != last_page;
            /* Two of these fit into a page, and a split leaves only one. */
            p->bytes += value.mv_size + NODE_BYTES > log->page_bytes / 3 - 16
                            ? log->page_bytes / 2
                            : value.mv_size;
            last_page = page;
            buffer_u64(&p->records, p->next);
            buffer_blob(&p->records, bytes_of(value.mv_data, value.mv_size));
        }
    }
    check(!p->records.overflowed);
    p->next = error == 0 ? p->next : UINT64_MAX;
    return error == MDB_NOTFOUND ? 0 : error;
}

static int write_part(struct log *log, const struct packed_part *p)
{
    MDB_cursor *cursor = NULL;
    MDB_txn *txn;
    int error = log_flush_begin(log, &txn);

    if (error != 0) {
        return error;
    }
    error = mdb_cursor_open(txn, log->events, &cursor);
    for (unsigned pass = 0; pass < 2; pass++) {
        struct bytes rest = buffer_view(&p->records);
        struct bytes record;
        uint64_t place;

        while (error == 0 && bytes_take_u64(&rest, &place) &&
               bytes_take_blob(&rest, &record)) {
            MDB_val value = {record.len, (void *)(uintptr_t)record.data};

            error = pass == 0 ? log_txn_delete(cursor, place)
                              : log_txn_put(cursor, place, &value, 0);
        }
    }
    return log_txn_end(txn, error);
}

int log_pack(struct log *log, uint64_t from, uint64_t until, struct why *why)
{
    struct packed_part p = {.next = from, .until = until};
    int error = 0;

    check(!log->read_only && until <= log->base_end);
    buffer_init(&p.records, 2 * PART_BYTES);
    while (error == 0 && p.next < until) {
        p.pages = p.bytes = 0;
        buffer_clear(&p.records);
        error = log_read_events(log, read_part, &p);
        if (error == 0 && p.pages >= PAGES_MIN &&
            100 * p.bytes < FILL_PERCENT_MIN * p.pages * log->page_bytes) {
            (void)log_grow_prepare(log, log->journaling.pages + 2 * p.pages);
            log_residue_note(log);
            error = write_part(log, &p);
        }
    }
    buffer_done(&p.records);
    return error == 0 ? 0
                      : log_error_end(log, error, "cannot trim the log", why);
}
