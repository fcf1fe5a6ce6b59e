/* SPDX-License-Identifier: Apache-2.0 */
/* protobuf-c reads all frames but EVENTS; what it leaves open
 * (counts, lengths, order) is checked here before a frame is handed on. */
#include "proto/peer/peer.h"

#include "base/event/event.h"
#include "base/text.h"
#include "proto/peer/pack.h"
#include "proto/peer/peer.pb-c.h"

static bool is_origin(uint64_t origin)
{
    return origin != 0 && origin <= EVENT_ORIGIN_MAX;
}

static bool read_text(ProtobufCBinaryData field,
                      size_t len_max,
                      struct bytes *ret)
{
    *ret = pack_view(field);
    return ret->len <= len_max && text_utf8_valid(*ret);
}

static bool read_vector(Weir__PeerPlace *const *places,
                        size_t count,
                        struct vector *ret)
{
    uint64_t last = 0;

    if (count > VECTOR_ORIGINS_MAX) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (!is_origin(places[i]->origin) || places[i]->origin <= last) {
            return false;
        }
        last = places[i]->origin;
        ret->entries[i] = (struct vector_entry){
            .origin = last, .sequence = places[i]->sequence};
    }
    ret->count = count;
    return true;
}

static bool unpack_hello(const void *from, struct peer_frame *ret)
{
    const Weir__PeerHello *message = from;
    struct peer_hello *hello = &ret->hello;
    struct vector partitions;

    if (message->version < message->version_least ||
        message->version_least == 0 || !is_origin(message->node) ||
        message->n_urls > PEER_URLS_MAX) {
        return false;
    }
    hello->version = message->version;
    hello->version_least = message->version_least;
    hello->node = message->node;
    hello->run = message->run;
    hello->wall_ms = message->wall_ms;
    hello->too_old = (message->features & PEER_FEATURES) != PEER_FEATURES;
    hello->floor = message->floor;
    hello->url_count = message->n_urls;
    for (size_t i = 0; i < message->n_urls; i++) {
        if (!read_text(message->urls[i], PEER_URL_BYTES_MAX, &hello->urls[i])) {
            return false;
        }
    }
    if (!read_vector(message->have, message->n_have, &hello->have) ||
        !read_vector(message->partitions, message->n_partitions, &partitions)) {
        return false;
    }
    vector_merge(&hello->have, &partitions);
    return read_text(message->name, PEER_NAME_BYTES_MAX, &hello->name) &&
           read_vector(
               message->low_water, message->n_low_water, &hello->low_water);
}

static bool unpack_vector(const void *from, struct peer_frame *ret)
{
    const Weir__PeerVector *message = from;

    return read_vector(message->places, message->n_places, &ret->vector);
}

static bool unpack_stop(const void *from, struct peer_frame *ret)
{
    const Weir__PeerStop *message = from;

    if (message->n_origins > VECTOR_ORIGINS_MAX) {
        return false;
    }
    for (size_t i = 0; i < message->n_origins; i++) {
        if (!is_origin(message->origins[i])) {
            return false;
        }
        ret->stop.origins[i] = message->origins[i];
    }
    ret->stop.count = message->n_origins;
    return true;
}

static bool unpack_gap(const void *from, struct peer_frame *ret)
{
    const Weir__PeerGap *message = from;

    ret->gap = (struct peer_gap){
        .origin = message->origin, .from = message->from, .to = message->to};
    for (size_t i = 0; i < message->n_damaged && i < HOLE_VALUES_MAX; i++) {
        if (message->damaged[i] <= message->from ||
            message->damaged[i] > message->to) {
            return false;
        }
        ret->gap.damaged.sequences[ret->gap.damaged.count++] =
            message->damaged[i];
    }
    /* A part of the list would hide a gap. */
    if (message->n_space_keys == message->n_space_lasts &&
        message->n_space_keys <= GONE_SPACES_MAX) {
        struct gone_spaces *spaces = &ret->gap.spaces;

        spaces->others = message->space_others;
        for (; spaces->count < message->n_space_keys; spaces->count++) {
            spaces->keys[spaces->count] = message->space_keys[spaces->count];
            spaces->lasts[spaces->count] = message->space_lasts[spaces->count];
        }
    }
    return is_origin(message->origin) && message->from < message->to;
}

static bool unpack_news(const void *from, struct peer_frame *ret)
{
    ret->news = pack_view(((const Weir__PeerNews *)from)->news);
    return true;
}

static bool unpack_nonce(const void *from, struct peer_frame *ret)
{
    const Weir__PeerNonce *message = from;

    ret->nonce = message->nonce;
    ret->wall_ms = message->wall_ms;
    ret->fitness = message->fitness;
    return true;
}

static bool unpack_lease(const void *from, struct peer_frame *ret)
{
    const Weir__PeerLease *message = from;

    ret->lease = (struct peer_lease){.number = message->number,
                                     .urgent = message->urgent != 0,
                                     .links = message->links,
                                     .lease_ms = message->lease_ms,
                                     .received = message->received};
    return true;
}

static bool unpack_survey(const void *from, struct peer_frame *ret)
{
    const Weir__PeerSurvey *message = from;

    ret->survey.number = message->number;
    ret->survey.json = pack_view(message->json);
    ret->survey.outcome = message->outcome < PEER_OUTCOME_AWAITED
                              ? (enum peer_outcome)message->outcome
                              : PEER_OUTCOME_FAILED;
    return read_text(message->topic, PEER_NAME_BYTES_MAX, &ret->survey.topic);
}

static bool unpack_goodbye(const void *from, struct peer_frame *ret)
{
    ret->goodbye = ((const Weir__PeerGoodbye *)from)->reason;
    return true;
}

static bool unpack_error(const void *from, struct peer_frame *ret)
{
    const Weir__PeerError *message = from;

    ret->error.code = message->code;
    return read_text(message->text, PEER_TEXT_BYTES_MAX, &ret->error.text);
}

static bool unpack_fetch(const void *from, struct peer_frame *ret)
{
    const Weir__PeerFetch *message = from;

    ret->fetch = (struct peer_fetch){.origin = message->origin,
                                     .after = message->after,
                                     .until = message->until};
    return is_origin(message->origin) && message->after < message->until;
}

/* How a kind of frame is read. Those without a descriptor have a body
 * that peer_events reads. */
struct kind {
    size_t bytes_max; /* with the head */
    const ProtobufCMessageDescriptor *descriptor;
    bool (*unpack)(const void *message, struct peer_frame *ret);
};

#define CONTROL(name, message)                                       \
    {                                                                \
        PEER_CONTROL_BYTES_MAX, &weir__peer_##message##__descriptor, \
            unpack_##name                                            \
    }

static const struct kind kinds[PEER_KIND_END] = {
    [PEER_SKIPPED] = {.bytes_max = PEER_FRAME_BYTES_MAX},
    [PEER_HELLO] = CONTROL(hello, hello),
    [PEER_HAVE] = CONTROL(vector, vector),
    [PEER_WANT] = CONTROL(vector, vector),
    [PEER_STOP] = CONTROL(stop, stop),
    [PEER_EVENTS] = {.bytes_max = PEER_FRAME_BYTES_MAX},
    [PEER_GAP] = CONTROL(gap, gap),
    [PEER_ISSUERS] = CONTROL(news, news),
    [PEER_MEMBERS] = CONTROL(news, news),
    [PEER_PING] = CONTROL(nonce, nonce),
    [PEER_PONG] = CONTROL(nonce, nonce),
    [PEER_GOODBYE] = CONTROL(goodbye, goodbye),
    [PEER_ERROR] = CONTROL(error, error),
    [PEER_FETCH] = CONTROL(fetch, fetch),
    [PEER_FETCHED] = {.bytes_max = PEER_FRAME_BYTES_MAX},
    [PEER_SAFE] = CONTROL(vector, vector),
    [PEER_REGISTRY] = CONTROL(news, news),
    [PEER_ROSTER] = CONTROL(news, news),
    [PEER_RESUMES] = CONTROL(news, news),
    [PEER_ASK] = CONTROL(lease, lease),
    [PEER_GRANT] = CONTROL(lease, lease),
    [PEER_NOTED] = CONTROL(vector, vector),
    [PEER_SYNC] = CONTROL(nonce, nonce),
    [PEER_SYNCED] = CONTROL(nonce, nonce),
    [PEER_SURVEY] = CONTROL(survey, survey),
    [PEER_PART] = CONTROL(survey, survey),
    [PEER_FORGOTTEN] = CONTROL(vector, vector),
    [PEER_CHECK] = CONTROL(survey, survey),
    [PEER_CHECKED] = CONTROL(survey, survey),
    [PEER_COMPARE] = CONTROL(news, news),
    [PEER_COMPARED] = CONTROL(news, news),
    [PEER_ARCHIVE] = CONTROL(news, news),
};

static const struct kind *kind_of(uint8_t kind)
{
    return &kinds[kind < PEER_KIND_END ? kind : PEER_SKIPPED];
}

static int read_body(struct bytes body, struct peer_frame *frame)
{
    const struct kind *kind = kind_of((uint8_t)frame->kind);

    frame->message = NULL;
    if (frame->kind == PEER_EVENTS || frame->kind == PEER_FETCHED) {
        return peer_events_read(body, &frame->events) &&
                       (frame->events.count > 0 || frame->kind == PEER_FETCHED)
                   ? 0
                   : RC_MALFORMED;
    }
    if (kind->descriptor == NULL) {
        frame->kind = PEER_SKIPPED;
        return 0;
    }
    frame->message = pack_read(kind->descriptor, body);
    if (frame->message == NULL) {
        return RC_MALFORMED;
    }
    if (!kind->unpack(frame->message, frame)) {
        peer_frame_done(frame);
        return RC_MALFORMED;
    }
    return 0;
}

int peer_decode(struct bytes *rest, struct peer_frame *ret)
{
    struct bytes all = *rest;
    struct bytes body;
    uint32_t len;
    uint8_t kind;
    int rc;

    if (!bytes_take_u32(&all, &len)) {
        return RC_AGAIN;
    }
    if (len < PEER_HEAD_BYTES - PEER_LENGTH_BYTES) {
        return RC_MALFORMED;
    }
    if (len > PEER_FRAME_BYTES_MAX - PEER_LENGTH_BYTES) {
        return RC_TOO_LARGE;
    }
    if (!bytes_take_u8(&all, &kind)) {
        return RC_AGAIN;
    }
    if (len > kind_of(kind)->bytes_max - PEER_LENGTH_BYTES) {
        return RC_TOO_LARGE;
    }
    if (!bytes_take(&all, len - (PEER_HEAD_BYTES - PEER_LENGTH_BYTES), &body)) {
        return RC_AGAIN;
    }
    ret->kind = kind;
    rc = read_body(body, ret);
    if (rc == 0) {
        *rest = all;
    }
    return rc;
}

void peer_frame_done(struct peer_frame *frame)
{
    pack_free(frame->message);
    frame->message = NULL;
}

uint32_t peer_version_common(const struct peer_hello *a,
                             const struct peer_hello *b)
{
    uint32_t version = a->version < b->version ? a->version : b->version;
    bool shared = version >= a->version_least && version >= b->version_least;

    return shared && !a->too_old && !b->too_old ? version : 0;
}
