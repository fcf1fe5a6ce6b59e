/* SPDX-License-Identifier: Apache-2.0 */
/* The simulator's record of its faults, and the two ways in which the checker
 * accepts a broken guarantee because of one.
 *
 * *Harm* is an event that is lost or skipped without a gap, an erased or
 * expired event that returns, a wrong order or value, or a delivery to a denied
 * reader. Its excuse names the kinds of faults that make it unavoidable, the
 * nodes that one of them must have struck, and when. Any other harm needs a
 * repair.
 *
 * *Caution* is a needless gap, reset or repeat. It is correct after damage or a
 * lost disk, and for a source also after its engine's failover.
 *
 * Behavior that needs no fault, such as hiding a retry's copy, is part of the
 * rule that a check states, and has no excuse.
 *
 * An excuse must follow from what the clients saw and from what was injected,
 * never from a counter or a verdict of the product. Ask for it last, so that
 * its count says how often it was needed. */
#ifndef TESTS_SIM_CLUSTER_EXCUSE_H
#define TESTS_SIM_CLUSTER_EXCUSE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The faults before FAULT_DAMAGE last until their node has linked with its
 * peers again, and has had a moment to catch up. */
enum {
    FAULT_DOWN = 1 << 0, /* it does not run, or is shutting down */
    FAULT_PAUSED = 1 << 1,
    FAULT_CUT = 1 << 2,       /* from a peer, or its connections are reset */
    FAULT_NETWORK = 1 << 3,   /* which is slow, or loses datagrams */
    FAULT_STALLED = 1 << 4,   /* its disk is slow or full, or fails */
    FAULT_FORGOTTEN = 1 << 5, /* by an operator */
    FAULT_REPLACED = 1 << 6,
    FAULT_SET_BACK = 1 << 7, /* to a copy of its disk */
    FAULT_DAMAGE = 1 << 8,
    FAULT_CLOCK = 1 << 9,     /* for as long as it is wrong */
    FAULT_FAILOVER = 1 << 10, /* it strikes partitions instead of nodes */

    FAULT_LOST_DISK = FAULT_REPLACED | FAULT_SET_BACK,
    FAULT_UNREACHABLE = FAULT_PAUSED | FAULT_CUT | FAULT_NETWORK |
                        FAULT_FORGOTTEN | FAULT_LOST_DISK,
    FAULT_AWAY = FAULT_DOWN | FAULT_UNREACHABLE,
    FAULT_BEHIND = FAULT_AWAY | FAULT_STALLED,
    FAULT_DATA_LOSS = FAULT_DAMAGE | FAULT_LOST_DISK,
};

#define EXCUSE_ANY_NODE (~0u)

/* One of these kinds, at one of these nodes, at some time in this period. */
struct excuse_fault {
    unsigned kinds;
    unsigned nodes; /* a bit each */
    uint64_t from_ms;
    uint64_t until_ms;
};

struct check;
struct world;

/* Call it when a simulated run begins. */
void excuses_begin_run(const struct world *w);

/* Record the faults that the world's state shows. Call it before each step and
 * after each injected fault. */
void excuses_look(void);

/* Record a fault of one kind that strikes now. */
void excuse_note(unsigned kind, unsigned nodes);

/* The period ends now. */
struct excuse_fault excuse_since(unsigned kinds,
                                 unsigned nodes,
                                 uint64_t from_ms);

/* The nodes that had such a fault. */
unsigned excuse_struck(struct excuse_fault fault);

/* Whether the excuse `applies` and the fault has happened. `why` is a string
 * literal that says why no node could do better. */
bool excuse_harm(struct excuse_fault fault, bool applies, const char *why);

/* Whether one of the nodes has had such a fault, which justifies caution. */
bool excuse_caution(unsigned kinds, unsigned nodes);

/* Record that a disk has damaged a record of that origin. */
void excuse_note_damage(size_t node, uint64_t origin);

/* Caution about an origin needs damage to one of its records, or a lost disk.
 * The latter has held all origins, and its peers share what it has forgotten.
 */
bool excuse_caution_about(uint64_t origin);

/* Caution at one of these nodes needs damage there, damage at a peer to an
 * origin of which it has skipped an event, or a lost disk. */
bool excuse_caution_at(const struct check *c, unsigned nodes);

/* Print a TAP comment for each excuse that has applied in this process. */
void excuses_print(void);

#endif
