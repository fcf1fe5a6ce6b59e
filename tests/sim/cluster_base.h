/* SPDX-License-Identifier: Apache-2.0 */
/* The base of a simulated disk: the values and removals that trimming has
 * passed, as in storage/upkeep/log_latest.h. They are apart from the disk's
 * other records, so code for ordinary namespaces never meets them. */
#ifndef TESTS_SIM_CLUSTER_BASE_H
#define TESTS_SIM_CLUSTER_BASE_H

#include "storage/upkeep/log_latest.h"
#include "tests/sim/cluster_disk.h"

void base_done(struct disk_base *b);
void base_copy(struct disk_base *to, const struct disk_base *from);

/* Fill a new index, before the other records are added to it. */
void base_open(struct disk *d);

/* Add a whole record to the index, as log_table_add() does. */
void base_index(struct disk *d, const struct disk_record *r);

/* As log_latest_need(), also for a damaged record. */
enum log_latest_need base_need(struct disk *d, const struct disk_record *r);

/* The record at the head joins the base, which takes its bytes. */
void base_keep(struct disk *d, struct disk_record *r);

/* As log_latest_forget() and log_latest_sweep(). */
void base_forget(struct disk *d, const struct disk_record *r);
void base_sweep(struct disk *d);

/* Replace a superseded record with a stand-in, as a full log does. */
void base_drop(struct disk *d, struct disk_record *r);

/* As log_placeholder_find(). */
void base_find_damaged(const struct disk *d,
                       const struct hole *range,
                       struct hole_values *ret);

/* For replication_options.stand_in and .base. */
struct bytes base_stand_in(const struct disk *d,
                           struct replication_record *hole,
                           uint8_t room[REPLICATION_STAND_IN_BYTES_MAX]);
void base_vector(const struct disk *d, struct vector *ret);

/* Whether a removal has superseded the record. A peer then gets it blank, as
 * from src/io/cluster/cluster_log. */
bool base_is_removed(struct disk *d, uint64_t place, const struct record *r);

/* As log_removed_forgotten(), log_stale_judge() and log_stale_drop(). */
void base_forgotten(struct disk *d,
                    const struct vector *heard,
                    struct vector *ret);
void base_judge(const struct disk *d,
                struct bytes question,
                struct buffer *verdicts);
void base_drop_stale(struct disk *d, uint64_t place);

/* NULL: the base has no record there. */
const struct disk_record *base_find(const struct disk *d, uint64_t place);

/* The event's undamaged record, in the base or behind it; or NULL. */
const struct disk_record *base_intact(const struct disk *d,
                                      uint64_t origin,
                                      uint64_t sequence);

/* Whether it has a damaged one. */
bool base_has_damaged(const struct disk *d, uint64_t origin, uint64_t sequence);

#endif
