/* SPDX-License-Identifier: Apache-2.0 */
/* A queue of text lines that stores only how each line differs from the one
 * before it. The results of consecutive publishes differ in a digit or two, so
 * each takes about three bytes. The owner bounds the queue by `bytes`. */
#ifndef NODE_HTTP_LINE_QUEUE_H
#define NODE_HTTP_LINE_QUEUE_H

#include "base/buffer.h"
#include "base/container/list.h"

#define LINE_QUEUE_LINE_BYTES_MAX ((size_t)1 << 20)

struct line_queue {
    struct list blocks;
    size_t bytes;         /* the memory of the blocks */
    struct buffer pushed; /* the last line at each end */
    struct buffer popped;
};

void line_queue_init(struct line_queue *q);
void line_queue_done(struct line_queue *q);

/* The line ends with its only line feed. */
void line_queue_push(struct line_queue *q, struct bytes line);

/* The oldest line, valid until the next pop; len 0: the queue is empty. */
struct bytes line_queue_pop(struct line_queue *q);

#endif
