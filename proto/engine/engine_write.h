/* SPDX-License-Identifier: Apache-2.0 */
/* The bodies of WRITE and WRITTEN (engine_frame.h).
 *
 * Each record goes to the partition that engine_record_partition() gives its
 * key. Records of one write that have the same key are stored in their order,
 * and after one of them has failed, the program begins none of the later ones.
 * A program retries within the timeout only where that can neither repeat nor
 * reorder a record. */
#ifndef PROTO_ENGINE_ENGINE_WRITE_H
#define PROTO_ENGINE_ENGINE_WRITE_H

#include "proto/engine/engine_record.h"

struct engine_write {
    struct bytes topic;
    uint32_t partition_count; /* the topic must have that many; 0: any number */
    bool create;              /* create a missing topic, with at least one */
    bool may_compact;         /* a new topic has the broker's cleanup policy */
    uint64_t retention_ms;    /* of a topic that is created */
    uint64_t timeout_ms;      /* WRITTEN follows within this time */
    uint32_t count;
    struct bytes records; /* for engine_record_take() */
};

enum engine_write_outcome {
    ENGINE_WRITE_STORED,    /* as safely as the engine can */
    ENGINE_WRITE_REPEATED,  /* an earlier record has this `unique` */
    ENGINE_WRITE_TOO_LARGE, /* not stored */
    ENGINE_WRITE_REFUSED,   /* certainly not stored */
    ENGINE_WRITE_UNKNOWN,   /* may be stored, now or later */
};

struct engine_write_result {
    enum engine_write_outcome outcome;
    uint64_t number; /* of the stored or the earlier record; 0: it has none */
};

void engine_write_put(struct buffer *out, const struct engine_write *write);

/* False: the body is not a write with `count` whole records. */
bool engine_write_parse(struct bytes body, struct engine_write *ret);

/* WRITTEN has a sentence that explains the first failure, which may be empty,
 * and one result for each record. */
void engine_write_put_results(struct buffer *out,
                              struct bytes reason,
                              const struct engine_write_result *results,
                              size_t count);

/* False: the body does not have exactly `count` results. */
bool engine_write_parse_results(struct bytes body,
                                struct bytes *ret_reason,
                                struct engine_write_result *ret,
                                size_t count);

#endif
