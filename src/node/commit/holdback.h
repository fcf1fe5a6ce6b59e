/* SPDX-License-Identifier: Apache-2.0 */
/* The holdback: batches from peers, until it is their turn to be stored.
 *
 * A batch follows the earlier ones of its origin, and the events of other
 * origins that its sender had before it (`after`). Among the batches that wait
 * for nothing, the oldest event by its sequence goes first. For that, a batch
 * also waits briefly for events that its sender has and that may be older
 * (`expected`). A batch that is dropped here is not lost: replication asks for
 * it again.
 *
 * An engine's batches have no order with other origins and never wait. They
 * share one queue, and are taken as they came when nothing else is ready.
 *
 * Pure. Belongs to the log thread. */
#ifndef NODE_COMMIT_HOLDBACK_H
#define NODE_COMMIT_HOLDBACK_H

#include "src/node/commit/batch.h"

/* What waits for other events is not charged to the intake, because a full
 * intake stops the reading of those events. It has these bounds instead. */
#define HOLDBACK_BYTES_MAX ((size_t)64 << 20)
#define HOLDBACK_MS_MAX 10000

/* The wait for expected events: shorter where an acknowledgement may depend on
 * it. After a wait in vain there is none for a while. */
#define HOLDBACK_EXPECT_MS 250
#define HOLDBACK_EXPECT_COPIES_MS 30
#define HOLDBACK_EXPECT_AGAIN_MS 2000

struct holdback {
    struct list queues; /* one for each origin that has batches here */
    struct list engine; /* batches of all partitions */
    size_t held_bytes;  /* taken off the intake */
    uint64_t expects_from_ms;
    bool may_go; /* something in `queues` may be ready */
};

/* Up to where the log has an origin, with what the current turn has taken. */
struct holdback_log {
    uint64_t (*position)(void *context, uint64_t origin);
    void *context;
};

void holdback_init(struct holdback *h);

/* Drop every batch. The holdback can be used again. */
void holdback_clear(struct holdback *h);

/* Take over a batch of events, or a skip. Events that come a second time
 * replace those that wait, as another sender may know a better order. */
void holdback_add(struct holdback *h, struct batch *batch);

/* A skip that is first of its origin; NULL. The reference is the caller's. */
struct batch *holdback_take_skip(struct holdback *h);

/* The next events to store; NULL: all the rest has to wait. The reference is
 * the caller's. */
struct batch *holdback_take(struct holdback *h,
                            const struct holdback_log *log,
                            uint64_t now_ms);

/* An origin that a batch has waited for since ORDER_PATIENCE_MS; 0: none. */
uint64_t holdback_missing(const struct holdback *h, uint64_t now_ms);

static inline bool holdback_has_work(const struct holdback *h)
{
    return h->may_go || !list_empty(&h->engine);
}

static inline bool holdback_empty(const struct holdback *h)
{
    return list_empty(&h->queues) && list_empty(&h->engine);
}

#endif
