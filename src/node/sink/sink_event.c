/* SPDX-License-Identifier: Apache-2.0 */
/* u64 origin, u64 sequence, blob channel, blob content, and for an engine's
 * event u64 time_ms. */
#include "src/node/sink/sink_event.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "proto/appsync/cursor.h"

void sink_event_print(struct buffer *out, const struct answer_event *event)
{
    buffer_u64(out, event->origin);
    buffer_u64(out, event->sequence);
    buffer_blob(out, event->channel);
    buffer_blob(out, event->content);
    if (event_is_engine(event->sequence)) {
        buffer_u64(out, event->time_ms);
    }
}

struct event *sink_event_take(struct bytes *rest)
{
    struct answer_event read = {0};
    struct event *event;

    if (!bytes_take_u64(rest, &read.origin) ||
        !bytes_take_u64(rest, &read.sequence) ||
        !bytes_take_blob(rest, &read.channel) ||
        !bytes_take_blob(rest, &read.content) ||
        (event_is_engine(read.sequence) &&
         !bytes_take_u64(rest, &read.time_ms)) ||
        read.origin > EVENT_ORIGIN_MAX) {
        return NULL;
    }
    event = event_new(read.channel, read.content);
    event->origin = read.origin;
    event->sequence = read.sequence;
    event->time_ms = read.time_ms;
    return event;
}

bool sink_event_take_tail(struct bytes rest, struct event *event)
{
    uint8_t end = 0;
    bool whole = bytes_take_u64(&rest, &event->key_digest) &&
                 bytes_take_u8(&rest, &end) &&
                 bytes_take_u64(&rest, &event->version);

    event->end = end != 0;
    return whole;
}

void sink_event_print_keyed(struct buffer *out,
                            const struct answer_event *event)
{
    sink_event_print(out, event);
    buffer_u64(out, event->key_digest);
    buffer_u8(out, event->end);
    buffer_u64(out, event->time_ms);
}

struct event *sink_event_parse(struct bytes text)
{
    struct event *event = sink_event_take(&text);

    check(event != NULL && sink_event_take_tail(text, event));
    return event;
}

struct event *sink_event_null(const struct event *erased)
{
    struct event *event = event_new(erased->channel, bytes_text("null"));

    event->origin = erased->origin;
    event->sequence = erased->sequence;
    event->time_ms = erased->time_ms;
    event->key_digest = erased->key_digest;
    event->end = erased->end;
    event->blank = EVENT_BLANK_ERASED;
    return event;
}

struct event *sink_event_of_gap(const struct answer_gap *gap, uint64_t now_ms)
{
    CLEANUP(buffer_done) struct buffer text;
    struct event *event;

    buffer_init(&text, 3 * CURSOR_TEXT_MAX);
    answer_gap_object(&text, gap);
    event = event_new(bytes_text(""), buffer_view(&text));
    event->origin = event_origin_new(hash_checksum(event->content));
    for (size_t i = 0; i < gap->to.at.count; i++) {
        event->sequence =
            larger(event->sequence, gap->to.at.entries[i].sequence);
    }
    event->time_ms = event_is_engine(event->sequence) ? now_ms : 0;
    return event;
}
