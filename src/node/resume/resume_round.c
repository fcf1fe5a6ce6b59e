/* SPDX-License-Identifier: Apache-2.0 */
/* A round reads a record only after a notice or a change. On an idle shard
 * whose entries all follow the mark, only heartbeats visit the entries. */
#include "src/node/resume/resume_round.h"

#include "base/larger.h"
#include "cluster/resume/resume_lookup.h"
#include "cluster/resume/resume_store.h"
#include "src/node/client/shard_state.h"
#include "src/node/resume/resume_session.h"
#include "src/node/resume/resume_state.h"
#include "src/node/resume/resume_user.h"
#include "src/node/scope/scope.h"

/* So long an ended subscription waits for its last pong. */
#define ENDED_ROUNDS_MAX 3

void resume_round_stop(struct resume_table *t)
{
    resume_entry_unref(t->mark);
    resume_entry_unref(t->next_mark);
    resume_entry_unref(t->walked);
    resume_entry_unref(t->began);
    t->mark = t->next_mark = t->walked = t->began = NULL;
    t->round_ms = MOMENT_NEVER;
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

void resume_round_start(struct shard *shard)
{
    struct resume_table *t = shard->resumes;

    if (t->mark == NULL) {
        t->next_mark = resume_entry_ref(resume_session_walked(shard));
        write_mark(shard);
        t->round_ms = shard->now.mono_ms + RESUME_ROUND_MS;
        shard->resume_due_ms = smaller(shard->resume_due_ms, t->round_ms);
    }
}

/* Whether `own` is weak, and was claimed after the record that has beaten it.
 */
static bool is_older(const struct resume_record *other,
                     const struct resume_record *own)
{
    return own->claim < RESUME_RECORD_WEAK &&
           (other->claim < RESUME_RECORD_WEAK ||
            event_sequence_ms(other->claim) < RESUME_RECORD_WEAK - own->claim);
}

/* The highest claim need not be the client's current connection: a stalled node
 * can process an abandoned subscribe late. So a displaced entry claims its
 * subscription back once the other has ended, if its own client still responds.
 * It does not wait for the end of an older connection. */
static void reclaim(struct shard *shard,
                    struct resume_entry *e,
                    enum resume_record_state state)
{
    struct resume_store *store = shard->options.resumes;
    bool responded = e->displaced && e->responded;
    struct resume_record other;
    enum resume_record_age age = resume_record_get(
        store, shard->now.wall_ms, e->record.key, &other, NULL);

    e->displaced = true;
    e->responded = false;
    (void)resume_lookup_begin(store, shard->now.mono_ms, e->record.key, false);
    if (age == RESUME_RECORD_VALID && resume_record_is_open(&other) &&
        !is_older(&other, &e->record)) {
        return;
    }
    if (!responded) {
        resume_entry_challenge(e);
        return;
    }
    e->displaced = false;
    resume_entry_claim(shard, &e->record, 0);
    if (age != RESUME_RECORD_MISSING || resume_entry_admit(e) == NULL) {
        resume_entry_write(e, state);
    }
}

static void note_question(struct shard *shard, struct resume_entry *e)
{
    if (resume_record_asker(shard->options.resumes, e->record.key) !=
        UINT64_MAX) {
        e->asked = true;
        if (e->probe_count == 0) {
            resume_entry_challenge(e);
        }
    }
}

/* Make the record true for the next mark. It follows the mark only in the
 * partitions that it lists, so a new partition needs a write. */
static void settle(struct shard *shard, struct resume_entry *e)
{
    struct resume_table *t = shard->resumes;
    enum resume_record_state state = resume_entry_covers(e, t->next_mark)
                                         ? RESUME_RECORD_FOLLOWS
                                         : RESUME_RECORD_LAGS;
    bool changed =
        e->displaced || state != e->record.state ||
        (state == RESUME_RECORD_LAGS && e->moved) ||
        (t->mark->at->count != t->next_mark->at->count && e->scope != NULL &&
         !e->scope->nodes) ||
        shard->now.wall_ms >= e->record.written_ms + RESUME_RECORD_RENEW_MS;

    if (e->subscription == NULL && ++e->rounds_ended >= ENDED_ROUNDS_MAX) {
        resume_session_finish(e);
        return;
    }
    if (e->unprotected) {
        if (resume_entry_admit(e) == NULL) {
            resume_entry_write(e, state);
            e->displaced = !resume_entry_owns(e);
        }
    } else if ((changed || t->noticed || e->asked) && !resume_entry_owns(e)) {
        reclaim(shard, e, state);
    } else {
        e->displaced = false;
        if (changed) {
            resume_entry_write(e, state);
        }
        if (t->noticed || e->asked) {
            note_question(shard, e);
        }
    }
    t->calm &= state == RESUME_RECORD_FOLLOWS && e->subscription != NULL &&
               !e->unprotected && !e->displaced && !e->asked;
}

/* The wall clock counts too: it decides expiry, and it can jump. */
static bool heartbeat_is_due(const struct shard *shard)
{
    struct moment marked = shard->resumes->marked;
    uint64_t after_ms = RESUME_RECORD_HEARTBEAT_MS - RESUME_ROUND_MS;

    return shard->now.mono_ms >= marked.mono_ms + after_ms ||
           shard->now.wall_ms >= marked.wall_ms + after_ms;
}

static void begin(struct shard *shard, struct resume_position *walked)
{
    struct resume_table *t = shard->resumes;
    uint64_t notices = resume_store_stat(shard->options.resumes).notices;

    t->began = resume_entry_ref(walked);
    t->noticed = notices != t->notices;
    t->notices = notices;
    if (!t->calm || walked != t->mark || t->noticed ||
        heartbeat_is_due(shard)) {
        t->calm = walked == t->next_mark;
        list_splice_back(&t->unvisited, &t->sessions);
    }
}

static void visit(struct shard *shard, struct resume_position *walked)
{
    struct resume_table *t = shard->resumes;
    size_t left = shard_visits_max(shard);
    struct list *node;

    while (left-- > 0 && (node = list_pop_front(&t->unvisited)) != NULL) {
        struct resume_session *session =
            list_entry(node, struct resume_session, node);

        list_push_back(&t->sessions, node);
        list_each_safe(entry, &session->entries)
        {
            settle(shard, list_entry(entry, struct resume_entry, node));
        }
        resume_session_probe(session->client, walked);
    }
}

void resume_round_run(struct shard *shard)
{
    struct resume_table *t = shard->resumes;
    struct resume_position *walked = resume_session_walked(shard);

    if (t->began == NULL) {
        begin(shard, walked);
    }
    visit(shard, walked);
    if (!list_empty(&t->unvisited)) {
        return;
    }
    resume_user_settle(shard);
    if (t->mark != t->next_mark || heartbeat_is_due(shard)) {
        write_mark(shard);
    }
    resume_entry_unref(t->next_mark);
    t->next_mark = t->began;
    t->began = NULL;
    t->round_ms = shard->now.mono_ms + RESUME_ROUND_MS;
}
