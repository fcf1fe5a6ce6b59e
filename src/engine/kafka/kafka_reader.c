/* SPDX-License-Identifier: Apache-2.0 */
/* One lookup runs at a time, and serves the ASK that came before it began. */
#include "src/engine/kafka/kafka_reader.h"

#include "base/larger.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/kafka/kafka_fetch.h"
#include "src/engine/kafka/kafka_loop.h"
#include "src/engine/kafka/kafka_offsets.h"

#include <stdlib.h>

#define WATCH_MS 1000

/* A node sends no ASK while one is open, so a silent broker must be reported
 * well before engine.timeout. That may also be too short to connect. */
#define TIMEOUT_DIVISOR 3
#define TIMEOUT_MS_MIN 1500

struct kafka_ask {
    bool present;
    uint32_t serial;
    struct buffer partitions;
};

static const struct engine_open *opened;
static uint64_t timeout_ms;
static struct kafka_client client;
static rd_kafka_topic_t *topic;
static struct kafka_topic_lookup lookup;
static bool looking;
static uint64_t looked_ms; /* when the last lookup began */
static bool topic_known;
static bool topic_seen; /* with the configured partitions */
static bool warned;
static struct kafka_ask next_ask;
static struct kafka_ask current_ask;
static struct buffer early_finds; /* frames that wait for the lookup */

static void trouble(const struct kafka_ask *ask, const struct why *why)
{
    engine_program_report(ENGINE_FRAME_TROUBLE,
                          ENGINE_FRAME_NO_PARTITION,
                          ask->present ? ask->serial : 0,
                          "%s",
                          why->text);
}

static bool is_compacted(void)
{
    return client.policy == KAFKA_POLICY_UNKNOWN
               ? kafka_fetch_met_compaction()
               : client.policy == KAFKA_POLICY_COMPACT;
}

static void use_lookup(void)
{
    struct bytes finds = buffer_view(&early_finds);
    struct engine_frame find;

    kafka_offsets_update(&lookup, timeout_ms);
    if (current_ask.present && is_compacted()) {
        engine_program_send(&(struct engine_frame){
            .kind = ENGINE_FRAME_COMPACTED, .serial = current_ask.serial});
    }
    if (current_ask.present) {
        engine_program_send(
            &(struct engine_frame){.kind = ENGINE_FRAME_PARTITIONS,
                                   .serial = current_ask.serial,
                                   .number = lookup.count});
        kafka_offsets_ask(current_ask.serial,
                          buffer_view(&current_ask.partitions));
    }
    while (engine_frame_take(&finds, &find) > 0) {
        kafka_offsets_find(&find);
    }
}

static void swap_asks(void)
{
    struct kafka_ask spare = current_ask;

    current_ask = next_ask;
    next_ask = spare;
}

static void on_lookup(void *context)
{
    (void)context;
    looking = false;
    if (client.stale) { /* the next client serves the requests */
        free(lookup.leaders);
        if (!next_ask.present) {
            swap_asks();
        }
        return;
    }
    topic_known = lookup.count > 0;
    kafka_fetch_check(&lookup, looked_ms);
    if (topic_known) {
        client.last_error.text[0] = '\0';
        topic_seen |= opened->partition_count == 0 ||
                      opened->partition_count == lookup.count;
        warned = warned || kafka_topic_warn(&lookup);
        kafka_client_check_policy(&client, opened->topic, lookup.leaders[0]);
        use_lookup();
    } else {
        if (lookup.silent) {
            kafka_client_explain(&client, &lookup.why);
        }
        trouble(&current_ask, &lookup.why);
    }
    buffer_clear(&early_finds);
}

/* Each request tries again, since a missing ca_file may appear. */
static bool start_client(struct why *why)
{
    if (client.handle == NULL &&
        !kafka_client_start(
            &client,
            kafka_client_conf(client.settings, RD_KAFKA_CONSUMER, why),
            RD_KAFKA_CONSUMER,
            why)) {
        return false;
    }
    if (topic == NULL) {
        topic = kafka_topic_open(client.handle, opened->topic, why);
    }
    return topic != NULL;
}

/* The fetching client has the same old metadata, but may not know that yet. */
static void drop_clients(void)
{
    topic_known = false;
    if (!looking && kafka_offsets_is_idle()) {
        kafka_fetch_reset();
        kafka_client_stop(&client, topic);
        topic = NULL;
    }
}

static void look_up(void)
{
    struct why why;

    swap_asks();
    next_ask.present = false;
    looked_ms = engine_program_now_ms();
    if (!start_client(&why)) {
        trouble(&current_ask, &why);
        buffer_clear(&early_finds);
        return;
    }
    lookup = (struct kafka_topic_lookup){.handle = client.handle,
                                         .topic = topic,
                                         .until_ms = looked_ms + timeout_ms,
                                         .retention_ms = opened->retention_ms};
    if (opened->create && !topic_seen) {
        lookup.create_count =
            opened->partition_count > 0 ? opened->partition_count : 1;
    }
    looking = true;
    kafka_loop_job(kafka_topic_look_up, on_lookup, &lookup);
}

static void take(const struct engine_frame *frame)
{
    if (frame->kind == ENGINE_FRAME_ASK) {
        next_ask.present = true;
        next_ask.serial = frame->serial;
        buffer_clear(&next_ask.partitions);
        buffer_append(&next_ask.partitions, frame->body);
    } else if (frame->kind == ENGINE_FRAME_FIND && topic_known) {
        kafka_offsets_find(frame);
    } else if (frame->kind == ENGINE_FRAME_FIND) {
        engine_frame_put(&early_finds, frame);
    } else if (frame->kind == ENGINE_FRAME_READ) {
        kafka_fetch_read(frame);
    } else if (frame->kind == ENGINE_FRAME_STOP) {
        kafka_fetch_stop(frame->partition);
    }
}

static uint64_t next_lookup_ms(void)
{
    if (looking || client.stale) {
        return UINT64_MAX;
    }
    if (next_ask.present || early_finds.len > 0 || looked_ms == 0) {
        return 0;
    }
    return kafka_fetch_is_reading() ? looked_ms + WATCH_MS : UINT64_MAX;
}

void kafka_reader_run(const struct engine_open *open)
{
    struct engine_frame frame;

    opened = open;
    client.settings = &open->settings;
    timeout_ms =
        larger(open->settings.timeout_ms / TIMEOUT_DIVISOR, TIMEOUT_MS_MIN);
    buffer_init(&next_ask.partitions, ENGINE_FRAME_BODY_BYTES_MAX);
    buffer_init(&current_ask.partitions, ENGINE_FRAME_BODY_BYTES_MAX);
    buffer_init(&early_finds, ENGINE_FRAME_BODY_BYTES_MAX);
    kafka_fetch_init(open);
    for (;;) {
        while (engine_program_receive(0, &frame)) {
            take(&frame);
        }
        if (next_lookup_ms() <= engine_program_now_ms()) {
            look_up();
        }
        (void)kafka_client_poll(&client);
        kafka_offsets_serve();
        if (client.stale) {
            drop_clients();
        }
        kafka_loop_wait(kafka_fetch_serve() ? 0 : next_lookup_ms());
    }
}
