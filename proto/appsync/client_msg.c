/* SPDX-License-Identifier: Apache-2.0 */
/* A message is read once, member by member in whatever order they come, and
 * judged by its type when all of them are known. */
#include "proto/appsync/client_msg.h"

#include "base/byte_block.h"
#include "base/check.h"
#include "base/inlining.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "proto/appsync/option_name.h"
#include "proto/json/json.h"

#include <stdio.h>
#include <string.h>

enum member {
    MEMBER_TYPE = 1 << 0,
    MEMBER_ID = 1 << 1,
    MEMBER_CHANNEL = 1 << 2,
    MEMBER_EVENTS = 1 << 3,
    MEMBER_AUTHORIZATION = 1 << 4,
    MEMBER_REPLAY = 1 << 5,
    MEMBER_CURSOR = 1 << 6,
    MEMBER_KEYS = 1 << 7,
    MEMBER_PRESENCE = 1 << 8,
    MEMBER_PACE = 1 << 9,
    MEMBER_END = 1 << 10,
    MEMBER_LIVE = 1 << 11,
    MEMBER_UNTIL = 1 << 12,
    MEMBER_BATCH = 1 << 13,
    MEMBER_PROGRESS = 1 << 14,
    MEMBER_WINDOW = 1 << 15,
    MEMBER_CHAIN = 1 << 16,
    MEMBER_CONFIRM = 1 << 17,
    MEMBER_FAILOVER = 1 << 18,
    MEMBER_SHALLOW = 1 << 19,
    MEMBER_FILTER = 1 << 20,
    MEMBER_INTERVAL = 1 << 21,
    MEMBER_UNKNOWN = 0,
};

#define MEMBERS_OF_FRAME (~0U)

/* The options of each type. Typed clients send null for one that is not set. */
#define OPTIONS_OF_INIT (MEMBER_PACE | MEMBER_WINDOW | MEMBER_FAILOVER)
#define OPTIONS_OF_PUBLISH (MEMBER_END | MEMBER_CHAIN)
#define OPTIONS_OF_SUBSCRIBE                                       \
    (MEMBER_LIVE | MEMBER_UNTIL | MEMBER_BATCH | MEMBER_PROGRESS | \
     MEMBER_CONFIRM | MEMBER_SHALLOW | MEMBER_FILTER | MEMBER_INTERVAL)
#define OPTIONS (OPTIONS_OF_INIT | OPTIONS_OF_PUBLISH | OPTIONS_OF_SUBSCRIBE)

#define MEMBERS_OF_BODY \
    (MEMBER_CHANNEL | MEMBER_EVENTS | MEMBER_KEYS | MEMBER_END)

static const struct {
    struct bytes name;
    enum member member;
} members[] = {
    {BYTES_LITERAL("type"), MEMBER_TYPE},
    {BYTES_LITERAL("id"), MEMBER_ID},
    {BYTES_LITERAL("channel"), MEMBER_CHANNEL},
    {BYTES_LITERAL("events"), MEMBER_EVENTS},
    {BYTES_LITERAL("authorization"), MEMBER_AUTHORIZATION},
    {BYTES_LITERAL("replay"), MEMBER_REPLAY},
    {BYTES_LITERAL("cursor"), MEMBER_CURSOR},
    {BYTES_LITERAL("idempotencyKeys"), MEMBER_KEYS},
    {BYTES_LITERAL("presence"), MEMBER_PRESENCE},
    {BYTES_LITERAL("pace"), MEMBER_PACE},
    {BYTES_LITERAL("end"), MEMBER_END},
    {BYTES_LITERAL("live"), MEMBER_LIVE},
    {BYTES_LITERAL("until"), MEMBER_UNTIL},
    {BYTES_LITERAL("batch"), MEMBER_BATCH},
    {BYTES_LITERAL("progress"), MEMBER_PROGRESS},
    {BYTES_LITERAL("window"), MEMBER_WINDOW},
    {BYTES_LITERAL("failover"), MEMBER_FAILOVER},
    {BYTES_LITERAL("chain"), MEMBER_CHAIN},
    {BYTES_LITERAL("confirm"), MEMBER_CONFIRM},
    {BYTES_LITERAL("shallow"), MEMBER_SHALLOW},
    {BYTES_LITERAL("filter"), MEMBER_FILTER},
    {BYTES_LITERAL("intervalMs"), MEMBER_INTERVAL},
};

static const struct {
    struct bytes name;
    enum client_msg_type type;
} types[] = {
    {BYTES_LITERAL("connection_init"), CLIENT_MSG_CONNECTION_INIT},
    {BYTES_LITERAL("subscribe"), CLIENT_MSG_SUBSCRIBE},
    {BYTES_LITERAL("unsubscribe"), CLIENT_MSG_UNSUBSCRIBE},
    {BYTES_LITERAL("publish"), CLIENT_MSG_PUBLISH},
    {BYTES_LITERAL("ka"), CLIENT_MSG_KA},
};

/* Only so many unknown members are searched for near misses. */
#define UNKNOWN_MAX 16

#define IN_REPLAY "put it into the object 'replay'"
#define ONLY_HISTORY "only history (GET /event) has it"

static const struct option_name init_names[] = {
    {"pace", NULL}, {"window", NULL}, {"failover", NULL}, {0}};

static const struct option_name publish_names[] = {
    {"idempotencyKeys", NULL}, {"end", NULL}, {"chain", NULL}, {0}};

static const struct option_name subscribe_names[] = {
    {"channel", NULL},
    {"replay", NULL},
    {"cursor", NULL},
    {"presence", NULL},
    {"live", NULL},
    {"until", NULL},
    {"batch", NULL},
    {"progress", NULL},
    {"confirm", NULL},
    {"shallow", NULL},
    {"filter", NULL},
    {"intervalMs", NULL},
    {"after", IN_REPLAY},
    {"last", IN_REPLAY},
    {"seconds", IN_REPLAY},
    {"since", IN_REPLAY},
    {"all", IN_REPLAY},
    {"complete", IN_REPLAY},
    {"lastEventId", "pass a cursor as 'after' in the object 'replay'"},
    {"before", ONLY_HISTORY},
    {"limit", ONLY_HISTORY},
    {0}};

/* One reading. The sets hold bits of enum member. */
struct msg_reading {
    struct json *json;
    struct buffer *scratch; /* with room for every string of the text */
    struct client_msg *msg;
    size_t events_max;
    unsigned wanted; /* others are skipped */
    unsigned seen;
    unsigned mistyped;
    bool repeated;
    bool event_not_string;
    enum problem replay; /* what is wrong with it */
    size_t unknown_count;
    struct bytes *unknown; /* their names; it has room for UNKNOWN_MAX */
};

/* The two loops below are unrolled, so that each comparison is with a constant
 * and needs no call. */
static enum member member_of(struct bytes name)
{
#pragma GCC unroll 32
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++) {
        if (bytes_equal(members[i].name, name)) {
            return members[i].member;
        }
    }
    return MEMBER_UNKNOWN;
}

static enum client_msg_type type_of(struct bytes name)
{
#pragma GCC unroll 16
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (bytes_equal(types[i].name, name)) {
            return types[i].type;
        }
    }
    return CLIENT_MSG_UNKNOWN;
}

static inline byte_block id_bytes(byte_block b)
{
    return byte_block_word(b) | (byte_block)(b == '+');
}

static bool is_id(struct bytes text)
{
    return text.len > 0 && text.len <= CLIENT_MSG_ID_BYTES_MAX &&
           byte_block_skip(text, 0, id_bytes) == text.len;
}

static struct bytes event_text(struct msg_reading *r, struct json_token event)
{
    size_t begin = r->scratch->len;

    if (!event.escaped) {
        return event.raw;
    }
    r->msg->events_utf8 &= json_string_unescape(event.raw, r->scratch);
    return bytes_from(buffer_view(r->scratch), begin);
}

static INLINE_CALLS void take_events(struct msg_reading *r,
                                     struct json_token first)
{
    if (first.type != JSON_ARRAY_BEGIN) {
        r->mistyped |= MEMBER_EVENTS;
        (void)json_skip(r->json, first);
        return;
    }
    r->msg->events_utf8 = true;
    for (;;) {
        struct json_token event = json_next(r->json);

        if (event.type == JSON_ARRAY_END || event.type == JSON_INVALID) {
            return;
        }
        if (event.type != JSON_STRING) {
            r->event_not_string = true;
            (void)json_skip(r->json, event);
        } else if (r->msg->event_count < r->events_max) {
            r->msg->events[r->msg->event_count] = event_text(r, event);
        }
        r->msg->event_count++;
    }
}

static void take_authorization(struct msg_reading *r, struct json_token first)
{
    if (credentials_read(r->json, first, r->scratch, &r->msg->authorization) !=
        0) {
        r->mistyped |= MEMBER_AUTHORIZATION;
    }
}

static bool take_flag(struct msg_reading *r,
                      enum member member,
                      struct json_token value)
{
    if (value.type != JSON_TRUE && value.type != JSON_FALSE) {
        r->mistyped |= member;
        (void)json_skip(r->json, value);
    }
    return value.type == JSON_TRUE;
}

static void take_string(struct msg_reading *r,
                        enum member member,
                        struct json_token value)
{
    struct bytes text;

    if (value.type != JSON_STRING) {
        r->mistyped |= member;
        (void)json_skip(r->json, value);
        return;
    }
    text = json_text(value, r->scratch);
    if (member == MEMBER_TYPE) {
        r->msg->type = type_of(text);
    } else if (member == MEMBER_CHANNEL) {
        r->msg->channel = text;
    } else if (member == MEMBER_UNTIL) {
        r->msg->options.until_end = bytes_equal_text(text, "end");
        r->mistyped |= r->msg->options.until_end ? 0 : member;
    } else if (is_id(text)) {
        r->msg->id = text;
    }
}

/* The member's value, as it was written. */
static struct bytes take_text(struct msg_reading *r, const struct json_pair *m)
{
    (void)json_skip(r->json, m->value);
    return plain_text_trim(json_since(r->json, m->mark));
}

static void take_value(struct msg_reading *r,
                       enum member member,
                       const struct json_pair *m)
{
    switch (member) {
    case MEMBER_EVENTS:
        take_events(r, m->value);
        break;
    case MEMBER_AUTHORIZATION:
        take_authorization(r, m->value);
        break;
    case MEMBER_PRESENCE:
        r->msg->presence = take_text(r, m);
        break;
    case MEMBER_FILTER:
        r->msg->options.filter = take_text(r, m);
        break;
    case MEMBER_INTERVAL:
        replay_request_take_interval(take_text(r, m), &r->msg->options);
        break;
    case MEMBER_REPLAY:
        r->replay =
            replay_request_read(r->json, m->value, r->scratch, &r->msg->replay);
        break;
    case MEMBER_CURSOR:
        r->msg->cursors = take_flag(r, member, m->value);
        break;
    case MEMBER_PACE:
        r->msg->pace = take_flag(r, member, m->value);
        break;
    case MEMBER_WINDOW:
        r->msg->window = take_flag(r, member, m->value);
        break;
    case MEMBER_FAILOVER:
        r->msg->failover = take_flag(r, member, m->value);
        break;
    case MEMBER_CHAIN:
        r->mistyped |=
            text_decimal(take_text(r, m), &r->msg->chain) ? 0 : member;
        break;
    case MEMBER_END:
        r->msg->end = take_flag(r, member, m->value);
        break;
    case MEMBER_LIVE:
        r->msg->options.live = take_flag(r, member, m->value);
        break;
    case MEMBER_BATCH:
        r->msg->options.batch = take_flag(r, member, m->value);
        break;
    case MEMBER_PROGRESS:
        r->msg->options.progress = take_flag(r, member, m->value);
        r->msg->options.declines_progress = m->value.type == JSON_FALSE;
        break;
    case MEMBER_SHALLOW:
        r->msg->options.shallow = take_flag(r, member, m->value);
        break;
    case MEMBER_CONFIRM:
        r->msg->options.observes = !take_flag(r, member, m->value);
        break;
    case MEMBER_KEYS:
        (void)idempotency_read(
            r->json, m->value, r->scratch, &r->msg->idempotency);
        break;
    case MEMBER_UNTIL:
    case MEMBER_TYPE:
    case MEMBER_ID:
    case MEMBER_CHANNEL:
        take_string(r, member, m->value);
        break;
    case MEMBER_UNKNOWN:
        check_unreachable();
    }
}

static void take_member(struct msg_reading *r, const struct json_pair *m)
{
    struct bytes name = json_text(m->name, r->scratch);
    enum member member = member_of(name);
    bool is_null = m->value.type == JSON_NULL;
    bool wanted = (member & r->wanted) && !(is_null && (member & OPTIONS));

    if (member == MEMBER_UNKNOWN && !is_null &&
        r->unknown_count < UNKNOWN_MAX) {
        r->unknown[r->unknown_count++] = name;
    }
    if (!wanted || (member & r->seen) != 0) {
        r->repeated |= wanted;
        (void)json_skip(r->json, m->value);
        return;
    }
    r->seen |= member;
    take_value(r, member, m);
}

void client_msg_clear(struct client_msg *msg)
{
    memset(msg, 0, offsetof(struct client_msg, events));
    memset(&msg->replay, 0, offsetof(struct replay_request, after));
    msg->idempotency.count = 0;
    msg->type = CLIENT_MSG_UNKNOWN;
}

/* Read all of `text`, which must be one object with no member repeated. */
static enum problem read_object(struct msg_reading *r,
                                struct bytes text,
                                bool utf8)
{
    struct json_pair m;

    client_msg_clear(r->msg);
    r->msg->text = text;
    buffer_clear(r->scratch);
    /* What the strings stand for is no longer than the text: with room for all
     * of it, views into scratch stay where they are. */
    if (text.len > 0 && buffer_reserve(r->scratch, text.len) == NULL) {
        return PROBLEM_BODY_TOO_LARGE;
    }
    json_init(r->json, text);
    r->json->utf8 = utf8;
    if (json_next(r->json).type != JSON_OBJECT_BEGIN) {
        return json_valid(text) ? PROBLEM_MESSAGE_MALFORMED
                                : PROBLEM_MESSAGE_NOT_JSON;
    }
    while (json_next_member(r->json, &m)) {
        take_member(r, &m);
    }
    if (m.name.type != JSON_OBJECT_END || json_next(r->json).type != JSON_END) {
        return PROBLEM_MESSAGE_NOT_JSON;
    }
    check(!r->scratch->overflowed);
    return r->repeated ? PROBLEM_MESSAGE_MALFORMED : PROBLEM_NONE;
}

/* `options` are the members of the message's type, and `names` their names. */
static enum problem judge_options(const struct msg_reading *r,
                                  unsigned options,
                                  const struct option_name *names)
{
    struct problem_words *words = &r->msg->words;
    unsigned wrong = r->mistyped & options;

    for (size_t i = 0; wrong != 0; i++) {
        if ((members[i].member & wrong) != 0) {
            *words = (struct problem_words){0};
            (void)snprintf(
                words->message,
                sizeof(words->message),
                "%s must be %s",
                (const char *)members[i].name.data,
                members[i].member == MEMBER_UNTIL   ? "the string 'end'"
                : members[i].member == MEMBER_CHAIN ? "a whole number"
                                                    : "true or false");
            return PROBLEM_OPTION;
        }
    }
    for (size_t i = 0; i < r->unknown_count; i++) {
        if (option_name_is_wrong(r->unknown[i], names, words)) {
            return PROBLEM_OPTION;
        }
    }
    return PROBLEM_NONE;
}

static enum problem judge_events(const struct msg_reading *r)
{
    if ((r->mistyped & MEMBER_EVENTS) != 0) {
        return PROBLEM_MESSAGE_MALFORMED;
    }
    if (r->msg->event_count == 0) {
        return PROBLEM_EVENTS_NONE;
    }
    if (r->msg->event_count > r->events_max) {
        return r->events_max == CLIENT_MSG_EVENTS_MAX ? PROBLEM_EVENTS_TOO_MANY
                                                      : PROBLEM_EVENTS_BEYOND;
    }
    /* Keys that could not be read are none, which fits no events. */
    if ((r->seen & MEMBER_KEYS) != 0 &&
        r->msg->idempotency.count != r->msg->event_count) {
        return PROBLEM_KEYS_MALFORMED;
    }
    return r->event_not_string
               ? PROBLEM_EVENT_NOT_STRING
               : judge_options(r, OPTIONS_OF_PUBLISH, publish_names);
}

/* Whether all of `needed` came and could be used. */
static bool has(const struct msg_reading *r, unsigned needed)
{
    return (r->seen & ~r->mistyped & needed) == needed;
}

/* What is wrong with an operation on a channel, its events aside. */
static enum problem judge_operation(const struct msg_reading *r,
                                    unsigned needed)
{
    if (r->msg->id.len == 0) {
        return PROBLEM_ID_MALFORMED;
    }
    if (!has(r, needed) || (r->mistyped & MEMBER_AUTHORIZATION) != 0) {
        return PROBLEM_MESSAGE_MALFORMED;
    }
    return PROBLEM_NONE;
}

/* What AWS's clients send has neither. */
static enum problem judge_replay(const struct msg_reading *r)
{
    struct bytes resume = r->msg->authorization.resume;

    if (resume.data != NULL && (resume.len < CLIENT_MSG_RESUME_BYTES_MIN ||
                                resume.len > CLIENT_MSG_ID_BYTES_MAX)) {
        return PROBLEM_RESUME_MALFORMED;
    }
    if ((r->mistyped & MEMBER_CURSOR) != 0 ||
        (r->msg->cursors && (r->seen & MEMBER_REPLAY) != 0)) {
        return PROBLEM_REPLAY_MALFORMED;
    }
    r->msg->cursors |= r->msg->options.until_end || r->msg->options.batch;
    return r->replay != PROBLEM_NONE
               ? r->replay
               : judge_options(r, OPTIONS_OF_SUBSCRIBE, subscribe_names);
}

static enum problem judge_frame(const struct msg_reading *r)
{
    enum problem problem = PROBLEM_NONE;

    if (!has(r, MEMBER_TYPE)) {
        return PROBLEM_MESSAGE_MALFORMED;
    }
    switch (r->msg->type) {
    case CLIENT_MSG_CONNECTION_INIT:
        problem = judge_options(r, OPTIONS_OF_INIT, init_names);
        break;
    case CLIENT_MSG_KA:
        break;
    case CLIENT_MSG_UNSUBSCRIBE:
        problem = judge_operation(r, MEMBER_ID);
        break;
    case CLIENT_MSG_SUBSCRIBE:
        problem = judge_operation(r, MEMBER_ID | MEMBER_CHANNEL);
        if (problem == PROBLEM_NONE) {
            problem = judge_replay(r);
        }
        break;
    case CLIENT_MSG_PUBLISH:
        problem = judge_operation(r, MEMBER_ID | MEMBER_CHANNEL);
        if (problem == PROBLEM_NONE) {
            problem = judge_events(r);
        }
        break;
    case CLIENT_MSG_UNKNOWN:
        problem = PROBLEM_TYPE_UNKNOWN;
        break;
    }
    return problem;
}

enum problem client_msg_parse(struct bytes text,
                              size_t events_max,
                              struct buffer *scratch,
                              struct client_msg *ret)
{
    struct json json;
    struct bytes unknown[UNKNOWN_MAX];
    struct msg_reading r = {
        .json = &json,
        .scratch = scratch,
        .msg = ret,
        .events_max = events_max,
        .wanted = MEMBERS_OF_FRAME,
        .unknown = unknown,
    };
    enum problem problem = read_object(&r, text, true);

    return problem != PROBLEM_NONE ? problem : judge_frame(&r);
}

enum problem client_msg_parse_publish(struct bytes body,
                                      size_t events_max,
                                      struct buffer *scratch,
                                      struct client_msg *ret)
{
    struct json json;
    struct bytes unknown[UNKNOWN_MAX];
    struct msg_reading r = {
        .json = &json,
        .scratch = scratch,
        .msg = ret,
        .events_max = events_max,
        .wanted = MEMBERS_OF_BODY,
        .unknown = unknown,
    };
    enum problem problem = read_object(&r, body, false);

    ret->type = CLIENT_MSG_PUBLISH;
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    return has(&r, MEMBER_CHANNEL) ? judge_events(&r) : PROBLEM_CHANNEL_MISSING;
}

enum problem client_msg_event_problem(struct bytes event)
{
    if (event.len > CLIENT_MSG_EVENT_BYTES_MAX) {
        return PROBLEM_EVENT_TOO_LARGE;
    }
    if (json_valid(event)) {
        return PROBLEM_NONE;
    }
    return json_too_deep(event) ? PROBLEM_EVENT_TOO_DEEP
                                : PROBLEM_EVENT_NOT_JSON;
}

enum problem client_msg_problem_at(const struct client_msg *msg, size_t index)
{
    struct bytes event = msg->events[index];

    return msg->events_utf8 && event.len <= CLIENT_MSG_EVENT_BYTES_MAX &&
                   json_valid_utf8(event)
               ? PROBLEM_NONE
               : client_msg_event_problem(event);
}
