/* SPDX-License-Identifier: Apache-2.0 */
/* The frames between a node and an engine program (weir-nats, weir-kafka or
 * weir-postgres), on a socket that is the program's standard input and output:
 *
 *     u8 kind, u32 partition, u32 serial, u64 number, u64 last, u32 length,
 * body
 *
 * Integers are little-endian. A program only moves records. Names, channels,
 * gaps and the decision where to read belong to the node (src/node/source).
 *
 * A record's *number* counts from 1 within its partition: a JetStream sequence,
 * a row's number in PostgreSQL, or a Kafka offset plus one.
 *
 * A program is either the *reader* of one topic or the *writer* of one engine,
 * so that a slow log never delays a publish. It reconnects by itself, reports
 * each failure with TROUBLE, and exits when the socket closes. The node slows a
 * reader by not reading the socket. */
#ifndef PROTO_ENGINE_ENGINE_FRAME_H
#define PROTO_ENGINE_ENGINE_FRAME_H

#include "base/buffer.h"

#define ENGINE_FRAME_HEAD_BYTES 29
#define ENGINE_FRAME_BODY_BYTES_MAX ((size_t)16 << 20)
#define ENGINE_FRAME_NO_PARTITION UINT32_MAX

enum engine_frame_kind {
    /* From the node. */

    /* The first frame. The body is an engine_open (engine_settings.h). */
    ENGINE_FRAME_OPEN = 'O',

    /* Requests PARTITIONS, and BOUNDS or TROUBLE for each partition that the
     * node takes, all with this `serial`. The body lists those partitions as
     * u32; an empty body means all. The values must come from the partition's
     * leader after the request. A newer ASK replaces an unanswered one. */
    ENGINE_FRAME_ASK = 'A',

    /* Requests FOUND for `partition` and the Unix milliseconds in `number`. The
     * node repeats a request that gets no response. */
    ENGINE_FRAME_FIND = 'F',

    /* Starts sending the records of `partition` from `number` on, in order and
     * with this `serial`. It replaces an earlier READ of the partition. */
    ENGINE_FRAME_READ = 'R',

    /* Stops reading `partition`. There is no response. */
    ENGINE_FRAME_STOP = 'S',

    /* To a writer. The body is an engine_write (engine_write.h). Each gets
     * exactly one WRITTEN with its `serial`, in any order. */
    ENGINE_FRAME_WRITE = 'W',

    /* From the program. */

    /* The topic has `number` partitions. */
    ENGINE_FRAME_PARTITIONS = 'p',

    /* `last` is the highest number that `partition` has used and that a reader
     * may see, or 0. Everything below `number` was trimmed, so an empty
     * partition has `number` = `last` + 1. */
    ENGINE_FRAME_BOUNDS = 'b',

    /* `number` is the first record at or after the time of a FIND, or one past
     * the last. An engine that cannot tell gives its first record. */
    ENGINE_FRAME_FOUND = 'f',

    /* The record `number`; the body is an engine_record (engine_record.h). A
     * program passes over a number only if that is a hole, such as a marker, or
     * after a PASSED for it. It never passes over trimmed records. */
    ENGINE_FRAME_RECORD = 'r',

    /* Up to `number`, nothing remains but the records that were sent. `last`
     * is an engine_frame_passed for the numbers since the previous frame. A
     * program repeats `number` while it passes over holes whose numbers it does
     * not learn, so that the READ does not seem stuck. */
    ENGINE_FRAME_PASSED = 'a',

    /* The READ with this `serial` is over, and the body says why. A program
     * sends this whenever it cannot prove continuity: the position is trimmed
     * or beyond the end, the connection was lost, or the topic was replaced.
     * It never resumes or moves a position by itself. */
    ENGINE_FRAME_ENDED = 'e',

    /* The body is the outcome of a WRITE (engine_write.h). */
    ENGINE_FRAME_WRITTEN = 'w',

    /* The topic of the ASK or WRITE with this `serial` keeps only the last of
     * similar records, and `number` is an engine_frame_compaction. It precedes
     * each response for as long as that is so. */
    ENGINE_FRAME_COMPACTED = 'k',

    /* The body is a sentence for the log, without passwords or payloads.
     * `partition` may be ENGINE_FRAME_NO_PARTITION. */
    ENGINE_FRAME_TROUBLE = 't',

    /* Sentences for the log that are no failures: the program has created a
     * topic, or has found something that an operator should know. */
    ENGINE_FRAME_CREATED = 'c',
    ENGINE_FRAME_WARNING = 'n',
};

enum engine_frame_passed {
    ENGINE_FRAME_HOLES,
    ENGINE_FRAME_DELETED, /* records that the engine no longer has */

    /* The same, in a topic where a newer record can delete older ones. */
    ENGINE_FRAME_SUPERSEDED,
};

enum engine_frame_compaction {
    ENGINE_FRAME_BY_KEY,
    ENGINE_FRAME_BY_SUBJECT, /* weir writes all records on one subject */
};

/* Fields that a kind does not use are zero. */
struct engine_frame {
    uint8_t kind;
    uint32_t partition;
    uint32_t serial;
    uint64_t number;
    uint64_t last;
    struct bytes body;
};

void engine_frame_put(struct buffer *out, const struct engine_frame *frame);

/* Splits one frame off the front; its body is a view into the input. Returns
 * 1, or 0 without a change if the frame is incomplete. RC_TOO_LARGE. */
int engine_frame_take(struct bytes *rest, struct engine_frame *ret);

#endif
