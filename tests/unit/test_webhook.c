/* SPDX-License-Identifier: Apache-2.0 */
/* Requests of sinks, where they are not the usual ones. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "proto/bridge/cloudevent.h"
#include "proto/bridge/webhook.h"
#include "tests/lib/tap.h"

#include <string.h>

static void sends(enum webhook_format format,
                  const char *channel,
                  const char *content,
                  const char *in_fields,
                  const char *in_body)
{
    struct event *event = event_new(bytes_text(channel), bytes_text(content));
    CLEANUP(buffer_done) struct buffer fields;
    CLEANUP(buffer_done) struct buffer body;

    buffer_init(&fields, 4096);
    buffer_init(&body, 4096);
    event->origin = 8;
    webhook_print(format,
                  (struct webhook_sink){"s", false},
                  (const struct event *[]){event},
                  1,
                  &fields,
                  &body);
    event_unref(event);
    tap_check(bytes_contain_text(buffer_view(&fields), in_fields));
    tap_check(bytes_contain_text(buffer_view(&body), in_body));
}

static struct event *value_of(struct vector_entry name,
                              uint64_t version,
                              const char *content)
{
    struct event *event = event_new(bytes_text("/v/a"), bytes_text(content));

    event->origin = name.origin;
    event->sequence = name.sequence;
    event->version = version;
    return event;
}

TAP_CASE(the_text_of_versions_rises_in_the_order_in_which_values_win)
{
    const uint64_t big = UINT64_C(1) << 60;
    struct event *rising[] = {
        value_of((struct vector_entry){16, 31}, 0, "1"),
        value_of((struct vector_entry){8, 32}, 0, "1"),
        value_of((struct vector_entry){8, big}, 0, "1"),
        value_of((struct vector_entry){8, big}, 0, "null"), /* it has ended */
        value_of((struct vector_entry){9, big}, 0, "1"),
        value_of((struct vector_entry){EVENT_ORIGIN_MAX, big}, 0, "1"),
        value_of((struct vector_entry){8, 5}, big + 1, "1"), /* a slow clock */
        value_of((struct vector_entry){8, event_engine_sequence(0, 9)}, 7, "1"),
        value_of(
            (struct vector_entry){8, event_engine_sequence(0, 10)}, 6, "1"),
        value_of((struct vector_entry){8, event_engine_sequence(1, 2)}, 5, "1"),
    };
    char last[WEBHOOK_VERSION_LEN + 1] = "";
    char next[WEBHOOK_VERSION_LEN + 1];

    for (size_t i = 0; i < sizeof(rising) / sizeof(rising[0]); i++) {
        webhook_version(rising[i], next);
        tap_check(strcmp(next, last) > 0);
        memcpy(last, next, sizeof(last));
        event_unref(rising[i]);
    }
}

static void sends_value(enum webhook_format format,
                        const char *content,
                        const char *wanted)
{
    struct event *event = value_of((struct vector_entry){8, 33}, 0, content);
    CLEANUP(buffer_done) struct buffer fields = {.cap = 4096};
    CLEANUP(buffer_done) struct buffer body = {.cap = 4096};

    event->end = true;
    webhook_print(format,
                  (struct webhook_sink){"s", true},
                  (const struct event *[]){event},
                  1,
                  &fields,
                  &body);
    tap_check(body.len <= WEBHOOK_EVENT_EXTRA_BYTES + event->channel.len +
                              event->content.len);
    event_unref(event);
    buffer_append(&fields, buffer_view(&body));
    tap_check(bytes_contain_text(buffer_view(&fields), wanted));
}

#define OWN(more)                                                      \
    "{\"specversion\":\"1.0\",\"id\":\"1\",\"source\":\"s\",\"type\":" \
    "\"t\"," more "}"

#define VERSION_TEXT "000000000001100000000000g"

TAP_CASE(every_format_gives_a_value_its_version)
{
    sends_value(WEBHOOK_JSON, "1", ",\"version\":\"" VERSION_TEXT "\"}]}");
    sends_value(WEBHOOK_NDJSON, "1", ",\"version\":\"" VERSION_TEXT "\"}\n");
    sends_value(
        WEBHOOK_CLOUDEVENTS_BATCH, "1", "\"weirversion\":\"" VERSION_TEXT);
    sends_value(
        WEBHOOK_CLOUDEVENTS_BINARY, "1", "ce-weirversion: " VERSION_TEXT);
    sends_value(WEBHOOK_CLOUDEVENTS,
                OWN("\"weirversion\":\"z\""),
                "\"t\",\"weirversion\":\"" VERSION_TEXT "\",\"weirend\":true}");
}

TAP_CASE(every_format_can_tell_of_a_gap)
{
    sends(WEBHOOK_JSON, "", "{}", "json", "\"events\":[],\"gap\":{}}");
    sends(WEBHOOK_NDJSON, "", "{}", "ndjson", "{\"gap\":{},\"identifier\"");
    sends(WEBHOOK_CLOUDEVENTS_BATCH, "", "{}", "batch", "\"weir.gap\"");
    sends(WEBHOOK_CLOUDEVENTS_BINARY, "", "{}", "ce-type: weir.gap\n", "{}");
}

TAP_CASE(a_publisher_writes_no_header_field_of_its_own)
{
    sends(WEBHOOK_CLOUDEVENTS_BINARY,
          "/a",
          OWN("\"x\":\"\\r\\na: b\",\"data_base64\":\"aGk=\""),
          "ce-x: %0D%0Aa:%20b\n",
          "hi");
    sends(WEBHOOK_CLOUDEVENTS_BINARY,
          "/a",
          OWN("\"x: y\":1"),
          CLOUDEVENT_TYPE,
          "x: y");
    sends(WEBHOOK_CLOUDEVENTS_BINARY,
          "/a",
          OWN("\"datacontenttype\":\"a\\nb: c\""),
          CLOUDEVENT_TYPE,
          "b: c");
}

static void sends_binary(const char *content,
                         const char *want_fields,
                         const char *want_body)
{
    CLEANUP(buffer_done) struct buffer fields;
    CLEANUP(buffer_done) struct buffer body;

    buffer_init(&fields, 4096);
    buffer_init(&body, 4096);
    tap_check(cloudevent_to_binary(bytes_text(content), &fields, &body));
    tap_equal_text(buffer_view(&fields), want_fields);
    tap_equal_text(buffer_view(&body), want_body);
}

TAP_CASE(only_data_implies_the_json_content_type)
{
    const char *json = "content-type: application/json\n";

    sends_binary("{\"data\":\"a\"}", json, "\"a\"");
    sends_binary("{\"data\":null,\"datacontenttype\":null}", json, "null");
    sends_binary("{\"data_base64\":\"aGk=\"}", "", "hi");
    sends_binary("{\"data\":null,\"data_base64\":\"aGk=\"}", "", "hi");
    sends_binary("{\"data_base64\":null}", "", "");
    sends_binary("{\"datacontenttype\":\"text/plain\",\"data\":null}",
                 "content-type: text/plain\n",
                 "");
}

TAP_CASE(attributes_become_headers_even_when_empty)
{
    sends_binary("{\"a\":\"\",\"b\":null,\"c\":true,\"d\":\"\\u20ac 5%\\\"\"}",
                 "ce-a: \nce-c: true\nce-d: %E2%82%AC%205%25%22\n",
                 "");
}

TAP_CASE(what_binary_mode_would_change_is_sent_structured)
{
    static const char *const events[] = {
        OWN("\"x\":\"\\ud800\""),
        OWN("\"x\":{}"),
        OWN("\"x\":1,\"x\":2"),
        OWN("\"data\":1,\"data_base64\":\"aGk=\""),
        OWN("\"data_base64\":\"?\""),
        OWN("\"datacontenttype\":5,\"data\":1"),
        OWN("\"datacontenttype\":\"\",\"data\":1"),
        OWN("\"datacontenttype\":\"a/json\",\"data_base64\":\"aGk=\""),
        OWN("\"datacontenttype\":\"text/xml\",\"data\":{}"),
        OWN("\"datacontenttype\":\"text/plain\",\"data\":\"\\ud800\""),
        OWN("\"datacontenttype\":\"a/b; charset=latin1\",\"data\":\"\\u00e9\""),
        OWN("\"datacontenttype\":\"" CLOUDEVENT_TYPE "\",\"data\":{}"),
    };

    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
        sends(WEBHOOK_CLOUDEVENTS_BINARY,
              "/a",
              events[i],
              CLOUDEVENT_TYPE,
              events[i]);
    }
}

TAP_MAIN()
