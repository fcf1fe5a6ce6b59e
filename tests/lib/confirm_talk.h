/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a test of confirmations on one shard. */
#ifndef TESTS_LIB_CONFIRM_TALK_H
#define TESTS_LIB_CONFIRM_TALK_H

#include "base/cleanup.h"
#include "src/node/config/config_sink.h"
#include "src/node/delivery/confirm.h"
#include "tests/lib/shard_world.h"

#define CONFIRM_DELAY_MS 15000

/* Replace the world's sink by one with unconfirmed_after. It does not run. */
static inline void confirm_sink(struct shard_world *w, const char *channel)
{
    CLEANUP(buffer_done) struct buffer json = {.cap = 1024};

    buffer_printf(&json,
                  "{\"name\":\"s\",\"channels\":[\"%s\"],\"engine\":\"e\","
                  "\"topic\":\"t\",\"concurrency_max\":1,\"tries_max\":1,"
                  "\"batch_events_max\":1,\"batch_bytes_max\":1,"
                  "\"batch_wait_ms\":0,\"retry_min_ms\":1,\"retry_max_ms\":1,"
                  "\"parked_max\":0,\"unconfirmed_after_ms\":%d}",
                  channel,
                  CONFIRM_DELAY_MS);
    config_sink_unref(w->catalog_sink);
    w->catalog_sink = config_sink_parse(bytes_text("s"), buffer_view(&json));
    tap_check(w->catalog_sink->error == NULL);
    shard_world_compile_sinks(w);
}

/* The client reads, and its pongs reach the shard. Returns what it has read. */
static inline const char *confirm_read(struct shard_peer *p)
{
    const char *lines;

    shard_world_settle(p->world);
    lines = shard_peer_lines(p);
    shard_world_settle(p->world);
    return lines;
}

/* On /default/a. */
static inline void confirm_publish(struct shard_world *w, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        shard_world_publish(w, "/default/a", "1");
    }
    shard_world_settle(w);
}

/* Events are numbered from 0, in the order of the log. */
static inline struct vector_entry confirm_event(const struct shard_world *w,
                                                size_t n)
{
    return (struct vector_entry){w->log[n]->origin, w->log[n]->sequence};
}

static inline bool confirmed(const struct shard_world *w, size_t n)
{
    return confirm_has(w->shard, confirm_event(w, n));
}

#endif
