/* SPDX-License-Identifier: Apache-2.0 */
/* The event path does nothing for an entry. A probe reads what the fan-out
 * keeps anyway: after_place, or the vector of the replay. */
#include "src/node/resume/resume_entry.h"

#include "base/alloc.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/fanout_state.h"
#include "src/node/fanout/replay.h"
#include "src/node/fanout/subscription.h"
#include "src/node/resume/resume_state.h"
#include "src/node/scope/scope.h"

#include <stdlib.h>
#include <string.h>

#define NOT_LIVE UINT64_MAX

struct resume_position *resume_entry_position(const struct vector *at)
{
    struct resume_position *p = alloc_raw(sizeof(*p));

    *p = (struct resume_position){.references = 1, .at = vector_compact(at)};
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
                                      const struct vector *at)
{
    struct resume_entry *e = alloc_zero(sizeof(*e));

    list_init(&e->node);
    e->client = s->client;
    e->subscription = s;
    e->scope = scope_ref(s->scope);
    e->confirmed = resume_entry_position(at);
    e->probed_place = s->replay == NULL ? s->after_place : NOT_LIVE;
    return e;
}

void resume_entry_free(struct resume_entry *e)
{
    for (size_t i = 0; i < e->probe_count; i++) {
        resume_entry_unref(e->probes[i]);
    }
    resume_entry_unref(e->confirmed);
    scope_unref(e->scope);
    list_remove(&e->node);
    free(e);
}

static bool is_in_snapshot(const struct resume_position *p)
{
    return cursor_first_count(p->at) < p->at->count;
}

bool resume_entry_covers(const struct resume_entry *e,
                         const struct resume_position *p)
{
    return e->confirmed == p ||
           (!is_in_snapshot(e->confirmed) &&
            scope_covers(e->scope, e->confirmed->at, p->at));
}

/* A subscription can start ahead of its shard, and must not move back. Only the
 * second vector of a snapshot goes, when that has ended. */
static void confirm(struct resume_entry *e, struct resume_position *p)
{
    struct resume_position *old = e->confirmed;
    struct vector both;

    if (old == p) {
        return;
    }
    e->moved |= !scope_covers(e->scope, old->at, p->at);
    if (scope_covers(e->scope, p->at, old->at)) {
        e->confirmed = resume_entry_ref(p);
    } else {
        vector_copy(&both, old->at);
        if (is_in_snapshot(old) && !is_in_snapshot(p)) {
            both.count = cursor_first_count(&both);
            e->moved = true;
        }
        vector_merge(&both, p->at);
        e->confirmed = resume_entry_position(&both);
    }
    resume_entry_unref(old);
}

void resume_entry_rewind(struct resume_entry *e)
{
    struct vector at;

    vector_copy(&at, e->confirmed->at);
    vector_limit(&at, &e->client->shard->fanout->vector);
    resume_entry_unref(e->confirmed);
    e->confirmed = resume_entry_position(&at);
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
        scope_covers(e->scope, e->confirmed->at, replay->at)) {
        return false;
    }
    if (e->probe_count == RESUME_ENTRY_PROBES_MAX) {
        if (!final) {
            return false;
        }
        resume_entry_unref(e->probes[--e->probe_count]);
    }
    e->probes[e->probe_count] = replay == NULL
                                    ? resume_entry_ref(walked)
                                    : resume_entry_position(replay->at);
    e->pings[e->probe_count++] = ping;
    e->probed_place = replay == NULL ? s->after_place : NOT_LIVE;
    return true;
}

/* If the answer is late, a sibling has taken its place already. */
static void answer(struct resume_entry *e)
{
    const struct shard *shard = e->client->shard;
    struct resume_record_name latest = e->name;

    e->asked = false;
    resume_record_answer(shard->options.resumes, shard->now.wall_ms, &e->name);
    if (!resume_record_latest(shard->options.resumes, &latest)) {
        resume_entry_write(e, RESUME_RECORD_LAGS);
    }
}

/* A later probe covers the earlier ones. */
void resume_entry_pong(struct resume_entry *e, uint32_t ping)
{
    uint8_t count = 0;

    while (count < e->probe_count && e->pings[count] <= ping) {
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

void resume_entry_claim(struct shard *shard, struct resume_record_name *name)
{
    struct resume_table *t = shard->resumes;

    t->last_claim = event_sequence_next(larger(t->last_claim, name->claim),
                                        shard->now.wall_ms);
    name->claim = t->last_claim;
    name->owner = t->owner;
}

bool resume_entry_owns(const struct resume_entry *e)
{
    struct resume_record_name latest = e->name;

    return resume_record_latest(e->client->shard->options.resumes, &latest) &&
           memcmp(&latest, &e->name, sizeof(latest)) == 0;
}

const char *resume_entry_limit(const struct shard *shard, uint64_t principal)
{
    const struct shard_limits *limits = shard->options.rules.limits;
    struct registry *r = shard->options.resumes;

    if (registry_live_bytes(r) >= limits->resume_bytes_max) {
        return "limits.resume_bytes_max is reached";
    }
    if (resume_record_reaches(r, principal, limits->resume_principal_max)) {
        return "limits.resume_principal_max is reached";
    }
    return NULL;
}

void resume_entry_write(struct resume_entry *e, enum resume_record_state state)
{
    const struct shard *shard = e->client->shard;
    struct vector at;

    scope_narrow(e->scope, &shard->fanout->vector, e->confirmed->at, &at);
    e->record.state = state;
    e->record.written_ms = shard->now.wall_ms;
    e->moved = false;
    resume_record_put(shard->options.resumes, &e->name, &e->record, &at);
    shard_count(shard, resume_writes, 1);
}
