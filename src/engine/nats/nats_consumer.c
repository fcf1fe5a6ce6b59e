/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster may place a consumer on a server that is down, and then nothing
 * responds. Each attempt has a new name, so that it can be deleted. */
#include "src/engine/nats/nats_consumer.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/timestamp.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/engine/engine_frame.h"
#include "proto/json/json_value.h"

#include <sys/random.h>

#define ATTEMPTS_MAX 8
#define ATTEMPT_MS 500 /* more for each failure and each other creation */
#define OTHER_CREATION_MS 10
#define INACTIVE_NS "20000000000"
#define TIME_MS_MAX ((uint64_t)INT64_MAX / 1000000)

static size_t creating;

static void on_response(struct nats_call *call,
                        const struct nats_call_response *r);

static void request_deletion(struct nats_consumer *c)
{
    if (c->name[0] != '\0' && nats_call_link()->connection != 0) {
        nats_call_api(NULL, "", "CONSUMER.DELETE.%s.%s", c->stream, c->name);
        c->name[0] = '\0';
    }
}

static void describe_start(const struct nats_consumer *c, struct buffer *out)
{
    char time[TIMESTAMP_TEXT_BYTES_MAX];

    if (c->number > 0) {
        buffer_printf(
            out, "\"by_start_sequence\",\"opt_start_seq\":%" PRIu64, c->number);
    } else {
        timestamp_print_ms(smaller(c->time_ms, TIME_MS_MAX), time);
        buffer_printf(out, "\"by_start_time\",\"opt_start_time\":\"%s\"", time);
    }
}

static void attempt(struct nats_consumer *c)
{
    CLEANUP(buffer_done)
    struct buffer body = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};
    uint64_t random;

    check(getrandom(&random, sizeof(random), 0) == sizeof(random));
    (void)snprintf(c->name,
                   sizeof(c->name),
                   "weir-%" PRIu32 "-%016" PRIx64,
                   c->partition,
                   random);
    buffer_printf(&body,
                  "{\"stream_name\":\"%s\",\"config\":{\"name\":\"%s\","
                  "\"ack_policy\":\"none\",\"replay_policy\":\"instant\","
                  "\"num_replicas\":1,\"mem_storage\":true,"
                  "\"inactive_threshold\":" INACTIVE_NS ",\"deliver_policy\":",
                  c->stream,
                  c->name);
    describe_start(c, &body);
    buffer_append(&body, bytes_of("}}", sizeof("}}")));
    c->attempts++;
    nats_call_begin(&c->call,
                    on_response,
                    (uint64_t)c->attempts * ATTEMPT_MS +
                        creating * OTHER_CREATION_MS);
    nats_call_api(&c->call,
                  (const char *)body.data,
                  "CONSUMER.CREATE.%s.%s",
                  c->stream,
                  c->name);
}

static void on_response(struct nats_call *call,
                        const struct nats_call_response *r)
{
    struct nats_consumer *c = list_entry(call, struct nats_consumer, call);

    nats_call_end(call);
    if (r->silent && c->attempts < ATTEMPTS_MAX &&
        nats_call_link()->connection != 0) {
        request_deletion(c);
        attempt(c);
        return;
    }
    creating--;
    c->start = json_value_number_at(r->body, "delivered.stream_seq") + 1;
    c->batch_max = json_value_number_at(r->body, "config.max_batch");
    c->on_created(c, r->failed ? r->text : NULL);
}

void nats_consumer_delete(struct nats_consumer *consumer)
{
    creating -= consumer->call.handler != NULL;
    nats_call_end(&consumer->call);
    request_deletion(consumer);
}

void nats_consumer_create(struct nats_consumer *consumer,
                          const struct nats_stream *stream,
                          uint64_t number,
                          uint64_t time_ms)
{
    nats_consumer_delete(consumer);
    memcpy(consumer->stream, stream->name, sizeof(consumer->stream));
    consumer->partition = stream->partition;
    consumer->number = number;
    consumer->time_ms = time_ms;
    consumer->attempts = 0;
    creating++;
    attempt(consumer);
}

uint64_t nats_consumer_partition(struct bytes name)
{
    struct bytes prefix;
    struct bytes digits;
    uint64_t partition;

    return bytes_split(&name, '-', &prefix) &&
                   bytes_split(&name, '-', &digits) &&
                   text_decimal(digits, &partition)
               ? partition
               : UINT64_MAX;
}
