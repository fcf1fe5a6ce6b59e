/* SPDX-License-Identifier: Apache-2.0 */
/* The WRITEs that wait for one topic. Their records are appended in the order
 * of arrival, many in each transaction. */
#ifndef ENGINE_POSTGRES_POSTGRES_QUEUE_H
#define ENGINE_POSTGRES_POSTGRES_QUEUE_H

#include "src/engine/postgres/postgres_job.h"
#include "src/engine/postgres/postgres_topic.h"

struct postgres_queue {
    struct list node;
    char *name;
    struct postgres_topic topic;

    /* A finished job stays until the next postgres_queue_run(). */
    struct list jobs;
    size_t bytes;

    size_t batch_max; /* halved to find a record that the server rejects */
    uint64_t retry_at_ms;
    struct why why; /* of the last attempt, if that failed; else empty */
};

/* NULL: `name` is no topic. */
struct postgres_queue *postgres_queue_new(struct bytes name, struct why *why);
void postgres_queue_free(struct postgres_queue *queue); /* an empty one */

void postgres_queue_add(struct postgres_queue *queue, struct postgres_job *job);

/* Finishes the jobs whose time is up, and returns the next deadline. It may be
 * called while postgres_queue_run() waits, as may postgres_queue_add(). */
uint64_t postgres_queue_expire(struct postgres_queue *queue, uint64_t now_ms);

/* Makes one attempt at the oldest records, and trims the log when that is due.
 * Returns the time when there is more to do. */
uint64_t postgres_queue_run(struct postgres_queue *queue,
                            struct postgres_link *link);

#endif
