/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the number of origins in the log bounded when many nodes have joined
 * and left. Nodes share what they forget through the registry:
 *
 *     "origins-forgotten"     see log_pruned_write()
 *
 * Each node adds what that value lacks, which repairs concurrent writes. Only
 * the log thread.
 *
 * A vector has room for 512 origins. When that runs short, the oldest events
 * leave the log early so that their origins can be forgotten after an hour
 * (log.crowded). Events of a node that was cut off for that long may then
 * fall below the floor. When the vector is full, a node accepts no events
 * from further origins (cluster.origins), and a node whose events no peer
 * accepts rejects every publish.
 *
 * The log forgets an origin whose node has left, and of which it holds no event
 * or value. Its vectors get a *floor* instead: a sequence up to which unlisted
 * origins count as received. Each node has its own floor, and a node with
 * values raises it only after it has caught up with all live members. */
#ifndef IO_LOG_LOG_CROWD_H
#define IO_LOG_LOG_CROWD_H

#include "src/io/log/log_inbox.h"
#include "storage/log/log.h"

/* Zero it, and set the pointers. */
struct log_crowd {
    struct log *log;
    struct log_inbox *inbox;
    uint64_t *trim_before_ms; /* Unix time; not 0 while origins are too many */
    uint64_t version;         /* of the value that was imported last */
};

/* For the cluster thread: set the inbox's `complete`. It permits the import of
 * the current value only. A later one may come from a new peer, whose old
 * events and values the floor would cover before they have arrived. */
void log_crowd_set_complete(struct log_inbox *inbox, bool complete);

/* Forget the origins that other nodes have forgotten. If `work` has a list of
 * members, free it and forget old origins of other nodes too. Returns how many,
 * or RC_IO. */
int log_crowd_prune(struct log_crowd *c,
                    struct log_work *work,
                    struct why *why);

#endif
