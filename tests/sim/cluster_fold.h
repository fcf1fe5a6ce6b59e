/* SPDX-License-Identifier: Apache-2.0 */
/* Folded cursors (src/node/scope/origin_table.h). Nodes take turns writing
 * tables, far more often than real ones. The checker keeps each table, because
 * a node may lose it. */
#ifndef TESTS_SIM_CLUSTER_FOLD_H
#define TESTS_SIM_CLUSTER_FOLD_H

#include "tests/sim/cluster_check.h"

/* Let a running node write or use a table; and let each do so in turn. */
void fold_renew(struct check *c, size_t node);
void fold_step(struct check *c);

/* The position of a cursor from a node, whose invariants it also checks. */
int fold_parse(struct check *c, struct bytes text, struct vector *ret);

/* The same for a reader of values, which may be within a snapshot. */
int fold_parse_values(struct check *c,
                      struct bytes text,
                      struct vector *ret_at,
                      struct vector *ret_snapshot);

/* Whether the node has every table. */
bool fold_is_known(const struct check *c, size_t node);

#endif
