/* SPDX-License-Identifier: Apache-2.0 */
/* An explanation is worked out only for a refusal, so grants do not store any.
 */
#include "src/node/auth/permissions.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/texts.h"
#include "proto/auth/claim.h"
#include "proto/auth/claim_pattern.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/auth/tenant.h"

#include <string.h>

#define RIGHTS(name) \
    CLEANUP(buffer_done) struct buffer name = {.cap = RIGHTS_BYTES_MAX}

static bool is_set(const struct auth_provider *p, enum right right)
{
    return texts_given(&p->patterns[right]) || p->claims[right] != NULL;
}

/* The permission whose settings decide about `right`. `role` may be NULL. */
static enum right deciding(const struct auth_provider *p,
                           const struct auth_role *role,
                           enum right right)
{
    return rights_of_writer(right) || is_set(p, right) ||
                   (role != NULL && texts_given(&role->patterns[right]))
               ? right
               : RIGHT_SUBSCRIBE;
}

bool permissions_omitted(const struct auth_provider *p)
{
    for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
        if (is_set(p, right)) {
            return false;
        }
    }
    return p->role_count == 0;
}

static void fill(const struct texts *patterns,
                 struct bytes claims,
                 enum right right,
                 struct buffer *rights)
{
    for (size_t i = 0; i < patterns->count; i++) {
        claim_pattern_fill(
            bytes_text(patterns->items[i]), claims, right, rights);
    }
}

/* What every token of the provider gets, whatever its roles. */
static void add_common(const struct auth_provider *p,
                       struct bytes claims,
                       enum right right,
                       struct buffer *rights)
{
    enum right as = deciding(p, NULL, right);

    if (!rights_of_moderator(right) && permissions_omitted(p)) {
        claim_pattern_fill(bytes_text("*"), claims, right, rights);
    }
    fill(&p->patterns[as], claims, right, rights);
    if (p->claims[as] != NULL) {
        claim_pattern_list(
            claim_find(claims, bytes_text(p->claims[as])), right, rights);
    }
}

static bool has_role(const struct auth_role *role, struct bytes claims)
{
    struct bytes value = claim_find(claims, bytes_text(role->claim));

    for (size_t i = 0; i < role->values.count; i++) {
        if (claim_has(value, role->values.items[i], role->split)) {
            return true;
        }
    }
    return !texts_given(&role->values) &&
           claim_has(value, role->name, role->split);
}

bool permissions_has_role(const struct auth_provider *provider,
                          struct bytes claims)
{
    for (size_t i = 0; i < provider->role_count; i++) {
        if (has_role(&provider->roles[i], claims)) {
            return true;
        }
    }
    return false;
}

bool permissions_reach(const struct texts *patterns, struct bytes name_space)
{
    for (size_t i = 0; i < patterns->count; i++) {
        const char *text = patterns->items[i] + (patterns->items[i][0] == '/');
        struct bytes fixed = bytes_of(text, strcspn(text, "/*$"));

        if (bytes_starts_with(name_space, fixed) &&
            (fixed.len == name_space.len || fixed.len < strcspn(text, "/"))) {
            return true;
        }
    }
    return false;
}

/* The claims with the issuer's tenant as a last member "tenant", which hides
 * any claim of that name. `room` is a zeroed buffer. */
static struct bytes with_tenant(const struct auth_provider *p,
                                struct bytes claims,
                                struct buffer *room)
{
    AUTO_FREE char *issuer = NULL;
    struct bytes tenant;
    const uint8_t *end;

    if (p->tenants.count == 0) {
        return claims;
    }
    issuer = json_value_string(json_value_find(claims, "iss"));
    if (!tenant_match(p, issuer, &tenant)) {
        return bytes_text("{}");
    }
    end = memrchr(claims.data, '}', claims.len);
    buffer_init(room, claims.len + TENANT_BYTES_MAX + sizeof(",'tenant':''"));
    buffer_append(room, bytes_of(claims.data, (size_t)(end - claims.data)));
    json_edit_string(room, "tenant", tenant);
    buffer_u8(room, '}');
    check(!room->overflowed);
    return buffer_view(room);
}

void permissions_of_account(const struct auth_account *account,
                            struct buffer *rights)
{
    struct auth_provider borrowed = {0};

    for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
        borrowed.patterns[right] = account->patterns[right];
    }
    /* "No patterns" means all channels, but not for a read-only account. */
    if (account->monitor && !account->admin && permissions_omitted(&borrowed)) {
        return;
    }
    for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
        add_common(&borrowed, bytes_of(NULL, 0), right, rights);
    }
}

void permissions_of_token(const struct auth_provider *provider,
                          struct bytes claims,
                          struct buffer *rights)
{
    CLEANUP(buffer_done) struct buffer room = {0};
    RIGHTS(reading);
    RIGHTS(within);
    RIGHTS(bounds);

    /* Several rights share these patterns, so each is filled in only once. */
    claims = with_tenant(provider, claims, &room);
    add_common(provider, claims, RIGHT_SUBSCRIBE, &reading);
    fill(&provider->within, claims, RIGHT_SUBSCRIBE, &within);
    for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
        if (deciding(provider, NULL, right) == RIGHT_SUBSCRIBE) {
            rights_copy(rights, right, &reading);
        } else {
            add_common(provider, claims, right, rights);
        }
        rights_copy(&bounds, right, &within);
    }
    for (size_t i = 0; i < provider->role_count; i++) {
        const struct auth_role *role = &provider->roles[i];
        bool held = has_role(role, claims);

        for (enum right right = 0; held && right < RIGHTS_OF_CHANNELS;
             right++) {
            fill(&role->patterns[deciding(provider, role, right)],
                 claims,
                 right,
                 rights);
        }
    }
    rights_narrow(rights, buffer_view(&bounds));
}

struct permissions_refusal {
    const struct auth_provider *provider;
    struct bytes claims;
    enum right right;
    const struct channel_name *channel;
    struct buffer *out;
};

static bool allows(const struct permissions_refusal *r,
                   const struct buffer *rights)
{
    return r->channel != NULL
               ? rights_cover(buffer_view(rights), r->right, r->channel) > 0
               : rights->len > 0;
}

static bool covers(const struct permissions_refusal *r,
                   const struct texts *patterns)
{
    RIGHTS(rights);

    fill(patterns, r->claims, r->right, &rights);
    return allows(r, &rights);
}

static bool explain_patterns(const struct permissions_refusal *r,
                             const struct texts *patterns)
{
    for (size_t i = 0; i < patterns->count; i++) {
        if (claim_pattern_explain(bytes_text(patterns->items[i]),
                                  r->claims,
                                  r->channel,
                                  r->out)) {
            return true;
        }
    }
    return false;
}

static const struct texts *patterns_of(const struct permissions_refusal *r,
                                       const struct auth_role *role)
{
    return &role->patterns[deciding(r->provider, role, r->right)];
}

/* A role whose patterns cover the channel, preferably one that the token has.
 */
static const struct auth_role *covering_role(
    const struct permissions_refusal *r)
{
    const struct auth_role *first = NULL;

    for (size_t i = 0; i < r->provider->role_count; i++) {
        const struct auth_role *role = &r->provider->roles[i];

        if (!covers(r, patterns_of(r, role))) {
            continue;
        }
        if (has_role(role, r->claims)) {
            return role;
        }
        first = first != NULL ? first : role;
    }
    return first;
}

static bool explain_absent(const struct permissions_refusal *r,
                           const char *claim)
{
    if (claim == NULL ||
        json_value_given(claim_find(r->claims, bytes_text(claim)))) {
        return false;
    }
    buffer_printf(r->out, "the token has no claim %s", claim);
    return true;
}

/* The settings grant the channel, so a limit has taken it away. */
static bool explain_limit(const struct permissions_refusal *r)
{
    if (r->channel == NULL) {
        return explain_patterns(r, &r->provider->within);
    }
    if (covers(r, &r->provider->within)) {
        buffer_text(r->out, "the token's permissions exceed the limit of 64K");
    } else if (!explain_patterns(r, &r->provider->within)) {
        buffer_text(r->out, "the provider's setting within excludes it");
    }
    return true;
}

bool permissions_explain(const struct auth_provider *provider,
                         struct bytes claims,
                         enum right right,
                         const struct channel_name *channel,
                         struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer room = {0};
    const struct permissions_refusal r = {
        provider, with_tenant(provider, claims, &room), right, channel, out};
    const struct auth_role *role = covering_role(&r);
    enum right as = deciding(provider, NULL, right);
    RIGHTS(common);

    add_common(provider, r.claims, right, &common);
    if (allows(&r, &common) || (role != NULL && has_role(role, r.claims))) {
        return explain_limit(&r);
    }
    if (explain_patterns(&r, &provider->patterns[as])) {
        return true;
    }
    for (size_t i = 0; i < provider->role_count; i++) {
        const struct auth_role *other = &provider->roles[i];

        if (has_role(other, r.claims) &&
            explain_patterns(&r, patterns_of(&r, other))) {
            return true;
        }
    }
    if (role == NULL) {
        return explain_absent(&r, provider->claims[as]);
    }
    buffer_printf(out, "the role %s has it, but ", role->name);
    if (!explain_absent(&r, role->claim)) {
        buffer_printf(out, "the claim %s does not give that role", role->claim);
    }
    return true;
}
