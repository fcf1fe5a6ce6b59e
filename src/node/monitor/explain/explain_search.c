/* SPDX-License-Identifier: Apache-2.0 */
/* A log is only nearly in the order of time. Each node has its own events in
 * that order, though, and all nodes search. So a search of one pattern can stop
 * soon after the end of the range or of the page. */
#include "src/node/monitor/explain/explain_search.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/usage_lookup.h"
#include "src/node/delivery/eligibility.h"
#include "src/node/monitor/explain/explain_origin.h"
#include "src/node/monitor/explain/explain_user.h"
#include "src/node/monitor/inspect/channel_row.h"
#include "src/node/monitor/inspect/connection_walk.h"
#include "src/node/replay/replay_find.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define PATTERNS_MAX CONNECTION_RECORD_SUBSCRIPTIONS_MAX
#define TIME_DIGITS 12
#define TIME_MS_MAX ((UINT64_C(1) << 4 * TIME_DIGITS) - 1)

/* A search stops after this many records in a row that are too late. */
#define LATE_MAX 256

/* In the units of channel_row_read_cost(). The patterns share the first, and a
 * page ends early when one has used its share. At the second, a search that has
 * not reached the start of its page fails. */
#define PAGE_COST ((size_t)32 << 20)
#define COST_MAX (8 * PAGE_COST)

struct explain_search {
    struct shard *shard;
    struct survey_list *list;
    struct buffer item;
    struct bytes api;
    struct bytes after;
    uint64_t since_ms;
    uint64_t until_ms;
    char *user; /* NULL: the patterns are complete */
    struct connection_walk walk;
    struct channel_name patterns[PATTERNS_MAX];
    size_t count;
    uint64_t omitted;
    uint64_t trimmed;
    size_t cost;

    /* The pattern that is being searched. */
    size_t current;
    uint64_t place; /* the next to read; 0: its search has not begun */
    size_t cost_end;
    unsigned late;
};

const struct survey_list_kind explain_search_kind = {.key = "order"};

static void add_pattern(struct explain_search *s, struct bytes text)
{
    struct channel_name name;

    channel_name_of(text, &name);
    if (!channel_row_selected(&(struct channel_row_filter){.api = s->api},
                              channel_name_view(&name))) {
        return;
    }
    for (size_t i = 0; i < s->count; i++) {
        if (channel_name_covers(channel_name_view(&s->patterns[i]),
                                channel_name_view(&name))) {
            return;
        }
    }
    if (s->count < PATTERNS_MAX) {
        s->patterns[s->count++] = name;
    } else {
        s->omitted++;
    }
}

static void visit(void *context, const struct connection_item *item)
{
    struct explain_search *s = context;
    const struct client_record *r = item->record;

    s->omitted += item->omitted;
    for (size_t i = 0; i < item->count; i++) {
        add_pattern(s, item->subscriptions[i].pattern);
    }
    if (r->channel.len > 0 && strcmp(r->operation, "subscribe") == 0) {
        add_pattern(s, r->channel);
    }
}

static struct explain_search *search_new(struct shard *shard,
                                         struct bytes question)
{
    const struct config_snapshot *config = shard->options.config;
    struct explain_search *s = alloc_zero(sizeof(*s));
    struct bytes until = json_value_find(question, "until_ms");
    struct channel_name channel;

    s->shard = shard;
    s->list = survey_list_new(&explain_search_kind, question);
    buffer_init(&s->item, SURVEY_LIST_BYTES_MAX);
    s->api = explain_words_plain(question, "api");
    s->after = explain_words_plain(question, "after");
    s->since_ms =
        smaller(json_value_number_at(question, "since_ms"), TIME_MS_MAX);
    s->until_ms = until.len > 0 ? smaller(json_value_number(until), TIME_MS_MAX)
                                : TIME_MS_MAX;
    if (channel_name_parse_pattern(explain_words_plain(question, "channel"),
                                   &channel) != 0) {
        s->user = json_value_string(json_value_find(question, "user"));
        return s;
    }
    for (size_t i = 0; shard->options.index == 0 && i < config->api_count;
         i++) {
        struct channel_name name = channel;

        if (channel_name_scope(&name, apis_at(config, i)->api.id)) {
            add_pattern(s, channel_name_view(&name));
        }
    }
    return s;
}

/* False: the log cannot be read. */
static bool begin_pattern(struct explain_search *s)
{
    const struct shard_options *o = &s->shard->options;
    const struct channel_name *pattern = &s->patterns[s->current];
    struct vector gone;

    o->lookup.low_water(o->lookup.context, channel_name_prefix(pattern), &gone);
    vector_remove_partitions(&gone);
    for (size_t i = 0; i < gone.count; i++) {
        if (event_sequence_ms(gone.entries[i].sequence) > s->since_ms) {
            s->trimmed++;
            break;
        }
    }
    s->place = replay_find_since(o, pattern, s->since_ms);
    s->cost_end = s->cost + PAGE_COST / s->count;
    s->late = 0;
    return s->place > 0;
}

static struct bytes order_of(uint64_t ms,
                             struct vector_entry name,
                             char room[EXPLAIN_SEARCH_ORDER_LEN + 1])
{
    (void)snprintf(room,
                   EXPLAIN_SEARCH_ORDER_LEN + 1,
                   "%012" PRIx64 "%016" PRIx64 "%016" PRIx64,
                   smaller(ms, TIME_MS_MAX),
                   name.sequence,
                   name.origin);
    return bytes_of(room, EXPLAIN_SEARCH_ORDER_LEN);
}

uint64_t explain_search_time(struct bytes order)
{
    uint64_t ms = 0;

    if (order.len == EXPLAIN_SEARCH_ORDER_LEN) {
        (void)text_hex_u64(bytes_of(order.data, TIME_DIGITS), &ms);
    }
    return ms;
}

/* Whether it is later than the range or the page, by any node's clock. */
static bool is_late(const struct explain_search *s, const struct usage_event *e)
{
    uint64_t ms = e->time_ms - smaller(e->time_ms, EXPLAIN_ORIGIN_CLOCKS_MS);
    char room[EXPLAIN_SEARCH_ORDER_LEN + 1];
    struct bytes order = order_of(ms, e->name, room);

    return ms > s->until_ms || (bytes_compare(order, s->after) > 0 &&
                                !survey_list_wants(s->list, order));
}

static void offer(struct explain_search *s,
                  const struct usage_event *e,
                  struct bytes order)
{
    struct bytes channel = channel_name_view(&e->channel);
    const struct erasure_event erasable = {
        channel, e->name.origin, e->name.sequence, e->key_digest, e->time_ms};
    uint8_t id[16];

    if (!survey_list_wants(s->list, order) ||
        eligibility_state(s->shard->options.erasures,
                          &erasable,
                          e->blank,
                          EVENT_RETAINED,
                          false) == EVENT_ERASED) {
        return;
    }
    event_uuid(e->name.origin, e->name.sequence, id);
    buffer_clear(&s->item);
    buffer_u8(&s->item, '{');
    json_edit_uuid(&s->item, "identifier", id);
    json_edit_string(&s->item, "order", order);
    json_edit_string(&s->item, "channel", channel);
    json_edit_number(&s->item, "time_ms", e->time_ms);
    buffer_u8(&s->item, '}');
    survey_list_add(s->list, buffer_view(&s->item));
}

/* False: the search of the current pattern has ended. */
static bool read_one(struct explain_search *s)
{
    const struct shard_lookup *log = &s->shard->options.lookup;
    const struct channel_name *pattern = &s->patterns[s->current];
    uint64_t place = log->usage->next(log->context, pattern, s->place);
    char room[EXPLAIN_SEARCH_ORDER_LEN + 1];
    struct usage_event e = {0};
    struct bytes order;
    bool found;

    if (place == UINT64_MAX) {
        return false;
    }
    found = log->usage->event(log->context, place, &e) &&
            channel_name_covers(channel_name_view(pattern),
                                channel_name_view(&e.channel));
    s->place = place + 1;
    s->cost += channel_row_read_cost(e.content_len);
    order = order_of(e.time_ms, e.name, room);
    if (!found || e.time_ms < s->since_ms ||
        bytes_compare(order, s->after) <= 0) {
        return true;
    }
    s->late = is_late(s, &e) ? s->late + 1 : 0;
    if (e.time_ms <= s->until_ms) {
        offer(s, &e, order);
        if (s->cost >= s->cost_end) {
            survey_list_end_at(s->list, order);
        }
    }
    return s->late < LATE_MAX && s->cost < s->cost_end;
}

bool explain_search_step(struct explain_search **state,
                         struct shard *shard,
                         struct survey_part *part)
{
    struct explain_search *s = *state;
    struct connection_filter filter = {.kinds = EXPLAIN_USER_KINDS};

    if (s == NULL) {
        *state = s = search_new(shard, part->question);
    }
    if (s->user != NULL && s->user[0] != '\0') {
        filter.user = bytes_text(s->user);
        if (connection_walk_step(shard, &s->walk, &filter, visit, s)) {
            free(s->user);
            s->user = NULL;
        }
        return false;
    }
    if (s->current == s->count) {
        buffer_u8(&part->out, '{');
        survey_list_write(s->list, &part->out);
        json_edit_number(&part->out, "searched", s->current);
        json_edit_number(&part->out, "omitted", s->omitted);
        json_edit_number(&part->out, "trimmed", s->trimmed);
        buffer_u8(&part->out, '}');
        return true;
    }
    if (s->cost > COST_MAX || (s->place == 0 && !begin_pattern(s))) {
        /* That makes the node "failed" in the result. */
        part->out.overflowed = true;
        return true;
    }
    erasure_table_follow(shard->options.erasures, shard->options.registry);
    for (size_t end = s->cost + CHANNEL_ROW_STEP_COST; s->cost < end;) {
        if (!read_one(s)) {
            s->current++;
            s->place = 0;
            break;
        }
    }
    return false;
}

void explain_search_free(struct explain_search *search)
{
    if (search != NULL) {
        survey_list_free(search->list);
        buffer_done(&search->item);
        free(search->user);
        free(search);
    }
}
