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

TAP_MAIN()
