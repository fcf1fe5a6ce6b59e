/* SPDX-License-Identifier: Apache-2.0 */
/* Two nodes may take the same place at once. The place that remains is an
 * earlier one, so that causes repeats and no loss. */
#include "src/node/resume/resume_user.h"

#include "base/alloc.h"
#include "cluster/resume/resume_lookup.h"
#include "src/node/client/shard_state.h"
#include "src/node/resume/resume_state.h"

#include <stdlib.h>

struct question {
    struct list node;
    struct resume_key key; /* of the subscription that asks */
    uint64_t stamp;        /* see resume_record_ask() */
    uint64_t denied_ms;
    unsigned rounds_left;
    bool provisional;
};

struct siblings {
    size_t valid_count;
    struct vector earliest; /* of the valid ones */
    size_t ended_count;

    /* Those that may be lost: the one furthest ahead, and the others. */
    size_t lost_count;
    bool lost_is_open; /* one of them may yet respond */
    struct resume_record best;
    struct vector best_at;
    struct vector others;

    struct resume_record expired; /* its claim is 0 if there is none */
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
                     const struct resume_record *record,
                     const struct vector *at)
{
    bool better = s->lost_count == 0 || vector_covers(at, &s->best_at);

    s->lost_is_open |= record->state != RESUME_RECORD_ENDED;
    if (s->lost_count > 0) {
        lower(&s->others, s->lost_count == 1, better ? &s->best_at : at);
    }
    if (better) {
        s->best = *record;
        vector_copy(&s->best_at, at);
    }
    s->lost_count++;
}

/* With an `asker`, only siblings that have not answered it may be lost. Returns
 * whether `best` can be taken and leave an early enough place behind. */
static bool survey(const struct shard *shard,
                   struct resume_key key,
                   const struct question *asker,
                   uint64_t denied_ms,
                   struct siblings *ret)
{
    struct resume_store *store = shard->options.resumes;
    struct resume_siblings all;
    struct resume_record record;
    struct vector at;
    struct vector snapshot;

    ret->valid_count = ret->ended_count = ret->lost_count = 0;
    ret->lost_is_open = false;
    ret->expired.claim = 0;
    resume_record_siblings(store, key, &all);
    for (size_t i = 0; i < all.count; i++) {
        enum resume_record_age age =
            resume_entry_load(shard, all.keys[i], &record, &at, &snapshot);

        if (record.key.subscription == key.subscription ||
            resume_is_barred(&record, denied_ms)) {
            continue;
        }
        if (age == RESUME_RECORD_EXPIRED) {
            ret->expired = record;
        }
        if (age != RESUME_RECORD_VALID) {
            continue;
        }
        vector_merge(&at, &snapshot); /* a sibling gets a new snapshot */
        lower(&ret->earliest, ret->valid_count++ == 0, &at);
        ret->ended_count += record.state == RESUME_RECORD_ENDED;
        if (asker == NULL ||
            resume_record_asker(store, record.key) <= asker->stamp) {
            add_lost(ret, &record, &at);
        }
    }
    /* The asker's own place competes once it is lost too, and either has a
     * successor or never started at the earliest position. */
    if (asker != NULL && ret->lost_count > 0 &&
        (asker->provisional || resume_record_asker(store, key) != UINT64_MAX) &&
        resume_entry_load(shard, key, &record, &at, &snapshot) ==
            RESUME_RECORD_VALID &&
        record.state == RESUME_RECORD_ENDED) {
        vector_merge(&at, &snapshot);
        add_lost(ret, &record, &at);
    } else if (asker != NULL && asker->provisional) {
        return false; /* it has no place that would remain instead */
    }
    return ret->lost_count == 1 ||
           (ret->lost_count > 1 && vector_covers(&ret->best_at, &ret->others));
}

bool resume_user_find(const struct shard *shard,
                      struct resume_claim *claim,
                      struct vector *ret_at)
{
    struct siblings s;

    if (survey(shard, claim->keys[1], NULL, claim->denied_ms, &s) &&
        !s.lost_is_open) {
        claim->age = RESUME_RECORD_VALID;
        claim->earlier = s.best;
        claim->takes_sibling = true;
    } else if (s.valid_count == 0 && s.expired.claim != 0) {
        claim->age = RESUME_RECORD_EXPIRED;
        claim->earlier = s.expired;
    }
    claim->waits = s.lost_is_open;
    /* After its acknowledgement, a sibling may have started later than it. */
    claim->may_be_new = claim->provided || (claim->waits && s.ended_count == 0);
    if (s.valid_count > 0) {
        vector_copy(ret_at, &s.earliest);
    }
    return s.valid_count > 0;
}

struct resume_key resume_user_taken_key(struct resume_key key)
{
    return (struct resume_key){key.principal, ~key.subscription};
}

void resume_user_take(struct shard *shard, struct resume_key key)
{
    struct resume_store *store = shard->options.resumes;
    struct resume_record record;
    struct vector at;
    struct vector snapshot;
    enum resume_record_age age =
        resume_entry_load(shard, key, &record, &at, &snapshot);

    if (age == RESUME_RECORD_VALID &&
        resume_entry_limit(shard, key.principal) == NULL) {
        struct resume_record taken = record;

        if (taken.state != RESUME_RECORD_ENDED) {
            taken.state = RESUME_RECORD_ENDED;
            taken.written_ms = shard->now.wall_ms;
        }
        taken.key = resume_user_taken_key(key);
        resume_entry_claim(shard, &taken, 0);
        resume_entry_store(shard, &taken, &at, &snapshot);
        shard_count(shard, resume_writes, 1);
    }
    if (age != RESUME_RECORD_MISSING) {
        resume_record_remove(store, shard->now.wall_ms, &record);
    }
}

void resume_user_ask(struct shard *shard,
                     struct resume_key key,
                     uint64_t denied_ms,
                     bool provisional)
{
    struct question *q = alloc_raw(sizeof(*q));
    struct resume_siblings all;

    *q = (struct question){.key = key,
                           .stamp = resume_entry_next_claim(shard, 0),
                           .denied_ms = denied_ms,
                           .rounds_left = RESUME_USER_WAIT_ROUNDS,
                           .provisional = provisional};
    list_push_back(&shard->resumes->questions, &q->node);
    resume_record_siblings(shard->options.resumes, key, &all);
    for (size_t i = 0; i < all.count; i++) {
        if (all.keys[i].subscription != key.subscription) {
            resume_record_ask(shard->options.resumes, all.keys[i], q->stamp);
        }
    }
}

/* Each round fetches the answers for the next. */
static void settle(struct shard *shard, struct question *q)
{
    struct siblings s;
    bool found = survey(shard, q->key, q, q->denied_ms, &s);

    if (--q->rounds_left > 0 && s.lost_is_open) {
        (void)resume_lookup_begin(
            shard->options.resumes, shard->now.mono_ms, q->key, true);
        return;
    }
    if (found) {
        resume_user_take(shard, s.best.key);
        shard_count(shard, resumes, !q->provisional);
    }
    list_remove(&q->node);
    free(q);
}

void resume_user_settle(struct shard *shard)
{
    list_each_safe(node, &shard->resumes->questions)
    {
        settle(shard, list_entry(node, struct question, node));
    }
}

void resume_user_done(struct shard *shard)
{
    struct list *node;

    while ((node = list_pop_front(&shard->resumes->questions)) != NULL) {
        free(list_entry(node, struct question, node));
    }
}
