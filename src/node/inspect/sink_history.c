/* SPDX-License-Identifier: Apache-2.0 */
/* A node has at most 64 attempts of a sink, so one step lists them all. */
#include "src/node/inspect/sink_history.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/query.h"
#include "proto/http/http_request.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"
#include "src/node/sink/sink_record.h"
#include "src/node/sink/sink_table.h"
#include "src/node/survey/survey_ask.h"
#include "src/node/survey/survey_list.h"

#include <stdio.h>
#include <string.h>

#define NAME_SHOWN_BYTES_MAX 40

static const struct survey_list_kind kind = {.key = "key"};

static void list_attempts(const struct sink_attempts *all,
                          uint64_t node,
                          struct bytes question,
                          struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer item = {.cap = SURVEY_LIST_BYTES_MAX};
    struct survey_list *list = survey_list_new(&kind, question);
    bool admin =
        json_value_type(json_value_find(question, "admin")) == JSON_TRUE;
    size_t count = sink_attempts_count(all);

    for (size_t i = 0; i < count; i++) {
        buffer_clear(&item);
        sink_attempts_print(sink_attempts_at(all, i),
                            node,
                            admin ? SINK_ATTEMPTS_BODY : SINK_ATTEMPTS_REDACTED,
                            &item);
        survey_list_add(list, buffer_view(&item));
    }
    buffer_u8(out, '{');
    survey_list_write(list, out);
    json_edit_number(out, "total", count);
    json_edit_number(out, "forgotten", all->added - count);
    buffer_u8(out, '}');
    survey_list_free(list);
}

static bool step(struct shard *shard, struct survey_part *part)
{
    static const struct sink_attempts none;
    AUTO_FREE char *name =
        json_value_string(json_value_find(part->question, "name"));
    struct sink_table_view view = {.attempts = &none};

    if (name != NULL) {
        (void)sink_table_find(shard, name, &view);
    }
    list_attempts(
        view.attempts, shard->options.node, part->question, &part->out);
    return true;
}

static void merge(struct bytes question,
                  const struct bytes *parts,
                  size_t count,
                  struct buffer *out)
{
    survey_list_merge(&kind, question, parts, count, out);
}

const struct survey_topic sink_history_topic = {
    .name = "sink_attempts",
    .per_node = true,
    .step = step,
    .merge = merge,
};

struct history_query {
    struct sink_options sink; /* only its name */
    char after[SINK_ATTEMPTS_KEY_BYTES];
    uint64_t limit;
};

/* Returns NULL, or what is wrong with the parameter. */
static const char *take(struct history_query *r,
                        struct bytes name,
                        struct bytes value)
{
    if (bytes_equal_text(name, "name")) {
        return sink_options_name(&r->sink, value, NULL) == 0
                   ? NULL
                   : "must be the name of a sink";
    }
    if (bytes_equal_text(name, "limit")) {
        return text_decimal(value, &r->limit) && r->limit > 0 &&
                       r->limit <= SURVEY_LIST_LIMIT_MAX
                   ? NULL
                   : "must be a number from 1 to 1000";
    }
    if (!bytes_equal_text(name, "after")) {
        return "is unknown: use name, limit or after";
    }
    if (value.len != sizeof(r->after) - 1 || !text_is_word(value, "")) {
        return "must be the value of next in the previous page";
    }
    memcpy(r->after, value.data, value.len);
    return NULL;
}

static const char *read_query(struct client *client,
                              struct history_query *r,
                              struct bytes *ret_name)
{
    struct buffer *text = &client->shard->text;
    struct bytes rest = http_request_query(client->request);
    const char *wrong = NULL;
    struct bytes value;

    while (wrong == NULL) {
        struct bytes raw = rest;
        int rc;

        buffer_clear(text);
        (void)buffer_reserve(text, rest.len + 1); /* so that nothing moves */
        rc = query_next(&rest, text, ret_name, &value);
        if (rc == RC_NOT_FOUND) {
            *ret_name = bytes_text("name");
            return r->sink.name[0] != '\0' ? NULL : "is missing";
        }
        if (rc != 0) {
            (void)bytes_split(&raw, '=', ret_name);
            return "has an invalid percent escape";
        }
        wrong = take(r, *ret_name, value);
    }
    return wrong;
}

/* The rules follow the registry with a short delay. */
static bool exists(struct shard *shard, const struct sink_options *named)
{
    struct sink_record record = {.shard = shard};
    const struct config_sink *config;

    memcpy(record.name, named->name, sizeof(record.name));
    config = sink_record_config(&record);
    return (config != NULL && !config->added) ||
           sink_record_get(&record, SINK_RECORD_DEFINITION, "", NULL) != 0;
}

enum problem sink_history_get(struct client *client,
                              struct moment now,
                              const struct grant *grant)
{
    CLEANUP(buffer_done)
    struct buffer question = {.cap = SURVEY_QUESTION_BYTES_MAX};
    struct history_query r = {.limit = SURVEY_LIST_LIMIT_DEFAULT};
    struct problem_words words = {0};
    struct bytes name = {0};
    const char *wrong = read_query(client, &r, &name);

    if (wrong != NULL) {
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
    if (!exists(client->shard, &r.sink)) {
        return PROBLEM_SINK_UNKNOWN;
    }
    buffer_printf(&question, "{\"admin\":%s", grant->admin ? "true" : "false");
    json_edit_text(&question, "name", r.sink.name);
    json_edit_number(&question, "limit", r.limit);
    if (r.after[0] != '\0') {
        json_edit_text(&question, "after", r.after);
    }
    buffer_u8(&question, '}');
    return survey_ask(
        client, &sink_history_topic, buffer_view(&question), NULL);
}
