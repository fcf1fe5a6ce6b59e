/* SPDX-License-Identifier: Apache-2.0 */
/* A part of the first survey, with rates in tenths of one per second:
 *
 *     {"rates": [["/chat/a", EVENTS, BYTES], ...], "total": 3,
 *      "window_ms": 10000, "sampled": false}
 *
 * Every node has every event, so a merge takes the highest rate. */
#include "src/node/monitor/inspect/channel_rate.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/usage_lookup.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/monitor/inspect/channel_row.h"

#include <inttypes.h>
#include <stdlib.h>

/* Large events make the sample smaller. */
#define SAMPLE_COST_MAX ((size_t)32 << 20)

#define RANK_STEP_SLOTS 512
#define WINDOW_MS_MIN 100

struct rate {
    struct bytes key;
    uint64_t events;
    uint64_t bytes;
};

/* The busiest channels, in that order. It borrows their keys. */
struct ranking {
    struct rate rates[CHANNEL_RATE_LIMIT_MAX + 1];
    size_t count;
    size_t limit;
    uint64_t total;
    uint64_t window_ms;
    bool sampled;
};

static void ranking_init(struct ranking *r, struct bytes question)
{
    uint64_t limit = json_value_number_at(question, "limit");

    *r = (struct ranking){.limit = limit > 0
                                       ? smaller(limit, CHANNEL_RATE_LIMIT_MAX)
                                       : CHANNEL_RATE_LIMIT_MAX,
                          .window_ms = CHANNEL_RATE_WINDOW_MS};
}

static bool is_busier(const struct rate *a, const struct rate *b)
{
    return a->events != b->events ? a->events > b->events
                                  : bytes_compare(a->key, b->key) < 0;
}

static void rank(struct ranking *r, struct rate rate)
{
    size_t at = 0;

    while (at < r->count && !bytes_equal(r->rates[at].key, rate.key)) {
        at++;
    }
    if (at < r->count && r->rates[at].events >= rate.events) {
        return;
    }
    r->count = smaller(r->count + (at == r->count), r->limit);
    for (; at > 0 && is_busier(&rate, &r->rates[at - 1]); at--) {
        r->rates[at] = r->rates[at - 1];
    }
    r->rates[at] = rate;
}

static void write_summary(const struct ranking *r, struct buffer *out)
{
    json_edit_number(out, "total", larger(r->total, r->count));
    json_edit_number(out, "window_ms", r->window_ms);
    json_edit_flag(out, "sampled", r->sampled);
}

static void write_ranking(const struct ranking *r, struct buffer *out)
{
    buffer_text(out, "{\"rates\":[");
    for (size_t i = 0; i < r->count; i++) {
        const struct rate *rate = &r->rates[i];

        json_edit_next(out);
        buffer_printf(out,
                      "[\"%.*s\",%" PRIu64 ",%" PRIu64 "]",
                      (int)rate->key.len,
                      (const char *)rate->key.data,
                      rate->events,
                      rate->bytes);
    }
    buffer_u8(out, ']');
    write_summary(r, out);
    buffer_u8(out, '}');
}

static void add_part(struct ranking *r, struct bytes part)
{
    uint64_t window_ms = json_value_number_at(part, "window_ms");
    struct bytes item;
    struct json all;

    r->total = larger(r->total, json_value_number_at(part, "total"));
    r->window_ms =
        window_ms > 0 ? smaller(r->window_ms, window_ms) : r->window_ms;
    r->sampled |= json_value_true(json_value_find(part, "sampled"));
    json_value_items(&all, json_value_find(part, "rates"));
    while (json_value_item(&all, &item)) {
        struct bytes v[3];
        struct json j;

        if (json_value_open(&j, item, JSON_ARRAY_BEGIN) &&
            json_value_item(&j, &v[0]) && json_value_item(&j, &v[1]) &&
            json_value_item(&j, &v[2]) &&
            channel_row_is_key(json_value_inside(v[0]))) {
            rank(r,
                 (struct rate){json_value_inside(v[0]),
                               json_value_number(v[1]),
                               json_value_number(v[2])});
        }
    }
}

/* What the sample has of one channel. */
struct seen {
    struct map_node node;
    uint64_t events;
    uint64_t bytes;
};

struct sample {
    const struct shard_lookup *log; /* NULL: before the first step */
    struct channel_row_filter filter;
    struct usage_period period;
    uint64_t places; /* in the period */
    uint64_t stride;
    uint64_t offset;
    uint64_t read;
    size_t cost;
    struct map seen;
    struct map_scan scan;
    struct ranking ranking;
};

static uint64_t common_divisor(uint64_t a, uint64_t b)
{
    while (b != 0) {
        uint64_t rest = a % b;

        a = b;
        b = rest;
    }
    return a;
}

/* A stride that has no factor in common with the number of places visits each
 * once. At the golden ratio, its first visits are spread evenly. */
static void begin_sample(struct sample *s,
                         const struct shard *shard,
                         struct bytes question)
{
    uint64_t now_ms = shard->now.wall_ms;

    s->log = &shard->options.lookup;
    s->filter = channel_row_filter_of(question);
    s->period = s->log->usage->period(
        s->log->context, now_ms - smaller(now_ms, CHANNEL_RATE_WINDOW_MS));
    s->places = s->period.last - smaller(s->period.after, s->period.last);
    s->stride = s->places * 618034 / 1000000 + 1;
    while (s->places > 0 && common_divisor(s->stride, s->places) != 1) {
        s->stride++;
    }
    map_init(&s->seen, shard->options.seed);
    ranking_init(&s->ranking, question);
    s->ranking.window_ms =
        larger(now_ms - smaller(now_ms, s->period.from_ms), WINDOW_MS_MIN);
}

static bool wants_more(const struct sample *s)
{
    return s->read < smaller(s->places, CHANNEL_RATE_SAMPLES_MAX) &&
           s->cost < SAMPLE_COST_MAX;
}

static void read_one(struct sample *s)
{
    struct usage_event event = {0};
    bool found = s->log->usage->event(
        s->log->context, s->period.after + 1 + s->offset, &event);
    struct bytes key = channel_name_view(&event.channel);

    s->read++;
    s->offset = (s->offset + s->stride) % s->places;
    s->cost += channel_row_read_cost(event.content_len);
    if (found && channel_row_selected(&s->filter, key)) {
        struct seen *seen = (void *)map_find(&s->seen, key);

        if (seen == NULL) {
            seen = map_add(&s->seen, sizeof(*seen), key);
        }
        seen->events++;
        seen->bytes += event.content_len;
    }
}

static void rank_seen(struct map_node *node, void *context)
{
    struct sample *s = context;
    const struct seen *seen = map_entry(node, struct seen, node);
    uint64_t ms = s->ranking.window_ms;
    uint64_t events = seen->events;
    uint64_t bytes = seen->bytes;

    if (s->ranking.sampled) {
        events = larger(
            events,
            s->log->usage->channel(s->log->context, node->key, s->period.after)
                .recent);
        bytes = bytes * events / seen->events;
    }
    rank(&s->ranking,
         (struct rate){node->key, events * 10000 / ms, bytes * 10000 / ms});
}

static bool step_sample(struct shard *shard, struct survey_part *part)
{
    struct sample *s = part->state;

    if (s->log == NULL) {
        begin_sample(s, shard, part->question);
        return false;
    }
    if (wants_more(s)) {
        size_t end = s->cost + CHANNEL_ROW_STEP_COST;

        while (wants_more(s) && s->cost < end) {
            read_one(s);
        }
        return false;
    }
    s->ranking.sampled = s->read < s->places;
    s->ranking.total = s->seen.count;
    if (!map_scan_step(&s->scan, &s->seen, RANK_STEP_SLOTS, rank_seen, s)) {
        return false;
    }
    write_ranking(&s->ranking, &part->out);
    return true;
}

static void release_sample(void *state)
{
    struct sample *s = state;

    map_delete_all(&s->seen);
}

static void merge_rankings(struct bytes question,
                           const struct bytes *parts,
                           size_t count,
                           struct buffer *out)
{
    struct ranking r;

    ranking_init(&r, question);
    for (size_t i = 0; i < count; i++) {
        add_part(&r, parts[i]);
    }
    write_ranking(&r, out);
}

const struct survey_topic channel_rate_topic = {
    .name = "channel_rates",
    .per_node = true,
    .state_bytes = sizeof(struct sample),
    .step = step_sample,
    .release = release_sample,
    .merge = merge_rankings,
};

struct rows {
    struct ranking ranking;
    size_t done;
};

static uint64_t count_wildcards(const struct shard *shard, struct bytes key)
{
    const struct map *wildcards = &shard->fanout->subscriptions.wildcard;
    uint64_t count = 0;

    for (size_t i = 1; i < key.len; i++) {
        struct map_node *node =
            key.data[i] == '/' ? map_find(wildcards, bytes_of(key.data, i + 1))
                               : NULL;

        count += node != NULL ? map_entry(node, struct topic, node)->count : 0;
    }
    return count;
}

static bool step_rows(struct shard *shard, struct survey_part *part)
{
    struct rows *r = part->state;

    if (part->out.len == 0) {
        ranking_init(&r->ranking, part->question);
        add_part(&r->ranking, part->question);
        buffer_text(&part->out, "{\"items\":[");
    }
    for (size_t cost = 0; r->done < r->ranking.count; r->done++) {
        struct channel_row row;

        if (cost >= CHANNEL_ROW_STEP_COST) {
            return false;
        }
        row = channel_row_find(shard, r->ranking.rates[r->done].key, &cost);
        row.wildcard_subscribers = count_wildcards(shard, row.key);
        json_edit_next(&part->out);
        channel_row_write(&row, &part->out);
    }
    buffer_text(&part->out, "]}");
    return true;
}

static void merge_rows(struct bytes question,
                       const struct bytes *parts,
                       size_t count,
                       struct buffer *out)
{
    survey_list_merge(&channel_row_kind, question, parts, count, out);
}

const struct survey_topic channel_rate_rows_topic = {
    .name = "channel_rows",
    .state_bytes = sizeof(struct rows),
    .step = step_rows,
    .merge = merge_rows,
};

static void show_rate(const struct rate *rate,
                      struct bytes items,
                      struct buffer *out)
{
    struct channel_row row = {.key = rate->key};
    struct channel_row found;
    struct bytes item;
    struct json j;

    json_value_items(&j, items);
    while (json_value_item(&j, &item)) {
        if (channel_row_read(item, &found) && bytes_equal(found.key, row.key)) {
            row = found;
            break;
        }
    }
    json_edit_item_object(out);
    channel_row_show(&row, out);
    buffer_printf(out,
                  ",\"events_per_second\":%" PRIu64 ".%u"
                  ",\"bytes_per_second\":%" PRIu64 ".%u}",
                  rate->events / 10,
                  (unsigned)(rate->events % 10),
                  rate->bytes / 10,
                  (unsigned)(rate->bytes % 10));
}

static enum problem show(struct client *client,
                         struct bytes rates,
                         struct bytes rows,
                         struct buffer *out)
{
    struct bytes items = json_value_find(rows, "items");
    struct ranking r;

    (void)client;
    ranking_init(&r, rates);
    add_part(&r, rates);
    buffer_text(out, "{\"items\":[");
    for (size_t i = 0; i < r.count; i++) {
        show_rate(&r.rates[i], items, out);
    }
    buffer_u8(out, ']');
    write_summary(&r, out);
    json_edit_flag(out, "total_exact", !r.sampled);
    json_edit_value(out, "responded", json_value_find(rows, "responded"));
    json_edit_value(out, "missing", json_value_find(rows, "missing"));
    buffer_u8(out, '}');
    return PROBLEM_NONE;
}

enum problem channel_rate_found(struct client *client,
                                struct bytes question,
                                struct bytes result,
                                struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer rates;
    struct ranking r;

    buffer_init(&rates, SURVEY_PART_BYTES_MAX);
    ranking_init(&r, question);
    add_part(&r, result);
    if (r.count == 0) {
        return show(client, result, result, out);
    }
    write_ranking(&r, &rates);
    return survey_ask(
        client, &channel_rate_rows_topic, buffer_view(&rates), show);
}
