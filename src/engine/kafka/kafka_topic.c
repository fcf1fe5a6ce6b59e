/* SPDX-License-Identifier: Apache-2.0 */
/* Metadata and CreateTopics requests. */
#include "src/engine/kafka/kafka_topic.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "base/text.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/kafka/kafka_loop.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>

#define NAME_BYTES_MAX 249
#define FIRST_ATTEMPT_MS 250
#define RETRY_MS 50
#define CREATION_MS_MIN 10000
#define REPLICAS 3
#define DEFAULT_REPLICAS (-1)

rd_kafka_topic_t *kafka_topic_open(rd_kafka_t *handle,
                                   const char *name,
                                   struct why *why)
{
    rd_kafka_topic_t *topic;

    if (strlen(name) > NAME_BYTES_MAX ||
        !text_is_word(bytes_text(name), "._-")) {
        (void)why_set(why,
                      RC_MALFORMED,
                      "a Kafka topic's name has 1 to %d letters, digits, "
                      "dots, underscores and hyphens",
                      NAME_BYTES_MAX);
        return NULL;
    }
    topic = rd_kafka_topic_new(handle, name, NULL);
    if (topic == NULL) {
        (void)why_set(why,
                      RC_MALFORMED,
                      "librdkafka cannot open the topic '%s': %s",
                      name,
                      rd_kafka_err2str(rd_kafka_last_error()));
    }
    return topic;
}

static rd_kafka_resp_err_t take_leaders(struct kafka_topic_lookup *lookup,
                                        const rd_kafka_metadata_t *metadata)
{
    const rd_kafka_metadata_topic_t *topic = metadata->topics;

    if (metadata->topic_cnt != 1) {
        return RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
    }
    if (topic->err != 0 || topic->partition_cnt <= 0) {
        return topic->err != 0 ? topic->err
                               : RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE;
    }
    lookup->count = (uint32_t)topic->partition_cnt;
    lookup->leaders = alloc_array(lookup->count, sizeof(*lookup->leaders));
    for (uint32_t i = 0; i < lookup->count; i++) {
        lookup->leaders[i] = KAFKA_TOPIC_NO_LEADER;
    }
    lookup->replicas = topic->partitions[0].replica_cnt;
    for (uint32_t i = 0; i < lookup->count; i++) {
        uint32_t id = (uint32_t)topic->partitions[i].id;

        if (id < lookup->count) {
            lookup->leaders[id] = topic->partitions[i].leader;
        }
        if (topic->partitions[i].replica_cnt < lookup->replicas) {
            lookup->replicas = topic->partitions[i].replica_cnt;
        }
    }
    return RD_KAFKA_RESP_ERR_NO_ERROR;
}

static bool has_controller(rd_kafka_t *handle,
                           const rd_kafka_metadata_t *metadata)
{
    int32_t controller = rd_kafka_controllerid(handle, 0);

    for (int i = 0; i < metadata->broker_cnt; i++) {
        if (metadata->brokers[i].id == controller) {
            return true;
        }
    }
    return false;
}

/* The library picks any connected broker, which may have stopped responding.
 * Short first attempts give the others their turn. */
static rd_kafka_resp_err_t describe(struct kafka_topic_lookup *lookup)
{
    const rd_kafka_metadata_t *metadata;
    rd_kafka_resp_err_t error;
    int attempt_ms = FIRST_ATTEMPT_MS;

    for (;; attempt_ms += attempt_ms / 2) {
        int left_ms = kafka_loop_left_ms(lookup->until_ms);

        error = rd_kafka_metadata(lookup->handle,
                                  0,
                                  lookup->topic,
                                  &metadata,
                                  attempt_ms < left_ms ? attempt_ms : left_ms);
        if (error == 0) {
            break;
        }
        if (kafka_loop_left_ms(lookup->until_ms) <= RETRY_MS) {
            lookup->silent = true;
            return error;
        }
        (void)poll(NULL, 0, RETRY_MS);
        attempt_ms = attempt_ms < left_ms ? attempt_ms : left_ms;
    }
    error = take_leaders(lookup, metadata);
    lookup->has_controller =
        lookup->create_count > 0 && has_controller(lookup->handle, metadata);
    rd_kafka_metadata_destroy(metadata);
    return error;
}

static void send_creation(const struct kafka_topic_lookup *lookup,
                          rd_kafka_NewTopic_t *topic,
                          bool trial,
                          rd_kafka_queue_t *queue)
{
    rd_kafka_AdminOptions_t *options = rd_kafka_AdminOptions_new(
        lookup->handle, RD_KAFKA_ADMIN_OP_CREATETOPICS);
    int left_ms = kafka_loop_left_ms(lookup->until_ms) + 1;
    char text[WHY_BYTES_MAX];

    if (lookup->retention_ms > 0) {
        (void)snprintf(text, sizeof(text), "%" PRIu64, lookup->retention_ms);
        (void)rd_kafka_NewTopic_set_config(topic, "retention.ms", text);
    }
    if (!lookup->may_compact) {
        (void)rd_kafka_NewTopic_set_config(topic, "cleanup.policy", "delete");
    }
    (void)rd_kafka_AdminOptions_set_request_timeout(
        options, left_ms, text, sizeof(text));
    (void)rd_kafka_AdminOptions_set_operation_timeout(
        options, left_ms, text, sizeof(text));
    (void)rd_kafka_AdminOptions_set_validate_only(
        options, trial, text, sizeof(text));
    rd_kafka_CreateTopics(lookup->handle, &topic, 1, options, queue);
    rd_kafka_AdminOptions_destroy(options);
}

static rd_kafka_resp_err_t creation_result(rd_kafka_event_t *event,
                                           struct why *why)
{
    const rd_kafka_topic_result_t **results;
    rd_kafka_resp_err_t error = rd_kafka_event_error(event);
    const char *text;
    size_t count = 0;

    if (error != 0) {
        (void)why_set(why, RC_IO, "%s", rd_kafka_event_error_string(event));
        return error;
    }
    results = rd_kafka_CreateTopics_result_topics(
        rd_kafka_event_CreateTopics_result(event), &count);
    error = count == 1 ? rd_kafka_topic_result_error(results[0]) : 0;
    if (error != 0) {
        text = rd_kafka_topic_result_error_string(results[0]);
        (void)why_set(
            why, RC_IO, "%s", text != NULL ? text : rd_kafka_err2str(error));
    }
    return error;
}

/* A `trial` creates nothing. */
static rd_kafka_resp_err_t create_with(struct kafka_topic_lookup *lookup,
                                       int replicas,
                                       bool trial)
{
    rd_kafka_NewTopic_t *topic =
        rd_kafka_NewTopic_new(rd_kafka_topic_name(lookup->topic),
                              (int)lookup->create_count,
                              replicas,
                              lookup->why.text,
                              sizeof(lookup->why.text));
    rd_kafka_event_t *event = NULL;
    rd_kafka_resp_err_t error;
    rd_kafka_queue_t *queue;

    if (topic == NULL) {
        return RD_KAFKA_RESP_ERR__INVALID_ARG;
    }
    queue = rd_kafka_queue_new(lookup->handle);
    send_creation(lookup, topic, trial, queue);
    while (event == NULL) { /* the request's timeout also gives a result */
        event = rd_kafka_queue_poll(queue, -1);
    }
    error = creation_result(event, &lookup->why);
    rd_kafka_event_destroy(event);
    rd_kafka_queue_destroy(queue);
    rd_kafka_NewTopic_destroy(topic);
    return error;
}

static bool refuses_replicas(rd_kafka_resp_err_t error)
{
    return error == RD_KAFKA_RESP_ERR_INVALID_REPLICATION_FACTOR ||
           error == RD_KAFKA_RESP_ERR_POLICY_VIOLATION;
}

/* The controller decides, because it also knows the brokers that are down. If
 * it rejects even its own default, the cluster is still starting, and the topic
 * must not get fewer replicas for good. */
static rd_kafka_resp_err_t create(struct kafka_topic_lookup *lookup)
{
    rd_kafka_resp_err_t error;

    /* The library would wait for one until the timeout. */
    if (!lookup->has_controller) {
        (void)why_set(&lookup->why, RC_IO, "the cluster has no controller");
        return RD_KAFKA_RESP_ERR_NOT_CONTROLLER;
    }
    error = create_with(lookup, REPLICAS, false);
    if (!refuses_replicas(error)) {
        return error;
    }
    error = create_with(lookup, DEFAULT_REPLICAS, true);
    if (error != 0) {
        return error;
    }
    error = create_with(lookup, REPLICAS - 1, false);
    return refuses_replicas(error)
               ? create_with(lookup, DEFAULT_REPLICAS, false)
               : error;
}

static void tell_creation(const struct kafka_topic_lookup *lookup)
{
    char replicas[48] = "";

    if (lookup->replicas > 0) {
        (void)snprintf(replicas,
                       sizeof(replicas),
                       " and %d replica%s",
                       lookup->replicas,
                       lookup->replicas == 1 ? "" : "s");
    }
    engine_program_tell(ENGINE_FRAME_CREATED,
                        "the topic '%s', with %" PRIu32 " partition%s%s",
                        rd_kafka_topic_name(lookup->topic),
                        lookup->create_count,
                        lookup->create_count == 1 ? "" : "s",
                        replicas);
}

bool kafka_topic_warn(const struct kafka_topic_lookup *lookup)
{
    if (lookup->replicas == 1) {
        engine_program_tell(ENGINE_FRAME_WARNING,
                            "the topic '%s' has a single replica, so the loss "
                            "of one broker loses its records",
                            rd_kafka_topic_name(lookup->topic));
    }
    return lookup->replicas == 1;
}

static void explain_creation(struct kafka_topic_lookup *lookup)
{
    char retention[48] = "";

    if (lookup->retention_ms > 0) {
        (void)snprintf(retention,
                       sizeof(retention),
                       " and retention.ms=%" PRIu64,
                       lookup->retention_ms);
    }
    (void)why_wrap(&lookup->why,
                   RC_IO,
                   "create the topic '%s' with %" PRIu32
                   " partition%s%s, because weir could not",
                   rd_kafka_topic_name(lookup->topic),
                   lookup->create_count,
                   lookup->create_count == 1 ? "" : "s",
                   retention);
}

static void explain(struct kafka_topic_lookup *lookup,
                    rd_kafka_resp_err_t error)
{
    const char *name = rd_kafka_topic_name(lookup->topic);

    if (lookup->silent) {
        (void)why_set(&lookup->why, RC_IO, "no broker responds");
    } else if (error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART) {
        (void)why_set(
            &lookup->why, RC_NOT_FOUND, "the topic '%s' does not exist", name);
    } else {
        (void)why_set(&lookup->why,
                      RC_IO,
                      "the topic '%s' is not available: %s",
                      name,
                      rd_kafka_err2str(error));
    }
}

void kafka_topic_look_up(void *argument)
{
    struct kafka_topic_lookup *lookup = argument;
    rd_kafka_resp_err_t error = describe(lookup);
    rd_kafka_resp_err_t result;

    if (error == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART &&
        lookup->create_count > 0) {
        lookup->until_ms =
            larger(lookup->until_ms, engine_program_now_ms() + CREATION_MS_MIN);
        result = create(lookup);

        /* Another node may have been first, which is no failure. */
        if (result != 0 && result != RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS) {
            explain_creation(lookup);
            return;
        }

        /* The brokers learn of a new topic one by one. */
        while (error != 0 && kafka_loop_left_ms(lookup->until_ms) > RETRY_MS) {
            (void)poll(NULL, 0, RETRY_MS);
            error = describe(lookup);
        }
        if (result == 0) {
            tell_creation(lookup);
        }
    }
    if (error != 0) {
        explain(lookup, error);
    }
}
