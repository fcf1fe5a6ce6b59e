/* SPDX-License-Identifier: Apache-2.0 */
/* A vector as text, and back. */
#include "proto/appsync/cursor.h"

#include "base/check.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/text.h"

#define CURSOR_VERSION 1
#define CURSOR_CHECKSUM_BYTES 4

static uint32_t checksum(struct bytes bytes)
{
    return (uint32_t)hash_checksum(bytes);
}

void cursor_print(const struct vector *v, struct buffer *out)
{
    uint8_t room[CURSOR_BYTES_MAX];
    struct buffer b = {.data = room, .capacity = sizeof(room)};
    char *text;

    b.cap = sizeof(room);
    buffer_u8(&b, CURSOR_VERSION);
    for (size_t i = 0; i < v->count; i++) {
        buffer_u64(&b, v->entries[i].origin);
        buffer_u64(&b, v->entries[i].sequence);
    }
    buffer_u32(&b, checksum(buffer_view(&b)));
    check(!b.overflowed);
    text = (char *)buffer_reserve(out, text_base64url_len(b.len));
    if (text != NULL) {
        text_base64url_encode(buffer_view(&b), text);
        buffer_advance(out, text_base64url_len(b.len));
    }
}

static int parse_entries(struct bytes rest,
                         struct vector *ret,
                         struct cursor_marks *marks)
{
    struct vector v;
    uint64_t origin;
    uint64_t sequence;
    uint64_t least = VECTOR_FLOOR;

    v.count = marks->count = 0;
    while (bytes_take_u64(&rest, &origin)) {
        if (!bytes_take_u64(&rest, &sequence) || origin < least ||
            origin > (CURSOR_MARK | EVENT_ORIGIN_MAX)) {
            return RC_MALFORMED;
        }
        if (origin >= CURSOR_MARK) {
            cursor_marks_set(marks, origin - CURSOR_MARK, sequence);
        } else if (!vector_set(&v, origin, sequence)) {
            return RC_MALFORMED;
        }
        least = origin + 1;
    }
    if (rest.len > 0) {
        return RC_MALFORMED;
    }
    vector_copy(ret, &v);
    return 0;
}

int cursor_parse(struct bytes text, struct vector *ret)
{
    struct cursor_marks marks;

    return cursor_parse_marked(text, ret, &marks);
}

int cursor_parse_marked(struct bytes text,
                        struct vector *ret,
                        struct cursor_marks *ret_marks)
{
    uint8_t room[CURSOR_BYTES_MAX + 3];
    struct bytes body;
    struct bytes rest;
    size_t len;
    uint32_t stored;
    uint8_t version;

    if (text.len > CURSOR_TEXT_MAX ||
        !text_base64url_decode(text, room, &len) ||
        len < 1 + CURSOR_CHECKSUM_BYTES) {
        return RC_MALFORMED;
    }
    rest = bytes_of(room, len);
    if (!bytes_take(&rest, len - CURSOR_CHECKSUM_BYTES, &body) ||
        !bytes_take_u32(&rest, &stored) || stored != checksum(body) ||
        !bytes_take_u8(&body, &version)) {
        return RC_MALFORMED;
    }
    return version == CURSOR_VERSION ? parse_entries(body, ret, ret_marks)
                                     : RC_UNSUPPORTED;
}

/* The first vector may need as many entries, and must have them. Without the
 * others, a reader is only reset sooner. */
void cursor_make_second(struct vector *v)
{
    v->count = smaller(v->count, VECTOR_ORIGINS_MAX - v->count);
    for (size_t i = 0; i < v->count; i++) {
        v->entries[i].origin |= CURSOR_SNAPSHOT;
    }
}

void cursor_flatten(struct vector *cursor, bool merge)
{
    struct vector second;
    size_t count = cursor_first_count(cursor);

    second.count = merge ? cursor->count - count : 0;
    for (size_t i = 0; i < second.count; i++) {
        second.entries[i] = cursor->entries[count + i];
        second.entries[i].origin &= ~CURSOR_SNAPSHOT;
    }
    cursor->count = count;
    vector_merge(cursor, &second);
}

void cursor_marks_set(struct cursor_marks *marks,
                      uint64_t origin,
                      uint64_t stamp)
{
    struct vector_entry *list = marks->entries;
    size_t oldest = CURSOR_MARKS_MAX;
    size_t at = 0;

    for (; at < marks->count && list[at].origin != origin; at++) {
        if (list[at].origin > CURSOR_MARK_TIME &&
            (oldest > at || list[at].sequence < list[oldest].sequence)) {
            oldest = at;
        }
    }
    if (stamp > 0) {
        marks->count += at == marks->count && at < CURSOR_MARKS_MAX;
        list[at < CURSOR_MARKS_MAX ? at : oldest] =
            (struct vector_entry){origin, stamp};
    } else if (at < marks->count) {
        list[at] = list[--marks->count];
    }
}

void cursor_marks_add(const struct cursor_marks *marks, struct vector *cursor)
{
    while (cursor->count > 0 &&
           cursor->entries[cursor->count - 1].origin >= CURSOR_MARK) {
        cursor->count--;
    }
    for (size_t i = 0; i < marks->count; i++) {
        (void)vector_set(cursor,
                         CURSOR_MARK | marks->entries[i].origin,
                         marks->entries[i].sequence);
    }
}
