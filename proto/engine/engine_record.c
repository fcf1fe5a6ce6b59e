/* SPDX-License-Identifier: Apache-2.0 */
/* A record is its time, flags and five fields with their lengths. */
#include "proto/engine/engine_record.h"

#include "base/check.h"

#define TOO_LARGE 1
#define TOMBSTONE 2

#define MURMUR2_SEED UINT32_C(0x9747b28c)
#define MURMUR2_FACTOR UINT32_C(0x5bd1e995)

void engine_record_put(struct buffer *out, const struct engine_record *record)
{
    buffer_u64(out, record->time_ms);
    buffer_u8(out,
              (record->too_large ? TOO_LARGE : 0) |
                  (record->tombstone ? TOMBSTONE : 0));
    buffer_blob(out, record->key);
    buffer_blob(out, record->subject);
    buffer_blob(out, record->unique);
    buffer_blob(out, record->headers);
    buffer_blob(out, record->value);
}

bool engine_record_take(struct bytes *rest, struct engine_record *ret)
{
    uint8_t flags = 0;
    bool whole = bytes_take_u64(rest, &ret->time_ms) &&
                 bytes_take_u8(rest, &flags) &&
                 bytes_take_blob(rest, &ret->key) &&
                 bytes_take_blob(rest, &ret->subject) &&
                 bytes_take_blob(rest, &ret->unique) &&
                 bytes_take_blob(rest, &ret->headers) &&
                 bytes_take_blob(rest, &ret->value);

    ret->too_large = flags & TOO_LARGE;
    ret->tombstone = flags & TOMBSTONE;
    return whole;
}

void engine_record_add_header(struct buffer *headers,
                              struct bytes name,
                              struct bytes value)
{
    buffer_blob(headers, name);
    buffer_blob(headers, value);
}

bool engine_record_next_header(struct bytes *rest,
                               struct bytes *ret_name,
                               struct bytes *ret_value)
{
    return bytes_take_blob(rest, ret_name) && bytes_take_blob(rest, ret_value);
}

bool engine_record_header(const struct engine_record *record,
                          const char *name,
                          struct bytes *ret)
{
    struct bytes rest = record->headers;
    struct bytes other;
    struct bytes value;
    bool found = false;

    while (engine_record_next_header(&rest, &other, &value)) {
        if (bytes_equal_nocase(other, name)) {
            *ret = value;
            found = true;
        }
    }
    return found;
}

uint32_t engine_record_partition(struct bytes key, uint32_t partition_count)
{
    uint32_t hash = MURMUR2_SEED ^ (uint32_t)key.len;
    uint32_t word;

    check(partition_count > 0);
    while (bytes_take_u32(&key, &word)) {
        word *= MURMUR2_FACTOR;
        word = (word ^ word >> 24) * MURMUR2_FACTOR;
        hash = hash * MURMUR2_FACTOR ^ word;
    }
    for (size_t i = 0; i < key.len; i++) {
        hash ^= (uint32_t)key.data[i] << 8 * i;
    }
    if (key.len > 0) {
        hash *= MURMUR2_FACTOR;
    }
    hash = (hash ^ hash >> 13) * MURMUR2_FACTOR;
    return ((hash ^ hash >> 15) & INT32_MAX) % partition_count;
}
