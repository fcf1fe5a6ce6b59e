/* SPDX-License-Identifier: Apache-2.0 */
/* Names of sinks and channels need no escapes. */
#include "proto/bridge/webhook.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/channel_name.h"
#include "proto/bridge/cloudevent.h"
#include "proto/json/json_edit.h"

/* The extension attribute of the end mark. A publisher's own CloudEvent may
 * well have one named "end". */
#define END_ATTRIBUTE "weirend"
#define VERSION_ATTRIBUTE "weirversion"

bool webhook_batches(enum webhook_format format)
{
    return format != WEBHOOK_CLOUDEVENTS &&
           format != WEBHOOK_CLOUDEVENTS_BINARY;
}

static void print_identifier(const struct event *event, struct buffer *out)
{
    uint8_t id[16];

    event_uuid(event->origin, event->sequence, id);
    buffer_uuid(out, id);
}

/* In base 32, with digits that sort like their values. */
static void put_digits(uint64_t number, size_t count, char *ret)
{
    for (; count-- > 0; number >>= 5) {
        ret[count] = "0123456789abcdefghijklmnopqrstuv"[number & 31];
    }
}

/* A partition's records win by their order, whatever their times are. */
void webhook_version(const struct event *event,
                     char ret[WEBHOOK_VERSION_LEN + 1])
{
    put_digits(event_is_engine(event->sequence) ? event->sequence
                                                : event_version(event),
               13,
               ret);
    put_digits(event->origin << 1 | event_removes(event->content, false),
               WEBHOOK_VERSION_LEN - 13,
               ret + 13);
    ret[WEBHOOK_VERSION_LEN] = '\0';
}

static void print_version(const struct event *event,
                          const char *member,
                          struct buffer *out)
{
    char version[WEBHOOK_VERSION_LEN + 1];

    webhook_version(event, version);
    buffer_printf(out, ",\"%s\":\"%s\"", member, version);
}

static void print_item(const struct event *event,
                       bool value,
                       struct buffer *out)
{
    if (event->channel.len > 0) {
        answer_event_object(out,
                            &(struct answer_event){.content = event->content,
                                                   .channel = event->channel,
                                                   .origin = event->origin,
                                                   .sequence = event->sequence,
                                                   .time_ms = event->time_ms,
                                                   .end = event->end});
        if (value && !out->overflowed) {
            out->len--; /* the closing brace */
            print_version(event, "version", out);
            buffer_u8(out, '}');
        }
        return;
    }
    buffer_text(out, "{\"gap\":");
    buffer_append(out, event->content);
    buffer_text(out, ",\"identifier\":\"");
    print_identifier(event, out);
    buffer_text(out, "\"}");
}

static void close_cloudevent(const struct event *event,
                             bool value,
                             struct buffer *out)
{
    if (value) {
        print_version(event, VERSION_ATTRIBUTE, out);
    }
    buffer_text(out, event->end ? ",\"" END_ATTRIBUTE "\":true}" : "}");
}

static void print_own_cloudevent(const struct event *event,
                                 bool value,
                                 struct buffer *out)
{
    const char *const replaced[] = {
        VERSION_ATTRIBUTE, event->end ? END_ATTRIBUTE : NULL, NULL};

    if (!event->end && !value) {
        buffer_append(out, event->content);
        return;
    }
    buffer_u8(out, '{');
    json_edit_others(out, event->content, replaced + !value);
    close_cloudevent(event, value, out);
}

/* What is a CloudEvent already stays the one that it is. */
static void print_cloudevent(const struct event *event,
                             bool value,
                             struct buffer *out)
{
    struct cloudevent own;
    char time[TEXT_TIME_LEN];

    if (cloudevent_read(event->content, &own)) {
        print_own_cloudevent(event, value, out);
        return;
    }
    buffer_text(out, "{\"specversion\":\"1.0\",\"source\":\"/weir\",\"id\":\"");
    print_identifier(event, out);
    if (event->channel.len > 0) {
        buffer_text(out, "\",\"type\":\"weir.event\",\"subject\":\"");
        channel_name_print(event->channel, out);
    } else {
        buffer_text(out, "\",\"type\":\"weir.gap");
    }
    text_time(event_time_ms(event->sequence, event->time_ms), time);
    buffer_text(out, "\",\"time\":\"");
    buffer_append(out, bytes_of(time, sizeof(time)));
    buffer_text(out, "\",\"datacontenttype\":\"application/json\",\"data\":");
    buffer_append(out, event->content);
    close_cloudevent(event, value, out);
}

static bool print_binary(const struct event *event,
                         bool value,
                         struct buffer *fields,
                         struct buffer *body)
{
    CLEANUP(buffer_done) struct buffer json;

    buffer_init(&json, body->cap);
    print_cloudevent(event, value, &json);
    if (cloudevent_to_binary(buffer_view(&json), fields, body)) {
        return true;
    }
    buffer_clear(fields);
    buffer_clear(body);
    return false;
}

/* What binary mode cannot say is sent structured, which tells itself apart. */
static const struct {
    const char *content_type;
    void (*print)(const struct event *event, bool value, struct buffer *out);
    const char *begin;
    const char *between;
    const char *end;
} forms[] = {
    [WEBHOOK_JSON] = {"application/json", print_item, "[", ",", "]}"},
    [WEBHOOK_NDJSON] = {"application/x-ndjson", print_item, "", "\n", "\n"},
    [WEBHOOK_CLOUDEVENTS] = {CLOUDEVENT_TYPE, print_cloudevent, "", "", ""},
    [WEBHOOK_CLOUDEVENTS_BATCH] =
        {CLOUDEVENT_BATCH_TYPE, print_cloudevent, "[", ",", "]"},
    [WEBHOOK_CLOUDEVENTS_BINARY] =
        {CLOUDEVENT_TYPE, print_cloudevent, "", "", ""},
};

void webhook_print(enum webhook_format format,
                   struct webhook_sink sink,
                   const struct event *const *events,
                   size_t count,
                   struct buffer *fields,
                   struct buffer *body)
{
    if (format == WEBHOOK_CLOUDEVENTS_BINARY &&
        print_binary(events[0], sink.values, fields, body)) {
        return;
    }
    buffer_printf(fields, "content-type: %s\n", forms[format].content_type);
    if (format == WEBHOOK_JSON) {
        buffer_printf(body, "{\"sink\":\"%s\",\"events\":", sink.name);
        if (count > 0 && events[0]->channel.len == 0) {
            buffer_text(body, "[],\"gap\":");
            buffer_append(body, events[0]->content);
            buffer_u8(body, '}');
            return;
        }
    }
    buffer_text(body, forms[format].begin);
    for (size_t i = 0; i < count; i++) {
        buffer_text(body, i == 0 ? "" : forms[format].between);
        forms[format].print(events[i], sink.values, body);
    }
    buffer_text(body, forms[format].end);
}

void webhook_id(const struct event *const *events,
                size_t count,
                uint8_t ret[16])
{
    uint64_t name = events[0]->origin;

    for (size_t i = 1; i < count; i++) {
        event_uuid(events[i]->origin, events[i]->sequence, ret);
        name = event_origin_new(hash_seeded(bytes_of(ret, 16), name));
    }
    event_uuid(name, events[0]->sequence, ret);
}
