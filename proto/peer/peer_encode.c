/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the frames of peer.h, except EVENTS, with protobuf-c. */
#include "base/check.h"
#include "base/event/event.h"
#include "proto/peer/pack.h"
#include "proto/peer/peer.h"
#include "proto/peer/peer.pb-c.h"

/* A vector as messages; it must stay where it is. */
struct places {
    Weir__PeerPlace places[VECTOR_ORIGINS_MAX];
    Weir__PeerPlace *pointers[VECTOR_ORIGINS_MAX];
};

static Weir__PeerPlace **places_of(const struct vector *v, struct places *out)
{
    check(v->count <= VECTOR_ORIGINS_MAX);
    for (size_t i = 0; i < v->count; i++) {
        weir__peer_place__init(&out->places[i]);
        out->places[i].origin = v->entries[i].origin;
        out->places[i].sequence = v->entries[i].sequence;
        out->pointers[i] = &out->places[i];
    }
    return out->pointers;
}

/* The same for either the partitions of `v` or the rest. */
static size_t part_of(const struct vector *v,
                      bool partitions,
                      struct places *out)
{
    size_t count = 0;

    (void)places_of(v, out);
    for (size_t i = 0; i < v->count; i++) {
        if (event_is_engine(v->entries[i].sequence) == partitions) {
            out->pointers[count++] = &out->places[i];
        }
    }
    return count;
}

static ProtobufCBinaryData field_of(struct bytes bytes, size_t len_max)
{
    check(bytes.len <= len_max);
    return pack_field(bytes.data, bytes.len);
}

static void put(const struct peer_frame *frame,
                const ProtobufCMessage *message,
                struct buffer *out)
{
    size_t len = protobuf_c_message_get_packed_size(message);

    check(len <= PEER_CONTROL_BYTES_MAX - PEER_HEAD_BYTES);
    buffer_u32(out, (uint32_t)(len + PEER_HEAD_BYTES - PEER_LENGTH_BYTES));
    buffer_u8(out, (uint8_t)frame->kind);
    pack_append(message, out);
}

static void pack_hello(const struct peer_frame *frame, struct buffer *out)
{
    const struct peer_hello *hello = &frame->hello;
    Weir__PeerHello message = WEIR__PEER_HELLO__INIT;
    ProtobufCBinaryData urls[PEER_URLS_MAX];
    struct places have;
    struct places low_water;
    struct places partitions;

    check(hello->url_count <= PEER_URLS_MAX);
    for (size_t i = 0; i < hello->url_count; i++) {
        urls[i] = field_of(hello->urls[i], PEER_URL_BYTES_MAX);
    }
    message.version = hello->version;
    message.version_least = hello->version_least;
    message.node = hello->node;
    message.run = hello->run;
    message.wall_ms = hello->wall_ms;
    message.features = PEER_FEATURES;
    message.floor = hello->floor;
    message.name = field_of(hello->name, PEER_NAME_BYTES_MAX);
    message.n_urls = hello->url_count;
    message.urls = urls;
    message.n_have = part_of(&hello->have, false, &have);
    message.have = have.pointers;
    message.n_low_water = part_of(&hello->low_water, false, &low_water);
    message.low_water = low_water.pointers;
    message.n_partitions = part_of(&hello->have, true, &partitions);
    message.partitions = partitions.pointers;
    put(frame, &message.base, out);
}

static void pack_vector(const struct peer_frame *frame, struct buffer *out)
{
    Weir__PeerVector message = WEIR__PEER_VECTOR__INIT;
    struct places places;

    message.n_places = frame->vector.count;
    message.places = places_of(&frame->vector, &places);
    put(frame, &message.base, out);
}

static void pack_stop(const struct peer_frame *frame, struct buffer *out)
{
    Weir__PeerStop message = WEIR__PEER_STOP__INIT;
    uint64_t origins[VECTOR_ORIGINS_MAX];

    check(frame->stop.count <= VECTOR_ORIGINS_MAX);
    memcpy(origins, frame->stop.origins, sizeof(origins));
    message.n_origins = frame->stop.count;
    message.origins = origins;
    put(frame, &message.base, out);
}

static void pack_gap(const struct peer_frame *frame, struct buffer *out)
{
    Weir__PeerGap message = WEIR__PEER_GAP__INIT;

    message.origin = frame->gap.origin;
    message.from = frame->gap.from;
    message.to = frame->gap.to;
    message.n_damaged = frame->gap.damaged.count;
    message.damaged = (uint64_t *)(uintptr_t)frame->gap.damaged.sequences;
    message.n_space_keys = message.n_space_lasts = frame->gap.spaces.count;
    message.space_keys = (uint64_t *)(uintptr_t)frame->gap.spaces.keys;
    message.space_lasts = (uint64_t *)(uintptr_t)frame->gap.spaces.lasts;
    message.space_others = frame->gap.spaces.others;
    put(frame, &message.base, out);
}

static void pack_news(const struct peer_frame *frame, struct buffer *out)
{
    Weir__PeerNews message = WEIR__PEER_NEWS__INIT;

    message.news = field_of(frame->news, PEER_CONTROL_BYTES_MAX);
    put(frame, &message.base, out);
}

static void pack_nonce(const struct peer_frame *frame, struct buffer *out)
{
    Weir__PeerNonce message = WEIR__PEER_NONCE__INIT;

    message.nonce = frame->nonce;
    message.wall_ms = frame->wall_ms;
    message.fitness = frame->fitness;
    put(frame, &message.base, out);
}

static void pack_lease(const struct peer_frame *frame, struct buffer *out)
{
    Weir__PeerLease message = WEIR__PEER_LEASE__INIT;

    message.number = frame->lease.number;
    message.urgent = frame->lease.urgent;
    message.links = frame->lease.links;
    message.lease_ms = frame->lease.lease_ms;
    message.received = frame->lease.received;
    put(frame, &message.base, out);
}

static void pack_survey(const struct peer_frame *frame, struct buffer *out)
{
    Weir__PeerSurvey message = WEIR__PEER_SURVEY__INIT;

    message.number = frame->survey.number;
    message.topic = field_of(frame->survey.topic, PEER_NAME_BYTES_MAX);
    message.json = field_of(frame->survey.json, PEER_CONTROL_BYTES_MAX);
    message.outcome = frame->survey.outcome;
    put(frame, &message.base, out);
}

static void pack_goodbye(const struct peer_frame *frame, struct buffer *out)
{
    Weir__PeerGoodbye message = WEIR__PEER_GOODBYE__INIT;

    message.reason = frame->goodbye;
    put(frame, &message.base, out);
}

static void pack_error(const struct peer_frame *frame, struct buffer *out)
{
    Weir__PeerError message = WEIR__PEER_ERROR__INIT;

    message.code = frame->error.code;
    message.text = field_of(frame->error.text, PEER_TEXT_BYTES_MAX);
    put(frame, &message.base, out);
}

static void pack_fetch(const struct peer_frame *frame, struct buffer *out)
{
    Weir__PeerFetch message = WEIR__PEER_FETCH__INIT;

    message.origin = frame->fetch.origin;
    message.after = frame->fetch.after;
    message.until = frame->fetch.until;
    put(frame, &message.base, out);
}

/* The body is made already, as that of EVENTS is. */
static void pack_fetched(const struct peer_frame *frame, struct buffer *out)
{
    size_t len = frame->events.fields.len + PEER_HEAD_BYTES;

    check(len <= PEER_FRAME_BYTES_MAX);
    buffer_u32(out, (uint32_t)(len - PEER_LENGTH_BYTES));
    buffer_u8(out, PEER_FETCHED);
    buffer_append(out, frame->events.fields);
}

typedef void pack_frame(const struct peer_frame *frame, struct buffer *out);

static pack_frame *const packers[PEER_KIND_END] = {
    [PEER_HELLO] = pack_hello,      [PEER_HAVE] = pack_vector,
    [PEER_WANT] = pack_vector,      [PEER_STOP] = pack_stop,
    [PEER_GAP] = pack_gap,          [PEER_ISSUERS] = pack_news,
    [PEER_MEMBERS] = pack_news,     [PEER_PING] = pack_nonce,
    [PEER_PONG] = pack_nonce,       [PEER_GOODBYE] = pack_goodbye,
    [PEER_ERROR] = pack_error,      [PEER_FETCH] = pack_fetch,
    [PEER_SAFE] = pack_vector,      [PEER_REGISTRY] = pack_news,
    [PEER_ROSTER] = pack_news,      [PEER_RESUMES] = pack_news,
    [PEER_ASK] = pack_lease,        [PEER_GRANT] = pack_lease,
    [PEER_NOTED] = pack_vector,     [PEER_SYNC] = pack_nonce,
    [PEER_SYNCED] = pack_nonce,     [PEER_SURVEY] = pack_survey,
    [PEER_PART] = pack_survey,      [PEER_FETCHED] = pack_fetched,
    [PEER_FORGOTTEN] = pack_vector, [PEER_CHECK] = pack_survey,
    [PEER_CHECKED] = pack_survey,   [PEER_COMPARE] = pack_news,
    [PEER_COMPARED] = pack_news,    [PEER_ARCHIVE] = pack_news,
};

void peer_encode(const struct peer_frame *frame, struct buffer *out)
{
    check(frame->kind < PEER_KIND_END && packers[frame->kind] != NULL);
    packers[frame->kind](frame, out);
}
