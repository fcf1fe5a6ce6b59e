/* SPDX-License-Identifier: Apache-2.0 */
/* Archived erasures (erasure_archive.h) and the control topic. They are too
 * many for the mirror, which therefore tracks whole spans of the archive. After
 * a span's erasures, their writer adds a *receipt* that no registry takes:
 *
 *     "erased-span/" and a sum of their IDs, in hex     no value
 *
 * Its stamp is a record number before which none of them was written. The sum
 * is the same in all cells, so one writer is enough. A *pass* writes each span
 * whose receipt the mirror lacks. New erasures still go out from the registry,
 * so a pass leaves the newest spans alone unless the topic may lack some.
 *
 * A reader drops the erasures that it has archived or forgotten. It takes a
 * backlog only as fast as it archives it, and reads the rest again later. */
#ifndef NODE_CELL_CELL_ARCHIVE_H
#define NODE_CELL_CELL_ARCHIVE_H

#include "base/archive.h"
#include "src/node/cell/cell_record.h"

struct cell_topic;

struct cell_archive {
    uint64_t deferred; /* the first record that must be read again; 0: none */
    bool rereads;      /* the READ is behind the partition's `next` */

    bool doubts;       /* the next pass includes the newest spans */
    uint64_t pass_ms;  /* when it is due */
    uint64_t yield_ms; /* until then, another node is writing spans */
    uint64_t end_span; /* of the current pass; 0: there is none */
    struct archive_position at;
    enum { CELL_ARCHIVE_SEEKS, CELL_ARCHIVE_SUMS, CELL_ARCHIVE_WRITES } stage;
    struct cell_span {
        uint64_t span;
        uint64_t file_sum; /* the archive's own */
        uint64_t sum;
    } current;
    uint64_t number; /* for the current span's receipt */

    /* Arrays of struct cell_span from this pass and the last one, so that a
     * pass reads only the spans that have changed. */
    struct buffer spans;
    struct buffer known;
    size_t known_at;
};

void cell_archive_done(struct cell_archive *c);

/* The topic may have lost or refused any erasure. Begins the pass again. */
void cell_archive_doubt(struct cell_topic *t);

/* Give the mirror the entries of a record that this node needs now. */
void cell_archive_take(struct cell_topic *t,
                       uint64_t number,
                       struct cell_record record);

/* The record at which a new READ must begin, or 0. */
uint64_t cell_archive_seek(struct cell_topic *t);

/* Do a bounded part of the pass, which may add to the empty queue. */
void cell_archive_collect(struct cell_topic *t);

#endif
