/* SPDX-License-Identifier: Apache-2.0 */
/* A node words its own verdicts, so that a node of another release can show
 * them without knowing their codes. */
#include "src/node/monitor/explain/explain_node.h"

#include "proto/json/json_edit.h"
#include "src/node/client/shard_state.h"
#include "src/node/handler/handler_state.h"
#include "src/node/monitor/explain/explain_words.h"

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
        "The event had expired, and the log dropped it when it was full."},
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

void explain_node_log(const struct shard *shard,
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
    json_edit_text(out, "node", explain_words_node(shard->options.node).text);
    explain_words_write(&v, out);
    buffer_text(out, "}]");
    if (location->place == 0) {
        return;
    }
    write_record(location, out);
    if (explain_event_inherited(event, &shard->options)) {
        json_edit_number(out,
                         "origin_restarted",
                         event_is_engine(event->name.sequence) ||
                             event_origin_node(event->name.origin) ==
                                 shard->options.node);
    }
}

void explain_node_handler(const struct shard *shard,
                          const struct explain_event *event,
                          struct buffer *out)
{
    const struct handlers *all = shard->handlers;
    const struct handler_outcome *r =
        handler_outcome_find(all, event->identifier);
    const struct verdict_row *row;
    struct explain_verdict v;

    if (!event->named || event_is_engine(event->name.sequence) ||
        event_origin_node(event->name.origin) == shard->options.node) {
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
    json_edit_text(out, "node", explain_words_node(shard->options.node).text);
    json_edit_number(out, "time_ms", r->time_ms);
    json_edit_number(out, "bytes", r->bytes);
    if (r->channel != NULL) {
        json_edit_text(out, "channel", r->channel);
    }
    buffer_text(out, "}]");
}
