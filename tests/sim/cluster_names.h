/* SPDX-License-Identifier: Apache-2.0 */
/* The channels of the events that a simulated disk lacks. It models
 * storage/log/log_gone.h, and uses the real table. */
#ifndef TESTS_SIM_CLUSTER_NAMES_H
#define TESTS_SIM_CLUSTER_NAMES_H

#include "cluster/replication/replication.h"
#include "storage/index/gone_table.h"

struct disk;
struct disk_record;

struct disk_names {
    struct gone_table table;
    struct vector named_low; /* this and the next: as in struct log_origin */
    struct vector unnamed;
    struct peer_gap *told; /* one for each origin; a restart loses them */
    size_t told_count;
};

/* Whether the disk of that identity has too few rows for all channels. */
bool names_overflow(uint64_t identity);

void names_init(struct disk_names *n, uint64_t identity);
void names_done(struct disk_names *n);
void names_copy(struct disk_names *to, const struct disk_names *from);

/* Call it before the disk recomputes its low-water marks. */
void names_restart(struct disk *d);

/* As the functions of log_gone.h with the same endings. */
void names_note(struct disk *d, const struct disk_record *r);
bool names_after(const struct disk *d,
                 struct bytes name,
                 struct vector_entry after);
void names_describe(const struct disk *d,
                    const struct hole *range,
                    struct gone_spaces *ret);
void names_expect(struct disk *d, const struct peer_gap *gap);
void names_skip(struct disk *d, uint64_t origin, uint64_t sequence);

/* As log_gone_peer_name(). */
struct gone_table_run names_run(const struct disk *d,
                                const struct replication_record *hole);

#endif
