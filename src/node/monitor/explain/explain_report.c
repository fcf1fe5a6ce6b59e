/* SPDX-License-Identifier: Apache-2.0 */
/* One connection that got the event settles the question for its user. That the
 * user missed it holds only if no connection can have been overlooked. */
#include "src/node/monitor/explain/explain_report.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/monitor/explain/explain_doubt.h"

#include <inttypes.h>
#include <stdio.h>

static enum explain_level level_of_sink(struct bytes sink)
{
    static const struct {
        const char *state;
        enum explain_level level;
    } levels[] = {
        {"delivered", EXPLAIN_GOOD},
        {"confirmed", EXPLAIN_GOOD},
        {"before_start", EXPLAIN_INFO},
        {"erased", EXPLAIN_INFO},
        {"superseded", EXPLAIN_INFO},
        {"waiting", EXPLAIN_WAITING},
        {"pending", EXPLAIN_WAITING},
        {"retrying", EXPLAIN_WAITING},
        {"parked", EXPLAIN_BAD},
        {"skipped", EXPLAIN_BAD},
        {"dropped", EXPLAIN_BAD},
        {"gap", EXPLAIN_BAD},
    };
    struct bytes state = json_value_find(sink, "state");

    for (size_t i = 0; i < sizeof(levels) / sizeof(levels[0]); i++) {
        if (json_value_is(state, levels[i].state)) {
            return levels[i].level;
        }
    }
    return EXPLAIN_UNKNOWN;
}

/* Whether a sink has that level; the verdict is then about the first. */
static bool judge_sinks(struct bytes result,
                        enum explain_level level,
                        struct explain_verdict *v)
{
    struct bytes sink;
    struct json j;

    json_value_items(&j, json_value_find(result, "sinks"));
    while (json_value_item(&j, &sink)) {
        if (level_of_sink(sink) == level) {
            struct bytes name = explain_words_plain(sink, "name");

            explain_words_set(v,
                              level == EXPLAIN_BAD ? "sink_failed"
                                                   : "sink_pending",
                              level,
                              "The event was accepted, but sink %.*s has not "
                              "delivered it.",
                              (int)name.len,
                              (const char *)name.data);
            explain_words_add_json(v, json_value_find(sink, "message"));
            return true;
        }
    }
    return false;
}

static void write_list(struct bytes result,
                       const char *name,
                       bool sinks,
                       struct buffer *out)
{
    static const char *const internal[] = {
        "rank", "before_ms", "after_ms", NULL};
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(result, name));
    json_edit_open(out, name, '[');
    while (json_value_item(&j, &item)) {
        json_edit_item_object(out);
        json_edit_others(out, item, internal);
        if (sinks) {
            json_edit_value(out, "code", json_value_find(item, "state"));
            json_edit_text(
                out, "level", explain_words_level(level_of_sink(item)));
        }
        buffer_u8(out, '}');
    }
    buffer_u8(out, ']');
}

static void set_unknown(const char *user, struct explain_verdict *v)
{
    explain_words_set(v,
                      "unknown",
                      EXPLAIN_UNKNOWN,
                      "It is not known whether user %s got the event.",
                      user);
}

static void judge_missed(const struct explain_origin *o,
                         const char *user,
                         struct bytes best,
                         struct explain_verdict *v)
{
    struct explain_verdict why = {0};
    enum explain_doubt doubt = explain_doubt_judge(o, &why);

    if (doubt == EXPLAIN_DOUBT_SENT) {
        set_unknown(user, v);
        explain_words_add(v, "%s", why.message);
        if (best.len > 0) {
            explain_words_add(v, " No known connection got it.");
        }
    } else if (doubt == EXPLAIN_DOUBT_CONNECTED ||
               json_value_number_at(o->result, "present") > 0) {
        explain_words_set(v,
                          "missed",
                          EXPLAIN_BAD,
                          "The event was not sent to user %s.",
                          user);
    } else {
        explain_words_set(v,
                          "not_connected",
                          EXPLAIN_BAD,
                          "User %s was not connected at the time of the event.",
                          user);
    }
    if (best.len == 0) {
        explain_words_add(v,
                          " %s History requests are not recorded.",
                          doubt == EXPLAIN_DOUBT_NONE
                              ? "No node has a record of this user: check the "
                                "name in the list of connections."
                              : "The available records do not name this user.");
    }
    explain_words_add_json(v, json_value_find(best, "message"));
    if (doubt == EXPLAIN_DOUBT_CONNECTED) {
        explain_words_add(v, "%s", why.message);
    }
}

static void judge_reached(const struct explain_origin *o,
                          const char *user,
                          struct bytes best,
                          struct explain_verdict *v)
{
    uint64_t missed = json_value_number_at(o->result, "missed");
    bool confirmed = json_value_is(json_value_find(best, "code"), "confirmed");

    explain_words_set(v,
                      confirmed ? "confirmed" : "sent",
                      EXPLAIN_GOOD,
                      confirmed ? "A client of user %s confirmed the event."
                                : "The event was sent to user %s.",
                      user);
    if (!confirmed) {
        explain_words_add_json(v, json_value_find(best, "message"));
    }
    if (missed > 0) {
        explain_words_add(v,
                          " %" PRIu64 " other %s of the user missed it.",
                          missed,
                          missed == 1 ? "connection" : "connections");
    }
}

static void judge_user(const struct explain_origin *o,
                       const char *user,
                       struct explain_verdict *v)
{
    struct bytes best = explain_words_first(o->result, "connections");
    struct bytes level = json_value_find(best, "level");

    if (json_value_is(level, "good")) {
        judge_reached(o, user, best, v);
    } else if (json_value_is(level, "waiting")) {
        explain_words_set(v,
                          "pending",
                          EXPLAIN_WAITING,
                          "The event is still on its way to user %s.",
                          user);
        explain_words_add_json(v, json_value_find(best, "message"));
    } else if (json_value_is(json_value_find(best, "code"), "superseded")) {
        explain_words_set(v,
                          "superseded",
                          EXPLAIN_INFO,
                          "User %s may have got only a newer value.",
                          user);
        explain_words_add_json(v, json_value_find(best, "message"));
    } else if (json_value_is(json_value_find(best, "code"), "filtered")) {
        explain_words_set(
            v, "filtered", EXPLAIN_INFO, "User %s has filtered it out.", user);
    } else if (json_value_is(level, "unknown")) {
        set_unknown(user, v);
        explain_words_add_json(v, json_value_find(best, "message"));
    } else {
        judge_missed(o, user, best, v);
    }
}

/* Of an event that no log has, so that no connection was looked at. */
static void judge_user_without_event(const struct explain_origin *o,
                                     struct explain_verdict *v)
{
    if (o->verdict.level == EXPLAIN_BAD && o->channel.len > 0) {
        explain_words_set(
            v, "missed", EXPLAIN_BAD, "The event was sent to nobody.");
    } else {
        explain_words_set(v,
                          "unknown",
                          EXPLAIN_UNKNOWN,
                          "No subscription can be checked without the event.");
    }
}

static void write_conclusion(const struct explain_origin *o,
                             const struct explain_verdict *user,
                             struct buffer *out)
{
    struct explain_verdict v = o->verdict;
    char code[32];

    if (user != NULL) {
        v = *user;
        (void)snprintf(code, sizeof(code), "user_%s", user->code);
        v.code = code;
    } else if (v.level != EXPLAIN_WAITING &&
               !judge_sinks(o->result, EXPLAIN_BAD, &v)) {
        (void)judge_sinks(o->result, EXPLAIN_WAITING, &v);
    }
    json_edit_open(out, "conclusion", '{');
    explain_words_write(&v, out);
    buffer_u8(out, '}');
}

void explain_report(const struct explain_origin *o,
                    struct bytes question,
                    struct buffer *out)
{
    AUTO_FREE char *name = json_value_string(json_value_find(question, "user"));
    struct explain_verdict user;

    if (name != NULL && o->recorded) {
        judge_user(o, name, &user);
    } else {
        judge_user_without_event(o, &user);
    }
    buffer_u8(out, '{');
    json_edit_uuid(out, "identifier", o->event.identifier);
    write_conclusion(o,
                     name != NULL && o->recorded &&
                             o->verdict.level != EXPLAIN_WAITING
                         ? &user
                         : NULL,
                     out);
    explain_origin_write(o, out);
    write_list(o->result, "sinks", true, out);
    if (name != NULL) {
        json_edit_open(out, "user", '{');
        json_edit_string(out, "name", bytes_text(name));
        explain_words_write(&user, out);
        json_edit_number(
            out, "total", json_value_number_at(o->result, "total"));
        write_list(o->result, "connections", false, out);
        buffer_u8(out, '}');
    }
    json_edit_value(out, "responded", json_value_find(o->result, "responded"));
    json_edit_value(out, "missing", json_value_find(o->result, "missing"));
    buffer_u8(out, '}');
}
