/* SPDX-License-Identifier: Apache-2.0 */
/* Rounds, the wait for the disk, and the sweep. */
#include "src/node/resume/resume_table.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/resume/resume_session.h"
#include "src/node/resume/resume_state.h"

#include <stdlib.h>

#define SAVING_POLL_MS 1

/* The sweep works in slices, so that it does not delay events. */
#define SWEEP_SLICE_KEYS 128
#define SWEEP_SLICE_MS 10

/* So long an ended subscription waits for its last pong. */
#define ENDED_ROUNDS_MAX 3

static void schedule(struct shard *shard)
{
    const struct resume_table *t = shard->resumes;

    shard->resume_due_ms =
        smaller(t->saving_ms, smaller(t->round_ms, t->sweep_ms));
}

static bool sweeps(const struct shard *shard)
{
    return shard->options.index == 0 && shard->options.resumes != NULL &&
           registry_live_bytes(shard->options.resumes) > 0;
}

void resume_table_init(struct shard *shard)
{
    struct resume_table *t = shard->resumes = alloc_zero(sizeof(*t));
    const uint64_t run[] = {
        shard->options.node, shard->options.index, shard->options.random_seed};

    t->owner = hash_name(bytes_of(run, sizeof(run)));
    list_init(&t->sessions);
    list_init(&t->saving);
    t->saving_ms = t->round_ms = t->sweep_ms = MOMENT_NEVER;
    if (sweeps(shard)) {
        t->sweep_ms = 0;
    }
    schedule(shard);
}

static void stop(struct resume_table *t)
{
    resume_entry_unref(t->mark);
    resume_entry_unref(t->next_mark);
    resume_entry_unref(t->walked);
    t->mark = t->next_mark = t->walked = NULL;
    t->round_ms = MOMENT_NEVER;
}

void resume_table_done(struct shard *shard)
{
    struct resume_table *t = shard->resumes;

    list_each_safe(node, &t->sessions)
    {
        resume_session_free(
            list_entry(node, struct resume_session, node)->client);
    }
    stop(t);
    free(t);
    shard->resumes = NULL;
}

static void write_mark(struct shard *shard)
{
    struct resume_table *t = shard->resumes;

    resume_entry_unref(t->mark);
    t->mark = resume_entry_ref(t->next_mark);
    t->marked = shard->now;
    resume_record_put_mark(
        shard->options.resumes, shard->now.wall_ms, t->owner, t->mark->at);
    shard_count(shard, resume_writes, 1);
}

void resume_table_start(struct shard *shard)
{
    struct resume_table *t = shard->resumes;

    if (t->mark == NULL) {
        t->next_mark = resume_entry_ref(resume_session_walked(shard));
        write_mark(shard);
        t->round_ms = shard->now.mono_ms + RESUME_TABLE_ROUND_MS;
        schedule(shard);
    }
}

/* Make the record true for the next mark. `lapsed`: the shard has been silent
 * for so long that nodes may have deleted the record. */
static void settle(struct shard *shard, struct resume_entry *e, bool lapsed)
{
    enum resume_record_state state =
        resume_entry_covers(e, shard->resumes->next_mark)
            ? RESUME_RECORD_FOLLOWS
            : RESUME_RECORD_LAGS;

    if (e->subscription == NULL && ++e->rounds_ended >= ENDED_ROUNDS_MAX) {
        resume_session_finish(e);
        return;
    }
    if (!lapsed && state == e->record.state &&
        (state == RESUME_RECORD_FOLLOWS || !e->moved) &&
        shard->now.wall_ms < e->record.written_ms + RESUME_RECORD_RENEW_MS) {
        return;
    }
    if (resume_entry_owns(e, lapsed)) {
        resume_entry_write(e, state);
    } else {
        resume_entry_free(e); /* another connection has taken it over */
    }
}

static void round_on(struct shard *shard)
{
    struct resume_table *t = shard->resumes;
    struct resume_position *walked = resume_session_walked(shard);
    bool lapsed = shard->now.wall_ms > t->marked.wall_ms +
                                           RESUME_RECORD_HEARTBEAT_MS +
                                           RESUME_RECORD_GRACE_MS;

    list_each(node, &t->sessions)
    {
        struct resume_session *session =
            list_entry(node, struct resume_session, node);

        list_each_safe(entry, &session->entries)
        {
            settle(shard, list_entry(entry, struct resume_entry, node), lapsed);
        }
        resume_session_probe(session->client, walked);
    }
    if (lapsed || t->mark != t->next_mark ||
        shard->now.mono_ms + RESUME_TABLE_ROUND_MS >=
            t->marked.mono_ms + RESUME_RECORD_HEARTBEAT_MS) {
        write_mark(shard);
    }
    resume_entry_unref(t->next_mark);
    t->next_mark = resume_entry_ref(walked);
    t->round_ms = shard->now.mono_ms + RESUME_TABLE_ROUND_MS;
}

void resume_table_await_disk(struct client *c)
{
    struct shard *shard = c->shard;
    struct resume_table *t = shard->resumes;
    struct resume_session *session = c->resume;

    session->saving_edition = registry_edition(shard->options.resumes);
    if (!c->saving) {
        c->saving = true;
        session->saving_until_ms =
            shard->now.mono_ms + RESUME_TABLE_SAVING_MS_MAX;
        list_push_back(&t->saving, &session->saving_node);
    }
    t->saving_ms = smaller(t->saving_ms, shard->now.mono_ms + SAVING_POLL_MS);
    schedule(shard);
}

static void release_saved(struct shard *shard)
{
    struct resume_table *t = shard->resumes;

    list_each_safe(node, &t->saving)
    {
        struct resume_session *session =
            list_entry(node, struct resume_session, saving_node);

        if (registry_is_kept(shard->options.resumes, session->saving_edition) ||
            shard->now.mono_ms >= session->saving_until_ms) {
            list_remove(node);
            session->client->saving = false;
            if (!session->client->aborted) {
                client_send(session->client);
            }
        }
    }
    t->saving_ms = list_empty(&t->saving) ? MOMENT_NEVER
                                          : shard->now.mono_ms + SAVING_POLL_MS;
}

static void sweep(struct shard *shard)
{
    struct resume_table *t = shard->resumes;

    t->sweep_ms = shard->now.mono_ms + SWEEP_SLICE_MS;
    for (size_t i = 0; i < SWEEP_SLICE_KEYS; i++) {
        enum resume_record_swept swept = resume_record_sweep(
            shard->options.resumes, shard->now.wall_ms, t->sweep_cursor);

        if (swept == RESUME_RECORD_SWEPT_ALL) {
            t->sweep_cursor[0] = '\0';
            t->sweep_ms = MOMENT_NEVER;
            return;
        }
        if (swept == RESUME_RECORD_SWEPT_UNUSED) {
            shard_count(shard, resumes_lost, 1);
            shard_tell(shard,
                       SHARD_RESUME_LOST,
                       "-",
                       "the client reached a node before its resume state did");
        }
    }
}

void resume_table_tick(struct shard *shard)
{
    struct resume_table *t = shard->resumes;
    uint64_t now_ms = shard->now.mono_ms;

    release_saved(shard);
    if (now_ms >= t->round_ms) {
        if (list_empty(&t->sessions)) {
            stop(t);
        } else {
            round_on(shard);
        }
    }
    if (now_ms >= t->sweep_ms) {
        sweep(shard);
    }
    if (t->sweep_ms == MOMENT_NEVER && sweeps(shard)) {
        t->sweep_ms = now_ms + RESUME_TABLE_SWEEP_MS;
    }
    schedule(shard);
}
