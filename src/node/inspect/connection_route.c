/* SPDX-License-Identifier: Apache-2.0 */
/* Each parameter is checked, and goes into the question in canonical form. */
#include "src/node/inspect/connection_route.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/query.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/auth/grant_user.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"
#include "src/node/inspect/connection_list.h"
#include "src/node/inspect/connection_row.h"
#include "src/node/survey/survey_list.h"

#include <stdio.h>

#define NAME_SHOWN_BYTES_MAX 40
#define HEX_DIGITS "0123456789abcdefABCDEF"

enum {
    STATE,
    ID,
    SKIP,
    USER,
    CHANNEL,
    API,
    NODE,
    ADDRESS,
    LIMIT,
    AFTER,
    COUNT
};

static const struct {
    const char *name;
    const char *rule;
} parameters[COUNT] = {
    {"state", "must be open, closed, unsubscribed, refused, ended or all"},
    {"id", "must be a connection's ID, which is a UUID"},
    {"skip", "must be a number up to 65535, and needs id"},
    {"user", "must be 1 to 255 bytes of UTF-8"},
    {"channel", "must be a channel, or a wildcard such as /chat/*"},
    {"api", "must be the ID of an API, or default"},
    {"node", "must be a node's ID: 16 hexadecimal digits"},
    {"address", "must be an IP address, or a network such as 10.0.0.0/8"},
    {"limit", "must be a number from 1 to 1000"},
    {"after", "must be the value of next in the previous page"},
};

static bool is_hex(struct bytes text, size_t len)
{
    for (size_t i = 0; i < text.len; i++) {
        if (memchr(HEX_DIGITS, text.data[i], sizeof(HEX_DIGITS) - 1) == NULL) {
            return false;
        }
    }
    return text.len == len;
}

static bool is_valid(int parameter, struct bytes value)
{
    struct ip_network network;

    switch (parameter) {
    case STATE:
        return connection_list_kinds(value) != 0;
    case ID:
        return text_is_uuid(value);
    case USER:
        return value.len > 0 && value.len <= GRANT_USER_BYTES_MAX &&
               text_utf8_valid(value) && !memchr(value.data, 0, value.len);
    case API:
        return bytes_equal_text(value, API_ID_DEFAULT) || api_id_valid(value);
    case ADDRESS:
        return ip_network_parse(value, &network);
    default:
        return is_hex(value, parameter == NODE ? 16 : CONNECTION_ROW_ORDER_LEN);
    }
}

/* Append its value to the question. False: it is not valid. */
static bool take(int parameter, struct bytes value, struct buffer *out)
{
    struct channel_name channel;
    uint64_t number;

    if (parameter == LIMIT || parameter == SKIP) {
        if (!text_decimal(value, &number)) {
            return false;
        }
        buffer_decimal(out, number);
        return parameter == SKIP
                   ? number <= UINT16_MAX
                   : number > 0 && number <= SURVEY_LIST_LIMIT_MAX;
    }
    if (parameter == CHANNEL) {
        if (channel_name_parse_grant(value, &channel) != 0) {
            return false;
        }
        value = channel_name_view(&channel);
    } else if (!is_valid(parameter, value)) {
        return false;
    }
    if (parameter == ID || parameter == NODE || parameter == AFTER) {
        buffer_u8(out, '"');
        buffer_lower(out, value);
        buffer_u8(out, '"');
    } else {
        json_value_quote(value, out);
    }
    return true;
}

static int find(struct bytes name)
{
    int i = 0;

    while (i < COUNT && !bytes_equal_text(name, parameters[i].name)) {
        i++;
    }
    return i;
}

/* Returns NULL, or what is wrong with the parameter `ret_name`. */
static const char *read_query(struct client *client,
                              struct buffer *question,
                              struct bytes *ret_name)
{
    struct buffer *text = &client->shard->text;
    struct bytes rest = http_request_query(client->request);
    bool given[COUNT] = {false};
    struct bytes value;
    int rc;

    buffer_clear(text);
    (void)buffer_reserve(text, rest.len + 1); /* so that nothing moves */
    for (struct bytes raw = rest;
         (rc = query_next(&rest, text, ret_name, &value)) != RC_NOT_FOUND;
         raw = rest) {
        int i = rc == 0 ? find(*ret_name) : COUNT;

        if (rc != 0) {
            (void)bytes_split(&raw, '=', ret_name);
            return "has an invalid percent escape";
        }
        if (i == COUNT) {
            return "is unknown: use state, user, channel, api, node, address, "
                   "id, skip, limit or after";
        }
        if (given[i]) {
            return "is given twice";
        }
        given[i] = true;
        json_edit_name(question, *ret_name);
        if (!take(i, value, question)) {
            return parameters[i].rule;
        }
    }
    if (!given[STATE]) {
        json_edit_text(question, "state", given[ID] ? "all" : "open");
    }
    *ret_name = bytes_text("skip");
    return given[SKIP] && !given[ID] ? parameters[SKIP].rule : NULL;
}

enum problem connection_route_get(struct client *client, struct moment now)
{
    CLEANUP(buffer_done) struct buffer question;
    struct problem_words words = {0};
    struct bytes name = {0};
    const char *wrong;

    buffer_init(&question, SURVEY_QUESTION_BYTES_MAX);
    buffer_u8(&question, '{');
    wrong = read_query(client, &question, &name);
    buffer_u8(&question, '}');
    if (wrong == NULL) {
        return survey_ask(client,
                          &connection_list_topic,
                          buffer_view(&question),
                          connection_list_show);
    }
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
