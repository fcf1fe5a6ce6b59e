/* SPDX-License-Identifier: Apache-2.0 */
/* The one test of whether a node is fit: can it show new events?
 *
 * The test measures the result. A node is *behind* while most of its linked
 * peers have each held an event for some seconds that it lacks, whatever the
 * cause. One peer is not enough, because that peer may be the one that cannot
 * send. A node that was cut off counts as behind until it has caught up, and a
 * new link proves nothing. Being behind is a fault only if a peer is fit, so a
 * burst that all nodes lag behind leaves them fit.
 *
 * Other tests cover what that measure cannot see:
 * - A node that hears too few peers does not know what they have.
 * - A disk that is hung or full refuses the node's own publishes, which no peer
 *   then has. So does a wrong clock.
 *
 * Each thread notes in its metrics since when it has had such trouble, and the
 * reader judges the age, because the thread itself may be blocked.
 *
 * What follows from the result:
 * - The probes, the status and the metrics report it (readiness.h), so proxies
 *   stop choosing the node.
 * - Pings tell the peers, which then take over the partitions of its sources
 *   (source_rank.h) and do not count on it as a better place for their clients.
 * - If the node should leave, it becomes *isolated* a little later, and sends
 *   its clients away (drain.h). If a peer is fit, it also hands over its sinks.
 *
 * All nodes have the same log, so their disks tend to fill or hang together.
 * Then no peer is fit, and clients and sinks stay where they are.
 *
 * A ping also tells the peers when the node exits because of its disk. */
#ifndef NODE_COMMON_FITNESS_H
#define NODE_COMMON_FITNESS_H

#include "src/node/common/metrics.h"

/* Trouble makes a node unfit after this time. It spans several pings. */
#define FITNESS_TROUBLE_MS 4000

/* A node tells its peers of a lag or a wait for the disk after these times. */
#define FITNESS_LAG_MS 3000
#define FITNESS_WAIT_MS 2000

/* A node that is behind has caught up when its lag is below this. */
#define FITNESS_LEVEL_MS 2000

/* A thread that has waited this long for the disk is reported as stalled. */
#define FITNESS_STALL_MS 10000

/* Failed writes that are less than this apart are one trouble, even if writes
 * succeed between them, as they do while a full log deletes its oldest events.
 */
#define FITNESS_FULL_MS 15000

enum fitness_fault {
    FITNESS_FIT,
    FITNESS_DISK_STALLED,
    FITNESS_DISK_SLOW, /* it is behind, and its writes are slow */
    FITNESS_DISK_FULL,
    FITNESS_LINKS,
    FITNESS_CLOCK,
    FITNESS_BEHIND,
};

struct fitness {
    enum fitness_fault fault;
    bool disk;      /* the fault is one of the disk */
    bool slow;      /* its writes are slow, or a thread waits long for one */
    bool stalled;   /* a thread has waited FITNESS_STALL_MS for it */
    bool blocked;   /* one other than the log's has, so surveys cannot run */
    bool gives_way; /* it is unfit, and hears a peer that is fit */

    /* Clients may find a better node: it gives way, or is cut off and cannot
     * know. A node that is only behind keeps them if the others need its copy
     * of each event, because clients would wait just as long there. */
    bool leaves;

    /* What the peers are told: it is unfit, or soon may be. If all nodes have
     * the same trouble, each thus knows that before it is unfit. */
    bool doubtful;
};

/* For the log thread, with its own metrics: a write has found no room. */
void fitness_note_failure(struct metrics *metrics, uint64_t now_ms);

/* `sets` are the metrics of all threads, and `now_ms` is monotonic. */
struct fitness fitness_of(struct metrics *const *sets,
                          size_t count,
                          uint64_t now_ms);

/* A clause for the log, such as "this node's disk is full". */
const char *fitness_reason(enum fitness_fault fault);

#endif
