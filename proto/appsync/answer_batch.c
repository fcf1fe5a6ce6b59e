/* SPDX-License-Identifier: Apache-2.0 */
/* One event as a batch, in each format. Delivery joins them at their seams. */
#include "proto/appsync/answer.h"
#include "proto/appsync/channel_name.h"
#include "proto/json/json_value.h"

/* Append all but the opening brace. The batch began at the offset `begin`. */
static struct answer_seam members(struct buffer *out,
                                  size_t begin,
                                  const struct answer_event *event)
{
    struct answer_seam seam = {.end = event->end};

    buffer_text(out, "\"channel\":\"");
    channel_name_print(event->channel, out);
    buffer_text(out, "\",\"events\":[");
    seam.value_begin = (uint32_t)(out->len - begin);
    json_value_line(event->content, out);
    seam.value_end = (uint32_t)(out->len - begin);
    buffer_text(out, "],\"cursor\":\"");
    cursor_encode(event->cursor, out);
    buffer_text(out, event->end ? "\",\"end\":true}" : "\"}");
    return seam;
}

void answer_batch_frame(struct buffer *out, const struct answer_event *event)
{
    struct answer_seam seam = members(out, out->len, event);

    buffer_append(out, bytes_of(&seam, sizeof(seam)));
}

void answer_batch_item(struct buffer *out, const struct answer_event *event)
{
    struct answer_seam seam;

    buffer_text(out, "{");
    seam = members(out, out->len - 1, event);
    buffer_append(out, bytes_of(&seam, sizeof(seam)));
}

/* The id follows the data, because it is that of the last event. */
void answer_batch_stream(struct buffer *out, const struct answer_event *event)
{
    size_t begin = out->len;
    struct answer_seam seam;

    buffer_text(out, "event: events\ndata: {");
    seam = members(out, begin, event);
    buffer_text(out, "\nid: ");
    cursor_encode(event->cursor, out);
    buffer_text(out, "\n\n");
    buffer_append(out, bytes_of(&seam, sizeof(seam)));
}
