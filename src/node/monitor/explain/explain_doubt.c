/* SPDX-License-Identifier: Apache-2.0 */
/* A node can have sent only what its log had, so a restart matters only if the
 * log had the event before it. */
#include "src/node/monitor/explain/explain_doubt.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/client_record.h"
#include "src/node/client/shard_state.h"

#include <string.h>

#define STATUS_BYTES_MAX ((size_t)2 << 20)

/* As many as a table of members can have. */
#define GONE_MAX 2048

static bool is_true(struct bytes object, const char *name)
{
    return json_value_true(json_value_find(object, name));
}

/* Whether the event certainly came after `ms` on this node's clock. The log is
 * asked too, because an engine's event has its producer's time. */
static bool came_after(const struct explain_subject *s, uint64_t ms)
{
    const struct shard_lookup *lookup = &s->shard->options.lookup;
    uint64_t place = s->location->place;

    return ms + EXPLAIN_ORIGIN_CLOCKS_MS < s->time_ms &&
           (place == 0 || place > lookup->taken_before(lookup->context, ms));
}

static void write_member(const struct explain_subject *s,
                         struct bytes member,
                         struct buffer *out)
{
    struct bytes state = json_value_find(member, "state");
    uint64_t now_ms = s->shard->now.wall_ms;
    uint64_t age_ms = smaller(json_value_number_at(member, "since_ms"), now_ms);
    bool linked = json_value_is(json_value_find(member, "link"), "open");

    if (json_value_is(state, "alive") || json_value_is(state, "suspect")) {
        return;
    }
    json_edit_item_object(out);
    json_edit_value(out, "node", json_value_find(member, "node"));
    json_edit_flag(out, "linked", linked);
    json_edit_flag(out, "before", !linked && came_after(s, now_ms - age_ms));
    buffer_u8(out, '}');
}

static void write_gone(const struct explain_subject *s, struct buffer *out)
{
    const struct shard_cluster *cluster = &s->shard->options.cluster;
    CLEANUP(buffer_done) struct buffer status;
    struct bytes member;
    struct json j;

    buffer_init(&status, STATUS_BYTES_MAX);
    cluster->show(cluster->context, SHARD_CLUSTER_JSON, &status);
    json_value_items(&j, json_value_find(buffer_view(&status), "members"));
    json_edit_open(out, "gone", '[');
    while (json_value_item(&j, &member)) {
        write_member(s, member, out);
    }
    buffer_u8(out, ']');
}

void explain_doubt_write(const struct explain_subject *subject,
                         struct bytes user,
                         struct buffer *out)
{
    const struct shard *shard = subject->shard;
    uint64_t forgotten_ms = client_record_user_forgotten_ms(shard, user);
    bool restarted = explain_event_inherited(subject->event, &shard->options);

    if (restarted || (forgotten_ms > 0 && !came_after(subject, forgotten_ms))) {
        json_edit_open(out, "lost", '[');
        buffer_u8(out, '{');
        json_edit_hex(out, "node", shard->options.node);
        json_edit_flag(out, "restarted", restarted);
        buffer_text(out, "}]");
    }
    if (shard->options.index == 0 && shard->options.clustered) {
        write_gone(subject, out);
    }
}

/* A node that started later has known of it for less time, so any one "before"
 * counts. A link carries events even to a node that gossip takes for dead. */
static int precedence_of(struct bytes item)
{
    return is_true(item, "linked") ? 2 : is_true(item, "before") ? 1 : 0;
}

void explain_doubt_merge(const struct bytes *arrays,
                         size_t count,
                         struct buffer *out)
{
    AUTO_FREE struct bytes *nodes = alloc_array(GONE_MAX, sizeof(*nodes));
    AUTO_FREE struct bytes *items = alloc_array(GONE_MAX, sizeof(*items));
    size_t kept = 0;

    for (size_t i = 0; i < count; i++) {
        struct bytes item;
        struct json j;

        json_value_items(&j, arrays[i]);
        while (kept < GONE_MAX && json_value_item(&j, &item)) {
            size_t at = 0;

            nodes[kept] = explain_words_plain(item, "node");
            while (!bytes_equal(nodes[at], nodes[kept])) {
                at++;
            }
            if (at == kept) {
                items[kept++] = item;
            } else if (precedence_of(item) > precedence_of(items[at])) {
                items[at] = item;
            }
        }
    }
    buffer_u8(out, '[');
    for (size_t i = 0; i < kept; i++) {
        json_edit_item(out, items[i]);
    }
    buffer_u8(out, ']');
}

static enum explain_doubt say(struct explain_verdict *v,
                              enum explain_doubt doubt,
                              struct bytes item,
                              const char *what)
{
    struct bytes node = explain_words_plain(item, "node");

    explain_words_add(
        v, " Node %.*s %s", (int)node.len, (const char *)node.data, what);
    return doubt;
}

/* An unreachable node may still run. It then has only the events that it
 * accepts itself or reads from an engine. */
static enum explain_doubt doubt_of_missing(const struct explain_origin *o,
                                           struct bytes missing)
{
    AUTO_FREE char *node = json_value_string(json_value_find(missing, "node"));
    struct bytes reason = json_value_find(missing, "reason");
    struct vector_entry name = o->event.name;

    if (node == NULL ||
        !is_true(explain_words_find(
                     json_value_find(o->result, "gone"), "node", node),
                 "before") ||
        event_same_node(strtoull(node, NULL, 16), name.origin)) {
        return EXPLAIN_DOUBT_SENT;
    }
    if (json_value_is(reason, "left")) {
        return EXPLAIN_DOUBT_NONE;
    }
    return json_value_is(reason, "dead") && !event_is_engine(name.sequence)
               ? EXPLAIN_DOUBT_CONNECTED
               : EXPLAIN_DOUBT_SENT;
}

/* The first missing node that causes this doubt, or empty. */
static struct bytes missing_with(const struct explain_origin *o,
                                 enum explain_doubt doubt)
{
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(o->result, "missing"));
    while (json_value_item(&j, &item)) {
        if (doubt_of_missing(o, item) == doubt) {
            return item;
        }
    }
    return bytes_of(NULL, 0);
}

/* A survey neither asks a forgotten member nor reports it as missing. Those
 * that it does report have been judged before this is called. */
static struct bytes forgotten_since(const struct explain_origin *o)
{
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(o->result, "gone"));
    while (json_value_item(&j, &item)) {
        AUTO_FREE char *node = json_value_string(json_value_find(item, "node"));

        if (node != NULL && !is_true(item, "before") &&
            !json_value_has(json_value_find(o->result, "responded"), node)) {
            return item;
        }
    }
    return bytes_of(NULL, 0);
}

enum explain_doubt explain_doubt_judge(const struct explain_origin *o,
                                       struct explain_verdict *v)
{
    struct bytes item = missing_with(o, EXPLAIN_DOUBT_SENT);

    if (item.len > 0) {
        return say(v,
                   EXPLAIN_DOUBT_SENT,
                   item,
                   json_value_is(json_value_find(item, "reason"), "left")
                       ? "may have sent it before it shut down."
                       : "may have sent it, and does not respond.");
    }
    item = explain_words_first(o->result, "lost");
    if (item.len > 0) {
        return say(v,
                   EXPLAIN_DOUBT_SENT,
                   item,
                   is_true(item, "restarted")
                       ? "may have sent it before a restart cleared its "
                         "records."
                       : "may have sent it, but no longer has all records of "
                         "this user.");
    }
    item = forgotten_since(o);
    if (item.len > 0) {
        return say(v,
                   EXPLAIN_DOUBT_SENT,
                   item,
                   "may have sent it before it was removed from the cluster.");
    }
    item = missing_with(o, EXPLAIN_DOUBT_CONNECTED);
    return item.len == 0 ? EXPLAIN_DOUBT_NONE
                         : say(v,
                               EXPLAIN_DOUBT_CONNECTED,
                               item,
                               "has been unreachable since before the event, "
                               "so its clients did not get it.");
}
