/* SPDX-License-Identifier: Apache-2.0 */
/* Values that a serializer has framed. */
#include "base/cleanup.h"
#include "proto/engine/engine_record.h"
#include "src/node/source/source_record.h"
#include "tests/lib/tap.h"

#define FRAME "\0\0\0\0\7"
#define VALUE(text) ((struct bytes)BYTES_LITERAL(text))

/* The event's channel and content, or the reason why there is none. */
static struct bytes convert(const char *pattern, struct bytes value)
{
    static struct buffer said = {.cap = 256};
    CLEANUP(buffer_done) struct buffer body = {.cap = 256};
    const struct source_options options = {
        .engine = "main", .topic = "t", .channel = pattern, .latest = true};
    struct source_rules *rules = NULL;
    const char *reason = NULL;
    struct event *event;

    tap_equal(source_rules_new(bytes_text("a"), &options, &rules, NULL), 0);
    engine_record_put(&body, &(struct engine_record){.value = value});
    event = source_record_event(rules, buffer_view(&body), &reason);
    source_rules_free(rules);
    if (event == NULL) {
        return bytes_text(reason);
    }
    buffer_clear(&said);
    buffer_append(&said, event->channel);
    buffer_text(&said, " ");
    buffer_append(&said, event->content);
    event_unref(event);
    return buffer_view(&said);
}

static bool is_bad(struct bytes value, const char *words)
{
    return bytes_contain_text(convert("/a", value), words);
}

TAP_CASE(json_behind_a_schema_id_is_the_event)
{
    tap_equal_text(convert("/a/{json:/id}", VALUE(FRAME "{\"id\":7}")),
                   "/a/7 {\"id\":7}");
    tap_equal_text(convert("/a", VALUE("\0\xff{ \n[1]")), "/a [1]");
    tap_equal_text(convert("/a", VALUE(FRAME "\"x\"")), "/a \"x\"");
    tap_equal_text(convert("/a", VALUE(FRAME "null")), "/a null");
}

TAP_CASE(avro_and_protobuf_behind_a_schema_id_are_never_taken_for_json)
{
    tap_check(is_bad(VALUE(FRAME "\6abc"), "schema registry"));
    tap_check(is_bad(VALUE(FRAME "2"), "schema registry"));
    tap_check(is_bad(VALUE(FRAME "\n12345"), "schema registry"));
    tap_check(is_bad(VALUE(FRAME "{\2"), "schema registry"));
    tap_check(is_bad(VALUE(FRAME "\0\x08\1"), "schema registry"));
}

TAP_CASE(a_schema_id_without_a_value_is_no_removal)
{
    tap_equal_text(convert("/a", VALUE("")), "/a null");
    tap_check(is_bad(VALUE(FRAME), "schema registry"));
    tap_check(is_bad(VALUE("\0"), "schema registry"));
}

TAP_CASE(other_framings_are_named)
{
    tap_check(is_bad(VALUE("\3\0"
                           "0123456789abcdef{}"),
                     "AWS Glue"));
    tap_check(is_bad(VALUE("\3\5"), "AWS Glue"));
    tap_check(is_bad(VALUE("\xc3\1"), "Avro object"));
    tap_check(is_bad(VALUE("Obj\1"), "Avro container"));
    tap_check(is_bad(VALUE("\x1f\x8b\x08"), "gzip"));
    tap_equal_text(convert("/a", VALUE("\1\0\0\0\7{}")),
                   "the value is not JSON");
}

TAP_MAIN()
