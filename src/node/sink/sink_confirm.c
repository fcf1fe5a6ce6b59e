/* SPDX-License-Identifier: Apache-2.0 */
/* A question is small enough for one step of a shard. */
#include "src/node/sink/sink_confirm.h"

#include "base/check.h"
#include "base/larger.h"
#include "base/text.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/confirm.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/sink/sink_record.h"

#include <inttypes.h>

#define DIGITS ((size_t)16)

_Static_assert(2 * DIGITS * SINK_CONFIRM_EVENTS_MAX + 64 <=
                   SURVEY_QUESTION_BYTES_MAX,
               "the events fit one question");

static struct bytes events_of(struct bytes question, size_t *ret_count)
{
    struct bytes text = json_value_inside(json_value_find(question, "events"));

    *ret_count = smaller(text.len / (2 * DIGITS), SINK_CONFIRM_EVENTS_MAX);
    return text;
}

static void write_part(const bool *confirmed, size_t count, struct buffer *out)
{
    buffer_text(out, "{\"confirmed\":\"");
    for (size_t i = 0; i < count; i++) {
        buffer_u8(out, confirmed[i] ? '1' : '0');
    }
    buffer_text(out, "\"}");
}

static void add_part(struct bytes part, size_t count, bool *confirmed)
{
    struct bytes text = json_value_inside(json_value_find(part, "confirmed"));

    for (size_t i = 0; text.len == count && i < count; i++) {
        confirmed[i] |= text.data[i] == '1';
    }
}

static bool step(struct shard *shard, struct survey_part *part)
{
    bool confirmed[SINK_CONFIRM_EVENTS_MAX] = {0};
    size_t count;
    struct bytes text = events_of(part->question, &count);

    for (size_t i = 0; i < count; i++) {
        const uint8_t *at = text.data + i * 2 * DIGITS;
        struct vector_entry e;

        confirmed[i] =
            text_hex_u64(bytes_of(at, DIGITS), &e.origin) &&
            text_hex_u64(bytes_of(at + DIGITS, DIGITS), &e.sequence) &&
            confirm_has(shard, e);
    }
    write_part(confirmed, count, &part->out);
    return true;
}

static void merge(struct bytes question,
                  const struct bytes *parts,
                  size_t part_count,
                  struct buffer *out)
{
    bool confirmed[SINK_CONFIRM_EVENTS_MAX] = {0};
    size_t count;

    (void)events_of(question, &count);
    for (size_t i = 0; i < part_count; i++) {
        add_part(parts[i], count, confirmed);
    }
    write_part(confirmed, count, out);
}

const struct survey_topic sink_confirm_topic = {
    .name = "confirmed",
    .timeout_ms = SINK_CONFIRM_TIMEOUT_MS,
    .step = step,
    .merge = merge,
};

struct call *sink_confirm_ask(struct shard *shard,
                              const struct vector_entry *events,
                              size_t count,
                              call_done *done,
                              void *owner)
{
    size_t running = 0;
    struct call *call;

    check(count <= SINK_CONFIRM_EVENTS_MAX);
    list_each(node, &shard->calls.all)
    {
        running += list_entry(node, struct call, in_shard)->survey ==
                   &sink_confirm_topic;
    }
    if (running >= SINK_CONFIRM_CALLS_MAX) {
        return NULL;
    }
    call = call_new(&shard->calls, NULL, done, owner);
    call->survey = &sink_confirm_topic;
    buffer_text(&call->body, "{\"events\":\"");
    for (size_t i = 0; i < count; i++) {
        buffer_printf(&call->body,
                      "%016" PRIx64 "%016" PRIx64,
                      events[i].origin,
                      events[i].sequence);
    }
    buffer_text(&call->body, "\"}");
    return call;
}

bool sink_confirm_read(const struct call *call, size_t count, bool *ret)
{
    memset(ret, 0, count * sizeof(*ret));
    if (call->status == 200) {
        add_part(buffer_view(&call->answer), count, ret);
    }
    return bytes_contain_text(buffer_view(&call->answer), "\"stopping\"");
}

void sink_confirm_tick(struct shard *shard)
{
    const struct config_sink *sink;
    struct sink_record record;
    struct sink_passed passed;
    struct vector decided;

    if (confirm_hand_over_ms(shard) > shard->now.mono_ms) {
        return;
    }
    vector_copy(&decided, &shard->fanout->vector);
    for (size_t i = 0; (sink = sink_record_each(shard, &i, &record)) != NULL;) {
        if (sink->error == NULL && sink->options.unconfirmed_after_ms > 0) {
            sink_record_passed(&record, &sink->options, &passed);
            vector_intersect(&decided, &passed.at);
            buffer_done(&passed.except);
        }
    }
    confirm_hand_over(shard, &decided);
}

static void ignore(void *owner, const struct call *call)
{
    (void)owner;
    (void)call;
}

void sink_confirm_cancel(struct call *call)
{
    call->done = ignore;
}
