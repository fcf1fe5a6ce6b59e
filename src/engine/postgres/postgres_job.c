/* SPDX-License-Identifier: Apache-2.0 */
/* A record counts as refused until it is sent. */
#include "src/engine/postgres/postgres_job.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/postgres/postgres_log.h"

#include <stdlib.h>

#define MARGIN_MS_MAX 50 /* for WRITTEN to reach the node in time */

static void check_record(struct postgres_job *job, uint32_t index)
{
    const struct engine_record *r = &job->items[index].record;

    if (r->key.len + r->headers.len + r->value.len > ENGINE_RECORD_BYTES_MAX) {
        postgres_job_fail(job,
                          index,
                          ENGINE_WRITE_TOO_LARGE,
                          "a record is larger than 1 MiB");
    } else if (!postgres_log_accepts_unique(r->unique)) {
        postgres_job_fail(job,
                          index,
                          ENGINE_WRITE_REFUSED,
                          "a record's unique key is too long or is not ASCII");
    }
}

struct postgres_job *postgres_job_new(const struct engine_frame *frame)
{
    struct postgres_job *job = alloc_zero(sizeof(*job) + frame->body.len);
    uint8_t *at = job->body;
    struct bytes rest;
    uint32_t count;

    check(engine_write_parse(bytes_keep(&at, frame->body), &job->write));
    list_init(&job->node);
    count = job->unsettled = job->write.count;
    job->serial = frame->serial;
    job->deadline_ms = engine_program_now_ms() + job->write.timeout_ms -
                       smaller(job->write.timeout_ms / 10, MARGIN_MS_MAX);
    job->items = alloc_array_zero(count, sizeof(*job->items));
    job->results = alloc_array_zero(count, sizeof(*job->results));
    job->bytes = sizeof(*job) + frame->body.len +
                 count * (sizeof(*job->items) + sizeof(*job->results));
    rest = job->write.records;
    for (uint32_t i = 0; i < count; i++) {
        check(engine_record_take(&rest, &job->items[i].record));
        job->results[i].outcome = ENGINE_WRITE_REFUSED;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (!job->items[i].settled) {
            check_record(job, i);
        }
    }
    return job;
}

void postgres_job_free(struct postgres_job *job)
{
    list_remove(&job->node);
    free(job->items);
    free(job->results);
    free(job->reason);
    free(job);
}

void postgres_job_settle(struct postgres_job *job,
                         uint32_t index,
                         struct engine_write_result result)
{
    job->items[index].settled = true;
    job->results[index] = result;
    job->unsettled--;
}

void postgres_job_fail(struct postgres_job *job,
                       uint32_t index,
                       enum engine_write_outcome outcome,
                       const char *reason)
{
    struct bytes key = job->items[index].record.key;

    if (job->reason == NULL) {
        job->reason = alloc_text(reason);
    }
    for (uint32_t i = index; i < job->write.count; i++) {
        const struct postgres_item *item = &job->items[i];
        struct engine_write_result result = {
            .outcome = item->doubtful ? ENGINE_WRITE_UNKNOWN : outcome};

        if (!item->settled && bytes_equal(item->record.key, key)) {
            postgres_job_settle(job, i, result);
            outcome = ENGINE_WRITE_REFUSED;
        }
    }
}

void postgres_job_finish(struct postgres_job *job, const char *reason)
{
    if (!job->finished) {
        job->finished = true;
        engine_program_written(
            job->serial,
            job->reason != NULL || job->unsettled == 0 ? job->reason : reason,
            job->results,
            job->write.count);
    }
}
