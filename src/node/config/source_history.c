/* SPDX-License-Identifier: Apache-2.0 */
/* The text that is hashed into an origin is a stored format: cursors and
 * identifiers depend on it. */
#include "src/node/config/source_history.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "cluster/shared/registry.h"
#include "src/node/config/source_rules.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define NAME_BYTES_MAX ((size_t)64 << 10)
#define LATEST_BIT 1 /* of the flags */

/* So many earlier generations are recorded too, because an older release or a
 * cluster that has lost its disks may have read them. */
#define EARLIER_MAX 4

static void put_name(const struct source_rules *s,
                     uint64_t generation,
                     struct buffer *out)
{
    const struct source_options *o = &s->options;

    buffer_blob(out, bytes_text(s->name_space));
    buffer_blob(out, bytes_text(o->topic));
    buffer_blob(out, bytes_text(o->channel != NULL ? o->channel : ""));
    /* Tombstones make other events, and values need the older records. */
    buffer_u8(out, (uint8_t)(o->publish | o->latest << LATEST_BIT));
    buffer_u64(out, generation);
}

static uint64_t origin_of(struct bytes name, uint32_t partition)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = NAME_BYTES_MAX};

    buffer_append(&text, name);
    buffer_u32(&text, partition);
    return event_origin_new(hash_checksum(buffer_view(&text)));
}

uint64_t source_history_origin(const struct source_rules *s, uint32_t partition)
{
    CLEANUP(buffer_done) struct buffer name = {.cap = NAME_BYTES_MAX};

    put_name(s, s->options.generation, &name);
    return origin_of(buffer_view(&name), partition);
}

/* Returns the topic's hash, and writes the prefix of its keys. */
static uint64_t name_topic(struct bytes name_space,
                           struct bytes topic,
                           char ret[REGISTRY_KEY_BYTES_MAX])
{
    uint64_t hash = hash_seeded(topic, hash_checksum(name_space));

    (void)snprintf(ret,
                   REGISTRY_KEY_BYTES_MAX,
                   SOURCE_HISTORY_PREFIX "%016" PRIx64 "/",
                   hash);
    return hash;
}

void source_history_put(struct registry *r,
                        uint64_t wall_ms,
                        const struct source_rules *s)
{
    char key[REGISTRY_KEY_BYTES_MAX];
    size_t len;

    (void)name_topic(
        bytes_text(s->name_space), bytes_text(s->options.topic), key);
    len = strlen(key);
    for (uint64_t n = 0; n <= EARLIER_MAX && n <= s->options.generation; n++) {
        CLEANUP(buffer_done) struct buffer value = {.cap = NAME_BYTES_MAX};

        put_name(s, s->options.generation - n, &value);
        buffer_u32(&value, (uint32_t)s->count);
        (void)snprintf(key + len,
                       sizeof(key) - len,
                       "%016" PRIx64,
                       hash_checksum(buffer_view(&value)));
        if (registry_get(r, key, NULL) == 0) {
            registry_put(r, wall_ms, key, buffer_view(&value));
        }
    }
}

void source_history_of_values(struct registry *r, struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer all = {.cap = SIZE_MAX / 4};
    struct bytes name_space;
    struct bytes other;
    struct bytes value;
    uint8_t flags;

    registry_copy(r, SOURCE_HISTORY_PREFIX, &all);
    for (struct bytes rest = buffer_view(&all);
         bytes_take_blob(&rest, &other) && bytes_take_blob(&rest, &value);) {
        if (bytes_take_blob(&value, &name_space) &&
            bytes_take_blob(&value, &other) &&
            bytes_take_blob(&value, &other) && bytes_take_u8(&value, &flags) &&
            (flags >> LATEST_BIT & 1) != 0) {
            buffer_blob(out, name_space);
        }
    }
}

static void add(struct source_history_list *l,
                struct registry *r,
                struct bytes value)
{
    char prefix[REGISTRY_KEY_BYTES_MAX];
    struct source_history h;
    struct bytes rest = value;
    struct bytes name_space;
    struct bytes topic;
    struct bytes channel;
    struct bytes settings;
    uint32_t count;

    if (!bytes_take_blob(&rest, &name_space) ||
        !bytes_take_blob(&rest, &topic) || !bytes_take_blob(&rest, &channel) ||
        !bytes_take(&rest, 1 + sizeof(uint64_t), &settings) ||
        !bytes_take_u32(&rest, &count) || count == 0 ||
        count > SOURCE_RULES_PARTITIONS_MAX) {
        return;
    }
    h.topic = name_topic(name_space, topic, prefix);
    if (!registry_reaches(r, prefix, 2)) {
        return;
    }
    h.name_space = texts_string(name_space);
    h.channel = texts_string(channel);
    h.count = count;
    h.origins = alloc_array(count, sizeof(h.origins[0]));
    value.len -= rest.len + sizeof(count);
    for (uint32_t i = 0; i < count; i++) {
        h.origins[i] = origin_of(value, i);
    }
    l->items = alloc_array_resize(l->items, l->count + 1, sizeof(h));
    l->items[l->count++] = h;
}

void source_history_list_done(struct source_history_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        free(l->items[i].name_space);
        free(l->items[i].channel);
        free(l->items[i].origins);
    }
    free(l->items);
    *l = (struct source_history_list){.edition = l->edition};
}

bool source_history_follow(struct source_history_list *l, struct registry *r)
{
    CLEANUP(buffer_done) struct buffer all = {.cap = SIZE_MAX / 4};
    size_t before = l->count;
    struct bytes key;
    struct bytes value;

    if (!registry_changed(r, SOURCE_HISTORY_PREFIX, &l->edition)) {
        return false;
    }
    source_history_list_done(l);
    registry_copy(r, SOURCE_HISTORY_PREFIX, &all);
    for (struct bytes rest = buffer_view(&all);
         bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &value);) {
        add(l, r, value);
    }
    return l->count != before;
}

const struct source_history *source_history_find(
    const struct source_history_list *l,
    struct bytes name_space,
    uint64_t origin,
    size_t *ret_partition)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct source_history *h = &l->items[i];
        size_t count =
            bytes_equal_text(name_space, h->name_space) ? h->count : 0;

        for (size_t p = 0; p < count; p++) {
            if (h->origins[p] == origin) {
                *ret_partition = p;
                return h;
            }
        }
    }
    return NULL;
}
