/* SPDX-License-Identifier: Apache-2.0 */
/* The second survey finds the event again, so that the response has the same
 * moment for all of its verdicts and nothing is kept between the two. */
#include "src/node/monitor/explain/explain_api.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/auth/grant.h"
#include "src/node/client/shard_state.h"
#include "src/node/monitor/explain/explain_range.h"
#include "src/node/monitor/explain/explain_report.h"
#include "src/node/monitor/explain/explain_search.h"
#include "src/node/monitor/explain/explain_topic.h"
#include "src/node/survey/survey_ask.h"
#include "src/node/survey/survey_query.h"

static enum problem on_result(struct client *client,
                              struct bytes question,
                              struct bytes result,
                              struct buffer *out)
{
    struct explain_origin o = {.result = result,
                               .config = client->shard->options.config};
    CLEANUP(buffer_done) struct buffer next;

    buffer_init(&next, SURVEY_QUESTION_BYTES_MAX);
    (void)explain_event_read(question, &o.event);
    explain_origin_judge(&o);
    if (!o.recorded || json_value_find(question, "channel").len > 0) {
        explain_report(&o, question, out);
        return PROBLEM_NONE;
    }
    buffer_append(&next, bytes_of(question.data, question.len - 1));
    json_edit_string(&next, "channel", channel_name_view(&o.channel));
    json_edit_number(&next, "time_ms", o.time_ms);
    buffer_u8(&next, '}');
    return survey_ask(client, &explain_topic, buffer_view(&next), on_result);
}

#define TIME_WANTED \
    "a time such as 2026-01-31T12:00:00Z, or how long ago, such as 15min"

/* The rows from this one on are for a range. */
#define RANGE_ROW 2

static const struct survey_query_parameter parameters[] = {
    {"identifier",
     SURVEY_QUERY_UUID,
     .wanted = "the UUID in the response to a publish"},
    {"user", .type = SURVEY_QUERY_USER},
    {"channel", .type = SURVEY_QUERY_CHANNEL},
    {"api", .type = SURVEY_QUERY_API},
    {"since", .valid = explain_range_is_time, .wanted = TIME_WANTED},
    {"until", .valid = explain_range_is_time, .wanted = TIME_WANTED},
    SURVEY_QUERY_LIMIT,
    {"after",
     SURVEY_QUERY_HEX,
     .max = EXPLAIN_SEARCH_ORDER_LEN,
     .wanted = SURVEY_QUERY_NEXT},
    {0},
};

static enum problem ask_range(struct client *client, struct bytes query)
{
    struct bytes channel = json_value_find(query, "channel");

    if (json_value_is(channel, "/*")) {
        return survey_query_refuse(
            client, "channel", "must name a namespace, such as /chat/*");
    }
    if (channel.len == 0 && json_value_find(query, "user").len == 0) {
        return survey_query_refuse(
            client,
            "identifier",
            "is missing: give identifier, channel or user");
    }
    return explain_range_ask(client, query);
}

enum problem explain_api(struct client *client,
                         struct moment now,
                         const struct grant *grant)
{
    CLEANUP(buffer_done) struct buffer question = {0};

    (void)now;
    if (!survey_query_read(client, parameters, &question)) {
        return PROBLEM_NONE;
    }
    if (json_value_find(buffer_view(&question), "identifier").len == 0) {
        return ask_range(client, buffer_view(&question));
    }
    for (size_t i = RANGE_ROW; parameters[i].name != NULL; i++) {
        if (json_value_find(buffer_view(&question), parameters[i].name).len >
            0) {
            return survey_query_refuse(
                client, parameters[i].name, "cannot be used with identifier");
        }
    }
    survey_query_add(&question, "admin", "%s", grant->admin ? "true" : "false");
    return survey_ask(
        client, &explain_topic, buffer_view(&question), on_result);
}
