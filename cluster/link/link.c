/* SPDX-License-Identifier: Apache-2.0 */
/* The connection's life: handshake, HELLO, frames, the end. */
#include "cluster/link/link.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "cluster/link/link_state.h"

#include <stdlib.h>

/* In the nonce of a PING: the other bits are `bulk_sent`. */
#define BULK_MARK (UINT64_C(1) << 63)

const char *link_end_text(enum link_end end)
{
    switch (end) {
#define X(name, text) \
    case name:        \
        return text;
        LINK_END_MAP(X)
#undef X
    }
    check_unreachable();
}

struct link *link_new(enum handshake_role role,
                      const uint8_t psk[HANDSHAKE_PSK_BYTES],
                      const uint8_t ephemeral[HANDSHAKE_EPHEMERAL_BYTES],
                      const struct link_settings *settings,
                      const struct peer_hello *hello,
                      struct moment now)
{
    struct link *l = alloc_zero(sizeof(*l));
    struct peer_frame first = {.kind = PEER_HELLO, .hello = *hello};
    size_t frames_max = settings->output_bytes_max + PEER_FRAME_BYTES_MAX;

    l->settings = *settings;
    l->role = role;
    l->hello = *hello;
    l->begun_ms = now.mono_ms;
    buffer_init(&l->frames, frames_max);
    buffer_init(&l->output, sealed_stream_len_max(frames_max));
    buffer_init(&l->opened,
                PEER_FRAME_BYTES_MAX + SEALED_STREAM_CHUNK_BYTES_MAX);
    peer_encode(&first, &l->frames);
    handshake_init(&l->handshake, role, psk, ephemeral);
    if (role == HANDSHAKE_INITIATOR) {
        uint8_t message[HANDSHAKE_MESSAGE_BYTES];

        handshake_begin(&l->handshake, message);
        buffer_append(&l->output, bytes_of(message, sizeof(message)));
    }
    return l;
}

void link_free(struct link *l)
{
    if (l == NULL) {
        return;
    }
    buffer_done(&l->frames);
    buffer_done(&l->output);
    buffer_done(&l->opened);
    handshake_done(&l->handshake);
    sealed_stream_done(&l->stream);
    free(l);
}

static int end_with(struct link *l, enum link_end end, int rc)
{
    check(rc != 0);
    if (l->end == LINK_OPEN) {
        l->end = end;
    }
    return rc;
}

/* Tell the peer what is wrong with it, if it can be told, and end. */
static int fault(struct link *l,
                 enum link_end end,
                 enum peer_fault code,
                 int rc)
{
    struct peer_frame frame = {
        .kind = PEER_ERROR,
        .error = {.code = code, .text = bytes_text(link_end_text(end))}};

    (void)link_send(l, &frame);
    return end_with(l, end, rc);
}

/* The peer's message is whole. */
static int shake_hands(struct link *l)
{
    struct handshake_keys keys;
    int rc;

    if (l->role == HANDSHAKE_INITIATOR) {
        rc = handshake_finish(&l->handshake, l->message, &keys);
    } else {
        uint8_t answer[HANDSHAKE_MESSAGE_BYTES];

        rc = handshake_answer(&l->handshake, l->message, answer, &keys);
        if (rc == 0) {
            buffer_append(&l->output, bytes_of(answer, sizeof(answer)));
        }
    }
    if (rc == 0) {
        sealed_stream_init(&l->stream, &keys);
        sodium_memzero(&keys, sizeof(keys));
        l->sealed = true;
    }
    handshake_done(&l->handshake);
    return rc;
}

static int feed_handshake(struct link *l, struct bytes *in)
{
    size_t missing = sizeof(l->message) - l->message_len;
    struct bytes some;
    int rc;

    check(bytes_take(in, in->len < missing ? in->len : missing, &some));
    if (some.len > 0) {
        memcpy(l->message + l->message_len, some.data, some.len);
        l->message_len += some.len;
    }
    rc = handshake_check_head(bytes_of(l->message, l->message_len));
    if (rc == 0 && l->message_len == sizeof(l->message)) {
        rc = shake_hands(l);
    }
    if (rc == RC_MALFORMED) {
        return end_with(l, LINK_END_FOREIGN, rc);
    }
    if (rc == RC_UNSUPPORTED) {
        return end_with(l, LINK_END_VERSION, rc);
    }
    return rc == 0 ? 0 : end_with(l, LINK_END_SECRET, rc);
}

static int on_hello(struct link *l,
                    const struct peer_hello *hello,
                    struct moment now)
{
    l->peer_clock = (struct peer_clock){.wall_ms = hello->wall_ms,
                                        .asked_ms = l->begun_ms,
                                        .heard_ms = now.mono_ms};
    l->peer_node = hello->node;
    l->version = peer_version_common(&l->hello, hello);
    return l->version != 0
               ? 0
               : fault(l, LINK_END_VERSION, PEER_FAULT_VERSION, RC_UNSUPPORTED);
}

static void on_ping(struct link *l, uint64_t nonce, struct moment now)
{
    struct peer_frame pong = {
        .kind = PEER_PONG, .nonce = nonce, .wall_ms = now.wall_ms};

    /* Without room the peer does not read, and needs no answer to tell. */
    (void)link_send(l, &pong);
}

static void on_pong(struct link *l,
                    const struct peer_frame *pong,
                    struct moment now)
{
    uint64_t read = pong->nonce ^ BULK_MARK;

    if (read > l->bulk_read && read <= l->bulk_marked) {
        l->bulk_read = read;
    }
    if (l->ping_count != 0 && pong->nonce == l->ping_count) {
        l->unanswered_ms = 0;
        l->ping_due_ms = smaller(
            l->ping_due_ms, l->ping_sent_ms + l->settings.ping_interval_ms / 2);
        l->lag_ms = now.mono_ms - l->ping_sent_ms;
        if (l->pong_count++ == 0 || l->lag_ms < l->distance_ms) {
            l->distance_ms = l->lag_ms;
        }
        l->peer_clock = (struct peer_clock){.wall_ms = pong->wall_ms,
                                            .asked_ms = l->ping_sent_ms,
                                            .heard_ms = now.mono_ms};
    }
}

/* What the link itself has to do with a frame, before `on_frame` sees it. */
static int on_any(struct link *l,
                  const struct peer_frame *frame,
                  struct moment now)
{
    if ((frame->kind == PEER_HELLO) != (l->version == 0)) {
        return fault(l, LINK_END_MALFORMED, PEER_FAULT_MALFORMED, RC_MALFORMED);
    }
    if (frame->kind == PEER_HELLO) {
        return on_hello(l, &frame->hello, now);
    }
    if (frame->kind == PEER_PING) {
        l->peer_fitness = frame->fitness;
        on_ping(l, frame->nonce, now);
    } else if (frame->kind == PEER_PONG) {
        on_pong(l, frame, now);
    } else if (frame->kind == PEER_HAVE) {
        inflight_had(&l->inflight, &frame->vector);
    }
    return 0;
}

static int hand_on(struct link *l,
                   const struct peer_frame *frame,
                   link_on_frame *on_frame,
                   void *context)
{
    int rc;

    if (frame->kind == PEER_PING || frame->kind == PEER_PONG ||
        frame->kind == PEER_SKIPPED) {
        return 0;
    }
    rc = on_frame(context, frame);
    if (rc != 0) {
        return end_with(l, LINK_END_REFUSED, rc);
    }
    if (frame->kind == PEER_ERROR) {
        return end_with(l, LINK_END_ERROR, RC_CLOSED);
    }
    if (frame->kind == PEER_GOODBYE) {
        return end_with(l, LINK_END_GOODBYE, RC_CLOSED);
    }
    return l->end == LINK_OPEN ? 0 : RC_CLOSED;
}

/* Hand on the whole frames that have been opened. */
static int take_frames(struct link *l,
                       struct moment now,
                       link_on_frame *on_frame,
                       void *context)
{
    struct bytes rest = buffer_view(&l->opened);
    struct peer_frame frame;
    int rc;

    while ((rc = peer_decode(&rest, &frame)) == 0) {
        rc = on_any(l, &frame, now);
        if (rc == 0) {
            rc = hand_on(l, &frame, on_frame, context);
        }
        peer_frame_done(&frame);
        if (rc != 0) {
            return rc;
        }
    }
    if (rc != RC_AGAIN) {
        return fault(l, LINK_END_MALFORMED, PEER_FAULT_MALFORMED, RC_MALFORMED);
    }
    buffer_consume(&l->opened, l->opened.len - rest.len);
    return 0;
}

int link_feed(struct link *l,
              struct moment now,
              struct bytes in,
              link_on_frame *on_frame,
              void *context)
{
    int rc = l->end == LINK_OPEN ? 0 : RC_CLOSED;

    l->fed_ms = now.mono_ms;
    if (rc == 0 && !l->sealed) {
        rc = feed_handshake(l, &in);
    }
    while (rc == 0 && l->sealed) {
        rc = sealed_stream_open(&l->stream, &in, &l->opened);
        if (rc == RC_AGAIN) {
            return 0;
        }
        if (rc != 0) {
            return end_with(l, LINK_END_TAMPERED, rc);
        }
        l->proven = true;
        l->heard_ms = now.mono_ms;
        rc = take_frames(l, now, on_frame, context);
    }
    return rc;
}

int link_send(struct link *l, const struct peer_frame *frame)
{
    size_t before = l->frames.len;

    check(frame->kind != PEER_HELLO);
    if (l->end != LINK_OPEN) {
        return RC_CLOSED;
    }
    peer_encode(frame, &l->frames);
    if (l->frames.overflowed) {
        l->frames.overflowed = false;
        l->frames.len = before;
        return RC_BUSY;
    }
    return 0;
}

bool link_takes_news(const struct link *l)
{
    return l->end == LINK_OPEN && l->frames.len < l->settings.output_bytes_max +
                                                      PEER_FRAME_BYTES_MAX / 2;
}

static void mark_bulk(struct link *l)
{
    const struct peer_frame ping = {.kind = PEER_PING,
                                    .fitness = l->fitness,
                                    .nonce = BULK_MARK | l->bulk_sent};

    l->bulk_marked = l->bulk_sent;
    (void)link_send(l, &ping); /* link_tick() repeats it */
}

void link_send_bulk(struct link *l, enum peer_kind kind, struct bytes news)
{
    check(link_send(l, &(struct peer_frame){.kind = kind, .news = news}) == 0);
    l->bulk_sent += news.len;
    if (l->bulk_sent - l->bulk_marked >= LINK_BULK_MARK_BYTES) {
        mark_bulk(l);
    }
}

size_t link_bulk_bytes(const struct link *l)
{
    return (size_t)(l->bulk_sent - l->bulk_read);
}

size_t link_events_room(const struct link *l)
{
    size_t output_max = l->settings.output_bytes_max;
    size_t inflight_max = l->settings.inflight_bytes_max;

    if (l->end != LINK_OPEN || l->frames.len >= output_max ||
        l->inflight.bytes >= inflight_max) {
        return 0;
    }
    return smaller(output_max - l->frames.len,
                   inflight_max - l->inflight.bytes);
}

int link_send_events(struct link *l,
                     uint64_t origin,
                     uint64_t last,
                     struct bytes frame)
{
    check(frame.len > PEER_HEAD_BYTES && frame.len <= PEER_FRAME_BYTES_MAX);
    if (l->end != LINK_OPEN) {
        return RC_CLOSED;
    }
    if (link_events_room(l) == 0 ||
        !inflight_sent(&l->inflight, origin, last, frame.len)) {
        return RC_BUSY;
    }
    buffer_append(&l->frames, frame);
    check(!l->frames.overflowed);
    return 0;
}

size_t link_inflight_bytes(const struct link *l)
{
    return l->inflight.bytes;
}

void link_inflight_forget(struct link *l, uint64_t origin)
{
    inflight_forget(&l->inflight, origin);
}

void link_refuse(struct link *l)
{
    if (l->end == LINK_OPEN) {
        l->end = LINK_END_REFUSED;
    }
}

void link_crowd_out(struct link *l)
{
    check(!link_is_open(l));
    if (l->end == LINK_OPEN) {
        l->end = LINK_END_CROWDED;
    }
}

struct bytes link_output(struct link *l)
{
    if (l->output_sent == l->output.len) {
        buffer_clear(&l->output);
        l->output_sent = 0;
        if (l->sealed && (l->proven || l->role == HANDSHAKE_INITIATOR)) {
            sealed_stream_seal(&l->stream, buffer_view(&l->frames), &l->output);
            buffer_clear(&l->frames);
        }
    }
    return bytes_from(buffer_view(&l->output), l->output_sent);
}

void link_output_sent(struct link *l, size_t n)
{
    check(n <= l->output.len - l->output_sent);
    l->output_sent += n;
}

uint64_t link_deadline_ms(const struct link *l)
{
    uint64_t silent_ms = l->heard_ms + l->settings.silence_timeout_ms;

    if (l->end != LINK_OPEN) {
        return MOMENT_NEVER;
    }
    if (l->version == 0) {
        return l->begun_ms + l->settings.handshake_timeout_ms;
    }
    return silent_ms < l->ping_due_ms ? silent_ms : l->ping_due_ms;
}

void link_tick(struct link *l, struct moment now)
{
    struct peer_frame ping = {.kind = PEER_PING, .fitness = l->fitness};

    if (now.mono_ms < link_deadline_ms(l)) {
        return;
    }
    if (l->version == 0) {
        l->end = LINK_END_HANDSHAKE;
        return;
    }
    if (now.mono_ms >= l->heard_ms + l->settings.silence_timeout_ms) {
        l->end = LINK_END_SILENT;
        return;
    }
    if (l->bulk_read < l->bulk_marked) {
        mark_bulk(l); /* a peer without room drops its PONG */
    }
    ping.nonce = l->ping_count + 1;
    if (link_send(l, &ping) == 0) {
        l->ping_count++;
        l->ping_sent_ms = now.mono_ms;
        l->unanswered_ms = l->unanswered_ms ? l->unanswered_ms : now.mono_ms;
    }
    l->ping_due_ms = now.mono_ms + l->settings.ping_interval_ms;
}

void link_set_fitness(struct link *l, enum peer_fitness fitness)
{
    l->ping_due_ms = fitness != l->fitness ? 0 : l->ping_due_ms;
    l->fitness = fitness;
}

uint32_t link_peer_fitness(const struct link *l)
{
    return l->peer_fitness;
}

bool link_is_late(const struct link *l, uint64_t now_ms)
{
    return l->unanswered_ms != 0 && now_ms >= l->unanswered_ms + LINK_LATE_MS;
}

bool link_is_stalled(const struct link *l, uint64_t now_ms)
{
    return l->unanswered_ms != 0 &&
           now_ms >= larger(l->unanswered_ms + LINK_STALL_MS,
                            l->fed_ms + LINK_LATE_MS);
}

bool link_is_open(const struct link *l)
{
    return l->version != 0 && l->end == LINK_OPEN;
}

enum link_end link_end(const struct link *l)
{
    return l->end;
}

uint64_t link_peer_node(const struct link *l)
{
    return l->peer_node;
}

uint64_t link_lag_ms(const struct link *l)
{
    return l->lag_ms;
}

uint64_t link_distance_ms(const struct link *l)
{
    return l->pong_count < 2 ? 0 : l->distance_ms;
}

const struct peer_clock *link_peer_clock(const struct link *l)
{
    return &l->peer_clock;
}
