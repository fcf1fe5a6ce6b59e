/* SPDX-License-Identifier: Apache-2.0 */
/* A recheck scans the caches, which have a few thousand entries at most. */
#include "src/node/mode/lambda_void.h"

#include "base/check.h"
#include "src/node/auth/grant_user.h"

static bool covers(const struct modes *m,
                   const struct access_scope *scope,
                   struct bytes subject)
{
    struct channel_name name;
    struct bytes channel;
    uint64_t source;
    uint8_t right;

    check(bytes_take_u64(&subject, &source) &&
          bytes_take_u8(&subject, &right) &&
          bytes_take_blob(&subject, &channel));
    return (scope->every_api ||
            source ==
                apis_at(m->options->config, scope->api)->auth->lambda_source) &&
           (scope->pattern.len == 0 ||
            (channel_name_parse_pattern(channel, &name) == 0 &&
             access_scope_overlaps(scope, &name)));
}

/* An authorizer may leave the user out of a denial, or name it only on connect.
 */
static bool may_be_of(const struct modes *m,
                      const struct lambda_verdict *v,
                      uint32_t user)
{
    return user == 0 || user == v->user ||
           (!v->named && (m->names_users || v->problem != PROBLEM_NONE));
}

static void void_cached(struct modes *m,
                        struct grant_cache *cache,
                        const struct access_scope *scope)
{
    list_each(node, &cache->lru.order)
    {
        struct lambda_verdict *v =
            list_entry(node, struct lambda_verdict, cached.node.order);

        if (v->cached.key.kind == mode_kind(AUTH_AWS_LAMBDA, 0, 0) &&
            may_be_of(m, v, scope->user) &&
            covers(m, scope, v->cached.key.text)) {
            v->voided = true;
        }
    }
}

static void void_inquiry(struct map_node *node, void *context)
{
    struct lambda_inquiry *i = map_entry(node, struct lambda_inquiry, node);
    const struct access_scope *scope = context;

    if (covers(i->modes, scope, node->key)) {
        if (i->rechecked.len == 0) {
            i->first_recheck = i->modes->verdicts;
        }
        buffer_u32(&i->rechecked, scope->user);
    }
}

void lambda_void_scope(struct modes *m, const struct access_scope *scope)
{
    struct access_scope context = *scope;

    m->voids_shared = true;
    if (m->has_asked) {
        m->verdicts++;
        void_cached(m, &m->grants, scope);
        void_cached(m, &m->denials, scope);
        map_each(&m->inquiries, void_inquiry, &context);
    }
}

void lambda_void_arrived(const struct lambda_inquiry *i,
                         struct lambda_verdict *v)
{
    char room[GRANT_USER_BYTES_MAX + 1];
    struct bytes name = grant_user(&v->cached.grant, room);
    struct bytes rest = buffer_view(&i->rechecked);
    uint32_t user;

    v->asked = i->asked;
    v->user = access_scope_user(name);
    v->named = !bytes_equal_text(name, v->cached.grant.id);
    i->modes->names_users |= v->named;
    v->voided = i->rechecked.overflowed;
    while (bytes_take_u32(&rest, &user)) {
        v->voided |= may_be_of(i->modes, v, user);
    }
    if (v->voided) {
        v->number = i->first_recheck; /* later requests must not use it */
    }
}

bool lambda_void_includes(const struct grant *grant)
{
    const void *v =
        (const char *)grant - offsetof(struct lambda_verdict, cached.grant);

    return grant->terms.mode == AUTH_AWS_LAMBDA &&
           ((const struct lambda_verdict *)v)->voided;
}
