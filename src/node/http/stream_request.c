/* SPDX-License-Identifier: Apache-2.0 */
/* Unknown parameters are ignored, because proxies and polyfills add some.
 * http_parameters.c has refused near misses and flags with other values. */
#include "src/node/http/stream_request.h"

#include "base/text.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/query.h"
#include "src/node/client/client.h"
#include "src/node/http/http_query.h"

/* One that comes twice is the same, however it is written. */
static bool has_pattern(const struct stream_request *request,
                        const struct channel_name *pattern)
{
    struct bytes name = channel_name_view(pattern);

    for (size_t i = 0; i < request->pattern_count; i++) {
        if (bytes_equal(channel_name_view(&request->patterns[i]), name)) {
            return true;
        }
    }
    return false;
}

static enum problem add_channel(struct stream_request *request,
                                struct bytes value)
{
    struct channel_name pattern;
    enum problem problem =
        client_channel(request->client, value, true, &pattern);

    request->channel = value;
    if (problem != PROBLEM_NONE || has_pattern(request, &pattern)) {
        return problem;
    }
    if (request->pattern_count == SUBSCRIPTION_PATTERNS_MAX) {
        return PROBLEM_SUBSCRIPTIONS_TOO_MANY;
    }
    request->patterns[request->pattern_count++] = pattern;
    return PROBLEM_NONE;
}

/* How those who stand in for EventSource call the field that they cannot send:
 * event-source-polyfill the first and, where its user says so, the second;
 * eventsource-polyfill the third. */
bool stream_request_is_last_event_id(struct bytes name)
{
    return bytes_equal_nocase(name, "lasteventid") ||
           bytes_equal_nocase(name, "last-event-id") ||
           bytes_equal_text(name, "evs_last_event_id");
}

static enum problem take(void *context, struct bytes name, struct bytes value)
{
    struct stream_request *request = context;
    enum problem problem;

    if (replay_request_take_option(name, value, &request->options, &problem)) {
        return problem;
    }
    if (bytes_equal_text(name, "channel")) {
        return add_channel(request, value);
    }
    if (bytes_equal_text(name, "progress")) {
        request->options.progress = query_is_true(value);
        request->options.declines_progress = query_is_false(value);
    }
    if (bytes_equal_text(name, "intervalMs")) {
        replay_request_take_interval(value, &request->options);
    }
    if (bytes_equal_text(name, "cursors")) {
        request->cursors = value;
    }
    if (bytes_equal_text(name, "failover")) {
        request->failover = query_is_true(value);
    }
    if (bytes_equal_text(name, "raw")) {
        request->raw = query_is_true(value);
    }
    if (bytes_equal_text(name, "name")) {
        request->sent_name = value;
    }
    if (bytes_equal_text(name, "token")) {
        request->token = value;
    }
    if (bytes_equal_text(name, "presence")) {
        request->presence = query_is_true(value)    ? bytes_text("true")
                            : query_is_false(value) ? bytes_text("false")
                                                    : value;
    }
    if (stream_request_is_last_event_id(name) && value.len > 0) {
        if (request->last_event_id.len > 0) {
            return PROBLEM_QUERY_MALFORMED;
        }
        request->last_event_id = value;
    }
    return PROBLEM_NONE;
}

/* Without raw, a parameter `name` is the application's own. An event must not
 * pass for a message of the node or of the EventSource. */
static enum problem choose_format(struct stream_request *request)
{
    static const char *const reserved[] = {"end",
                                           "error",
                                           "events",
                                           "gap",
                                           "isolation",
                                           "live",
                                           "open",
                                           "presence"};
    struct bytes name = request->sent_name;
    bool valid = !request->options.batch && name.len <= STREAM_NAME_BYTES_MAX;

    if (!request->raw) {
        request->format =
            request->options.batch ? STREAM_BATCHES : STREAM_ENVELOPES;
        return PROBLEM_NONE;
    }
    request->format = STREAM_RAW;
    if (bytes_equal_text(name, "channel")) {
        request->format = STREAM_RAW_BY_CHANNEL;
        name.len = 0;
    }
    for (size_t i = 0; i < sizeof(reserved) / sizeof(reserved[0]); i++) {
        valid &= !bytes_equal_text(name, reserved[i]);
    }
    if (valid && name.len > 0) {
        valid = text_is_word(name, "_-.:");
        memcpy(request->name, name.data, name.len);
    }
    return valid ? PROBLEM_NONE : PROBLEM_RAW_STREAM;
}

static enum problem read_query(struct client *c, struct stream_request *request)
{
    enum problem problem = http_query_read(c, &request->begin, take, request);

    if (problem != PROBLEM_NONE || request->pattern_count == 0) {
        return problem != PROBLEM_NONE ? problem : PROBLEM_QUERY_MALFORMED;
    }
    return choose_format(request);
}

/* What a browser's EventSource sends when it comes back is newer than what the
 * page put into the query, and so is what a polyfill adds to it. */
static enum problem read_last_event_id(struct client *c,
                                       struct stream_request *request)
{
    struct bytes id = http_request_field(c->request, "last-event-id");
    enum problem problem = PROBLEM_NONE;

    if (id.len == 0) {
        id = request->last_event_id;
    }
    if (bytes_ends_with(id, bytes_text(ANSWER_STREAM_ENDED))) {
        id.len -= strlen(ANSWER_STREAM_ENDED);
        request->ended = request->options.until_end;
    }
    if (id.len > 0) {
        request->begin.kind = REPLAY_NONE;
        (void)replay_request_take(
            bytes_text("after"), id, &request->begin, &problem);
    }
    return problem;
}

bool stream_request_is_event_source(const struct client *client)
{
    const struct http_request *r = client->request;

    return bytes_equal_text(http_request_field(r, "accept"),
                            "text/event-stream") &&
           bytes_contain_text(http_request_field(r, "cache-control"),
                              "no-cache");
}

/* The SSE libraries on these HTTP clients keep an id without data. Only the
 * order of the headers tells aiohttp-sse-client from LaunchDarkly's library. */
static bool keeps_ids(const struct http_request *r, struct bytes agent)
{
    return bytes_contain_text(agent, "curl/") ||
           bytes_contain_text(agent, "python-requests/") ||
           bytes_contain_text(agent, "Python-urllib/") ||
           (bytes_contain_text(agent, "aiohttp/") &&
            http_request_field(r, "accept").data <
                http_request_field(r, "cache-control").data);
}

/* Firefox, WebKit and many libraries ignore an id without data, and would lose
 * events if they reconnected before their first one. A browser hides messages
 * that nobody listens to, but the loop of a library may take any message for an
 * event. So a library gets one only if it has nothing else to continue from. */
enum cursor_form stream_request_cursor_form(
    const struct stream_request *request)
{
    const struct http_request *r = request->client->request;
    struct bytes agent = http_request_field(r, "user-agent");

    if (query_is_true(request->cursors)) {
        return CURSOR_FORM_MESSAGE;
    }
    if (query_is_false(request->cursors) ||
        !stream_request_is_event_source(request->client) ||
        keeps_ids(r, agent)) {
        return CURSOR_FORM_LINE;
    }
    if (bytes_contain_text(agent, "Mozilla/") || request->options.progress) {
        return CURSOR_FORM_MESSAGE;
    }
    return request->begin.kind == REPLAY_AFTER ? CURSOR_FORM_NONE
                                               : CURSOR_FORM_ONCE;
}

_Static_assert(offsetof(struct stream_request, begin.after) +
                       sizeof(struct cursor) ==
                   sizeof(struct stream_request),
               "only the cursor is left uncleared");

enum problem stream_request_read(struct client *client,
                                 struct stream_request *request)
{
    enum problem problem;

    memset(request, 0, offsetof(struct stream_request, begin.after));
    request->client = client;

    /* httpx-sse takes an id without data for an empty event. */
    request->options.declines_progress = bytes_contain_text(
        http_request_field(client->request, "user-agent"), "python-httpx/");
    problem = read_query(client, request);
    return problem != PROBLEM_NONE ? problem
                                   : read_last_event_id(client, request);
}
