/* SPDX-License-Identifier: Apache-2.0 */
/* A shard does not know which channels the others list, so it cannot count its
 * wildcard subscribers for them. But a wildcard sorts right before the channels
 * that it covers. So it is either a row of the same page, or it covers "after"
 * as well, and the parts report those few as "above1" and so on, by the number
 * of their segments. The last step adds them to each channel.
 *
 * The total is "stored", the channels in the fullest log, plus the rows that
 * have only subscribers. Shards may have the same ones, so their number lies
 * between the "most" of one shard and the sum, "unstored". */
#include "src/node/monitor/inspect/channel_list.h"

#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/usage_lookup.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/monitor/inspect/channel_row.h"
#include "src/node/survey/survey_keys.h"

#define TOPIC_STEP_SLOTS 256

static const char *const above_names[CHANNEL_NAME_SEGMENTS_MAX] = {
    "above1", "above2", "above3", "above4", "above5"};

enum phase { BEGIN, STORED, EXACT, WILDCARDS, COLLECTED, ROWS };

/* Of survey_keys.totals. */
enum { STORED_TOTAL, UNSTORED_TOTAL };

struct listing {
    struct shard *shard; /* during a step */
    enum phase phase;
    struct channel_row_filter filter;
    bool retained; /* expired events do not count as stored */
    struct map_scan scan;
    struct survey_list *keys;
    struct survey_keys *all;
    struct buffer names; /* of one step; with ROWS, the page of keys */
    struct buffer item;
    struct json page;
    struct bytes last; /* the key of the last row, in `names` */
};

static void add_key(struct listing *l, struct bytes key)
{
    if (survey_list_wants(l->keys, key)) {
        buffer_clear(&l->item);
        buffer_text(&l->item, "{\"key\":\"");
        buffer_append(&l->item, key);
        buffer_text(&l->item, "\"}");
        survey_list_add(l->keys, buffer_view(&l->item));
    }
}

static void offer(struct listing *l, struct bytes key)
{
    if (l->all->collects) {
        survey_keys_add(l->all, key, 0);
    } else {
        add_key(l, key);
    }
}

static bool is_stored(const struct listing *l, struct bytes key)
{
    const struct shard_lookup *log = &l->shard->options.lookup;
    struct usage_channel usage =
        log->usage->channel(log->context, key, UINT64_MAX);

    return (l->retained ? usage.events : usage.disk_events) > 0;
}

/* A single channel needs no scan, only its name in each API. */
static void find_stored(struct listing *l, const struct channel_name *channel)
{
    const struct shard_options *o = &l->shard->options;

    for (size_t i = 0; i < o->config->api_count; i++) {
        struct channel_name name = *channel;
        struct bytes key;

        if (!channel_name_scope(&name, apis_at(o->config, i)->api.id)) {
            continue;
        }
        key = channel_name_view(&name);
        if (channel_row_selected(&l->filter, key) && is_stored(l, key)) {
            l->all->totals[STORED_TOTAL]++;
            offer(l, key);
        }
    }
}

static bool scan_stored(struct listing *l)
{
    const struct shard_lookup *log = &l->shard->options.lookup;
    struct channel_name one;
    struct bytes rest;
    struct bytes key;
    bool done;

    if (l->shard->options.index != 0) {
        return true;
    }
    if (channel_name_parse(l->filter.pattern, &one) == 0) {
        find_stored(l, &one);
        return true;
    }
    buffer_clear(&l->names);
    done = log->usage->names(log->context, &l->scan, &l->names);
    for (rest = buffer_view(&l->names); bytes_take_blob(&rest, &key);) {
        if (channel_row_selected(&l->filter, key) &&
            (!l->retained || is_stored(l, key))) {
            l->all->totals[STORED_TOTAL]++;
            offer(l, key);
        }
    }
    return done;
}

static void visit_topic(struct map_node *node, void *context)
{
    struct listing *l = context;
    struct channel_name name;
    struct bytes key;

    channel_name_of(node->key, &name);
    key = channel_name_view(&name);
    if (channel_row_selected(&l->filter, key)) {
        l->all->totals[UNSTORED_TOTAL] += name.wildcard || !is_stored(l, key);
        offer(l, key);
    }
}

static bool add_collected(struct listing *l)
{
    struct bytes key;

    for (size_t i = 0; i < TOPIC_STEP_SLOTS; i++) {
        if (!survey_keys_next(l->all, l->keys, &key, NULL)) {
            return true;
        }
        add_key(l, key);
    }
    return false;
}

static bool scan_names(struct listing *l)
{
    const struct subscription_table *t = &l->shard->fanout->subscriptions;

    return l->phase == STORED
               ? scan_stored(l)
               : map_scan_step(&l->scan,
                               l->phase == EXACT ? &t->exact : &t->wildcard,
                               TOPIC_STEP_SLOTS,
                               visit_topic,
                               l);
}

static void begin_rows(struct listing *l, struct buffer *out)
{
    buffer_clear(&l->names);
    buffer_u8(&l->names, '{');
    survey_list_write(l->keys, &l->names);
    buffer_u8(&l->names, '}');
    json_value_items(&l->page,
                     json_value_find(buffer_view(&l->names), "items"));
    buffer_text(out, "{\"items\":[");
}

/* The end of the next wildcard's prefix that covers the key; 0: no more. */
static size_t next_prefix(struct bytes key, size_t end)
{
    while (++end < key.len) {
        if (key.data[end] == '/') {
            return end + 1;
        }
    }
    return 0;
}

static void write_above(const struct listing *l,
                        struct bytes after,
                        struct buffer *out)
{
    const struct map *wildcards = &l->shard->fanout->subscriptions.wildcard;
    size_t end = 0;

    for (size_t i = 0;
         i < CHANNEL_NAME_SEGMENTS_MAX && (end = next_prefix(after, end)) > 0;
         i++) {
        struct map_node *node = map_find(wildcards, bytes_of(after.data, end));

        if (node != NULL) {
            json_edit_number(out,
                             above_names[i],
                             map_entry(node, struct topic, node)->count);
        }
    }
}

static void write_most(uint64_t stored, uint64_t unstored, struct buffer *out)
{
    buffer_text(out, ",\"most\":{");
    json_edit_number(out, "stored", stored);
    json_edit_number(out, "unstored", unstored);
    buffer_text(out, "}}");
}

static struct bytes after_of(struct bytes question)
{
    return json_value_inside(json_value_find(question, "after"));
}

static void end_rows(struct listing *l, struct survey_part *part, bool full)
{
    struct buffer *out = &part->out;

    buffer_u8(out, ']');
    if (full || json_value_find(buffer_view(&l->names), "next").len > 0) {
        json_edit_string(out, "next", l->last);
    }
    write_above(l, after_of(part->question), out);
    json_edit_number(out, "unstored", l->all->totals[UNSTORED_TOTAL]);
    write_most(
        l->all->totals[STORED_TOTAL], l->all->totals[UNSTORED_TOTAL], out);
    survey_keys_put(l->shard, l->all);
    l->all = NULL;
}

static bool add_rows(struct listing *l, struct survey_part *part)
{
    struct bytes item;

    for (size_t cost = 0; cost < CHANNEL_ROW_STEP_COST;) {
        bool more = json_value_item(&l->page, &item);
        struct channel_row row;

        if (!more || part->out.len > SURVEY_LIST_BYTES_MAX) {
            end_rows(l, part, more);
            return true;
        }
        l->last = json_value_inside(json_value_find(item, "key"));
        row = channel_row_find(l->shard, l->last, &cost);
        json_edit_next(&part->out);
        channel_row_write(&row, &part->out);
    }
    return false;
}

static bool step(struct shard *shard, struct survey_part *part)
{
    struct listing *l = part->state;

    l->shard = shard;
    if (l->phase == ROWS) {
        return add_rows(l, part);
    }
    if (l->phase == BEGIN) {
        l->filter = channel_row_filter_of(part->question);
        l->retained = json_value_is(json_value_find(part->question, "events"),
                                    "retained");
        l->keys = survey_list_new(&channel_row_kind, part->question);
        buffer_init(&l->names, 2 * SURVEY_PART_BYTES_MAX);
        buffer_init(&l->item, 2 * SURVEY_PART_BYTES_MAX);
        l->all = survey_keys_take(shard, part);
        l->phase = l->all->scanned ? COLLECTED : STORED;
    }
    if (l->phase == COLLECTED ? add_collected(l) : scan_names(l)) {
        l->scan = (struct map_scan){0};
        if (++l->phase == ROWS) {
            begin_rows(l, &part->out);
        }
    }
    return false;
}

static void release(void *state)
{
    struct listing *l = state;

    survey_list_free(l->keys);
    survey_keys_free(l->all);
    buffer_done(&l->names);
    buffer_done(&l->item);
}

static void merge(struct bytes question,
                  const struct bytes *parts,
                  size_t count,
                  struct buffer *out)
{
    uint64_t stored = 0;
    uint64_t unstored = 0;

    for (size_t i = 0; i < count; i++) {
        struct bytes most = json_value_find(parts[i], "most");

        stored = larger(stored, json_value_number_at(most, "stored"));
        unstored = larger(unstored, json_value_number_at(most, "unstored"));
    }
    survey_list_merge(&channel_row_kind, question, parts, count, out);
    if (!out->overflowed) {
        out->len--; /* the closing brace */
        write_most(stored, unstored, out);
    }
}

const struct survey_topic channel_list_topic = {
    .name = "channels",
    .state_bytes = sizeof(struct listing),
    .step = step,
    .release = release,
    .merge = merge,
};

/* The wildcards that cover the row before, shortest first. */
struct covering {
    size_t count;
    struct bytes prefixes[CHANNEL_NAME_SEGMENTS_MAX];
    uint64_t subscribers[CHANNEL_NAME_SEGMENTS_MAX];
};

static void push(struct covering *c, struct bytes prefix, uint64_t subscribers)
{
    if (c->count < CHANNEL_NAME_SEGMENTS_MAX) {
        c->prefixes[c->count] = prefix;
        c->subscribers[c->count++] = subscribers;
    }
}

static void cover(struct covering *c, struct channel_row *row)
{
    while (c->count > 0 &&
           !bytes_starts_with(row->key, c->prefixes[c->count - 1])) {
        c->count--;
    }
    if (channel_row_is_wildcard(row->key)) {
        push(c, bytes_of(row->key.data, row->key.len - 1), row->subscribers);
        return;
    }
    for (size_t i = 0; i < c->count; i++) {
        row->wildcard_subscribers += c->subscribers[i];
    }
}

/* Returns how many rows it has appended. A row may have lost its last event or
 * subscriber since its name was found. */
static uint64_t show_rows(struct bytes after,
                          struct bytes result,
                          struct buffer *out)
{
    struct covering covering = {0};
    struct channel_row row;
    struct bytes item;
    struct json j;
    uint64_t count = 0;

    for (size_t end = 0; covering.count < CHANNEL_NAME_SEGMENTS_MAX &&
                         (end = next_prefix(after, end)) > 0;) {
        push(&covering,
             bytes_of(after.data, end),
             json_value_number_at(result, above_names[covering.count]));
    }
    json_value_items(&j, json_value_find(result, "items"));
    while (json_value_item(&j, &item)) {
        if (channel_row_read(item, &row) &&
            (row.subscribers > 0 || row.usage.disk_events > 0)) {
            cover(&covering, &row);
            json_edit_item_object(out);
            channel_row_show(&row, out);
            buffer_u8(out, '}');
            count++;
        }
    }
    return count;
}

enum problem channel_list_show(struct client *client,
                               struct bytes question,
                               struct bytes result,
                               struct buffer *out)
{
    enum { NEXT, MOST, UNSTORED, RESPONDED, MISSING, COUNT };
    static const char *const names[] = {
        "next", "most", "unstored", "responded", "missing", NULL};
    struct bytes after = after_of(question);
    struct bytes found[COUNT];
    uint64_t unstored;
    uint64_t total;
    bool exact = true;

    (void)client;
    (void)json_value_pick(result, names, found);
    buffer_text(out, "{\"items\":[");
    total = show_rows(after, result, out);
    buffer_u8(out, ']');
    if (after.len > 0 || found[NEXT].len > 0) {
        unstored = json_value_number_at(found[MOST], "unstored");
        total = larger(total,
                       json_value_number_at(found[MOST], "stored") + unstored);
        exact = unstored == json_value_number(found[UNSTORED]);
    }
    json_edit_value(out, "next", found[NEXT]);
    json_edit_number(out, "total", total);
    json_edit_flag(out, "total_exact", exact);
    json_edit_value(out, "responded", found[RESPONDED]);
    json_edit_value(out, "missing", found[MISSING]);
    buffer_u8(out, '}');
    return PROBLEM_NONE;
}
