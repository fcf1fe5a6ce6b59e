/* SPDX-License-Identifier: Apache-2.0 */
/* One record proves that the event exists, and one unbroken chain that it does
 * not. Anything less holds only if every node has responded. */
#include "src/node/monitor/explain/explain_origin.h"

#include "base/event/event.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/config/apis.h"
#include "src/node/config/source_rules.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static struct bytes node_with(const struct explain_origin *o, const char *code)
{
    return explain_words_find(
        json_value_find(o->result, "nodes"), "code", code);
}

static size_t nodes_with(const struct explain_origin *o, const char *code)
{
    return explain_words_count(
        json_value_find(o->result, "nodes"), "code", code);
}

static bool is_engine(const struct explain_origin *o)
{
    return o->event.named && event_is_engine(o->event.name.sequence);
}

/* Only the list of nodes tells whether an origin is a spare. */
static struct explain_text origin_node(const struct explain_origin *o)
{
    uint64_t node = event_origin_node(o->event.name.origin);
    struct explain_text owner = explain_words_node(node ^ EVENT_SPARE_BIT);
    struct bytes missing = json_value_find(o->result, "missing");

    if (json_value_has(json_value_find(o->result, "responded"), owner.text) ||
        explain_words_count(missing, "node", owner.text) > 0) {
        return owner;
    }
    return explain_words_node(node);
}

static bool origin_responded(const struct explain_origin *o)
{
    return json_value_has(json_value_find(o->result, "responded"),
                          origin_node(o).text);
}

static uint64_t record_number(const struct explain_origin *o)
{
    return event_number(o->event.name.sequence);
}

/* The first sentence about an event that a log has. */
static void set_accepted(struct explain_origin *o,
                         const char *code,
                         enum explain_level level)
{
    struct explain_verdict *v = &o->verdict;
    size_t partition;
    const struct source_rules *source =
        explain_event_source(&o->event, o->config, &partition);

    if (source != NULL) {
        explain_words_set(v,
                          code,
                          level,
                          "The event is record %" PRIu64
                          " in partition %zu of the topic %s.",
                          record_number(o),
                          partition,
                          source->options.topic);
    } else if (is_engine(o)) {
        explain_words_set(
            v, code, level, "The event came from a source that is retired.");
    } else {
        explain_words_set(v,
                          code,
                          level,
                          "Node %s accepted the event at %s.",
                          origin_node(o).text,
                          explain_words_time(o->time_ms).text);
    }
}

/* Whether a node has this code; the verdict then repeats what it says. */
static bool as_a_node_says(struct explain_origin *o,
                           const char *node_code,
                           const char *code)
{
    struct bytes node = node_with(o, node_code);

    if (node.len > 0) {
        set_accepted(o, code, EXPLAIN_INFO);
        explain_words_add_json(&o->verdict, json_value_find(node, "message"));
    }
    return node.len > 0;
}

static void judge_recorded(struct explain_origin *o)
{
    struct explain_verdict *v = &o->verdict;
    size_t held = nodes_with(o, "held") + nodes_with(o, "duplicate");
    size_t waiting = nodes_with(o, "awaiting_copies");
    size_t lacking = nodes_with(o, "lacking") + nodes_with(o, "unknown_origin");

    if (as_a_node_says(o, "erased", "erased")) {
        return;
    }
    if (held > 0) {
        set_accepted(o, "stored", EXPLAIN_GOOD);
        explain_words_add(
            v, " %zu %s it.", held, held == 1 ? "node holds" : "nodes hold");
    } else if (!as_a_node_says(o, "not_retained", "not_retained") &&
               !as_a_node_says(o, "superseded", "superseded") &&
               !as_a_node_says(o, "expired_age", "expired") &&
               !as_a_node_says(o, "expired_window", "expired")) {
        set_accepted(o, "awaiting_copies", EXPLAIN_WAITING);
        explain_words_add(v,
                          " It is on the disk of %zu %s, but nobody gets it "
                          "until it and the events before it have enough "
                          "copies.",
                          waiting,
                          waiting == 1 ? "node" : "nodes");
    }
    if (lacking > 0) {
        explain_words_add(v,
                          " %zu %s not received it so far.",
                          lacking,
                          lacking == 1 ? "node has" : "nodes have");
    }
    if (json_value_true(json_value_find(o->facts, "idempotent"))) {
        explain_words_add(v,
                          " It has an idempotency key, so a publish that "
                          "repeated the key was not delivered again.");
    }
}

static void judge_handled(struct explain_origin *o)
{
    struct bytes code = json_value_find(o->facts, "code");
    struct bytes node = explain_words_plain(o->facts, "node");

    explain_words_set(&o->verdict,
                      json_value_is(code, "dropped")    ? "dropped"
                      : json_value_is(code, "rejected") ? "rejected"
                                                        : "handler_failed",
                      EXPLAIN_BAD,
                      "The event reached node %.*s at %s, but was never "
                      "stored.",
                      (int)node.len,
                      (const char *)node.data,
                      explain_words_time(o->time_ms).text);
    explain_words_add_json(&o->verdict, json_value_find(o->facts, "message"));
}

static void set_foreign(struct explain_origin *o)
{
    explain_words_set(&o->verdict,
                      "foreign",
                      EXPLAIN_BAD,
                      "This cluster did not issue the identifier. It is "
                      "mistyped, of another cluster, or not an event's.");
}

static void judge_random(struct explain_origin *o)
{
    uint64_t forgotten_ms =
        json_value_number_at(o->result, "handler_forgotten_ms");

    explain_words_set(
        &o->verdict,
        "random_identifier",
        EXPLAIN_UNKNOWN,
        "No stored event has this identifier, which is a random UUID. weir "
        "uses those for events that failed or that a handler dropped, for the "
        "IDs that a handler sees, and for connections. No node remembers that "
        "a handler dropped or rejected it, but a restart clears those "
        "records.");
    if (forgotten_ms > 0) {
        explain_words_add(&o->verdict,
                          " Records up to %s have been overwritten.",
                          explain_words_time(forgotten_ms).text);
    }
}

static void set_never_stored(struct explain_origin *o)
{
    explain_words_set(
        &o->verdict,
        "never_stored",
        EXPLAIN_BAD,
        "%s",
        is_engine(o)
            ? "The partition was read past this record without an event. The "
              "engine does not have the record, or weir skipped it as "
              "source.bad_record."
            : "The cluster has stored no event with this identifier. If a "
              "publisher got it, its node lost the event in a crash or a "
              "restore before it was copied.");
}

/* No node has come as far as the event. */
static void judge_ahead(struct explain_origin *o)
{
    struct explain_verdict *v = &o->verdict;

    if (!is_engine(o) && origin_responded(o) && nodes_with(o, "lacking") > 0) {
        set_never_stored(o);
    } else if (o->incomplete) {
        explain_words_set(v,
                          "unknown",
                          EXPLAIN_UNKNOWN,
                          "No node that responded has the event.");
    } else if (nodes_with(o, "lacking") == 0) {
        set_foreign(o);
    } else if (is_engine(o)) {
        explain_words_set(v,
                          "not_read",
                          EXPLAIN_WAITING,
                          "No node has read this record from the engine so "
                          "far.");
    } else {
        explain_words_set(v,
                          "unknown",
                          EXPLAIN_UNKNOWN,
                          "No node has the event, and node %s, which the "
                          "identifier names, has left the cluster.",
                          origin_node(o).text);
    }
}

static void judge_unrecorded(struct explain_origin *o)
{
    struct explain_verdict *v = &o->verdict;
    struct bytes gone = node_with(o, "evicted");

    gone = gone.len > 0 ? gone : node_with(o, "trimmed");
    if (nodes_with(o, "never_stored") > 0) {
        set_never_stored(o);
    } else if (nodes_with(o, "damaged") > 0) {
        explain_words_set(v,
                          "damaged",
                          EXPLAIN_BAD,
                          "A log is damaged where the event would be, and no "
                          "node that responded has a readable copy.");
    } else if (nodes_with(o, "unreadable") > 0) {
        explain_words_set(v,
                          "unknown",
                          EXPLAIN_UNKNOWN,
                          "A node cannot read its log, and no other that "
                          "responded has the event.");
    } else if (gone.len > 0) {
        explain_words_set(v,
                          "left_log",
                          EXPLAIN_UNKNOWN,
                          "If the event existed, it has left the logs, so its "
                          "channel and who got it are no longer known.");
        explain_words_add_json(v, json_value_find(gone, "message"));
    } else {
        judge_ahead(o);
    }
}

void explain_origin_judge(struct explain_origin *o)
{
    o->incomplete = explain_words_first(o->result, "missing").len > 0;
    o->facts =
        explain_words_first(o->result, o->event.named ? "records" : "handled");
    if (!explain_event_channel(o->facts, &o->channel)) {
        o->channel.len = 0;
    }
    o->recorded = o->event.named && o->channel.len > 0;
    o->time_ms = o->event.named && !is_engine(o)
                     ? event_sequence_ms(o->event.name.sequence)
                     : json_value_number_at(o->facts, "time_ms");
    if (o->recorded) {
        judge_recorded(o);
    } else if (o->event.named) {
        judge_unrecorded(o);
    } else if (o->facts.len > 0) {
        judge_handled(o);
    } else if (o->event.identifier[6] >> 4 == 4) {
        judge_random(o);
    } else {
        set_foreign(o);
    }
    if (o->incomplete && o->verdict.level == EXPLAIN_UNKNOWN) {
        explain_words_add(&o->verdict,
                          " A node that did not respond may know more.");
    }
}

static void write_source(const struct explain_origin *o, struct buffer *out)
{
    size_t partition;
    const struct source_rules *source =
        explain_event_source(&o->event, o->config, &partition);
    const char *dot;

    if (source == NULL) {
        return;
    }
    dot = strchr(source->name_space, '.');
    json_edit_open(out, "source", '{');
    json_edit_text(
        out, "namespace", dot != NULL ? dot + 1 : source->name_space);
    json_edit_text(out, "engine", source->options.engine);
    json_edit_text(out, "topic", source->options.topic);
    json_edit_number(out, "partition", partition);
    buffer_printf(out, ",\"record\":\"%" PRIu64 "\"}", record_number(o));
}

static void write_facts(const struct explain_origin *o, struct buffer *out)
{
    struct bytes api = channel_name_api(channel_name_namespace(&o->channel));
    struct channel_name room;

    json_edit_string(out, "api", api.len > 0 ? api : bytes_text("default"));
    json_edit_string(
        out,
        "channel",
        channel_name_view(channel_name_unscoped(&o->channel, &room)));
    json_edit_number(out, "bytes", json_value_number_at(o->facts, "bytes"));
    json_edit_value(out, "idempotent", json_value_find(o->facts, "idempotent"));
    json_edit_value(out, "node", json_value_find(o->facts, "node"));
}

static void write_event(const struct explain_origin *o, struct buffer *out)
{
    bool issued = strcmp(o->verdict.code, "foreign") != 0 &&
                  strcmp(o->verdict.code, "never_stored") != 0;

    json_edit_open(out, "event", '{');
    explain_words_write(&o->verdict, out);
    if (o->channel.len > 0) {
        write_facts(o, out);
    }
    if (issued && o->time_ms > 0) {
        json_edit_number(out, "time_ms", o->time_ms);
    }
    if (issued && o->event.named && !is_engine(o)) {
        json_edit_text(out, "node", origin_node(o).text);
        json_edit_number(
            out, "copies", event_origin_copies(o->event.name.origin));
    }
    write_source(o, out);
    buffer_u8(out, '}');
}

/* Why no node has a record of what the handler did. */
static const char *handler_doubt(const struct explain_origin *o)
{
    uint64_t forgotten_ms =
        json_value_number_at(o->result, "handler_forgotten_ms");

    if (is_engine(o) ? o->incomplete : !origin_responded(o)) {
        return "The node that would know has not responded.";
    }
    if (json_value_number_at(o->result, "origin_restarted") > 0) {
        return "A restart has cleared the node's records since.";
    }
    if (forgotten_ms > 0 &&
        forgotten_ms + EXPLAIN_ORIGIN_CLOCKS_MS >= o->time_ms) {
        return "The node's records of that time have been overwritten.";
    }
    return is_engine(o) ? "Records that others write to the engine pass no "
                          "handler."
                        : "The event may be older than the handler or may "
                          "have bypassed it, or its publish still waits.";
}

static void judge_handler(const struct explain_origin *o,
                          struct explain_verdict *v)
{
    const struct namespace_rules *rules =
        o->recorded
            ? apis_namespace(o->config, channel_name_namespace(&o->channel))
            : NULL;

    if (rules != NULL && !handler_has(rules->handler, HANDLER_PUBLISH)) {
        explain_words_set(
            v, "none", EXPLAIN_INFO, "The namespace has no onPublish handler.");
        return;
    }
    explain_words_set(
        v,
        "unknown",
        EXPLAIN_UNKNOWN,
        "No available record shows that a handler saw the event.");
    if (o->recorded) {
        explain_words_add(v, " %s", handler_doubt(o));
    }
}

void explain_origin_write(const struct explain_origin *o, struct buffer *out)
{
    static const char *const internal[] = {"channel", "bytes", NULL};
    struct bytes handled = explain_words_first(o->result, "handled");
    struct explain_verdict v;

    write_event(o, out);
    json_edit_value(out, "nodes", json_value_find(o->result, "nodes"));
    json_edit_open(out, "handler", '{');
    if (handled.len > 0) {
        json_edit_others(out, handled, internal);
    } else {
        judge_handler(o, &v);
        explain_words_write(&v, out);
    }
    buffer_u8(out, '}');
}
