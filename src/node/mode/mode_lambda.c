/* SPDX-License-Identifier: Apache-2.0 */
/* A question is a blob, its subject, and the beginning of the request. The
 * subject is u64 source, which is another for each API, u8 right, blob channel,
 * token. */
#include "src/node/mode/mode_lambda.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/list.h"
#include "base/container/map.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/moment.h"
#include "base/splitmix.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"
#include "proto/auth/claim_pattern.h"
#include "proto/auth/jwt.h"
#include "proto/auth/regex.h"
#include "proto/auth/sigv4.h"
#include "proto/bridge/authorizer.h"
#include "proto/bridge/invocation.h"
#include "proto/bridge/trace_headers.h"
#include "proto/json/json.h"
#include "proto/key/rights.h"
#include "proto/proxy/ip.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_cache.h"
#include "src/node/auth/grant_user.h"
#include "src/node/auth/lease.h"
#include "src/node/auth/revocation.h"
#include "src/node/common/aws_call.h"
#include "src/node/common/call.h"
#include "src/node/common/metrics.h"
#include "src/node/config/auth_rules.h"
#include "src/node/config/shard_options.h"
#include "src/node/mode/lambda_void.h"

#include <stdlib.h>

#define QUESTION_BYTES_MAX ((size_t)128 << 10)
#define INQUIRY_BYTES_MAX ((size_t)16 << 20) /* of all that a shard asks */

/* Asked again at once, so that there is room for newcomers. */
#define DOUBTS_MAX 64

/* Until it is asked again: after a verdict that is not to be remembered, and at
 * the least. */
#define DOUBT_MS 300000
#define DOUBT_MS_MIN 250
#define DOUBT_FAILED_MS 5000

/* An inquiry that meets more rechecks than this is void, whatever its user. */
#define RECHECKS_MAX 256

static struct grant_cache_key key_of(const struct modes *m,
                                     struct bytes subject)
{
    return grant_cache_key(
        &m->grants, mode_kind(AUTH_AWS_LAMBDA, 0, 0), subject);
}

/* What a yes comes to. It never includes erase or recheck, because an
 * authorizer may allow every operation without looking at it. Returns the
 * token. */
static struct bytes grant_of(const struct grant_cache_key *key, struct grant *g)
{
    struct bytes rest = key->text;
    struct revocation token;
    struct channel_name name;
    struct bytes channel;
    uint64_t source;
    uint8_t asked;

    check(bytes_take_u64(&rest, &source) && bytes_take_u8(&rest, &asked) &&
          bytes_take_blob(&rest, &channel));
    (void)revocation_of_credential(rest, &token);
    grant_init(g, AUTH_AWS_LAMBDA, source, bytes_text(token.id));
    g->terms.names[GRANT_CREDENTIAL] = token.name;
    g->terms.names[GRANT_SUBJECT] = grant_name_of_id(credentials_bearer(rest));
    g->terms.signer = key->hash;
    for (enum right right = 0; right < RIGHT_ERASE; right++) {
        if (asked == (right == RIGHT_PUBLISH ? right : RIGHT_SUBSCRIBE) &&
            channel_name_parse_pattern(channel, &name) == 0) {
            rights_add(&g->rights, right, &name);
        }
    }
    return rest;
}

bool mode_lambda_has_expired(const struct modes *m, struct bytes token)
{
    struct jwt jwt;

    return jwt_parse(credentials_bearer(token), &jwt) && jwt.exp_ms > 0 &&
           jwt.exp_ms <= m->now->wall_ms;
}

/* For any thread. */
static uint64_t lasts_ms(const struct call *call)
{
    char failure[CALL_FAILURE_BYTES_MAX];
    struct authorizer_verdict verdict;

    if (call_denied(call)) {
        return call->lasts_ms;
    }
    return call_invoked(call, failure) &&
                   authorizer_read(
                       buffer_view(&call->answer), call->lasts_ms, &verdict)
               ? verdict.ttl_ms
               : 0;
}

/* It tells APIs apart. */
static const char *name_of(const struct backend *b)
{
    return strcmp(b->name, "auth.lambda") == 0 ? "lambda" : b->name;
}

/* Many authorizers throw an exception or report an error for a bad token. */
static enum backend_watch_result blame(const struct call *call)
{
    return aws_call_is_outage(call) || call->status == 404 ||
                   (call->status < 400 &&
                    !json_valid(buffer_view(&call->answer)))
               ? BACKEND_WATCH_FAILED
               : BACKEND_WATCH_CALLER_FAILED;
}

static enum problem read_verdict(struct modes *m,
                                 const struct call *call,
                                 struct grant *g)
{
    struct buffer *identity = &g->identity;
    char failure[CALL_FAILURE_BYTES_MAX] =
        "the response is not a JSON object, exceeds 64K, reports an error, or "
        "has an invalid context";
    struct authorizer_verdict verdict;
    AUTO_FREE char *user = NULL;

    if (call_denied(call)) {
        return PROBLEM_UNAUTHORIZED;
    }
    if (!call_invoked(call, failure) ||
        !authorizer_read(buffer_view(&call->answer), 0, &verdict)) {
        metrics_add(m->options->metrics, authorizer_failures, 1);
        shard_options_tell(
            m->options, SHARD_AUTH_FAILED, name_of(call->backend), failure);
        call->use->result = blame(call);
        return PROBLEM_AUTHORIZER;
    }
    buffer_text(identity, "\"handlerContext\":");
    buffer_append(identity, verdict.context);
    if (verdict.resolver) {
        buffer_text(identity, ",\"resolverContext\":");
        buffer_append(identity, verdict.context);
    }
    user = grant_user_named(g);
    if (user != NULL) {
        g->user = g->terms.source ^ hash_name(bytes_text(user));
        g->terms.names[GRANT_OTHER] = grant_name_of_id(bytes_text(user));
    }
    claim_pattern_list(verdict.erase, RIGHT_ERASE, &g->rights);
    claim_pattern_list(verdict.recheck, RIGHT_RECHECK, &g->rights);
    return verdict.authorized ? PROBLEM_NONE : PROBLEM_UNAUTHORIZED;
}

static size_t bytes_of_inquiry(const struct lambda_inquiry *i)
{
    return sizeof(*i) + sizeof(struct call) + 3 * i->question.cap;
}

static void end_inquiry(struct map_node *node, void *context)
{
    struct lambda_inquiry *i = map_entry(node, struct lambda_inquiry, node);
    struct modes *m = context;

    backend_watch_end(m->options->backends, &i->use, m->now->mono_ms);
    m->inquiry_bytes -= bytes_of_inquiry(i);
    share_release(&m->inquiry_shares, i->user, bytes_of_inquiry(i));
    m->doubts -= i->doubt;
    list_splice_back(&m->woken, &i->waiters);
    map_remove(&m->inquiries, node);
    buffer_wipe(&i->question);
    buffer_done(&i->rechecked);
    free(i);
}

static void settle(struct modes *m, const struct grant *g, enum problem problem)
{
    const struct auth_rules *rules =
        apis_authorizer(m->options->config, g->terms.source);
    uint64_t doubt_ms = g->doubt_ms;

    if (problem == PROBLEM_AUTHORIZER && rules != NULL &&
        rules->options.lambda_fail == AUTH_FAIL_KEEP) {
        problem = PROBLEM_NONE;
        doubt_ms = m->now->wall_ms + DOUBT_FAILED_MS;
    } else if (problem == PROBLEM_UNAUTHORIZED ||
               revocation_hits(&m->revocations, &g->terms, m->now->wall_ms)) {
        problem = PROBLEM_REVOKED;
    }
    lease_settle(m->leases, &g->terms, problem, doubt_ms);
}

/* Denials are kept apart, so that no flood of them pushes out a yes. */
static void on_verdict(void *owner, const struct call *call)
{
    struct lambda_inquiry *i = owner;
    struct modes *m = i->modes;
    struct grant_cache_key key = key_of(m, i->node.key);
    uint64_t left_ms = call->lasts_ms - call->age_ms;
    struct lambda_verdict *verdict;
    struct grant g;
    struct bytes token = grant_of(&key, &g);
    enum problem problem = read_verdict(m, call, &g);
    bool allowed = problem == PROBLEM_NONE;

    g.doubt_ms =
        m->now->wall_ms +
        (call->lasts_ms > 0 ? larger(left_ms, DOUBT_MS_MIN) : DOUBT_MS);
    g.question = i->question;
    buffer_init(&i->question, i->question.cap);
    if (problem == PROBLEM_UNAUTHORIZED && mode_lambda_has_expired(m, token)) {
        settle(m, &g, PROBLEM_TOKEN_ENDED);
    } else if (allowed || i->doubt ||
               (problem == PROBLEM_UNAUTHORIZED && !i->keeps_lease)) {
        settle(m, &g, problem);
    }
    grant_cache_remove(allowed ? &m->denials : &m->grants, &key);
    verdict = grant_cache_add(
        allowed ? &m->grants : &m->denials, &key, &g, sizeof(*verdict));
    verdict->problem = problem;
    verdict->number = ++m->verdicts;
    verdict->stale_ms = m->now->mono_ms + left_ms;
    lambda_void_arrived(i, verdict);
    end_inquiry(&i->node, m);
}

/* A handshake has both an object and a request: a browser can set only the
 * first, and a proxy only the second. */
static void add_trace(const struct mode_ask *ask, struct call *call)
{
    const struct invocation_caller object = {.authorization = ask->shown.text};
    const struct invocation_caller request = {.request = ask->request};

    if (!trace_headers_print(&object, &call->fields)) {
        (void)trace_headers_print(&request, &call->fields);
    }
}

/* `ask` is NULL if the node asks again by itself. Its trace goes with the call,
 * but is no part of the subject, so that decisions stay shared. */
static struct lambda_inquiry *inquire(struct modes *m,
                                      const struct mode_ask *ask,
                                      const struct auth_rules *rules,
                                      struct bytes question,
                                      uint32_t user)
{
    struct bytes request = question;
    struct lambda_inquiry *i;
    struct bytes subject;
    struct call *call;

    check(bytes_take_blob(&request, &subject));
    i = (void *)map_find(&m->inquiries, subject);
    if (i != NULL) {
        return i;
    }
    i = alloc_zero(sizeof(*i));
    i->modes = m;
    i->asked = m->verdicts;
    buffer_init(&i->rechecked, RECHECKS_MAX * sizeof(uint32_t));
    list_init(&i->waiters);
    buffer_init(&i->question, question.len);
    buffer_append(&i->question, question);
    request = buffer_view(&i->question);
    check(bytes_take_blob(&request, &subject));
    map_insert(&m->inquiries, &i->node, subject);
    m->inquiry_bytes += bytes_of_inquiry(i);
    i->user = user;
    share_add(&m->inquiry_shares, user, bytes_of_inquiry(i));

    call = call_new(m->calls, rules->lambda, on_verdict, i);
    call->user = user;
    call->use = &i->use;
    backend_watch_begin(m->options->backends,
                        &i->use,
                        BACKEND_WATCH_AUTHORIZER,
                        name_of(rules->lambda),
                        m->now->mono_ms);
    call_share(call, subject, rules->options.lambda_ttl_ms, lasts_ms);
    call->voids_shared = m->voids_shared;
    m->voids_shared = false;
    m->has_asked = true;
    splitmix_uuid(&m->random, call->id);
    buffer_text(&call->fields, "content-type: application/json\n");
    if (ask != NULL) {
        add_trace(ask, call);
    }
    buffer_append(&call->body, request);
    authorizer_end(&call->body, call->id);
    metrics_add(m->options->metrics, authorizer_inquiries, 1);
    return i;
}

static bool ask_anew(struct modes *m,
                     const struct mode_ask *ask,
                     struct bytes subject,
                     struct mode_answer *ret)
{
    char address[IP_TEXT_BYTES_MAX];
    struct channel_name room;
    const struct invocation_caller caller = {
        .request = ask->shown.text.len > 0 ? NULL : ask->request,
        .authorization = ask->shown.text,
        .address = address};
    const struct shard_rules *api = mode_api(m, ask);
    const struct ip site = ip_site(ask->address);
    CLEANUP(buffer_wipe) struct buffer question;
    struct lambda_inquiry *i;
    /* Only an open WebSocket has a known user before the verdict. */
    uint32_t user = ask->request == NULL
                        ? ask->user
                        : share_user(hash_name(ask->shown.authorization));

    buffer_init(&question, QUESTION_BYTES_MAX);
    if (ask->limited) {
        return mode_refuse_limited(ret);
    }
    ip_print(ask->address, address);
    buffer_blob(&question, subject);
    authorizer_begin(&question,
                     &caller,
                     api_shown_id(&api->api),
                     ask->shown.authorization,
                     ask->channel != NULL
                         ? channel_name_unscoped(ask->channel, &room)
                         : NULL,
                     ask->right == RIGHT_PUBLISH   ? "PUBLISH"
                     : ask->right == RIGHT_ERASE   ? "ERASE"
                     : ask->right == RIGHT_RECHECK ? "RECHECK"
                                                   : "SUBSCRIBE");
    if (question.overflowed ||
        !share_allows(share_held(&m->inquiry_shares, user),
                      m->inquiry_bytes,
                      INQUIRY_BYTES_MAX)) {
        return mode_refuse(ret,
                           PROBLEM_BUSY,
                           "too many requests are waiting for the authorizer");
    }
    i = inquire(m, ask, api->auth, buffer_view(&question), user);
    /* One sender can make up any number of tokens. */
    i->use.caller = hash_name(bytes_of(site.bytes, sizeof(site.bytes)));
    ret->waiters = &i->waiters;
    return mode_refuse(ret, PROBLEM_PENDING, NULL);
}

static struct bytes subject_of(struct modes *m, const struct mode_ask *ask)
{
    bool connect = ask->channel == NULL;
    struct channel_name room;

    buffer_clear(&m->text);
    buffer_u64(&m->text, mode_api(m, ask)->auth->lambda_source);
    buffer_u8(&m->text,
              connect                        ? RIGHT_CONNECT
              : rights_of_writer(ask->right) ? (uint8_t)ask->right
                                             : RIGHT_SUBSCRIBE);
    buffer_blob(&m->text,
                connect ? bytes_of(NULL, 0)
                        : channel_name_view(
                              channel_name_unscoped(ask->channel, &room)));
    buffer_append(&m->text, ask->shown.authorization);
    return buffer_view(&m->text);
}

static struct lambda_verdict *find(struct modes *m,
                                   const struct grant_cache_key *key)
{
    struct lambda_verdict *v = grant_cache_find(&m->grants, key);

    return v != NULL ? v : grant_cache_find(&m->denials, key);
}

static bool serves(const struct modes *m,
                   const struct lambda_verdict *v,
                   const struct mode_ask *ask)
{
    return v != NULL && ((m->now->mono_ms < v->stale_ms && !v->voided) ||
                         (ask->waited > (v->voided ? 1 : 0) &&
                          (int32_t)(v->number - ask->verdicts) > 0));
}

static bool check_verdict(struct modes *m,
                          const struct mode_ask *ask,
                          struct mode_answer *ret)
{
    const struct auth_rules *rules = mode_api(m, ask)->auth;
    struct bytes token = ask->shown.authorization;
    struct grant_cache_key key;
    struct lambda_verdict *v;

    if (rules->lambda == NULL || token.len == 0 ||
        token.len > MODE_LAMBDA_TOKEN_BYTES_MAX ||
        bytes_starts_with(token, bytes_text(SIGV4_ALGORITHM))) {
        return false;
    }
    if (ask->early && ask->channel == NULL) {
        return regex_matches(rules->lambda_token, token);
    }
    key = key_of(m, subject_of(m, ask));
    v = find(m, &key);
    if (!serves(m, v, ask)) {
        return regex_matches(rules->lambda_token, token) &&
               ask_anew(m, ask, key.text, ret);
    }
    ret->grant = &v->cached.grant;
    ret->checked = !v->used && v->problem == PROBLEM_UNAUTHORIZED;
    v->used = true;
    return v->problem == PROBLEM_NONE ||
           mode_refuse(ret,
                       v->problem,
                       v->problem == PROBLEM_AUTHORIZER
                           ? "the authorizer returned no decision"
                           : "the authorizer denied the request");
}

static bool vouches(struct modes *m, const struct grant_terms *terms)
{
    return apis_authorizer(m->options->config, terms->source) != NULL;
}

const struct mode mode_lambda = {check_verdict, vouches};

static struct lambda_verdict *verdict_of(struct modes *m,
                                         const struct lease_holder *holder)
{
    struct bytes question = lease_question(holder);
    struct grant_cache_key key;
    struct bytes subject;

    if (!bytes_take_blob(&question, &subject)) {
        return NULL;
    }
    key = key_of(m, subject);
    return find(m, &key);
}

const struct grant *mode_lambda_grant(struct modes *m,
                                      const struct lease_holder *holder)
{
    const struct lambda_verdict *v = verdict_of(m, holder);

    return v != NULL && v->problem == PROBLEM_NONE ? &v->cached.grant : NULL;
}

enum problem mode_lambda_ask_again(struct modes *m,
                                   const struct lease_holder *holder,
                                   uint32_t since,
                                   bool keeps_lease,
                                   const struct grant **ret)
{
    const struct lambda_verdict *v = verdict_of(m, holder);
    const struct auth_rules *rules =
        apis_authorizer(m->options->config, lease_terms(holder)->source);

    if (v != NULL && v->asked - since <= m->verdicts - since) {
        *ret = &v->cached.grant;
        return v->problem;
    }
    if (rules == NULL) {
        return PROBLEM_AUTHORIZER;
    }
    inquire(m, NULL, rules, lease_question(holder), 0)->keeps_lease |=
        keeps_lease;
    return PROBLEM_PENDING;
}

void mode_lambda_tick(struct modes *m)
{
    const struct grant_terms *terms;
    struct bytes question;

    while (m->doubts < DOUBTS_MAX &&
           (terms = lease_take_doubt(m->leases, *m->now, &question)) != NULL) {
        const struct auth_rules *rules =
            apis_authorizer(m->options->config, terms->source);

        if (rules != NULL) {
            struct lambda_inquiry *i = inquire(m, NULL, rules, question, 0);

            m->doubts += !i->doubt;
            i->doubt = true;
        }
    }
}

uint64_t mode_lambda_due_ms(const struct modes *m)
{
    return m->doubts < DOUBTS_MAX
               ? moment_mono_ms(*m->now, lease_next_doubt_ms(m->leases))
               : MOMENT_NEVER;
}

void mode_lambda_done(struct modes *m)
{
    map_each(&m->inquiries, end_inquiry, m);
}
