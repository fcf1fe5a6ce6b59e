/* SPDX-License-Identifier: Apache-2.0 */
/* Conclusions from results that a live cluster rarely gives. */
#include "src/node/monitor/explain/explain_report.h"

#include "base/cleanup.h"
#include "base/event/event.h"
#include "proto/json/json_value.h"
#include "src/node/monitor/explain/explain_doubt.h"
#include "src/node/monitor/explain/explain_topic.h"
#include "tests/lib/shard_world.h"

#include <stdio.h>

#define ORIGIN 0x18
#define TIME_MS 1000000

#define NODE(code) "{\"code\":\"" code "\",\"message\":\"M.\"}"
#define NODES(list) "\"nodes\":[" list "]"
#define RECORD "\"records\":[{\"channel\":\"/default/a\"}]"
#define STORED NODES(NODE("held")) "," RECORD
#define MISSING "\"missing\":[{\"node\":\"0000000000000018\"}]"
#define RESPONDED "\"responded\":[\"0000000000000018\"]"

/* The verdict at `path`, for a result with these members. */
static void expect(const struct shard_world *w,
                   const char *members,
                   const char *path,
                   const char *text)
{
    struct explain_origin o = {
        .event = {.named = true, .name = {ORIGIN, (uint64_t)TIME_MS << 16}},
        .config = &w->config};
    CLEANUP(buffer_done) struct buffer out;
    AUTO_FREE char *got = NULL;
    char result[1024];

    (void)snprintf(result, sizeof(result), "{%s}", members);
    o.result = bytes_text(result);
    buffer_init(&out, SURVEY_PART_BYTES_MAX);
    explain_origin_judge(&o);
    explain_report(&o, bytes_text("{\"user\":\"a\\\"\"}"), &out);
    tap_check(json_valid(buffer_view(&out)));
    got = json_value_string(json_value_at(buffer_view(&out), path));
    if (got == NULL || strstr(got, text) == NULL) {
        printf("# %.*s\n", (int)out.len, (const char *)out.data);
    }
    tap_check(got != NULL && strstr(got, text) != NULL);
}

SHARD_CASE(one_record_outweighs_the_nodes_without_it)
{
    static const char members[] =
        NODES(NODE("lacking") "," NODE("held") "," NODE("trimmed")) "," RECORD;

    expect(w, members, "event.code", "stored");
    expect(w, members, "event.message", "1 node has not received it so far");
    expect(w, members, "user.code", "not_connected");
}

SHARD_CASE(without_a_record_only_proof_says_never_stored)
{
    static const char *const cases[][2] = {
        {NODES(NODE("trimmed") "," NODE("never_stored")), "never_stored"},
        {NODES(NODE("lacking")) "," RESPONDED, "never_stored"},
        {NODES(NODE("lacking")) "," MISSING, "unknown"},
        {NODES(NODE("lacking")), "unknown"},
        {NODES(NODE("unknown_origin")) "," MISSING, "unknown"},
        {NODES(NODE("lacking") "," NODE("evicted")) "," RESPONDED, "left_log"},
        {NODES(NODE("trimmed") "," NODE("damaged")), "damaged"},
        {NODES(NODE("lacking") "," NODE("unreadable")) "," RESPONDED,
         "unknown"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        expect(w, cases[i][0], "conclusion.code", cases[i][1]);
    }
}

#define ABSENT(node, reason) \
    ",\"missing\":[{\"node\":\"" node "\",\"reason\":\"" reason "\"}]"
#define GONE(node, before) \
    ",\"gone\":[{\"node\":\"" node "\",\"before\":" before "}]"
#define OWN "0000000000000018"

SHARD_CASE(a_user_has_missed_it_only_if_no_node_can_have_sent_it)
{
    static const char *const cases[][2] = {
        {STORED ABSENT("c", "left") GONE("c", "true"), "not_connected"},
        {STORED ABSENT("c", "left") GONE("c", "false"), "unknown"},
        {STORED ABSENT("c", "left") GONE("d", "true"), "unknown"},
        {STORED ABSENT("c", "dead") GONE("c", "true"), "missed"},
        {STORED ABSENT("c", "timeout") GONE("c", "true"), "unknown"},
        {STORED ABSENT(OWN, "dead") GONE(OWN, "true"), "unknown"},
        {STORED GONE("c", "true"), "not_connected"},
        {STORED GONE("c", "false"), "unknown"},
        {STORED ",\"lost\":[{\"node\":\"c\"}]", "unknown"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        expect(w, cases[i][0], "user.code", cases[i][1]);
    }
    expect(w,
           STORED "," MISSING ",\"missed\":2,"
                  "\"connections\":[{\"code\":\"sent\",\"level\":\"good\"}]",
           "conclusion.message",
           "sent to user a\". 2 other connections");
}

TAP_CASE(one_witness_of_a_departure_suffices_unless_another_has_a_link)
{
    const struct bytes parts[] = {
        BYTES_LITERAL("[{\"node\":\"a\"},{\"node\":\"b\",\"before\":true}]"),
        BYTES_LITERAL("[{\"node\":\"b\",\"linked\":true}]"),
        BYTES_LITERAL("[{\"node\":\"a\",\"before\":true}]"),
    };
    CLEANUP(buffer_done) struct buffer out;

    buffer_init(&out, SURVEY_PART_BYTES_MAX);
    explain_doubt_merge(parts, 3, &out);
    tap_check(bytes_equal_text(buffer_view(&out),
                               "[{\"node\":\"a\",\"before\":true},"
                               "{\"node\":\"b\",\"linked\":true}]"));
}

SHARD_CASE(members_of_the_wrong_type_are_passed_over)
{
    const struct bytes parts[] = {
        BYTES_LITERAL("{\"nodes\":7,\"records\":[1],\"connections\":[[],1]}"),
        BYTES_LITERAL("{\"sinks\":{},\"total\":\"x\",\"handled\":[null]}"),
    };
    CLEANUP(buffer_done) struct buffer out;

    buffer_init(&out, SURVEY_PART_BYTES_MAX);
    explain_topic.merge(bytes_text("{}"), parts, 2, &out);
    tap_check(json_valid(buffer_view(&out)));
    out.data[out.len - 1] = '\0';
    expect(w, (const char *)out.data + 1, "identifier", "-");
}

TAP_MAIN()
