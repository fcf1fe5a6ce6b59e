/* SPDX-License-Identifier: Apache-2.0 */
/* A simulated disk as a shard sees it: what it may ask at once, and pages,
 * which are shorter than those of the real log, so that most replays have
 * several. */
#ifndef TESTS_SIM_CLUSTER_PAGES_H
#define TESTS_SIM_CLUSTER_PAGES_H

#include "src/node/shard/shard.h"
#include "tests/sim/cluster_disk.h"

#define PAGES_BYTES_MAX 4096
#define PAGES_PLACES_MAX 16 /* of one channel */
#define PAGES_JUMP_MIN 2

/* Good for as long as the disk is open. */
struct shard_lookup pages_lookup(struct disk *d);

void pages_read(const struct disk *d,
                const struct log_page_request *request,
                struct log_page *page);

/* The lookup's `gone` without what cluster_names.h knows. */
bool pages_may_be_gone(const struct disk *d,
                       struct bytes channel,
                       const struct vector *after);

#endif
