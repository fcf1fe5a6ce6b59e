/* SPDX-License-Identifier: Apache-2.0 */
/* Three requests, whose responses are joined into one object. */
#include "src/cli/sink/sink_show.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"
#include "src/cli/inspect/fetch.h"
#include "src/cli/inspect/table.h"
#include "src/cli/sink/sink_print.h"

#include <inttypes.h>

#define PARKED_SHOWN_MAX 10

/* Of each node's successes, and again of its failures. */
#define ATTEMPTS_SHOWN_MAX 5
#define GROUPS_MAX 128

struct shown {
    struct fetch status;
    struct fetch parked;
    struct fetch attempts;
};

static void shown_done(struct shown *s)
{
    fetch_done(&s->status);
    fetch_done(&s->parked);
    fetch_done(&s->attempts);
}

static int act(struct fetch *f, const struct options *o, const char *action)
{
    CLEANUP(buffer_done) struct buffer request = {.cap = 4096};

    fetch_init(f, o, o->operands[0], "/sinks");
    buffer_u8(&request, '{');
    json_edit_text(&request, "action", action);
    json_edit_text(&request, "name", o->operands[1]);
    json_edit_number(&request, "limit", PARKED_SHOWN_MAX);
    buffer_u8(&request, '}');
    return fetch_one(f, buffer_view(&request));
}

static struct bytes member(const struct fetch *f, const char *name)
{
    return json_value_find(buffer_view(&f->response), name);
}

static void print_json(const struct shown *s, struct bytes sink)
{
    static const char *const none[] = {NULL};
    static const char *const content[] = {"event", "gap", NULL};
    CLEANUP(buffer_done) struct buffer out = {.cap = SIZE_MAX / 4};
    struct bytes event;
    struct json j;

    buffer_text(&out, "{\"sinks\":[{");
    json_edit_others(&out, sink, none);
    json_edit_open(&out, "parked_events", '[');
    for (json_value_items(&j, member(&s->parked, "parked"));
         json_value_item(&j, &event);) {
        json_edit_next(&out);
        buffer_u8(&out, '{');
        json_edit_others(&out, event, content);
        buffer_u8(&out, '}');
    }
    buffer_u8(&out, ']');
    json_edit_value(&out, "attempts", member(&s->attempts, "items"));
    json_edit_value(
        &out, "attempts_forgotten", member(&s->attempts, "forgotten"));
    buffer_text(&out, "}]");
    json_edit_value(&out, "next", member(&s->attempts, "next"));
    json_edit_value(&out, "responded", member(&s->attempts, "responded"));
    json_edit_value(&out, "missing", member(&s->attempts, "missing"));
    buffer_u8(&out, '}');
    say_json(stdout, buffer_view(&out));
    printf("\n");
}

static void add_status(struct table *t, struct bytes item)
{
    struct bytes status = json_value_find(item, "status");

    table_value(t, json_value_number(status) != 0 ? status : bytes_of(NULL, 0));
}

static void print_parked(const struct shown *s, uint64_t total)
{
    static const char *const titles[] = {
        "PARKED AT", "IDENTIFIER", "CHANNEL", ">STATUS", "REASON", NULL};
    struct table *t = table_new(titles);
    uint64_t count = 0;
    struct bytes e;
    struct json j;

    for (json_value_items(&j, member(&s->parked, "parked"));
         json_value_item(&j, &e);
         count++) {
        AUTO_FREE char *reason =
            json_value_string(json_value_find(e, "reason"));
        bool skipped = json_value_true(json_value_find(e, "skipped"));

        table_time(t, json_value_find(e, "time_ms"));
        table_value(t, json_value_find(e, "identifier"));
        table_value(t, json_value_find(e, "channel"));
        add_status(t, e);
        table_printf(t,
                     "%s%s",
                     skipped ? "skipped by an operator: " : "",
                     reason != NULL ? reason : "");
    }
    if (count > 0) {
        printf("\n");
        table_print(t, stdout);
    }
    if (count < total) {
        printf("weir sink parked lists all %" PRIu64 ".\n", total);
    }
    table_free(t);
}

/* The attempts of one node that succeeded, or that did not. */
struct group {
    struct bytes node;
    bool success;
    size_t count;
};

static bool has_room(struct group groups[GROUPS_MAX], struct bytes attempt)
{
    struct bytes node = json_value_find(attempt, "node");
    bool success = json_value_is(json_value_find(attempt, "result"), "success");
    struct group *g = groups;

    while (g < groups + GROUPS_MAX - 1 && g->count > 0 &&
           (g->success != success || !bytes_equal(g->node, node))) {
        g++;
    }
    *g = (struct group){node, success, g->count + 1};
    return g->count <= ATTEMPTS_SHOWN_MAX;
}

static void add_attempt(struct table *t, struct bytes a)
{
    struct bytes body = json_value_find(a, "body");
    CLEANUP(buffer_done) struct buffer text = {.cap = 4096};

    table_time(t, json_value_find(a, "time_ms"));
    table_value(t, json_value_find(a, "node"));
    table_value(t, json_value_find(a, "kind"));
    table_value(t, json_value_find(a, "events"));
    table_value(t, json_value_find(a, "result"));
    add_status(t, a);
    table_duration(t, json_value_find(a, "duration_ms"));
    if (json_value_true(json_value_find(a, "erased"))) {
        buffer_text(&text, "(erased)");
    } else if (!json_value_text(body, &text) || text.len == 0) {
        (void)json_value_text(json_value_find(a, "reason"), &text);
    } else if (json_value_true(json_value_find(a, "body_truncated"))) {
        buffer_text(&text, "...");
    }
    table_text(t, bytes_chomp(buffer_view(&text)));
}

static void print_attempts(const struct shown *s)
{
    static const char *const titles[] = {"ATTEMPTED AT",
                                         "NODE",
                                         "KIND",
                                         ">EVENTS",
                                         "RESULT",
                                         ">STATUS",
                                         ">TOOK",
                                         "RESPONSE",
                                         NULL};
    struct group groups[GROUPS_MAX] = {0};
    struct table *t = table_new(titles);
    size_t count = 0;
    size_t listed = 0;
    struct bytes a;
    struct json j;

    for (json_value_items(&j, member(&s->attempts, "items"));
         json_value_item(&j, &a);
         count++) {
        if (has_room(groups, a)) {
            add_attempt(t, a);
            listed++;
        }
    }
    printf("\n");
    if (count == 0) {
        printf("No attempts are recorded.\n");
    } else {
        table_print(t, stdout);
    }
    if (listed < count) {
        printf("These are each node's last %d successes and failures; --json "
               "lists all %zu.\n",
               ATTEMPTS_SHOWN_MAX,
               count);
    }
    table_free(t);
}

/* A node of an older release has no "requests", and no attempts to fetch. */
int sink_show_run(const struct options *o)
{
    CLEANUP(shown_done) struct shown s = {0};
    int status = act(&s.status, o, "show");
    struct bytes sink = {0};
    struct json j;
    bool recent;

    if (status != 0) {
        return status;
    }
    json_value_items(&j, member(&s.status, "sinks"));
    recent =
        json_value_item(&j, &sink) && json_value_find(sink, "requests").len > 0;

    /* The attempts may have to wait for a frozen node. */
    if (!options_has(o, "json")) {
        sink_print_one(buffer_view(&s.status.response));
        (void)fflush(stdout);
    }
    if (recent) {
        uint64_t parked = json_value_number(json_value_find(sink, "parked"));

        fetch_init(&s.attempts, o, o->operands[0], "/sinks/attempts");
        fetch_parameter(&s.attempts, "name", o->operands[1]);
        status = parked > 0 ? act(&s.parked, o, "parked") : 0;
        status = status != 0 ? status : fetch_list(&s.attempts);
    }
    if (!options_has(o, "json")) {
        if (recent && status == 0) {
            print_parked(&s,
                         json_value_number(json_value_find(sink, "parked")));
            print_attempts(&s);
            fetch_print_more(&s.attempts);
        }
    } else if (recent && status == 0) {
        print_json(&s, sink);
    } else {
        (void)fetch_print_json(&s.status);
    }
    return status;
}
