/* SPDX-License-Identifier: Apache-2.0 */
/* AWS's members are read first, then the settings and tags, which override
 * them. The default API also gets providers from files, so its authProviders
 * are not checked. */
#include "src/config/compile/compile_kinds.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/auth/imported_key.h"
#include "proto/json/json_value.h"
#include "src/config/catalog/change.h"
#include "src/config/catalog/grounds.h"
#include "src/config/compile/compile_auth.h"
#include "src/config/compile/compile_aws.h"
#include "src/config/settings/settings_auth.h"
#include "src/config/settings/settings_json.h"

#include <stdio.h>

#define TEXT_BYTES_MAX 1024

static int check_provider(struct compile_context *c,
                          struct bytes provider,
                          unsigned *seen)
{
    static const char *const configs[AUTH_MODE_COUNT] = {
        [AUTH_OPENID_CONNECT] = "openIDConnectConfig",
        [AUTH_AMAZON_COGNITO_USER_POOLS] = "cognitoConfig",
        [AUTH_AWS_LAMBDA] = "lambdaAuthorizerConfig",
    };
    unsigned own = grounds_mode(provider);

    for (enum auth_mode mode = 0; mode < AUTH_MODE_COUNT; mode++) {
        if (configs[mode] != NULL &&
            (json_value_find(provider, configs[mode]).len > 0) !=
                (own == AUTH_BIT(mode))) {
            return compile_entry_refuse(
                c,
                "authProviders: %s and %s must be used together",
                auth_rules_mode_name(mode),
                configs[mode]);
        }
    }
    if ((own & AUTH_BIT(AUTH_CLIENT_CERTIFICATE)) != 0) {
        return compile_entry_refuse(c,
                                    "authProviders: CLIENT_CERTIFICATE is "
                                    "supported only for the default API");
    }
    if ((own & *seen & (AUTH_BIT(AUTH_AWS_LAMBDA) | AUTH_BIT(AUTH_AWS_IAM))) !=
        0) {
        return compile_entry_refuse(
            c,
            "authProviders: AWS_LAMBDA and AWS_IAM may each appear only once");
    }
    *seen |= own;
    return 0;
}

static int read_modes(struct compile_context *c,
                      struct bytes config,
                      bool is_default,
                      struct auth_options *ret)
{
    unsigned providers;
    const struct {
        const char *name;
        unsigned *modes;
    } lists[] = {{"authProviders", &providers},
                 {"connectionAuthModes", &ret->connect_modes},
                 {"defaultPublishAuthModes", &ret->publish_modes},
                 {"defaultSubscribeAuthModes", &ret->subscribe_modes}};

    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        if (compile_entry_modes(c, config, lists[i].name, lists[i].modes) !=
            0) {
            return RC_MALFORMED;
        }
        if (*lists[i].modes == 0 && !is_default) {
            return compile_entry_refuse(
                c, "%s: must not be empty", lists[i].name);
        }
    }
    return 0;
}

/* For AWS, an empty text means that the member is not set. */
static int set_text(struct compile_context *c,
                    const struct settings_table *table,
                    const char *name,
                    struct bytes value,
                    void *target)
{
    return value.len == 0 || json_value_is(value, "")
               ? 0
               : settings_json_set(table, name, value, target, &c->why);
}

/* A user pool is named by its ID, and another provider by its issuer. */
static int read_token_provider(struct compile_context *c,
                               struct bytes pool,
                               struct bytes oidc,
                               struct auth_rules *rules)
{
    const struct settings_table *table =
        pool.len > 0 ? &settings_titled_user_pool : &settings_titled_oidc;
    AUTO_FREE char *name =
        json_value_string(pool.len > 0 ? json_value_find(pool, "userPoolId")
                                       : json_value_find(oidc, "issuer"));
    AUTO_FREE char *region =
        json_value_string(json_value_find(pool, "awsRegion"));
    char text[TEXT_BYTES_MAX];
    struct auth_provider *p;
    void *added;

    if (name == NULL) {
        return 0;
    }
    (void)snprintf(text, sizeof(text), "%s", name);
    for (size_t i = 0; i < rules->provider_count; i++) {
        if (strcmp(rules->providers[i].name, name) == 0) {
            (void)snprintf(
                text, sizeof(text), "%s#%zu", name, rules->provider_count + 1);
        }
    }
    if (settings_auth_add(rules, table, bytes_text(text), &added, &c->why) !=
        0) {
        return why_wrap(
            &c->why, RC_MALFORMED, "%s \"%.200s\"", table->of, text);
    }
    p = added;
    (void)snprintf(text,
                   sizeof(text),
                   "https://cognito-idp.%s.amazonaws.com/%s",
                   region != NULL ? region : "",
                   name);
    p->issuer = texts_string(bytes_text(backend_url_valid(name) ? name : text));
    (void)text_decimal(json_value_find(oidc, "iatTTL"), &p->iat_ttl_ms);
    (void)text_decimal(json_value_find(oidc, "authTTL"), &p->auth_ttl_ms);
    if (set_text(c,
                 table,
                 "client_id",
                 json_value_find(pool, "appIdClientRegex"),
                 p) != 0 ||
        set_text(c, table, "client_id", json_value_find(oidc, "clientId"), p) !=
            0) {
        return why_wrap(
            &c->why, RC_MALFORMED, "%s \"%.200s\"", table->of, p->name);
    }
    return 0;
}

static int read_provider(struct compile_context *c,
                         struct bytes provider,
                         struct settings_api *s,
                         bool *ret_lambda_unknown)
{
    struct bytes lambda = json_value_find(provider, "lambdaAuthorizerConfig");
    uint64_t ttl_s;

    if (lambda.len == 0) {
        return read_token_provider(
            c,
            json_value_find(provider, "cognitoConfig"),
            json_value_find(provider, "openIDConnectConfig"),
            s->rules);
    }
    if (text_decimal(json_value_find(lambda, "authorizerResultTtlInSeconds"),
                     &ttl_s)) {
        s->auth.lambda_ttl_ms = ttl_s * 1000;
    }
    if (compile_entry_function(c,
                               c->resource,
                               &settings_table_api,
                               "auth.lambda.",
                               s,
                               ret_lambda_unknown) != 0) {
        return RC_MALFORMED;
    }
    return set_text(c,
                    &settings_table_api,
                    "auth.lambda.token",
                    json_value_find(lambda, "identityValidationExpression"),
                    s);
}

static int make_auth(struct compile_context *c,
                     struct settings_api *s,
                     const char *id,
                     bool lambda_unknown)
{
    for (size_t i = 0; i < s->rules->provider_count; i++) {
        if (compile_auth_provider(&s->rules->providers[i], id, &c->why) != 0) {
            return RC_MALFORMED;
        }
    }
    if (compile_aws_check(c) != 0) {
        return RC_MALFORMED;
    }
    if (lambda_unknown) {
        compile_aws_lambda(c, c->resource, &s->lambda);
    }
    if (s->lambda.url == NULL && s->lambda_token == NULL && !lambda_unknown) {
        return compile_entry_backend(c, &s->lambda, true);
    }
    if (compile_entry_backend(c, &s->lambda, lambda_unknown) != 0 ||
        compile_auth_lambda(s, id, &c->why) != 0) {
        return why_wrap(&c->why, RC_MALFORMED, "auth.lambda");
    }
    return 0;
}

static int read_api(struct compile_context *c, struct settings_api *s)
{
    const struct resource *r = c->resource;
    struct bytes config = json_value_find(r->spec, "eventConfig");
    bool is_default = strcmp(r->name, API_ID_DEFAULT) == 0;
    bool lambda_unknown = false;
    struct bytes provider;
    unsigned seen = 0;
    struct json j;
    int rc;

    if (!is_default && !api_id_valid(bytes_text(r->name))) {
        return compile_entry_refuse(
            c,
            "an API ID must be default, or " API_ID_PREFIX
            " followed by 22 lowercase letters and digits");
    }
    rc = read_modes(c, config, is_default, &s->auth);
    json_value_items(&j, json_value_find(config, "authProviders"));
    while (rc == 0 && json_value_item(&j, &provider)) {
        rc = is_default ? 0 : check_provider(c, provider, &seen);
        rc = rc != 0 ? rc : read_provider(c, provider, s, &lambda_unknown);
    }
    rc = rc != 0 ? rc
                 : settings_json_spec(&settings_table_api, r->spec, s, &c->why);
    return rc != 0 ? rc
                   : make_auth(c, s, is_default ? "" : r->name, lambda_unknown);
}

void compile_api_defaults(const struct config_node *node,
                          struct settings_api *ret)
{
    settings_types_api_init(ret);
    ret->limits = node->limits;
    auth_rules_inherit(ret->rules, node->auth);
}

/* After an error the value allows no auth mode, but still admits admins. */
static int compile_api(struct compile_context *c, void *value)
{
    struct settings_api *s = value;
    struct auth_options *options;

    compile_api_defaults(c->node, s);
    options = &s->rules->options;
    if (read_api(c, s) != 0) {
        settings_types_api_done(s);
        compile_api_defaults(c->node, s);
        return RC_MALFORMED;
    }
    options->connect_modes = s->auth.connect_modes;
    options->publish_modes = s->auth.publish_modes;
    options->subscribe_modes = s->auth.subscribe_modes;
    options->lambda_ttl_ms = s->auth.lambda_ttl_ms;
    options->lambda_fail = s->auth.lambda_fail;
    return 0;
}

static void api_settings_done(void *value)
{
    settings_types_api_done(value);
}

static int compile_key(struct compile_context *c, void *value)
{
    AUTO_FREE char *text =
        json_value_string(json_value_find(c->resource->made, "key"));
    struct api_listed_key *key = value;

    if (text != NULL) {
        api_key_sum(bytes_text(text), key->sum);
    } else if (!imported_key_parse_id(c->resource->name, key->sum)) {
        return 0;
    }
    key->end_ms = change_key_end_s(c->resource) * 1000;
    key->issued_ms = c->resource->modified_s * 1000; /* or last extended */
    return 0;
}

static int compile_orphan(struct compile_context *c, void *value)
{
    (void)value;
    return compile_entry_find(c, RESOURCE_API, c->resource->api) != NULL
               ? 0
               : compile_entry_refuse(
                     c, "there is no API %.50s", c->resource->api);
}

static int compile_association(struct compile_context *c, void *value)
{
    if (compile_orphan(c, value) != 0) {
        return RC_MALFORMED;
    }
    return compile_entry_find(c, RESOURCE_DOMAIN, c->resource->name) != NULL
               ? 0
               : compile_entry_refuse(c, "there is no such domain name");
}

const struct compile_kind compile_api_kind = {
    compile_api, sizeof(struct settings_api), api_settings_done};
const struct compile_kind compile_api_key_kind = {
    compile_key, sizeof(struct api_listed_key), NULL};
const struct compile_kind compile_api_association_kind = {
    .compile = compile_association};
const struct compile_kind compile_api_orphan_kind = {.compile = compile_orphan};
