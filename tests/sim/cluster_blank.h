/* SPDX-License-Identifier: Apache-2.0 */
/* One pass of storage/upkeep/log_scrub.h over a simulated disk. It needs no
 * node, so tests/fault/storm_pair.h can compare it with the real one. */
#ifndef TESTS_SIM_CLUSTER_BLANK_H
#define TESTS_SIM_CLUSTER_BLANK_H

#include "tests/sim/cluster_disk.h"

struct blank_rules {
    bool (*is_erased)(void *context, const struct disk_record *r);

    /* Whether an expired event may lose its content now. */
    bool (*is_due)(void *context, const struct disk_record *r);

    void (*blanked)(void *context, const struct disk_record *r);
    void *context;

    /* Superseded events count as expired. The simulator leaves them to
     * scrub_values(). */
    bool superseded;
};

/* Blank the erased and expired events in the blocks that the index has marked.
 */
void blank_marked(struct disk *d, const struct blank_rules *rules);

#endif
