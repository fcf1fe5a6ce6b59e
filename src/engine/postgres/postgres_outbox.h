/* SPDX-License-Identifier: Apache-2.0 */
/* Moves committed rows from the outbox to the log, where they get their
 * numbers. Any number of readers may do so at once. */
#ifndef ENGINE_POSTGRES_POSTGRES_OUTBOX_H
#define ENGINE_POSTGRES_POSTGRES_OUTBOX_H

#include "src/engine/postgres/postgres_topic.h"

/* Moves a bounded number of the oldest rows. It skips partitions whose head is
 * locked, or with `wait` queues briefly for them, so that busy writers cannot
 * starve the outbox. `oldest_bytes` is the size of the oldest row's payload. */
enum postgres_outcome postgres_outbox_move(const struct postgres_topic *topic,
                                           struct postgres_link *link,
                                           bool wait,
                                           uint64_t oldest_bytes);

#endif
