/* SPDX-License-Identifier: Apache-2.0 */
/* A WRITE, from its arrival until its WRITTEN. Its results are true at every
 * moment, so it can be finished whenever its time is up. */
#ifndef ENGINE_POSTGRES_POSTGRES_JOB_H
#define ENGINE_POSTGRES_POSTGRES_JOB_H

#include "base/container/list.h"
#include "proto/engine/engine_frame.h"
#include "proto/engine/engine_write.h"

struct postgres_item {
    struct engine_record record;
    bool settled;      /* it needs no further attempt */
    bool doubtful;     /* an earlier attempt may have stored it */
    uint8_t conflicts; /* alone; a second is not a race for its `unique` */
};

struct postgres_job {
    struct list node;
    uint32_t serial;
    uint64_t deadline_ms;
    size_t bytes; /* of its memory */
    struct engine_write write;
    struct postgres_item *items;
    struct engine_write_result *results;
    uint32_t unsettled;
    char *reason;  /* of the first record that failed, or NULL */
    bool finished; /* WRITTEN was sent */
    uint8_t body[];
};

/* Copies the frame, and fails the records that no table could take. */
struct postgres_job *postgres_job_new(const struct engine_frame *frame);
void postgres_job_free(struct postgres_job *job); /* also from its list */

void postgres_job_settle(struct postgres_job *job,
                         uint32_t index,
                         struct engine_write_result result);

/* Settles a record as not stored, and the later records of its key too. */
void postgres_job_fail(struct postgres_job *job,
                       uint32_t index,
                       enum engine_write_outcome outcome,
                       const char *reason);

/* Sends WRITTEN, once. `reason` explains the records that are not settled. */
void postgres_job_finish(struct postgres_job *job, const char *reason);

#endif
