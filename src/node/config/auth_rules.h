/* SPDX-License-Identifier: Apache-2.0 */
/* Who may come in, and by which way: all that settings say of it, as one value.
 * Like a backend it does not change once it is made, and is shared by count. */
#ifndef NODE_CONFIG_AUTH_RULES_H
#define NODE_CONFIG_AUTH_RULES_H

#include "base/bytes.h"
#include "base/texts.h"
#include "proto/key/rights.h"
#include "proto/proxy/forwarded.h"
#include "proto/proxy/ip.h"
#include "src/node/common/backend.h"
#include "src/node/config/api.h"

#include <stdatomic.h>

/* X(name, row): the ways to say who one is, in the order in which they are
 * tried. Another is a line here and a file in src/node/mode that has the row.
 */
#define AUTH_MODE_MAP(X)                   \
    X(API_KEY, mode_key)                   \
    X(AWS_IAM, mode_iam)                   \
    X(OPENID_CONNECT, mode_jwt)            \
    X(AMAZON_COGNITO_USER_POOLS, mode_jwt) \
    X(AWS_LAMBDA, mode_lambda)             \
    X(CLIENT_CERTIFICATE, mode_certificate)

enum auth_mode {
#define X(name, row) AUTH_##name,
    AUTH_MODE_MAP(X)
#undef X
        AUTH_MODE_COUNT,
};

#define AUTH_BIT(mode) (1U << (mode)) /* in a set of them */
#define AUTH_JWT_MODES \
    (AUTH_BIT(AUTH_OPENID_CONNECT) | AUTH_BIT(AUTH_AMAZON_COGNITO_USER_POOLS))

#define AUTH_PROVIDERS_MAX 64
#define AUTH_ROLES_MAX 256     /* of each provider */
#define AUTH_ACCOUNTS_MAX 1024 /* of each kind */
#define AUTH_PROXIES_MAX 64
#define AUTH_STATIC_KEYS_MAX 8
#define AUTH_LEEWAY_MS_MAX 300000
#define AUTH_ROLE_CLAIM "roles" /* the default */

enum auth_token_use {
    AUTH_TOKEN_ANY,
    AUTH_TOKEN_ID,
    AUTH_TOKEN_ACCESS,
};

/* Further permissions for tokens whose claim has one of some values. */
struct auth_role {
    char *name;
    char *claim;
    struct texts values; /* not given: the name */
    bool split;
    struct texts patterns[RIGHTS_OF_CHANNELS];
};

/* Somebody who signs JSON Web Tokens. It owns all that it points to. */
struct auth_provider {
    enum auth_mode mode;
    char *name;
    char *issuer;
    char *jwks;           /* a file or a URL; NULL: the issuer says where */
    struct texts tenants; /* tenant.h */
    struct texts secret_files;
    struct texts secrets; /* jwt_secret.h; those of the files too */
    char *cookie;         /* that may hold a reader's token; NULL: none */
    char *client_id;
    struct texts audiences;
    struct texts groups;
    enum auth_token_use token_use;
    uint64_t leeway_ms;
    uint64_t expiry_leeway_ms;
    uint64_t iat_ttl_ms; /* 0: no bound, as with the next */
    uint64_t auth_ttl_ms;
    uint64_t refresh_ms;
    uint64_t refresh_min_ms;
    struct texts patterns[RIGHTS_OF_CHANNELS]; /* claim_pattern.h */
    char *claims[RIGHTS_OF_CHANNELS];          /* that list patterns */
    struct texts within;
    struct texts apis; /* with AWS_IAM: see auth_rules_lists_api() */
    struct auth_role *roles;
    size_t role_count;
    bool common_ids; /* only in a file, like `line` (load_access.h) */
    unsigned line;

    /* Made of that. */
    struct regex *client_regex;
    char *jwks_text;      /* of a file */
    uint64_t source;      /* stands for all that decides about a token */
    uint64_t keys_source; /* and for where the keys are from */
};

/* An access key, or a name in clients' certificates. It owns its memory too. */
struct auth_account {
    char *id;
    struct texts patterns[RIGHTS_OF_CHANNELS];
    bool admin;
    bool monitor;
    struct texts apis; /* see auth_rules_opens() */
    char *profile;
    unsigned line;       /* of its section or profile */
    struct bytes secret; /* in the rules' `credentials`, as the next */
    struct bytes session_token;
    uint64_t expires_ms; /* 0: never */
    uint64_t source;     /* stands for all of this */
};

struct auth_accounts {
    struct auth_account *items;
    size_t count;
};

/* What becomes of what is open while the authorizer gives no answer. */
enum auth_fail {
    AUTH_FAIL_CLOSED,
    AUTH_FAIL_KEEP,
};

/* Settings that are taken as they are. */
struct auth_options {
    unsigned connect_modes;
    unsigned publish_modes;
    unsigned subscribe_modes;
    uint64_t lambda_ttl_ms;
    enum auth_fail lambda_fail;
    bool proxy_protocol;
    enum forwarded_field forwarded;
    uint64_t hsts_ms;
};

struct auth_rules {
    atomic_uint refs;
    const char *file; /* that has their sections, or NULL; borrowed */
    struct auth_options options;
    struct auth_provider *providers;
    size_t provider_count;
    struct backend *lambda; /* NULL: there is none */
    struct regex *lambda_token;
    uint64_t lambda_source;

    /* What is a node's own. An API's rules borrow it from those. */
    struct auth_rules *node; /* a reference; NULL: these are those */
    struct auth_accounts access_keys;
    struct auth_accounts certificates;
    struct auth_provider *iam_providers; /* iam_token.h */
    size_t iam_provider_count;
    void *credentials; /* alloc_secret() */
    struct texts hosts;
    struct ip_network proxies[AUTH_PROXIES_MAX];
    size_t proxy_count;

    /* The default API lists these. Other APIs do not inherit them. */
    struct api_listed_key static_keys[AUTH_STATIC_KEYS_MAX];
    size_t static_key_count;
};

/* API keys and nothing else; it is not counted. */
extern const struct auth_rules auth_rules_initial;

struct auth_rules *auth_rules_new(void);     /* empty, with one reference */
void auth_rules_unref(struct auth_rules *r); /* accepts NULL */

/* Have all that is the node's own as `node` has it. Once. */
void auth_rules_inherit(struct auth_rules *r, struct auth_rules *node);

/* Whether it has public keys. With secrets and no jwks it has none. */
static inline bool auth_rules_has_keys(const struct auth_provider *p)
{
    return p->jwks != NULL || p->secrets.count == 0;
}

/* Counts through the API's providers, and then the node's IAM providers. NULL:
 * there are no more. */
const struct auth_provider *auth_rules_provider(const struct auth_rules *r,
                                                size_t index);

const char *auth_rules_mode_name(enum auth_mode mode);

/* A zeroed one at the end, borrowed until the next; NULL: there are too many.
 */
struct auth_account *auth_rules_add_account(struct auth_accounts *all);

/* NULL: there is none. */
const struct auth_account *auth_rules_account(const struct auth_accounts *all,
                                              struct bytes id);
const struct auth_account *auth_rules_account_of(
    const struct auth_accounts *all, uint64_t source);

/* Whether `apis` has the API's ID, its name or "*". A list that is not given
 * stands for the default API. */
bool auth_rules_lists_api(const struct texts *apis, const struct api *api);

/* The same for an account, except that an admin's default is all APIs. */
bool auth_rules_opens(const struct auth_account *account,
                      const struct api *api);

/* Whether this value of Host is served here. An IP address always is: no page
 * can have it point elsewhere. */
bool auth_rules_serve(const struct auth_rules *r, struct bytes host);

bool auth_rules_trust(const struct auth_rules *r, const struct ip *proxy);

#endif
