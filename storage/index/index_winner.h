/* SPDX-License-Identifier: Apache-2.0 */
/* The state behind index_latest.h, and what the rest of the index calls of it.
 * All of it is under the index's lock. Only storage/index includes this. */
#ifndef STORAGE_INDEX_INDEX_WINNER_H
#define STORAGE_INDEX_INDEX_WINNER_H

#include "storage/index/index_latest.h"
#include "storage/index/index_prefix.h"
#include "storage/index/span_list.h"

/* A winner's index is remembered for its namespace's list and for one more. */
#define INDEX_WINNER_HINTS 2
#define INDEX_HELD_MAX 0xffffff /* more than any record has */

struct index_winner {
    uint64_t place;
    uint64_t version;
    uint64_t origin;
    uint32_t hints[INDEX_WINNER_HINTS]; /* for span_list_close() */
    uint32_t bytes; /* of its record; 0: it is no value, or no longer one */
    uint32_t held_bytes : 24; /* see index_latest_release() */
    bool removal : 1;         /* it is in the lists of removals */
    bool ended : 1;           /* index_ended.h has it, or is to get it */
    bool engine : 1;
    bool retired : 1;
    bool forgotten : 1; /* its record may have left the disk already */
};

/* With what malloc() adds. */
#define INDEX_WINNER_BYTES (sizeof(struct index_winner) + 16)

struct index_candidate {
    struct index_channel *channel; /* NULL: it has left its place */
    uint64_t sequence;
    struct index_winner winner; /* that it would be */
};

/* The winners of a namespace, or of the channels that a longer prefix lists. A
 * snapshot needs no removals, so they are apart. */
struct index_spans {
    struct span_list lists[2]; /* by index_winner.removal */
};

/* Of a namespace that keeps values. */
struct index_values {
    struct list node; /* in the index's list */
    struct index_space *space;
    struct index_spans spans;
    struct usage_values usage;
    struct latest_marks marks; /* without `expired_before` */

    /* Where index_latest_due() goes on, for expiry and in each list. */
    uint64_t expired_from;
    uint64_t freed_from[2];

    uint64_t stuck_bytes; /* beside the values, that no walk could evict */
};

/* The namespace's window is about to be `window`. */
void index_winner_configure(struct index_space *s,
                            const struct index_window *window);

/* Of the namespace of `channel`. NULL: it keeps no values. */
struct index_values *index_winner_values(const struct index *i,
                                         struct bytes channel);

/* Free all that a namespace has for its values, and its channels'. */
void index_winner_clear(struct index_space *s);

/* Begin to load what the channel's next election needs. */
void index_winner_prefetch(const struct index_channel *c);

/* A candidate has become visible. False: it has lost. */
bool index_winner_elect(struct index_channel *c, const struct index_winner *w);

/* index_latest_release() of the channel's winner. */
void index_winner_release(struct index_channel *c,
                          uint64_t sequence,
                          uint64_t held_bytes);

/* The event at `place` leaves the index. */
void index_winner_leave(struct index_channel *c, uint64_t place);

/* NULL: the event at `place` is no candidate. */
struct index_candidate *index_winner_candidate(const struct index *i,
                                               uint64_t place);

/* As span_list_end(), for any event of the namespace. */
uint64_t index_winner_end(const struct index_values *v, uint64_t place);

/* Winners below this place have expired. */
uint64_t index_winner_expired_before(const struct index_space *s);

enum index_role index_winner_role(struct index_channel *c, uint64_t place);

/* index_state() in a namespace that keeps values. */
enum event_state index_winner_state(struct index_channel *c, uint64_t place);

#endif
