/* SPDX-License-Identifier: Apache-2.0 */
/* Tails, made once, and the frames that are made with them. */
#include "src/node/fanout/delivery.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/text.h"
#include "proto/ws/ws_deflate.h"
#include "proto/ws/ws_frame.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/fanout_state.h"
#include "src/node/fanout/format.h"

#include <stdlib.h>

/* An event's text may grow sixfold by escaping; a chunk, and what a client is
 * given of it, holds one event more than its bound. */
#define ARENA_BYTES_MAX ((size_t)8 << 20)

/* Of each buffer, from one chunk to the next. */
#define ARENA_KEPT_BYTES_MAX ((size_t)1 << 20)

/* A frame with a subscription's begin in front never needs more. */
#define FRAME_OVERHEAD_MAX (WS_FRAME_HEADER_MAX + WS_DEFLATE_STORED_LEN)

/* Below this a compressed frame is hardly smaller than a plain one. */
#define DEFLATE_BYTES_MIN 128

void delivery_arena_init(struct delivery_arena *a, size_t send_buffer_max)
{
    *a = (struct delivery_arena){0};
    buffer_init(&a->text, ARENA_BYTES_MAX);
    buffer_init(&a->deflated, ARENA_BYTES_MAX);
    buffer_init(&a->rendered, send_buffer_max + ARENA_BYTES_MAX);
    a->deflate = ws_deflate_new();
}

void delivery_arena_done(struct delivery_arena *a)
{
    free(a->list);
    free(a->suffixes);
    buffer_done(&a->text);
    buffer_done(&a->deflated);
    buffer_done(&a->rendered);
    ws_deflate_free(a->deflate);
}

void delivery_arena_clear(struct delivery_arena *a)
{
    a->count = 0;
    a->suffix_count = 0;
    buffer_trim(&a->text, ARENA_KEPT_BYTES_MAX);
    buffer_trim(&a->deflated, ARENA_KEPT_BYTES_MAX);
    buffer_trim(&a->rendered, ARENA_KEPT_BYTES_MAX);
    if (a->capacity > 2 * DELIVERY_CHUNK_COUNT_MAX) {
        free(a->list);
        a->list = NULL;
        a->capacity = 0;
    }
}

uint32_t delivery_suffix(struct delivery_arena *a,
                         const struct format *format,
                         const struct answer_event *event)
{
    struct delivery_suffix *suffix;

    if (a->suffix_count == a->suffix_capacity) {
        a->suffix_capacity = a->suffix_capacity * 2 + 64;
        a->suffixes = alloc_resize(a->suffixes,
                                   a->suffix_capacity * sizeof(a->suffixes[0]));
    }
    suffix = &a->suffixes[a->suffix_count];
    *suffix = (struct delivery_suffix){.offset = a->text.len};
    format->print(&a->text, event);
    check(!a->text.overflowed);
    suffix->len = a->text.len - suffix->offset;
    return a->suffix_count++;
}

void delivery_note(struct delivery_arena *a,
                   struct subscription *subscription,
                   uint32_t suffix)
{
    struct client *c = subscription->client;

    if (a->count == a->capacity) {
        a->capacity = a->capacity * 2 + 256;
        a->list = alloc_resize(a->list, a->capacity * sizeof(a->list[0]));
    }
    a->list[a->count++] = (struct delivery){
        .subscription = subscription, .suffix = suffix, .next = 0};
    if (c->last_delivery == 0) {
        c->first_delivery = a->count;
    } else {
        a->list[c->last_delivery - 1].next = a->count;
    }
    c->last_delivery = a->count;
    c->delivery_bytes +=
        (uint32_t)(FRAME_OVERHEAD_MAX + subscription->begin_len +
                   a->suffixes[suffix].len);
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
        suffix->deflated_offset = a->deflated.len;
        ws_deflate_suffix(a->deflate, suffix_text(a, suffix), &a->deflated);
        check(!a->deflated.overflowed);
        suffix->deflated_len = a->deflated.len - suffix->deflated_offset;
    }
    return bytes_of(a->deflated.data + suffix->deflated_offset,
                    suffix->deflated_len);
}

/* Append one data frame. With compression, the part of its own goes in a stored
 * block and the shared part follows, compressed once for all. */
static void render_frame(struct delivery_arena *a,
                         const struct subscription *s,
                         struct delivery_suffix *suffix,
                         struct buffer *out)
{
    struct bytes begin = subscription_begin(s);
    struct bytes end = suffix_text(a, suffix);
    bool deflate =
        s->client->ws.deflate && begin.len + end.len >= DEFLATE_BYTES_MIN;
    size_t stored_len = 0;
    uint8_t *at;

    if (!s->format->framed) {
        buffer_append(out, end);
        return;
    }
    if (deflate) {
        end = deflated_suffix(a, suffix);
        stored_len = WS_DEFLATE_STORED_LEN;
    }
    at = buffer_reserve(out, FRAME_OVERHEAD_MAX + begin.len + end.len);
    check(at != NULL);
    size_t len = ws_frame_header(
        at, WS_FRAME_TEXT, deflate, stored_len + begin.len + end.len);
    if (deflate) {
        ws_deflate_stored(begin.len, at + len);
        len += stored_len;
    }
    memcpy(at + len, begin.data, begin.len);
    memcpy(at + len + begin.len, end.data, end.len);
    buffer_advance(out, len + begin.len + end.len);
}

static void count_deliveries(const struct client *c, uint64_t count)
{
    shard_count(c->shard, deliveries, count);
    shard_count_api(c, api_deliveries, count);
}

static void render_notes(struct client *c, struct buffer *out)
{
    struct delivery_arena *a = &c->shard->fanout->deliveries;
    uint64_t count = 0;

    for (uint32_t i = c->first_delivery; i != 0; i = a->list[i - 1].next) {
        struct delivery *d = &a->list[i - 1];

        render_frame(a, d->subscription, &a->suffixes[d->suffix], out);
        count++;
    }
    c->first_delivery = 0;
    c->last_delivery = 0;
    c->delivery_bytes = 0;
    count_deliveries(c, count);
}

void delivery_render(struct client *client)
{
    if (client->first_delivery != 0) {
        render_notes(client, &client->out);
    }
}

struct buffer *delivery_output(struct client *client)
{
    delivery_render(client);
    return client_output(client);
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
                              const struct vector *at)
{
    size_t bytes = FRAME_OVERHEAD_MAX + subscription->begin_len;

    if (subscription->format->cursors) {
        bytes += sizeof(",\"cursor\":\"\",\"channel\":\"\",\"time\":\"\","
                        "\"identifier\":\"\"") -
                 1 + TEXT_TIME_LEN + TEXT_UUID_LEN +
                 at->count * sizeof(at->entries[0]) * 4 / 3 +
                 subscription_channel(subscription).len;
    }
    return bytes;
}

void delivery_page_give(struct subscription *subscription,
                        struct delivery_mark mark)
{
    struct client *c = subscription->client;
    struct delivery_arena *a = &c->shard->fanout->deliveries;

    for (uint32_t i = mark.suffix_count; i < a->suffix_count; i++) {
        if (subscription->format->add != NULL) {
            subscription->format->add(c, suffix_text(a, &a->suffixes[i]));
        } else {
            render_frame(a, subscription, &a->suffixes[i], delivery_output(c));
        }
    }
    count_deliveries(c, a->suffix_count - mark.suffix_count);
}
