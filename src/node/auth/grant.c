/* SPDX-License-Identifier: Apache-2.0 */
/* Identities have the members that AWS's have ("resolver context reference").
 */
#include "src/node/auth/grant.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/moment.h"
#include "proto/json/json.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/auth/authority.h"
#include "src/node/auth/iam_token.h"
#include "src/node/auth/permissions.h"
#include "src/node/config/namespace.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static bool is_plain(struct bytes id)
{
    for (size_t i = 0; i < id.len; i++) {
        uint8_t c = id.data[i];

        if (c <= ' ' || c > '~' || c == '"' || c == '\\') {
            return false;
        }
    }
    return id.len > 0 && id.len <= GRANT_ID_BYTES_MAX;
}

struct bytes grant_id_of(const char *kind,
                         uint64_t name,
                         char ret[GRANT_ID_BYTES_MAX + 1])
{
    (void)snprintf(ret, GRANT_ID_BYTES_MAX + 1, "%s-%016" PRIx64, kind, name);
    return bytes_text(ret);
}

void grant_init(struct grant *g,
                enum auth_mode mode,
                uint64_t source,
                struct bytes id)
{
    uint64_t name = hash_name(id);

    *g = (struct grant){.terms = {.mode = mode,
                                  .end_ms = MOMENT_NEVER,
                                  .source = source,
                                  .principal = source ^ name}};
    g->user = mode == AUTH_API_KEY ? 0 : g->terms.principal;
    if (is_plain(id)) {
        memcpy(g->id, id.data, id.len);
    } else {
        g->terms.names[GRANT_SUBJECT] = name;
        name = hash_name(grant_id_of("id", name, g->id));
    }
    g->terms.names[GRANT_ID] = name;
    buffer_init(&g->rights, RIGHTS_BYTES_MAX);
    buffer_init(&g->identity, GRANT_IDENTITY_BYTES_MAX);
}

void grant_done(struct grant *g)
{
    buffer_done(&g->rights);
    buffer_done(&g->identity);
    buffer_wipe(&g->question);
}

static uint64_t ms_of(uint64_t s)
{
    return s < UINT64_MAX / 1000 ? s * 1000 : MOMENT_NEVER;
}

/* Narrow `g` by all that a key says but its patterns, which go to `rights`. */
static void take_key(struct grant *g,
                     const struct api_key *key,
                     struct buffer *rights)
{
    for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
        const struct api_key_grants *grants = api_key_grants(key, right);

        for (size_t i = 0; i < grants->count; i++) {
            rights_add(rights, right, &grants->patterns[i]);
        }
    }
    /* Admin includes these also where a key and its warrant are intersected. */
    if (key->admin) {
        struct channel_name all;

        check(channel_name_parse_grant(bytes_text("*"), &all) == 0);
        rights_add(rights, RIGHT_ERASE, &all);
        rights_add(rights, RIGHT_RECHECK, &all);
    }
    g->begin_ms = larger(g->begin_ms, ms_of(key->not_before_s));
    g->terms.end_ms = limiter_stricter(g->terms.end_ms, ms_of(key->expires_s));
    g->admin &= key->admin;
    g->monitor &= key->monitor || key->admin;
    g->wildcard_denied |= key->wildcard_denied;
    g->rates.events_per_s =
        limiter_stricter(g->rates.events_per_s, key->events_per_s);
    g->rates.bytes_per_s =
        limiter_stricter(g->rates.bytes_per_s, key->bytes_per_s);
}

void grant_of_key(struct grant *g,
                  const struct api_key *key,
                  const struct api_key *warrant)
{
    CLEANUP(buffer_done) struct buffer bounds;

    buffer_init(&bounds, RIGHTS_BYTES_MAX);
    grant_init(
        g, AUTH_API_KEY, authority_name(key->issuer), bytes_text(key->id));
    g->terms.names[GRANT_CREDENTIAL] = key->name;
    g->issued_ms = ms_of(larger(key->issued_s, key->not_before_s));
    g->admin = g->monitor = g->system = true;
    take_key(g, key, &g->rights);
    if (warrant != NULL) {
        uint64_t own_end_ms = g->terms.end_ms;

        take_key(g, warrant, &bounds);
        if (g->terms.end_ms < own_end_ms) {
            g->end_reason = "the key's warrant has expired";
        }
        rights_narrow(&g->rights, buffer_view(&bounds));
        g->system = warrant->admin;
        g->terms.source = authority_name(warrant->issuer);
        g->terms.names[GRANT_SUBJECT] = hash_name(bytes_text(warrant->id));
        g->terms.names[GRANT_OTHER] = warrant->name;
    }
}

void grant_of_account(struct grant *g,
                      enum auth_mode mode,
                      const struct auth_account *account)
{
    struct buffer *out = &g->identity;

    grant_init(g, mode, account->source, bytes_text(account->id));
    g->terms.end_ms = limiter_stricter(MOMENT_NEVER, account->expires_ms);
    g->admin = account->admin;
    g->monitor = account->admin || account->monitor;
    g->system = true;
    permissions_of_account(account, &g->rights);
    json_edit_text(out, "username", account->id);
    if (mode == AUTH_AWS_IAM) {
        buffer_text(out,
                    ",\"accountId\":\"000000000000\","
                    "\"userArn\":\"arn:aws:iam::000000000000:user/");
        json_escape(bytes_text(account->profile), out);
        buffer_text(out, "\"" IAM_TOKEN_NO_POOL);
    }
}

static void print_member(const char *before,
                         struct bytes value,
                         struct buffer *out)
{
    buffer_text(out, before);
    buffer_append(out, value.len > 0 ? value : bytes_text("null"));
}

static void print_identity(enum auth_mode mode,
                           const struct jwt *t,
                           struct buffer *out)
{
    static const char *const names[] = {"cognito:username", "username", NULL};
    struct bytes user[2];

    if (json_value_type(t->sub) == JSON_NUMBER) {
        json_edit_string(out, "sub", t->sub);
    } else {
        print_member("\"sub\":", t->sub, out);
    }
    print_member(",\"issuer\":", t->iss, out);
    print_member(",\"claims\":", t->claims, out);
    if (mode == AUTH_AMAZON_COGNITO_USER_POOLS) {
        (void)json_value_pick(t->claims, names, user);
        print_member(",\"username\":", user[user[0].len == 0], out);
        print_member(",\"groups\":", t->groups, out);
        buffer_text(out, ",\"defaultAuthStrategy\":\"ALLOW\"");
    }
}

/* A time that is missing is 1970, and a token that needs it has ended. */
static void take_times(struct grant *g,
                       const struct auth_provider *p,
                       const struct jwt *t)
{
    uint64_t begin_ms = larger(t->nbf_ms, t->iat_ms);
    uint64_t end_ms = t->exp_ms;

    if (p->iat_ttl_ms > 0 && t->iat_ms + p->iat_ttl_ms < end_ms) {
        end_ms = t->iat_ms + p->iat_ttl_ms;
        g->end_reason = "the token has expired: its iat is older than iat_ttl";
    }
    if (p->auth_ttl_ms > 0 && t->auth_time_ms + p->auth_ttl_ms < end_ms) {
        end_ms = t->auth_time_ms + p->auth_ttl_ms;
        g->end_reason =
            "the token has expired: its auth_time is older than auth_ttl";
    }
    g->begin_ms = begin_ms - smaller(begin_ms, p->leeway_ms);
    g->terms.end_ms = end_ms + p->expiry_leeway_ms;
}

uint64_t grant_name_of_id(struct bytes id)
{
    char other[GRANT_ID_BYTES_MAX + 1];

    return hash_name(is_plain(id) ? id
                                  : grant_id_of("id", hash_name(id), other));
}

void grant_of_token(struct grant *g,
                    const struct auth_provider *provider,
                    const struct jwt *token)
{
    AUTO_FREE char *sub = json_value_word(token->sub);
    AUTO_FREE char *jti = json_value_string(token->jti);
    uint64_t name = hash_name(token->signed_text);
    char id[GRANT_ID_BYTES_MAX + 1];

    grant_init(g,
               provider->mode,
               provider->source,
               sub != NULL ? bytes_text(sub) : grant_id_of("token", name, id));
    g->terms.names[GRANT_CREDENTIAL] = name;
    g->terms.names[GRANT_OTHER] =
        jti != NULL ? grant_name_of_id(bytes_text(jti)) : 0;
    if (provider->tenants.count > 0) {
        AUTO_FREE char *iss = json_value_string(token->iss);

        g->terms.issuer = hash_name(bytes_text(iss));
        g->terms.principal = hash_seeded(bytes_text(iss), g->terms.principal);
        g->user = g->terms.principal;
    }
    g->provider = hash_seeded(bytes_text(provider->name),
                              g->terms.issuer + provider->mode);
    g->lacks_subject = sub == NULL;
    take_times(g, provider, token);
    permissions_of_token(provider, token->claims, &g->rights);
    if (provider->mode == AUTH_AWS_IAM) {
        g->is_iam_role = !iam_token_is_of_pool(provider);
        iam_token_print_identity(provider, token, &g->identity);
    } else {
        print_identity(provider->mode, token, &g->identity);
    }
}

const char *grant_untimely(const struct grant *g, uint64_t wall_ms)
{
    if (wall_ms >= g->terms.end_ms) {
        return g->end_reason != NULL ? g->end_reason
                                     : "the credential has expired";
    }
    return wall_ms < g->begin_ms ? "the credential is not valid yet" : NULL;
}

const char *grant_lacks(const struct grant *g,
                        enum right right,
                        const struct channel_name *channel)
{
    static const char *const lacks[RIGHTS_OF_CHANNELS] = {
        "no publish permission for this channel",
        "no subscribe permission for this channel",
        "no history permission for this channel",
        "no presence permission for this channel",
        "no erase permission for this channel",
        "no recheck permission for this channel",
    };
    struct channel_name room;
    size_t len;

    if (right == RIGHT_MONITOR) {
        return g->monitor ? NULL : "no monitor or admin permission";
    }
    if (channel == NULL) {
        return right == RIGHT_ADMIN && !g->admin ? "no admin permission" : NULL;
    }
    if (grant_acts_as_admin(g, right)) {
        return NULL;
    }
    check(right < RIGHTS_OF_CHANNELS);
    len = rights_cover(
        buffer_view(&g->rights), right, channel_name_unscoped(channel, &room));
    if (len == 0) {
        return channel->namespace_len > 0 ? lacks[right]
                                          : "a recheck without a channel needs "
                                            "the recheck permission for *";
    }
    if (bytes_equal_text(channel_name_namespace(channel), NAMESPACE_SYSTEM) &&
        (right == RIGHT_PUBLISH || !g->system ||
         (!g->admin && len <= strlen(NAMESPACE_SYSTEM)))) {
        return "this namespace is read-only, and only for admins and keys that "
               "name it explicitly";
    }
    return channel->wildcard && g->wildcard_denied
               ? "no permission to use wildcards"
               : NULL;
}

const char *grant_explain(const struct grant *g,
                          const struct auth_provider *provider,
                          enum right right,
                          const struct channel_name *channel,
                          const char *lack,
                          char room[GRANT_REASON_BYTES_MAX])
{
    CLEANUP(buffer_done) struct buffer identity = {.cap = g->identity.len + 2};
    CLEANUP(buffer_done) struct buffer detail = {.cap = RIGHTS_BYTES_MAX};
    struct channel_name unscoped;

    if (channel != NULL) {
        channel = channel_name_unscoped(channel, &unscoped);
        if (rights_cover(buffer_view(&g->rights), right, channel) > 0) {
            return lack;
        }
    }
    buffer_u8(&identity, '{');
    buffer_append(&identity, buffer_view(&g->identity));
    buffer_u8(&identity, '}');
    if (!permissions_explain(provider,
                             json_value_find(buffer_view(&identity), "claims"),
                             right,
                             channel,
                             &detail)) {
        return lack;
    }
    /* Reasons are logged and sent between quotes, without escaping. */
    for (size_t i = 0; i < detail.len; i++) {
        if (detail.data[i] != ' ' && !is_plain(bytes_of(&detail.data[i], 1))) {
            detail.data[i] = '?';
        }
    }
    (void)snprintf(room,
                   GRANT_REASON_BYTES_MAX,
                   "%s: %.*s",
                   lack,
                   (int)detail.len,
                   (const char *)detail.data);
    return room;
}
