/* SPDX-License-Identifier: Apache-2.0 */
/* Moves committed rows from the outbox to the log, where they get their
 * numbers. Any number of readers may do so at once. */
#ifndef ENGINE_POSTGRES_POSTGRES_OUTBOX_H
#define ENGINE_POSTGRES_POSTGRES_OUTBOX_H

#include "src/engine/postgres/postgres_topic.h"

struct postgres_move {
    /* Queue briefly for a locked head instead of skipping its partition, so
     * that busy writers cannot starve the outbox. */
    bool wait;
    uint64_t oldest_bytes; /* of the oldest row's payload */

    /* Set by a move that succeeds. */
    bool complete; /* it took all rows that it saw */
    bool kept;     /* it deleted none of them, and a trigger may be why */
    bool altered;  /* it took none, because the table has other columns now */
};

/* Moves a bounded number of the oldest rows. */
enum postgres_outcome postgres_outbox_move(const struct postgres_topic *topic,
                                           struct postgres_link *link,
                                           struct postgres_move *move);

#endif
