/* SPDX-License-Identifier: Apache-2.0 */
/* The question is {"id": ID}. The shard that has it responds {"node": NODE}. */
#include "src/node/monitor/inspect/connection_close.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/audit.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"
#include "src/node/monitor/inspect/connection_walk.h"

#include <inttypes.h>
#include <stdio.h>

#define NODES_NAMED_MAX 8

struct connection_search {
    struct connection_walk walk;
    uint64_t client_id;
    bool found;
};

static void visit(void *context, const struct connection_item *item)
{
    struct connection_search *search = context;

    search->client_id = item->record->client_id;
    search->found = true;
}

static void close_client(struct client *c)
{
    struct client_record record;

    connection_record_view(c, &record);
    if (record.reason != NULL) {
        return; /* it is closing already */
    }
    connection_record_end(c, CONNECTION_END_OPERATOR, 1001);
    audit(c,
          &(struct audit_entry){.kind = AUDIT_ENDED,
                                .operation = rights_name(RIGHT_CONNECT),
                                .reason = "An operator closed the connection"});
    c->protocol->leave(c, c->shard->now);
}

static bool step(struct shard *shard, struct survey_part *part)
{
    AUTO_FREE char *id =
        json_value_string(json_value_find(part->question, "id"));
    struct connection_filter filter = {.kinds = 1U << CLIENT_RECORD_OPEN,
                                       .subscriptions_max = 1};
    struct connection_search *search = part->state;
    bool complete;

    /* An empty ID would select every connection. */
    if (id == NULL || !text_is_uuid(bytes_text(id))) {
        return true;
    }
    filter.id = bytes_text(id);
    complete =
        connection_walk_step(shard, &search->walk, &filter, visit, search);
    if (search->found) {
        close_client(client_table_find(&shard->clients, search->client_id));
        buffer_printf(
            &part->out, "{\"node\":\"%016" PRIx64 "\"}", shard->options.node);
    }
    return complete || search->found;
}

static void merge(struct bytes question,
                  const struct bytes *parts,
                  size_t count,
                  struct buffer *out)
{
    struct bytes node = {0};

    (void)question;
    for (size_t i = 0; i < count && node.len == 0; i++) {
        node = json_value_find(parts[i], "node");
    }
    buffer_u8(out, '{');
    json_edit_value(out, "node", node);
    buffer_u8(out, '}');
}

const struct survey_topic connection_close_topic = {
    .name = "connections.close",
    .state_bytes = sizeof(struct connection_search),
    .step = step,
    .merge = merge,
};

/* Returns how many nodes are missing. */
static size_t name_missing(struct bytes result, struct problem_words *words)
{
    CLEANUP(buffer_done) struct buffer names = {.cap = sizeof(words->message)};
    struct bytes item;
    size_t count = 0;
    struct json j;

    if (!json_value_open(
            &j, json_value_find(result, "missing"), JSON_ARRAY_BEGIN)) {
        return 0;
    }
    for (; json_value_item(&j, &item); count++) {
        if (count < NODES_NAMED_MAX) {
            buffer_text(&names, count > 0 ? ", " : "");
            (void)json_value_text(json_value_find(item, "node"), &names);
        }
    }
    buffer_text(&names, count > NODES_NAMED_MAX ? " and others" : "");
    (void)snprintf(words->message,
                   sizeof(words->message),
                   "The connection was not found, but it may be on a node that "
                   "did not respond: %.*s",
                   (int)names.len,
                   names.len > 0 ? (const char *)names.data : "");
    return count;
}

static enum problem done(struct client *client,
                         struct bytes question,
                         struct bytes result,
                         struct buffer *out)
{
    struct bytes node = json_value_find(result, "node");
    struct problem_words words = {0};

    if (node.len > 0) {
        buffer_u8(out, '{');
        json_edit_value(out, "id", json_value_find(question, "id"));
        json_edit_value(out, "node", node);
        buffer_text(out, ",\"closed\":true}");
        return PROBLEM_NONE;
    }
    if (name_missing(result, &words) == 0) {
        return PROBLEM_CONNECTION_UNKNOWN;
    }
    http_answer_finish(client,
                       client->shard->now,
                       PROBLEM_CONNECTION_UNREACHED,
                       &words,
                       bytes_of(NULL, 0));
    return PROBLEM_NONE;
}

enum problem connection_close_post(struct client *client,
                                   struct moment now,
                                   const struct grant *grant)
{
    AUTO_FREE char *id = json_value_string(
        json_value_only(http_request_body(client->request), "id"));
    CLEANUP(buffer_done) struct buffer question;
    enum problem problem;

    (void)now;
    buffer_init(&question, SURVEY_QUESTION_BYTES_MAX);
    if (id == NULL || !text_is_uuid(bytes_text(id))) {
        return PROBLEM_CONNECTION_MALFORMED;
    }
    buffer_text(&question, "{\"id\":\"");
    buffer_lower(&question, bytes_text(id));
    buffer_text(&question, "\"}");
    problem = survey_ask(
        client, &connection_close_topic, buffer_view(&question), done);
    /* Now, because the close happens even if this client does not wait. */
    if (problem == PROBLEM_NONE) {
        audit(client,
              &(struct audit_entry){.kind = AUDIT_ADMINISTERED,
                                    .operation = "close",
                                    .grant = grant,
                                    .target = id});
    }
    return problem;
}
