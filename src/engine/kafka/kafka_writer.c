/* SPDX-License-Identifier: Apache-2.0 */
/* A topic's writes go to the library in the order of their arrival. */
#include "src/engine/kafka/kafka_writer.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/kafka/kafka_loop.h"
#include "src/engine/kafka/kafka_topic.h"
#include "src/engine/kafka/kafka_write.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>

/* A partition count is refreshed after the first time, and no longer used
 * after the second. */
#define REFRESH_MS 1000
#define STALE_MS 10000

/* The library checks its timeouts once a second. Only its report can tell that
 * a record was never sent, so that report should precede weir's deadline. */
#define TIMEOUT_SCAN_MS 1200
#define TIMEOUT_MS_MIN 1000

/* Longer than the library's pause between retries, plus its timeout scan. */
#define SHORT_MS 2500

#define PURGE_MS 50
#define BATCH_DIVISOR 16

struct producer {
    struct kafka_client client; /* first, as the handle's opaque pointer */
    rd_kafka_topic_t *topic;
    bool has_sent; /* a record, according to its reports */
    atomic_bool
        doubt; /* on_log() has seen a failure, and no record knows yet */
    _Atomic uint64_t short_ms; /* when a leader last had too few replicas */
};

struct lane {
    struct kafka_topic_lookup lookup; /* first, as the job's context */
    struct list link;
    char *name;
    struct producer *producer; /* NULL: none yet */
    bool retiring;             /* the producer takes no more records */
    bool batch_too_large;      /* for the broker, with this producer */
    size_t batch_bytes;        /* 0: as configured */
    bool looking;
    bool warned;
    uint64_t looked_ms;       /* when the last lookup began */
    uint32_t partition_count; /* 0: unknown */
    uint64_t counted_ms;
    struct list writes;
};

static const struct engine_settings *settings;
static struct list lanes;

static uint64_t library_timeout_ms(void)
{
    return larger(settings->timeout_ms, TIMEOUT_MS_MIN + TIMEOUT_SCAN_MS) -
           TIMEOUT_SCAN_MS;
}

static void refuse(struct kafka_write *write, const struct why *why)
{
    kafka_write_refuse(write, why->text);
    engine_program_tell(ENGINE_FRAME_TROUBLE, "%s", why->text);
}

static void destroy_producer(void *context)
{
    struct producer *producer = context;

    kafka_client_stop(&producer->client, producer->topic);
}

static size_t configured_batch_bytes(const rd_kafka_conf_t *conf)
{
    char text[24];
    size_t size = sizeof(text);

    check(rd_kafka_conf_get(conf, "batch.size", text, &size) == 0);
    return strtoul(text, NULL, 10);
}

/* A leader that loses its partition gives these errors even after it has
 * appended the records, and the next leader may keep them. The library retries
 * and counts the attempt as not stored. Only its log shows the error, without
 * the partition. */
static void on_log(const rd_kafka_t *handle,
                   int level,
                   const char *facility,
                   const char *line)
{
    static const rd_kafka_resp_err_t errors[] = {
        RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION,
        RD_KAFKA_RESP_ERR_KAFKA_STORAGE_ERROR,
        RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART};
    struct producer *producer = rd_kafka_opaque(handle);

    kafka_client_on_log(handle, level, facility, line);
    line = strstr(line, "ProduceRequest failed: ");
    if (line != NULL && strstr(line, "in-sync replicas") != NULL) {
        producer->short_ms = engine_program_now_ms();
    }
    for (size_t i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
        if (line != NULL && strstr(line, rd_kafka_err2str(errors[i])) != NULL) {
            producer->doubt = true;
        }
    }
}

static bool start_producer(struct lane *lane, struct why *why)
{
    rd_kafka_conf_t *conf = kafka_client_conf(settings, RD_KAFKA_PRODUCER, why);
    struct producer *producer;

    if (conf == NULL) {
        return false;
    }
    if (lane->batch_bytes == 0) {
        lane->batch_bytes = configured_batch_bytes(conf);
    }
    kafka_client_set_number(conf, "message.timeout.ms", library_timeout_ms());
    kafka_client_set_number(conf, "batch.size", lane->batch_bytes);
    producer = alloc_zero(sizeof(*producer));
    producer->client.settings = settings;
    check(rd_kafka_conf_set(conf, "debug", "broker,topic", NULL, 0) == 0);
    rd_kafka_conf_set_log_cb(conf, on_log);
    if (!kafka_client_start(&producer->client, conf, RD_KAFKA_PRODUCER, why)) {
        free(producer);
        return false;
    }
    producer->topic =
        kafka_topic_open(producer->client.handle, lane->name, why);
    if (producer->topic == NULL) {
        kafka_loop_job(destroy_producer, free, producer);
        return false;
    }
    lane->producer = producer;
    return true;
}

static bool fits(const struct lane *lane, const struct kafka_write *write)
{
    return lane->partition_count > 0 &&
           (write->request.partition_count == 0 ||
            write->request.partition_count == lane->partition_count);
}

static void judge(struct lane *lane, struct kafka_write *write)
{
    struct why why = lane->lookup.why;

    if (lane->partition_count > 0) {
        (void)why_set(&why,
                      RC_MALFORMED,
                      "the topic '%s' has %" PRIu32
                      " partitions, but weir is configured for %" PRIu32,
                      lane->name,
                      lane->partition_count,
                      write->request.partition_count);
    } else if (write->request.create && lane->lookup.create_count == 0) {
        return; /* its own lookup follows */
    }
    refuse(write, &why);
}

static void on_lookup(void *context)
{
    struct lane *lane = context;

    lane->looking = false;
    if (lane->lookup.count > 0) {
        kafka_client_check_policy(
            &lane->producer->client, lane->name, lane->lookup.leaders[0]);
    }
    free(lane->lookup.leaders);
    if (lane->lookup.silent) {
        kafka_client_explain(&lane->producer->client, &lane->lookup.why);
    } else {
        lane->producer->client.last_error.text[0] = '\0';
    }
    lane->warned = lane->warned || kafka_topic_warn(&lane->lookup);
    lane->partition_count = lane->lookup.count;
    lane->counted_ms = engine_program_now_ms();
    list_each(link, &lane->writes)
    {
        struct kafka_write *write = list_entry(link, struct kafka_write, link);

        /* While no broker responds, a write waits until its deadline. */
        if (write->waiting > 0 && !lane->lookup.silent && !fits(lane, write)) {
            judge(lane, write);
        }
    }
}

static void look_up(struct lane *lane, const struct engine_write *request)
{
    lane->looked_ms = engine_program_now_ms();
    lane->lookup = (struct kafka_topic_lookup){
        .handle = lane->producer->client.handle,
        .topic = lane->producer->topic,
        .until_ms = lane->looked_ms + library_timeout_ms(),
        .retention_ms = request->retention_ms,
        .may_compact = request->may_compact};
    if (request->create) {
        lane->lookup.create_count =
            request->partition_count > 0 ? request->partition_count : 1;
    }
    lane->looking = true;
    kafka_loop_job(kafka_topic_look_up, on_lookup, &lane->lookup);
}

/* False: the write waits for a lookup, and later ones must not overtake it. */
static bool advance(struct lane *lane,
                    struct kafka_write *write,
                    uint64_t now_ms)
{
    bool ready = fits(lane, write) && now_ms < lane->counted_ms + STALE_MS;
    struct why why;

    if (lane->producer == NULL && !start_producer(lane, &why)) {
        refuse(write, &why);
        return true;
    }
    if (!lane->looking && (!ready || now_ms >= lane->looked_ms + REFRESH_MS)) {
        look_up(lane, &write->request);
    }
    if (ready) {
        kafka_write_send(write,
                         lane->producer->topic,
                         lane->producer->client.handle,
                         lane->partition_count,
                         lane->batch_bytes);
    }
    return ready;
}

/* The library retries a write that lacks replicas until it times out. */
static const char *timeout_cause(const struct lane *lane)
{
    uint64_t short_ms = lane->producer != NULL ? lane->producer->short_ms : 0;

    return short_ms > 0 && engine_program_now_ms() - short_ms < SHORT_MS
               ? "its partition has fewer in-sync replicas than "
                 "min.insync.replicas"
               : "its partition's leader did not acknowledge it in time";
}

/* The library logs a failure before it reports on the records. */
static rd_kafka_event_t *next_report(struct lane *lane)
{
    rd_kafka_event_t *report = kafka_client_poll(&lane->producer->client);

    if (atomic_exchange(&lane->producer->doubt, false)) {
        list_each(link, &lane->writes)
        {
            kafka_write_doubt(list_entry(link, struct kafka_write, link));
        }
    }
    return report;
}

static bool has_failed(const struct lane *lane)
{
    return lane->batch_too_large ||
           rd_kafka_fatal_error(lane->producer->client.handle, NULL, 0) != 0;
}

static void take_reports(struct lane *lane)
{
    struct kafka_client *client = &lane->producer->client;
    rd_kafka_event_t *report;

    while ((report = next_report(lane)) != NULL) {
        lane->producer->has_sent |=
            rd_kafka_event_error(report) != RD_KAFKA_RESP_ERR__PURGE_QUEUE;
        lane->batch_too_large |=
            kafka_write_delivered(report, timeout_cause(lane));
        rd_kafka_event_destroy(report);
    }
    lane->retiring = has_failed(lane) || client->stale;
}

/* False: the producer has had no fatal error. */
static bool explain_fatal(const struct lane *lane, struct why *why)
{
    rd_kafka_resp_err_t error = rd_kafka_fatal_error(
        lane->producer->client.handle, why->text, sizeof(why->text));

    if (kafka_write_is_forbidden(error)) {
        (void)why_wrap(why, RC_IO, KAFKA_WRITE_FORBIDDEN);
    }
    return error != 0;
}

static void retire(struct lane *lane)
{
    struct why why;

    /* If no record caused the failure, a permission may be missing, and the
     * next producer would fail in the same way. */
    if (!lane->producer->has_sent && explain_fatal(lane, &why)) {
        list_each(link, &lane->writes)
        {
            kafka_write_refuse(list_entry(link, struct kafka_write, link),
                               why.text);
        }
    }

    /* The topic's limit is below the batch size. Smaller batches store the
     * other records, and single out one that is too large by itself. */
    if (lane->batch_too_large) {
        lane->batch_bytes = lane->batch_bytes / BATCH_DIVISOR + 1;
    }
    kafka_loop_job(destroy_producer, free, lane->producer);
    lane->producer = NULL;
    lane->retiring = false;
    lane->batch_too_large = false;
    lane->partition_count = 0;
}

static void retire_if_drained(struct lane *lane)
{
    list_each(link, &lane->writes)
    {
        if (list_entry(link, struct kafka_write, link)->sent > 0) {
            /* Records that were in flight return to the queue, silently.
             * A producer that is only stale may still deliver them. */
            if (has_failed(lane)) {
                (void)rd_kafka_purge(lane->producer->client.handle,
                                     RD_KAFKA_PURGE_F_QUEUE |
                                         RD_KAFKA_PURGE_F_NON_BLOCKING);
            }
            return;
        }
    }
    if (!lane->looking) {
        retire(lane);
    }
}

static void respond(const struct lane *lane, struct kafka_write *write)
{
    if (lane->producer != NULL &&
        lane->producer->client.policy == KAFKA_POLICY_COMPACT) {
        engine_program_send(&(struct engine_frame){
            .kind = ENGINE_FRAME_COMPACTED, .serial = write->serial});
    }
    kafka_write_respond(write, timeout_cause(lane));
}

static void expire(const struct lane *lane, struct kafka_write *write)
{
    struct why why;

    (void)why_set(&why, RC_IO, "no broker was ready for the write in time");
    if (lane->producer != NULL) {
        kafka_client_explain(&lane->producer->client, &why);
    }
    kafka_write_refuse(write, why.text);
    kafka_write_respond(write, timeout_cause(lane));
}

/* Returns the next deadline. */
static uint64_t serve(struct lane *lane)
{
    uint64_t now_ms = engine_program_now_ms();
    uint64_t until_ms;
    bool open;

    if (lane->producer != NULL) {
        take_reports(lane);
    }
    if (lane->producer != NULL && lane->retiring) {
        retire_if_drained(lane);
    }
    open = !lane->retiring;
    until_ms = open ? UINT64_MAX : now_ms + PURGE_MS;
    list_each_safe(link, &lane->writes)
    {
        struct kafka_write *write = list_entry(link, struct kafka_write, link);

        if (open && write->waiting > 0 && now_ms < write->until_ms) {
            open = advance(lane, write, now_ms);
        }
        if (!write->responded && write->waiting + write->sent == 0) {
            respond(lane, write);
        } else if (!write->responded && now_ms >= write->until_ms) {
            expire(lane, write);
        }
        if (!write->responded) {
            until_ms = smaller(until_ms, write->until_ms);
        } else if (write->sent == 0) {
            list_remove(link);
            kafka_write_free(write);
        }
    }
    return until_ms;
}

static struct lane *lane_of(struct bytes name)
{
    struct lane *lane;

    list_each(link, &lanes)
    {
        lane = list_entry(link, struct lane, link);
        if (bytes_equal_text(name, lane->name)) {
            return lane;
        }
    }
    lane = alloc_zero(sizeof(*lane));
    lane->name = texts_string(name);
    list_init(&lane->writes);
    list_push_back(&lanes, &lane->link);
    return lane;
}

static void take(const struct engine_frame *frame)
{
    struct kafka_write *write;

    if (frame->kind == ENGINE_FRAME_WRITE) {
        write = kafka_write_new(frame);
        check(write != NULL);
        list_push_back(&lane_of(write->request.topic)->writes, &write->link);
    }
}

void kafka_writer_run(const struct engine_settings *engine)
{
    struct engine_frame frame;

    settings = engine;
    list_init(&lanes);
    for (;;) {
        uint64_t turn_ms = engine_program_now_ms();
        uint64_t until_ms = UINT64_MAX;

        /* A stream of writes must not delay the responses. */
        while (until_ms != 0 && engine_program_receive(0, &frame)) {
            take(&frame);
            until_ms = engine_program_now_ms() > turn_ms ? 0 : until_ms;
        }
        list_each(link, &lanes)
        {
            uint64_t next_ms = serve(list_entry(link, struct lane, link));

            until_ms = smaller(until_ms, next_ms);
        }
        kafka_loop_wait(until_ms);
    }
}
