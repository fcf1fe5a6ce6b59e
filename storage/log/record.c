/* SPDX-License-Identifier: Apache-2.0 */
/* Records: encoding, and the checks that a record must pass before anyone sees
 * its content. */
#include "storage/log/record.h"

#include "base/check.h"
#include "base/hash.h"

#include <endian.h>

#define RECORD_VERSION 1
#define RECORD_FLAGS_OFFSET 2
#define RECORD_FLAG_KEY 1
#define RECORD_FLAG_GONE 2
#define RECORD_FLAG_TIME 4
#define RECORD_FLAG_BLANK 8
#define RECORD_FLAG_ERASED 16
#define RECORD_FLAG_END 32
#define RECORD_FLAGS 63

_Static_assert(RECORD_HEAD_BYTES + RECORD_CHECKSUM_BYTES ==
                   RECORD_OVERHEAD_BYTES,
               "the head and the checksum are the overhead");

static size_t len_of(struct bytes channel,
                     struct bytes content,
                     struct bytes key,
                     uint64_t time_ms)
{
    return RECORD_OVERHEAD_BYTES + channel.len + content.len +
           (key.len > 0 ? 1 + key.len : 0) +
           (time_ms > 0 ? sizeof(time_ms) : 0);
}

size_t record_len(const struct event *event)
{
    return len_of(event->channel, event->content, event->key, event->time_ms) +
           (event->key_digest != 0 ? sizeof(event->key_digest) : 0);
}

size_t record_len_decoded(const struct record *record)
{
    return record_weight(record) - record->removed_bytes +
           (record->key_digest != 0 ? sizeof(record->key_digest) : 0);
}

size_t record_weight(const struct record *record)
{
    return record->removed_bytes +
           len_of(
               record->channel, record->content, record->key, record->time_ms);
}

static uint8_t *put(uint8_t *out, const void *from, size_t len)
{
    if (len > 0) {
        memcpy(out, from, len);
    }
    return out + len;
}

static uint8_t *put_u64(uint8_t *out, uint64_t value)
{
    uint64_t little = htole64(value);

    return put(out, &little, sizeof(little));
}

struct record record_of(const struct event *event)
{
    return (struct record){.origin = event->origin,
                           .sequence = event->sequence,
                           .predecessor = event->predecessor,
                           .time_ms = event->time_ms,
                           .channel = event->channel,
                           .content = event->content,
                           .key = event->key,
                           .key_digest = event->key_digest,
                           .removed_bytes = event->removed_bytes,
                           .blank = event->blank,
                           .gone = event->gone,
                           .end = event->end};
}

/* Everything but the three views. */
static void copy_numbers(const struct record *record, struct event *event)
{
    event->origin = record->origin;
    event->sequence = record->sequence;
    event->predecessor = record->predecessor;
    event->time_ms = record->time_ms;
    event->key_digest = record->key_digest;
    event->removed_bytes = record->removed_bytes;
    event->blank = record->blank;
    event->gone = record->gone;
    event->end = record->end;
}

struct event *record_event_new(const struct record *record)
{
    struct event *event =
        event_new_keyed(record->channel, record->content, record->key);

    copy_numbers(record, event);
    return event;
}

static unsigned blank_flags(const struct event *event)
{
    if (event->blank == EVENT_NOT_BLANK) {
        return 0;
    }
    return RECORD_FLAG_BLANK |
           (event->blank == EVENT_BLANK_ERASED ? RECORD_FLAG_ERASED : 0U) |
           (event->key_digest != 0 ? RECORD_FLAG_KEY : 0U);
}

void record_encode(const struct event *event, uint8_t *out)
{
    uint8_t *start = out;
    uint16_t flags =
        htole16((uint16_t)((event->key.len > 0 ? RECORD_FLAG_KEY : 0) |
                           (event->gone ? RECORD_FLAG_GONE : 0) |
                           (event->end ? RECORD_FLAG_END : 0) |
                           (event->time_ms > 0 ? RECORD_FLAG_TIME : 0) |
                           (int)blank_flags(event)));
    uint32_t content_len =
        htole32((uint32_t)event->content.len + event->removed_bytes);

    check(event->channel.len >= 1 && event->channel.len <= UINT8_MAX);
    check(event->content.len <= UINT32_MAX);
    check(event->key.len <= UINT8_MAX);
    check(!event->gone || event->content.len + event->key.len == 0);

    *out++ = RECORD_VERSION;
    *out++ = (uint8_t)event->channel.len;
    out = put(out, &flags, sizeof(flags));
    out = put(out, &content_len, sizeof(content_len));
    out = put_u64(out, event->origin);
    out = put_u64(out, event->sequence);
    out = put_u64(out, event->predecessor);
    out = put(out, event->channel.data, event->channel.len);
    out = put(out, event->content.data, event->content.len);
    if (event->key.len > 0) {
        *out++ = (uint8_t)event->key.len;
        out = put(out, event->key.data, event->key.len);
    } else if (event->key_digest != 0) {
        out = put_u64(out, event->key_digest);
    }
    if (event->time_ms > 0) {
        check(event_is_engine(event->sequence) ||
              event->version > event->sequence);
        out = put_u64(out, event->time_ms);
    }

    out = put_u64(out, hash_checksum(bytes_of(start, (size_t)(out - start))));
    check((size_t)(out - start) == record_len(event));
}

struct bytes record_encode_blank(const struct record *record,
                                 enum event_blank blank,
                                 uint8_t out[RECORD_BLANK_BYTES_MAX])
{
    struct event event = {.channel = record->channel,
                          .content = record->content,
                          .key = record->key};

    copy_numbers(record, &event);
    event_make_blank(&event, blank);
    record_encode(&event, out);
    return bytes_of(out, record_len(&event));
}

/* Split the checksum off the end and compare it; `body` is what is before. */
static bool checksum_fits(struct bytes bytes, struct bytes *ret_body)
{
    struct bytes body;
    uint64_t stored;

    if (bytes.len < RECORD_CHECKSUM_BYTES ||
        !bytes_take(&bytes, bytes.len - RECORD_CHECKSUM_BYTES, &body) ||
        !bytes_take_u64(&bytes, &stored)) {
        return false;
    }
    *ret_body = body;
    return stored == hash_checksum(body);
}

/* What follows the content is the key, if the flags promise one. */
static bool take_key(struct bytes *body, uint16_t flags, struct bytes *ret)
{
    uint8_t len;

    *ret = bytes_of(NULL, 0);
    return (flags & RECORD_FLAG_KEY) == 0 ||
           (bytes_take_u8(body, &len) && len > 0 && bytes_take(body, len, ret));
}

/* `len` is the record's content_len. */
static bool take_content(struct bytes *body,
                         uint16_t flags,
                         uint32_t len,
                         struct record *record)
{
    record->key_digest = 0;
    record->removed_bytes = 0;
    record->blank = EVENT_NOT_BLANK;
    if ((flags & (RECORD_FLAG_BLANK | RECORD_FLAG_ERASED)) == 0) {
        return bytes_take(body, len, &record->content) &&
               take_key(body, flags, &record->key);
    }
    record->content = record->key = bytes_of(NULL, 0);
    record->removed_bytes = len;
    record->blank = (flags & RECORD_FLAG_ERASED) != 0 ? EVENT_BLANK_ERASED
                                                      : EVENT_BLANK_EXPIRED;
    return (flags & RECORD_FLAG_BLANK) != 0 && len <= INT32_MAX &&
           ((flags & RECORD_FLAG_GONE) == 0 ||
            (len == 0 && (flags & RECORD_FLAG_KEY) == 0)) &&
           ((flags & RECORD_FLAG_KEY) == 0 ||
            (bytes_take_u64(body, &record->key_digest) &&
             record->key_digest != 0));
}

static bool take_time(struct bytes *body, uint16_t flags, struct record *record)
{
    record->time_ms = 0;
    return (flags & RECORD_FLAG_TIME) == 0 ||
           (bytes_take_u64(body, &record->time_ms) && record->time_ms > 0 &&
            (event_is_engine(record->sequence) ||
             (record->time_ms > record->sequence &&
              !event_is_engine(record->time_ms))));
}

int record_decode(struct bytes bytes, struct record *ret)
{
    struct bytes body;
    struct record record;
    uint8_t version;
    uint8_t channel_len;
    uint16_t flags;
    uint32_t content_len;

    if (!checksum_fits(bytes, &body) || !bytes_take_u8(&body, &version)) {
        return RC_CORRUPT;
    }
    if (version != RECORD_VERSION) {
        return RC_UNSUPPORTED;
    }
    if (!bytes_take_u8(&body, &channel_len) || !bytes_take_u16(&body, &flags)) {
        return RC_CORRUPT;
    }
    if ((flags & ~RECORD_FLAGS) != 0) {
        return RC_UNSUPPORTED;
    }
    if (!bytes_take_u32(&body, &content_len) ||
        !bytes_take_u64(&body, &record.origin) ||
        !bytes_take_u64(&body, &record.sequence) ||
        !bytes_take_u64(&body, &record.predecessor) ||
        !bytes_take(&body, channel_len, &record.channel) ||
        !take_content(&body, flags, content_len, &record) ||
        !take_time(&body, flags, &record) || body.len != 0) {
        return RC_CORRUPT;
    }
    record.gone = (flags & RECORD_FLAG_GONE) != 0;
    record.end = (flags & RECORD_FLAG_END) != 0;
    /* A checksum only says that the bytes are those that were written. */
    if (channel_len == 0 || record.origin == 0 ||
        (record.gone && record.content.len + record.key.len > 0) ||
        record.origin > EVENT_ORIGIN_MAX ||
        record.predecessor >= record.sequence) {
        return RC_CORRUPT;
    }
    record.whole = bytes;
    *ret = record;
    return 0;
}

static bool agree(struct bytes a, struct bytes b, size_t offset, size_t len)
{
    return memcmp(a.data + offset, b.data + offset, len) == 0;
}

bool record_may_have_been(struct bytes damaged, struct bytes whole)
{
    bool wiped;

    if (damaged.len != whole.len) {
        return false;
    }
    /* All records have the same version, and a slash before their channel. */
    wiped = !agree(damaged, whole, 0, 1) &&
            !agree(damaged, whole, RECORD_HEAD_BYTES, 1);
    return wiped ||
           agree(damaged, whole, RECORD_NAME_OFFSET, RECORD_NAME_BYTES) ||
           agree(damaged,
                 whole,
                 whole.len - RECORD_CHECKSUM_BYTES,
                 RECORD_CHECKSUM_BYTES);
}

/* An origin and a predecessor identify an event as its name does. Sequences
 * alone do not, so a damaged origin must be close, and the channel the same. */
static bool has_head_of(struct bytes damaged, const struct record *r)
{
    const size_t word = sizeof(uint64_t);
    size_t apart =
        bytes_apart(bytes_of(damaged.data + RECORD_NAME_OFFSET, word),
                    bytes_of(r->whole.data + RECORD_NAME_OFFSET, word));
    bool sequence = agree(damaged, r->whole, RECORD_NAME_OFFSET + word, word);
    bool rest = agree(
        damaged, r->whole, RECORD_HEAD_BYTES - word, word + r->channel.len);

    return apart == 0 ? sequence || rest : apart == 1 && sequence && rest;
}

bool record_read_head(struct bytes damaged, struct record *ret)
{
    struct bytes lengths;

    return bytes_take(&damaged, RECORD_NAME_OFFSET, &lengths) &&
           bytes_take_u64(&damaged, &ret->origin) &&
           bytes_take_u64(&damaged, &ret->sequence) &&
           bytes_take_u64(&damaged, &ret->predecessor);
}

void record_encode_placeholder(uint64_t origin,
                               uint64_t sequence,
                               uint8_t out[RECORD_OVERHEAD_BYTES])
{
    uint8_t *at = put_u64(out, 0);

    at = put_u64(at, origin);
    at = put_u64(at, sequence);
    at = put_u64(at, sequence - 1);
    (void)put_u64(at, 0);
}

bool record_is_placeholder(struct bytes damaged)
{
    return damaged.len == RECORD_OVERHEAD_BYTES && damaged.data[0] == 0;
}

bool record_may_replace(struct bytes damaged, const struct record *copy)
{
    struct record head;

    if (record_is_placeholder(damaged) && record_read_head(damaged, &head)) {
        return head.origin == copy->origin && head.sequence == copy->sequence;
    }
    return record_may_have_been(damaged, copy->whole) ||
           (copy->blank != EVENT_NOT_BLANK &&
            damaged.len == record_weight(copy) && has_head_of(damaged, copy));
}
