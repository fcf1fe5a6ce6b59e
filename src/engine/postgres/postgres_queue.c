/* SPDX-License-Identifier: Apache-2.0 */
/* An attempt that was rolled back can always be repeated. One whose outcome is
 * unknown is repeated only for records with a `unique`. */
#include "src/engine/postgres/postgres_queue.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/postgres/postgres_log.h"

#define LOCK_MS_MAX 250 /* the other topics wait meanwhile */
#define RETRY_MS 100
#define TRIM_RETRY_MS 5000

#define JOB(at) list_entry(at, struct postgres_job, node)

struct postgres_batch {
    size_t count;
    size_t bytes;
    uint64_t deadline_ms; /* the earliest */
    struct postgres_entry entries[POSTGRES_LOG_RECORDS_MAX];
    struct postgres_job *jobs[POSTGRES_LOG_RECORDS_MAX];
    uint32_t indexes[POSTGRES_LOG_RECORDS_MAX];
};

struct postgres_queue *postgres_queue_new(struct bytes name, struct why *why)
{
    struct postgres_queue *queue = alloc_zero(sizeof(*queue));

    if (postgres_topic_init(&queue->topic, name, why) != 0) {
        free(queue);
        return NULL;
    }
    list_init(&queue->node);
    list_init(&queue->jobs);
    queue->name = texts_string(name);
    queue->batch_max = POSTGRES_LOG_RECORDS_MAX;
    return queue;
}

void postgres_queue_free(struct postgres_queue *queue)
{
    list_remove(&queue->node);
    postgres_topic_done(&queue->topic);
    free(queue->name);
    free(queue);
}

void postgres_queue_add(struct postgres_queue *queue, struct postgres_job *job)
{
    list_push_back(&queue->jobs, &job->node);
    queue->bytes += job->bytes;
}

uint64_t postgres_queue_expire(struct postgres_queue *queue, uint64_t now_ms)
{
    uint64_t next_ms = UINT64_MAX;

    list_each(at, &queue->jobs)
    {
        if (JOB(at)->deadline_ms <= now_ms) {
            postgres_job_finish(JOB(at),
                                queue->why.text[0] != '\0'
                                    ? queue->why.text
                                    : "PostgreSQL did not respond in time");
        } else if (!JOB(at)->finished) {
            next_ms = smaller(next_ms, JOB(at)->deadline_ms);
        }
    }
    return next_ms;
}

static void sweep(struct postgres_queue *queue)
{
    list_each_safe(at, &queue->jobs)
    {
        if (JOB(at)->finished || JOB(at)->unsettled == 0) {
            postgres_job_finish(JOB(at), NULL);
            queue->bytes -= JOB(at)->bytes;
            postgres_job_free(JOB(at));
        }
    }
}

/* A job whose next attempt would be cut short is finished now, while it is
 * still certain that its records are not stored. */
static void fail(struct postgres_queue *queue,
                 const struct postgres_link *link,
                 enum postgres_outcome outcome)
{
    queue->why = link->why;
    queue->retry_at_ms = engine_program_now_ms() + RETRY_MS;
    if (outcome != POSTGRES_BUSY) {
        queue->topic.partition_count = 0;
    }
    (void)postgres_queue_expire(queue,
                                outcome == POSTGRES_FAILED
                                    ? UINT64_MAX
                                    : queue->retry_at_ms + RETRY_MS);
}

static enum postgres_outcome open_topic(struct postgres_queue *queue,
                                        struct postgres_link *link)
{
    enum postgres_outcome outcome = postgres_link_connect(link);
    struct postgres_shape shape;
    const struct postgres_shape *create = NULL;

    if (outcome != POSTGRES_DONE || queue->topic.partition_count > 0) {
        return outcome;
    }
    list_each(at, &queue->jobs)
    {
        const struct engine_write *write = &JOB(at)->write;

        if (create == NULL && write->create) {
            shape = (struct postgres_shape){write->partition_count,
                                            write->retention_ms,
                                            link->settings->constraints ==
                                                ENGINE_CONSTRAINTS_FALSE};
            create = &shape;
        }
    }
    return postgres_topic_open(&queue->topic, link, create);
}

static bool fits_topic(const struct postgres_topic *topic,
                       const struct postgres_job *job)
{
    return job->write.partition_count == 0 ||
           job->write.partition_count == topic->partition_count;
}

/* False: the batch is full. */
static bool add_records(struct postgres_batch *batch,
                        struct postgres_job *job,
                        size_t count_max)
{
    for (uint32_t i = 0; i < job->write.count; i++) {
        const struct engine_record *r = &job->items[i].record;

        if (job->items[i].settled) {
            continue;
        }
        if (batch->count == count_max ||
            batch->bytes >= POSTGRES_LOG_BYTES_MAX) {
            return false;
        }
        batch->entries[batch->count].record = *r;
        batch->jobs[batch->count] = job;
        batch->indexes[batch->count++] = i;
        batch->bytes +=
            r->key.len + r->unique.len + r->headers.len + r->value.len;
        batch->deadline_ms = smaller(batch->deadline_ms, job->deadline_ms);
        job->results[i].outcome = ENGINE_WRITE_UNKNOWN;
    }
    return true;
}

/* `fresh` says that the topic's partitions have just been counted. */
static void fill(struct postgres_batch *batch,
                 struct postgres_queue *queue,
                 bool fresh)
{
    batch->count = batch->bytes = 0;
    batch->deadline_ms = UINT64_MAX;
    list_each(at, &queue->jobs)
    {
        struct postgres_job *job = JOB(at);
        struct why why;

        if (job->finished) {
            continue;
        }
        if (fits_topic(&queue->topic, job)) {
            if (!add_records(batch, job, queue->batch_max)) {
                return;
            }
        } else if (fresh) {
            (void)why_set(&why,
                          RC_IO,
                          "the topic %s has %u partitions, not %u",
                          queue->name,
                          queue->topic.partition_count,
                          job->write.partition_count);
            postgres_job_finish(job, why.text);
        } else {
            return;
        }
    }
}

static void record_outcome(const struct postgres_batch *batch,
                           enum postgres_outcome outcome,
                           const char *reason)
{
    for (size_t i = 0; i < batch->count; i++) {
        struct postgres_job *job = batch->jobs[i];
        uint32_t index = batch->indexes[i];
        struct postgres_item *item = &job->items[index];

        item->doubtful |= outcome == POSTGRES_LOST;
        if (outcome == POSTGRES_DONE) {
            postgres_job_settle(job, index, batch->entries[i].result);
        } else if (!item->doubtful) {
            job->results[index].outcome = ENGINE_WRITE_REFUSED;
        } else if (item->record.unique.len == 0) {
            postgres_job_finish(job, reason);
        }
    }
}

static void append(struct postgres_queue *queue,
                   struct postgres_link *link,
                   bool fresh)
{
    AUTO_FREE struct postgres_batch *batch = alloc_raw(sizeof(*batch));
    uint64_t now_ms = engine_program_now_ms();
    enum postgres_outcome outcome;
    uint64_t lock_ms;

    fill(batch, queue, fresh);
    if (batch->count == 0) {
        if (!fresh) {
            queue->topic.partition_count = 0; /* count them again */
        }
        return;
    }
    queue->why.text[0] = '\0';
    lock_ms = (larger(batch->deadline_ms, now_ms) - now_ms) / 2;
    outcome = postgres_log_append(&queue->topic,
                                  link,
                                  batch->entries,
                                  batch->count,
                                  smaller(lock_ms + 1, LOCK_MS_MAX));
    record_outcome(batch, outcome, link->why.text);
    if (outcome == POSTGRES_DONE) {
        queue->batch_max =
            smaller(2 * queue->batch_max, POSTGRES_LOG_RECORDS_MAX);
    } else if (outcome == POSTGRES_FAILED && !fresh) {
        queue->topic.partition_count = 0; /* the tables may be new ones */
    } else if (outcome != POSTGRES_REJECTED && outcome != POSTGRES_CONFLICT) {
        fail(queue, link, outcome);
    } else if (batch->count > 1) {
        queue->batch_max = batch->count / 2;
    } else if (outcome == POSTGRES_REJECTED ||
               batch->jobs[0]->items[batch->indexes[0]].conflicts++ > 0) {
        postgres_job_fail(batch->jobs[0],
                          batch->indexes[0],
                          ENGINE_WRITE_REFUSED,
                          link->why.text);
    }
}

static uint64_t due_ms(const struct postgres_queue *queue)
{
    return list_empty(&queue->jobs) ? queue->topic.trim_at_ms
                                    : queue->retry_at_ms;
}

uint64_t postgres_queue_run(struct postgres_queue *queue,
                            struct postgres_link *link)
{
    enum postgres_outcome outcome;
    bool fresh;

    sweep(queue);
    if (engine_program_now_ms() < due_ms(queue)) {
        return due_ms(queue);
    }
    if (list_empty(&queue->jobs)) {
        queue->topic.partition_count = 0; /* no append notices new tables */
    }
    fresh = queue->topic.partition_count == 0;
    outcome = open_topic(queue, link);
    if (outcome != POSTGRES_DONE) {
        if (strcmp(queue->why.text, link->why.text) != 0) {
            engine_program_tell(ENGINE_FRAME_TROUBLE, "%s", link->why.text);
        }
        fail(queue, link, outcome);
        queue->topic.trim_at_ms = engine_program_now_ms() + TRIM_RETRY_MS;
    } else if (list_empty(&queue->jobs)) {
        postgres_log_trim(&queue->topic, link);
    } else {
        append(queue, link, fresh);
        sweep(queue);
        if (queue->why.text[0] == '\0' && queue->topic.partition_count > 0) {
            postgres_log_trim(&queue->topic, link);
        }
    }
    sweep(queue);
    return due_ms(queue);
}
