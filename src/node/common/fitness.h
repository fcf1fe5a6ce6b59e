/* SPDX-License-Identifier: Apache-2.0 */
/* The one test of whether a node is fit: can it show new events? It cannot
 * while its disk does not take them, or while it hears too few peers. With a
 * wrong clock it refuses those of its own clients, which counts too.
 *
 * Each thread notes in its metrics since when it has had such trouble, and the
 * reader judges the age, because the thread itself may be blocked. A node that
 * is only busy stays fit, as each of its turns ends and its peers are heard.
 *
 * What follows from the result:
 * - /readyz/publish fails at once, so that proxies stop choosing the node.
 * - Pings tell the peers, which then take over the partitions of its sources
 *   (source_rank.h) and do not count on it as a better place for their clients.
 * - If the node should leave, it becomes *isolated* a little later, and sends
 *   its clients away (drain.h).
 * - If a peer is fit, an isolated node hands over its sinks, and a node whose
 *   disk is at fault fails /readyz.
 *
 * All nodes have the same log, so their disks tend to fill or hang together.
 * Then no peer is fit, and clients and sinks stay where they are. */
#ifndef NODE_COMMON_FITNESS_H
#define NODE_COMMON_FITNESS_H

#include "src/node/common/metrics.h"

/* Trouble makes a node unfit after this time. It spans two pings of a link. */
#define FITNESS_TROUBLE_MS 4000

/* A thread that has waited this long for the disk is reported as stalled. */
#define FITNESS_STALL_MS 10000

/* A turn of the log that takes this long is a *setback*, as is a failed write.
 */
#define FITNESS_SLOW_MS 2000

/* Setbacks that are less than this apart are one trouble, even if writes
 * succeed between them, as they do while a full log deletes its oldest events.
 */
#define FITNESS_SETBACK_MS 15000

enum fitness_fault {
    FITNESS_FIT,
    FITNESS_DISK_STALLED,
    FITNESS_DISK_SLOW,
    FITNESS_DISK_FULL,
    FITNESS_LINKS,
    FITNESS_CLOCK,
};

struct fitness {
    enum fitness_fault fault;
    bool disk;      /* the fault is one of the disk */
    bool stalled;   /* a thread has waited FITNESS_STALL_MS for it */
    bool blocked;   /* one other than the log's has, so surveys cannot run */
    bool gives_way; /* it is unfit, and hears a peer that is fit */

    /* Clients may find a better node: it gives way, or is cut off and cannot
     * know. */
    bool leaves;

    /* What the peers are told: it is unfit, or its disk shows the first signs.
     * If all disks fail together, each node thus knows before it is unfit. */
    bool doubtful;
};

/* For the log thread, with its own metrics: a write has found no room, and the
 * turn that began at `log_since_ms` has ended. */
void fitness_note_failure(struct metrics *metrics, uint64_t now_ms);
void fitness_end_turn(struct metrics *metrics, uint64_t now_ms);

/* `sets` are the metrics of all threads, and `now_ms` is monotonic. */
struct fitness fitness_of(struct metrics *const *sets,
                          size_t count,
                          uint64_t now_ms);

/* A clause for the log, such as "this node's disk is full". */
const char *fitness_reason(enum fitness_fault fault);

#endif
