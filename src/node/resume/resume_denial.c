/* SPDX-License-Identifier: Apache-2.0 */
/* resume_claim reads the barriers. */
#include "src/node/resume/resume_denial.h"

#include "base/event/event.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "src/node/resume/resume_session.h"

/* A claim passes a barrier only while subscribes look for one, so the clock
 * must reach the barrier well before they stop. */
#define AHEAD_MS_MAX (RESUME_CLAIM_DENIAL_MS_MAX / 2)

uint64_t resume_denial_principal(const struct client *c,
                                 const struct grant *grant)
{
    return resume_claim_names_user(grant) ? resume_claim_principal(c, grant)
                                          : 0;
}

/* The user's claims can be later than the clock, if that was set back or if
 * another node's clock is ahead. */
static uint64_t barrier_ms(const struct shard *shard, uint64_t principal)
{
    uint64_t now_ms = shard->now.wall_ms;
    uint64_t claimed_ms =
        resume_record_claimed_ms(shard->options.resumes, principal);

    return smaller(larger(now_ms, claimed_ms + 1), now_ms + AHEAD_MS_MAX);
}

/* The higher claim wins where two nodes' barriers meet, and that must be the
 * later barrier. So its claim follows from its time, and not from the shard's
 * other claims. It is 1 ms earlier, or each denial would advance barrier_ms().
 */
static void put(struct shard *shard,
                struct resume_key key,
                uint64_t window_ms,
                enum resume_record_state state)
{
    static const struct vector nowhere;
    struct resume_record old;
    struct resume_record record = {.key = key,
                                   .owner = shard->resumes->owner,
                                   .written_ms = shard->now.wall_ms,
                                   .window_ms = window_ms,
                                   .state = state};

    if (state == RESUME_RECORD_ENDED) {
        (void)resume_record_get(shard->options.resumes, 0, key, &old, NULL);
        record.written_ms = barrier_ms(shard, key.principal);
        record.claim = event_sequence_next(old.claim, record.written_ms - 1);
    } else {
        resume_entry_claim(shard, &record, 0);
    }
    resume_record_put(shard->options.resumes, &record, &nowhere);
}

/* A client can cause any number of refusals, so theirs need room. */
static void put_if_room(struct shard *shard,
                        struct resume_key key,
                        uint64_t window_ms,
                        enum resume_record_state state)
{
    struct resume_record record;

    if (resume_record_get(shard->options.resumes, 0, key, &record, NULL) ==
            RESUME_RECORD_MISSING &&
        resume_entry_limit(shard, key.principal) != NULL) {
        shard_count(shard, resumes_refused, 1);
    } else {
        put(shard, key, window_ms, state);
    }
}

void resume_denial_end(struct subscription *s, uint64_t principal)
{
    struct shard *shard = s->client->shard;
    const struct namespace_rules *rules;
    struct channel_name pattern;

    resume_session_forget(s);
    if (principal == 0 || s->link_count > 1) {
        return; /* the user may keep the other channels of that stream */
    }
    subscription_pattern(s, &pattern);
    rules = shard_rules_of(shard, &pattern);
    if (rules != NULL && rules->history && rules->resume_ms > 0) {
        put(shard,
            resume_claim_barrier(principal, &pattern),
            rules->resume_ms,
            RESUME_RECORD_ENDED);
    }
}

void resume_denial_refuse(struct client *c,
                          const struct grant *grant,
                          const struct client_msg *msg,
                          const struct channel_name *pattern)
{
    struct authorization auth = {.grant = grant,
                                 .rules = shard_rules_of(c->shard, pattern)};
    struct resume_claim claim;

    if (auth.rules == NULL ||
        !resume_claim_init(&claim, c, &auth, msg, pattern) ||
        !claim.follows_recheck) {
        return;
    }
    if (claim.barrier.principal != 0) {
        put_if_room(
            c->shard, claim.barrier, claim.window_ms, RESUME_RECORD_ENDED);
    }
    for (size_t i = 0;
         claim.random && i < (claim.by_value ? claim.key_count : 1);
         i++) {
        put_if_room(
            c->shard, claim.keys[i], claim.window_ms, RESUME_RECORD_REMOVED);
    }
}
