/* SPDX-License-Identifier: Apache-2.0 */
/* Between two surveys, the request keeps
 *
 *     {"question": ..., "found": RESULT, "due_ms": MS, "items": [...]}
 *
 * with the search's question and result, and the response's items so far. */
#include "src/node/monitor/explain/explain_range.h"

#include "base/cleanup.h"
#include "base/input/duration.h"
#include "base/input/timestamp.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "src/node/client/shard_state.h"
#include "src/node/monitor/explain/explain_report.h"
#include "src/node/monitor/explain/explain_search.h"
#include "src/node/monitor/explain/explain_topic.h"
#include "src/node/survey/survey_ask.h"
#include "src/node/survey/survey_query.h"

#define RANGE_DEFAULT_MS UINT64_C(3600000)

/* A page that has an item starts no further survey after this time. */
#define PAGE_MS 2000

#define KEPT_BYTES_MAX (4 * SURVEY_PART_BYTES_MAX)

static survey_ask_done on_verdict;

static bool read_time(struct bytes text, uint64_t now_ms, uint64_t *ret_ms)
{
    if (timestamp_parse(text, ret_ms)) {
        return true;
    }
    if (!duration_parse(text, ret_ms)) {
        return false;
    }
    *ret_ms = now_ms - smaller(*ret_ms, now_ms);
    return true;
}

bool explain_range_is_time(struct bytes value)
{
    uint64_t ms;

    return read_time(value, 0, &ms);
}

/* The first event that was found but is not among the items; empty: none. */
static struct bytes next_event(struct bytes kept, struct bytes *ret_previous)
{
    struct bytes event = {0};
    struct bytes item;
    struct json events;
    struct json items;

    json_value_items(&events, json_value_at(kept, "found.items"));
    json_value_items(&items, json_value_find(kept, "items"));
    do {
        *ret_previous = event;
        if (!json_value_item(&events, &event)) {
            return bytes_of(NULL, 0);
        }
    } while (json_value_item(&items, &item));
    return event;
}

static void write_warnings(struct bytes kept, struct buffer *out)
{
    json_edit_open(out, "warnings", '[');
    if (json_value_number_at(kept, "found.searched") == 0 &&
        json_value_at(kept, "question.channel").len == 0) {
        buffer_text(out,
                    "\"No node that responded remembers a subscription of this "
                    "user. Check the name, or also give a channel.\"");
    }
    if (json_value_number_at(kept, "found.omitted") > 0) {
        json_edit_next(out);
        buffer_text(out,
                    "\"There are too many channels to search them all. Give a "
                    "channel and an API.\"");
    }
    if (json_value_number_at(kept, "found.trimmed") > 0) {
        json_edit_next(out);
        buffer_text(out,
                    "\"Some events of this time may have left the logs, and "
                    "are not listed.\"");
    }
    buffer_u8(out, ']');
}

/* Ask about the next event, or respond. */
static enum problem proceed(struct client *client,
                            struct bytes kept,
                            struct buffer *out)
{
    static const char *const shown[] = {"question.since_ms",
                                        "question.until_ms",
                                        "found.responded",
                                        "found.missing"};
    static const char *const internal[] = {"order", NULL};
    CLEANUP(buffer_done) struct buffer question = {.cap = KEPT_BYTES_MAX};
    struct bytes previous;
    struct bytes event = next_event(kept, &previous);

    if (event.len > 0 &&
        (previous.len == 0 ||
         client->shard->now.mono_ms < json_value_number_at(kept, "due_ms"))) {
        buffer_u8(&question, '{');
        json_edit_others(&question, event, internal);
        json_edit_value(
            &question, "user", json_value_at(kept, "question.user"));
        buffer_u8(&question, '}');
        return survey_ask_keeping(
            client, &explain_topic, buffer_view(&question), kept, on_verdict);
    }
    buffer_u8(out, '{');
    json_edit_value(out, "items", json_value_find(kept, "items"));
    json_edit_value(out,
                    "next",
                    event.len > 0 ? json_value_find(previous, "order")
                                  : json_value_at(kept, "found.next"));
    write_warnings(kept, out);
    for (size_t i = 0; i < sizeof(shown) / sizeof(shown[0]); i++) {
        json_edit_value(
            out, strchr(shown[i], '.') + 1, json_value_at(kept, shown[i]));
    }
    buffer_u8(out, '}');
    return PROBLEM_NONE;
}

/* An item has three members of the response for its identifier. */
static enum problem on_verdict(struct client *client,
                               struct bytes kept,
                               struct bytes result,
                               struct buffer *out)
{
    static const char *const shown[] = {
        "identifier", "conclusion", "event", NULL};
    CLEANUP(buffer_done) struct buffer report = {.cap = KEPT_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer more = {.cap = KEPT_BYTES_MAX};
    struct explain_origin o = {.result = result,
                               .config = client->shard->options.config};
    struct bytes previous;

    (void)explain_event_read(next_event(kept, &previous), &o.event);
    explain_origin_judge(&o);
    explain_report(&o, json_value_find(kept, "question"), &report);
    buffer_append(&more, bytes_of(kept.data, kept.len - strlen("]}")));
    json_edit_item_object(&more);
    json_edit_members(&more, buffer_view(&report), shown);
    buffer_text(&more, "}]}");
    out->overflowed = report.overflowed || more.overflowed;
    return out->overflowed ? PROBLEM_NONE
                           : proceed(client, buffer_view(&more), out);
}

static enum problem on_found(struct client *client,
                             struct bytes question,
                             struct bytes result,
                             struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer kept = {.cap = KEPT_BYTES_MAX};

    buffer_u8(&kept, '{');
    json_edit_value(&kept, "question", question);
    json_edit_value(&kept, "found", result);
    json_edit_number(&kept, "due_ms", client->shard->now.mono_ms + PAGE_MS);
    buffer_text(&kept, ",\"items\":[]}");
    return proceed(client, buffer_view(&kept), out);
}

enum problem explain_range_ask(struct client *client, struct bytes query)
{
    static const char *const replaced[] = {"since", "until", "limit", NULL};
    CLEANUP(buffer_done) struct buffer question = {.cap = KEPT_BYTES_MAX};
    struct bytes after = explain_words_plain(query, "after");
    uint64_t limit = json_value_number_at(query, "limit");
    uint64_t now_ms = client->shard->now.wall_ms;
    uint64_t until_ms = now_ms;
    bool ends =
        read_time(explain_words_plain(query, "until"), now_ms, &until_ms);
    uint64_t since_ms = until_ms - smaller(until_ms, RANGE_DEFAULT_MS);

    (void)read_time(explain_words_plain(query, "since"), now_ms, &since_ms);
    if (ends && since_ms > until_ms) {
        return survey_query_refuse(
            client, "since", "must not be later than until");
    }
    buffer_u8(&question, '{');
    json_edit_others(&question, query, replaced);
    /* A relative start has moved since the previous page. */
    json_edit_number(&question,
                     "since_ms",
                     after.len > 0 ? explain_search_time(after) : since_ms);
    if (ends) {
        json_edit_number(&question, "until_ms", until_ms);
    }
    json_edit_number(&question,
                     "limit",
                     limit > 0 ? smaller(limit, EXPLAIN_RANGE_EVENTS_MAX)
                               : EXPLAIN_RANGE_EVENTS_MAX);
    buffer_u8(&question, '}');
    return survey_ask(client, &explain_topic, buffer_view(&question), on_found);
}
