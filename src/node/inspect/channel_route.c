/* SPDX-License-Identifier: Apache-2.0 */
/* From a query to a question. */
#include "src/node/inspect/channel_route.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/query.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"
#include "src/node/inspect/channel_list.h"
#include "src/node/inspect/channel_rate.h"
#include "src/node/inspect/channel_row.h"

#include <stdio.h>

#define NAME_SHOWN_BYTES_MAX 40

struct channel_query {
    struct channel_name pattern; /* namespace_len 0: all */
    struct bytes api;
    struct bytes after;
    uint64_t limit; /* 0: the default */
    bool by_rate;
};

/* Returns NULL, or what is wrong with the parameter. */
static const char *take(struct channel_query *r,
                        struct bytes name,
                        struct bytes value)
{
    if (bytes_equal_text(name, "channel")) {
        return channel_name_parse_grant(value, &r->pattern) == 0
                   ? NULL
                   : "must be a channel, or a wildcard such as /chat/*";
    }
    if (bytes_equal_text(name, "api")) {
        r->api = value;
        return bytes_equal_text(value, API_ID_DEFAULT) || api_id_valid(value)
                   ? NULL
                   : "must be the ID of an API, or default";
    }
    if (bytes_equal_text(name, "order")) {
        r->by_rate = bytes_equal_text(value, "rate");
        return r->by_rate || bytes_equal_text(value, "name")
                   ? NULL
                   : "must be name or rate";
    }
    if (bytes_equal_text(name, "limit")) {
        return text_decimal(value, &r->limit) && r->limit > 0 &&
                       r->limit <= SURVEY_LIST_LIMIT_MAX
                   ? NULL
                   : "must be a number from 1 to 1000";
    }
    if (bytes_equal_text(name, "after")) {
        r->after = value;
        return channel_row_is_key(value) && value.data[value.len - 1] != '/'
                   ? NULL
                   : "must be the value of next in the previous page";
    }
    return "is unknown: use channel, api, order, limit or after";
}

static const char *read_query(struct client *client,
                              struct channel_query *r,
                              struct bytes *ret_name)
{
    struct buffer *text = &client->shard->text;
    struct bytes rest = http_request_query(client->request);
    struct bytes value;
    const char *wrong = NULL;

    buffer_clear(text);
    (void)buffer_reserve(text, rest.len + 1); /* so that nothing moves */
    while (wrong == NULL) {
        struct bytes raw = rest;
        int rc = query_next(&rest, text, ret_name, &value);

        if (rc == RC_NOT_FOUND) {
            break;
        }
        if (rc != 0) {
            (void)bytes_split(&raw, '=', ret_name);
            return "has an invalid percent escape";
        }
        wrong = take(r, *ret_name, value);
    }
    if (wrong == NULL && r->by_rate && r->after.len > 0) {
        *ret_name = bytes_text("after");
        wrong = "cannot be used with order=rate, which has one page";
    }
    if (wrong == NULL && r->by_rate && r->limit > CHANNEL_RATE_LIMIT_MAX) {
        *ret_name = bytes_text("limit");
        wrong = "must be a number from 1 to 50 with order=rate";
    }
    return wrong;
}

static void write_text(struct buffer *out, const char *name, struct bytes text)
{
    if (text.len > 0) {
        json_edit_name(out, bytes_text(name));
        json_value_quote(text, out);
    }
}

enum problem channel_route_get(struct client *client, struct moment now)
{
    CLEANUP(buffer_done) struct buffer question;
    struct channel_query r = {0};
    struct bytes name = {0};
    const char *wrong = read_query(client, &r, &name);

    buffer_init(&question, SURVEY_QUESTION_BYTES_MAX);
    if (wrong != NULL) {
        struct problem_words words = {0};

        name = text_is_word(name, "_-") ? name : bytes_text("?");
        (void)snprintf(words.message,
                       sizeof(words.message),
                       "The parameter '%.*s' %s",
                       (int)smaller(name.len, NAME_SHOWN_BYTES_MAX),
                       (const char *)name.data,
                       wrong);
        http_answer_problem(client, now, PROBLEM_QUERY_MALFORMED, &words, NULL);
        return PROBLEM_NONE;
    }
    if (r.limit == 0) {
        r.limit =
            r.by_rate ? CHANNEL_RATE_LIMIT_DEFAULT : SURVEY_LIST_LIMIT_DEFAULT;
    }
    buffer_u8(&question, '{');
    json_edit_number(&question, "limit", r.limit);
    write_text(&question, "api", r.api);
    write_text(&question, "after", r.after);
    if (r.pattern.namespace_len > 0) {
        write_text(&question, "channel", channel_name_view(&r.pattern));
    }
    buffer_u8(&question, '}');
    return survey_ask(client,
                      r.by_rate ? &channel_rate_topic : &channel_list_topic,
                      buffer_view(&question),
                      r.by_rate ? channel_rate_found : channel_list_show);
}
