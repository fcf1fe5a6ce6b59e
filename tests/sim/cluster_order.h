/* SPDX-License-Identifier: Apache-2.0 */
/* The guarantees about order and retries (doc/reference/guarantees.md), judged
 * by what publishers were told and by the state of the simulated network.
 *
 * Order: no reader sees B before A if A was acknowledged before B was sent.
 * A partition excuses a wrong order only if `copies` nodes can lack A.
 * Retries: a reader gets one event for each key. */
#ifndef TESTS_SIM_CLUSTER_ORDER_H
#define TESTS_SIM_CLUSTER_ORDER_H

#include "tests/sim/cluster_view.h"

/* Note which nodes cannot hear each other now. */
void order_look(struct check *c);

/* Whether `node` has had a working link to `peer` ever since that time. */
bool order_hears(const struct check *c,
                 size_t node,
                 size_t peer,
                 uint64_t since_ms);

/* `node` has named `e`: it must have what was acknowledged before. */
void order_named(struct check *c,
                 size_t node,
                 const struct vector *have,
                 const struct check_event *e);

/* The reader gets `e`. */
void order_seen(struct check_view *v, const struct check_event *e);

/* Whether the network is so slow that peers can seem cut off. */
bool order_network_is_slow(const struct world *w);

/* Whether `node` has a link with the present process of `peer`. */
bool order_is_linked(const struct world *w, size_t node, size_t peer);

#endif
