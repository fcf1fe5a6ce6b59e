/* SPDX-License-Identifier: Apache-2.0 */
/* The state of one partition's stream, as its leader reports it.
 *
 * Inspections are numbered, and one runs at a time. A caller that needs values
 * from after a certain moment waits for the number that it was given. */
#ifndef ENGINE_NATS_NATS_STREAM_H
#define ENGINE_NATS_NATS_STREAM_H

#include "proto/engine/engine_frame.h"
#include "src/engine/nats/nats_topic.h"

struct nats_stream_state {
    uint64_t first; /* `last` + 1 if the stream is empty */
    uint64_t last;
    uint64_t deleted;                 /* between those two */
    uint64_t created;                 /* a hash of the creation time */
    uint64_t leader;                  /* a hash of the leader's name */
    enum engine_frame_passed missing; /* what a number without a message is */
};

struct nats_stream {
    struct nats_topic *topic;
    uint32_t partition;

    /* `config` is the stream's configuration as JSON, or empty after a failure.
     */
    void (*on_inspected)(struct nats_stream *stream,
                         uint64_t inspection,
                         struct bytes config);

    char name[NATS_TOPIC_STREAM_BYTES];
    struct nats_stream_state state; /* of the last success */
    struct why trouble;             /* of the last failure */
    bool lasting;                   /* that trouble is not an outage */
    bool busy;
    uint64_t finished_ms;
    uint64_t highest; /* a number that the stream is known to have reached */

    /* Private. */
    struct nats_call call;
    struct nats_topic_waiter waiter;
    uint64_t inspection;
    uint64_t floor; /* `highest` when the inspection began */
    uint64_t sent_ms;
    bool again;
    bool missing;
    bool behind; /* a response ended below `floor` */
};

/* The owner zeroes the stream and sets its first three fields before this. */
void nats_stream_init(struct nats_stream *stream);

/* Returns the number of an inspection that begins now or later. */
uint64_t nats_stream_inspect(struct nats_stream *stream);

/* Sends COMPACTED for an ASK or a WRITE, if that applies. */
void nats_stream_tell_compaction(const struct nats_topic *topic,
                                 uint32_t serial);

void nats_stream_tick(struct nats_stream *stream);

#endif
