/* SPDX-License-Identifier: Apache-2.0 */
/* A user's ID is unique only at its issuer, and each tenant is an issuer. */
#include "src/config/load/load_access.h"

#include "base/alloc.h"
#include "proto/auth/claim_pattern.h"
#include "src/config/settings/settings_auth.h"
#include "src/node/auth/permissions.h"

#include <stdlib.h>
#include <string.h>

/* The channels that match both a permission's pattern and one pattern of the
 * provider's `within`. At least one of the two has a claim. */
struct load_access_grant {
    const struct auth_provider *provider;
    const char *patterns[2];
    struct texts tenants; /* whose users can have it; borrowed */
};

struct load_access_grants {
    struct load_access_grant *items;
    size_t count;
};

static int refuse(const struct auth_rules *r,
                  const struct auth_provider *p,
                  struct why *why)
{
    return why_wrap(why,
                    RC_MALFORMED,
                    "%s:%u: %s \"%.50s\"",
                    r->file,
                    p->line,
                    settings_auth_table(p->mode)->of,
                    p->name);
}

static int check_provider(const struct auth_provider *p, struct why *why)
{
    if (permissions_omitted(p)) {
        return why_set(why,
                       RC_MALFORMED,
                       "needs permissions, such as subscribe = "
                       "[\"/inbox/${sub|segment}\"]; to allow every channel, "
                       "or to decide in handlers, add publish = [\"*\"]; "
                       "subscribe = [\"*\"]");
    }
    if (auth_rules_has_keys(p) && p->audiences.count == 0 &&
        p->client_id == NULL) {
        return why_set(why,
                       RC_MALFORMED,
                       "would accept the tokens of other applications; add "
                       "audience = [\"NAME\"] with the aud claim of your "
                       "tokens, or client_id = \"NAME\" with their azp or "
                       "client_id claim; if the issuer serves only your "
                       "application, add client_id = \".*\"");
    }
    return 0;
}

/* The first account that has no permission at all, or NULL. */
static const struct auth_account *find_unlimited(
    const struct auth_accounts *all)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct auth_account *a = &all->items[i];
        bool listed = a->admin || a->monitor;

        for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
            listed |= texts_given(&a->patterns[right]);
        }
        if (!listed) {
            return a;
        }
    }
    return NULL;
}

static int check_accounts(const struct settings *s, struct why *why)
{
    const struct auth_rules *r = s->api.rules;
    const struct auth_account *a = find_unlimited(&r->certificates);

    if (a != NULL) {
        return why_set(why,
                       RC_MALFORMED,
                       "%s:%u: auth.certificate \"%.100s\": needs permissions, "
                       "such as publish = [\"/orders/*\"]; to allow every "
                       "channel, add publish = [\"*\"]; subscribe = [\"*\"]",
                       r->file,
                       a->line,
                       a->id);
    }
    a = find_unlimited(&r->access_keys);
    if (a != NULL) {
        return why_set(why,
                       RC_MALFORMED,
                       "%s:%u: [%.100s] needs permissions, such as "
                       "'weir_publish = /orders/*'; to allow every channel, "
                       "add the lines 'weir_publish = *' and "
                       "'weir_subscribe = *'",
                       s->credentials_file,
                       a->line,
                       a->profile);
    }
    return 0;
}

static bool has_claim(const char *pattern)
{
    return strstr(pattern, "${") != NULL;
}

static bool overlap(const struct load_access_grant *a,
                    size_t of_a,
                    const struct load_access_grant *b,
                    size_t of_b,
                    bool tenants_differ)
{
    return claim_pattern_overlap(bytes_text(a->patterns[of_a]),
                                 &a->tenants,
                                 bytes_text(b->patterns[of_b]),
                                 &b->tenants,
                                 tenants_differ);
}

static void add_grants(struct load_access_grants *all,
                       const struct auth_provider *p,
                       const struct texts *patterns,
                       struct texts tenants)
{
    for (size_t i = 0; i < patterns->count; i++) {
        for (size_t k = 0; k < p->within.count; k++) {
            const struct load_access_grant g = {
                p, {patterns->items[i], p->within.items[k]}, tenants};

            if ((has_claim(g.patterns[0]) || has_claim(g.patterns[1])) &&
                overlap(&g, 0, &g, 1, false)) {
                all->items =
                    alloc_array_resize(all->items, all->count + 1, sizeof(g));
                all->items[all->count++] = g;
            }
        }
    }
}

/* A role with `claim = tenant` belongs only to the tenants that it names. */
static struct texts tenants_of(const struct auth_provider *p,
                               struct auth_role *role)
{
    if (p->tenants.count == 0 || strcmp(role->claim, "tenant") != 0) {
        return p->tenants;
    }
    return role->values.count > 0
               ? role->values
               : (struct texts){.items = &role->name, .count = 1};
}

static void add_provider(struct load_access_grants *all,
                         const struct auth_provider *p)
{
    static char star[] = "*";
    const struct texts any = {.items = (char *[]){star}, .count = 1};

    for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
        add_grants(all, p, &p->patterns[right], p->tenants);
        if (p->claims[right] != NULL) {
            add_grants(all, p, &any, p->tenants);
        }
        for (size_t i = 0; i < p->role_count; i++) {
            add_grants(all,
                       p,
                       &p->roles[i].patterns[right],
                       tenants_of(p, &p->roles[i]));
        }
    }
}

static bool serves(const struct auth_provider *p, const char *api)
{
    return texts_given(&p->apis) ? texts_has(&p->apis, bytes_text(api)) ||
                                       texts_has(&p->apis, bytes_text("*"))
                                 : strcmp(api, API_ID_DEFAULT) == 0;
}

static bool serves_an_api_of(const struct auth_provider *p,
                             const struct auth_provider *other)
{
    for (size_t i = 0; i < other->apis.count; i++) {
        if (serves(p, other->apis.items[i])) {
            return true;
        }
    }
    return !texts_given(&other->apis) && serves(p, API_ID_DEFAULT);
}

/* An issuer's name proves nothing if each provider has its own secret or keys:
 * two applications can both sign as "app". */
static bool has_same_issuer(const struct auth_provider *p,
                            const struct auth_provider *q)
{
    bool same_secret = p->secrets.count == 0 || q->secrets.count == 0;

    for (size_t i = 0; i < p->secrets.count; i++) {
        same_secret |= texts_has(&q->secrets, bytes_text(p->secrets.items[i]));
    }
    return strcmp(p->issuer, q->issuer) == 0 && same_secret &&
           (p->jwks == NULL || q->jwks == NULL ||
            strcmp(p->jwks, q->jwks) == 0);
}

/* With one issuer setting: whether two users can be of different tenants. */
static bool tenants_can_differ(const struct texts *a, const struct texts *b)
{
    return a->count > 0 && b->count > 0 &&
           (a->count + b->count > 2 || strcmp(a->items[0], "*") == 0 ||
            strcmp(a->items[0], b->items[0]) != 0);
}

static bool collide(const struct load_access_grant *a,
                    const struct load_access_grant *b)
{
    const struct auth_provider *p = a->provider;
    const struct auth_provider *q = b->provider;
    bool same_issuer = has_same_issuer(p, q);

    return !(p->common_ids && q->common_ids) &&
           (!same_issuer || tenants_can_differ(&a->tenants, &b->tenants)) &&
           (serves_an_api_of(p, q) || serves_an_api_of(q, p)) &&
           overlap(a, 0, b, 0, same_issuer) &&
           overlap(a, 0, b, 1, same_issuer) &&
           overlap(a, 1, b, 0, same_issuer) && overlap(a, 1, b, 1, same_issuer);
}

static const char *shown(const struct load_access_grant *g)
{
    return g->patterns[has_claim(g->patterns[0]) ? 0 : 1];
}

static void explain(const struct load_access_grant *g,
                    const struct load_access_grant *other,
                    struct why *why)
{
    const struct auth_provider *q = other->provider;

    if (g->provider == q) {
        (void)why_set(why,
                      RC_MALFORMED,
                      "users of two tenants can get the same channel from "
                      "\"%.80s\"%s%.80s%s; put ${tenant} at the same place in "
                      "each pattern, as in \"/inbox/${tenant}/${sub}\", or add "
                      "common_ids = true if an ID means the same in all "
                      "tenants",
                      shown(g),
                      g != other ? " and \"" : "",
                      g != other ? shown(other) : "",
                      g != other ? "\"" : "");
        return;
    }
    (void)why_set(why,
                  RC_MALFORMED,
                  "\"%.80s\" can name the same channel as \"%.80s\" of "
                  "provider \"%.50s\" on line %u; give each provider its own "
                  "prefix, as in \"/inbox/NAME/${sub}\", or add common_ids = "
                  "true to both if an ID means the same at both",
                  shown(g),
                  shown(other),
                  q->name,
                  q->line);
}

int load_access_check(const struct settings *s, struct why *why)
{
    const struct auth_rules *r = s->api.rules;
    struct load_access_grants all = {0};
    const struct auth_provider *p;
    int rc = check_accounts(s, why);

    for (size_t i = 0; rc == 0 && (p = auth_rules_provider(r, i)); i++) {
        rc = check_provider(p, why) != 0 ? refuse(r, p, why) : 0;
        add_provider(&all, p);
    }
    for (size_t i = 0; rc == 0 && i < all.count; i++) {
        for (size_t k = i + 1; rc == 0 && k-- > 0;) {
            if (collide(&all.items[i], &all.items[k])) {
                explain(&all.items[i], &all.items[k], why);
                rc = refuse(r, all.items[i].provider, why);
            }
        }
    }
    free(all.items);
    return rc;
}
