/* SPDX-License-Identifier: Apache-2.0 */
/* The exceptions to the guarantees that the checker accepts.
 *
 * An excuse is named by the words with which the manual admits it, so there is
 * none that users cannot read about. It must follow from what the simulated
 * clients saw and from the faults that were injected, never from a counter or
 * a verdict of the product. Ask for it last, when the check would fail without
 * it, so that its count says how often it was needed. */
#ifndef TESTS_SIM_CLUSTER_EXCUSE_H
#define TESTS_SIM_CLUSTER_EXCUSE_H

#include <stdbool.h>

/* Returns `applies`, and counts it if that is true. `sentence` is a string
 * literal that a page in doc/reference contains. */
bool excused(bool applies, const char *sentence);

/* Call it when a simulated run begins. */
void excuses_begin_run(void);

/* Print a TAP comment for each excuse that has applied in this process. */
void excuses_print(void);

#endif
