/* SPDX-License-Identifier: Apache-2.0 */
/* A subscription that is not live: it begins in the past, or its client's send
 * buffer was full when an event came. A replay holds a place in the log and a
 * cursor. It gets pages of the log (replay_give.h) as fast as its socket
 * drains. When it reaches the shard's place, the subscription is live, without
 * a missed or repeated event.
 *
 * A page begins with a gap if the reader lacks events that are gone. A client
 * without cursors would not understand a gap, so its connection is closed.
 *
 * Before it reads forwards, a replay may read backwards twice: to *search* for
 * the first of its `last` events, and then to *probe* for an older one. */
#ifndef NODE_REPLAY_REPLAY_H
#define NODE_REPLAY_REPLAY_H

#include "base/container/heap.h"
#include "base/container/list.h"
#include "src/node/replay/replay_find.h"

struct client;
struct replay_page;

/* What a replay waits for, and so where it is listed (replay_queue.h). */
enum replay_awaits {
    REPLAY_AWAITS_NOTHING,    /* it is new, or is getting a page */
    REPLAY_AWAITS_TURN,       /* its client's other replays, or its output */
    REPLAY_AWAITS_PAGE,       /* the page of its group */
    REPLAY_AWAITS_WALK,       /* events that its shard has yet to walk past */
    REPLAY_AWAITS_REST,       /* a time: see replay_queue_rest() */
    REPLAY_AWAITS_PERMISSION, /* the end of its subscription's suspension */
};

struct replay {
    enum replay_awaits awaits;
    struct list node;      /* TURN, PAGE: its client's list, or detached */
    struct list wait_node; /* PAGE: in its group; WALK: in the shard's list */
    struct heap_node rest; /* REST */
    struct subscription *subscription;
    uint64_t began_ms;
    struct replay_position position;
    struct vector *at;     /* compact: has seen, or was told that it cannot */
    struct vector *before; /* compact: it gets only what this covers; or NULL */

    /* The vector of the snapshot that it is within (replay_latest.h), or an
     * empty one. It shares the memory of `at`: see cursor_compact(). */
    const struct vector *snapshot;

    uint64_t stored_place; /* as in struct replay_start, like the next two */
    bool resumed;
    bool tells_live;
    bool uncounted; /* it began suspended, so catchup_begun lacks it */
    bool ahead;  /* its client's cursor named events that had yet to arrive */
    bool alone;  /* its next page is not shared (replay_share.h) */
    bool served; /* it is paced, and has had an event since its last rest */

    /* It may read up to here although it is suspended; 0: it may not read. */
    uint64_t allowed_place;

    /* The shard's place and its own at the end of its last wait. */
    uint64_t continued_at;
    uint64_t continued_from;
};

/* Whether it has yet to find its start. It accepts NULL. */
static inline bool replay_is_searching(const struct replay *replay)
{
    return replay != NULL && replay->position.mode == REPLAY_MODE_LAST;
}

/* The position of a subscription's replay, or NULL if it is live. */
const struct vector *replay_at(const struct subscription *subscription);

/* Have a subscription read the log, in place of any replay that it has: from
 * that place on, what the cursor does not cover. `start` is copied. Its first
 * page is asked for when all is out that its client was to be sent
 * (replay_queue.h).
 *
 * Most channels of a returning client have had no event. Such a subscription
 * stays live, and `start->at` moves to the shard's position. */
void replay_begin(struct subscription *subscription,
                  struct replay_start *start);

/* The wait of a subscription that starts to wait now. */
struct replay_wait replay_wait_now(const struct subscription *s,
                                   uint64_t stored_place);

/* Its reader starts or stops to wait for the node. */
void replay_note_wait(struct replay *replay);

/* The client's socket is full: count the readers that a suspension left behind
 * as slow ones. */
void replay_count_slow(const struct client *client);

/* Whether its client's socket has been full since it began. */
bool replay_was_blocked(const struct replay *replay);

/* It has had the page, and continues where that ends. */
void replay_advance(struct replay *replay, const struct replay_page *page);

/* For a replay of values between two rounds: the next one ends at `place`, so
 * that it has the event there even if a later one supersedes that. */
void replay_end_round_at(struct replay *replay, uint64_t place);

/* Go back to `place` if the reader may lack `missing`, which is damaged there
 * or later. A reader of one channel notices damage only by passing its place.
 * The cursor stays, so no event is repeated. */
void replay_rewind(struct replay *replay,
                   struct vector_entry missing,
                   uint64_t place);

/* Make a position fit to be the replay's `at`, which is its client's cursor. */
void replay_narrow(const struct replay *replay, struct vector *at);

/* For an unscoped replay that has just begun at `start`: whether it may lack
 * events of a partition that neither the log nor the configuration has. */
bool replay_lacks_forgotten(const struct replay *replay,
                            const struct vector *start);

/* It is given nothing any more, and is freed when the step ends. Its
 * subscription is live by then, or ends as well. */
void replay_end(struct replay *replay);

/* Free one that has ended: for fanout_free_ended(). */
void replay_free(struct replay *replay);

#endif
