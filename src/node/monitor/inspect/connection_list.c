/* SPDX-License-Identifier: Apache-2.0 */
/* A part also has "forgotten": [MS]. It is an array because a merge adds up
 * plain numbers, whereas this needs the greatest. */
#include "src/node/monitor/inspect/connection_list.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/monitor/inspect/connection_row.h"
#include "src/node/survey/survey_keys.h"

#include <inttypes.h>

#define KIND(name) (1U << CLIENT_RECORD_##name)
#define REFUSALS (KIND(REFUSED) | KIND(STRANGER))
#define ENDED (KIND(CLOSED) | KIND(UNSUBSCRIBED) | REFUSALS)

enum { USER, CHANNEL, API, ID, ADDRESS, NODE, STATE, SKIP, MEMBER_COUNT };

struct connection_listing {
    struct shard *shard;
    char *texts[MEMBER_COUNT];
    struct ip_network network;
    struct connection_filter filter;
    struct connection_walk walk;
    struct survey_list *list;
    struct buffer row;
    struct survey_keys *keys;
    struct bytes wanted; /* the collected key that is being looked up */
    bool admin;
};

static const struct survey_list_kind list_kind = {.key = "order"};

unsigned connection_list_kinds(struct bytes state)
{
    static const struct {
        const char *name;
        unsigned kinds;
    } states[] = {{"open", KIND(OPEN)},
                  {"closed", KIND(CLOSED)},
                  {"unsubscribed", KIND(UNSUBSCRIBED)},
                  {"refused", REFUSALS},
                  {"paced", KIND(PACED)},
                  {"ended", ENDED},
                  {"all", KIND(OPEN) | ENDED}};

    for (size_t i = 0; i < sizeof(states) / sizeof(states[0]); i++) {
        if (bytes_equal_text(state, states[i].name)) {
            return states[i].kinds;
        }
    }
    return 0;
}

static struct bytes text_of(const struct connection_listing *l, int member)
{
    return bytes_text(l->texts[member] != NULL ? l->texts[member] : "");
}

/* A question that is not for this node, or is not understood, selects nothing.
 */
static void begin(struct connection_listing *l, struct bytes question)
{
    static const char *const names[] = {"user",
                                        "channel",
                                        "api",
                                        "id",
                                        "address",
                                        "node",
                                        "state",
                                        "skip",
                                        NULL};
    struct connection_filter *f = &l->filter;
    struct bytes values[MEMBER_COUNT];
    uint64_t number;

    (void)json_value_pick(question, names, values);
    for (int i = 0; i < MEMBER_COUNT; i++) {
        l->texts[i] = json_value_word(values[i]);
    }
    f->kinds = connection_list_kinds(text_of(l, STATE));
    f->user = text_of(l, USER);
    f->channel = text_of(l, CHANNEL);
    f->id = text_of(l, ID);
    f->api = json_value_is(values[API], API_ID_DEFAULT) ? "" : l->texts[API];
    f->skip = text_decimal(text_of(l, SKIP), &number) ? (size_t)number : 0;
    f->subscriptions_max =
        f->id.len > 0 ? 0 : CONNECTION_LIST_SUBSCRIPTIONS_MAX;
    f->network = l->texts[ADDRESS] != NULL ? &l->network : NULL;
    if ((f->network != NULL &&
         !ip_network_parse(text_of(l, ADDRESS), &l->network)) ||
        (l->texts[NODE] != NULL && !(text_hex_u64(text_of(l, NODE), &number) &&
                                     number == l->shard->options.node))) {
        f->kinds = 0;
    }
    l->admin = json_value_true(json_value_find(question, "admin"));
    l->list = survey_list_new(&list_kind, question);
    buffer_init(&l->row, SURVEY_LIST_BYTES_MAX);
}

static void visit(void *context, const struct connection_item *item)
{
    struct connection_listing *l = context;
    char order[CONNECTION_ROW_ORDER_LEN] = "";
    struct bytes key = bytes_of(order, sizeof(order));

    if (l->filter.channel.len > 0 && l->filter.skip == 0 && item->count == 0 &&
        item->record->channel.len == 0) {
        return;
    }
    connection_row_order(l->shard, item->record, order);
    if (!l->keys->scanned) {
        l->keys->totals[0]++;
        if (l->keys->collects) {
            survey_keys_add(l->keys, key, item->position);
            return;
        }
    } else if (!bytes_equal(key, l->wanted)) {
        return; /* a newer connection has the slot */
    }
    if (survey_list_wants(l->list, key)) {
        buffer_clear(&l->row);
        connection_row_print(l->shard, item, order, l->admin, &l->row);
        survey_list_add(l->list, buffer_view(&l->row));
    }
}

/* True: the page is complete. */
static bool add_collected(struct connection_listing *l)
{
    uint64_t position;

    for (size_t cost = 0; cost < CONNECTION_WALK_STEP_COST; cost++) {
        if (!survey_keys_next(l->keys, l->list, &l->wanted, &position)) {
            return true;
        }
        if (survey_list_wants(l->list, l->wanted)) {
            cost +=
                connection_walk_one(l->shard, position, &l->filter, visit, l);
        }
    }
    return false;
}

static void end_part(uint64_t forgotten_ms, struct buffer *out)
{
    buffer_printf(out, ",\"forgotten\":[%" PRIu64 "]}", forgotten_ms);
}

static bool step(struct shard *shard, struct survey_part *part)
{
    struct connection_listing *l = part->state;
    uint64_t forgotten_ms = 0;

    l->shard = shard;
    if (l->list == NULL) {
        begin(l, part->question);
        l->keys = survey_keys_take(shard, part);
    }
    if (!l->keys->scanned) {
        l->keys->scanned =
            connection_walk_step(shard, &l->walk, &l->filter, visit, l);
        return false;
    }
    if (!add_collected(l)) {
        return false;
    }
    for (enum client_record_kind k = 0; k < CLIENT_RECORD_OPEN; k++) {
        /* What strangers have pushed out was no user's. */
        if ((l->filter.kinds >> k & 1) != 0 &&
            (k != CLIENT_RECORD_STRANGER || l->filter.user.len == 0)) {
            forgotten_ms =
                larger(forgotten_ms, client_record_forgotten_ms(shard, k));
        }
    }
    buffer_u8(&part->out, '{');
    survey_list_write(l->list, &part->out);
    json_edit_number(&part->out, "total", l->keys->totals[0]);
    end_part(forgotten_ms, &part->out);
    survey_keys_put(shard, l->keys);
    l->keys = NULL;
    return true;
}

static void release(void *state)
{
    struct connection_listing *l = state;

    for (int i = 0; i < MEMBER_COUNT; i++) {
        free(l->texts[i]);
    }
    survey_list_free(l->list);
    survey_keys_free(l->keys);
    buffer_done(&l->row);
}

static uint64_t forgotten_ms_of(struct bytes part)
{
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(part, "forgotten"));
    return json_value_item(&j, &item) ? json_value_number(item) : 0;
}

static void merge(struct bytes question,
                  const struct bytes *parts,
                  size_t count,
                  struct buffer *out)
{
    uint64_t forgotten_ms = 0;

    for (size_t i = 0; i < count; i++) {
        forgotten_ms = larger(forgotten_ms, forgotten_ms_of(parts[i]));
    }
    survey_list_merge(&list_kind, question, parts, count, out);
    if (!out->overflowed) {
        out->len--; /* the closing brace */
        end_part(forgotten_ms, out);
    }
}

const struct survey_topic connection_list_topic = {
    .name = "connections",
    .state_bytes = sizeof(struct connection_listing),
    .step = step,
    .release = release,
    .merge = merge,
};

enum problem connection_list_show(struct client *client,
                                  struct bytes question,
                                  struct bytes result,
                                  struct buffer *out)
{
    static const char *const internal[] = {"forgotten", NULL};
    AUTO_FREE char *node = json_value_string(json_value_find(question, "node"));
    uint64_t forgotten_ms = forgotten_ms_of(result);
    bool member =
        node == NULL ||
        bytes_contain_text(json_value_find(result, "responded"), node) ||
        bytes_contain_text(json_value_find(result, "missing"), node);

    buffer_u8(out, '{');
    json_edit_others(out, result, internal);
    if (forgotten_ms > 0) {
        json_edit_number(out, "forgotten_ms", forgotten_ms);
    }
    json_edit_number(out, "now_ms", client->shard->now.wall_ms);
    buffer_u8(out, '}');
    return member ? PROBLEM_NONE : PROBLEM_MEMBER_UNKNOWN;
}
