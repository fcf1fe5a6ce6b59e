/* SPDX-License-Identifier: Apache-2.0 */
/* The memory of the arena in delivery.h. */
#include "base/check.h"
#include "proto/ws/ws_deflate.h"
#include "src/node/config/shard_options.h"
#include "src/node/delivery/confirm.h"
#include "src/node/delivery/delivery.h"

#include <stdlib.h>

/* An event's text may grow sixfold by escaping; a chunk, and what a client is
 * given of it, holds one event more than its bound. */
#define ARENA_BYTES_MAX ((size_t)8 << 20)

/* Of each buffer, from one chunk to the next. */
#define ARENA_KEPT_BYTES_MAX ((size_t)1 << 20)

void delivery_arena_init(struct delivery_arena *a,
                         const struct shard_options *o)
{
    *a = (struct delivery_arena){.edition = 1,
                                 .text_max = DELIVERY_CHUNK_BYTES_MAX};
    list_init(&a->clients);
    buffer_init(&a->text, ARENA_BYTES_MAX);
    buffer_init(&a->deflated, ARENA_BYTES_MAX);
    buffer_init(&a->rendered,
                o->rules.limits->send_buffer_max + ARENA_BYTES_MAX);
    buffer_init(&a->begin, UINT8_MAX);
    a->deflate = ws_deflate_new();
    confirm_configure(a, o);
}

void delivery_arena_done(struct delivery_arena *a)
{
    free(a->list);
    free(a->suffixes);
    buffer_done(&a->text);
    buffer_done(&a->deflated);
    buffer_done(&a->rendered);
    buffer_done(&a->begin);
    ws_deflate_free(a->deflate);
    confirm_free(a->confirms);
}

void delivery_arena_clear(struct delivery_arena *a)
{
    check(list_empty(&a->clients));
    a->count = 0;
    a->first_count = 0;
    a->queued = 0;
    a->text_max = DELIVERY_CHUNK_BYTES_MAX;
    a->suffix_count = 0;
    a->edition++;
    buffer_trim(&a->text, ARENA_KEPT_BYTES_MAX);
    buffer_trim(&a->deflated, ARENA_KEPT_BYTES_MAX);
    buffer_trim(&a->rendered, ARENA_KEPT_BYTES_MAX);
    if (a->capacity > 2 * DELIVERY_CHUNK_COUNT_MAX) {
        free(a->list);
        a->list = NULL;
        a->capacity = 0;
    }
}
