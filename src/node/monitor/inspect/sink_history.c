/* SPDX-License-Identifier: Apache-2.0 */
/* A node has at most 64 attempts of a sink, so one step lists them all. */
#include "src/node/monitor/inspect/sink_history.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/sink/sink_record.h"
#include "src/node/sink/sink_table.h"
#include "src/node/survey/survey_ask.h"
#include "src/node/survey/survey_query.h"

#include <string.h>

static const struct survey_list_kind kind = {.key = "key"};

static void list_attempts(const struct sink_attempts *all,
                          uint64_t node,
                          struct bytes question,
                          struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer item = {.cap = SURVEY_LIST_BYTES_MAX};
    struct survey_list *list = survey_list_new(&kind, question);
    bool admin = json_value_true(json_value_find(question, "admin"));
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

static bool is_name(struct bytes value)
{
    return sink_options_name(&(struct sink_options){0}, value, NULL) == 0;
}

static const struct survey_query_parameter parameters[] = {
    {"name",
     .required = true,
     .valid = is_name,
     .wanted = "the name of a sink"},
    SURVEY_QUERY_LIMIT,
    {"after",
     SURVEY_QUERY_HEX,
     .max = SINK_ATTEMPTS_KEY_BYTES - 1,
     .wanted = SURVEY_QUERY_NEXT},
    {0},
};

/* The rules follow the registry with a short delay. */
static bool exists(struct shard *shard, struct bytes question)
{
    struct bytes name = json_value_inside(json_value_find(question, "name"));
    struct sink_record record = {.shard = shard};
    const struct config_sink *config;

    memcpy(record.name, name.data, name.len);
    config = sink_record_config(&record);
    return (config != NULL && !config->added) ||
           sink_record_has(&record, SINK_RECORD_DEFINITION, "");
}

enum problem sink_history_get(struct client *client,
                              struct moment now,
                              const struct grant *grant)
{
    CLEANUP(buffer_done) struct buffer question = {0};

    (void)now;
    if (!survey_query_read(client, parameters, &question)) {
        return PROBLEM_NONE;
    }
    if (!exists(client->shard, buffer_view(&question))) {
        return PROBLEM_SINK_UNKNOWN;
    }
    survey_query_add(&question, "admin", "%s", grant->admin ? "true" : "false");
    return survey_ask(
        client, &sink_history_topic, buffer_view(&question), NULL);
}
