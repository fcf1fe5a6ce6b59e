/* SPDX-License-Identifier: Apache-2.0 */
/* Two nodes may take the same place at once. The place that remains is an
 * earlier one, so that causes repeats and no loss. */
#include "src/node/resume/resume_user.h"

#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/resume/resume.h"
#include "src/node/resume/resume_entry.h"

struct siblings {
    size_t valid_count;
    struct vector earliest; /* of the valid ones */
    size_t ended_count;

    /* Those that may be lost: the one furthest ahead, and the others. */
    size_t lost_count;
    bool lost_is_open; /* one of them may yet respond */
    struct resume_record_name best;
    struct resume_record record;
    struct vector best_at;
    struct vector others;

    struct resume_record_name expired; /* its claim is 0 if there is none */
};

static void lower(struct vector *v, bool first, const struct vector *at)
{
    if (first) {
        vector_copy(v, at);
    } else {
        vector_intersect(v, at);
    }
}

static void add_lost(struct siblings *s,
                     const struct resume_record_name *name,
                     const struct resume_record *record,
                     const struct vector *at)
{
    bool better = s->lost_count == 0 || vector_covers(at, &s->best_at);

    s->lost_is_open |= record->state != RESUME_RECORD_ENDED;
    if (s->lost_count > 0) {
        lower(&s->others, s->lost_count == 1, better ? &s->best_at : at);
    }
    if (better) {
        s->best = *name;
        s->record = *record;
        vector_copy(&s->best_at, at);
    }
    s->lost_count++;
}

/* With an `asker`, only siblings that have not answered it may be lost. Returns
 * whether `best` can be taken and leave an early enough place behind. */
static bool survey(const struct shard *shard,
                   struct resume_record_name name,
                   const struct resume_entry *asker,
                   struct siblings *ret)
{
    struct registry *r = shard->options.resumes;
    struct resume_record record;
    struct vector at;

    ret->valid_count = ret->ended_count = ret->lost_count = 0;
    ret->lost_is_open = false;
    ret->expired.claim = 0;
    for (bool first = true; resume_record_next_sibling(r, &name, first);
         first = false) {
        enum resume_record_age age =
            resume_record_get(r, shard->now.wall_ms, &name, &record, &at);

        if (age == RESUME_RECORD_EXPIRED || age == RESUME_RECORD_OBSOLETE) {
            ret->expired = name;
        }
        if (age != RESUME_RECORD_VALID) {
            continue;
        }
        cursor_flatten(&at, true); /* a sibling gets a new snapshot */
        lower(&ret->earliest, ret->valid_count++ == 0, &at);
        ret->ended_count += record.state == RESUME_RECORD_ENDED;
        if (asker == NULL ||
            (name.subscription != asker->name.subscription &&
             resume_record_asker(r, &name) <= asker->name.claim)) {
            add_lost(ret, &name, &record, &at);
        }
    }
    return ret->lost_count == 1 ||
           (ret->lost_count > 1 && vector_covers(&ret->best_at, &ret->others));
}

bool resume_user_is_crowded(const struct shard *shard,
                            struct resume_record_name name)
{
    size_t count = 0;

    while (
        resume_record_next_sibling(shard->options.resumes, &name, count == 0)) {
        count++;
    }
    return count >= RESUME_USER_SIBLINGS_MAX;
}

bool resume_user_find(const struct shard *shard,
                      struct resume_record_name name,
                      struct resume_claim *claim,
                      struct vector *ret_at)
{
    struct siblings s;

    if (survey(shard, name, NULL, &s) && !s.lost_is_open) {
        claim->age = RESUME_RECORD_VALID;
        claim->earlier = s.best;
        claim->record = s.record;
        claim->takes_sibling = true;
    } else if (s.valid_count == 0 && s.expired.claim != 0) {
        claim->age = RESUME_RECORD_EXPIRED;
        claim->earlier = s.expired;
    }
    claim->waits = s.lost_is_open;
    claim->may_be_new = claim->waits && s.ended_count == 0;
    if (s.valid_count > 0) {
        vector_copy(ret_at, &s.earliest);
    }
    return s.valid_count > 0;
}

void resume_user_taken_name(struct resume_record_name *name)
{
    name->subscription = ~name->subscription;
}

void resume_user_take(struct shard *shard,
                      const struct resume_record_name *name)
{
    struct registry *r = shard->options.resumes;
    struct resume_record_name taken = *name;
    struct resume_record record;
    struct vector at;

    if (resume_entry_limit(shard, name->principal) == NULL &&
        resume_record_get(r, shard->now.wall_ms, name, &record, &at) ==
            RESUME_RECORD_VALID) {
        if (record.state != RESUME_RECORD_ENDED) {
            record.state = RESUME_RECORD_ENDED;
            record.written_ms = shard->now.wall_ms;
        }
        resume_user_taken_name(&taken);
        resume_entry_claim(shard, &taken);
        resume_record_put(r, &taken, &record, &at);
        shard_count(shard, resume_writes, 1);
    }
    resume_record_remove_all(r, shard->now.wall_ms, name);
}

void resume_user_ask(struct shard *shard, struct resume_entry *e)
{
    struct registry *r = shard->options.resumes;
    struct resume_record_name name = e->name;

    for (bool first = true; resume_record_next_sibling(r, &name, first);
         first = false) {
        if (name.subscription != e->name.subscription) {
            resume_record_ask(r, shard->now.wall_ms, &name, e->name.claim);
        }
    }
    e->rounds_to_wait = RESUME_USER_WAIT_ROUNDS;
}

void resume_user_settle(struct shard *shard, struct resume_entry *e)
{
    struct siblings s;
    bool found = survey(shard, e->name, e, &s);

    if (--e->rounds_to_wait > 0 && s.lost_is_open) {
        return;
    }
    e->rounds_to_wait = 0;
    if (found) {
        resume_user_take(shard, &s.best);
        shard_count(shard, resumes, 1);
    }
}
