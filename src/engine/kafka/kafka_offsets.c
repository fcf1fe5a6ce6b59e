/* SPDX-License-Identifier: Apache-2.0 */
/* rd_kafka_offsets_for_times() passes the special times for the start and the
 * end to the broker. With read_committed, the end is the last stable offset. */
#include "src/engine/kafka/kafka_offsets.h"

#include "base/alloc.h"
#include "base/container/list.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/kafka/kafka_loop.h"

#include <inttypes.h>
#include <stdlib.h>

/* In this order, so that a record that arrives meanwhile is never missed. */
enum probe {
    PROBE_START,
    PROBE_END,
    PROBE_TIME,
    PROBE_ANY_TIME, /* finds nothing if the records have no times */
    PROBES,
};

struct request {
    bool ask;
    bool find;
    uint32_t ask_serial;
    uint32_t find_serial;
    int64_t time_ms;
};

struct query {
    uint32_t partition;
    struct request request;
    rd_kafka_resp_err_t error;
    int64_t offsets[PROBES];
};

struct offsets_job {
    struct list link;
    int32_t leader;
    rd_kafka_t *handle;
    const char *topic;
    uint64_t until_ms;
    size_t count;
    struct query queries[];
};

static rd_kafka_t *handle;
static const char *topic;
static uint64_t job_ms;
static uint32_t count;
static int32_t *leaders;
static struct request *requests; /* by partition */
static struct list jobs = {&jobs, &jobs};
static bool changed;

void kafka_offsets_update(struct kafka_topic_lookup *lookup,
                          uint64_t timeout_ms)
{
    handle = lookup->handle;
    topic = rd_kafka_topic_name(lookup->topic);
    job_ms = timeout_ms;
    free(leaders);
    leaders = lookup->leaders;
    lookup->leaders = NULL;
    requests = alloc_array_resize(requests, lookup->count, sizeof(*requests));
    for (; count < lookup->count; count++) {
        requests[count] = (struct request){0};
    }
    count = lookup->count;
    changed = true;
}

static void ask(uint32_t serial, uint32_t partition)
{
    if (partition < count) {
        requests[partition].ask = true;
        requests[partition].ask_serial = serial;
        changed = true;
    } else {
        engine_program_report(ENGINE_FRAME_TROUBLE,
                              partition,
                              serial,
                              "the topic '%s' has no partition %" PRIu32,
                              topic,
                              partition);
    }
}

void kafka_offsets_ask(uint32_t serial, struct bytes partitions)
{
    uint32_t partition;

    for (partition = 0; partitions.len == 0 && partition < count; partition++) {
        ask(serial, partition);
    }
    while (bytes_take_u32(&partitions, &partition)) {
        ask(serial, partition);
    }
}

void kafka_offsets_find(const struct engine_frame *frame)
{
    if (frame->partition < count) {
        struct request *request = &requests[frame->partition];

        request->find = true;
        request->find_serial = frame->serial;
        request->time_ms =
            frame->number < INT64_MAX ? (int64_t)frame->number : INT64_MAX;
        changed = true;
    }
}

static bool needs(const struct query *query, enum probe probe)
{
    if (query->error != 0) {
        return false;
    }
    return probe <= PROBE_END ||
           (query->request.find &&
            (probe == PROBE_TIME || query->offsets[PROBE_TIME] < 0));
}

static rd_kafka_resp_err_t list_offsets(const struct offsets_job *job,
                                        struct query *queries,
                                        size_t n,
                                        enum probe probe)
{
    rd_kafka_topic_partition_list_t *list =
        rd_kafka_topic_partition_list_new((int)n);
    rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR_NO_ERROR;

    for (struct query *query = queries; query < queries + n; query++) {
        const int64_t times[PROBES] = {RD_KAFKA_OFFSET_BEGINNING,
                                       RD_KAFKA_OFFSET_END,
                                       query->request.time_ms,
                                       0};

        if (needs(query, probe)) {
            rd_kafka_topic_partition_t *item =
                rd_kafka_topic_partition_list_add(
                    list, job->topic, (int32_t)query->partition);

            item->offset = times[probe];
        }
    }
    if (list->cnt > 0) {
        error = rd_kafka_offsets_for_times(
            job->handle, list, kafka_loop_left_ms(job->until_ms));
    }
    for (int i = 0, at = 0; i < list->cnt; i++) {
        const rd_kafka_topic_partition_t *item = &list->elems[i];

        while (queries[at].partition != (uint32_t)item->partition) {
            at++;
        }
        queries[at].offsets[probe] = item->offset;
        if (error <= 0 || n == 1) {
            queries[at].error = error != 0 ? error : item->err;
        }
    }
    rd_kafka_topic_partition_list_destroy(list);
    return error;
}

static void work(void *context)
{
    struct offsets_job *job = context;

    for (enum probe probe = 0; probe < PROBES; probe++) {
        /* A positive error is the broker's. If it concerns one partition, the
         * library drops the results of all, so each is requested alone. */
        if (list_offsets(job, job->queries, job->count, probe) > 0) {
            for (size_t i = 0; i < job->count; i++) {
                (void)list_offsets(job, &job->queries[i], 1, probe);
            }
        }
    }
}

static void report(uint32_t partition,
                   const struct request *request,
                   const char *reason)
{
    engine_program_report(ENGINE_FRAME_TROUBLE,
                          partition,
                          request->ask ? request->ask_serial
                                       : request->find_serial,
                          "partition %" PRIu32 " of '%s' is not available: %s",
                          partition,
                          topic,
                          reason);
}

static void respond(const struct query *query)
{
    const int64_t *offsets = query->offsets;
    int64_t start = offsets[PROBE_START];
    int64_t end = offsets[PROBE_END] > start ? offsets[PROBE_END] : start;
    int64_t found = offsets[PROBE_TIME];

    if (query->request.ask) {
        engine_program_send(
            &(struct engine_frame){.kind = ENGINE_FRAME_BOUNDS,
                                   .partition = query->partition,
                                   .serial = query->request.ask_serial,
                                   .number = (uint64_t)start + 1,
                                   .last = (uint64_t)end});
    }
    if (found < 0) {
        found = offsets[PROBE_ANY_TIME] < 0 ? start : end;
    }
    if (query->request.find) {
        engine_program_send(
            &(struct engine_frame){.kind = ENGINE_FRAME_FOUND,
                                   .partition = query->partition,
                                   .serial = query->request.find_serial,
                                   .number = (uint64_t)found + 1});
    }
}

static void done(void *context)
{
    struct offsets_job *job = context;

    for (size_t i = 0; i < job->count; i++) {
        const struct query *query = &job->queries[i];

        if (query->error == RD_KAFKA_RESP_ERR__TIMED_OUT ||
            query->error == RD_KAFKA_RESP_ERR__TRANSPORT) {
            report(query->partition,
                   &query->request,
                   "its leader does not respond");
        } else if (query->error != 0) {
            report(query->partition,
                   &query->request,
                   rd_kafka_err2str(query->error));
        } else if (query->offsets[PROBE_START] < 0 ||
                   query->offsets[PROBE_END] < 0) {
            report(
                query->partition, &query->request, "its leader gave no offset");
        } else {
            respond(query);
        }
    }
    list_remove(&job->link);
    free(job);
    changed = true;
}

static bool is_busy(int32_t leader)
{
    list_each(link, &jobs)
    {
        if (list_entry(link, struct offsets_job, link)->leader == leader) {
            return true;
        }
    }
    return false;
}

static bool is_requested(uint32_t partition)
{
    return requests[partition].ask || requests[partition].find;
}

static void start_job(uint32_t first)
{
    struct offsets_job *job = alloc_raw(
        alloc_size(sizeof(*job), count - first, sizeof(*job->queries)));

    *job = (struct offsets_job){.leader = leaders[first],
                                .handle = handle,
                                .topic = topic,
                                .until_ms = engine_program_now_ms() + job_ms};
    for (uint32_t p = first; p < count; p++) {
        if (is_requested(p) && leaders[p] == job->leader) {
            job->queries[job->count++] =
                (struct query){.partition = p, .request = requests[p]};
            requests[p] = (struct request){0};
        }
    }
    list_push_back(&jobs, &job->link);
    kafka_loop_job(work, done, job);
}

void kafka_offsets_serve(void)
{
    for (uint32_t p = 0; changed && p < count; p++) {
        if (!is_requested(p)) {
            continue;
        }
        if (leaders[p] == KAFKA_TOPIC_NO_LEADER) {
            report(p, &requests[p], "it has no leader");
            requests[p] = (struct request){0};
        } else if (!is_busy(leaders[p])) {
            start_job(p);
        }
    }
    changed = false;
}

bool kafka_offsets_is_idle(void)
{
    return list_empty(&jobs);
}
