/* SPDX-License-Identifier: Apache-2.0 */
/* An engine's response is binary, and its reason says all that it holds. */
#include "src/node/sink/sink_attempts.h"

#include "base/alloc.h"
#include "base/container/array.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/sink/sink_redact.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void forget_oldest(struct sink_attempts_ring *ring)
{
    struct sink_attempt *a = ring->items[0];

    ring->event_count -= a->count;
    ARRAY_REMOVE(ring->items, ring->count, 0);
    ring->count--;
    buffer_done(&a->body);
    buffer_done(&a->keys);
    free(a->reason);
    free(a);
}

void sink_attempts_done(struct sink_attempts *all)
{
    free(all->decisions.ring);
    for (size_t i = 0; i < 2; i++) {
        while (all->rings[i].count > 0) {
            forget_oldest(&all->rings[i]);
        }
        free((void *)all->rings[i].items);
    }
}

const char *sink_attempts_result_name(enum sink_result result)
{
    static const char *const names[] = {"success", "failure", "no_response"};

    return names[result];
}

static void keep(struct sink_attempts_ring *ring, struct sink_attempt *a)
{
    if (ring->items == NULL) {
        ring->items = (struct sink_attempt **)alloc_array_zero(
            SINK_ATTEMPTS_MAX, sizeof(struct sink_attempt *));
    }
    while (ring->count == SINK_ATTEMPTS_MAX ||
           (ring->count > 0 &&
            ring->event_count + a->count > SINK_ATTEMPTS_EVENTS_MAX)) {
        forget_oldest(ring);
    }
    ring->items[ring->count++] = a;
    ring->event_count += a->count;
}

struct sink_attempt *sink_attempts_add(struct sink_attempts *all,
                                       const struct call *call,
                                       size_t count)
{
    struct sink_attempt *a =
        alloc_zero(alloc_size(sizeof(*a), count, sizeof(a->events[0])));
    char reason[CALL_FAILURE_BYTES_MAX];

    a->number = ++all->added;
    a->status = call->status;
    a->count = count;
    if (!call_invoked(call, reason)) {
        a->result =
            call->status != 0 ? SINK_RESULT_FAILURE : SINK_RESULT_NO_RESPONSE;
        a->reason = alloc_text(reason);
    }
    buffer_init(&a->keys, SIZE_MAX / 4);
    buffer_init(&a->body, CALL_EXCERPT_BYTES);
    a->has_body = call->status != 0 && call->backend->options.engine == NULL;
    if (a->has_body) {
        buffer_append(&a->body,
                      bytes_of(call->answer.data,
                               smaller(call->answer.len, CALL_EXCERPT_BYTES)));
    }
    keep(&all->rings[a->result != SINK_RESULT_SUCCESS], a);
    return a;
}

void sink_attempts_set_event(struct sink_attempt *a,
                             size_t index,
                             const struct event *event)
{
    a->has_null |= bytes_equal_text(event->content, "null");
    a->events[index] = (struct vector_entry){event->origin, event->sequence};
    buffer_blob(&a->keys, event->channel);
    buffer_u64(&a->keys, event->key_digest);
    buffer_u64(&a->keys, event->time_ms);
}

static void erase(struct sink_attempt *a, const struct erasure_table *erasures)
{
    struct bytes rest = buffer_view(&a->keys);
    struct erasure_event e;

    for (size_t i = 0; !a->erased && bytes_take_blob(&rest, &e.channel) &&
                       bytes_take_u64(&rest, &e.key_digest) &&
                       bytes_take_u64(&rest, &e.time_ms);
         i++) {
        e.origin = a->events[i].origin;
        e.sequence = a->events[i].sequence;
        a->erased = erasure_table_covers_ever(erasures, &e);
    }
    if (a->erased) {
        buffer_done(&a->body);
        a->has_body = false;
    }
    if (a->erased && a->reason != NULL) {
        sink_redact_cut(a->reason);
    }
}

void sink_attempts_erase(struct sink_attempts *all,
                         const struct erasure_table *erasures)
{
    uint64_t checked = all->checked_edition == erasures->added_edition
                           ? all->checked_number
                           : 0;

    for (size_t i = 0; i < 2; i++) {
        const struct sink_attempts_ring *ring = &all->rings[i];

        for (size_t k = ring->count;
             k-- > 0 && ring->items[k]->number > checked;) {
            erase(ring->items[k], erasures);
        }
    }
    all->checked_number = all->added;
    all->checked_edition = erasures->added_edition;
}

size_t sink_attempts_count(const struct sink_attempts *all)
{
    return all->rings[0].count + all->rings[1].count;
}

const struct sink_attempt *sink_attempts_at(const struct sink_attempts *all,
                                            size_t index)
{
    return index < all->rings[0].count
               ? all->rings[0].items[index]
               : all->rings[1].items[index - all->rings[0].count];
}

bool sink_attempts_has(const struct sink_attempt *a, struct vector_entry event)
{
    for (size_t i = 0; i < a->count; i++) {
        if (a->events[i].sequence == event.sequence &&
            a->events[i].origin == event.origin) {
            return true;
        }
    }
    return false;
}

const struct sink_attempt *sink_attempts_last(const struct sink_attempts *all,
                                              struct vector_entry event,
                                              bool success)
{
    const struct sink_attempts_ring *ring = &all->rings[!success];

    for (size_t i = ring->count; i-- > 0;) {
        if (sink_attempts_has(ring->items[i], event)) {
            return ring->items[i];
        }
    }
    return NULL;
}

static void print_body(const struct buffer *body, struct buffer *out)
{
    size_t len = smaller(body->len, SINK_ATTEMPTS_BODY_BYTES_MAX);

    /* Cut before a UTF-8 character, not within it. */
    for (int i = 0; i < 3 && len < body->len && body->data[len] >> 6 == 2;
         i++) {
        len--;
    }
    json_edit_string(out, "body", bytes_of(body->data, len));
    json_edit_flag(out, "body_truncated", len < body->len);
}

void sink_attempts_print(const struct sink_attempt *a,
                         uint64_t node,
                         enum sink_attempts_detail detail,
                         struct buffer *out)
{
    uint8_t id[16];

    buffer_printf(out,
                  "{\"key\":\"%016" PRIx64 "%016" PRIx64 "%016" PRIx64 "\"",
                  ~a->time_ms,
                  node,
                  ~a->number);
    json_edit_number(out, "time_ms", a->time_ms);
    json_edit_number(out, "duration_ms", a->duration_ms);
    json_edit_hex(out, "node", node);
    json_edit_text(out, "result", sink_attempts_result_name(a->result));
    json_edit_number(out, "status", (uint64_t)a->status);
    json_edit_text(out, "kind", a->kind);
    json_edit_number(out, "events", a->count);
    if (a->count > 0) {
        event_uuid(a->events[0].origin, a->events[0].sequence, id);
        json_edit_uuid(out, "identifier", id);
    }
    if (a->erased) {
        json_edit_flag(out, "erased", true);
    }
    if (a->reason != NULL) {
        sink_redact_reason(
            bytes_text(a->reason), detail != SINK_ATTEMPTS_REDACTED, out);
    }
    if (a->has_body && detail == SINK_ATTEMPTS_BODY) {
        print_body(&a->body, out);
    }
    buffer_u8(out, '}');
}
