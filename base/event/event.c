/* SPDX-License-Identifier: Apache-2.0 */
/* The count of references is the only field that changes once an event is
 * shared, hence the only atomic one. */
#include "base/event/event.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"

#include <endian.h>
#include <stdlib.h>

#define EVENT_COUNTER_BITS 16
#define EVENT_WALL_MS_MAX (UINT64_MAX >> EVENT_COUNTER_BITS)

uint64_t event_origin_of(uint64_t node, unsigned copies)
{
    check(node % EVENT_COPIES_MAX == 0);
    check(copies >= 1 && copies <= EVENT_COPIES_MAX);
    return node + copies - 1;
}

uint64_t event_origin_node(uint64_t origin)
{
    return origin - origin % EVENT_COPIES_MAX;
}

uint64_t event_origin_new(uint64_t random)
{
    return (random % (EVENT_ORIGIN_MAX / EVENT_COPIES_MAX) + 1) *
           EVENT_COPIES_MAX;
}

unsigned event_origin_copies(uint64_t origin)
{
    return (unsigned)(origin % EVENT_COPIES_MAX) + 1;
}

static struct bytes put(uint8_t *out, struct bytes from)
{
    if (from.len > 0) {
        memcpy(out, from.data, from.len);
    }
    return bytes_of(out, from.len);
}

struct event *event_new_keyed(struct bytes channel,
                              struct bytes content,
                              struct bytes key)
{
    struct event *event =
        alloc_raw(sizeof(*event) + channel.len + content.len + key.len);

    *event = (struct event){0};
    event->channel = put(event->data, channel);
    event->content = put(event->data + channel.len, content);
    event->key = put(event->data + channel.len + content.len, key);
    atomic_init(&event->refs, 1);
    return event;
}

struct event *event_new(struct bytes channel, struct bytes content)
{
    return event_new_keyed(channel, content, bytes_of(NULL, 0));
}

/* The length in front keeps "a" on "b/c" apart from "a/b" on "c". */
uint64_t event_key_digest(struct bytes channel, struct bytes key)
{
    uint8_t text[1 + 2 * UINT8_MAX];
    uint64_t digest;

    if (key.len == 0) {
        return 0;
    }
    check(key.len <= UINT8_MAX && channel.len <= UINT8_MAX);
    text[0] = (uint8_t)key.len;
    (void)put(text + 1, key);
    (void)put(text + 1 + key.len, channel);
    digest = hash_checksum(bytes_of(text, 1 + key.len + channel.len));
    return digest != 0 ? digest : 1;
}

void event_make_blank(struct event *event, enum event_blank blank)
{
    size_t key_bytes = event->key.len > 0 ? 1 + event->key.len : 0;

    if (event->blank == EVENT_NOT_BLANK && !event->gone) {
        event->blank = blank;
        event->removed_bytes = (uint32_t)(event->content.len + key_bytes);
        event->key_digest = event_key_digest(event->channel, event->key);
        event->content.len = 0;
        event->key.len = 0;
    }
}

struct event *event_ref(struct event *event)
{
    unsigned before =
        atomic_fetch_add_explicit(&event->refs, 1, memory_order_relaxed);

    check(before > 0);
    return event;
}

void event_unref(struct event *event)
{
    unsigned before;

    if (event == NULL) {
        return;
    }
    /* The last holder has no rival, and can save the locked instruction. */
    before = atomic_load_explicit(&event->refs, memory_order_acquire);
    if (before > 1) {
        before =
            atomic_fetch_sub_explicit(&event->refs, 1, memory_order_acq_rel);
    }
    check(before > 0);
    if (before == 1) {
        free(event);
    }
}

struct bytes event_namespace(struct bytes channel)
{
    struct bytes rest = bytes_from(channel, 1);
    struct bytes name = bytes_of(NULL, 0);

    (void)bytes_split(&rest, '/', &name);
    return name;
}

bool event_gone_of(struct bytes gone, struct bytes channel)
{
    struct bytes name;
    struct bytes listed;

    if (bytes_equal_text(gone, EVENT_GONE_ANY) || channel.len == 0) {
        return true;
    }
    gone = bytes_from(gone, 1);
    name = event_namespace(channel);
    while (bytes_split(&gone, '/', &listed)) {
        if (bytes_equal(listed, name)) {
            return true;
        }
    }
    return false;
}

uint64_t event_sequence_ms(uint64_t sequence)
{
    return sequence >> EVENT_COUNTER_BITS;
}

uint64_t event_sequence_next(uint64_t last, uint64_t wall_ms)
{
    uint64_t clock;

    check(wall_ms <= EVENT_WALL_MS_MAX);
    check(last < UINT64_MAX);
    clock = wall_ms << EVENT_COUNTER_BITS;
    return clock > last ? clock : last + 1;
}

static void put_big_endian(uint64_t value, uint8_t out[8])
{
    value = htobe64(value);
    memcpy(out, &value, sizeof(value));
}

static uint64_t get_big_endian(const uint8_t in[8])
{
    uint64_t value;

    memcpy(&value, in, sizeof(value));
    return be64toh(value);
}

/* The 48 bits of milliseconds come first, where a version 7 UUID has them; the
 * counter's 16 fill "rand_a" and the front of "rand_b", the origin's 58 the
 * rest:
 *
 *     milliseconds:48  version:4  counter:12
 *     variant:2  counter:4  origin:58 */
void event_uuid(uint64_t origin, uint64_t sequence, uint8_t ret[16])
{
    uint64_t counter = sequence & 0xffff;

    check(origin <= EVENT_ORIGIN_MAX);
    put_big_endian(
        (sequence & ~UINT64_C(0xffff)) | UINT64_C(0x7000) | counter >> 4, ret);
    put_big_endian(UINT64_C(1) << 63 | (counter & 0xf) << 58 | origin, ret + 8);
}

bool event_from_uuid(const uint8_t id[16],
                     uint64_t *ret_origin,
                     uint64_t *ret_sequence)
{
    uint64_t high = get_big_endian(id);
    uint64_t low = get_big_endian(id + 8);

    if ((high >> 12 & 0xf) != 7 || low >> 62 != 2) {
        return false;
    }
    *ret_origin = low & EVENT_ORIGIN_MAX;
    *ret_sequence =
        (high & ~UINT64_C(0xffff)) | (high & 0xfff) << 4 | (low >> 58 & 0xf);
    return true;
}

/* The content is valid JSON, so its first letter tells `null`. */
bool event_removes(struct bytes content, bool end)
{
    size_t at = 0;

    while (at < content.len && content.data[at] <= ' ') {
        at++;
    }
    return end || (at < content.len && content.data[at] == 'n');
}
