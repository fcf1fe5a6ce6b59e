/* SPDX-License-Identifier: Apache-2.0 */
/* A parsed write has been checked whole, so a program can trust its records. */
#include "proto/engine/engine_write.h"

void engine_write_put(struct buffer *out, const struct engine_write *write)
{
    buffer_blob(out, write->topic);
    buffer_u32(out, write->partition_count);
    buffer_u8(out, write->create ? 1 + write->may_compact : 0);
    buffer_u64(out, write->retention_ms);
    buffer_u64(out, write->timeout_ms);
    buffer_u32(out, write->count);
    buffer_append(out, write->records);
}

bool engine_write_parse(struct bytes body, struct engine_write *ret)
{
    struct engine_record record;
    uint8_t create;

    if (!bytes_take_blob(&body, &ret->topic) ||
        !bytes_take_u32(&body, &ret->partition_count) ||
        !bytes_take_u8(&body, &create) ||
        !bytes_take_u64(&body, &ret->retention_ms) ||
        !bytes_take_u64(&body, &ret->timeout_ms) ||
        !bytes_take_u32(&body, &ret->count)) {
        return false;
    }
    ret->create = create != 0;
    ret->may_compact = create == 2;
    ret->records = body;
    for (uint32_t i = 0; i < ret->count; i++) {
        if (!engine_record_take(&body, &record)) {
            return false;
        }
    }
    return body.len == 0;
}

void engine_write_put_results(struct buffer *out,
                              struct bytes reason,
                              const struct engine_write_result *results,
                              size_t count)
{
    buffer_blob(out, reason);
    for (size_t i = 0; i < count; i++) {
        buffer_u8(out, (uint8_t)results[i].outcome);
        buffer_u64(out, results[i].number);
    }
}

bool engine_write_parse_results(struct bytes body,
                                struct bytes *ret_reason,
                                struct engine_write_result *ret,
                                size_t count)
{
    if (!bytes_take_blob(&body, ret_reason)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        uint8_t outcome;

        if (!bytes_take_u8(&body, &outcome) || outcome > ENGINE_WRITE_UNKNOWN ||
            !bytes_take_u64(&body, &ret[i].number)) {
            return false;
        }
        ret[i].outcome = outcome;
    }
    return body.len == 0;
}
