/* SPDX-License-Identifier: Apache-2.0 */
/* The second survey finds the event again, so that the response has the same
 * moment for all of its verdicts and nothing is kept between the two. */
#include "src/node/explain/explain_api.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/appsync/query.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/auth/grant.h"
#include "src/node/client/shard_state.h"
#include "src/node/explain/explain_report.h"
#include "src/node/explain/explain_topic.h"
#include "src/node/http/http_answer.h"
#include "src/node/survey/survey_ask.h"

#include <stdio.h>
#include <string.h>

#define USER_BYTES_MAX 512
#define NAME_SHOWN_BYTES_MAX 40

#define IDENTIFIER_WANTED "must be the UUID in the response to a publish"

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
    explain_words_string(&next, "channel", channel_name_view(&o.channel));
    json_edit_number(&next, "time_ms", o.time_ms);
    buffer_u8(&next, '}');
    return survey_ask(client, &explain_topic, buffer_view(&next), on_result);
}

struct explain_query {
    struct bytes identifier;
    struct bytes user;
};

/* Returns NULL, or what is wrong with the parameter. */
static const char *take(struct explain_query *r,
                        struct bytes name,
                        struct bytes value)
{
    if (bytes_equal_text(name, "identifier")) {
        r->identifier = value;
        return text_is_uuid(value) ? NULL : IDENTIFIER_WANTED;
    }
    if (bytes_equal_text(name, "user")) {
        r->user = value;
        return value.len > 0 && value.len <= USER_BYTES_MAX &&
                       text_utf8_valid(value) &&
                       memchr(value.data, 0, value.len) == NULL
                   ? NULL
                   : "must be 1 to 512 bytes of UTF-8";
    }
    return "is unknown: use identifier or user";
}

static const char *read_query(struct client *client,
                              struct explain_query *r,
                              struct bytes *ret_name)
{
    struct buffer *text = &client->shard->text;
    struct bytes rest = http_request_query(client->request);
    const char *wrong = NULL;

    buffer_clear(text);
    (void)buffer_reserve(text, rest.len + 1); /* so that nothing moves */
    while (wrong == NULL) {
        struct bytes raw = rest;
        struct bytes value;
        int rc = query_next(&rest, text, ret_name, &value);

        if (rc == RC_NOT_FOUND) {
            *ret_name = bytes_text("identifier");
            return r->identifier.len > 0 ? NULL : IDENTIFIER_WANTED;
        }
        if (rc != 0) {
            (void)bytes_split(&raw, '=', ret_name);
            return "has an invalid percent escape";
        }
        wrong = take(r, *ret_name, value);
    }
    return wrong;
}

enum problem explain_api(struct client *client,
                         struct moment now,
                         const struct grant *grant)
{
    CLEANUP(buffer_done) struct buffer question;
    struct explain_query r = {0};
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
    buffer_u8(&question, '{');
    explain_words_string(&question, "identifier", r.identifier);
    if (r.user.len > 0) {
        explain_words_string(&question, "user", r.user);
    }
    explain_words_flag(&question, "admin", grant->admin);
    buffer_u8(&question, '}');
    return survey_ask(
        client, &explain_topic, buffer_view(&question), on_result);
}
