/* SPDX-License-Identifier: Apache-2.0 */
/* The key's last slash keeps a namespace "00" from looking like a resource. */
#include "src/node/config/undeclared.h"

#include "base/cleanup.h"

bool undeclared_next(struct bytes *records, struct undeclared *ret)
{
    struct log_window *w = &ret->window;
    struct bytes value;
    struct bytes key;
    uint8_t latest;

    while (bytes_take_blob(records, &key) && bytes_take_blob(records, &value)) {
        key = bytes_from(key, strlen(UNDECLARED_PREFIX));
        *ret = (struct undeclared){0};
        if (bytes_split(&key, '/', &w->name_space) &&
            bytes_take_u64(&value, &ret->since_ms) &&
            bytes_take_u64(&value, &ret->version) &&
            bytes_take_u64(&value, &w->age_max_ms) &&
            bytes_take_u64(&value, &w->channel.events_max) &&
            bytes_take_u64(&value, &w->channel.bytes_max) &&
            bytes_take_u64(&value, &w->channel.source) &&
            bytes_take_u32(&value, &w->channel.share) &&
            bytes_take_u8(&value, &latest) &&
            bytes_take_blob(&value, &ret->partitions)) {
            w->channel.latest = latest != 0;
            return true;
        }
    }
    return false;
}

bool undeclared_find(struct bytes records,
                     struct bytes name_space,
                     struct undeclared *ret)
{
    while (undeclared_next(&records, ret)) {
        if (bytes_equal(ret->window.name_space, name_space)) {
            return true;
        }
    }
    return false;
}

static void put(struct bytes name, struct bytes value, struct buffer *changes)
{
    buffer_u32(changes, (uint32_t)(strlen(UNDECLARED_PREFIX) + name.len + 1));
    buffer_text(changes, UNDECLARED_PREFIX);
    buffer_append(changes, name);
    buffer_u8(changes, '/');
    buffer_blob(changes, value);
}

void undeclared_put(const struct undeclared *u, struct buffer *changes)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = SIZE_MAX / 4};
    const struct log_window *w = &u->window;

    buffer_u64(&value, u->since_ms);
    buffer_u64(&value, u->version);
    buffer_u64(&value, w->age_max_ms);
    buffer_u64(&value, w->channel.events_max);
    buffer_u64(&value, w->channel.bytes_max);
    buffer_u64(&value, w->channel.source);
    buffer_u32(&value, w->channel.share);
    buffer_u8(&value, w->channel.latest);
    buffer_blob(&value, u->partitions);
    put(w->name_space, buffer_view(&value), changes);
}

void undeclared_remove(struct bytes name_space, struct buffer *changes)
{
    put(name_space, bytes_of(NULL, 0), changes);
}
