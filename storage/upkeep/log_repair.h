/* SPDX-License-Identifier: Apache-2.0 */
/* Repair: the events that damaged records of the log were, found out from what
 * stands around them, and put back where they were once somebody has them.
 *
 * A damaged record's own bytes prove nothing. But each record names its
 * origin's one before it, so a whole record whose predecessor is not there
 * names a hole; where damaged places lie within it, they may be what is
 * missing. An origin's first record has none before it: there the head of a
 * damaged record is believed, if it names just the event that is missed.
 *
 * In the base (log_latest.h), trimming has broken the chains. A damaged record
 * may there be any event that lies between its origin's neighboring values.
 *
 * A skip can raise the low-water mark above the origin's stored values. They
 * still count, so a log with values also has holes below that mark.
 *
 * What is missing at an origin's end is a hole where the log knows that it had
 * it. Else it comes again as what is new comes. Then a damaged record may name
 * an event that stands, whole, further on: it is needed no more.
 *
 * A single node takes a damaged last record for its own, and reports a gap.
 *
 * Each repair is one transaction, which moves the damaged bytes to the
 * database `damaged` under their old place. That database keeps the newest 4
 * MB for inspection until the next wipe. weir never reads it, and backups
 * omit it.
 *
 * A verified copy overwrites a damaged record of the same length, unless that
 * record is recognizably another event. */
#ifndef STORAGE_UPKEEP_LOG_REPAIR_H
#define STORAGE_UPKEEP_LOG_REPAIR_H

#include "base/event/hole.h"
#include "storage/log/log.h"

/* What was damaged is kept until the next wipe (log_wipe.h): the newest of it,
 * up to so many bytes of pages. */
#define LOG_REPAIR_DATABASE "damaged"
#define LOG_REPAIR_KEPT_BYTES_MAX (UINT64_C(4) << 20)

/* A walk over the places around damage. Zeroed, it begins at the head. */
#define LOG_HOLE_NAMED_MAX 64
struct log_hole_walk {
    uint64_t next_place;
    uint64_t begin_place;      /* of this stretch; 0: none is begun */
    uint64_t damaged_place;    /* that was passed last */
    struct vector after;       /* of each origin, the last sequence passed */
    struct vector after_place; /* and its place, if it was in this stretch */
    struct vector passed;      /* `after` without the low-water marks */
    size_t named_count;        /* what damaged records say that they are */
    struct hole named[LOG_HOLE_NAMED_MAX];
};

/* Walk on, over about a page, and append up to `max` holes to `ret`. 1: there
 * is more; 0: all has been looked at, and `w` is zeroed; RC_IO. Any thread. */
[[nodiscard]] int log_hole_find(struct log *log,
                                struct log_hole_walk *w,
                                struct hole *ret,
                                size_t max,
                                size_t *ret_count,
                                struct why *why);

/* Whether a damaged record may be an event of `origin` after `sequence` that
 * lies before `place`, which is in the base. Any thread. */
bool log_hole_in_base(struct log *log,
                      uint64_t origin,
                      uint64_t sequence,
                      uint64_t place);

/* Put records into a hole, in one transaction, synced; or set aside what is not
 * needed any more (whole_place; `count` is 0). A record goes where a damaged
 * one of its length is that is most like it; those that are not whole, not
 * in the hole or fit nowhere are left out. The damaged bytes move to the
 * database `damaged`. Returns how many, or as log_append(). Only the log
 * thread. */
[[nodiscard]] int log_repair(struct log *log,
                             const struct hole *hole,
                             const struct bytes *records,
                             size_t count,
                             struct why *why);

#endif
