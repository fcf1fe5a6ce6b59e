/* SPDX-License-Identifier: Apache-2.0 */
/* The result of a survey names every node that it does not cover. */
#include "base/cleanup.h"
#include "src/node/survey/survey_tally.h"
#include "tests/lib/tap.h"

static void count_parts(struct bytes question,
                        const struct bytes *parts,
                        size_t count,
                        struct buffer *out)
{
    (void)question;
    (void)parts;
    buffer_printf(out, "{\"parts\":%zu}", count);
}

static const struct survey_topic topic = {.name = "t", .merge = count_parts};

static void respond(struct survey_tally *t, uint64_t node, const char *part)
{
    survey_tally_take(t, node, PEER_OUTCOME_RESPONDED, bytes_text(part));
}

TAP_CASE(only_the_first_response_of_an_awaited_node_counts)
{
    CLEANUP(survey_tally_done) struct survey_tally t = {0};
    CLEANUP(buffer_done) struct buffer out;

    buffer_init(&out, 4096);
    survey_tally_add(&t, 16, PEER_OUTCOME_AWAITED);
    survey_tally_add(&t, 8, PEER_OUTCOME_AWAITED);
    respond(&t, 16, "{}");
    respond(&t, 16, "no");
    respond(&t, 24, "{}");
    tap_check(!survey_tally_complete(&t));
    respond(&t, 8, "{}");
    tap_check(survey_tally_complete(&t));
    tap_check(survey_tally_write(&t, &topic, bytes_text("{}"), &out));
    tap_check(
        bytes_equal_text(buffer_view(&out),
                         "{\"parts\":2,\"responded\":[\"0000000000000008\","
                         "\"0000000000000010\"],\"missing\":[]}"));
}

TAP_CASE(each_missing_node_has_its_reason)
{
    static const char *const reasons[] = {"timeout", "failed", "busy", "dead"};
    CLEANUP(survey_tally_done) struct survey_tally t = {0};
    CLEANUP(buffer_done) struct buffer out;
    struct bytes item;
    struct json j;

    buffer_init(&out, 4096);
    survey_tally_add(&t, 32, PEER_OUTCOME_DEAD);
    for (uint64_t node = 8; node < 32; node += 8) {
        survey_tally_add(&t, node, PEER_OUTCOME_AWAITED);
    }
    respond(&t, 16, "[]");
    survey_tally_take(&t, 24, PEER_OUTCOME_BUSY, bytes_text(""));
    tap_check(survey_tally_write(&t, &topic, bytes_text("{}"), &out));
    tap_check(
        bytes_starts_with(buffer_view(&out), bytes_text("{\"parts\":0,")));
    tap_check(json_value_open(
        &j, json_value_find(buffer_view(&out), "missing"), JSON_ARRAY_BEGIN));
    for (size_t i = 0; i < 4; i++) {
        tap_check(json_value_item(&j, &item));
        tap_check(json_value_is(json_value_find(item, "reason"), reasons[i]));
    }
    tap_check(!json_value_item(&j, &item));
}

TAP_CASE(a_result_that_does_not_fit_is_not_cut_short)
{
    CLEANUP(survey_tally_done) struct survey_tally t = {0};
    CLEANUP(buffer_done) struct buffer out;

    buffer_init(&out, 40);
    survey_tally_add(&t, 8, PEER_OUTCOME_DEAD);
    tap_check(!survey_tally_write(&t, &topic, bytes_text("{}"), &out));
}

TAP_MAIN()
