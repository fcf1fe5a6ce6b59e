/* SPDX-License-Identifier: Apache-2.0 */
/* Ended revocations are swept when an admin adds one: a node that wakes with
 * its clock years ahead does not free all that was revoked. */
#include "src/node/api/auth_api.h"

#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "cluster/shared/registry.h"
#include "config.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/replay_request.h"
#include "proto/auth/imported_key.h"
#include "proto/http/http_request.h"
#include "proto/json/json.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "proto/key/rights.h"
#include "src/node/access/access_log.h"
#include "src/node/api/control_api.h"
#include "src/node/auth/authority.h"
#include "src/node/auth/grant_user.h"
#include "src/node/auth/revocation.h"
#include "src/node/client/audit.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/metrics.h"
#include "src/node/config/shard_options.h"
#include "src/node/http/destructive.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/http_query.h"
#include "src/node/mode/modes.h"

#include <inttypes.h>
#include <string.h>

static void print(const struct revocation *r, struct buffer *out)
{
    json_edit_item_object(out);
    json_edit_text(out, "id", r->id);
    json_edit_flag(out, "all", revocation_kind_of(r) == REVOCATION_ID);
    if (r->end_ms == MOMENT_NEVER) {
        json_edit_value(out, "until", bytes_text("null"));
    } else {
        json_edit_number(out, "until", r->end_ms / 1000);
    }
    buffer_u8(out, '}');
}

/* A credential that is given as an ID must not be stored as one, because IDs
 * are shown, and it would match nothing. */
static bool is_credential(const struct shard *shard, const char *id)
{
    struct bytes text = credentials_bearer(bytes_text(id));
    struct jwt token;

    return bytes_starts_with(text, bytes_text(API_KEY_TEXT_PREFIX)) ||
           imported_key_valid(text) || jwt_parse(text, &token) ||
           api_find_key(&shard->options.config->apis->api, text);
}

static bool is_damaged(const struct shard *shard, struct bytes text)
{
    struct jwt token;

    if (api_find_key(&shard->options.config->apis->api, text) != NULL) {
        return false;
    }
    if (bytes_starts_with(text, bytes_text(API_KEY_TEXT_PREFIX))) {
        return !authority_is_intact(text);
    }
    if (bytes_starts_with(text, bytes_text(API_KEY_AWS_PREFIX))) {
        return !imported_key_valid(text);
    }
    return credentials_like_jwt(text) && bytes_contain_text(text, ".") &&
           !jwt_parse(text, &token);
}

/* What shows that the ID or the credential can match nothing, or NULL. The node
 * cannot know every user, so an ID that it has never seen is no mistake. */
static const char *mistake_in(const struct shard *shard, struct bytes body)
{
    struct bytes id = json_value_find(body, "id");
    AUTO_FREE char *given = json_value_string(
        id.len > 0 ? id : json_value_find(body, "credential"));
    struct bytes text = bytes_text(given != NULL ? given : "");

    if (text.len == 0) {
        return NULL; /* read_request() refuses it */
    }
    if (plain_text_trim(text).len < text.len ||
        strcspn(given, "\r\n") < text.len) {
        return "has a line break, or white space around it";
    }
    if (strchr("\"'", given[0]) != NULL && given[text.len - 1] == given[0]) {
        return "has quotes around it";
    }
    /* An opaque token in base64 can begin with a slash. */
    if (id.len > 0 && given[strspn(given, ".~")] == '/') {
        return "is a path, and not the key that the file contains";
    }
    return is_damaged(shard, credentials_bearer(text))
               ? "is a damaged or incomplete key or JWT"
               : NULL;
}

static bool read_request(const struct shard *shard,
                         struct bytes body,
                         struct moment now,
                         struct revocation *ret)
{
    enum { CREDENTIAL, ID, UNTIL, UNDO, COUNT };
    static const char *const names[] = {
        "credential", "id", "until", "undo", NULL};
    AUTO_FREE char *text = NULL;
    AUTO_FREE char *until = NULL;
    struct bytes v[COUNT];
    uint64_t until_s;

    if (!json_valid(body) || !json_value_pick(body, names, v) ||
        (v[ID].len > 0) == (v[CREDENTIAL].len > 0) ||
        !json_value_is_flag(v[UNDO])) {
        return false;
    }
    text = json_value_string(v[v[ID].len > 0 ? ID : CREDENTIAL]);
    if (text == NULL || text[0] == '\0') {
        return false;
    }
    if (v[ID].len > 0 && !is_credential(shard, text)) {
        revocation_of_id(bytes_text(text), ret);
    } else if (!revocation_of_credential(bytes_text(text), ret)) {
        return false;
    }
    /* A listed revocation of one credential must not return as one of all. */
    if (v[ID].len > 0 && !json_value_true(v[UNDO]) &&
        bytes_equal_text(json_value_find(body, "all"), "false")) {
        return false;
    }
    if (!json_value_given(v[UNTIL])) {
        return true;
    }
    until = json_value_string(v[UNTIL]);
    if (text_decimal(v[UNTIL], &until_s) && until_s < UINT64_MAX / 1000) {
        ret->end_ms = until_s * 1000;
    } else if (until == NULL ||
               !text_time_parse(bytes_text(until), &ret->end_ms)) {
        return false;
    }
    return ret->end_ms > now.wall_ms;
}

/* The revoked ID matches only those decisions of an authorizer that name the
 * user. A recheck also voids the others, such as a denial after an undo. */
static void recheck_user(struct shard *shard, struct bytes body)
{
    const struct config_snapshot *config = shard->options.config;
    AUTO_FREE char *id = json_value_string(json_value_find(body, "id"));
    char room[GRANT_USER_BYTES_MAX + 1];
    char key[REGISTRY_KEY_BYTES_MAX];
    bool has_authorizer = false;

    for (size_t i = 0; i < config->api_count; i++) {
        has_authorizer |= config->apis[i].auth->lambda != NULL;
    }
    if (has_authorizer && id != NULL && !is_credential(shard, id)) {
        access_log_put(
            shard,
            &(struct recheck){.every_api = true,
                              .implied = true,
                              .user = grant_user_shorten(id, "id", room)},
            key);
    }
}

static const struct destructive_rules revoke_rules = {
    .members = {"credential", "id", "until", "undo"},
    .unsupported = {"api",
                    "apiId",
                    "channel",
                    "namespace",
                    "expires",
                    "expiresAt",
                    "ttl",
                    "seconds",
                    "duration",
                    "until_ms"},
};

enum problem auth_api_revoke(struct client *client,
                             struct moment now,
                             const struct grant *grant)
{
    struct shard *shard = client->shard;
    const struct shard_options *o = &shard->options;
    struct revocation_table *table = modes_revocations(&shard->modes);
    struct bytes body = http_request_body(client->request);
    bool force = json_value_true(json_value_find(body, "force"));
    bool undo = json_value_true(json_value_find(body, "undo"));
    const char *mistake;
    struct revocation r;

    if (destructive_refuse(client, &revoke_rules)) {
        return PROBLEM_NONE;
    }
    if (control_api_is_full(client)) {
        return PROBLEM_BUSY;
    }
    if (!force && !undo && json_valid(body) &&
        (mistake = mistake_in(shard, body)) != NULL) {
        return http_answer_refuse(client,
                                  PROBLEM_REVOCATION_MALFORMED,
                                  "Nothing was revoked: the ID or credential "
                                  "%s. If it is correct, use force",
                                  mistake);
    }
    if (!read_request(client->shard, body, now, &r)) {
        return PROBLEM_REVOCATION_MALFORMED;
    }
    if (SHARD_METRIC(client->shard, cluster_clock_wrong) == 0) {
        /* A correction of the clock would make a revoked token valid again. */
        uint64_t ms = SHARD_METRIC(shard, log_clock_step_ms) +
                      SHARD_METRIC(shard, log_clock_downtime_ms);

        revocation_sweep(
            table, o->registry, now.wall_ms - smaller(now.wall_ms, ms));
    }
    if (undo && !revocation_undo(o->registry, now.wall_ms, r.name)) {
        return PROBLEM_REVOCATION_UNKNOWN;
    }
    if (!undo) {
        if (!force && !revocation_fits(
                          o->registry, &r, o->rules.limits->revocations_max)) {
            return PROBLEM_REVOCATIONS_TOO_MANY;
        }
        revocation_put(o->registry, now.wall_ms, &r);
    }
    audit(
        client,
        &(struct audit_entry){.kind = undo ? AUDIT_ADMINISTERED : AUDIT_REVOKED,
                              .operation = undo ? "undo" : "revoke",
                              .grant = grant,
                              .target = r.id});
    recheck_user(shard, body);
    buffer_clear(&shard->text);
    print(&r, &shard->text);
    control_api_acknowledge(client, buffer_view(&shard->text));
    return PROBLEM_NONE;
}

enum problem auth_api_list(struct client *client, struct moment now)
{
    CLEANUP(buffer_done) struct buffer out;
    CLEANUP(buffer_done) struct buffer copy;
    struct revocation r;

    buffer_init(&copy, SIZE_MAX / 4);
    registry_copy(client->shard->options.registry, REVOCATION_PREFIX, &copy);
    buffer_init(&out, ANSWER_CONTROL_BYTES_MAX);
    buffer_text(&out, "{\"revocations\":[");
    for (struct bytes rest = buffer_view(&copy); revocation_take(&rest, &r);) {
        if (r.end_ms > now.wall_ms) {
            print(&r, &out);
        }
    }
    buffer_text(&out, "]}");
    if (out.overflowed) {
        return http_answer_refuse(client,
                                  PROBLEM_REVOCATIONS_TOO_MANY,
                                  "There are too many revocations to list. All "
                                  "of them are in effect");
    }
    return http_answer_json(client, now, buffer_view(&out));
}

struct auth_question {
    const struct client *client;
    enum right right;
    struct channel_name channel;
};

static enum problem take(void *context, struct bytes name, struct bytes value)
{
    struct auth_question *q = context;

    if (bytes_equal_text(name, "operation")) {
        (void)rights_parse(value, &q->right);
    }
    return bytes_equal_text(name, "channel")
               ? client_channel(q->client, value, true, &q->channel)
               : PROBLEM_NONE;
}

enum problem auth_api_can(struct client *client, struct moment now)
{
    struct replay_request unused = {.kind = REPLAY_NONE};
    struct auth_question q = {.client = client, .right = RIGHT_ANY};
    struct buffer *text = &client->shard->text;
    enum problem problem = http_query_read(client, &unused, take, &q);
    bool of_channel = q.right < RIGHTS_OF_CHANNELS;
    struct authorization auth;

    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (q.right == RIGHT_ANY || of_channel != (q.channel.len > 0) ||
        (q.right == RIGHT_PUBLISH && q.channel.wildcard)) {
        return PROBLEM_QUESTION_MALFORMED;
    }
    problem = authorize(client, q.right, of_channel ? &q.channel : NULL, &auth);
    if (problem == PROBLEM_PENDING) {
        return problem;
    }
    buffer_clear(text);
    if (problem == PROBLEM_NONE) {
        buffer_text(text, "{\"allowed\":true}");
    } else {
        buffer_printf(
            text, "{\"allowed\":false,\"reason\":\"%s\"}", auth.reason);
    }
    return http_answer_json(client, now, buffer_view(text));
}

enum problem auth_api_session(struct client *client,
                              struct moment now,
                              const struct grant *grant)
{
    const struct shard_options *o = &client->shard->options;
    struct buffer *out = &client->shard->text;

    buffer_clear(out);
    buffer_u8(out, '{');
    json_edit_text(out, "id", grant->id);
    json_edit_text(
        out, "mode", auth_rules_mode_name((enum auth_mode)grant->terms.mode));
    json_edit_text(out, "role", grant->admin ? "admin" : "monitor");
    if (grant->terms.end_ms == MOMENT_NEVER) {
        buffer_text(out, ",\"expires_ms\":null");
    } else {
        json_edit_number(out, "expires_ms", grant->terms.end_ms);
    }
    json_edit_hex(out, "node", o->node);
    json_edit_text(out, "version", PACKAGE_VERSION);
    json_edit_flag(out, "development", o->development);
    json_edit_number(out, "now_ms", now.wall_ms);
    buffer_u8(out, '}');
    return http_answer_json(client, now, buffer_view(out));
}
