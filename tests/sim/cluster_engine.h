/* SPDX-License-Identifier: Apache-2.0 */
/* A model of an engine's topic, and of the programs that read it
 * (proto/engine/engine_frame.h). The nth record that is written to partition p
 * has n * MODEL_PARTITIONS + p as its value. Until a failover, n is its number.
 */
#ifndef TESTS_SIM_CLUSTER_ENGINE_H
#define TESTS_SIM_CLUSTER_ENGINE_H

#include "proto/engine/engine_frame.h"

#define MODEL_PARTITIONS 3
#define MODEL_RECORDS_MAX 1024 /* of a partition */

enum model_record {
    MODEL_A, /* an event of /engine/a */
    MODEL_B,
    MODEL_BAD,
    MODEL_HOLE, /* such as a transaction marker */
};

struct model_partition {
    uint64_t first;
    uint64_t last;
    uint8_t records[MODEL_RECORDS_MAX + 1]; /* by number */
    uint16_t writes[MODEL_RECORDS_MAX + 1]; /* which write each was */
    uint64_t times[MODEL_RECORDS_MAX + 1];
    bool lost[MODEL_RECORDS_MAX + 1]; /* a failover has freed that number */
    uint16_t write_count;
    unsigned failovers;
};

struct model_program {
    const struct model_partition *topic; /* all of its partitions */
    bool cut_off;                        /* from the engine */
    bool hangs;
    bool has_members;  /* its records do, for filters (cluster_filter.h) */
    struct buffer out; /* frames that the node has yet to read */
    struct model_read {
        uint32_t serial; /* 0: none */
        uint64_t next;
        unsigned failovers; /* before it began */
    } reads[MODEL_PARTITIONS];
};

/* A new process takes the place of the last. */
void model_program_start(struct model_program *p);

void model_program_receive(struct model_program *p,
                           const struct engine_frame *frame);

/* Continues each READ by up to `count` records. */
void model_program_work(struct model_program *p, uint64_t count);

#endif
