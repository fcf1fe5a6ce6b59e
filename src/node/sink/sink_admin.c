/* SPDX-License-Identifier: Apache-2.0 */
/* A function and a row for each action. */
#include "src/node/sink/sink_admin.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "base/input/timestamp.h"
#include "base/larger.h"
#include "base/text.h"
#include "base/why.h"
#include "cluster/shared/registry.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/replay_request.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/sink_loop.h"
#include "src/node/config/sink_options.h"
#include "src/node/delivery/subscription.h"
#include "src/node/replay/replay_find.h"
#include "src/node/sink/sink_call.h"
#include "src/node/sink/sink_record.h"
#include "src/node/sink/sink_start.h"
#include "src/node/sink/sink_status.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PARKED_LIMIT_MAX 1000

struct sink_request {
    struct sink_record record;
    struct bytes json;
    struct buffer *out; /* left empty: {} */
    struct problem_words *words;
    const struct config_sink *config; /* may be NULL */
    bool admin;
};

static enum problem say(const struct sink_request *r,
                        enum problem problem,
                        const char *sentence)
{
    (void)snprintf(
        r->words->message, sizeof(r->words->message), "%s", sentence);
    return problem;
}

static bool in_catalog(const struct sink_request *r)
{
    return r->config != NULL && !r->config->added;
}

static enum problem show(const struct sink_request *r)
{
    sink_status_print(r->record.shard, r->record.name, r->admin, r->out);
    return PROBLEM_NONE;
}

/* A sink of values starts with all of them, as every reader does. */
static enum problem find(const struct sink_request *r,
                         const struct sink_options *o,
                         const struct replay_request *from,
                         struct replay_start *ret)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    const struct shard *shard = r->record.shard;
    static const struct replay_request all = {.kind = REPLAY_ALL};

    if (sink_loop_keeps_values(shard->options.config, o)) {
        from = &all;
    }
    sink_options_patterns(o, patterns);
    return replay_find(
        &shard->options, shard->now, patterns, o->channels.count, from, ret);
}

static int check_engine(const struct config_snapshot *config,
                        const struct sink_options *o,
                        struct why *why)
{
    const char *engine = o->backend.engine;

    if (engine != NULL && !texts_has(&config->engines, bytes_text(engine))) {
        return why_set(why,
                       RC_MALFORMED,
                       "engine: the node's configuration file "
                       "defines no engine '%s'",
                       engine);
    }
    return sink_loop_check(config, o, why);
}

/* Asks the registry about added sinks: the rules may lack the latest. */
static enum problem admit(const struct sink_request *r,
                          const struct sink_options *o)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    const struct shard *shard = r->record.shard;
    bool replaces = json_value_true(json_value_find(r->json, "replace"));

    sink_options_patterns(o, patterns);
    for (size_t i = 0; i < o->channels.count; i++) {
        if (shard_rules_of(shard, &patterns[i]) == NULL) {
            return say(r,
                       PROBLEM_SINK_MALFORMED,
                       "One of the sink's channels is in a namespace that does "
                       "not exist");
        }
    }
    if (strcmp(o->name, r->record.name) != 0) {
        return PROBLEM_SINK_MALFORMED;
    }
    if (in_catalog(r)) {
        return PROBLEM_SINK_CONFLICT;
    }
    if (sink_record_has(&r->record, SINK_RECORD_DEFINITION, "")) {
        return replaces ? PROBLEM_NONE
                        : say(r,
                              PROBLEM_SINK_CONFLICT,
                              "A sink with this name already exists: replace "
                              "or remove it");
    }
    return registry_count(shard->options.registry, SINK_RECORD_DEFINITION "/") <
                   SINK_COUNT_MAX
               ? PROBLEM_NONE
               : say(r,
                     PROBLEM_SINK_CONFLICT,
                     "The sink limit is reached: remove a sink first");
}

/* One that takes the place of another, also of a file's, goes on from there. */
static enum problem add(const struct sink_request *r)
{
    CLEANUP(sink_options_done) struct sink_options o = {0};
    CLEANUP(buffer_wipe)
    struct buffer guarded = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct bytes definition = json_value_find(r->json, "definition");
    struct replay_request from = {.kind = REPLAY_NONE};
    struct replay_start start;
    struct sink_cursor cursor;
    enum problem problem;
    char utc[TIMESTAMP_TEXT_BYTES_MAX];
    struct why why;

    if (sink_options_parse(definition, &o, &why) != 0 ||
        backend_check_reserved(&o.backend, &why) != 0 ||
        check_engine(r->record.shard->options.config, &o, &why) != 0) {
        return say(r, PROBLEM_SINK_MALFORMED, why.text);
    }
    if (sink_options_since(&o, &from.count)) {
        from.kind = REPLAY_SINCE;
    }
    /* Older nodes must refuse the first, and read the second. */
    if (o.unconfirmed_after_ms > 0 ||
        (o.since != NULL && timestamp_normalize(o.since, utc))) {
        sink_options_print(&o, false, &guarded);
        definition = buffer_view(&guarded);
    }
    problem = guarded.overflowed ? PROBLEM_SINK_MALFORMED : admit(r, &o);
    if (problem == PROBLEM_NONE) {
        problem = find(r, &o, &from, &start);
    }
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (!sink_record_has(&r->record, SINK_RECORD_BEGIN, "")) {
        sink_record_put_begin(
            &r->record,
            sink_record_cursor(&r->record, &cursor) ? &cursor.at : &start.at);
    }
    sink_record_put(&r->record, SINK_RECORD_DEFINITION, "", definition);
    return PROBLEM_NONE;
}

/* Also what is left of one that was taken out of the files. */
static enum problem remove_all(const struct sink_request *r)
{
    static const char *const kinds[] = {SINK_RECORD_DEFINITION,
                                        SINK_RECORD_BEGIN,
                                        SINK_RECORD_CURSOR,
                                        SINK_RECORD_LEDGER,
                                        SINK_RECORD_DROPPED,
                                        SINK_RECORD_TOTALS,
                                        SINK_RECORD_PAUSED,
                                        SINK_RECORD_RESUME,
                                        SINK_RECORD_SKIP,
                                        SINK_RECORD_RETRY,
                                        SINK_RECORD_REWOUND,
                                        SINK_RECORD_SENT,
                                        SINK_RECORD_RESET,
                                        SINK_RECORD_LIMIT,
                                        SINK_RECORD_PARKED};

    if (in_catalog(r)) {
        return PROBLEM_SINK_CONFLICT;
    }
    if (!sink_record_has(&r->record, SINK_RECORD_DEFINITION, "") &&
        !sink_record_placed(&r->record)) {
        return PROBLEM_SINK_UNKNOWN;
    }
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        sink_record_remove_all(&r->record, kinds[i]);
    }
    return PROBLEM_NONE;
}

static enum problem pause_sink(const struct sink_request *r)
{
    sink_record_put(&r->record,
                    SINK_RECORD_PAUSED,
                    "",
                    bytes_text("paused by an operator"));
    return PROBLEM_NONE;
}

static enum problem resume(const struct sink_request *r)
{
    sink_record_remove(&r->record, SINK_RECORD_PAUSED, "");
    sink_record_put(&r->record, SINK_RECORD_RESUME, "", bytes_text("yes"));
    return PROBLEM_NONE;
}

/* The time to rewind to, from "seconds" or "time_ms". */
static enum problem read_time(const struct sink_request *r, uint64_t *ret_ms)
{
    struct bytes seconds = json_value_find(r->json, "seconds");
    struct bytes time = json_value_find(r->json, "time_ms");
    uint64_t now_ms = r->record.shard->now.wall_ms;
    uint64_t count;

    if ((seconds.len > 0) == (time.len > 0) ||
        !text_decimal(time.len > 0 ? time : seconds, &count) ||
        (seconds.len > 0 && count > REPLAY_SECONDS_MAX)) {
        return say(r,
                   PROBLEM_SINK_MALFORMED,
                   "A rewind needs either seconds or time_ms, as a whole "
                   "number");
    }
    *ret_ms = time.len > 0 ? count : now_ms - smaller(count * 1000, now_ms);
    return *ret_ms <= now_ms
               ? PROBLEM_NONE
               : say(r,
                     PROBLEM_SINK_MALFORMED,
                     "The time to rewind to is in the future of the node's "
                     "clock");
}

/* Never forward: one that is further behind stays where it is. */
static enum problem rewind_sink(const struct sink_request *r)
{
    struct replay_request from = {.kind = REPLAY_SINCE};
    enum problem problem = read_time(r, &from.count);
    struct replay_start start;
    struct sink_cursor cursor;

    if (problem != PROBLEM_NONE ||
        (r->config != NULL && r->config->error != NULL)) {
        return PROBLEM_SINK_MALFORMED;
    }
    if (r->config == NULL || !sink_record_cursor(&r->record, &cursor)) {
        return say(r,
                   PROBLEM_SINK_CONFLICT,
                   "The sink has not started yet: try again later");
    }
    problem = find(r, &r->config->options, &from, &start);
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (r->config->options.backend.engine != NULL) {
        sink_call_rewind(&r->record);
    }
    buffer_printf(r->out,
                  "{\"time_ms\":%" PRIu64 ",\"moved\":%s",
                  from.count,
                  vector_covers(&start.at, &cursor.at) ? "false" : "true");
    if (sink_loop_keeps_values(r->record.shard->options.config,
                               &r->config->options)) {
        sink_start_limit(&r->record, true, &start.at);
    } else {
        sink_status_reach(
            r->record.shard, &r->config->options, from.count, r->out);
    }
    buffer_u8(r->out, '}');
    vector_limit(&cursor.at, &start.at);
    sink_record_put_begin(&r->record, &cursor.at);
    return PROBLEM_NONE;
}

/* A page of them, behind the identifier "after"; an empty one is the last. */
static enum problem list_parked(const struct sink_request *r)
{
    AUTO_FREE char *after =
        json_value_string(json_value_find(r->json, "after"));
    struct bytes given = json_value_find(r->json, "limit");
    uint64_t limit = UINT64_MAX;

    if (given.len > 0 && (!text_decimal(given, &limit) || limit == 0 ||
                          limit > PARKED_LIMIT_MAX)) {
        return say(
            r, PROBLEM_SINK_MALFORMED, "limit must be a number from 1 to 1000");
    }
    sink_status_parked(
        &r->record, after != NULL ? after : "", limit, r->admin, r->out);
    return PROBLEM_NONE;
}

/* Put a record for the parked event "identifier", or for "all", and append
 * their identifiers to `ids`. */
static enum problem mark(const struct sink_request *r,
                         const char *kind,
                         const char *value,
                         struct buffer *ids)
{
    struct bytes wanted = json_value_find(r->json, "identifier");
    bool all = json_value_true(json_value_find(r->json, "all"));
    char id[REGISTRY_KEY_BYTES_MAX] = "";
    size_t count = 0;

    if (all == (wanted.len > 0) || wanted.len > REGISTRY_KEY_BYTES_MAX) {
        return PROBLEM_SINK_MALFORMED;
    }
    while (sink_record_next(&r->record, SINK_RECORD_PARKED, id)) {
        if (all || json_value_is(wanted, id)) {
            sink_record_put(&r->record, kind, id, bytes_text(value));
            buffer_text(ids, strlen(id) == TEXT_UUID_LEN ? id : "");
            count++;
        }
    }
    buffer_printf(r->out, "{\"count\":%zu}", count);
    return all || count > 0
               ? PROBLEM_NONE
               : say(r, PROBLEM_SINK_UNKNOWN, "No such event is parked");
}

static enum problem retry(const struct sink_request *r)
{
    CLEANUP(buffer_done) struct buffer ids = {.cap = SINK_RECORD_BYTES_MAX};

    return mark(r, SINK_RECORD_RETRY, "yes", &ids);
}

static enum problem drop(const struct sink_request *r)
{
    CLEANUP(buffer_done) struct buffer ids = {.cap = SINK_RECORD_BYTES_MAX};
    enum problem problem = mark(r, SINK_RECORD_PARKED, "", &ids);

    if (ids.len > 0) {
        sink_record_put_dropped(&r->record, buffer_view(&ids));
    }
    return problem;
}

/* The blocking event "identifier", or the oldest if that is empty; or NULL. */
static const char *find_blocker(const struct sink_lease *lease,
                                struct bytes wanted)
{
    for (size_t i = 0; i < lease->blocker_count; i++) {
        if (wanted.len == 0 || json_value_is(wanted, lease->blockers[i].id)) {
            return lease->blockers[i].id;
        }
    }
    return NULL;
}

/* Only what the sink has reported as blocking can be skipped, so a command that
 * is repeated or comes late parks no healthy event. */
static enum problem skip(const struct sink_request *r)
{
    struct bytes wanted = json_value_find(r->json, "identifier");
    bool all = json_value_true(json_value_find(r->json, "all"));
    struct sink_lease lease;
    const char *id;

    if ((all && wanted.len > 0) || wanted.len > REGISTRY_KEY_BYTES_MAX) {
        return PROBLEM_SINK_MALFORMED;
    }
    (void)sink_record_lease(&r->record, &lease);
    id = find_blocker(&lease, wanted);
    if (id == NULL) {
        return say(r,
                   PROBLEM_SINK_CONFLICT,
                   wanted.len > 0 ? "The sink does not list this event as "
                                    "blocking"
                                  : "The sink lists no event as blocking");
    }
    if (!sink_record_can_park(&r->record, id, SIZE_MAX)) {
        return say(r,
                   PROBLEM_SINK_CONFLICT,
                   "There is no room to park the event: retry or drop parked "
                   "events first");
    }
    sink_record_put(&r->record,
                    SINK_RECORD_SKIP,
                    all ? SINK_RECORD_SKIP_ALL : id,
                    bytes_text("yes"));
    buffer_printf(
        r->out, "{\"count\":%" PRIu64 "}", all ? lease.blocked_count : 1);
    return PROBLEM_NONE;
}

static const struct sink_action {
    const char *name;
    enum problem (*act)(const struct sink_request *r);
    bool asks_only;
    bool of_any; /* name, be it that of no sink */
} actions[] = {
    {"add", add, .of_any = true},
    {"drop", .act = drop},
    {"parked", list_parked, .asks_only = true},
    {"pause", .act = pause_sink},
    {"remove", remove_all, .of_any = true},
    {"resume", .act = resume},
    {"retry", .act = retry},
    {"rewind", .act = rewind_sink},
    {"show", show, .asks_only = true},
    {"skip", .act = skip},
    {0},
};

static const struct sink_action *find_action(struct bytes request)
{
    struct bytes action = json_value_find(request, "action");
    const struct sink_action *a = actions;

    while (a->name != NULL && !json_value_is(action, a->name)) {
        a++;
    }
    return a;
}

/* A member of another type would otherwise count as absent. */
static bool has_valid_types(struct bytes request)
{
    struct bytes after = json_value_find(request, "after");

    return json_value_is_flag(json_value_find(request, "all")) &&
           json_value_is_flag(json_value_find(request, "replace")) &&
           (json_value_type(after) == JSON_STRING ||
            (json_value_is_flag(after) && !json_value_true(after)));
}

bool sink_admin_reads(struct bytes request)
{
    return find_action(request)->asks_only;
}

enum problem sink_admin(struct shard *shard,
                        struct bytes request,
                        bool admin,
                        struct buffer *out,
                        struct problem_words *ret_words)
{
    AUTO_FREE char *name = json_value_string(json_value_find(request, "name"));
    struct sink_request r = {
        {.shard = shard}, request, out, ret_words, NULL, admin};
    const struct sink_action *a = find_action(request);
    struct sink_options named = {0};
    enum problem problem;
    struct why why;

    check(admin || a->asks_only);
    if (request.len > SINK_DEFINITION_BYTES_MAX || !json_valid(request) ||
        a->name == NULL || name == NULL) {
        return PROBLEM_SINK_MALFORMED;
    }
    if (!has_valid_types(request)) {
        return say(&r,
                   PROBLEM_SINK_MALFORMED,
                   "all and replace must be true or false, and after a string");
    }
    if (sink_options_name(&named, bytes_text(name), &why) != 0) {
        return say(&r, PROBLEM_SINK_MALFORMED, why.text);
    }
    memcpy(r.record.name, named.name, sizeof(named.name));
    r.config = sink_record_config(&r.record);
    if (!a->of_any && !in_catalog(&r) &&
        !sink_record_has(&r.record, SINK_RECORD_DEFINITION, "")) {
        return PROBLEM_SINK_UNKNOWN;
    }
    problem = a->act(&r);
    buffer_text(out, out->len == 0 ? "{}" : "");
    return problem;
}
