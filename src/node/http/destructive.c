/* SPDX-License-Identifier: Apache-2.0 */
/* Messages quote only the names of the rules, never the request's text. */
#include "src/node/http/destructive.h"

#include "base/cleanup.h"
#include "base/input/meant.h"
#include "base/input/plain_text.h"
#include "proto/appsync/query.h"
#include "proto/http/http_body.h"
#include "proto/http/http_request.h"
#include "proto/json/json_value.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"

#include <stdio.h>

struct destructive_check {
    const struct destructive_rules *rules;
    struct bytes path;
    struct bytes query;
    struct bytes values[DESTRUCTIVE_NAMES_MAX]; /* of the rules' members */
    struct problem_words words;
};

static bool fail(struct destructive_check *c,
                 const char *before,
                 const char *name,
                 const char *after)
{
    (void)snprintf(c->words.message,
                   sizeof(c->words.message),
                   "Nothing was changed: %s'%s'%s",
                   before,
                   name,
                   after);
    return false;
}

static bool fail_body(struct destructive_check *c)
{
    return fail(c,
                "",
                "DELETE",
                " does not read a body. Select what to delete in the URL, "
                "such as an event with &identifier=ID");
}

/* The index of the name that `typed` is or resembles, or else of the NULL. */
static size_t find_name(struct bytes typed, const char *const *names)
{
    size_t i = 0;

    while (names[i] != NULL && !meant_is_near(typed, names[i])) {
        i++;
    }
    return i;
}

/* Whether a JSON value is `text` as a URL would have it. */
static bool is_same(struct bytes value, struct bytes text)
{
    AUTO_FREE char *word = json_value_word(value);

    return word != NULL && bytes_equal_text(text, word);
}

/* A value that repeats a segment of the path restricts nothing. */
static bool check_supported(struct destructive_check *c,
                            struct bytes name,
                            struct bytes text)
{
    static const char *const trials[] = {"dryRun", "plan", NULL};
    const char *const *list = c->rules->unsupported;
    const char *found = list[find_name(name, list)];
    struct bytes rest = c->path;
    struct bytes segment;

    while (text.len > 0 && bytes_split(&rest, '/', &segment)) {
        if (bytes_equal(segment, text)) {
            return true;
        }
    }
    found = found != NULL ? found : trials[find_name(name, trials)];
    return found == NULL ||
           fail(c, "this operation does not support ", found, "");
}

static bool repeats_query(const struct destructive_check *c,
                          struct bytes member,
                          struct bytes value)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = c->query.len};
    struct bytes rest = c->query;
    struct bytes name;
    struct bytes text;

    while (query_next(&rest, &room, &name, &text) == 0) {
        if (bytes_equal(name, member)) {
            return is_same(value, text);
        }
    }
    return false;
}

static bool check_member(struct destructive_check *c,
                         struct bytes name,
                         struct bytes value)
{
    size_t index = find_name(name, c->rules->members);
    const char *known = c->rules->members[index];

    if (known != NULL && !bytes_equal_text(name, known)) {
        return fail(c, "unknown member; did you mean ", known, "?");
    }
    if (known != NULL) {
        return bytes_equal(value, c->values[index]) ||
               fail(c, "", known, " is given more than once");
    }
    if (c->rules->strict) {
        return repeats_query(c, name, value) || fail_body(c);
    }
    /* Typed clients send null, false, 0 or "" for unused members. */
    return (json_value_is_flag(value) && !json_value_true(value)) ||
           check_supported(c, name, json_value_inside(value));
}

static bool check_body(struct destructive_check *c, struct http_request *r)
{
    bool deletes = http_request_method(r) == HTTP_REQUEST_DELETE;
    struct bytes body;
    struct json_token token;
    struct bytes value;
    struct json j;

    if (deletes && http_request_incoming(r)->left > 0) {
        return fail_body(c); /* it was too long to be read */
    }
    body = plain_text_trim(http_request_body(r));
    if (!json_valid(body) || !json_value_open(&j, body, JSON_OBJECT_BEGIN)) {
        /* The route of a POST reports a malformed body itself. */
        return !deletes || body.len == 0 || bytes_equal_text(body, "null") ||
               fail_body(c);
    }
    (void)json_value_pick(body, c->rules->members, c->values);
    while (json_value_member(&j, &token, &value)) {
        AUTO_FREE char *name = json_value_name(token);

        if (!check_member(c, bytes_text(name), value)) {
            return false;
        }
    }
    return true;
}

static bool check_parameter(struct destructive_check *c,
                            struct bytes name,
                            struct bytes text)
{
    size_t index = find_name(name, c->rules->members);
    const char *known = c->rules->members[index];

    if (c->values[index].len == 0 && query_is_false(text)) {
        return true;
    }
    if (known == NULL) {
        return check_supported(c, name, text);
    }
    return is_same(c->values[index], text) ||
           fail(c, "", known, " belongs in the body, not in the query");
}

static bool check_query(struct destructive_check *c)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = c->query.len};
    struct bytes rest = c->query;
    struct bytes raw;

    while (bytes_split(&rest, '&', &raw)) {
        struct bytes text = raw;
        struct bytes name = raw;

        /* A parameter that cannot be decoded is checked as it was sent. */
        (void)bytes_split(&text, '=', &name);
        (void)query_next(&raw, &room, &name, &text);
        if (!check_parameter(c, name, text)) {
            return false;
        }
    }
    return true;
}

bool destructive_refuse(struct client *client,
                        const struct destructive_rules *rules)
{
    struct destructive_check c = {.rules = rules,
                                  .path = http_request_path(client->request),
                                  .query = http_request_query(client->request)};

    if (check_body(&c, client->request) && check_query(&c)) {
        return false;
    }
    http_answer_problem(
        client, client->shard->now, PROBLEM_QUERY_MALFORMED, &c.words, NULL);
    return true;
}
