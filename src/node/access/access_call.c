/* SPDX-License-Identifier: Apache-2.0 */
/* An event stream has several channels, and the first refusal decides. */
#include "src/node/access/access_call.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/node/access/access_state.h"
#include "src/node/auth/grant_user.h"
#include "src/node/client/client_record.h"
#include "src/node/client/limit.h"
#include "src/node/handler/handler_run.h"

#include <stdlib.h>

#define RECENT_MS (UINT64_C(7) * 24 * 3600 * 1000)

void access_call_reset(struct pending_call *call,
                       void (*done)(struct pending_call *call))
{
    check(call->awaited == 0);
    free(call->words);
    *call = (struct pending_call){.done = done};
}

/* There is no verdict if the shard is being freed, and has no readers left. */
static void on_verdict(void *owner, const struct handler_verdict *verdict)
{
    struct pending_call *call = owner;

    check(call->awaited > 0);
    if (verdict != NULL && call->problem == PROBLEM_NONE) {
        call->problem = verdict->problem;
        call->outage = verdict->outage;
        call->unsure |= verdict->entries == NULL;
        call->words = verdict->words;
        call->not_before_ms[verdict->part] = verdict->not_before_ms;
    } else if (verdict != NULL) {
        free(verdict->words);
    }
    if (--call->awaited == 0) {
        call->done(call);
    }
}

void access_call_add(struct pending_call *call, struct handler_run *run)
{
    call->awaited++;
    handler_run_start(run, on_verdict, call);
}

static void on_decided(struct pending_call *call)
{
    pending_continue(list_entry(call, struct pending_request, call));
}

static struct pending_request *await(struct client *c,
                                     const struct access_request *r,
                                     size_t i)
{
    struct pending_request *p =
        pending_wait(c, r->msg, &c->shard->accesses->requests);
    char room[GRANT_USER_BYTES_MAX + 1];

    if (p != NULL) {
        access_call_reset(&p->call, on_decided);
        p->calls++;
        p->voided = false;
        p->user = access_scope_user(grant_user(r->grants[i], room));
        p->channel = r->patterns[i];
    }
    return p;
}

static enum problem start(struct client *c, const struct access_request *r)
{
    bool notified = pending_is_decided(c);
    const struct handler *first =
        shard_rules_of(c->shard, r->patterns)->handler;
    enum problem problem = PROBLEM_NONE;
    struct pending_request *p = NULL;

    if (!notified && r->msg == NULL &&
        (r->stream || handler_has(first, HANDLER_SUBSCRIBE))) {
        problem = limit_subscribes(c, r->grants[0], r->count, NULL, LIMIT_WAIT);
    }
    for (size_t i = 0; problem == PROBLEM_NONE && i < r->count; i++) {
        const struct channel_name *pattern = &r->patterns[i];
        const struct namespace_rules *rules = shard_rules_of(c->shard, pattern);
        bool decides = access_handler(rules) != NULL;
        struct handler_run *run;

        if (!handler_has(rules->handler, HANDLER_SUBSCRIBE) ||
            (!decides && notified)) {
            continue;
        }
        run = handler_run_new(c,
                              r->grants[i],
                              rules->handler,
                              HANDLER_SUBSCRIBE,
                              pattern,
                              r->msg);
        run->part = (uint8_t)i;
        if (!handler_run_admit(run, r->msg != NULL ? r->msg->text.len : 0)) {
            problem = decides ? PROBLEM_BUSY : PROBLEM_NONE;
        } else if (!decides) {
            handler_run_start(run, NULL, NULL);
        } else if (p != NULL) {
            p->channel.len = 0;
            access_call_add(&p->call, run);
        } else if ((p = await(c, r, i)) != NULL) {
            access_call_add(&p->call, run);
        } else {
            handler_run_cancel(run);
            problem = PROBLEM_BUSY;
        }
    }
    if (p != NULL) {
        p->call.problem = problem;
    }
    return p != NULL ? PROBLEM_PENDING : problem;
}

static uint32_t user_of(const struct client *c)
{
    uint8_t mode;

    return access_scope_user(lease_user(&c->lease, &mode));
}

static uint64_t hash_of(const struct recheck *r)
{
    return hash_seeded(r->pattern, hash_seeded(r->api, hash_name(r->user)));
}

static void remember(struct shard *shard,
                     const struct access_scope *scope,
                     uint64_t hash)
{
    struct access_table *t = shard->accesses;
    size_t slot = t->recent_count++ % ACCESS_RECENT_MAX;
    struct access_recent *r = alloc_zero(sizeof(*r) + scope->pattern.len);
    uint8_t *behind = (uint8_t *)(r + 1);

    r->scope = *scope;
    r->scope.pattern = bytes_keep(&behind, scope->pattern);
    r->api = apis_at(shard->options.config, scope->api)->api.mark;
    r->until_ms = shard->now.wall_ms + RECENT_MS;
    r->hash = hash;
    if (t->recent[slot] != NULL) {
        t->overflow_until_ms =
            larger(t->overflow_until_ms, t->recent[slot]->until_ms);
        free(t->recent[slot]);
    }
    t->counting = t->recent[slot] = r;
}

void access_call_recheck(struct shard *shard,
                         const struct access_scope *scope,
                         const struct recheck *recheck)
{
    shard->accesses->counting = NULL;
    list_each(node, &shard->accesses->requests)
    {
        struct pending_request *p =
            list_entry(node, struct pending_request, node);

        if (p->client != NULL &&
            (scope->every_api || scope->api == p->client->api) &&
            access_scope_has_user(scope, p->user, user_of(p->client)) &&
            (p->channel.len == 0 ||
             access_scope_overlaps(scope, &p->channel))) {
            p->voided = true;
        }
    }
    if (!recheck->implied && scope->every_api) { /* for missed rechecks */
        shard->accesses->overflow_until_ms = shard->now.wall_ms + RECENT_MS;
    } else if (!recheck->implied) {
        remember(shard, scope, hash_of(recheck));
    }
}

const uint64_t *access_call_matched(const struct shard *shard,
                                    const struct recheck *recheck)
{
    const struct access_table *t = shard->accesses;
    uint64_t hash = hash_of(recheck);

    for (size_t i = 1; i <= smaller(t->recent_count, ACCESS_RECENT_MAX); i++) {
        const struct access_recent *r =
            t->recent[(t->recent_count - i) % ACCESS_RECENT_MAX];

        if (r->hash == hash) {
            return r->until_ms > t->overflow_until_ms ? &r->readers : NULL;
        }
    }
    return NULL;
}

bool access_call_was_rechecked(const struct client *c,
                               uint32_t user,
                               const struct channel_name *pattern,
                               bool unknown)
{
    const struct access_table *t = c->shard->accesses;
    uint64_t now_ms = c->shard->now.wall_ms;
    uint32_t other = user_of(c);

    for (size_t i = 0; i < ACCESS_RECENT_MAX && t->recent[i] != NULL; i++) {
        const struct access_recent *r = t->recent[i];

        if (now_ms < r->until_ms &&
            access_scope_has_user(&r->scope, user, other) &&
            r->api == shard_api_of(c)->api.mark &&
            access_scope_overlaps(&r->scope, pattern)) {
            return true;
        }
    }
    return unknown && now_ms < t->overflow_until_ms;
}

/* A removed member would retry an exception, and keep its cursor meanwhile. */
static enum problem refusal_of(const struct pending_request *p,
                               const struct access_request *r)
{
    if (p->call.outage) {
        return r->retries ? PROBLEM_HANDLER_OUTAGE : p->call.problem;
    }
    for (size_t i = 0; i < r->count; i++) {
        if (p->call.problem == PROBLEM_HANDLER_FAILED &&
            access_call_was_rechecked(
                p->client, p->user, &r->patterns[i], false)) {
            return PROBLEM_HANDLER_DENIED;
        }
    }
    return p->call.problem;
}

/* The handler's own words may hold anything, so they are not recorded. */
static const char *reason_of(enum problem problem)
{
    return problem == PROBLEM_BUSY || limit_name(problem) != NULL ? NULL
           : problem == PROBLEM_HANDLER_FAILED ||
                   problem == PROBLEM_HANDLER_OUTAGE
               ? "the onSubscribe handler failed"
               : "the onSubscribe handler refused it";
}

enum problem access_call_ask(struct client *c, struct access_request request)
{
    const struct pending_request *p = pending_running(c);
    bool decided = pending_is_decided(c);
    enum problem problem = PROBLEM_NONE;

    if (decided && p->call.problem != PROBLEM_NONE) {
        problem = refusal_of(p, &request);
    } else if (!decided || (p->voided && p->calls == 1)) {
        problem = start(c, &request);
    }
    return client_record_refusal(
        c,
        &(struct client_refusal){
            .right = RIGHT_SUBSCRIBE,
            .problem = problem,
            .channel = request.count == 1              ? request.patterns
                       : decided && p->channel.len > 0 ? &p->channel
                                                       : NULL,
            .reason = reason_of(problem),
            .grant = request.grants[0]});
}

bool access_call_is_void(const struct client *c)
{
    return pending_is_decided(c) && pending_running(c)->voided;
}
