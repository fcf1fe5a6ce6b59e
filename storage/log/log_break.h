/* SPDX-License-Identifier: Apache-2.0 */
/* A *break* is a range of an origin's events that the log lacks, although it
 * holds earlier events of that origin. There are three causes:
 *
 * - The node skipped events that no peer or engine could supply.
 * - The origin *forked*: it continued without some of its events, and another
 *   node has those.
 * - Damaged records left the log, or a move left them behind.
 *
 * The low-water mark cannot express such a range, because it would also hide
 * the earlier events. So a break has a position among the places, but no
 * record. A page of a replay ends there, and its reader gets a gap if the
 * record of losses (log_loss.h) says that its channels may have had events in
 * the range. When the earlier events have left the log, the low-water mark
 * takes the break over.
 *
 * An origin's earlier events also stay readable before a peer's stand-in. */
#ifndef STORAGE_LOG_LOG_BREAK_H
#define STORAGE_LOG_LOG_BREAK_H

#include "base/buffer.h"
#include "base/event/vector.h"

struct log;
struct log_origin;

/* A record separates any two breaks except forks, so the log's budget bounds
 * their number. The log stores all forks, and each origin's newest breaks up to
 * this number. The scan finds the others again, for all namespaces, unless a
 * damaged record lies between their neighbors and may explain them. */
#define LOG_BREAKS_STORED_MAX 256

struct log_break {
    uint64_t origin;
    uint64_t after; /* the sequence of the origin's last record before it */
    uint64_t until; /* the last sequence that is missing */
    uint64_t place; /* it follows this place, which is not before that record */
    bool fork;
};

/* For any thread. */

/* Find the first break that the cursor `at` has not passed, of those that
 * `visible` reaches into. Its `until` is lowered to `visible`. */
bool log_break_next(struct log *log,
                    const struct vector *at,
                    const struct vector *visible,
                    struct log_break *ret);

/* Lower `to`, so that a reader who moves there from `at` passes no break. */
void log_break_limit(struct log *log,
                     const struct vector *at,
                     struct vector *to);

/* The last sequence of the lost range that contains the event: its origin's
 * low-water mark, or the end of a break. 0: the event is in no such range. */
uint64_t log_break_lost_until(struct log *log, struct vector_entry event);

struct log_forks {
    size_t count;          /* of the breaks that are forks */
    uint64_t found_count;  /* since the log was opened */
    struct log_break last; /* that was found */
};

struct log_forks log_break_forks(struct log *log);

/* Append the origin and `until` of each fork, or of each other break. */
void log_break_print(struct log *log, bool forks, struct buffer *out);

/* The rest is for storage/, under known_lock. */

/* Add a break whose loss the caller notes. False: it is known. */
bool log_break_add(struct log *log,
                   struct log_origin *o,
                   const struct log_break *b);

/* The same for a fork, whose events may be of any channel. */
bool log_break_add_fork(struct log *log,
                        struct log_origin *o,
                        const struct log_break *b);

/* Remove the break that ends at `until`, if there is one. */
void log_break_remove(struct log *log, struct log_origin *o, uint64_t until);

/* As log_break_lost_until(). */
uint64_t log_break_find(const struct log_origin *o, uint64_t sequence);

/* The end of the origin's last break that a reader has passed when it continues
 * after `place`; or 0. */
uint64_t log_break_passed(const struct log_origin *o, uint64_t place);

/* A record that precedes a break is at `place` now: the log is opening, or has
 * moved or repaired the record. */
void log_break_follow(struct log_origin *o, uint64_t sequence, uint64_t place);

/* Let the low-water mark take over the breaks that no record precedes any more.
 */
void log_break_settle(struct log *log, struct log_origin *o);

/* The same after it has joined adjacent breaks, and has removed those that a
 * repair has filled. It visits all of the origin's breaks. */
void log_break_tidy(struct log *log, struct log_origin *o);

/* Restore such a list before the scan, which finds their places. */
void log_break_load(struct log *log, bool forks, struct bytes list);

#endif
