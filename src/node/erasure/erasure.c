/* SPDX-License-Identifier: Apache-2.0 */
/* Bounds and nodes are few, and only searched for events of the pattern. */
#include "src/node/erasure/erasure.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "base/text.h"
#include "proto/appsync/channel_name.h"

/* How far an engine's or producer's clock may be ahead; Kafka 4 refuses more
 * than an hour. An event of a later epoch than the bound is either the same
 * record under another name, or a new one with its number. So it gets less time
 * than a failover takes. */
#define AHEAD_MS UINT64_C(3600000)
#define AHEAD_AFTER_LOSS_MS UINT64_C(2000)

#define DAY_MS UINT64_C(86400000)

struct bytes erasure_prefix(const struct erasure *e)
{
    return bytes_of(e->pattern.data,
                    e->pattern.len -
                        (e->pattern.data[e->pattern.len - 1] == '*'));
}

bool erasure_next_prefix(struct bytes channel, struct bytes *key)
{
    size_t len = key->len + 1;

    while (len < channel.len && (len == 1 || channel.data[len - 1] != '/')) {
        len++;
    }
    *key = bytes_of(channel.data, len);
    return len <= channel.len;
}

bool erasure_replaces(const struct erasure *e, const struct erasure *old)
{
    return old->pattern.len == 0 || (old->nodes.len == 0 && e->nodes.len > 0);
}

/* By then every log has trimmed its events. A member that is away can have
 * values of any age, until it is forgotten. */
uint64_t erasure_kept_ms(uint64_t log_age_max_ms, bool values)
{
    return smaller(log_age_max_ms, 36500 * DAY_MS) + (values ? 8 : 1) * DAY_MS;
}

bool erasure_outlasts(const struct erasure *e,
                      uint64_t before_ms,
                      struct bytes lasting)
{
    bool needed = e->time_ms >= before_ms;
    struct vector_entry date;
    struct bytes name;

    /* A new history reads a record for as long as its date is recent. */
    for (struct bytes rest = e->dates; vector_take_entry(&rest, &date);) {
        needed |=
            date.sequence >= before_ms && date.sequence > erasure_horizon_ms(e);
    }
    while (!needed && e->pattern.len > 0 && bytes_take_blob(&lasting, &name)) {
        needed = bytes_equal(name, event_namespace(e->pattern));
    }
    return needed;
}

static bool has_responded(const struct erasure *e, uint64_t node)
{
    struct bytes rest = e->nodes;
    bool found = false;

    for (uint64_t listed; !found && bytes_take_u64(&rest, &listed);) {
        found = listed == node;
    }
    return found;
}

static bool is_spare_of_responder(const struct erasure *e, uint64_t origin)
{
    return has_responded(e, event_origin_node(origin) ^ EVENT_SPARE_BIT);
}

/* A spare origin without a bound goes by the time, because 0.18.0 takes it for
 * a silent node and leaves that bound out. */
bool erasure_existed(const struct erasure *e,
                     uint64_t origin,
                     uint64_t sequence)
{
    struct bytes rest = e->bounds;
    struct vector_entry bound;

    while (vector_take_entry(&rest, &bound)) {
        if (bound.origin == origin &&
            (sequence <= bound.sequence || is_spare_of_responder(e, origin))) {
            return sequence <= bound.sequence;
        }
    }
    return !has_responded(e, event_origin_node(origin)) &&
           !event_is_engine(sequence) &&
           event_sequence_ms(sequence) <= e->time_ms;
}

uint64_t erasure_horizon_ms(const struct erasure *e)
{
    return e->time_ms + AHEAD_MS;
}

uint64_t erasure_without_epoch(uint64_t sequence)
{
    return event_is_engine(sequence)
               ? event_engine_sequence(0, event_number(sequence))
               : sequence;
}

static bool existed_elsewhere(const struct erasure *e,
                              const struct erasure_event *event)
{
    struct bytes rest = e->bounds;
    struct vector_entry bound;

    if (event->time_ms > 0 && event->time_ms <= e->time_ms) {
        return true;
    }
    while (vector_take_entry(&rest, &bound)) {
        if (bound.origin != event->origin) {
            continue;
        }
        return event_number(event->sequence) <= event_number(bound.sequence) &&
               event->time_ms <=
                   (event_epoch(event->sequence) <= event_epoch(bound.sequence)
                        ? erasure_horizon_ms(e)
                        : e->time_ms + AHEAD_AFTER_LOSS_MS);
    }
    return false;
}

uint64_t erasure_record_digest(struct vector_entry name, uint64_t time_ms)
{
    uint64_t state = name.origin;

    state = splitmix_next(&state) ^ event_number(name.sequence);
    state = splitmix_next(&state) ^ time_ms;
    return splitmix_next(&state) | 1;
}

bool erasure_has_digest(const struct erasure *e, uint64_t digest)
{
    struct bytes rest = e->names;
    struct vector_entry name;
    bool has = false;

    while (vector_take_entry(&rest, &name)) {
        has |= name.origin == ERASURE_NAME_KEY && name.sequence == digest;
    }
    return has;
}

/* Whether it names another record with this number, of another history. */
static bool names_another(const struct erasure *e,
                          const struct erasure_event *event)
{
    const struct vector_entry name = {event->origin, event->sequence};

    return event->time_ms > 0 &&
           erasure_has_digest(e, erasure_record_digest(name, 0)) &&
           !erasure_has_digest(e,
                               erasure_record_digest(name, event->time_ms)) &&
           !erasure_has_digest(e, event->key_digest);
}

bool erasure_reaches(const struct erasure *e, const struct erasure_event *event)
{
    return channel_name_covers(e->pattern, event->channel) &&
           (e->foreign && event_is_engine(event->sequence)
                ? existed_elsewhere(e, event) && !names_another(e, event)
                : erasure_existed(e, event->origin, event->sequence));
}

bool erasure_reaches_silent(const struct erasure *e,
                            const struct erasure_event *event)
{
    struct erasure unbounded = *e;

    unbounded.bounds.len = 0;
    return !is_spare_of_responder(e, event->origin) &&
           erasure_reaches(&unbounded, event);
}

uint64_t erasure_find_pair(struct bytes pairs,
                           uint64_t origin,
                           uint64_t otherwise)
{
    struct vector_entry pair;

    while (vector_take_entry(&pairs, &pair)) {
        if (pair.origin == origin) {
            return pair.sequence;
        }
    }
    return otherwise;
}

/* Whether it has a key besides the two digests of each record. */
static bool has_key(const struct erasure *e)
{
    struct vector_entry name;
    int count = 0;

    for (struct bytes rest = e->names; vector_take_entry(&rest, &name);) {
        count +=
            name.origin == ERASURE_NAME_KEY
                ? 1
                : -2 * erasure_has_digest(e, erasure_record_digest(name, 0));
    }
    return count != 0;
}

/* The survey of an erasure's status needs the bounds of its names. */
void erasure_shorten(struct erasure *e, bool retries_move, struct buffer *room)
{
    bool all_partitions = e->names.len == 0 || (retries_move && has_key(e));
    struct bytes rest = e->bounds;
    struct vector_entry bound;

    e->bounds.len = 0;
    while (vector_take_entry(&rest, &bound)) {
        if (bound.sequence == 0 || is_spare_of_responder(e, bound.origin) ||
            erasure_find_pair(e->names, bound.origin, 0) != 0 ||
            (event_is_engine(bound.sequence)
                 ? all_partitions
                 : !erasure_existed(e, bound.origin, bound.sequence))) {
            vector_put_entry(room, bound);
        }
    }
    check(!room->overflowed);
    e->bounds = buffer_view(room);
}

bool erasure_reaches_again(const struct erasure *e,
                           const struct erasure_event *event)
{
    if (!channel_name_covers(e->pattern, event->channel) ||
        names_another(e, event)) {
        return false;
    }
    return (e->foreign && event->time_ms <= e->time_ms) ||
           (event_number(event->sequence) <=
                event_number(erasure_find_pair(e->bounds, event->origin, 0)) &&
            event->time_ms <=
                erasure_find_pair(e->dates, event->origin, e->time_ms));
}

static void encode_names(struct bytes pairs, bool foreign, struct buffer *out)
{
    struct vector_entry pair;

    buffer_u32(out, (uint32_t)(pairs.len - pairs.len % sizeof(pair)));
    while (vector_take_entry(&pairs, &pair)) {
        if (foreign && pair.origin != ERASURE_NAME_KEY) {
            pair.sequence = erasure_without_epoch(pair.sequence);
        }
        vector_put_entry(out, pair);
    }
}

static void encode(const struct erasure *e, struct buffer *out)
{
    buffer_u64(out, e->time_ms);
    buffer_blob(out, e->pattern);
    encode_names(e->names, e->foreign, out);
    buffer_blob(out, e->nodes);
    buffer_blob(out, e->bounds);
    if (e->foreign || e->dates.len > 0) {
        buffer_u8(out, e->foreign);
    }
    if (e->dates.len > 0) {
        buffer_blob(out, e->dates);
    }
}

bool erasure_make_foreign(struct bytes key,
                          struct bytes value,
                          struct buffer *out)
{
    struct erasure e = erasure_decode(key, value);

    if (e.pattern.len == 0 || e.foreign) {
        return false;
    }
    e.foreign = true;
    buffer_clear(out);
    encode(&e, out);
    return !out->overflowed;
}

void erasure_put(struct registry *r, uint64_t wall_ms, const struct erasure *e)
{
    CLEANUP(buffer_done)
    struct buffer value = {.cap = REGISTRY_VALUE_BYTES_MAX};

    encode(e, &value);
    check(!value.overflowed);
    registry_put(
        r, wall_ms, REGISTRY_KEY(ERASURE_PREFIX, e->id), buffer_view(&value));
}

struct erasure erasure_decode(struct bytes key, struct bytes value)
{
    struct bytes prefix;
    uint64_t id;

    return bytes_split(&key, '/', &prefix) && text_hex_u64(key, &id)
               ? erasure_decode_value(id, value)
               : (struct erasure){0};
}

struct erasure erasure_decode_value(uint64_t id, struct bytes value)
{
    struct erasure e = {.id = id};
    uint8_t foreign = 0;

    if (!bytes_take_u64(&value, &e.time_ms) ||
        !bytes_take_blob(&value, &e.pattern) ||
        !bytes_take_blob(&value, &e.names) ||
        !bytes_take_blob(&value, &e.nodes) ||
        !bytes_take_blob(&value, &e.bounds) || e.pattern.len < 2 ||
        e.pattern.len > CHANNEL_NAME_BYTES_MAX) {
        return (struct erasure){.id = e.id};
    }
    if (bytes_take_u8(&value, &foreign) && !bytes_take_blob(&value, &e.dates)) {
        e.dates = bytes_of(NULL, 0);
    }
    e.foreign = foreign == 1;
    return e;
}
