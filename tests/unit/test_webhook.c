/* SPDX-License-Identifier: Apache-2.0 */
/* Requests of sinks, where they are not the usual ones. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "proto/bridge/cloudevent.h"
#include "proto/bridge/webhook.h"
#include "tests/lib/tap.h"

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
    webhook_print(
        format, "s", (const struct event *[]){event}, 1, &fields, &body);
    event_unref(event);
    tap_check(bytes_contain_text(buffer_view(&fields), in_fields));
    tap_check(bytes_contain_text(buffer_view(&body), in_body));
}

#define OWN(more)                                                      \
    "{\"specversion\":\"1.0\",\"id\":\"1\",\"source\":\"s\",\"type\":" \
    "\"t\"," more "}"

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
