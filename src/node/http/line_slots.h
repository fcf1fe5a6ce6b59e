/* SPDX-License-Identifier: Apache-2.0 */
/* The results that an NDJSON request waits for. They arrive in any order, and
 * go to the response in the order of their lines. A zeroed table is empty. */
#ifndef NODE_HTTP_LINE_SLOTS_H
#define NODE_HTTP_LINE_SLOTS_H

#include "src/node/http/line_response.h"

/* No line is parsed while so many wait for their results. */
#define LINE_SLOTS_AWAITED_MAX 256
#define LINE_SLOTS_AWAITED_BYTES_MAX ((size_t)2 << 20)

/* Two more: for a line that was held back (line_end.h), and for the reason why
 * the node stopped reading. */
#define LINE_SLOTS_COUNT (LINE_SLOTS_AWAITED_MAX + 2)

struct line_slot {
    size_t line_bytes;
    struct buffer result; /* len 0: there is none yet */
};

struct line_slots {
    uint64_t added_count; /* which is the number of the next slot */
    uint64_t sent_count;
    size_t awaited_bytes;
    struct line_slot slots[LINE_SLOTS_COUNT];
};

void line_slots_done(struct line_slots *s);

/* Add a slot, and return where its result goes. */
struct buffer *line_slots_add(struct line_slots *s, size_t line_bytes);

/* Where the result goes of a slot that was added earlier. */
struct buffer *line_slots_result(struct line_slots *s, uint64_t number);

/* Move the results whose turn has come to the response. */
void line_slots_send(struct line_slots *s,
                     struct line_response *response,
                     struct client *c);

static inline bool line_slots_empty(const struct line_slots *s)
{
    return s->sent_count == s->added_count;
}

static inline bool line_slots_have_room(const struct line_slots *s)
{
    return s->added_count - s->sent_count < LINE_SLOTS_AWAITED_MAX &&
           s->awaited_bytes < LINE_SLOTS_AWAITED_BYTES_MAX;
}

#endif
