/* SPDX-License-Identifier: Apache-2.0 */
/* The event path does nothing for an entry. A probe reads what the fan-out
 * keeps anyway: after_place, or the vector of the replay. */
#include "src/node/resume/resume_entry.h"

#include "base/alloc.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/ping.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/subscription.h"
#include "src/node/replay/replay.h"
#include "src/node/resume/resume_state.h"
#include "src/node/scope/scope.h"

#include <stdlib.h>

#define NOT_LIVE UINT64_MAX

struct resume_position *resume_entry_position(const struct vector *at,
                                              const struct vector *snapshot)
{
    struct resume_position *p = alloc_raw(sizeof(*p));

    p->references = 1;
    p->at = cursor_compact(at, snapshot, &p->snapshot);
    return p;
}

struct resume_position *resume_entry_ref(struct resume_position *p)
{
    p->references++;
    return p;
}

void resume_entry_unref(struct resume_position *p)
{
    if (p != NULL && --p->references == 0) {
        free(p->at);
        free(p);
    }
}

struct resume_entry *resume_entry_new(struct subscription *s,
                                      const struct replay_start *start)
{
    struct resume_entry *e = alloc_zero(sizeof(*e));

    list_init(&e->node);
    s->client->shard->resumes->calm = false;
    e->client = s->client;
    e->subscription = s;
    e->scope = scope_ref(s->scope);
    e->confirmed = resume_entry_position(&start->at, &start->snapshot);
    e->probed_place = s->replay == NULL ? s->after_place : NOT_LIVE;
    return e;
}

void resume_entry_free(struct resume_entry *e)
{
    for (size_t i = 0; i < e->probe_count; i++) {
        resume_entry_unref(e->probes[i]);
    }
    resume_entry_unref(e->confirmed);
    shard_count(e->client->shard, resume_unprotected, -(int)e->unprotected);
    scope_unref(e->scope);
    list_remove(&e->node);
    free(e);
}

bool resume_entry_covers(const struct resume_entry *e,
                         const struct resume_position *p)
{
    return e->confirmed == p ||
           (e->confirmed->snapshot->count == 0 &&
            scope_covers(e->scope, e->confirmed->at, p->at));
}

/* Whether `p` is at least as far as a reader with these two vectors. */
static bool reaches(const struct resume_entry *e,
                    const struct resume_position *p,
                    const struct vector *at,
                    const struct vector *snapshot)
{
    return scope_covers(e->scope, p->at, at) &&
           (snapshot->count == 0 || vector_covers_nodes(p->snapshot, snapshot));
}

/* A subscription can start ahead of its shard, and must not move back. The
 * vector of its snapshot is simply the latest: empty, when that has ended. */
static void confirm(struct resume_entry *e, struct resume_position *p)
{
    struct resume_position *old = e->confirmed;
    struct vector both;

    if (old == p) {
        return;
    }
    e->moved |= !reaches(e, old, p->at, p->snapshot);
    if (reaches(e, p, old->at, old->snapshot)) {
        e->confirmed = resume_entry_ref(p);
    } else {
        if (old->snapshot->count > 0 && p->snapshot->count == 0) {
            e->moved = true;
        }
        vector_copy(&both, old->at);
        vector_merge(&both, p->at);
        e->confirmed = resume_entry_position(&both, p->snapshot);
    }
    resume_entry_unref(old);
}

/* A snapshot's vector keeps its origins, so that it still shows that the client
 * lacks values. It covers no more than the floor then. */
void resume_entry_rewind(struct resume_entry *e)
{
    const struct vector *walked = &e->client->shard->fanout->vector;
    struct vector at;
    struct vector snapshot;

    e->client->shard->resumes->calm = false;
    vector_copy(&at, e->confirmed->at);
    vector_limit(&at, walked);
    vector_copy(&snapshot, e->confirmed->snapshot);
    vector_cap(&snapshot, vector_get(walked, VECTOR_FLOOR));
    resume_entry_unref(e->confirmed);
    e->confirmed = resume_entry_position(&at, &snapshot);
    if (resume_entry_owns(e)) {
        resume_entry_write(e, RESUME_RECORD_LAGS);
    }
}

bool resume_entry_probe(struct resume_entry *e,
                        struct resume_position *walked,
                        uint32_t ping,
                        bool final)
{
    const struct subscription *s = e->subscription;
    const struct replay *replay = s->replay;

    if (replay == NULL && s->after_place == e->probed_place) {
        /* It was sent nothing since the last probe. */
        if (e->probe_count == 0) {
            confirm(e, walked);
        }
        return false;
    }
    if (replay != NULL &&
        reaches(e, e->confirmed, replay->at, replay->snapshot)) {
        return false;
    }
    if (e->probe_count == RESUME_ENTRY_PROBES_MAX) {
        if (!final) {
            return false;
        }
        resume_entry_unref(e->probes[--e->probe_count]);
    }
    e->probes[e->probe_count] =
        replay == NULL ? resume_entry_ref(walked)
                       : resume_entry_position(replay->at, replay->snapshot);
    e->pings[e->probe_count++] = ping;
    e->probed_place = replay == NULL ? s->after_place : NOT_LIVE;
    return true;
}

/* If the answer is late, a sibling has taken its place already. */
static void answer(struct resume_entry *e)
{
    const struct shard *shard = e->client->shard;
    struct resume_store *store = shard->options.resumes;
    struct resume_record found;

    e->asked = false;
    resume_record_answer(store, e->record.key);
    if (!e->unprotected &&
        resume_record_get(store, 0, e->record.key, &found, NULL) ==
            RESUME_RECORD_MISSING) {
        resume_entry_write(e, RESUME_RECORD_LAGS);
    }
}

/* A later probe covers the earlier ones. */
void resume_entry_pong(struct resume_entry *e, uint32_t ping)
{
    uint8_t count = 0;

    while (count < e->probe_count && ping_covers(ping, e->pings[count])) {
        count++;
    }
    if (count == 0) {
        return;
    }
    e->responded = true;
    confirm(e, e->probes[count - 1]);
    if (e->asked) {
        answer(e);
    }
    for (size_t i = 0; i < count; i++) {
        resume_entry_unref(e->probes[i]);
    }
    e->probe_count -= count;
    for (size_t i = 0; i < e->probe_count; i++) {
        e->probes[i] = e->probes[count + i];
        e->pings[i] = e->pings[count + i];
    }
}

void resume_entry_challenge(struct resume_entry *e)
{
    e->probed_place = NOT_LIVE;
}

uint64_t resume_entry_next_claim(struct shard *shard, uint64_t above)
{
    struct resume_table *t = shard->resumes;

    t->last_claim =
        event_sequence_next(larger(t->last_claim, above), shard->now.wall_ms);
    return t->last_claim;
}

void resume_entry_claim(struct shard *shard,
                        struct resume_record *record,
                        uint64_t weak)
{
    struct resume_record found;

    (void)resume_record_get(
        shard->options.resumes, 0, record->key, &found, NULL);
    record->claim = weak != 0 && (found.claim == 0 ||
                                  (found.claim == weak &&
                                   found.state == RESUME_RECORD_ENDED &&
                                   found.owner == shard->resumes->owner))
                        ? weak
                        : resume_entry_next_claim(shard, found.claim);
    record->owner = shard->resumes->owner;
}

bool resume_entry_owns(const struct resume_entry *e)
{
    struct resume_store *store = e->client->shard->options.resumes;
    struct resume_record found;

    return resume_record_get(store, 0, e->record.key, &found, NULL) !=
               RESUME_RECORD_MISSING &&
           found.claim == e->record.claim && found.owner == e->record.owner;
}

bool resume_entry_uses(const struct client *c, struct resume_key key)
{
    list_each(node, &c->resume->entries)
    {
        struct resume_entry *e = list_entry(node, struct resume_entry, node);

        if (e->subscription != NULL && e->crowded == RESUME_ENTRY_UNCROWDED &&
            e->record.key.principal == key.principal &&
            e->record.key.subscription == key.subscription) {
            return true;
        }
    }
    return false;
}

bool resume_entry_value_key(const struct client *c, struct resume_key *key)
{
    struct resume_key next = *key;

    for (size_t i = 0; i < RESUME_ENTRY_VALUE_KEYS; i++, next.subscription++) {
        if (!resume_entry_uses(c, next)) {
            *key = next;
            return true;
        }
    }
    return false;
}

bool resume_entry_is_crowded(const struct shard *shard, struct resume_key key)
{
    struct resume_siblings siblings;

    resume_record_siblings(shard->options.resumes, key, &siblings);
    return siblings.flooded || siblings.count >= RESUME_ENTRY_SIBLINGS_MAX;
}

const char *resume_entry_limit(const struct shard *shard, uint64_t principal)
{
    return resume_record_limit(
        shard->options.resumes,
        principal,
        shard->options.rules.limits->resume_principal_max);
}

const char *resume_entry_admit(struct resume_entry *e)
{
    struct shard *shard = e->client->shard;
    const char *limit = "the client has too many subscriptions to this channel";

    if (e->crowded == RESUME_ENTRY_UNCROWDED ||
        (e->crowded == RESUME_ENTRY_CROWDED_VALUE
             ? resume_entry_value_key(e->client, &e->record.key)
             : !resume_entry_is_crowded(shard, e->record.key))) {
        e->crowded = RESUME_ENTRY_UNCROWDED;
        limit = resume_entry_limit(shard, e->record.key.principal);
    }
    shard_count(shard, resume_unprotected, (limit != NULL) - e->unprotected);
    e->unprotected = limit != NULL;
    return limit;
}

void resume_entry_store(const struct shard *shard,
                        const struct resume_record *record,
                        const struct vector *at,
                        const struct vector *snapshot)
{
    struct vector list;

    cursor_join(at, snapshot, &list);
    resume_record_put(shard->options.resumes, record, &list);
}

enum resume_record_age resume_entry_load(const struct shard *shard,
                                         struct resume_key key,
                                         struct resume_record *ret,
                                         struct vector *ret_at,
                                         struct vector *ret_snapshot)
{
    enum resume_record_age age;

    ret_at->count = 0; /* a key without a record leaves it unchanged */
    age = resume_record_get(
        shard->options.resumes, shard->now.wall_ms, key, ret, ret_at);
    cursor_split(ret_at, ret_snapshot);
    return age;
}

void resume_entry_write(struct resume_entry *e, enum resume_record_state state)
{
    const struct shard *shard = e->client->shard;
    struct vector at;

    scope_narrow(e->scope, &shard->fanout->vector, e->confirmed->at, &at);
    e->record.state = state;
    e->record.written_ms = shard->now.wall_ms;
    e->moved = false;
    resume_entry_store(shard, &e->record, &at, e->confirmed->snapshot);
    shard_count(shard, resume_writes, 1);
}
