/* SPDX-License-Identifier: Apache-2.0 */
/* A record of an engine, as a node and an engine program exchange it. All
 * fields are views. */
#ifndef PROTO_ENGINE_ENGINE_RECORD_H
#define PROTO_ENGINE_ENGINE_RECORD_H

#include "base/buffer.h"

/* A reader drops the fields of a larger record, and sets `too_large`. */
#define ENGINE_RECORD_BYTES_MAX ((size_t)1 << 20)

/* The headers that weir writes. */
#define ENGINE_RECORD_CHANNEL "weir-channel" /* without the API's ID */
#define ENGINE_RECORD_IDEMPOTENCY "weir-idempotency-key" /* a publisher's */
#define ENGINE_RECORD_IDENTIFIER "weir-identifier"       /* of a sink's event */
#define ENGINE_RECORD_END "weir-end" /* "true": the event ends its stream */

struct engine_record {
    uint64_t time_ms; /* Unix time; 0: unknown. A writer ignores it */
    bool too_large;
    bool tombstone;       /* a writer to Kafka gives it no value */
    struct bytes key;     /* chooses the partition; len 0: none */
    struct bytes subject; /* from JetStream; a writer ignores it */
    struct bytes unique;  /* for a writer: ASCII text by which JetStream and
                             PostgreSQL recognize a repeat; len 0: none */
    struct bytes headers; /* see engine_record_add_header() */
    struct bytes value;
};

void engine_record_put(struct buffer *out, const struct engine_record *record);

/* Splits one record off the front. False: the bytes are not a record. */
bool engine_record_take(struct bytes *rest, struct engine_record *ret);

/* Headers are pairs of name and value. */
void engine_record_add_header(struct buffer *headers,
                              struct bytes name,
                              struct bytes value);
bool engine_record_next_header(struct bytes *rest,
                               struct bytes *ret_name,
                               struct bytes *ret_value);

/* The value of the last header with this name, in any letter case. */
bool engine_record_header(const struct engine_record *record,
                          const char *name,
                          struct bytes *ret);

/* The partition that Kafka's Java producer gives this key. */
uint32_t engine_record_partition(struct bytes key, uint32_t partition_count);

#endif
