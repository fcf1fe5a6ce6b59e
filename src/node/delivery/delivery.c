/* SPDX-License-Identifier: Apache-2.0 */
/* Tails, made once, and the frames that are made with them. */
#include "src/node/delivery/delivery.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/text.h"
#include "proto/ws/ws_deflate.h"
#include "proto/ws/ws_frame.h"
#include "src/node/client/ping.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/confirm.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"

/* Batches are kept for other readers while the arena's text is shorter. */
#define BATCHES_BYTES_MAX ((size_t)1 << 20)

/* A frame with a subscription's begin in front never needs more. */
#define FRAME_OVERHEAD_MAX (WS_FRAME_HEADER_MAX + WS_DEFLATE_STORED_LEN)

/* Room for the message that may follow a page, such as `live`. */
#define PAGE_TRAILER_BYTES 512

/* Below this a compressed frame is hardly smaller than a plain one. */
#define DEFLATE_BYTES_MIN 128

/* Clients are queued in the order of their first notes. */
bool delivery_arena_sent(const struct delivery_arena *a, uint32_t count)
{
    return list_empty(&a->clients) ||
           list_entry(a->clients.next, struct client, send_node)
                   ->first_delivery > count;
}

uint32_t delivery_suffix(struct delivery_arena *a,
                         const struct format *format,
                         const struct answer_event *event)
{
    struct delivery_suffix *suffix;

    if (a->suffix_count == a->suffix_capacity) {
        a->suffix_capacity = a->suffix_capacity * 2 + 64;
        a->suffixes = alloc_array_resize(
            a->suffixes, a->suffix_capacity, sizeof(a->suffixes[0]));
    }
    suffix = &a->suffixes[a->suffix_count];
    *suffix = (struct delivery_suffix){.offset = (uint32_t)a->text.len};
    if (a->confirms != NULL && format->framed &&
        confirm_delay_ms(a->confirms, event->channel) > 0) {
        suffix->event = (struct vector_entry){event->origin, event->sequence};
    }
    format->print(&a->text, event);
    check(!a->text.overflowed);
    suffix->len = (uint32_t)a->text.len - suffix->offset;
    return a->suffix_count++;
}

static inline __attribute__((always_inline)) void add_note(
    struct delivery_arena *a,
    struct subscription *subscription,
    uint32_t suffix)
{
    struct client *c = subscription->client;

    if (a->count == a->capacity) {
        a->capacity = a->capacity * 2 + 256;
        a->list = alloc_array_resize(a->list, a->capacity, sizeof(a->list[0]));
    }
    a->list[a->count++] = (struct delivery){
        .subscription = subscription, .last = suffix, .count = 1};
    if (c->last_delivery == 0) {
        c->first_delivery = a->count;
        a->first_count++;
        a->queued++;
    } else {
        a->list[c->last_delivery - 1].next = a->count;
    }
    c->last_delivery = a->count;
    if (list_empty(&c->send_node)) {
        list_push_back(&a->clients, &c->send_node);
    }
}

void delivery_note(struct delivery_arena *a,
                   struct subscription *subscription,
                   uint32_t suffix)
{
    struct client *c = subscription->client;
    struct delivery *d =
        c->last_delivery != 0 ? &a->list[c->last_delivery - 1] : NULL;

    c->delivery_bytes +=
        (uint32_t)(FRAME_OVERHEAD_MAX + subscription->begin_len +
                   a->suffixes[suffix].len);
    if (d == NULL || d->subscription != subscription ||
        (d->count > 1 && suffix - d->last != d->step)) {
        add_note(a, subscription, suffix);
        return;
    }
    d->step = suffix - d->last;
    d->last = suffix;
    d->count++;
}

/* With an empty note, the client is treated like any other of the chunk. */
void delivery_queue(struct delivery_arena *a, struct client *client)
{
    add_note(a,
             list_entry(
                 client->subscriptions.next, struct subscription, client_node),
             0);
    a->list[a->count - 1].count = 0;
}

static struct bytes suffix_text(const struct delivery_arena *a,
                                const struct delivery_suffix *suffix)
{
    return bytes_of(a->text.data + suffix->offset, suffix->len);
}

static struct bytes deflated_suffix(struct delivery_arena *a,
                                    struct delivery_suffix *suffix)
{
    if (suffix->deflated_len == 0) {
        suffix->deflated_offset = (uint32_t)a->deflated.len;
        ws_deflate_suffix(a->deflate, suffix_text(a, suffix), &a->deflated);
        check(!a->deflated.overflowed);
        suffix->deflated_len =
            (uint32_t)a->deflated.len - suffix->deflated_offset;
    }
    return bytes_of(a->deflated.data + suffix->deflated_offset,
                    suffix->deflated_len);
}

/* The part of its own goes in a stored block, and the shared part follows,
 * compressed once for all. */
static void render_deflated(struct delivery_arena *a,
                            struct bytes begin,
                            struct delivery_suffix *suffix,
                            struct buffer *out)
{
    struct bytes end = deflated_suffix(a, suffix);
    uint8_t *at = buffer_reserve(out, FRAME_OVERHEAD_MAX + begin.len + end.len);
    size_t len;

    check(at != NULL);
    len = ws_frame_header(
        at, WS_FRAME_TEXT, true, WS_DEFLATE_STORED_LEN + begin.len + end.len);
    ws_deflate_stored(begin.len, at + len);
    len += WS_DEFLATE_STORED_LEN;
    memcpy(at + len, begin.data, begin.len);
    memcpy(at + len + begin.len, end.data, end.len);
    buffer_advance(out, len + begin.len + end.len);
}

/* Append a suffix, as a frame that starts with `begin` if it is `framed`. */
static inline __attribute__((always_inline)) void render_suffix(
    struct delivery_arena *a,
    bool framed,
    bool deflate,
    struct bytes begin,
    struct delivery_suffix *suffix,
    struct buffer *out)
{
    struct bytes end = suffix_text(a, suffix);
    size_t len = begin.len + end.len;
    uint8_t *at;

    if (!framed) {
        buffer_append(out, end);
    } else if (deflate && len >= DEFLATE_BYTES_MIN) {
        render_deflated(a, begin, suffix, out);
    } else {
        if (out->capacity - out->len < WS_FRAME_HEADER_MAX + len) {
            check(buffer_reserve(out, WS_FRAME_HEADER_MAX + len) != NULL);
        }
        at = out->data + out->len;
        at += ws_frame_header(at, WS_FRAME_TEXT, false, len);
        out->len = (size_t)(at - out->data) + len;
        memcpy(at, begin.data, begin.len);
        memcpy(at + begin.len, end.data, end.len);
    }
}

static struct answer_seam seam_of(const struct delivery_arena *a,
                                  const struct delivery_suffix *suffix)
{
    struct answer_seam seam;

    memcpy(&seam,
           a->text.data + suffix->offset + suffix->len - sizeof(seam),
           sizeof(seam));
    return seam;
}

/* Append a part of the arena's text to that text, which may move. */
static void repeat(struct delivery_arena *a, size_t offset, size_t len)
{
    uint8_t *at = buffer_reserve(&a->text, len);

    check(at != NULL);
    memcpy(at, a->text.data + offset, len);
    buffer_advance(&a->text, len);
}

/* Join the note's first events, up to another channel or the end of a stream.
 */
static void join(struct delivery_arena *a,
                 struct delivery note,
                 struct delivery_batch *ret)
{
    uint32_t index = note.last - (note.count - 1) * note.step;
    const struct delivery_suffix *last = &a->suffixes[index];
    struct answer_seam seam = seam_of(a, last);

    *ret = (struct delivery_batch){.edition = a->edition,
                                   .note = note,
                                   .count = 1,
                                   .suffix.offset = (uint32_t)a->text.len};
    repeat(a, last->offset, seam.value_end);
    for (; ret->count < note.count && !seam.end; ret->count++) {
        const struct delivery_suffix *next = &a->suffixes[index += note.step];
        struct answer_seam its = seam_of(a, next);

        if (!bytes_equal(
                bytes_of(a->text.data + last->offset, seam.value_begin),
                bytes_of(a->text.data + next->offset, its.value_begin))) {
            break;
        }
        last = next;
        seam = its;
        buffer_text(&a->text, ",");
        repeat(a,
               last->offset + seam.value_begin,
               seam.value_end - seam.value_begin);
    }
    repeat(a,
           last->offset + seam.value_end,
           last->len - sizeof(seam) - seam.value_end);
    ret->suffix.len = (uint32_t)a->text.len - ret->suffix.offset;
}

/* `out` is NULL for a format that has `add`. */
static void render_batches(struct delivery_arena *a,
                           struct delivery note,
                           struct buffer *out)
{
    const struct subscription *s = note.subscription;

    buffer_clear(&a->begin);
    if (s->format->framed) {
        answer_batch_begin(&a->begin, subscription_id(s));
    }
    while (note.count > 0) {
        uint32_t first = note.last - (note.count - 1) * note.step;
        struct delivery_batch *b = &a->batches[first % DELIVERY_BATCHES_MAX];
        struct delivery_mark mark = delivery_mark(a);

        if (b->edition != a->edition || b->note.last != note.last ||
            b->note.count != note.count || b->note.step != note.step) {
            join(a, note, b);
        }
        if (out == NULL) {
            s->format->add(s->client, suffix_text(a, &b->suffix));
        } else {
            render_suffix(a,
                          s->format->framed,
                          s->client->ws.deflate,
                          buffer_view(&a->begin),
                          &b->suffix,
                          out);
        }
        note.count -= b->count;
        if (mark.text_len > BATCHES_BYTES_MAX) {
            a->text.len = mark.text_len;
            a->deflated.len = mark.deflated_len;
            b->edition = 0;
        }
    }
}

/* Append the events of a note, as frames if its format has them. */
static void render_note(struct delivery_arena *a,
                        struct delivery note,
                        struct buffer *out)
{
    const struct subscription *s = note.subscription;
    struct bytes begin = subscription_begin(s);
    bool framed = s->format->framed;
    bool deflate = s->client->ws.deflate;
    uint32_t index = note.last - (note.count - 1) * note.step;

    if (s->format->batch) {
        render_batches(a, note, out);
        return;
    }
    if (framed) {
        for (; note.count > 0; note.count--, index += note.step) {
            render_suffix(a, true, deflate, begin, &a->suffixes[index], out);
        }
        return;
    }
    for (; note.count > 0; note.count--, index += note.step) {
        if (begin.len > 0) { /* the name is shorter than the counted `begin` */
            answer_stream_name(out, subscription_id(s));
        }
        render_suffix(a, false, deflate, begin, &a->suffixes[index], out);
    }
}

static void count_deliveries(const struct client *c, uint64_t count)
{
    shard_count(c->shard, deliveries, count);
    shard_count_api(c, api_deliveries, count);
}

static inline __attribute__((always_inline)) void render_notes(
    struct client *c, struct buffer *out)
{
    struct delivery_arena *a = &c->shard->fanout->deliveries;
    uint64_t count = 0;
    bool pings = false;

    /* An aborted client is in no queue, so its chunk may have ended. */
    uint32_t first = c->aborted ? 0 : c->first_delivery;

    for (uint32_t i = first; i != 0; i = a->list[i - 1].next) {
        struct delivery d = a->list[i - 1];

        render_note(a, d, out);
        if (a->confirms != NULL) {
            pings |= confirm_sent(&a->list[i - 1]);
        }
        count += d.count;
    }
    if (pings) {
        (void)ping_send(c, out);
    }
    a->queued -= first != 0;
    c->first_delivery = 0;
    c->last_delivery = 0;
    c->delivery_bytes = 0;
    count_deliveries(c, count);
}

void delivery_render(struct client *client)
{
    if (client->first_delivery == 0) {
        return;
    }
    render_notes(client, &client->out);
    if (!list_empty(&client->send_node)) {
        list_remove(&client->send_node);
        client_send(client);
    }
}

struct buffer *delivery_output(struct client *client)
{
    delivery_render(client);
    client_send(client);
    return &client->out;
}

struct buffer *delivery_rendered(struct client *client)
{
    struct buffer *out = &client->shard->fanout->deliveries.rendered;

    if (client->out.len > 0 || client->first_delivery == 0) {
        delivery_render(client);
        return &client->out;
    }
    buffer_clear(out);
    render_notes(client, out);
    return out;
}

struct delivery_mark delivery_mark(const struct delivery_arena *a)
{
    return (struct delivery_mark){.suffix_count = a->suffix_count,
                                  .text_len = a->text.len,
                                  .deflated_len = a->deflated.len};
}

void delivery_truncate(struct delivery_arena *a, struct delivery_mark mark)
{
    a->suffix_count = mark.suffix_count;
    a->edition++;
    a->text.len = mark.text_len;
    a->deflated.len = mark.deflated_len;
}

size_t delivery_page_add(struct delivery_arena *a,
                         const struct subscription *subscription,
                         const struct answer_event *event)
{
    uint32_t suffix = delivery_suffix(a, subscription->format, event);

    return FRAME_OVERHEAD_MAX + subscription->begin_len +
           a->suffixes[suffix].len;
}

size_t delivery_page_overhead(const struct subscription *subscription,
                              size_t origins)
{
    size_t bytes = FRAME_OVERHEAD_MAX + subscription->begin_len;
    size_t checks = subscription->scope != NULL ? (origins + 1) / 2 : 0;

    if (subscription->format->cursors) {
        bytes += sizeof(",\"cursor\":\"\",\"channel\":\"\",\"time\":\"\","
                        "\"identifier\":\"\"") -
                 1 + TEXT_TIME_LEN + TEXT_UUID_LEN +
                 (origins + checks) * sizeof(struct vector_entry) * 4 / 3 +
                 subscription_channel(subscription).len;
    }
    return bytes;
}

void delivery_page_give(struct subscription *subscription,
                        struct delivery_mark mark,
                        size_t bytes)
{
    struct client *c = subscription->client;
    struct delivery_arena *a = &c->shard->fanout->deliveries;
    struct delivery page = {.subscription = subscription,
                            .last = a->suffix_count - 1,
                            .step = 1,
                            .count = a->suffix_count - mark.suffix_count};

    if (subscription->format->add != NULL && subscription->format->batch) {
        render_batches(a, page, NULL);
    } else if (subscription->format->add != NULL) {
        for (uint32_t i = mark.suffix_count; i < a->suffix_count; i++) {
            subscription->format->add(c, suffix_text(a, &a->suffixes[i]));
        }
    } else if (page.count > 0) {
        struct buffer *out = delivery_output(c);

        /* Growing by steps would copy the page and need twice its memory. */
        (void)buffer_reserve(out, bytes + PAGE_TRAILER_BYTES);
        render_note(a, page, out);
        if (a->confirms != NULL && confirm_sent(&page)) {
            (void)ping_send(c, out);
        }
    }
    count_deliveries(c, page.count);
}
