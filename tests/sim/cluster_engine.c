/* SPDX-License-Identifier: Apache-2.0 */
/* A program responds at once; its frames wait in `out`, and so grow stale. */
#include "tests/sim/cluster_engine.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "proto/engine/engine_record.h"
#include "tests/sim/cluster_filter.h"

#define OUT_BYTES_MAX 4096 /* above it, the program waits for the node */

static void put(struct model_program *p, struct engine_frame frame)
{
    engine_frame_put(&p->out, &frame);
    check(!p->out.overflowed);
}

void model_program_start(struct model_program *p)
{
    buffer_clear(&p->out);
    memset(p->reads, 0, sizeof(p->reads));
    p->hangs = false;
}

static void answer_ask(struct model_program *p, uint32_t serial)
{
    if (p->cut_off) {
        put(p,
            (struct engine_frame){.kind = ENGINE_FRAME_TROUBLE,
                                  .partition = ENGINE_FRAME_NO_PARTITION,
                                  .serial = serial,
                                  .body = bytes_text("no route")});
        return;
    }
    put(p,
        (struct engine_frame){.kind = ENGINE_FRAME_PARTITIONS,
                              .serial = serial,
                              .number = MODEL_PARTITIONS});
    for (uint32_t i = 0; i < MODEL_PARTITIONS; i++) {
        put(p,
            (struct engine_frame){.kind = ENGINE_FRAME_BOUNDS,
                                  .partition = i,
                                  .serial = serial,
                                  .number = p->topic[i].first,
                                  .last = p->topic[i].last});
    }
}

void model_program_receive(struct model_program *p,
                           const struct engine_frame *frame)
{
    uint32_t i = frame->partition;

    check(i < MODEL_PARTITIONS);
    if (p->hangs) {
        return;
    }
    if (frame->kind == ENGINE_FRAME_ASK) {
        answer_ask(p, frame->serial);
    } else if (frame->kind == ENGINE_FRAME_READ) {
        p->reads[i] = (struct model_read){
            frame->serial, frame->number, p->topic[i].failovers};
    } else if (frame->kind == ENGINE_FRAME_STOP) {
        p->reads[i].serial = 0;
    } else if (!p->cut_off) {
        check(frame->kind == ENGINE_FRAME_FIND);
        put(p,
            (struct engine_frame){.kind = ENGINE_FRAME_FOUND,
                                  .partition = i,
                                  .number = p->topic[i].first});
    }
}

static void put_next(struct model_program *p, uint32_t i)
{
    uint64_t number = p->reads[i].next++;
    enum model_record kind = p->topic[i].records[number];
    struct engine_frame frame = {.kind = ENGINE_FRAME_RECORD,
                                 .partition = i,
                                 .serial = p->reads[i].serial,
                                 .number = number};
    CLEANUP(buffer_done) struct buffer body = {.cap = 256};
    char value[96] = "{";

    if (kind != MODEL_HOLE) {
        size_t skip = kind == MODEL_BAD; /* the brace stays, and spoils it */

        (void)sim_filter_print_event(
            p->has_members,
            (uint64_t)p->topic[i].writes[number] * MODEL_PARTITIONS + i,
            value + skip,
            sizeof(value) - skip);
        engine_record_put(&body,
                          &(struct engine_record){
                              .time_ms = p->topic[i].times[number],
                              .key = bytes_text(kind == MODEL_A ? "a" : "b"),
                              .value = bytes_text(value)});
        frame.body = buffer_view(&body);
        put(p, frame);
    } else if (number == p->topic[i].last) {
        frame.kind = ENGINE_FRAME_PASSED;
        put(p, frame);
    }
}

void model_program_work(struct model_program *p, uint64_t count)
{
    for (uint32_t i = 0; i < MODEL_PARTITIONS && !p->hangs; i++) {
        const struct model_partition *partition = &p->topic[i];
        struct model_read *read = &p->reads[i];

        if (read->serial != 0 && (p->cut_off || read->next < partition->first ||
                                  read->next > partition->last + 1 ||
                                  read->failovers != partition->failovers)) {
            put(p,
                (struct engine_frame){.kind = ENGINE_FRAME_ENDED,
                                      .partition = i,
                                      .serial = read->serial,
                                      .body = bytes_text("no continuity")});
            read->serial = 0;
        }
        for (uint64_t n = 0;
             n < count && read->serial != 0 && read->next <= partition->last &&
             p->out.len < OUT_BYTES_MAX;
             n++) {
            put_next(p, i);
        }
    }
}
