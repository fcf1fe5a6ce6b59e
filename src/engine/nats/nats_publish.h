/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes single records to a stream, and repeats them where that is safe.
 *
 * A record is sent again if it certainly was not stored, or if its `unique`
 * lets the stream recognize it within the duplicate window. While the stream
 * has no leader, records wait in its queue. */
#ifndef ENGINE_NATS_NATS_PUBLISH_H
#define ENGINE_NATS_NATS_PUBLISH_H

#include "proto/engine/engine_write.h"
#include "src/engine/nats/nats_stream.h"

struct nats_publish_target;

struct nats_publish {
    struct engine_record record;

    /* Never runs inside nats_publish_start(). `reason` explains a failure. */
    void (*on_done)(struct nats_publish *publish,
                    struct engine_write_result result,
                    const char *reason);

    /* Private; zeroed at first. */
    struct nats_publish_target *target;
    struct nats_call call;
    struct list link;
    uint64_t doubt_ms; /* when the first attempt without a result was sent */
    uint64_t sent_ms;
};

/* A target lives as long as the process. */
struct nats_publish_target *nats_publish_target(struct nats_topic *topic,
                                                uint32_t partition);

void nats_publish_start(struct nats_publish *publish,
                        struct nats_publish_target *target);

/* Sends the records that were started. */
void nats_publish_run(void);

/* Gives up a started record, without a callback. Returns REFUSED or UNKNOWN. */
enum engine_write_outcome nats_publish_cancel(struct nats_publish *publish,
                                              struct why *why);

void nats_publish_tick(void);

#endif
