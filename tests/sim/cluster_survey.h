/* SPDX-License-Identifier: Apache-2.0 */
/* What a node's main thread does for its shards, in simulated time. It runs
 * surveys as src/io/survey does, with the real topics, tally and links, and it
 * has a change of the registry wait for its copies. */
#ifndef TESTS_SIM_CLUSTER_SURVEY_H
#define TESTS_SIM_CLUSTER_SURVEY_H

#include "tests/sim/cluster_world.h"

/* Take a shard's calls. Those for a backend go to the node's `calls` or
 * `handler_calls`. */
void survey_take_calls(struct world_node *n, struct shard *shard);

/* The hub's on_survey(); `context` is the node. */
void survey_receive(void *context, uint64_t peer, const struct peer_frame *f);

/* The work of a few milliseconds, for a node that runs. */
void survey_step(struct world_node *n);

/* The node's process ends. */
void survey_end(struct world_node *n);

#endif
