/* SPDX-License-Identifier: Apache-2.0 */
/* One way for every mode, operation and protocol. */
#include "src/node/client/authorize.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/list.h"
#include "base/hash.h"
#include "base/inlining.h"
#include "base/text.h"
#include "proto/appsync/client_msg.h"
#include "proto/http/http_request.h"
#include "proto/json/json_value.h"
#include "proto/key/api_key.h"
#include "src/node/auth/refusals.h"
#include "src/node/client/api_choice.h"
#include "src/node/client/arrival.h"
#include "src/node/client/audit.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/owner.h"
#include "src/node/client/pending.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/intake.h"
#include "src/node/config/auth_rules.h"
#include "src/node/config/namespace.h"
#include "src/node/mode/mode_key.h"
#include "src/node/mode/modes.h"
#include "src/node/mode/unrecognized.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Of one request, which may name many channels. */
#define PAUSES_MAX 40

/* Of one name; each can cost the check of a signature. */
#define COOKIES_MAX 8

#define LIGHT_BYTES ((size_t)64 << 10)

/* One who publishes on and on has a line in so much time. */
#define AUDITED_MS 60000

/* In `more_rights`: the reader asks for past events, other than by a cursor. */
#define ASKS_FOR_PAST (1U << 31)

INLINE_CALLS struct credentials authorize_shown(
    const struct http_request *request)
{
    struct credentials shown = {.api_key =
                                    http_request_field(request, "x-api-key")};

    if (shown.api_key.len == 0) {
        shown.authorization = http_request_field(request, "authorization");
        mode_key_from_bearer(&shown, NULL);
    }
    return shown;
}

unsigned authorize_more(const struct replay_request *replay,
                        struct bytes presence)
{
    bool past = replay->kind != REPLAY_NONE && replay->kind != REPLAY_AFTER &&
                (replay->kind != REPLAY_LAST || replay->count > 0);

    return (past ? ASKS_FOR_PAST : 0) |
           (replay->kind != REPLAY_NONE ? 1U << RIGHT_HISTORY : 0) |
           (presence.len > 0 && json_value_type(presence) != JSON_FALSE
                ? 1U << RIGHT_PRESENCE
                : 0);
}

bool authorize_hides_past(const struct namespace_rules *rules,
                          const struct grant *grant)
{
    return rules != NULL && rules->hides_past && !grant->admin;
}

static bool shows(const struct mode_ask *ask)
{
    return ask->shown.api_key.len > 0 || ask->shown.authorization.len > 0 ||
           ask->proven_source != 0;
}

static void complete(const struct client *c, struct mode_ask *ask)
{
    if (ask->msg != NULL) {
        ask->shown = ask->msg->authorization;
    } else if (!shows(ask)) {
        ask->shown = authorize_shown(c->request);
    }
    if (ask->shown.api_key.len == 0) {
        mode_key_from_bearer(&ask->shown,
                             &apis_at(c->shard->options.config, c->api)->api);
    }
    ask->api = c->api;
    ask->user = c->user;
    ask->request = c->request;
    ask->socket = c->socket;
    ask->address = &c->address;
    ask->limited =
        !refusals_allow(&c->shard->refusals, &c->address, c->shard->now);
    ask->waited = c->pauses;
    ask->verdicts = c->verdicts;
    ask->key_fetch = ask->waited ? c->key_fetch : 0;
}

/* Other modes are tried too, to tell a good credential in the wrong place from
 * a bad one; no authorizer is asked for that. */
static void identify(struct shard *shard,
                     struct mode_ask *ask,
                     unsigned allowed,
                     struct mode_answer *ret)
{
    ask->modes = allowed;
    if (modes_check(&shard->modes, ask, ret)) {
        return;
    }
    ask->modes = ~allowed & ~AUTH_BIT(AUTH_AWS_LAMBDA);
    if (!modes_check(&shard->modes, ask, ret)) {
        (void)mode_refuse(ret,
                          PROBLEM_UNAUTHORIZED,
                          unrecognized_reason(&shard->modes, ask, allowed));
    }
}

/* The values of the cookies with that name (RFC 6265, 4.2.1). A browser has one
 * for each domain and path. A proxy for HTTP/2 may pass several Cookie fields.
 */
static size_t cookies_of(const struct http_request *r,
                         const char *wanted,
                         struct bytes ret[COOKIES_MAX])
{
    const struct http_head *head = http_request_head(r);
    struct bytes rest;
    struct bytes pair;
    struct bytes name;
    size_t count = 0;

    for (size_t i = 0; http_head_next(head, bytes_text("cookie"), &i, &rest);) {
        while (count < COOKIES_MAX && bytes_split(&rest, ';', &pair)) {
            if (bytes_split(&pair, '=', &name) &&
                bytes_equal_text(bytes_trim(name), wanted)) {
                ret[count++] = http_head_unquote(bytes_trim(pair));
            }
        }
    }
    return count;
}

/* A browser adds these by itself on a site behind a password. */
static bool is_site_login(struct bytes authorization)
{
    return text_starts_nocase(authorization, "basic ") ||
           text_starts_nocase(authorization, "digest ") ||
           text_starts_nocase(authorization, "negotiate ") ||
           text_starts_nocase(authorization, "ntlm ");
}

/* A site's login hides a cookie only if an authorizer can check that login. */
static bool hides_cookies(const struct client *c,
                          const struct mode_ask *ask,
                          unsigned allowed)
{
    return shows(ask) && (!is_site_login(ask->shown.authorization) ||
                          ((allowed & AUTH_BIT(AUTH_AWS_LAMBDA)) != 0 &&
                           shard_api_of(c)->auth->lambda != NULL));
}

/* The images, frames and links of another origin's page send no Origin. */
static bool hides_origin(const struct client *c)
{
    struct bytes site = http_request_field(c->request, "sec-fetch-site");

    return bytes_ends_with(site, bytes_text("-site"));
}

/* Whether the cookie holds a token, valid or not. */
static bool check_cookie(struct shard *shard,
                         const struct mode_ask *ask,
                         const char *name,
                         struct mode_answer *ret)
{
    struct mode_answer a = {0};
    const struct auth_provider *p;

    if (!modes_check(&shard->modes, ask, &a)) {
        return false;
    }
    a.checked |= ret->checked;
    *ret = a;
    if (a.problem != PROBLEM_NONE) {
        return true;
    }
    p = apis_provider(shard->options.config, a.grant->terms.source);
    return (p->cookie != NULL && strcmp(p->cookie, name) == 0) ||
           mode_refuse(ret,
                       PROBLEM_UNAUTHORIZED,
                       "the token's provider does not accept this cookie");
}

/* For an HTTP reader that shows nothing else. The first token that is not
 * invalid decides. Only the provider's mode is tried, so a cookie is never
 * taken for a key or sent to an authorizer. */
static __attribute__((noinline, cold)) bool identify_by_cookie(
    struct client *c,
    const struct mode_ask *ask,
    unsigned allowed,
    struct mode_answer *ret)
{
    const struct auth_rules *rules = shard_api_of(c)->auth;
    struct bytes values[COOKIES_MAX];
    struct mode_ask with = *ask;
    bool found = false;

    for (size_t i = 0; i < rules->provider_count; i++) {
        const struct auth_provider *p = &rules->providers[i];
        size_t count =
            p->cookie != NULL ? cookies_of(c->request, p->cookie, values) : 0;

        with.modes = allowed & AUTH_BIT(p->mode);
        for (size_t k = 0; k < count; k++) {
            with.shown.authorization = values[k];
            found |= check_cookie(c->shard, &with, p->cookie, ret);
            c->by_cookie |= found;
            if (found && ret->problem != PROBLEM_UNAUTHORIZED &&
                ret->problem != PROBLEM_TOKEN_ENDED) {
                return true;
            }
        }
    }
    return found;
}

static bool is_reading(enum right right)
{
    return right < RIGHTS_OF_CHANNELS && !rights_of_writer(right);
}

static __attribute__((noinline, cold)) bool only_reads(const struct grant *g)
{
    struct bytes rest = buffer_view(&g->rights);
    bool reads = !g->monitor;
    struct bytes pattern;
    enum right right;

    while (reads && rights_next(&rest, &right, &pattern)) {
        reads = is_reading(right);
    }
    return reads;
}

/* A browser sends these by itself, whichever page asks. */
static bool is_standing(const struct mode_ask *ask, const struct grant *g)
{
    return g->terms.mode == AUTH_CLIENT_CERTIFICATE ||
           (g->terms.mode == AUTH_AWS_LAMBDA && ask->shown.text.len == 0 &&
            is_site_login(ask->shown.authorization));
}

/* A page that one namespace allows does not administer, nor make a token for
 * all of what its browser sends by itself. */
static bool is_foreign(const struct client *c,
                       const struct mode_ask *ask,
                       const struct grant *g,
                       const struct namespace_rules *rules)
{
    static const struct namespace_rules as_the_api;
    bool standing = c->by_cookie || is_standing(ask, g);
    bool wide = rights_of_operator(ask->right) ||
                grant_acts_as_admin(g, ask->right) ||
                (standing && ask->right == RIGHT_ANY);

    return arrival_refuses(c, wide ? &as_the_api : rules, standing);
}

static const char *explain(const struct shard *shard,
                           const struct grant *g,
                           enum right right,
                           const struct channel_name *channel,
                           const char *lack,
                           char text[GRANT_REASON_BYTES_MAX])
{
    const struct auth_provider *provider =
        (AUTH_BIT(g->terms.mode) & AUTH_JWT_MODES) != 0
            ? apis_provider(shard->options.config, g->terms.source)
            : NULL;

    return provider != NULL && right < RIGHTS_OF_CHANNELS
               ? grant_explain(g, provider, right, channel, lack, text)
               : lack;
}

/* Only a valid credential is told which of an operator's permissions it lacks.
 */
static enum problem lacking(enum right right,
                            const struct grant *g,
                            enum problem usual)
{
    bool iam = g->terms.mode == AUTH_AWS_IAM;

    if (right == RIGHT_ADMIN) {
        return iam ? PROBLEM_NOT_ADMIN_IAM : PROBLEM_NOT_ADMIN;
    }
    if (right == RIGHT_MONITOR) {
        return iam ? PROBLEM_NOT_MONITOR_IAM : PROBLEM_NOT_MONITOR;
    }
    return iam ? PROBLEM_ACCESS_DENIED : usual;
}

/* Whether who it is may not do that. */
static bool forbids(const struct client *c,
                    const struct mode_ask *ask,
                    unsigned allowed,
                    struct mode_answer *a,
                    struct authorization *auth)
{
    const struct namespace_rules *rules = auth->rules;
    const struct channel_name *channel = ask->channel;
    const struct grant *g = a->grant;
    enum problem no =
        channel != NULL ? PROBLEM_FORBIDDEN : PROBLEM_UNAUTHORIZED;
    enum right right = ask->right;
    const char *lack = grant_lacks(g, right, channel);
    bool exempt = grant_acts_as_admin(g, right);

    if (c->shard->options.config->api_count > 1 &&
        api_choice_refuses(c, ask, a)) {
        return true;
    }
    if (!exempt && channel != NULL && rules == NULL &&
        channel->namespace_len > 0) {
        return mode_refuse(
            a, PROBLEM_NAMESPACE_UNKNOWN, "the namespace does not exist");
    }
    if (!exempt && (allowed & AUTH_BIT(g->terms.mode)) == 0) {
        return mode_refuse(
            a,
            no,
            "the credential's auth mode is not allowed for this operation");
    }
    if (ask->in_url && !only_reads(g)) {
        return mode_refuse(
            a, no, "the API key in the URL can do more than read");
    }
    if (c->origin != 0 ? is_foreign(c, ask, g, rules)
                       : c->by_cookie && hides_origin(c)) {
        return mode_refuse(
            a, PROBLEM_ORIGIN, "the request's origin is not allowed");
    }
    /* A namespace denies wildcards only to readers. */
    if (!exempt && channel != NULL && channel->wildcard &&
        (g->wildcard_denied || (!rights_of_moderator(right) && rules != NULL &&
                                rules->wildcard == NAMESPACE_DENY))) {
        return mode_refuse(a,
                           PROBLEM_WILDCARD,
                           g->wildcard_denied
                               ? "no permission to use wildcards"
                               : "the namespace denies wildcards");
    }
    if (lack == NULL &&
        (right == RIGHT_HISTORY || (ask->more_rights & ASKS_FOR_PAST) != 0) &&
        authorize_hides_past(rules, g)) {
        return mode_refuse(a,
                           PROBLEM_PAST_HIDDEN,
                           "the namespace shows no past events without the "
                           "tag weir:history=true");
    }
    for (unsigned more = ask->more_rights & ~ASKS_FOR_PAST;
         lack == NULL && more != 0;
         more &= more - 1) {
        right = (enum right)__builtin_ctz(more);
        lack = grant_lacks(g, right, channel);
    }
    return lack != NULL &&
           mode_refuse(a,
                       lacking(right, g, no),
                       explain(c->shard, g, right, channel, lack, auth->text));
}

/* Remember which responses count as newer than the request. */
static void count_pause(struct client *c, const struct mode_answer *a)
{
    if (c->pauses++ == 0) {
        c->verdicts = c->shard->modes.verdicts;
        c->key_fetch = 0;
    }
    if (c->key_fetch == 0) {
        c->key_fetch = a->key_fetch;
    }
}

static enum problem pause(struct client *c,
                          const struct mode_ask *ask,
                          const struct mode_answer *a)
{
    struct pending_request *p;

    if (c->pauses == PAUSES_MAX) {
        return PROBLEM_BUSY;
    }
    count_pause(c, a);
    if (ask->streamed && !ask->early) {
        return PROBLEM_PENDING;
    }
    p = pending_wait(c, ask->msg, a->waiters);
    if (p == NULL) {
        return PROBLEM_BUSY;
    }
    p->calls = 0; /* onSubscribe must see the new identity */
    return PROBLEM_PENDING;
}

void authorize_wake(struct shard *shard)
{
    struct list *node;

    while ((node = list_pop_front(&shard->modes.woken)) != NULL) {
        pending_continue(list_entry(node, struct pending_request, node));
    }
}

static void count_failure(struct client *c, const struct mode_answer *a)
{
    struct shard *shard = c->shard;

    shard_count(shard, keys_refused, 1);
    shard_count(shard, keys_refused_again, a->known);
    shard_count(shard, keys_unchecked, a->problem == PROBLEM_BUSY);
    if (a->problem == PROBLEM_AUTHORIZER && !a->checked) {
        return; /* no fault of the client's, and it has cost little */
    }
    refusals_add(&shard->refusals, &c->address, shard->now, a->checked);
    if (refusals_slow(&shard->refusals, &c->address, shard->now)) {
        client_hold(c, shard->now);
    }
}

static enum problem tell_refused(const struct client *c,
                                 struct client_refusal r)
{
    const struct shard_options *options = &c->shard->options;
    struct shard_refusal refusal = {.address = &c->address, .reason = r.reason};

    shard_count_api(c, api_refusals, 1);
    if (r.problem == PROBLEM_FORBIDDEN) {
        c->shard->forbidden_client = c->id;
        (void)snprintf(
            c->shard->forbidden_reason, GRANT_REASON_BYTES_MAX, "%s", r.reason);
    }
    if (!r.rejected && r.channel != NULL) {
        refusal.channel = channel_name_view(r.channel);
    }
    if (options->refused != NULL) {
        options->refused(&refusal);
    }
    audit(c,
          &(struct audit_entry){.kind = AUDIT_REFUSED,
                                .operation = rights_name(r.right),
                                .grant = r.grant,
                                .channel = r.channel,
                                .reason = r.reason});
    return client_record_refusal(c, &r);
}

static void tell_granted(const struct client *c,
                         const struct mode_ask *ask,
                         struct grant *g)
{
    const struct shard *shard = c->shard;
    AUTO_FREE char *path = NULL;

    if (ask->right == RIGHT_PUBLISH &&
        (c->request == NULL ||
         http_request_method(c->request) == HTTP_REQUEST_POST)) {
        uint64_t mark =
            hash_seeded(channel_name_view(ask->channel),
                        hash_seeded(bytes_of(&c->address, sizeof(c->address)),
                                    shard->options.seed)) +
            shard->now.mono_ms / AUDITED_MS;

        if (g->audited == mark) {
            return;
        }
        g->audited = mark;
    }
    if (c->request != NULL) {
        path = audit_path(c);
    }
    audit(c,
          &(struct audit_entry){.kind = AUDIT_GRANTED,
                                .operation = rights_name(ask->right),
                                .grant = g,
                                .channel = ask->channel,
                                .target = path});
}

/* Before its channel is known, a publish may be of any mode; and what an
 * authorizer may turn out to be asked about, no provider refuses. */
static unsigned allowed_for(const struct client *c,
                            const struct mode_ask *ask,
                            const struct namespace_rules *rules)
{
    const struct shard_rules *api = shard_api_of(c);
    bool vague = ask->channel == NULL && rights_of_writer(ask->right);
    unsigned modes = modes_allowed(api, vague ? RIGHT_ANY : ask->right, rules);

    if (vague && (modes & AUTH_BIT(AUTH_AWS_LAMBDA)) != 0 &&
        api->auth->lambda != NULL) {
        modes &= ~AUTH_JWT_MODES;
    }
    return modes;
}

/* The queue is shared once a user who holds little publishes after another. */
static void note_publisher(const struct client *c, struct intake *intake)
{
    if (atomic_exchange(&intake->last_user, c->user) != 0 &&
        share_held(&intake->shares, c->user) + c->unfinished_bytes <
            LIGHT_BYTES) {
        intake->shared_until_ms = c->shard->now.mono_ms + INTAKE_SHARED_MS;
    }
}

static __attribute__((noinline, cold)) void warn_if_dev_only(
    const struct shard *shard,
    const struct namespace_rules *rules,
    struct bytes name)
{
    const struct config_snapshot *config = shard->options.config;
    const struct namespace_table *t = config->apis[0].namespaces;

    if (rules == &t->others ||
        (config->dev_default && bytes_equal_text(name, "default"))) {
        AUTO_FREE char *text = texts_string(name);

        shard_tell(shard,
                   SHARD_DEV_NAMESPACE,
                   text,
                   "declare this namespace, or it is refused without --dev");
    }
}

enum problem authorize_ask(struct client *client,
                           struct mode_ask *ask,
                           struct authorization *ret)
{
    struct shard *shard = client->shard;
    struct mode_answer answer = {0};
    unsigned allowed;
    bool identified;

    complete(client, ask);
    ret->grant = NULL;
    ret->rules =
        ask->channel != NULL ? shard_rules_of(shard, ask->channel) : NULL;
    allowed = allowed_for(client, ask, ret->rules);
    if (ask->msg != NULL || ask->early || !is_reading(ask->right) ||
        hides_cookies(client, ask, allowed) ||
        !identify_by_cookie(client, ask, allowed, &answer)) {
        identify(shard, ask, allowed, &answer);
    }
    modes_admit_admin(&shard->modes, ask, &answer);
    if (answer.problem == PROBLEM_PENDING) {
        ret->reason = "too many requests are waiting for authorization";
        return pause(client, ask, &answer);
    }
    identified = answer.problem == PROBLEM_NONE;
    if (identified && answer.grant == NULL) {
        check(ask->early);
        if (answer.waiters != NULL) {
            count_pause(client, &answer);
        }
        return PROBLEM_NONE;
    }
    if (!identified) {
        count_failure(client, &answer);
    } else if (!forbids(client,
                        ask,
                        ask->early && ask->channel == NULL ? ~0U : allowed,
                        &answer,
                        ret)) {
        ret->grant = answer.grant;
        if (ask->channel != NULL && shard_api_of(client)->namespaces->any) {
            warn_if_dev_only(
                shard, ret->rules, channel_name_namespace(ask->channel));
        }
        if (client->user != shard_user(client, answer.grant->user)) {
            owner_set(client, shard_user(client, answer.grant->user));
        }
        if (client->user != shard->options.intake->last_user &&
            ask->right == RIGHT_PUBLISH && !ask->early) {
            note_publisher(client, shard->options.intake);
        }
        if (shard->options.audit.write != NULL && !ask->early &&
            !pending_is_decided(client)) {
            tell_granted(client, ask, answer.grant);
        }
        return PROBLEM_NONE;
    }
    ret->reason = answer.reason;
    return tell_refused(client,
                        (struct client_refusal){ask->right,
                                                answer.problem,
                                                ask->channel,
                                                answer.log_reason != NULL
                                                    ? answer.log_reason
                                                    : answer.reason,
                                                .grant = answer.grant,
                                                .rejected = !identified});
}

enum problem authorize_refuse(struct client *client,
                              enum right right,
                              enum problem problem,
                              const char *reason)
{
    return tell_refused(
        client,
        (struct client_refusal){
            right, problem, .reason = reason, .rejected = true});
}

const char *authorize_denial(const struct client *client)
{
    return client->shard->forbidden_client == client->id
               ? client->shard->forbidden_reason
               : "no permission for this channel";
}

enum problem authorize(struct client *client,
                       enum right right,
                       const struct channel_name *channel,
                       struct authorization *ret)
{
    return authorize_ask(
        client, &(struct mode_ask){.right = right, .channel = channel}, ret);
}

enum problem authorize_head(struct client *client,
                            enum right right,
                            bool streamed)
{
    struct mode_ask ask = {.right = right, .early = true, .streamed = streamed};
    struct authorization auth;
    enum problem problem = authorize_ask(client, &ask, &auth);
    const struct grant *grant = auth.grant;

    client->publisher = grant != NULL || problem != PROBLEM_NONE;
    if (grant == NULL || right != RIGHT_PUBLISH ||
        authorize_publishes(client, grant)) {
        return problem;
    }
    return tell_refused(
        client,
        (struct client_refusal){
            right,
            PROBLEM_FORBIDDEN,
            .grant = grant,
            .reason = explain(client->shard,
                              grant,
                              right,
                              NULL,
                              "no publish permission in any existing namespace",
                              auth.text)});
}

bool authorize_publishes(const struct client *client, const struct grant *grant)
{
    struct bytes rest = buffer_view(&grant->rights);
    struct bytes pattern;
    struct channel_name name;
    enum right right;

    while (rights_next(&rest, &right, &pattern)) {
        if (right == RIGHT_PUBLISH &&
            (pattern.data[1] == '*' ||
             (client_channel(client, pattern, true, &name) == PROBLEM_NONE &&
              shard_rules_of(client->shard, &name) != NULL))) {
            return true;
        }
    }
    return grant->terms.mode == AUTH_AWS_LAMBDA; /* nobody knows yet */
}
