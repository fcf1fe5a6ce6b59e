/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's part is written in stages, of which the later ones take steps. */
#include "src/node/monitor/explain/explain_topic.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/eligibility.h"
#include "src/node/handler/handler_state.h"
#include "src/node/monitor/explain/explain_doubt.h"
#include "src/node/monitor/explain/explain_event.h"
#include "src/node/monitor/explain/explain_search.h"
#include "src/node/monitor/explain/explain_user.h"
#include "src/node/monitor/explain/explain_words.h"
#include "src/node/monitor/inspect/sink_fate.h"
#include "src/node/monitor/inspect/sink_fate_merge.h"

#include <string.h>

/* Of each of the short arrays; a cluster has fewer nodes. */
#define ITEMS_MAX 64

enum stage { STAGE_EVENT, STAGE_SINKS, STAGE_USER };

struct state {
    enum stage stage;
    struct explain_event event;
    struct event_location location;
    struct channel_name channel;
    size_t sink_index;
    struct explain_user user;
    struct explain_search *search;
};

static bool is_search(struct bytes question)
{
    return json_value_find(question, "since_ms").len > 0;
}

static void locate(const struct shard *shard, struct state *s)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct event_location *l = &s->location;

    s->location.state = EVENT_LOCATION_UNREADABLE;
    lookup->locate(lookup->context, s->event.name, &s->location);
    erasure_table_follow(shard->options.erasures, shard->options.registry);
    if (l->place > 0 &&
        eligibility_state(
            shard->options.erasures,
            &(struct erasure_event){bytes_of(l->channel, l->channel_len),
                                    s->event.name.origin,
                                    s->event.name.sequence,
                                    l->key_digest,
                                    l->time_ms},
            EVENT_NOT_BLANK,
            EVENT_RETAINED,
            false) == EVENT_ERASED) {
        l->state = EVENT_LOCATION_ERASED;
    }
}

/* What one node's log and one shard's handlers know of an event. Both functions
 * append members to a shard's part (explain_topic.h).
 * A node words its own verdicts, so that a node of another release can show
 * them without knowing their codes. */

struct verdict_row {
    const char *code;
    enum explain_level level;
    const char *message;
};

/* clang-format off */
static const struct verdict_row locations[] = {
    [EVENT_LOCATION_RETAINED] = {"held", EXPLAIN_GOOD,
        "The node holds the event, and readers can get it."},
    [EVENT_LOCATION_PENDING] = {"awaiting_copies", EXPLAIN_WAITING,
        "The node has the event on disk, but holds it back until it and the "
        "events before it have enough copies."},
    [EVENT_LOCATION_UNRETAINED] = {"not_retained", EXPLAIN_INFO,
        "The event's namespace keeps no history, so only live subscribers "
        "could get it."},
    [EVENT_LOCATION_OUT_OF_WINDOW] = {"expired_window", EXPLAIN_INFO,
        "The event has expired, because its channel exceeded the namespace's "
        "events_max or bytes_max."},
    [EVENT_LOCATION_TOO_OLD] = {"expired_age", EXPLAIN_INFO,
        "The event has expired, because it is older than the namespace's "
        "age_max."},
    [EVENT_LOCATION_SUPERSEDED] = {"superseded", EXPLAIN_INFO,
        "A newer event of its channel has superseded it, and the namespace "
        "keeps only the latest."},
    [EVENT_LOCATION_ERASED] = {"erased", EXPLAIN_INFO,
        "The event was erased."},
    [EVENT_LOCATION_DROPPED] = {"expired_dropped", EXPLAIN_INFO,
        "A full log dropped the event. It had expired, or its channel or "
        "namespace was among the largest."},
    [EVENT_LOCATION_EVICTED] = {"evicted", EXPLAIN_INFO,
        "The log reached log.bytes_max, and the event's namespace lost its "
        "oldest events because it held the most for its log_share."},
    [EVENT_LOCATION_TRIMMED] = {"trimmed", EXPLAIN_INFO,
        "The node's log no longer reaches back to the event. Logs are trimmed "
        "to log.age_max and log.bytes_max."},
    [EVENT_LOCATION_DAMAGED] = {"damaged", EXPLAIN_BAD,
        "The node's log has no readable record where the event would be."},
    [EVENT_LOCATION_ABSENT] = {"never_stored", EXPLAIN_BAD,
        "The node has later events from the same node or partition, but not "
        "this one."},
    [EVENT_LOCATION_AHEAD] = {"lacking", EXPLAIN_WAITING,
        "The node has not received the event so far."},
    [EVENT_LOCATION_FOREIGN] = {"unknown_origin", EXPLAIN_UNKNOWN,
        "The node does not know the node or partition that the identifier "
        "names."},
    [EVENT_LOCATION_UNREADABLE] = {"unreadable", EXPLAIN_UNKNOWN,
        "The node cannot read its log."},
};

static const struct verdict_row outcomes[] = {
    [PUBLISH_PASSED] = {"passed", EXPLAIN_GOOD,
        "The onPublish handler passed the event on unchanged."},
    [PUBLISH_CHANGED] = {"changed", EXPLAIN_INFO,
        "The onPublish handler changed the event."},
    [PUBLISH_NOTIFIED] = {"notified", EXPLAIN_INFO,
        "The onPublish handler has invoke = event, so the event was stored "
        "unchanged without waiting for it."},
    [PUBLISH_FAILED_OPEN] = {"failed_open", EXPLAIN_INFO,
        "The onPublish handler failed, and fail = open let the event through "
        "unchanged."},
    [PUBLISH_DROPPED] = {"dropped", EXPLAIN_BAD,
        "The onPublish handler dropped the event by leaving it out of its "
        "response. A publisher is told that such an event was successful."},
    [PUBLISH_REJECTED] = {"rejected", EXPLAIN_BAD,
        "The onPublish handler rejected the event, and its publisher got the "
        "error."},
    [PUBLISH_OVERSIZED] = {"rejected", EXPLAIN_BAD,
        "The onPublish handler made the event larger than the limit, and its "
        "publisher got an error."},
    [PUBLISH_FAILED] = {"failed", EXPLAIN_BAD,
        "The onPublish handler failed, and the publisher got an error. The "
        "node logs the reason as handler.failed."},
};
/* clang-format on */

static void write_record(const struct event_location *l, struct buffer *out)
{
    json_edit_open(out, "records", '[');
    buffer_u8(out, '{');
    json_edit_string(out, "channel", bytes_of(l->channel, l->channel_len));
    json_edit_number(out, "bytes", l->bytes);
    json_edit_number(out, "time_ms", l->time_ms);
    json_edit_flag(out, "idempotent", l->keyed);
    buffer_text(out, "}]");
}

static void set_duplicate(struct explain_verdict *v,
                          const struct event_location *l)
{
    uint8_t id[16];
    char text[TEXT_UUID_LEN];

    explain_words_set(v,
                      "duplicate",
                      EXPLAIN_INFO,
                      "The node holds the event but hides it, because an "
                      "earlier one has the same idempotency key.");
    if (l->first.origin != 0) {
        event_uuid(l->first.origin, l->first.sequence, id);
        text_uuid(id, text);
        explain_words_add(v, " Readers get %.*s.", TEXT_UUID_LEN, text);
    }
}

static void explain_node_log(const struct shard *shard,
                             const struct explain_event *event,
                             const struct event_location *location,
                             struct buffer *out)
{
    const struct verdict_row *row = &locations[location->state];
    struct explain_verdict v;

    explain_words_set(&v, row->code, row->level, "%s", row->message);
    if (location->duplicate && location->state == EVENT_LOCATION_RETAINED) {
        set_duplicate(&v, location);
    }
    json_edit_open(out, "nodes", '[');
    buffer_u8(out, '{');
    json_edit_hex(out, "node", shard->options.node);
    explain_words_write(&v, out);
    buffer_text(out, "}]");
    if (location->place == 0) {
        return;
    }
    write_record(location, out);
    if (explain_event_inherited(event, &shard->options)) {
        json_edit_number(
            out,
            "origin_restarted",
            event_is_engine(event->name.sequence) ||
                event_same_node(event->name.origin, shard->options.node));
    }
}

static void explain_node_handler(const struct shard *shard,
                                 const struct explain_event *event,
                                 struct buffer *out)
{
    const struct handlers *all = shard->handlers;
    const struct handler_outcome *r =
        handler_outcome_find(all, event->identifier);
    const struct verdict_row *row;
    struct explain_verdict v;

    if (!event->named || event_is_engine(event->name.sequence) ||
        event_same_node(event->name.origin, shard->options.node)) {
        json_edit_number(
            out,
            "handler_forgotten_ms",
            (event->named ? &all->stored : &all->unstored)->forgotten_ms);
    }
    if (r == NULL) {
        return;
    }
    row = &outcomes[r->handled];
    explain_words_set(&v, row->code, row->level, "%s", row->message);
    if (r->handled == PUBLISH_CHANGED) {
        explain_words_add(
            &v, " It was published with %u bytes.", (unsigned)r->bytes);
    }
    json_edit_open(out, "handled", '[');
    buffer_u8(out, '{');
    explain_words_write(&v, out);
    json_edit_hex(out, "node", shard->options.node);
    json_edit_number(out, "time_ms", r->time_ms);
    json_edit_number(out, "bytes", r->bytes);
    json_edit_text(out, "channel", r->channel);
    buffer_text(out, "}]");
}

/* False: there is no more to do. */
static bool begin(const struct shard *shard, struct survey_part *part)
{
    struct state *s = part->state;

    buffer_u8(&part->out, '{');
    if (!explain_event_read(part->question, &s->event)) {
        return false;
    }
    explain_node_handler(shard, &s->event, &part->out);
    if (s->event.named && shard->options.index == 0) {
        locate(shard, s);
        explain_node_log(shard, &s->event, &s->location, &part->out);
    }
    return s->event.named && explain_event_channel(part->question, &s->channel);
}

static bool next_sink(struct shard *shard, struct survey_part *part)
{
    struct state *s = part->state;
    const struct sink_fate_event event = {
        .origin = s->event.name.origin,
        .sequence = s->event.name.sequence,
        .channel = channel_name_view(&s->channel),
        .admin = json_value_true(json_value_find(part->question, "admin")),
        .key_digest = s->location.key_digest,
        .time_ms = s->location.time_ms,
        .superseded = s->location.state == EVENT_LOCATION_SUPERSEDED,
        .erased = s->location.state == EVENT_LOCATION_ERASED};

    return !s->location.duplicate &&
           sink_fate_next(shard, &event, &s->sink_index, &part->out);
}

/* The event with its content, or NULL. A verdict must not reveal anything of an
 * erased one. */
static struct event *readable_record(const struct shard *shard,
                                     const struct state *s)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct event *e = NULL;

    if (s->location.place > 0 && s->location.state != EVENT_LOCATION_ERASED) {
        e = lookup->record(lookup->context, s->event.name);
    }
    if (e != NULL && (e->sequence != s->event.name.sequence || e->gone ||
                      e->blank != EVENT_NOT_BLANK)) {
        event_unref(e);
        return NULL;
    }
    return e;
}

/* An event may arrive, and be sent, between two steps. */
static bool step_user(struct shard *shard, struct survey_part *part)
{
    struct state *s = part->state;
    enum event_location_state state = s->location.state;
    CLEANUP(filter_event_done) struct filter_event content = {0};
    struct event *record;
    bool done;

    if (s->user.name == NULL || state == EVENT_LOCATION_AHEAD ||
        state == EVENT_LOCATION_PENDING || state == EVENT_LOCATION_FOREIGN) {
        locate(shard, s);
    }
    record = readable_record(shard, s);
    content.content = record != NULL ? record->content : bytes_of(NULL, 0);
    done = explain_user_step(
        &s->user,
        part->question,
        &(struct explain_subject){
            .shard = shard,
            .event = &s->event,
            .location = &s->location,
            .channel = &s->channel,
            .time_ms = json_value_number_at(part->question, "time_ms"),
            .content = record != NULL ? &content : NULL,
            .end = record != NULL && record->end},
        &part->out);
    event_unref(record);
    return done;
}

static bool step(struct shard *shard, struct survey_part *part)
{
    struct state *s = part->state;
    bool done = false;

    if (s->stage == STAGE_EVENT && is_search(part->question)) {
        return explain_search_step(&s->search, shard, part);
    }
    if (s->stage == STAGE_EVENT) {
        done = !begin(shard, part);
        if (!done) {
            json_edit_open(&part->out, "sinks", '[');
        }
        s->stage = STAGE_SINKS;
    } else if (s->stage == STAGE_USER) {
        done = step_user(shard, part);
    } else if (!next_sink(shard, part)) {
        buffer_u8(&part->out, ']');
        done = explain_words_plain(part->question, "user").len == 0;
        s->stage = STAGE_USER;
    }
    if (done) {
        buffer_u8(&part->out, '}');
    }
    return done;
}

static void release(void *state)
{
    explain_user_done(&((struct state *)state)->user);
    explain_search_free(((struct state *)state)->search);
}

static void join(const struct bytes *arrays, size_t count, struct buffer *out)
{
    size_t joined = 0;

    buffer_u8(out, '[');
    for (size_t i = 0; i < count; i++) {
        struct bytes item;
        struct json j;

        json_value_items(&j, arrays[i]);
        while (json_value_item(&j, &item) && joined++ < ITEMS_MAX) {
            json_edit_item(out, item);
        }
    }
    buffer_u8(out, ']');
}

static void first(const struct bytes *arrays, size_t count, struct buffer *out)
{
    size_t i = 0;

    while (i + 1 < count && arrays[i].len <= strlen("[]")) {
        i++;
    }
    join(arrays + i, smaller(count, (size_t)1), out);
}

static const struct {
    const char *name;
    void (*merge)(const struct bytes *arrays, size_t count, struct buffer *out);
} arrays[] = {
    {"nodes", join},
    {"records", first},
    {"handled", join},
    {"sinks", sink_fate_merge},
    {"lost", first},
    {"gone", explain_doubt_merge},
};

static const struct {
    const char *name;
    bool latest; /* rather than the sum */
} numbers[] = {
    {"origin_restarted", false},
    {"total", false},
    {"present", false},
    {"missed", false},
    {"handler_forgotten_ms", true},
};

static void merge(struct bytes question,
                  const struct bytes *parts,
                  size_t count,
                  struct buffer *out)
{
    AUTO_FREE struct bytes *values =
        alloc_array_zero(count + 1, sizeof(*values));

    if (is_search(question)) {
        survey_list_merge(&explain_search_kind, question, parts, count, out);
        return;
    }
    buffer_u8(out, '{');
    for (size_t n = 0; n < sizeof(arrays) / sizeof(arrays[0]); n++) {
        for (size_t i = 0; i < count; i++) {
            values[i] = json_value_find(parts[i], arrays[n].name);
        }
        json_edit_name(out, bytes_text(arrays[n].name));
        arrays[n].merge(values, count, out);
    }
    explain_user_merge(parts, count, out);
    for (size_t n = 0; n < sizeof(numbers) / sizeof(numbers[0]); n++) {
        uint64_t all = 0;

        for (size_t i = 0; i < count; i++) {
            uint64_t one = json_value_number_at(parts[i], numbers[n].name);

            all = numbers[n].latest ? larger(all, one) : all + one;
        }
        json_edit_number(out, numbers[n].name, all);
    }
    buffer_u8(out, '}');
}

const struct survey_topic explain_topic = {
    .name = "explain",
    .state_bytes = sizeof(struct state),
    .step = step,
    .release = release,
    .merge = merge,
};
