/* SPDX-License-Identifier: Apache-2.0 */
/* The new record is written before an earlier one under another key is removed,
 * so a crash between the two leaves one that can be resumed. */
#include "src/node/resume/resume.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "cluster/resume/resume_lookup.h"
#include "cluster/resume/resume_store.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/replay/replay.h"
#include "src/node/resume/resume_round.h"
#include "src/node/resume/resume_session.h"
#include "src/node/resume/resume_user.h"

#include <stdio.h>
#include <stdlib.h>

#define NAME_BYTES_MAX 1024

/* The shard polls at a quarter of the longest wait so far, within these. */
#define POLL_MS_MIN 1
#define POLL_MS_MAX 20

static void tell(const struct subscription *s,
                 enum shard_news news,
                 const char *reason)
{
    char text[NAME_BYTES_MAX];
    struct channel_name pattern;
    struct bytes name;

    subscription_pattern(s, &pattern);
    name = channel_name_view(&pattern);
    (void)snprintf(
        text, sizeof(text), "%.*s", (int)name.len, (const char *)name.data);
    shard_tell(s->client->shard, news, text, reason);
}

void resume_lost(const struct subscription *s, const char *reason)
{
    shard_count(s->client->shard, resumes_lost, 1);
    tell(s, SHARD_RESUME_LOST, reason);
}

/* A subscription that may be new keeps the replay of its namespace.
 * Returns false as replay_find_resumed() does. */
static bool start_resumed(const struct subscription *s,
                          const struct resume_claim *claim,
                          struct vector *confirmed,
                          struct replay_start *start)
{
    struct shard *shard = s->client->shard;
    bool tells_live = start->tells_live;
    struct replay_wait wait = start->position.wait;
    struct channel_name pattern;
    bool complete;

    /* Only the same subscription, past its snapshot, has all the values. In a
     * cluster, a node that was behind may have replaced them by older ones. */
    bool snapshot =
        s->latest &&
        (shard->options.clustered || claim->age != RESUME_RECORD_VALID ||
         claim->takes_sibling || claim->may_lack_values);

    if (!snapshot && claim->may_be_new) {
        if (vector_covers(confirmed, &start->at)) {
            return true;
        }
        vector_intersect(confirmed, &start->at);
    }
    subscription_pattern(s, &pattern);
    complete = replay_find_resumed(shard, &pattern, confirmed, start);
    if (snapshot) {
        replay_find_snapshot(start);
    }
    start->tells_live = tells_live;
    if (!s->latest) {
        start->position.wait = wait;
    }
    return complete;
}

/* Hold back the client's output, for at most `ms` unless it is held already. */
static struct resume_session *hold(struct client *c, uint64_t ms)
{
    struct shard *shard = c->shard;
    struct resume_table *t = shard->resumes;
    struct resume_session *session = resume_session_of(c);

    if (!c->saving) {
        c->saving = true;
        session->held_ms = shard->now.mono_ms;
        session->held_until_ms = shard->now.mono_ms + ms;
    }
    if (list_empty(&session->waiting_node)) {
        list_push_back(&t->waiting, &session->waiting_node);
    }
    if (t->poll_ms == MOMENT_NEVER) {
        t->poll_ms = shard->now.mono_ms + POLL_MS_MIN;
        shard->resume_due_ms = smaller(shard->resume_due_ms, t->poll_ms);
    }
    return session;
}

/* A round that has passed the session writes its mark without another look. */
static bool follows_mark(const struct resume_entry *e)
{
    const struct resume_table *t = e->client->shard->resumes;

    return resume_entry_covers(e, t->mark) &&
           (t->began == NULL || resume_entry_covers(e, t->next_mark));
}

static void track(struct subscription *s,
                  const struct resume_claim *claim,
                  const struct replay_start *start)
{
    struct shard *shard = s->client->shard;
    struct resume_entry *e = resume_entry_new(s, start);
    bool replaces = claim->age != RESUME_RECORD_MISSING;
    uint64_t weak = replaces ? 0 : resume_weak_claim(claim);
    const char *limit;

    list_push_back(&resume_session_of(s->client)->entries, &e->node);
    e->record.key = claim->key;
    e->record.window_ms = claim->window_ms;
    e->crowded = (uint8_t)(replaces ? RESUME_ENTRY_UNCROWDED : claim->crowded);
    if (claim->denied_ms > event_sequence_ms(claim->stamp)) {
        /* A barrier from a clock that is ahead must not cover this claim. */
        (void)resume_entry_next_claim(shard,
                                      event_sequence_next(0, claim->denied_ms));
        weak = 0;
    }
    resume_entry_claim(shard, &e->record, weak);
    limit = replaces ? NULL : resume_entry_admit(e);
    if (limit != NULL) {
        shard_count(shard, resumes_refused, 1);
        tell(s, SHARD_RESUME_REFUSED, limit);
        return;
    }
    if (claim->waits) {
        resume_user_ask(shard, claim->key, claim->denied_ms, false);
    }
    resume_entry_write(
        e, follows_mark(e) ? RESUME_RECORD_FOLLOWS : RESUME_RECORD_LAGS);
    if (claim->takes_sibling) {
        resume_user_take(shard, claim->earlier.key);
    } else if (replaces &&
               claim->earlier.key.subscription != claim->key.subscription) {
        resume_record_remove(
            shard->options.resumes, shard->now.wall_ms, &claim->earlier);
    }
    if (claim->age == RESUME_RECORD_VALID) {
        shard_count(shard, resumes, 1);
        return;
    }
    if (replaces) {
        resume_lost(s, "the client came back after the resume window");
    }
    /* Until its first record is safe, a crash would lose it unnoticed. */
    hold(s->client, RESUME_SAVING_MS_MAX)->awaited_edition =
        resume_store_hurry(shard->options.resumes);
}

static void proceed(struct subscription *s,
                    struct resume_claim *claim,
                    struct replay_start *start)
{
    struct vector confirmed;

    if (resume_claim_find(claim, s->client, &confirmed) &&
        !start_resumed(s, claim, &confirmed, start)) {
        resume_lost(s, "the source of the namespace has changed");
    }
    s->after_place = start->position.place - 1;
    if (claim->replays || start->resumed) {
        replay_begin(s, start);
    } else if (s->replay != NULL) {
        /* It reads what came during its lookup. A close after a gap would only
         * bring it back to that gap. */
        s->replay->resumed = true;
    }
    track(s, claim, start);
}

static size_t bytes_of_start(const struct replay_start *start)
{
    return offsetof(struct replay_start, at) + vector_bytes(&start->at);
}

void resume_begin(struct subscription *s,
                  struct resume_claim *claim,
                  struct replay_start *start)
{
    struct client *c = s->client;
    size_t bytes = bytes_of_start(start);
    struct resume_claim *kept;

    resume_round_start(c->shard);
    resume_claim_look_up(claim, c->shard);
    if (list_empty(&resume_session_of(c)->claims) &&
        resume_claim_is_ready(claim, c->shard)) {
        proceed(s, claim, start);
        return;
    }
    start->position.wait = replay_wait_now(s, start->stored_place);
    kept = alloc_raw(sizeof(*kept) + bytes + vector_bytes(&start->snapshot));
    *kept = *claim;
    kept->subscription = s;
    kept->start = memcpy(kept + 1, start, bytes);
    kept->snapshot = memcpy((char *)(kept + 1) + bytes,
                            &start->snapshot,
                            vector_bytes(&start->snapshot));
    subscriber_suspend(s, SUSPEND_LOOKUP);
    list_push_back(&hold(c, RESUME_LOOKUP_MS + RESUME_SAVING_MS_MAX)->claims,
                   &kept->node);
}

/* In order, because a claim's key can depend on those before it. */
static void finish_lookups(struct resume_session *session)
{
    struct replay_start start;

    list_each_safe(node, &session->claims)
    {
        struct resume_claim *claim =
            list_entry(node, struct resume_claim, node);

        if (!resume_claim_is_ready(claim, session->client->shard)) {
            return;
        }
        list_remove(node);
        check(claim->subscription->suspended & SUSPEND_LOOKUP);
        memcpy(&start, claim->start, bytes_of_start(claim->start));
        vector_copy(&start.snapshot, claim->snapshot);
        proceed(claim->subscription, claim, &start);
        subscriber_continue(claim->subscription, SUSPEND_LOOKUP);
        free(claim);
    }
}

static void release(struct resume_session *session)
{
    resume_session_provide(session->client);
    session->client->saving = false;
    if (!session->client->aborted) {
        client_send(session->client);
    }
}

void resume_poll(struct shard *shard)
{
    struct resume_table *t = shard->resumes;
    uint64_t safe = resume_store_safe(shard->options.resumes);
    uint64_t now_ms = shard->now.mono_ms;
    uint64_t next_ms = now_ms + POLL_MS_MAX;
    uint64_t pause_ms = POLL_MS_MIN;

    list_each_safe(node, &t->waiting)
    {
        struct resume_session *session =
            list_entry(node, struct resume_session, waiting_node);

        finish_lookups(session);
        if (session->client->saving && (now_ms >= session->held_until_ms ||
                                        (list_empty(&session->claims) &&
                                         session->awaited_edition <= safe))) {
            release(session);
        }
        if (session->client->saving) {
            next_ms = smaller(next_ms, session->held_until_ms);
        } else if (list_empty(&session->claims)) {
            list_remove(node);
        }
        pause_ms = larger(pause_ms, (now_ms - session->held_ms) / 4);
    }
    t->poll_ms = list_empty(&t->waiting) ? MOMENT_NEVER
                                         : smaller(next_ms, now_ms + pause_ms);
}
