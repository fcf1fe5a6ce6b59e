/* SPDX-License-Identifier: Apache-2.0 */
/* The question is {"id": ID}, or {"user": USER, "api": API}. A shard that has
 * such connections responds {"node": NODE, "count": N}. */
#include "src/node/monitor/inspect/connection_close.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/access/access_log.h"
#include "src/node/auth/grant_user.h"
#include "src/node/client/audit.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/destructive.h"
#include "src/node/http/http_answer.h"
#include "src/node/monitor/inspect/connection_walk.h"

#include <inttypes.h>
#include <stdio.h>

#define NODES_NAMED_MAX 8

struct connection_search {
    struct shard *shard;
    struct connection_walk walk;
    uint64_t count;
};

static void visit(void *context, const struct connection_item *item)
{
    struct connection_search *search = context;
    struct client *c =
        client_table_find(&search->shard->clients, item->record->client_id);

    search->count++;
    if (item->record->reason != NULL) {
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
    AUTO_FREE char *user =
        json_value_string(json_value_find(part->question, "user"));
    AUTO_FREE char *api =
        json_value_string(json_value_find(part->question, "api"));
    struct connection_filter filter = {
        .kinds = 1U << CLIENT_RECORD_OPEN,
        .id = bytes_text(id != NULL ? id : ""),
        .user = bytes_text(user != NULL ? user : ""),
        .api = api != NULL && strcmp(api, API_ID_DEFAULT) == 0 ? "" : api,
        .subscriptions_max = 1};
    struct connection_search *search = part->state;

    /* An empty filter would select every connection. */
    if (filter.id.len == 0 && filter.user.len == 0) {
        return true;
    }
    search->shard = shard;
    if (!connection_walk_step(shard, &search->walk, &filter, visit, search) &&
        (filter.id.len == 0 || search->count == 0)) {
        return false;
    }
    if (search->count > 0) {
        buffer_u8(&part->out, '{');
        json_edit_hex(&part->out, "node", shard->options.node);
        json_edit_number(&part->out, "count", search->count);
        buffer_u8(&part->out, '}');
    }
    return true;
}

static void merge(struct bytes question,
                  const struct bytes *parts,
                  size_t count,
                  struct buffer *out)
{
    struct bytes node = {0};
    uint64_t total = 0;

    (void)question;
    for (size_t i = 0; i < count; i++) {
        node = node.len > 0 ? node : json_value_find(parts[i], "node");
        total += json_value_number_at(parts[i], "count");
    }
    buffer_u8(out, '{');
    json_edit_value(out, "node", node);
    json_edit_number(out, "count", total);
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

    json_value_items(&j, json_value_find(result, "missing"));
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

static enum problem show_one(struct client *client,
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

/* Only a node that has shut down is certain to have no connections. */
static enum problem show_user(struct client *client,
                              struct bytes question,
                              struct bytes result,
                              struct buffer *out)
{
    static const char *const internal[] = {"node", NULL};
    bool closed = true;
    struct bytes item;
    struct json j;

    (void)client;
    json_value_items(&j, json_value_find(result, "missing"));
    while (json_value_item(&j, &item)) {
        closed &= json_value_is(json_value_find(item, "reason"), "left");
    }
    buffer_u8(out, '{');
    json_edit_value(out, "user", json_value_find(question, "user"));
    json_edit_flag(out, "closed", closed);
    json_edit_others(out, result, internal);
    buffer_u8(out, '}');
    return PROBLEM_NONE;
}

/* Writes the question's members, and the target of the audit record. False: the
 * body is not {"user": USER} with an optional "api". */
static bool read_user(struct bytes body,
                      struct buffer *question,
                      struct buffer *target)
{
    static const char *const names[] = {"user", "api", NULL};
    CLEANUP(buffer_done) struct buffer others = {.cap = body.len};
    struct bytes found[2];

    if (!json_valid(body) || !json_value_pick(body, names, found)) {
        return false;
    }
    AUTO_FREE char *user = json_value_string(found[0]);
    AUTO_FREE char *api = json_value_string(found[1]);

    json_edit_others(&others, body, names);
    if (others.len > 0 || user == NULL || user[0] == '\0' ||
        strlen(user) > GRANT_USER_BYTES_MAX ||
        (found[1].len > 0 &&
         (api == NULL || (strcmp(api, API_ID_DEFAULT) != 0 &&
                          !api_id_valid(bytes_text(api)))))) {
        return false;
    }
    json_edit_text(question, "user", user);
    json_edit_value(question, "api", found[1]);
    if (api != NULL) {
        buffer_printf(target, "api %s ", api);
    }
    buffer_printf(target, "user %s", user);
    return true;
}

/* Otherwise the user could return on a cached decision, or stay on a node that
 * misses the survey. */
static void recheck_user(struct shard *shard, struct bytes question)
{
    AUTO_FREE char *user = json_value_string(json_value_find(question, "user"));
    AUTO_FREE char *api = json_value_string(json_value_find(question, "api"));
    struct recheck recheck = {
        .every_api = api == NULL, .implied = true, .user = bytes_text(user)};
    char key[REGISTRY_KEY_BYTES_MAX];

    if (api != NULL && strcmp(api, API_ID_DEFAULT) != 0) {
        recheck.api = bytes_text(api);
    }
    access_log_put(shard, &recheck, key);
}

static const struct destructive_rules close_rules = {
    .members = {"id", "user", "api"},
    .unsupported =
        {"apiId", "channel", "node", "address", "transport", "limit"},
};

enum problem connection_close_post(struct client *client,
                                   struct moment now,
                                   const struct grant *grant)
{
    struct bytes body = http_request_body(client->request);
    AUTO_FREE char *id = json_value_string(json_value_only(body, "id"));
    CLEANUP(buffer_done) struct buffer question;
    CLEANUP(buffer_done) struct buffer target;
    enum problem problem;

    (void)now;
    buffer_init(&question, SURVEY_QUESTION_BYTES_MAX);
    buffer_init(&target, SURVEY_QUESTION_BYTES_MAX);
    buffer_u8(&question, '{');
    if (id != NULL && text_is_uuid(bytes_text(id))) {
        buffer_lower(&target, bytes_text(id));
        json_edit_string(&question, "id", buffer_view(&target));
    } else if (!read_user(body, &question, &target)) {
        return PROBLEM_CONNECTION_MALFORMED;
    }
    if (destructive_refuse(client, &close_rules)) {
        return PROBLEM_NONE;
    }
    buffer_u8(&question, '}');
    buffer_u8(&target, 0);
    problem = survey_ask(client,
                         &connection_close_topic,
                         buffer_view(&question),
                         id != NULL ? show_one : show_user);
    /* Now, because the close happens even if this client does not wait. */
    if (problem == PROBLEM_NONE) {
        audit(client,
              &(struct audit_entry){.kind = AUDIT_ADMINISTERED,
                                    .operation = "close",
                                    .grant = grant,
                                    .target = (const char *)target.data});
        if (id == NULL) {
            recheck_user(client->shard, buffer_view(&question));
        }
    }
    return problem;
}
