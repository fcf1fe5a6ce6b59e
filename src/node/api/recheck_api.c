/* SPDX-License-Identifier: Apache-2.0 */
/* The question has the entry's "key" and "version". It repeats the recheck as
 * "api", "user" and "channel" for a node that the entry has not reached yet.
 * "companion" is the channel of a second entry, which precedes that one.
 *
 * A part has "readers", unless its shard cannot count them.
 * A sum would then be too low, so the result has none either. */
#include "src/node/api/recheck_api.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/http/http_request.h"
#include "proto/json/json_edit.h"
#include "src/node/access/access.h"
#include "src/node/access/access_call.h"
#include "src/node/access/access_log.h"
#include "src/node/api/control_api.h"
#include "src/node/auth/grant_user.h"
#include "src/node/client/audit.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/destructive.h"
#include "src/node/http/http_answer.h"

static const struct destructive_rules rules = {
    .members = {"user", "channel"},
    .unsupported = {"api", "apiId"},
};

static struct bytes word_at(struct bytes question, const char *name)
{
    return json_value_inside(json_value_find(question, name));
}

static void print_count(const uint64_t *readers, struct buffer *out)
{
    buffer_u8(out, '{');
    if (readers != NULL) {
        json_edit_number(out, "readers", *readers);
    }
    buffer_u8(out, '}');
}

static bool step(struct shard *shard, struct survey_part *part)
{
    struct bytes q = part->question;
    AUTO_FREE char *key = json_value_string(json_value_find(q, "key"));
    AUTO_FREE char *user = json_value_string(json_value_find(q, "user"));
    struct bytes pattern = word_at(q, "channel");
    const struct recheck recheck = {
        .api = word_at(q, "api"),
        .user = bytes_text(user != NULL ? user : ""),
        .pattern = recheck_log_is_pattern(pattern) ? pattern : bytes_text("")};
    struct recheck companion = recheck;
    bool *applied = part->state;
    uint64_t version;

    if (!*applied &&
        (key == NULL || !text_hex_u64(word_at(q, "version"), &version) ||
         registry_get(shard->options.registry, key, NULL) != version)) {
        companion.pattern = word_at(q, "companion");
        if (companion.pattern.len > 0 &&
            recheck_log_is_pattern(companion.pattern)) {
            access_recheck(shard, &companion);
        }
        access_recheck(shard, &recheck);
    }
    *applied = true;
    access_log_follow(shard);
    if (shard_is_reviewing(shard)) {
        return false; /* the count is not complete */
    }
    print_count(access_call_matched(shard, &recheck), &part->out);
    return true;
}

static void merge(struct bytes question,
                  const struct bytes *parts,
                  size_t count,
                  struct buffer *out)
{
    uint64_t total = 0;
    bool known = true;

    (void)question;
    for (size_t i = 0; i < count; i++) {
        known &= json_value_find(parts[i], "readers").len > 0;
        total += json_value_number_at(parts[i], "readers");
    }
    print_count(known ? &total : NULL, out);
}

const struct survey_topic recheck_api_topic = {
    .name = "recheck",
    .state_bytes = sizeof(bool),
    .step = step,
    .merge = merge,
};

static enum problem on_applied(struct client *client,
                               struct bytes question,
                               struct bytes result,
                               struct buffer *out)
{
    (void)question;
    (void)out;
    control_api_acknowledge(client, result);
    return PROBLEM_NONE;
}

/* Applications often use a channel and the wildcard below it as one room, so a
 * recheck of either includes the other. False: there is no such pattern, or the
 * caller may not recheck it. */
static bool find_companion(const struct client *client,
                           const struct grant *grant,
                           const struct channel_name *channel,
                           struct channel_name *ret)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = CHANNEL_NAME_BYTES_MAX};

    if (channel->namespace_len == 0) {
        return false;
    }
    channel_name_print(channel_name_view(channel), &text);
    if (channel->wildcard) {
        text.len -= strlen("/*");
    } else {
        buffer_text(&text, "/*");
    }
    return !text.overflowed &&
           client_channel(client, buffer_view(&text), true, ret) ==
               PROBLEM_NONE &&
           grant_lacks(grant, RIGHT_RECHECK, ret) == NULL;
}

/* `user` may be NULL. */
static enum problem record(struct client *client,
                           const struct grant *grant,
                           const char *user,
                           const struct channel_name *channel)
{
    CLEANUP(buffer_done) struct buffer q = {.cap = SURVEY_QUESTION_BYTES_MAX};
    struct shard *shard = client->shard;
    char room[GRANT_USER_BYTES_MAX + 1];
    char key[REGISTRY_KEY_BYTES_MAX];
    const struct recheck recheck = {
        .api = bytes_text(shard_api_of(client)->api.id),
        .user = grant_user_shorten(user != NULL ? user : "", "id", room),
        .pattern = channel->namespace_len > 0 ? channel_name_view(channel)
                                              : bytes_text("")};
    struct recheck companion = recheck;
    struct channel_name other;

    audit(client,
          &(struct audit_entry){.kind = AUDIT_ADMINISTERED,
                                .operation = rights_name(RIGHT_RECHECK),
                                .grant = grant,
                                .channel = channel,
                                .target = user});
    buffer_u8(&q, '{');
    if (find_companion(client, grant, channel, &other)) {
        companion.pattern = channel_name_view(&other);
        access_log_put(shard, &companion, key);
        json_edit_string(&q, "companion", companion.pattern);
    }
    access_log_put(shard, &recheck, key);
    json_edit_text(&q, "key", key);
    json_edit_hex(
        &q, "version", registry_get(shard->options.registry, key, NULL));
    json_edit_string(&q, "api", recheck.api);
    json_edit_string(&q, "user", recheck.user);
    json_edit_string(&q, "channel", recheck.pattern);
    buffer_u8(&q, '}');
    return survey_ask(client, &recheck_api_topic, buffer_view(&q), on_applied);
}

/* Returns NULL, or what is wrong. The two strings are for free(). */
static const char *read_body(struct bytes body, char **user, char **channel)
{
    CLEANUP(buffer_done) struct buffer others = {.cap = body.len};
    struct bytes v[DESTRUCTIVE_NAMES_MAX];

    if (!json_valid(body) || !json_value_pick(body, rules.members, v)) {
        return "The body is not a JSON object";
    }
    json_edit_others(&others, body, rules.members);
    if (others.len > 0) {
        return "The body has an unknown member";
    }
    *user = json_value_string(v[0]);
    *channel = json_value_string(v[1]);
    if (v[0].len > 0 && (*user == NULL || **user == '\0')) {
        return "The user is empty or not a string";
    }
    if (v[1].len > 0 && *channel == NULL) {
        return "The channel is not a string";
    }
    return *user == NULL && *channel == NULL ? "The body has no member" : NULL;
}

enum problem recheck_api_post(struct client *client, struct moment now)
{
    AUTO_FREE char *user = NULL;
    AUTO_FREE char *text = NULL;
    const char *error =
        read_body(http_request_body(client->request), &user, &text);
    struct bytes pattern = bytes_text(text != NULL ? text : "*");
    enum problem problem = PROBLEM_NONE;
    struct channel_name channel;
    struct authorization auth;

    (void)now;
    if (destructive_refuse(client, &rules)) {
        return PROBLEM_NONE;
    }
    if (error != NULL) {
        return http_answer_refuse(client,
                                  PROBLEM_QUERY_MALFORMED,
                                  "%s: a recheck takes user, channel or both",
                                  error);
    }
    /* The star alone has no namespace, and so no scope. */
    if (channel_name_parse_grant(pattern, &channel) != 0 ||
        channel.namespace_len > 0) {
        problem = client_channel(client, pattern, true, &channel);
    }
    if (problem == PROBLEM_NONE) {
        problem = authorize(client, RIGHT_RECHECK, &channel, &auth);
    }
    if (problem == PROBLEM_NONE && control_api_is_full(client)) {
        problem = PROBLEM_BUSY;
    }
    return problem == PROBLEM_NONE ? record(client, auth.grant, user, &channel)
                                   : problem;
}
