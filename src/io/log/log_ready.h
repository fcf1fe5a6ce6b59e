/* SPDX-License-Identifier: Apache-2.0 */
/* The last step of a clustered node's start: its stored events become visible.
 *
 * After a crash, events that were acknowledged can be pending again, and those
 * that the node has fetched wait behind them. A new link confirms their copies
 * only after its first lease, which can be later than the hub is ready.
 *
 * Events that need more copies than there are nodes in reach are not awaited.
 * Only the log thread uses this. */
#ifndef IO_LOG_LOG_READY_H
#define IO_LOG_LOG_READY_H

#include "base/event/vector.h"
#include "src/io/os/mailbox.h"

/* A full or stalled disk, here or at a peer, delays the start by this much. */
#define LOG_READY_WAIT_MS_MAX 10000

struct log;

struct log_ready {
    size_t reach;            /* see commit_cluster(); the owner updates it */
    struct mailbox *waiting; /* NULL: nothing is awaited */
    struct vector awaited;
    uint64_t until_ms;
};

/* Await what the log has now. Later events do not extend the wait. */
void log_ready_begin(struct log_ready *r,
                     struct log *log,
                     struct mailbox *waiting,
                     uint64_t now_ms);

/* After the shards have been sent what is visible: post MAIL_SHOWN, once, if
 * the wait is over. */
void log_ready_step(struct log_ready *r, struct log *log, uint64_t now_ms);

#endif
