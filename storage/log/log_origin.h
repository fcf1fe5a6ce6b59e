/* SPDX-License-Identifier: Apache-2.0 */
/* What the log knows of each origin whose events it has, or had: the highest
 * sequence, up to where events may be gone, and where some of them stand.
 *
 * Of an origin's events one in so many places has a mark, in memory: what is
 * between two of them is near enough to be passed over by who reads on. An
 * origin that pauses for longer has its events before and behind the pause
 * marked, and a mark says what its event came after, so that nobody reads
 * through the pause. So are those on both sides of a break, where events are
 * missing: these are either damaged records between the two, or gone.
 *
 * The log thread writes what events tell; other threads make origins known. A
 * function that takes the log holds its known_lock; the others are called with
 * it held. Only storage/log*.c include this. */
#ifndef STORAGE_LOG_LOG_ORIGIN_H
#define STORAGE_LOG_LOG_ORIGIN_H

#include "base/event/event.h"
#include "base/event/vector.h"
#include "storage/log/log_base.h"
#include "storage/log/log_break.h"
#include "storage/log/log_loss.h"

struct log;

/* Where one event stands. */
struct log_mark {
    uint64_t sequence;
    uint64_t predecessor;
    uint64_t place;
    uint64_t latest_ms : 63; /* no engine's time up to here is later */
    bool adjacent : 1; /* no event is known between the mark before and this */
};

struct log_origin {
    uint64_t origin;
    uint64_t sequence;  /* the highest that the log ever held */
    uint64_t low;       /* up to here its events may have gone */
    uint64_t ordinary;  /* no later event is ordinary; see log_origin_add() */
    uint64_t latest_ms; /* of an engine's times; never goes back */
    uint64_t dated_ms;  /* the same, with those that are dated ahead */
    bool admitted;      /* by log_partition_admit() */
    bool low_known;
    bool set_back; /* an event came after one that was not its last */
    struct log_mark last;
    struct log_mark *marks; /* ascending; [mark_begin, mark_end) */
    size_t mark_begin;
    size_t mark_end;
    size_t mark_capacity;
    struct log_break *breaks; /* ascending, and above `low` */
    size_t break_count;
    struct log_base base;
    struct log_loss_origin loss;
};

/* The origin's entry, made when absent; others move then. */
struct log_origin *log_origin_get(struct log *log, uint64_t origin);

void log_origin_free(struct log_origin *o); /* what it points to */

/* Drop the entry; others move then. */
void log_origin_remove(struct log *log, struct log_origin *o);

static inline bool log_origin_is_partition(const struct log_origin *o)
{
    return o->admitted || event_is_engine(o->sequence);
}

/* Whether log_partition_set() named it. */
bool log_origin_is_configured(const struct log *log, uint64_t origin);

/* The memory of the partitions' marks. Where many partitions take turns, each
 * event has one. */
uint64_t log_origin_partition_bytes(struct log *log);

/* The last mark that is not beyond `limit`, by sequence or by place; NULL: all
 * are. An origin's first event has a mark, so none is before the first mark. */
const struct log_mark *log_origin_mark(const struct log_origin *o,
                                       uint64_t limit,
                                       bool by_place);

/* Events up to `sequence` may be missing, and it is not known of which channels
 * they were. */
void log_origin_miss(struct log *log, struct log_origin *o, uint64_t sequence);

/* The log held events up to `sequence`. */
void log_origin_raise(struct log *log, uint64_t origin, uint64_t sequence);

/* An event has come at the end of the log. Where it does not follow the one
 * before it, and nothing damaged is between the two, what is missing counts as
 * gone. So does the part of it below the stored low-water mark. An `ordinary`
 * event is neither a value nor a stand-in. */
void log_origin_add(struct log *log,
                    uint64_t origin,
                    const struct log_mark *event,
                    bool ordinary);

/* What is missing in a break or behind an origin's last event, with nothing
 * damaged there that a reader would come by, counts as gone: it was skipped, or
 * left behind by a move. For when the log has opened, and whenever what is
 * damaged has become less or was moved past. */
void log_origin_settle(struct log *log);

/* Whether an event at this place would be in its origin's order. */
bool log_origin_fits(struct log *log,
                     uint64_t origin,
                     uint64_t sequence,
                     uint64_t place);

/* A damaged record is whole again, at a place where it fits. */
void log_origin_insert(struct log *log,
                       uint64_t origin,
                       const struct log_mark *event);

/* The records behind joined->predecessor, up to joined->sequence, are one now,
 * which stands for events that are gone. */
void log_origin_join(struct log *log,
                     uint64_t origin,
                     const struct log_mark *joined);

/* The events from `first` on are about to be added again, at other places. */
void log_origin_rewind(struct log *log, const struct event *first);

/* A trim is about to take the origin's oldest record from the head. Say so
 * before the commit, so that a reader that misses it finds it under the
 * low-water mark. The caller holds known_lock for all records of the step, so
 * that a reader gets one gap for them. */
void log_origin_leave(struct log *log, const struct record *record);

/* The origin's first event that is left, or is about to leave, came after the
 * one of `sequence`: what was before it and never left was damaged and is
 * lost. */
void log_origin_lose(struct log *log, uint64_t origin, uint64_t sequence);

/* All that stood before `place` is leaving or has left, and some of it was
 * damaged: origins whose last event was there have lost all, which nothing
 * whole is left to say. */
void log_origin_lose_before(struct log *log, uint64_t place);

/* Origins that `met` does not list have no whole record from the head up to
 * `place`, which is so far that their first one has a mark: they have lost what
 * came before that. */
void log_origin_lose_unmet(struct log *log,
                           const struct vector *met,
                           uint64_t place);

/* The event at `place`, at the head, has left: its mark is needed no more. */
void log_origin_forget(struct log *log, uint64_t origin, uint64_t place);

/* The event has joined the base at `place`; or with 0, it has left it. */
void log_origin_base(struct log *log,
                     uint64_t origin,
                     uint64_t sequence,
                     uint64_t place);

/* The origin's low-water mark; 0: nothing is gone, or it is not known. */
uint64_t log_origin_low(struct log *log, uint64_t origin);

#endif
