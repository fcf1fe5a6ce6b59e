/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a test of resume on one shard, on the channel CHANNEL. */
#ifndef TESTS_LIB_RESUME_TALK_H
#define TESTS_LIB_RESUME_TALK_H

#include "src/node/resume/resume.h"
#include "src/node/resume/resume_round.h"
#include "src/node/resume/resume_table.h"
#include "tests/lib/resume_disk.h"
#include "tests/lib/shard_talk.h"

#define ID "0f8fad5b-d9cb-469f-a165-70867728950e"
#define CHANNEL "/kept/a"
#define WINDOW_MS 120000
#define ROUND_MS RESUME_ROUND_MS

/* Handle the subscribe that `p` has sent, and put its record on disk. */
static inline struct shard_peer *joined(struct shard_peer *p)
{
    struct shard_world *w = p->world;
    CLEANUP(buffer_done) struct buffer file = {0};

    shard_world_settle(w);
    resume_disk_save(w->resumes, &file);
    shard_world_wait(w, 1);
    shard_world_settle(w);
    return p;
}

/* A subscriber with the world's key. Its frames have not been read. */
static inline struct shard_peer *join(struct shard_world *w, const char *id)
{
    struct shard_peer *p = shard_world_websocket(w);

    shard_peer_subscribe(p, id, CHANNEL);
    return joined(p);
}

static inline void publish(struct shard_world *w, const char *event)
{
    shard_world_publish(w, CHANNEL, event);
    shard_world_settle(w);
}

static inline void cut(struct shard_peer *p)
{
    shard_world_settle(p->world);
    shard_peer_end(p, true);
    shard_world_settle(p->world);
}

/* Let time pass while `p` reads, and so responds to pings. */
static inline void listen_for(struct shard_peer *p, uint64_t ms)
{
    for (; ms > 0; ms -= 100) {
        shard_world_wait(p->world, 100);
        (void)shard_peer_lines(p);
        shard_world_turn(p->world);
    }
}

#endif
