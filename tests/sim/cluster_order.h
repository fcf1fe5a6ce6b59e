/* SPDX-License-Identifier: Apache-2.0 */
/* The guarantees about order and retries (doc/reference/guarantees.md), judged
 * by what publishers were told and by the state of the simulated network.
 *
 * Order: no reader sees B before A if A was acknowledged before B was sent.
 * Retries: a reader gets one event for each key. */
#ifndef TESTS_SIM_CLUSTER_ORDER_H
#define TESTS_SIM_CLUSTER_ORDER_H

#include "tests/sim/cluster_view.h"

/* Note which nodes cannot hear each other now. */
void order_look(struct check *c);

/* `node` has named `e`: it must have what was acknowledged before. */
void order_named(struct check *c, size_t node, const struct check_event *e);

/* The reader gets `e`. */
void order_seen(struct check_view *v, const struct check_event *e);

#endif
