/* SPDX-License-Identifier: Apache-2.0 */
/* A single node has no hub, so the shards tick the store too. */
#include "src/node/resume/resume_table.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "base/larger.h"
#include "cluster/resume/resume_store.h"
#include "src/node/client/shard_state.h"
#include "src/node/resume/resume.h"
#include "src/node/resume/resume_round.h"
#include "src/node/resume/resume_session.h"
#include "src/node/resume/resume_user.h"

#include <stdlib.h>

static void schedule(struct shard *shard)
{
    const struct resume_table *t = shard->resumes;

    shard->resume_due_ms =
        smaller(t->poll_ms, smaller(t->round_ms, t->sweep_ms));
}

static bool sweeps(const struct shard *shard)
{
    return shard->options.resumes != NULL &&
           resume_store_stat(shard->options.resumes).bytes > 0;
}

void resume_table_review(struct shard *shard)
{
    if (shard->options.resumes != NULL) {
        resume_store_set_limit(shard->options.resumes,
                               shard->options.rules.limits->resume_bytes_max);
    }
}

void resume_table_init(struct shard *shard)
{
    struct resume_table *t = shard->resumes = alloc_zero(sizeof(*t));
    const uint64_t run[] = {
        shard->options.node, shard->options.index, shard->options.random_seed};

    t->owner = hash_name(bytes_of(run, sizeof(run)));
    list_init(&t->sessions);
    list_init(&t->unvisited);
    list_init(&t->waiting);
    list_init(&t->questions);
    resume_table_review(shard);
    t->poll_ms = t->round_ms = t->sweep_ms = MOMENT_NEVER;
    if (sweeps(shard)) {
        t->sweep_ms = 0;
    }
    schedule(shard);
}

void resume_table_done(struct shard *shard)
{
    struct resume_table *t = shard->resumes;

    list_splice_back(&t->sessions, &t->unvisited);
    list_each_safe(node, &t->sessions)
    {
        resume_session_free(
            list_entry(node, struct resume_session, node)->client);
    }
    resume_user_done(shard);
    resume_round_stop(t);
    free(t);
    shard->resumes = NULL;
}

static void sweep(struct shard *shard)
{
    bool more = resume_store_tick(shard->options.resumes, shard->now);
    size_t lost = resume_store_take_lost(shard->options.resumes);

    shard->resumes->sweep_ms = more ? shard->now.mono_ms + 1 : MOMENT_NEVER;
    if (lost > 0) {
        shard_count(shard, resumes_lost, lost);
        shard_tell(shard,
                   SHARD_RESUME_LOST,
                   "-",
                   "the client reached a node before its resume state did");
    }
}

void resume_table_tick(struct shard *shard)
{
    struct resume_table *t = shard->resumes;
    uint64_t now_ms = shard->now.mono_ms;

    if (t->poll_ms != MOMENT_NEVER) {
        resume_poll(shard);
    }
    if (now_ms >= t->sweep_ms) {
        sweep(shard);
    }
    if (now_ms >= t->round_ms) {
        if (list_empty(&t->sessions) && list_empty(&t->unvisited) &&
            list_empty(&t->questions)) {
            resume_round_stop(t);
        } else {
            resume_round_run(shard);
        }
    }
    if (t->sweep_ms == MOMENT_NEVER && sweeps(shard)) {
        t->sweep_ms = now_ms + RESUME_TABLE_SWEEP_MS;
    }
    schedule(shard);
}
