/* SPDX-License-Identifier: Apache-2.0 */
/* A ring that is indexed by the number of the slot. */
#include "src/node/http/line_slots.h"

#include "base/check.h"

static struct line_slot *slot_of(struct line_slots *s, uint64_t number)
{
    return &s->slots[number % LINE_SLOTS_COUNT];
}

void line_slots_done(struct line_slots *s)
{
    while (!line_slots_empty(s)) {
        buffer_done(&slot_of(s, s->sent_count++)->result);
    }
}

struct buffer *line_slots_add(struct line_slots *s, size_t line_bytes)
{
    struct line_slot *slot = slot_of(s, s->added_count++);

    check(s->added_count - s->sent_count <= LINE_SLOTS_COUNT);
    slot->line_bytes = line_bytes;
    s->awaited_bytes += line_bytes;
    buffer_init(&slot->result, LINE_QUEUE_LINE_BYTES_MAX);
    return &slot->result;
}

struct buffer *line_slots_result(struct line_slots *s, uint64_t number)
{
    return &slot_of(s, number)->result;
}

void line_slots_send(struct line_slots *s,
                     struct line_response *response,
                     struct client *c)
{
    struct line_slot *slot;

    while (!line_slots_empty(s) &&
           (slot = slot_of(s, s->sent_count))->result.len > 0) {
        buffer_u8(&slot->result, '\n');
        line_response_add(response, c, buffer_view(&slot->result));
        buffer_done(&slot->result);
        s->awaited_bytes -= slot->line_bytes;
        s->sent_count++;
    }
}
