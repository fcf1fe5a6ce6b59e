/* SPDX-License-Identifier: Apache-2.0 */
/* The two ways in which the checker accepts a broken guarantee.
 *
 * *Harm* is an event that is lost or skipped without a gap, an erased or
 * expired event that returns, a wrong order or value, or a delivery to a denied
 * reader. Its excuse names the injected faults that make it unavoidable, and
 * applies only in a run that has had them all. Its condition must also show
 * that they struck this event, this node or each copy, because nearly every run
 * has had an outage somewhere. Any other harm needs a repair.
 *
 * *Caution* is a needless gap, reset or repeat. It is correct after damage, a
 * lost disk or an engine's failover, and an error in any other run.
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

/* A fault includes the bits of the more general ones. */
enum {
    AFTER_OUTAGE = 1, /* a node was down, stalled, cut off or unable to write */
    AFTER_DATA_LOSS = 2, /* either of the next two */
    AFTER_DAMAGE = 4 | AFTER_DATA_LOSS,
    AFTER_LOST_DISK = 8 | AFTER_DATA_LOSS | AFTER_OUTAGE, /* or a restore */
    AFTER_FAILOVER = 16,
    AFTER_CLOCK_JUMP = 32,
};

/* Records that these faults have taken effect; 0 records nothing. */
void excuse_note(unsigned faults);

/* Whether the excuse `applies` and the run has had all `faults`, which must not
 * be 0. `why` is a string literal that says why no node could do better. */
bool excuse_harm(unsigned faults, bool applies, const char *why);

/* Whether the run has had a fault that justifies caution. */
bool excuse_caution(void);

/* Call it when a simulated run begins. */
void excuses_begin_run(void);

/* Print a TAP comment for each excuse that has applied in this process. */
void excuses_print(void);

#endif
