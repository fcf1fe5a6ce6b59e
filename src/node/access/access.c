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
#include <string.h>

/* Results of room_of() that are not hashes. */
#define ROOM_ANY 0
#define ROOM_NONE 1

struct access_table *access_table_new(uint64_t seed)
{
    struct access_table *t = alloc_zero(sizeof(*t));

    map_init(&t->accesses, seed);
    map_init(&t->contexts, seed);
    map_init(&t->changed, seed);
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
    map_delete_all(&t->changed);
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

/* A hash of the first two segments if the pattern has more, so that a recheck
 * of a room's wildcard need not visit the readers of other rooms. */
static uint32_t room_of(struct bytes pattern)
{
    size_t slashes = 0;

    for (size_t i = 0; i < pattern.len; i++) {
        if (pattern.data[i] == '/' && ++slashes == 3) {
            return (uint32_t)hash_name(bytes_of(pattern.data, i)) | 2;
        }
    }
    return bytes_ends_with(pattern, bytes_text("*")) ? ROOM_ANY : ROOM_NONE;
}

static void set_user(struct access *a, const struct grant *grant)
{
    const struct subscription *s = a->subscription;
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = subscription_patterns(s, patterns);
    struct channel_name unscoped;
    uint8_t mode;

    s->client->shard->accesses->rows[a->row] = (struct access_row){
        {access_scope_user(lease_user(&s->lease, &mode)),
         access_scope_user(lease_user(&s->client->lease, &mode))},
        count > 1 ? ROOM_ANY
                  : room_of(channel_name_view(
                        channel_name_unscoped(patterns, &unscoped))),
        a};
    a->principal = grant != NULL ? resume_denial_principal(s->client, grant)
                                 : access_context_principal(s);
}

void access_admit(struct subscription *s,
                  const struct grant *const *grants,
                  const struct client_msg *msg,
                  const struct lease_further *further)
{
    bool handled = pending_is_decided(s->client);
    const struct grant *grant = grants[s->link_count - 1];
    struct access *a = access_of(s);
    bool decided = handled || grant->terms.mode == AUTH_AWS_LAMBDA ||
                   lease_question(&s->client->lease).len > 0;

    if (decided && a == NULL) {
        a = add(s);
    }
    if (handled || s->context == NULL) {
        access_context_keep(s, grant, msg, false);
    }
    if (!decided) {
        return;
    }
    a->further = further;
    set_user(a, grant);
    if (handled) {
        subscriber_restrict(s, pending_running(s->client)->call.not_before_ms);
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
    if (own && pending_is_decided(s->client)) {
        return;
    }
    access_context_keep(s, grant, msg, !own);
    if (a == NULL) {
        return;
    }
    set_user(a, grant);
    if (has_handler(s, 0)) {
        if (a->expiry.due == MOMENT_NEVER) {
            access_question_set_expiry(a, former_end_ms);
        }
        access_question_add(
            a, 1, subscribes && !own ? ACCESS_EXTENSION : ACCESS_RENEWAL);
    }
}

static bool same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* Timeouts, limits, headers and secrets do not change who decides. */
static bool same_target(const struct backend *a, const struct backend *b)
{
    if (a == NULL || b == NULL) {
        return a == b;
    }
    return same_text(a->options.url, b->options.url) &&
           same_text(a->options.code, b->options.code) &&
           same_text(a->options.aws != NULL ? a->options.aws->resource : NULL,
                     b->options.aws != NULL ? b->options.aws->resource : NULL);
}

/* `old` may be NULL. With `fail = open`, it may have admitted anybody. */
static bool decides_alike(const struct handler *old, const struct handler *next)
{
    const struct handler_hook *b = &next->hooks[HANDLER_SUBSCRIBE];
    const struct handler_hook *a =
        old != NULL ? &old->hooks[HANDLER_SUBSCRIBE] : NULL;

    return a != NULL && a->kind == b->kind &&
           (a->fail == HANDLER_CLOSED || b->fail == HANDLER_OPEN) &&
           same_target(a->backend, b->backend) &&
           (b->kind == HANDLER_DIRECT || same_target(old->code, next->code));
}

void access_reload(struct shard *shard, const struct config_snapshot *next)
{
    struct access_table *t = shard->accesses;

    map_delete_all(&t->changed);
    for (size_t i = 0; i < next->api_count; i++) {
        const struct namespace_table *table = next->apis[i].namespaces;

        for (size_t k = 0; k < table->count; k++) {
            const struct handler *handler = access_handler(table->items[k]);
            struct bytes name = table->items[k]->window.name_space;
            const struct namespace_rules *old =
                apis_namespace(shard->options.config, name);

            if (handler != NULL && old != NULL &&
                !decides_alike(access_handler(old), handler)) {
                (void)map_add(&t->changed, sizeof(struct map_node), name);
            }
        }
    }
    list_each(node, &t->requests)
    {
        struct pending_request *p =
            list_entry(node, struct pending_request, node);

        /* An event stream may have channels that it is not waiting for. */
        p->voided |= t->changed.count > 0;
    }
}

void access_review(struct subscription *s)
{
    const struct map *changed = &s->client->shard->accesses->changed;
    uint32_t parts = 0;

    for (size_t i = 0; changed->count > 0 && i < s->link_count; i++) {
        struct bytes name = event_namespace(s->links[i].topic->node.key);

        parts |= (uint32_t)(map_find(changed, name) != NULL) << i;
    }
    if (parts == 0) {
        return;
    }
    if (!s->decided) {
        set_user(add(s), NULL);
    }
    access_question_add_for_change(access_of(s), parts);
    fanout_set_aside(s);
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

    access_context_release(s);
    if (a == NULL) {
        return;
    }
    access_question_cancel(a);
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
 * users and rooms are cheap to skip, and do not count as visits. */
void access_continue(struct shard *shard, size_t visits_max)
{
    const struct access_table *t = shard->accesses;
    size_t left = smaller(shard->rows_to_recheck, t->accesses.count);
    uint32_t room = room_of(t->scope.pattern);

    for (size_t visits = 0; left > 0 && visits < visits_max;) {
        const struct access_row *row = &t->rows[--left];

        if (access_scope_has_user(&t->scope, row->users[0], row->users[1]) &&
            (room <= ROOM_NONE || row->room == ROOM_ANY || row->room == room)) {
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
