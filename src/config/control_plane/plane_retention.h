/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a file that was merely saved, or found at a start, from deleting stored
 * events. The node takes such a file as if it still had the former retention.
 * To a later explicit reload, the shorter retention is thus a new edit.
 *
 * The log's limits belong to one node, which remembers them in a key of its own
 * in the registry:
 *
 *     ".log-limits"   u64 log.age_max, log.bytes_max, log.index_bytes_max,
 *                     and the age of a namespace without age_max
 *
 * Without the fourth number, that age is a day. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_RETENTION_H
#define CONFIG_CONTROL_PLANE_PLANE_RETENTION_H

#include "src/config/compile/config_compile.h"

struct log;

/* Replace `ret` with the limits that were in effect last, if there are any. */
void plane_retention_recall(struct registry *registry, struct config_log *ret);
void plane_retention_remember(struct registry *registry,
                              const struct config_log *limits);

struct plane_retention {
    struct log *log; /* NULL: assume that every namespace is full */
    const struct catalog *catalog;
    const struct config_snapshot *before; /* compiled from that catalog */
    struct texts *held; /* gets a phrase for each setting that is held back */
};

/* Raise the sizes in `next` that are lower than before, and than what the log
 * holds. */
void plane_retention_hold_sizes(const struct plane_retention *r,
                                struct config_log *next);

/* `after` is compiled from `draft`, which has the edits of the file `said`. If
 * they delete events, give those sections of `said` the former values, and
 * return true. */
bool plane_retention_hold_sections(const struct plane_retention *r,
                                   const struct catalog *draft,
                                   const struct config_snapshot *after,
                                   struct catalog *said);

/* If `after` deletes events all the same, log.age_max is the cause. Give `next`
 * the former one, and return true. */
bool plane_retention_hold_age(const struct plane_retention *r,
                              const struct config_snapshot *after,
                              struct config_log *next);

#endif
