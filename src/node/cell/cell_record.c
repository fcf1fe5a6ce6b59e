/* SPDX-License-Identifier: Apache-2.0 */
/* This is a stored format: cells of different releases share the topic. */
#include "src/node/cell/cell_record.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/engine/engine_record.h"
#include "src/node/cell/cell_entry.h"

#define FORMAT 1

void cell_record_seal(const uint8_t key[SEAL_KEY_BYTES],
                      const uint8_t nonce[SEAL_NONCE_BYTES],
                      const struct cell_record *record,
                      struct buffer *out)
{
    CLEANUP(buffer_wipe) struct buffer plain = {.cap = ENGINE_RECORD_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer sealed = {.cap = plain.cap};

    buffer_u8(&plain, FORMAT);
    buffer_u64(&plain, record->group);
    buffer_u32(&plain, record->index);
    buffer_u8(&plain, record->last);
    buffer_append(&plain, record->entries);
    seal_write(key, nonce, buffer_view(&plain), &sealed);
    buffer_u8(out, '"');
    buffer_base64url(out, buffer_view(&sealed));
    buffer_u8(out, '"');
}

static bool decode(struct bytes value, struct buffer *out)
{
    uint8_t *room;
    size_t len;

    if (value.len < 3 || value.data[0] != '"' ||
        value.data[value.len - 1] != '"') {
        return false;
    }
    value = bytes_of(value.data + 1, value.len - 2);
    room = buffer_reserve(out, text_base64url_bytes_max(value.len) + 1);
    if (room == NULL || !text_base64url_decode(value, room, &len)) {
        return false;
    }
    buffer_advance(out, len);
    return true;
}

static bool parse(struct bytes plain, struct cell_record *ret)
{
    struct cell_entry entry;
    uint8_t format;
    uint8_t last;

    if (!bytes_take_u8(&plain, &format) || format != FORMAT ||
        !bytes_take_u64(&plain, &ret->group) ||
        !bytes_take_u32(&plain, &ret->index) || !bytes_take_u8(&plain, &last)) {
        return false;
    }
    ret->last = last != 0;
    ret->entries = plain;
    while (plain.len > 0) {
        if (!cell_entry_take(&plain, &entry)) {
            return false;
        }
    }
    return true;
}

const char *cell_record_open(const uint8_t key[SEAL_KEY_BYTES],
                             struct bytes value,
                             struct buffer *room,
                             struct cell_record *ret)
{
    CLEANUP(buffer_done)
    struct buffer sealed = {.cap = ENGINE_RECORD_BYTES_MAX};
    struct seal_counters counters = {0};
    int rc;

    buffer_init(room, ENGINE_RECORD_BYTES_MAX);
    rc = decode(value, &sealed)
             ? seal_open(key, buffer_view(&sealed), room, &counters)
             : RC_MALFORMED;
    if (rc == RC_DENIED) {
        return "it was written with another cell.secret, or was altered";
    }
    if (rc != 0) {
        return "it is not a record of a control topic";
    }
    return parse(buffer_view(room), ret)
               ? NULL
               : "it has a format that this release does not know";
}
