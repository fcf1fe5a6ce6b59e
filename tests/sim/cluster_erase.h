/* SPDX-License-Identifier: Apache-2.0 */
/* An operator who erases channels, wildcards and single events with DELETE
 * /event at any node, one request at a time, and who shortens and lengthens a
 * window. cluster_gone.h judges the results. */
#ifndef TESTS_SIM_CLUSTER_ERASE_H
#define TESTS_SIM_CLUSTER_ERASE_H

#include "tests/sim/cluster_client.h"
#include "tests/sim/cluster_gone.h"

struct sim_erase {
    struct sim_client client; /* first: the world's callbacks get this */
    uint64_t random;
    uint64_t run;   /* of the process that has the request */
    uint64_t every; /* steps between two requests, on average */
};

/* Before a node starts. Unless it is `used`, its steps only run the surveys of
 * other features. */
void sim_erase_init(struct sim_erase *e,
                    struct sim_clients *clients,
                    uint64_t seed,
                    bool used);
void sim_erase_done(struct sim_erase *e);
void sim_erase_step(struct sim_erase *e);

/* Send this request, unless its node takes no clients. */
void sim_erase_request(struct sim_erase *e, const struct gone_request *r);

/* As check_settled(). */
bool sim_erase_settled(struct sim_erase *e, char ret[CHECK_TEXT_BYTES]);

/* The node changes the window of SCRUB_NAMESPACE, or of the source. */
void sim_erase_set_window(struct sim_erase *e,
                          struct world_node *n,
                          bool of_source,
                          uint64_t events_max);

#endif
