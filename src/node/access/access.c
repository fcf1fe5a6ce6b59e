/* SPDX-License-Identifier: Apache-2.0 */
/* The records are beside the subscriptions, so that others do not grow. */
#include "src/node/access/access.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/array.h"
#include "src/node/access/access_call.h"
#include "src/node/access/access_context.h"
#include "src/node/access/access_question.h"
#include "src/node/auth/recheck_log.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/fanout/fanout.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/mode/lambda_void.h"
#include "src/node/resume/resume_denial.h"

#include <stdlib.h>

struct access_table *access_table_new(uint64_t seed)
{
    struct access_table *t = alloc_zero(sizeof(*t));

    map_init(&t->accesses, seed);
    map_init(&t->contexts, seed);
    list_init(&t->requests);
    heap_init(&t->expiries);
    list_init(&t->lanes);
    list_init(&t->asking);
    return t;
}

void access_table_free(struct access_table *t)
{
    check(t->accesses.count == 0 && t->contexts.count == 0);
    access_question_done(t);
    map_done(&t->accesses);
    map_done(&t->contexts);
    heap_done(&t->expiries);
    for (size_t i = 0; i < ACCESS_RECENT_MAX; i++) {
        free(t->recent[i]);
    }
    free(t->rows);
    free(t);
}

static struct access *add(struct subscription *s)
{
    struct access_table *t = s->client->shard->accesses;
    struct access *a = alloc_zero(sizeof(*a));

    a->subscription = s;
    a->row = t->accesses.count;
    t->rows = ARRAY_GROW(t->rows, a->row, &t->row_capacity);
    map_insert(
        &t->accesses, &a->node, bytes_of(&a->subscription, sizeof(void *)));
    a->expiry = (struct heap_node){MOMENT_NEVER, HEAP_NO_SLOT};
    s->decided = true;
    return a;
}

static void set_user(struct access *a, const struct grant *grant)
{
    const struct subscription *s = a->subscription;
    uint8_t mode;

    s->client->shard->accesses->rows[a->row] = (struct access_row){
        {access_scope_user(lease_user(&s->lease, &mode)),
         access_scope_user(lease_user(&s->client->lease, &mode))},
        a};
    a->principal =
        grant != NULL ? resume_denial_principal(s->client, grant) : 0;
}

void access_admit(struct subscription *s,
                  const struct grant *const *grants,
                  const struct client_msg *msg,
                  const struct lease_further *further)
{
    bool handled = pending_is_decided(s->client);
    const struct grant *grant = grants[s->link_count - 1];
    struct access *a;

    if (!handled && grant->terms.mode != AUTH_AWS_LAMBDA &&
        lease_question(&s->client->lease).len == 0) {
        return;
    }
    a = s->decided ? access_of(s) : add(s);
    a->further = further;
    set_user(a, grant);
    if (handled) {
        subscriber_restrict(s, pending_running(s->client)->call.not_before_ms);
        access_context_keep(a, grant, msg, false);
    }
    if (handled && a->question == NULL) {
        access_question_set_expiry(a, MOMENT_NEVER);
    }
    for (size_t i = 0; i < s->link_count; i++) {
        if (access_call_is_void(s->client) || lambda_void_includes(grants[i])) {
            access_question_add(a, 1U << i, ACCESS_RECHECK_USER);
        }
    }
}

static bool has_handler(const struct subscription *s, size_t part)
{
    return access_handler(apis_namespace(
               s->client->shard->options.config,
               event_namespace(s->links[part].topic->node.key))) != NULL;
}

void access_renew(struct subscription *s,
                  const struct grant *grant,
                  const struct client_msg *msg,
                  uint64_t former_end_ms)
{
    struct access *a = access_of(s);
    bool subscribes = msg->type == CLIENT_MSG_SUBSCRIBE;
    bool own = subscribes && bytes_equal(msg->id, subscription_id(s));

    check(s->link_count == 1);
    if (a == NULL || (own && pending_is_decided(s->client))) {
        return;
    }
    set_user(a, grant);
    if (a->context != NULL || has_handler(s, 0)) {
        access_context_keep(a, grant, msg, !own && a->context != NULL);
        if (a->expiry.due == MOMENT_NEVER) {
            access_question_set_expiry(a, former_end_ms);
        }
        access_question_add(
            a, 1, subscribes && !own ? ACCESS_EXTENSION : ACCESS_RENEWAL);
    }
}

void access_review(struct subscription *s)
{
    for (size_t i = 0; !s->decided && i < s->link_count; i++) {
        if (has_handler(s, i)) {
            set_user(add(s), NULL);
        }
    }
}

void access_refuse(struct subscription *s, enum problem problem)
{
    const struct access *a = access_of(s);

    if (a != NULL && a->question != NULL &&
        (problem == PROBLEM_HANDLER_DENIED || problem == PROBLEM_REVOKED)) {
        resume_denial_end(s, a->principal);
    }
}

void access_drop(struct subscription *s)
{
    struct access_table *t = s->client->shard->accesses;
    struct access *a = access_of(s);

    if (a == NULL) {
        return;
    }
    access_question_cancel(a);
    access_context_release(a);
    heap_remove(&t->expiries, &a->expiry);
    map_remove(&t->accesses, &a->node);
    t->rows[a->row] = t->rows[t->accesses.count];
    t->rows[a->row].access->row = a->row;
    s->decided = false;
    free(a);
}

static void void_parts(struct access *a, const struct access_scope *scope)
{
    const struct subscription *s = a->subscription;
    struct access_table *t = s->client->shard->accesses;
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    uint32_t parts = scope->pattern.len == 0 ? 1U << ACCESS_CONNECTION : 0;

    for (size_t i = subscription_patterns(s, patterns); i-- > 0;) {
        parts |= (uint32_t)access_scope_overlaps(scope, &patterns[i]) << i;
    }
    if (parts != 0 && (scope->every_api || scope->api == s->client->api)) {
        if (t->counting != NULL && a->counted != t->recent_count) {
            t->counting->readers++;
            a->counted = t->recent_count;
        }
        access_question_add(a,
                            parts,
                            scope->user != 0 ? ACCESS_RECHECK_USER
                                             : ACCESS_RECHECK_ALL);
        if (scope->user == 0) {
            fanout_set_aside(a->subscription);
        }
    }
}

/* False: the channel has too many readers for one step. */
static bool void_channel(struct shard *shard,
                         struct bytes channel,
                         const struct access_scope *scope)
{
    struct topic *topics[SUBSCRIPTION_TOPICS_MAX];
    size_t count =
        subscription_topics(&shard->fanout->subscriptions, channel, topics);

    while (count-- > 0) {
        if (topics[count]->count > shard_visits_max(shard)) {
            return false;
        }
        for (size_t i = 0; i < topics[count]->count; i++) {
            struct access *a = access_of(topics[count]->links[i]->subscription);

            if (a != NULL) {
                void_parts(a, scope);
            }
        }
    }
    return true;
}

/* The scan runs backwards, because the last row moves into a dropped reader's.
 * It may therefore visit a reader twice, but it misses none. Rows of other
 * users are cheap to skip, and do not count as visits. */
void access_continue(struct shard *shard, size_t visits_max)
{
    const struct access_table *t = shard->accesses;
    size_t left = smaller(shard->rows_to_recheck, t->accesses.count);

    for (size_t visits = 0; left > 0 && visits < visits_max;) {
        const struct access_row *row = &t->rows[--left];

        if (access_scope_has_user(&t->scope, row->users[0], row->users[1])) {
            void_parts(row->access, &t->scope);
            visits++;
        }
    }
    shard->rows_to_recheck = left;
}

void access_recheck(struct shard *shard, const struct recheck *recheck)
{
    struct access_table *t = shard->accesses;
    size_t visits_max =
        shard->rows_to_recheck > 0 ? SIZE_MAX : shard_visits_max(shard);
    struct channel_name name = {.wildcard = true};
    struct channel_name room;

    check(shard->slots_to_review == 0);
    access_continue(shard, SIZE_MAX);
    t->scope = (struct access_scope){.every_api = recheck->every_api,
                                     .user = access_scope_user(recheck->user)};
    if (recheck->api.len > 0) {
        t->scope.api = apis_find(shard->options.config, recheck->api);
    }
    if (recheck->pattern.len > 0) {
        channel_name_of(recheck->pattern, &name);
        t->pattern = *channel_name_unscoped(&name, &room);
        t->scope.pattern = channel_name_view(&t->pattern);
    }
    lambda_void_scope(&shard->modes, &t->scope);
    access_call_recheck(shard, &t->scope, recheck);
    shard->rechecked_ms = shard->now.wall_ms;
    if (t->scope.user != 0 || name.wildcard ||
        !void_channel(shard, recheck->pattern, &t->scope)) {
        shard->rows_to_recheck = t->accesses.count;
        access_continue(shard, visits_max);
    }
}
