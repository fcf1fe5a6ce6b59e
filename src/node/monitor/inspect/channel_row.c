/* SPDX-License-Identifier: Apache-2.0 */
/* Between nodes a row's numbers are an array, so that 1,000 rows fit a part. A
 * later release may append to it. */
#include "src/node/monitor/inspect/channel_row.h"

#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/usage_lookup.h"
#include "src/node/delivery/fanout_state.h"

enum {
    SUBSCRIBERS,
    WILDCARD_SUBSCRIBERS,
    EVENTS,
    BYTES,
    ESTIMATED,
    DISK_EVENTS,
    DISK_BYTES,
    LAST_MS,
    NUMBER_COUNT,
};

bool channel_row_is_key(struct bytes text)
{
    return text.len > 1 && text.len <= CHANNEL_NAME_BYTES_MAX &&
           text.data[0] == '/' && text.data[text.len - 1] != '/' &&
           text_is_word(text, "/-.*");
}

struct channel_row_filter channel_row_filter_of(struct bytes question)
{
    return (struct channel_row_filter){
        .api = json_value_inside(json_value_find(question, "api")),
        .pattern = json_value_inside(json_value_find(question, "channel"))};
}

/* Returns the API as people see it. `ret_path` lacks the first slash. */
static struct bytes split(struct bytes key, struct bytes *ret_path)
{
    struct bytes api = channel_name_api(bytes_from(key, 1));

    *ret_path = channel_name_without_api(bytes_from(key, 1));
    return api.len > 0 ? api : bytes_text(API_ID_DEFAULT);
}

bool channel_row_selected(const struct channel_row_filter *f, struct bytes key)
{
    struct bytes path;
    struct bytes api = split(key, &path);
    struct bytes pattern;

    if (f->api.len > 0 && !bytes_equal(api, f->api)) {
        return false;
    }
    if (f->pattern.len < 2) {
        return true;
    }
    pattern = bytes_from(f->pattern, 1);
    return channel_name_covers(pattern, path) ||
           channel_name_covers(path, pattern);
}

struct channel_row channel_row_find(const struct shard *shard,
                                    struct bytes key,
                                    size_t *cost)
{
    const struct subscription_table *table = &shard->fanout->subscriptions;
    const struct shard_lookup *log = &shard->options.lookup;
    struct channel_row row = {.key = key};
    struct map_node *node =
        channel_row_is_wildcard(key)
            ? map_find(&table->wildcard, bytes_of(key.data, key.len - 1))
            : map_find(&table->exact, key);
    struct usage_event last = {0};

    if (node != NULL) {
        row.subscribers = map_entry(node, struct topic, node)->count;
    }
    if (shard->options.index == 0) {
        row.usage = log->usage->channel(log->context, key, UINT64_MAX);
        if (row.usage.last_place > 0 &&
            log->usage->event(log->context, row.usage.last_place, &last)) {
            row.last_ms = last.time_ms;
        }
    }
    *cost += channel_row_read_cost(last.content_len);
    return row;
}

void channel_row_write(const struct channel_row *row, struct buffer *out)
{
    const uint64_t numbers[NUMBER_COUNT] = {
        [SUBSCRIBERS] = row->subscribers,
        [WILDCARD_SUBSCRIBERS] = row->wildcard_subscribers,
        [EVENTS] = row->usage.events,
        [BYTES] = row->usage.bytes,
        [ESTIMATED] = row->usage.estimated,
        [DISK_EVENTS] = row->usage.disk_events,
        [DISK_BYTES] = row->usage.disk_bytes,
        [LAST_MS] = row->last_ms,
    };

    buffer_text(out, "{\"key\":\"");
    buffer_append(out, row->key);
    buffer_text(out, "\",\"n\":[");
    for (size_t i = 0; i < NUMBER_COUNT; i++) {
        json_edit_next(out);
        buffer_decimal(out, numbers[i]);
    }
    buffer_text(out, "]}");
}

bool channel_row_read(struct bytes item, struct channel_row *ret)
{
    static const char *const names[] = {"key", "n", NULL};
    uint64_t n[NUMBER_COUNT] = {0};
    struct bytes found[2];
    struct bytes value;
    struct json j;

    (void)json_value_pick(item, names, found);
    json_value_items(&j, found[1]);
    for (size_t i = 0; i < NUMBER_COUNT && json_value_item(&j, &value); i++) {
        n[i] = json_value_number(value);
    }
    *ret = (struct channel_row){.key = json_value_inside(found[0]),
                                .subscribers = n[SUBSCRIBERS],
                                .wildcard_subscribers = n[WILDCARD_SUBSCRIBERS],
                                .usage = {.events = n[EVENTS],
                                          .bytes = n[BYTES],
                                          .estimated = n[ESTIMATED] != 0,
                                          .disk_events = n[DISK_EVENTS],
                                          .disk_bytes = n[DISK_BYTES]},
                                .last_ms = n[LAST_MS]};
    return channel_row_is_key(ret->key);
}

static void combine(struct bytes first, struct bytes second, struct buffer *out)
{
    struct channel_row a;
    struct channel_row b;

    if (!channel_row_read(first, &a) || !channel_row_read(second, &b)) {
        return;
    }
    a.subscribers += b.subscribers;
    a.wildcard_subscribers += b.wildcard_subscribers;
    a.last_ms = larger(a.last_ms, b.last_ms);
    if (b.usage.events != a.usage.events
            ? b.usage.events > a.usage.events
            : b.usage.disk_events > a.usage.disk_events) {
        a.usage = b.usage;
    }
    channel_row_write(&a, out);
}

const struct survey_list_kind channel_row_kind = {"key", combine};

void channel_row_show(const struct channel_row *row, struct buffer *out)
{
    bool wildcard = channel_row_is_wildcard(row->key);
    struct bytes path;

    buffer_text(out, "\"api\":\"");
    buffer_append(out, split(row->key, &path));
    buffer_text(out, "\",\"channel\":\"/");
    buffer_append(out, path);
    buffer_u8(out, '"');
    json_edit_flag(out, "wildcard", wildcard);
    json_edit_number(out, "subscribers", row->subscribers);
    if (wildcard) {
        return;
    }
    json_edit_number(out, "wildcard_subscribers", row->wildcard_subscribers);
    json_edit_number(out, "events", row->usage.events);
    json_edit_number(out, "bytes", row->usage.bytes);
    json_edit_flag(out, "bytes_exact", !row->usage.estimated);
    json_edit_number(out, "disk_events", row->usage.disk_events);
    json_edit_number(out, "disk_bytes", row->usage.disk_bytes);
    if (row->last_ms > 0) {
        json_edit_number(out, "last_event_ms", row->last_ms);
    }
}
