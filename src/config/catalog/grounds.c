/* SPDX-License-Identifier: Apache-2.0 */
/* The default API takes its providers from files as well, so its modes need not
 * be among its authProviders. */
#include "src/config/catalog/grounds.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/api_id.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/common/backend.h"
#include "src/node/config/auth_rules.h"

#define CDK_DIGITS 8

#define REFUSE(...) why_set(why, RC_MALFORMED, __VA_ARGS__)

const char *const grounds_handlers[2] = {"onPublish", "onSubscribe"};

static unsigned mode_bit(struct bytes item)
{
    struct bytes type = json_value_find(item, "authType");

    for (enum auth_mode mode = 0; mode < AUTH_MODE_COUNT; mode++) {
        if (json_value_is(type, auth_rules_mode_name(mode))) {
            return AUTH_BIT(mode);
        }
    }
    return 0;
}

unsigned grounds_modes(struct bytes list)
{
    unsigned modes = 0;
    struct bytes item;
    struct json j;
    bool any = json_value_open(&j, list, JSON_ARRAY_BEGIN);

    while (any && json_value_item(&j, &item)) {
        modes |= mode_bit(item);
    }
    return modes;
}

static bool is_default(const struct resource *api)
{
    return strcmp(api->name, API_ID_DEFAULT) == 0;
}

static int check_modes(const struct resource *api,
                       struct bytes object,
                       const char *name,
                       struct why *why)
{
    unsigned strange =
        grounds_modes(json_value_find(object, name)) &
        ~grounds_modes(json_value_at(api->spec, "eventConfig.authProviders"));

    return strange == 0 || is_default(api)
               ? 0
               : REFUSE("%s: %s is not among the API's authProviders",
                        name,
                        auth_rules_mode_name(
                            (enum auth_mode)__builtin_ctz(strange)));
}

static int check_provider(struct bytes provider,
                          unsigned *seen,
                          struct why *why)
{
    static const char *const configs[AUTH_MODE_COUNT] = {
        [AUTH_OPENID_CONNECT] = "openIDConnectConfig",
        [AUTH_AMAZON_COGNITO_USER_POOLS] = "cognitoConfig",
        [AUTH_AWS_LAMBDA] = "lambdaAuthorizerConfig",
    };
    unsigned own = mode_bit(provider);

    for (enum auth_mode mode = 0; mode < AUTH_MODE_COUNT; mode++) {
        if (configs[mode] != NULL &&
            (json_value_find(provider, configs[mode]).len > 0) !=
                (own == AUTH_BIT(mode))) {
            return REFUSE("authProviders: %s and %s must be used together",
                          auth_rules_mode_name(mode),
                          configs[mode]);
        }
    }
    if ((own & AUTH_BIT(AUTH_CLIENT_CERTIFICATE)) != 0) {
        return REFUSE("authProviders: CLIENT_CERTIFICATE is supported only for "
                      "the default API");
    }
    if ((own & *seen & (AUTH_BIT(AUTH_AWS_LAMBDA) | AUTH_BIT(AUTH_AWS_IAM))) !=
        0) {
        return REFUSE(
            "authProviders: AWS_LAMBDA and AWS_IAM may each appear only once");
    }
    *seen |= own;
    return 0;
}

static int check_api(const struct resource *r, struct why *why)
{
    static const char *const lists[] = {"authProviders",
                                        "connectionAuthModes",
                                        "defaultPublishAuthModes",
                                        "defaultSubscribeAuthModes"};
    struct bytes config = json_value_find(r->spec, "eventConfig");
    struct bytes provider;
    unsigned seen = 0;
    struct json j;
    int rc = 0;

    if (is_default(r)) {
        return 0;
    }
    if (!api_id_valid(bytes_text(r->name))) {
        return REFUSE("an API ID must be default, or " API_ID_PREFIX
                      " followed by 22 lowercase letters and digits");
    }
    for (size_t i = 0; rc == 0 && i < sizeof(lists) / sizeof(lists[0]); i++) {
        rc = grounds_modes(json_value_find(config, lists[i])) == 0
                 ? REFUSE("%s: must not be empty", lists[i])
                 : check_modes(r, config, lists[i], why);
    }
    (void)json_value_open(
        &j, json_value_find(config, lists[0]), JSON_ARRAY_BEGIN);
    while (rc == 0 && json_value_item(&j, &provider)) {
        rc = check_provider(provider, &seen, why);
    }
    return rc;
}

const struct resource *grounds_source(const struct catalog *c,
                                      const struct resource *name_space,
                                      struct bytes config)
{
    AUTO_FREE char *name =
        json_value_string(json_value_at(config, "integration.dataSourceName"));

    return name != NULL
               ? catalog_find(c, RESOURCE_SOURCE, name_space->api, name)
               : NULL;
}

static int check_handlers(const struct catalog *c,
                          const struct resource *r,
                          struct why *why)
{
    bool has_code = json_value_find(r->spec, "codeHandlers").len > 0;
    size_t direct_count = 0;

    for (size_t i = 0; i < 2; i++) {
        const char *name = grounds_handlers[i];
        struct bytes config =
            json_value_find(json_value_find(r->spec, "handlerConfigs"), name);
        const struct resource *source = grounds_source(c, r, config);
        bool direct =
            json_value_is(json_value_find(config, "behavior"), "DIRECT");

        if (config.len == 0) {
            continue;
        }
        if (source == NULL) {
            return REFUSE(
                "handlerConfigs.%s: the data source does not exist in this API",
                name);
        }
        if (direct && !json_value_is(json_value_find(source->spec, "type"),
                                     "AWS_LAMBDA")) {
            return REFUSE("handlerConfigs.%s: DIRECT needs a data source of "
                          "the type AWS_LAMBDA",
                          name);
        }
        if (!direct && !has_code) {
            return REFUSE("handlerConfigs.%s: CODE needs codeHandlers", name);
        }
        direct_count += direct;
    }
    return direct_count == 2 && has_code
               ? REFUSE(
                     "codeHandlers: not allowed when both handlers are DIRECT")
               : 0;
}

static int check_source(const struct resource *r, struct why *why)
{
    static const char *const configs[][2] = {
        {"AWS_LAMBDA", "lambdaConfig"},
        {"HTTP", "httpConfig"},
        {"AMAZON_EVENTBRIDGE", "eventBridgeConfig"},
    };

    for (size_t i = 0; i < sizeof(configs) / sizeof(configs[0]); i++) {
        if (json_value_is(json_value_find(r->spec, "type"), configs[i][0]) !=
            (json_value_find(r->spec, configs[i][1]).len > 0)) {
            return REFUSE("the type %s and %s must be used together",
                          configs[i][0],
                          configs[i][1]);
        }
    }
    return json_value_at(r->spec, "httpConfig.authorizationConfig").len > 0
               ? REFUSE("httpConfig.authorizationConfig: weir does not sign "
                        "requests to AWS services")
               : 0;
}

int grounds_check(const struct catalog *c,
                  const struct resource *r,
                  struct why *why)
{
    const struct resource *api = catalog_find(c, RESOURCE_API, "", r->api);

    if (resource_types[r->kind].place != RESOURCE_ALONE && api == NULL) {
        return REFUSE("there is no API %.50s", r->api);
    }
    if (r->kind == RESOURCE_NAMESPACE) {
        return check_modes(api, r->spec, "publishAuthModes", why) != 0 ||
                       check_modes(api, r->spec, "subscribeAuthModes", why) != 0
                   ? RC_MALFORMED
                   : check_handlers(c, r, why);
    }
    if (r->kind == RESOURCE_ASSOCIATION &&
        catalog_find(c, RESOURCE_DOMAIN, "", r->name) == NULL) {
        return REFUSE("there is no such domain name");
    }
    return r->kind == RESOURCE_API      ? check_api(r, why)
           : r->kind == RESOURCE_SOURCE ? check_source(r, why)
                                        : 0;
}

char *grounds_arn(const struct resource *r)
{
    struct bytes arn = json_value_at(r->spec, "lambdaConfig.lambdaFunctionArn");
    struct bytes provider;
    struct json j;
    bool any =
        json_value_open(&j,
                        json_value_at(r->spec, "eventConfig.authProviders"),
                        JSON_ARRAY_BEGIN);

    while (any && arn.len == 0 && json_value_item(&j, &provider)) {
        arn = json_value_at(provider, "lambdaAuthorizerConfig.authorizerUri");
    }
    return json_value_string(arn);
}

static bool is_cdk_digits(struct bytes text)
{
    uint64_t number;

    return text.len == CDK_DIGITS && text_hex_u64(text, &number);
}

/* How well a name stands for an ARN; 0: not at all. */
static int fit(const char *arn, const char *name)
{
    struct bytes rest = bytes_text(arn);
    struct bytes function = {0};

    if (strcmp(arn, name) == 0) {
        return 3;
    }
    for (int i = 0; i < 7;
         i++) { /* arn:aws:lambda:REGION:ACCOUNT:function:NAME */
        (void)bytes_split(&rest, ':', &function);
    }
    if (bytes_equal_text(function, name)) {
        return 2;
    }
    return bytes_starts_with(function, bytes_text(name)) &&
           is_cdk_digits(bytes_from(function, strlen(name)));
}

struct bytes grounds_url(struct bytes functions, const char *arn)
{
    struct bytes found = {0};
    struct json_token token;
    struct bytes url;
    struct json j;
    bool any = json_value_open(&j, functions, JSON_OBJECT_BEGIN);

    for (int best = 0; any && json_value_member(&j, &token, &url);) {
        AUTO_FREE char *name = json_value_name(token);

        if (fit(arn, name) > best) {
            best = fit(arn, name);
            found = url;
        }
    }
    return found;
}

bool grounds_function(const struct catalog *c,
                      const struct resource *r,
                      struct buffer *out)
{
    AUTO_FREE char *arn = grounds_arn(r);
    const struct resource *found = NULL;
    struct bytes url;

    if (arn == NULL) {
        return false;
    }
    url = grounds_url(json_value_find(r->spec, "functions"), arn);
    if (url.len > 0 || backend_url_valid(arn)) {
        buffer_u8(out, '{');
        if (url.len > 0) {
            json_edit_value(out, "url", url);
        } else {
            json_edit_text(out, "url", arn);
        }
        buffer_u8(out, '}');
        return true;
    }
    catalog_each(f, c, RESOURCE_FUNCTION, NULL)
    {
        if (fit(arn, f->name) > (found != NULL ? fit(arn, found->name) : 0)) {
            found = f;
        }
    }
    if (found != NULL) {
        buffer_append(out, json_value_find(found->spec, "settings"));
    }
    return found != NULL;
}
