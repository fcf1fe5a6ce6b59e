/* SPDX-License-Identifier: Apache-2.0 */
/* The values of namespaces with `keep = latest`.
 *
 * An event is a *candidate* from when it is stored until it becomes visible. It
 * then wins if it has a higher version (event_version()) than its channel's
 * winner, which it supersedes; origins break ties. Every node that has the same
 * events thus has the same winner. The winner is the channel's value, unless it
 * is a *removal* or has expired.
 *
 * The index lists each winner with the place that superseded it, for as long as
 * its record is on disk. So a reader can get the winners as of any recent
 * place, its *horizon*, whatever is published meanwhile. That takes about 20
 * bytes for each event and 50 for each channel.
 *
 * Functions that change the index are for the log thread; the others are for
 * any thread.
 *
 * A node that has stored a higher version than an event's sequence gives that
 * event the next higher number. So a fast clock neither freezes a channel nor
 * enters the sequences of other nodes. */
#ifndef STORAGE_INDEX_INDEX_LATEST_H
#define STORAGE_INDEX_INDEX_LATEST_H

#include "base/event/usage.h"
#include "base/event/value_verdict.h"
#include "base/event/vector.h"
#include "storage/index/index.h"

/* Whether any namespace keeps values. It takes no lock. */
bool index_latest_any(const struct index *i);

/* Writing. */

/* Give a version to each of the last `own_count` events, which this node has
 * just named, if its sequence alone would not win against an event that is
 * stored or stands before it in `events`. */
void index_latest_stamp(struct index *i,
                        struct event *const *events,
                        size_t count,
                        size_t own_count);

/* Raise the highest version of a node's event that was ever stored, and return
 * it. The log saves it, as that event may be deleted. */
uint64_t index_latest_version(struct index *i, uint64_t at_least);

/* After index_add(): the event is a candidate, if its namespace keeps values.
 * Its `key` is not used, and nothing of it is kept. It loses if it is of a
 * `retired` partition (storage/upkeep/log_partition.h). */
void index_latest_add(struct index *i,
                      const struct event *event,
                      uint64_t record_bytes,
                      bool retired);

/* Decide on the candidates up to `place` that `visible` covers or that need no
 * copy, which a saved vector may lack; NULL: on all. Call it before readers can
 * see them. */
void index_latest_show(struct index *i,
                       uint64_t place,
                       const struct vector *visible);

/* Set `duplicate` of each visible event that has lost, so that it is not
 * delivered, and clear it of each that has won. */
void index_latest_mark(struct index *i,
                       struct event *const *events,
                       size_t count);

/* A namespace that has events when it begins to keep values, or changes its
 * source, is *unready* until all of them were added as candidates, oldest
 * first. Meanwhile no other event may be added. Returns the next place from
 * `from` on that may have such an event; UINT64_MAX: there is none, and all
 * namespaces are now ready. */
uint64_t index_latest_unready(struct index *i, uint64_t from);

/* The winner at `place` is no value, or no longer one (index_ended.h). It
 * counts in the node's quota with `held_bytes` from now on. A removal begins
 * with all its bytes there, as it cannot be deleted while a member lacks it. */
void index_latest_release(struct index *i,
                          struct bytes channel,
                          uint64_t place,
                          uint64_t sequence,
                          uint64_t held_bytes);

/* Copy out up to `max` places for index_latest_release(): of values that have
 * expired since the last call, and of winners that are no values and have come
 * to lie below `held_from`. Returns how many. */
size_t index_latest_due(struct index *i,
                        uint64_t held_from,
                        uint64_t *ret_places,
                        size_t max);

/* The winner at `place`, which is no value, is about to leave the disk. */
void index_latest_forget(struct index *i, struct bytes channel, uint64_t place);

/* An eviction walk has ended without a result: whether it should begin again.
 * `whole`: it began at the start, so the next one waits for more to evict. */
bool index_share_rewinds(struct index *i, struct bytes name_space, bool whole);

/* Events below `base_end` are not marked with INDEX_TO_DROP from now on.
 * Returns how many such events were superseded since the last call. */
uint64_t index_latest_base(struct index *i, uint64_t base_end);

/* Reading. */

enum index_role {
    INDEX_ORDINARY,  /* its namespace keeps no values */
    INDEX_CANDIDATE, /* or its namespace is unready */
    INDEX_OUTDATED,  /* it was superseded, or has lost */
    INDEX_VALUE,
    INDEX_REMOVAL,      /* a winner that is a removal, erased or expired */
    INDEX_LAST_REMOVAL, /* the same, and nothing here keeps its record */
};

enum index_role index_latest_role(struct index *i,
                                  struct bytes channel,
                                  uint64_t place);

/* Whether a channel's winner is at `place`; for a damaged record. */
bool index_latest_has(struct index *i, uint64_t place);

/* Copy out the name of the channel that has `place`, and return its length; 0:
 * none has. It visits every channel, so it is only for a damaged record. */
size_t index_latest_channel(struct index *i,
                            uint64_t place,
                            uint8_t ret[UINT8_MAX]);

struct index_latest_query {
    uint64_t from;
    uint64_t until; /* the last place; behind the horizon, all winners count */
    uint64_t horizon;

    /* Earlier winners that are no values may be left out. */
    uint64_t removals_from;
};

/* Merge the places of the pattern's winners as of the horizon into `places`,
 * which has `count` ascending entries, and keep the lowest `max`. Returns the
 * new count. `pattern` is as for index_prefix_nearest(). The result may include
 * the channel that has its namespace's name. */
size_t index_latest_find(struct index *i,
                         struct bytes pattern,
                         const struct index_latest_query *query,
                         uint64_t *places,
                         size_t count,
                         size_t max);

/* Whether `pattern` is one channel with a winner that is not forgotten. Its
 * reader then needs no earlier removal: the winner replaces what it holds. */
bool index_latest_has_winner(struct index *i, struct bytes pattern);

/* Raise `marks` to those of the pattern's namespace. `forgotten` stays as it is
 * if index_latest_has_winner(). */
void index_latest_marks(struct index *i,
                        struct bytes pattern,
                        struct latest_marks *marks);

/* Of the namespace of `channel`, or if that is empty, of all with their held
 * removals and without a lock. `ret_own` is the size of the channel's value, or
 * 0 if it has none; it may be NULL. */
struct usage_values index_latest_usage(struct index *i,
                                       struct bytes channel,
                                       uint64_t *ret_own);

/* Judge a value that another node has, on any thread. VALUE_ABSENT only says
 * that the channel has no value. The caller must know whether the log ever had
 * the event. */
enum value_verdict index_latest_judge(struct index *i,
                                      const struct event *value);

#endif
