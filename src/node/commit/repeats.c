/* SPDX-License-Identifier: Apache-2.0 */
/* One entry an event, named by key and channel together. */
#include "src/node/commit/repeats.h"

#include "base/check.h"
#include "proto/appsync/channel_name.h"

#include <stdlib.h>

#define NAME_BYTES_MAX (1 + EVENT_KEY_BYTES_MAX + CHANNEL_NAME_BYTES_MAX)

struct repeat {
    struct map_node node;
    const struct event *event;
};

/* The length in front says where the key ends and the channel begins. */
static struct bytes name_of(const struct event *event,
                            uint8_t out[NAME_BYTES_MAX])
{
    size_t key_len = event->key.len;
    size_t channel_len = event->channel.len;

    check(key_len <= EVENT_KEY_BYTES_MAX);
    check(channel_len <= CHANNEL_NAME_BYTES_MAX);
    out[0] = (uint8_t)key_len;
    memcpy(out + 1, event->key.data, key_len);
    memcpy(out + 1 + key_len, event->channel.data, channel_len);
    return bytes_of(out, 1 + key_len + channel_len);
}

void repeats_init(struct repeats *r, uint64_t seed)
{
    map_init(&r->events, seed);
}

void repeats_done(struct repeats *r)
{
    map_delete_all(&r->events);
}

const struct event *repeats_find(const struct repeats *r,
                                 const struct event *event)
{
    uint8_t name[NAME_BYTES_MAX];
    struct map_node *node;

    if (event->key.len == 0) {
        return NULL;
    }
    node = map_find(&r->events, name_of(event, name));
    return node == NULL ? NULL : map_entry(node, struct repeat, node)->event;
}

void repeats_add(struct repeats *r, const struct event *event)
{
    uint8_t name[NAME_BYTES_MAX];
    struct repeat *entry;

    if (event->key.len == 0) {
        return;
    }
    entry = map_add(&r->events, sizeof(*entry), name_of(event, name));
    entry->event = event;
}
