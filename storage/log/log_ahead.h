/* SPDX-License-Identifier: Apache-2.0 */
/* Read-ahead for data.mdb.
 *
 * The kernel reads hundreds of kilobytes around each page of a map that is not
 * in memory. That suits a scan, but one channel's events lie far apart. So a
 * node turns it off (MDB_NORDAHEAD), and asks for what it is about to read:
 *
 *   - all pages of a long value, before the first one is touched
 *   - the pages that follow a *run*: many records that one thread has read by
 *     stepping its cursor, or with less than ten pages between them on average.
 *     The distance grows with the run, by half a page for each record, so a
 *     reader that stops has wasted little. Readers take turns on a thread, so
 *     a read that continues an interrupted run resumes it
 *   - the pages that a trim, an eviction or a scrub is approaching
 *
 * The requests are hints, which neither wait for the disk nor fail. The kernel
 * reads a whole file with less work, so the scan at a large log's start and
 * read-only processes keep its read-ahead. Any thread. */
#ifndef STORAGE_LOG_LOG_AHEAD_H
#define STORAGE_LOG_LOG_AHEAD_H

#include <lmdb.h>
#include <stdint.h>

/* The cursor has moved by `op` to `value`, which the caller will read. */
void log_ahead_read(MDB_cursor *cursor, MDB_cursor_op op, MDB_val value);

/* A write transaction changes the record at `place`. It gets most values from
 * LMDB's copies of pages, whose addresses say nothing about the file. */
void log_ahead_edit(MDB_txn *txn, MDB_dbi events, uint64_t place);

#endif
