/* SPDX-License-Identifier: Apache-2.0 */
/* The suffix is the version of the rewound/ key, which all nodes share. */
#include "src/node/sink/sink_call.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/engine_call.h"

#include <inttypes.h>
#include <stdio.h>

/* Returns the version of the last rewind, or 0. */
static uint64_t last_rewind(const struct sink_record *r, struct vector *ret)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = REGISTRY_VALUE_BYTES_MAX};
    uint64_t version = sink_record_get(r, SINK_RECORD_REWOUND, "", &text);

    return version != 0 && cursor_parse(buffer_view(&text), ret) == 0 ? version
                                                                      : 0;
}

void sink_call_rewind(const struct sink_record *r)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = REGISTRY_VALUE_BYTES_MAX};
    const struct shard_lookup *log = &r->shard->options.lookup;
    struct vector now;

    (void)log->vector(log->context, &now);
    cursor_print(&now, &text);
    sink_record_put(r, SINK_RECORD_REWOUND, "", buffer_view(&text));
}

static void add_event(const struct event *event,
                      uint64_t rewind,
                      struct buffer *headers,
                      struct call *call)
{
    struct engine_record record = {.key = bytes_text(SINK_CALL_GAP),
                                   .value = event->content};
    char unique[TEXT_UUID_LEN + sizeof("-0123456789abcdef")];
    struct channel_name scoped;
    struct channel_name room;

    buffer_clear(headers);
    if (event->channel.len > 0) {
        channel_name_of(event->channel, &scoped);
        record.key = channel_name_view(channel_name_unscoped(&scoped, &room));
        engine_record_add_header(
            headers, bytes_text(ENGINE_RECORD_CHANNEL), record.key);
    } else {
        engine_record_add_header(headers, record.key, bytes_text("true"));
    }
    sink_record_id(event, unique);
    engine_record_add_header(
        headers, bytes_text(ENGINE_RECORD_IDENTIFIER), bytes_text(unique));
    if (rewind != 0) {
        (void)snprintf(unique + TEXT_UUID_LEN,
                       sizeof(unique) - TEXT_UUID_LEN,
                       "-%" PRIx64,
                       rewind);
    }
    record.unique = bytes_text(unique);
    record.headers = buffer_view(headers);
    engine_call_add(call, &record);
}

static void add_records(const struct sink_record *r,
                        const struct event *const *events,
                        size_t count,
                        struct call *call)
{
    CLEANUP(buffer_done) struct buffer headers = {.cap = CALL_FIELDS_BYTES_MAX};
    struct vector existed;
    uint64_t rewind = last_rewind(r, &existed);

    for (size_t i = 0; i < count; i++) {
        const struct event *e = events[i];
        bool replayed =
            rewind != 0 && (e->channel.len == 0 ||
                            e->sequence <= vector_get(&existed, e->origin));

        add_event(e, replayed ? rewind : 0, &headers, call);
    }
}

void sink_call_fill(const struct sink_record *r,
                    enum webhook_format format,
                    const struct event *const *events,
                    size_t count,
                    struct call *call)
{
    if (call->backend->options.engine != NULL) {
        add_records(r, events, count, call);
        return;
    }
    if (count > 0) {
        webhook_id(events, count, call->id);
    }
    webhook_print(format, r->name, events, count, &call->fields, &call->body);
    check(!call->fields.overflowed && !call->body.overflowed);
}

void sink_call_report(const struct sink_record *r, const struct call *call)
{
    struct bytes reason;
    AUTO_FREE struct engine_write_result *results =
        engine_call_results(call, &reason);

    for (size_t i = 0; i < call->record_count; i++) {
        if (results[i].outcome == ENGINE_WRITE_REPEATED) {
            shard_tell(r->shard,
                       SHARD_SINK_REPEATED,
                       r->name,
                       "the engine already has events with these identifiers");
            return;
        }
    }
}
