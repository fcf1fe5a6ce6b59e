/* SPDX-License-Identifier: Apache-2.0 */
/* One publish for each event, as each may have another channel; its id is its
 * index. */
#include "src/node/api/http_batch.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/inlining.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "base/text.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/bridge/cloudevent.h"
#include "proto/http/http_head.h"
#include "proto/http/http_request.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/node/api/http_publish.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/errand.h"
#include "src/node/client/limit.h"
#include "src/node/client/pace.h"
#include "src/node/client/pending.h"
#include "src/node/client/publish_refusal.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish.h"
#include "src/node/commit/publish_accept.h"
#include "src/node/commit/publish_engine.h"
#include "src/node/handler/handler_publish.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/http_query.h"
#include "src/node/mode/mode.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Bounds the copies of a raw event in memory, and the work of one step. Each
 * channel also counts a part of the request, for checking its signature. */
#define STEP_BYTES ((size_t)1 << 20)

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

struct batch_errand {
    struct errand errand;
    enum problem problem;
    struct problem_words words;
    size_t awaited;
    size_t count;
    bool raw; /* the members up to `ask` are for a raw publish */
    bool text;
    size_t next; /* the index of the first channel in `query` */
    struct bytes query;
    enum problem stop; /* the result of all remaining channels */
    struct mode_ask ask;
    struct answer_outcome outcomes[];
};

static bool is_of(const struct http_request *request, const char *type)
{
    return bytes_equal_nocase(
        http_head_media_type(http_request_field(request, "content-type")),
        type);
}

INLINE_CALLS bool http_batch_is_cloudevents(const struct http_request *request)
{
    return (http_request_field(request, "content-type").len >=
                strlen(CLOUDEVENT_TYPE) &&
            (is_of(request, CLOUDEVENT_TYPE) ||
             is_of(request, CLOUDEVENT_BATCH_TYPE))) ||
           http_request_field(request, "ce-specversion").data != NULL;
}

static void close_errand(struct client *client)
{
    struct batch_errand *e = errand_of(client);

    for (size_t i = 0; i < e->count; i++) {
        free(e->outcomes[i].words);
    }
    errand_end(client);
}

static void finish(struct client *client, struct moment now)
{
    struct batch_errand *e = errand_of(client);
    struct buffer *text = &client->shard->text;
    bool none = e->raw || e->count == 1;

    if (e->awaited > 0 || client->state != CLIENT_HTTP_WAITING) {
        return;
    }
    for (size_t i = 0; i < e->count; i++) {
        none &= e->outcomes[i].problem != PROBLEM_NONE;
    }
    /* The sender of a single event looks only at the status. */
    if (none && e->problem == PROBLEM_NONE) {
        e->problem = e->outcomes[0].problem;
        if (e->outcomes[0].words != NULL) {
            e->words = *e->outcomes[0].words;
        }
    }
    buffer_clear(text);
    if (e->problem == PROBLEM_NONE) {
        answer_publish_result(text, bytes_of(NULL, 0), e->outcomes, e->count);
    }
    shard_count(client->shard, publishes_refused, e->problem != PROBLEM_NONE);
    http_answer_finish(client, now, e->problem, &e->words, buffer_view(text));
    close_errand(client);
}

static void raw_fail(struct client *c, size_t index, enum problem problem)
{
    struct batch_errand *e = errand_of(c);
    struct answer_outcome *o = &e->outcomes[index];
    const char *hint = http_answer_hint(c, problem);

    o->problem = problem;
    splitmix_uuid(&c->shard->publishes->random, o->identifier);
    o->words = alloc_zero(sizeof(*o->words));
    (void)snprintf(o->words->message, sizeof(o->words->message), "%s", hint);
    /* These must not cost a call or a timeout for every channel. */
    if (problem == PROBLEM_UNAUTHORIZED || problem == PROBLEM_BUSY ||
        problem_status(problem) == 503) {
        e->stop = problem;
    }
}

static void answer(struct client *client,
                   struct moment now,
                   const struct publish *publish)
{
    struct batch_errand *e = errand_of(client);
    const struct answer_outcome *outcome = &publish->items[0].outcome;
    size_t index;

    memcpy(&index, publish->id, sizeof(index));
    if (publish->problem == PROBLEM_NONE) {
        e->outcomes[index] = *outcome;
        if (outcome->words != NULL) {
            e->outcomes[index].words = alloc_raw(sizeof(*outcome->words));
            *e->outcomes[index].words = *outcome->words;
        }
    } else if (e->raw) {
        raw_fail(client, index, publish->problem);
        (void)publish_words(publish, e->outcomes[index].words);
    } else if (e->problem == PROBLEM_NONE) {
        e->problem = publish->problem;
        (void)publish_words(publish, &e->words);
    }
    e->awaited--;
    if (e->raw) {
        client->protocol->judged(client, bytes_of(NULL, 0));
    } else {
        finish(client, now);
    }
}

static struct batch_errand *begin(struct client *c, size_t count)
{
    struct batch_errand *e = errand_begin(
        c, sizeof(*e) + count * sizeof(e->outcomes[0]), close_errand);

    e->errand.protocol.answer = answer;
    e->count = count;
    shard_count(c->shard, publishes, 1);
    return e;
}

/* The events of the request, as views of its body or the shard's scratch. */
static enum problem split(struct client *c,
                          struct bytes ret[HTTP_BATCH_MAX],
                          size_t *ret_count)
{
    struct bytes body = http_request_body(c->request);
    struct buffer *scratch = &c->shard->scratch;
    bool batch = is_of(c->request, CLOUDEVENT_BATCH_TYPE);
    struct json j;

    if (!batch && !is_of(c->request, CLOUDEVENT_TYPE)) {
        enum problem problem;

        buffer_clear(scratch);
        problem = cloudevent_from_binary(c->request, scratch);
        if (problem != PROBLEM_NONE) {
            return problem;
        }
        if (scratch->overflowed) {
            return PROBLEM_BODY_TOO_LARGE;
        }
        body = buffer_view(scratch);
    }
    if (!json_valid(body) ||
        (batch && !json_value_open(&j, body, JSON_ARRAY_BEGIN))) {
        return json_too_deep(body) ? PROBLEM_EVENT_TOO_DEEP
                                   : PROBLEM_CLOUDEVENT;
    }
    ret[0] = body;
    *ret_count = batch ? 0 : 1;
    while (batch && json_value_item(&j, &body)) {
        if (*ret_count == HTTP_BATCH_MAX) {
            return PROBLEM_CLOUDEVENT;
        }
        ret[(*ret_count)++] = body;
    }
    return PROBLEM_NONE;
}

/* Publish one as `*index`; with NULL, only find out whether it may be. A sender
 * of CloudEvents looks at the status alone, so one that is too large is told by
 * that. */
static enum problem take(struct client *c,
                         struct mode_ask *ask,
                         struct channel_name name,
                         struct bytes json,
                         const size_t *index)
{
    struct authorization auth;
    char key[CLOUDEVENT_KEY_LEN];
    struct cloudevent event;
    struct client_msg msg;
    enum problem problem;

    if (!cloudevent_read(json, &event)) {
        return publish_refusal_malformed(c, PROBLEM_CLOUDEVENT);
    }
    if (json.len > CLIENT_MSG_EVENT_BYTES_MAX) {
        return publish_refusal_malformed(c, PROBLEM_EVENT_TOO_LARGE);
    }
    if (name.len == 0) {
        AUTO_FREE char *own = json_value_string(
            event.channel.len > 0 ? event.channel : event.subject);

        if (own == NULL) {
            return publish_refusal_malformed(c, PROBLEM_CLOUDEVENT_CHANNEL);
        }
        problem = client_channel(c, bytes_text(own), false, &name);
        if (problem != PROBLEM_NONE) {
            (void)client_record_channel(
                c, RIGHT_PUBLISH, bytes_text(own), problem);
            return PROBLEM_CLOUDEVENT_CHANNEL;
        }
    }
    client_msg_clear(&msg);
    msg.events[msg.event_count++] = json;
    problem = http_publish_admit(c, ask, &name, &auth);
    if (problem == PROBLEM_NONE) {
        problem = publish_engine_permits(auth.rules);
    }
    if (problem == PROBLEM_NONE) {
        /* A daily quota needs the key in the first pass too, for repeats. */
        if (index != NULL || auth.rules->user_limit.bytes_per_day > 0) {
            cloudevent_key(&event, key);
            msg.idempotency.keys[msg.idempotency.count++] =
                bytes_of(key, sizeof(key));
        }
        problem = limit_publish(
            c, &auth, &name, &msg, index == NULL ? LIMITER_LOOK : LIMITER_OWE);
    }
    if (problem != PROBLEM_NONE || index == NULL) {
        return publish_refusal_outcome(c, auth.grant, &name, problem);
    }
    msg.id = bytes_of(index, sizeof(*index));
    problem = handler_publish(c, &auth, &name, &msg);
    return publish_refusal_outcome(c, auth.grant, &name, problem);
}

enum problem http_batch_cloudevents(struct client *client, struct moment now)
{
    struct bytes events[HTTP_BATCH_MAX];
    struct batch_errand *e;
    struct channel_name name;
    struct mode_ask ask = {.right = RIGHT_PUBLISH};
    size_t count = 0;
    enum problem problem = http_query_channel(client, RIGHT_PUBLISH, &name);

    if (problem == PROBLEM_NONE) {
        problem =
            publish_refusal_malformed(client, split(client, events, &count));
    }
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (count == 0) {
        struct authorization auth;

        problem = authorize(client, RIGHT_ANY, NULL, &auth);
    }
    for (size_t i = 0; problem == PROBLEM_NONE && i < count; i++) {
        problem = cloudevent_check(events[i]);
        problem = problem == PROBLEM_NONE
                      ? take(client, &ask, name, events[i], NULL)
                      : publish_refusal_malformed(client, problem);
    }
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    e = begin(client, count);
    for (size_t i = 0; e->problem == PROBLEM_NONE && i < count; i++) {
        e->problem = take(client, &ask, name, events[i], &i);
        e->awaited += e->problem == PROBLEM_NONE;
    }
    http_answer_later(client);
    finish(client, now);
    return PROBLEM_NONE;
}

/* A view of the body, or of the shard's scratch. */
static struct bytes raw_event(struct client *c, bool text)
{
    struct bytes body = http_request_body(c->request);

    if (!text) {
        return plain_text_trim(body);
    }
    if (bytes_starts_with(body, bytes_text(BYTE_ORDER_MARK))) {
        body = bytes_from(body, strlen(BYTE_ORDER_MARK));
    }
    buffer_clear(&c->shard->scratch);
    json_value_quote(body, &c->shard->scratch);
    return buffer_view(&c->shard->scratch);
}

/* The first channel in `rest` has met a limit that does not depend on the
 * channel. Those that follow it in the same namespace get that result without
 * being judged. */
static void raw_skip(struct client *c, struct bytes rest, enum problem problem)
{
    struct batch_errand *e = errand_of(c);
    struct channel_name name;
    struct bytes channel;
    struct bytes prefix;

    check(http_query_next(c, &rest, "channel", &channel));
    check(channel_name_parse(channel, &name) == 0);
    prefix = channel_name_view(&name);
    prefix.len = smaller(prefix.len, channel_name_namespace(&name).len + 2);
    while (bytes_ends_with(prefix, bytes_text("/")) &&
           http_query_next(c, &rest, "channel", &channel) &&
           bytes_starts_with(channel, prefix)) {
        struct answer_outcome *o = &e->outcomes[++e->next];

        o->problem = problem;
        splitmix_uuid(&c->shard->publishes->random, o->identifier);
        e->query = rest;
    }
}

/* Publish to the next few channels, once the previous ones have results. */
static void raw_step(struct client *c, struct bytes none)
{
    struct batch_errand *e = errand_of(c);
    struct client_msg msg = {.type = CLIENT_MSG_PUBLISH, .event_count = 1};
    size_t first = e->next;
    size_t cost = 0;

    if (e->awaited > 0 || c->waiting || c->state != CLIENT_HTTP_WAITING) {
        return;
    }
    msg.events[0] = raw_event(c, e->text);
    msg.id = bytes_of(&e->next, sizeof(e->next));
    for (; e->next < e->count && cost < STEP_BYTES; e->next++) {
        enum problem problem = c->shard->draining ? PROBLEM_BUSY : e->stop;
        bool overdue = c->delays == PACE_DELAYS_MAX;
        struct bytes query = e->query;
        struct bytes rest = query;

        if (problem == PROBLEM_NONE) {
            check(http_query_next(c, &rest, "channel", &msg.channel));
            msg.idempotency.count = 0;
            problem = http_publish_one(c, &e->ask, &msg);
            cost += msg.events[0].len + http_request_held(c->request) / 8;
        }
        if (problem == PROBLEM_PENDING ||
            (problem == PROBLEM_BUSY && e->awaited > 0)) {
            return;
        }
        c->pauses = 0;
        e->query = rest;
        e->awaited += problem == PROBLEM_NONE;
        if (problem != PROBLEM_NONE) {
            e->stop = overdue ? problem : e->stop;
            raw_fail(c, e->next, problem);
        }
        if (e->stop == PROBLEM_NONE &&
            (limit_is_rate(problem) || problem == PROBLEM_LIMIT_USER_QUOTA ||
             problem == PROBLEM_LIMIT_NAMESPACE_LOG)) {
            raw_skip(c, query, problem);
            cost = STEP_BYTES; /* so that the request is held below */
        }
    }
    if (e->next == e->count && cost < STEP_BYTES) {
        finish(c, c->shard->now);
    } else if (e->awaited == 0) {
        /* Nothing else slows down a sender whose channels all fail, and behind
         * a proxy its connections do not yield (receive.h). */
        pending_delay(c, none, 1 + (e->next - first) / 2);
    }
}

/* Whether a body with `events` asks for nothing that the query's channel could
 * not get as raw events. Somebody else may have written it, and must not choose
 * a channel, an end or idempotency keys, or drop a member such as the author
 * that a backend has added. */
static bool agrees_with_query(struct client *c, struct bytes body)
{
    AUTO_FREE char *text = json_value_string(json_value_find(body, "channel"));
    struct channel_name of_query;
    struct channel_name of_body;
    struct json_token name;
    struct bytes value;
    struct json j;
    size_t count = 0;

    (void)json_value_open(&j, body, JSON_OBJECT_BEGIN);
    while (json_value_member(&j, &name, &value)) {
        count++;
    }
    return count == 2 && text != NULL &&
           http_query_channel(c, RIGHT_PUBLISH, &of_query) == PROBLEM_NONE &&
           client_channel(c, bytes_text(text), false, &of_body) ==
               PROBLEM_NONE &&
           bytes_equal(channel_name_view(&of_query),
                       channel_name_view(&of_body));
}

enum problem http_batch_raw(struct client *c, struct moment now)
{
    struct bytes rest = http_request_query(c->request);
    struct bytes body = http_request_body(c->request);
    struct bytes type = http_request_field(c->request, "content-type");
    struct bytes value;
    bool raw = http_query_raw(c);
    bool text = text_starts_nocase(type, "text/");
    enum problem problem;
    struct batch_errand *e;
    size_t count = 0;

    while (http_query_next(c, &rest, "channel", &value)) {
        count++;
    }
    /* Text that is not JSON has forgotten `raw`, and is told so below. */
    if (!raw && (count == 0 ||
                 (json_valid(body) ? json_value_find(body, "events").len > 0
                                   : !text))) {
        return count > 0 && json_valid(body) && !agrees_with_query(c, body)
                   ? publish_refusal_malformed(c, PROBLEM_RAW_AMBIGUOUS)
                   : http_publish(c, now);
    }
    text &= raw;
    problem = client_msg_event_problem(raw_event(c, text));
    if (count == 0 || count > HTTP_BATCH_MAX) {
        problem = PROBLEM_RAW_MALFORMED;
    } else if (!(text && !http_head_has_default_charset(type)
                     ? http_head_reads_as_utf8(type, body)
                     : text_utf8_valid(body))) {
        problem = PROBLEM_RAW_ENCODING;
    } else if (problem == PROBLEM_EVENT_NOT_JSON) {
        problem = PROBLEM_RAW_NOT_JSON;
    }
    if (problem != PROBLEM_NONE) {
        return publish_refusal_malformed(c, problem);
    }
    e = begin(c, count);
    e->errand.protocol.judged = raw_step;
    e->raw = true;
    e->text = text;
    e->query = http_request_query(c->request);
    e->ask.right = RIGHT_PUBLISH;
    c->state = CLIENT_HTTP_WAITING;
    client_wait_stop(c);
    raw_step(c, bytes_of(NULL, 0));
    return PROBLEM_NONE;
}
