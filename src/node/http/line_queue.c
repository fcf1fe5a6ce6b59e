/* SPDX-License-Identifier: Apache-2.0 */
/* A line is a series of edits to its predecessor. An edit is the number of
 * bytes to keep, the number to overwrite (plus MORE if another edit follows),
 * and the new bytes. The first line feed ends the line, so whatever a longer
 * predecessor leaves behind does no harm. */
#include "src/node/http/line_queue.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"

#include <stdlib.h>
#include <string.h>

#define BLOCK_BYTES ((size_t)8 * 1024)
#define KEEP_MAX 255
#define WRITE_MAX 127
#define MORE 128

/* The worst line alternates between kept and new bytes. */
#define ENCODED_MAX(len) (2 * (len) + 4)

struct line_block {
    struct list node;
    size_t size;
    size_t len;
    size_t read;
    uint8_t data[];
};

void line_queue_init(struct line_queue *q)
{
    list_init(&q->blocks);
    q->bytes = 0;
    buffer_init(&q->pushed, LINE_QUEUE_LINE_BYTES_MAX);
    buffer_init(&q->popped, LINE_QUEUE_LINE_BYTES_MAX);
}

static struct line_block *block_at(struct list *node)
{
    return list_entry(node, struct line_block, node);
}

static void free_block(struct line_queue *q, struct line_block *block)
{
    q->bytes -= block->size;
    list_remove(&block->node);
    free(block);
}

void line_queue_done(struct line_queue *q)
{
    list_each_safe(node, &q->blocks)
    {
        free_block(q, block_at(node));
    }
    buffer_done(&q->pushed);
    buffer_done(&q->popped);
}

static struct line_block *block_with_room(struct line_queue *q, size_t room)
{
    struct line_block *block;

    if (!list_empty(&q->blocks)) {
        block = block_at(q->blocks.prev);
        if (block->size - block->len >= room) {
            return block;
        }
    }
    room = larger(BLOCK_BYTES, 4 * room);
    block = alloc_raw(sizeof(*block) + room);
    block->size = room;
    block->len = block->read = 0;
    list_push_back(&q->blocks, &block->node);
    q->bytes += room;
    return block;
}

static void overwrite(struct buffer *line, size_t at, struct bytes bytes)
{
    size_t within = smaller(bytes.len, line->len - at);

    if (within > 0) {
        memcpy(line->data + at, bytes.data, within);
    }
    buffer_append(line, bytes_from(bytes, within));
    check(!line->overflowed);
}

static bool is_kept(const struct line_queue *q, struct bytes line, size_t at)
{
    return at < q->pushed.len && q->pushed.data[at] == line.data[at];
}

void line_queue_push(struct line_queue *q, struct bytes line)
{
    struct line_block *block = block_with_room(q, ENCODED_MAX(line.len));
    size_t end = line.len;
    size_t at = 0;

    while (end > 0 && is_kept(q, line, end - 1)) {
        end--;
    }
    do {
        size_t keep = 0;
        size_t write = 0;

        for (; at < end && keep < KEEP_MAX && is_kept(q, line, at); at++) {
            keep++;
        }
        for (; at < end && write < WRITE_MAX && !is_kept(q, line, at); at++) {
            block->data[block->len + 2 + write++] = line.data[at];
        }
        block->data[block->len] = (uint8_t)keep;
        block->data[block->len + 1] = (uint8_t)(write + (at < end ? MORE : 0));
        block->len += 2 + write;
    } while (at < end);
    overwrite(&q->pushed, 0, line);
}

struct bytes line_queue_pop(struct line_queue *q)
{
    struct line_block *block;
    const uint8_t *end;
    size_t at = 0;

    if (list_empty(&q->blocks)) {
        return bytes_of(NULL, 0);
    }
    block = block_at(q->blocks.next);
    for (bool more = true; more;) {
        const uint8_t *edit = block->data + block->read;
        size_t write = edit[1] % MORE;

        overwrite(&q->popped, at + edit[0], bytes_of(edit + 2, write));
        at += edit[0] + write;
        block->read += 2 + write;
        more = edit[1] >= MORE;
    }
    if (block->read == block->len) {
        free_block(q, block);
    }
    end = memchr(q->popped.data, '\n', q->popped.len);
    check(end != NULL);
    return bytes_of(q->popped.data, (size_t)(end + 1 - q->popped.data));
}
