/* SPDX-License-Identifier: Apache-2.0 */
/* The sequencer: gives every event this node accepts its name and its order,
 * where the log thread is about to make them durable, so that there is one
 * order and no hand-over between giving it and keeping it. An event whose key
 * its channel has seen before is not given another name.
 *
 * A sequence is a hybrid logical clock's: the wall clock's where that is ahead,
 * else one more than the last. So it grows when the clock is set back, and
 * events of several nodes are about in the order of time. */
#ifndef NODE_COMMIT_SEQUENCER_H
#define NODE_COMMIT_SEQUENCER_H

#include "base/moment.h"
#include "src/node/commit/batch.h"

struct sequencer {
    uint64_t origin;      /* this node's, for its number of copies */
    uint64_t last_given;  /* never given again, even if the log refuses */
    uint64_t last_stored; /* the predecessor of the next */
    bool used;            /* the committer has named an event with it */
};

/* What is on disk, as the log knows it. */
struct sequencer_known {
    uint64_t seed; /* of a hash that clients must not foresee */
    /* Who has that key; RC_NOT_FOUND: nobody. RC_BUSY: an event that still
     * waits for copies, and the publish is refused with
     * PROBLEM_QUORUM_TIMEOUT; any other RC_: not known, PROBLEM_STORAGE. */
    int (*find)(void *context,
                struct bytes channel,
                struct bytes key,
                uint64_t *ret_origin,
                uint64_t *ret_sequence);
    void *context;
};

/* `last_sequence`: the highest that is, or ever was, on disk; `reserved`: up to
 * there, names may have been given that never got there: none of them is given
 * again. */
void sequencer_init(struct sequencer *s,
                    uint64_t origin,
                    uint64_t last_sequence,
                    uint64_t reserved);

/* Move publishes from the front of the list into the batch, naming their
 * events, until the list is empty or the batch full. The batch has no events
 * before. An event that is known, or comes twice in the batch, is dropped and
 * its item has the first one's identifier: safe like that one, once the batch
 * is. Then sequencer_stored() must follow, unless the log refuses the batch. */
void sequencer_fill(struct sequencer *s,
                    struct moment now,
                    struct list *publishes,
                    const struct sequencer_known *known,
                    struct batch *batch);

/* The log has taken own events of an earlier life back from peers, up to
 * `sequence`: the next event is named after these, and follows from them. */
void sequencer_restore(struct sequencer *s, uint64_t sequence);

/* The log has the batch: its last event is the predecessor of the next. */
void sequencer_stored(struct sequencer *s, const struct batch *batch);

#endif
