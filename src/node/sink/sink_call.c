/* SPDX-License-Identifier: Apache-2.0 */
/* The suffix is the version of the rewound/ key, which all nodes share. */
#include "src/node/sink/sink_call.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/engine_call.h"
#include "src/node/config/apis.h"
#include "src/node/config/sink_loop.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/sink/sink_copies.h"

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

static bool keeps_values(const struct sink_record *r)
{
    const struct config_sink *sink = sink_record_config(r);

    return sink != NULL && sink->error == NULL &&
           sink_loop_keeps_values(r->shard->options.config, &sink->options);
}

/* Returns whether the name is from the list, which `list` then holds. An
 * engine's partition has the same order on every node, and needs no choice.
 * Copies of a value compete, so each keeps the name that its version has. */
static bool choose(const struct sink_record *r,
                   uint64_t key_digest,
                   struct buffer *list,
                   struct vector_entry *name)
{
    struct vector_entry oldest;
    struct sink_copies c;

    sink_copies_find(&r->shard->options.lookup, key_digest, *name, &c);
    if (c.count == 1 || event_is_engine(name->sequence) || keeps_values(r)) {
        return false;
    }
    (void)sink_record_get(r, SINK_RECORD_SENT, "", list);
    oldest = sink_copies_oldest(&c, &r->shard->fanout->vector);
    *name = oldest.origin != 0 ? oldest : *name;
    return sink_copies_listed(&c, buffer_view(list), name);
}

struct vector_entry sink_call_name_of(const struct sink_record *r,
                                      uint64_t key_digest,
                                      struct vector_entry name)
{
    CLEANUP(buffer_done) struct buffer list = {.cap = REGISTRY_VALUE_BYTES_MAX};

    (void)choose(r, key_digest, &list, &name);
    return name;
}

void sink_call_name(struct sink_sender *s, struct sink_item *item)
{
    struct vector_entry name;
    struct event *e;

    if (item == NULL || item->named || item->number == 0 ||
        item->event->key_digest == 0) {
        return;
    }
    e = item->event;
    name = sink_call_name_of(s->record,
                             e->key_digest,
                             (struct vector_entry){e->origin, e->sequence});
    e->origin = name.origin;
    e->sequence = name.sequence;
    item->named = true;
    (void)vector_raise(&s->sent, name.origin, name.sequence);
}

void sink_call_duplicate(const struct sink_sender *s, const struct event *event)
{
    const size_t bytes_max = 2 * sizeof(uint64_t) * SINK_CALL_SENT_MAX;
    CLEANUP(buffer_done) struct buffer list = {.cap = SIZE_MAX};
    const struct vector_entry own = {event->origin, event->sequence};
    uint64_t digest =
        event->key_digest | event_key_digest(event->channel, event->key);
    struct vector_entry name = own;

    if (!sink_options_covers(s->options, event->channel) ||
        choose(s->record, digest, &list, &name) ||
        !sink_copies_is_older(own, name) ||
        vector_get(&s->sent, name.origin) < name.sequence) {
        return;
    }
    vector_put_entry(&list, name);
    buffer_consume(&list, list.len - smaller(list.len, bytes_max));
    sink_record_put(s->record, SINK_RECORD_SENT, "", buffer_view(&list));
}

static bool is_value(const struct sink_record *r, const struct event *event)
{
    struct channel_name channel;

    if (event->channel.len == 0) {
        return false;
    }
    channel_name_of(event->channel, &channel);
    return apis_count_latest(r->shard->options.config, &channel, 1) > 0;
}

static void add_event(const struct sink_record *r,
                      const struct event *event,
                      uint64_t rewind,
                      struct buffer *headers,
                      struct call *call)
{
    struct engine_record record = {.key = bytes_text(SINK_CALL_GAP),
                                   .value = event->content};
    char unique[TEXT_UUID_LEN + sizeof("-0123456789abcdef-null")];
    char version[WEBHOOK_VERSION_LEN + 1];
    char id[TEXT_UUID_LEN + 1];
    struct channel_name scoped;
    struct channel_name room;

    buffer_clear(headers);
    if (event->channel.len > 0) {
        channel_name_of(event->channel, &scoped);
        record.key = channel_name_view(channel_name_unscoped(&scoped, &room));
        call->of_values = is_value(r, event);
        engine_record_add_header(
            headers, bytes_text(ENGINE_RECORD_CHANNEL), record.key);
    } else {
        engine_record_add_header(headers, record.key, bytes_text("true"));
    }
    if (event->end) {
        engine_record_add_header(
            headers, bytes_text(ENGINE_RECORD_END), bytes_text("true"));
    }
    sink_record_id(event, id);
    engine_record_add_header(
        headers, bytes_text(ENGINE_RECORD_IDENTIFIER), bytes_text(id));
    if (is_value(r, event)) {
        record.tombstone = event_removes(event->content, false);
        webhook_version(event, version);
        engine_record_add_header(
            headers, bytes_text(SINK_CALL_VERSION), bytes_text(version));
    }
    /* With a precision of 0, the number 0 prints as nothing. */
    (void)snprintf(unique,
                   sizeof(unique),
                   "%s%s%.0" PRIx64 "%s",
                   id,
                   rewind != 0 ? "-" : "",
                   rewind,
                   record.tombstone ? "-null" : "");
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

        add_event(r, e, replayed ? rewind : 0, &headers, call);
    }
}

void sink_call_fill(const struct sink_record *r,
                    enum webhook_format format,
                    const struct event *const *events,
                    size_t count,
                    struct call *call)
{
    struct webhook_sink sink = {.name = r->name};

    if (call->backend->options.engine != NULL) {
        add_records(r, events, count, call);
        return;
    }
    if (count > 0) {
        webhook_id(events, count, call->id);
        sink.values = is_value(r, events[0]);
    }
    webhook_print(format, sink, events, count, &call->fields, &call->body);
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
