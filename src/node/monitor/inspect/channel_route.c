/* SPDX-License-Identifier: Apache-2.0 */
/* The order decides which survey runs. */
#include "src/node/monitor/inspect/channel_route.h"

#include "base/cleanup.h"
#include "src/node/monitor/inspect/channel_list.h"
#include "src/node/monitor/inspect/channel_rate.h"
#include "src/node/monitor/inspect/channel_row.h"
#include "src/node/survey/survey_query.h"

static bool is_order(struct bytes value)
{
    return bytes_equal_text(value, "name") || bytes_equal_text(value, "rate");
}

static bool is_events(struct bytes value)
{
    return bytes_equal_text(value, "stored") ||
           bytes_equal_text(value, "retained");
}

static const struct survey_query_parameter parameters[] = {
    {"channel", .type = SURVEY_QUERY_CHANNEL},
    {"api", .type = SURVEY_QUERY_API},
    {"order", .valid = is_order, .wanted = "name or rate"},
    {"events", .valid = is_events, .wanted = "stored or retained"},
    SURVEY_QUERY_LIMIT,
    {"after", .valid = channel_row_is_key, .wanted = SURVEY_QUERY_NEXT},
    {0},
};

static enum problem ask_rates(struct client *client, struct buffer *question)
{
    survey_query_add(question, "limit", "%d", CHANNEL_RATE_LIMIT_DEFAULT);
    if (json_value_find(buffer_view(question), "after").len > 0) {
        return survey_query_refuse(
            client,
            "after",
            "cannot be used with order=rate, which has one page");
    }
    if (json_value_number_at(buffer_view(question), "limit") >
        CHANNEL_RATE_LIMIT_MAX) {
        return survey_query_refuse(
            client, "limit", "must be a number from 1 to 50 with order=rate");
    }
    return survey_ask(
        client, &channel_rate_topic, buffer_view(question), channel_rate_found);
}

enum problem channel_route_get(struct client *client, struct moment now)
{
    CLEANUP(buffer_done) struct buffer question = {0};

    (void)now;
    if (!survey_query_read(client, parameters, &question)) {
        return PROBLEM_NONE;
    }
    if (json_value_is(json_value_find(buffer_view(&question), "order"),
                      "rate")) {
        return ask_rates(client, &question);
    }
    return survey_ask(
        client, &channel_list_topic, buffer_view(&question), channel_list_show);
}
