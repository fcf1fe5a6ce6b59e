/* SPDX-License-Identifier: Apache-2.0 */
/* u64 origin, u64 sequence, blob channel, blob content. */
#include "src/node/sink/sink_event.h"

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
}

struct event *sink_event_parse(struct bytes text)
{
    struct answer_event read;
    struct event *event;

    if (!bytes_take_u64(&text, &read.origin) ||
        !bytes_take_u64(&text, &read.sequence) ||
        !bytes_take_blob(&text, &read.channel) ||
        !bytes_take_blob(&text, &read.content) ||
        read.origin > EVENT_ORIGIN_MAX) {
        return NULL;
    }
    event = event_new(read.channel, read.content);
    event->origin = read.origin;
    event->sequence = read.sequence;
    return event;
}

struct event *sink_event_of_gap(const struct answer_gap *gap)
{
    CLEANUP(buffer_done) struct buffer text;
    struct event *event;

    buffer_init(&text, 3 * CURSOR_TEXT_MAX);
    answer_gap_object(&text, gap);
    event = event_new(bytes_text(""), buffer_view(&text));
    event->origin = event_origin_new(hash_checksum(event->content));
    for (size_t i = 0; i < gap->to.count; i++) {
        event->sequence = larger(event->sequence, gap->to.entries[i].sequence);
    }
    return event;
}
