/* SPDX-License-Identifier: Apache-2.0 */
/* A name fits an ARN in three ways, of which the most exact one wins. */
#include "src/config/catalog/grounds.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_walk.h"
#include "src/node/common/backend.h"
#include "src/node/config/auth_rules.h"

#define CDK_DIGITS 8

const char *const grounds_handlers[2] = {"onPublish", "onSubscribe"};

unsigned grounds_mode(struct bytes item)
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

    for (json_value_items(&j, list); json_value_item(&j, &item);) {
        modes |= grounds_mode(item);
    }
    return modes;
}

static struct bytes find_arn(const struct resource *r)
{
    struct bytes arn = json_value_at(r->spec, "lambdaConfig.lambdaFunctionArn");
    struct bytes provider;
    struct json j;

    json_value_items(&j, json_value_at(r->spec, "eventConfig.authProviders"));
    while (arn.len == 0 && json_value_item(&j, &provider)) {
        arn = json_value_at(provider, "lambdaAuthorizerConfig.authorizerUri");
    }
    return arn;
}

char *grounds_arn(const struct resource *r)
{
    return json_value_string(find_arn(r));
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
    JSON_WALK(m, functions);

    for (int best = 0; json_walk_next(&m);) {
        if (fit(arn, m.name) > best) {
            best = fit(arn, m.name);
            found = m.value;
        }
    }
    return found;
}

struct grounds_backend grounds_function(const struct catalog *c,
                                        const struct resource *r)
{
    AUTO_FREE char *arn = grounds_arn(r);
    struct grounds_backend ret = {0};
    int best = 0;

    if (arn == NULL) {
        return ret;
    }
    ret.url = grounds_url(json_value_find(r->spec, "functions"), arn);
    if (ret.url.len == 0 && backend_url_valid(arn)) {
        ret.url = find_arn(r);
    }
    ret.known = ret.url.len > 0;
    catalog_each(f, c, RESOURCE_FUNCTION, NULL)
    {
        if (ret.url.len == 0 && fit(arn, f->name) > best) {
            best = fit(arn, f->name);
            ret.known = true;
            ret.settings = json_value_find(f->spec, "settings");
        }
    }
    return ret;
}

enum aws_service grounds_service(const struct resource *r)
{
    struct bytes type = json_value_find(r->spec, "type");

    if (find_arn(r).len > 0) {
        return AWS_LAMBDA;
    }
    if (json_value_is(type, "AMAZON_DYNAMODB")) {
        return AWS_DYNAMODB;
    }
    return json_value_is(type, "AMAZON_EVENTBRIDGE") ? AWS_EVENTBRIDGE
                                                     : AWS_NONE;
}

enum aws_service grounds_lacks_endpoint(const struct catalog *c,
                                        const struct resource *r)
{
    bool known = json_value_find(r->spec, "endpoint").len > 0 ||
                 json_value_at(r->spec, "settings.url").len > 0 ||
                 json_value_at(r->spec, "settings.channel").len > 0 ||
                 grounds_function(c, r).known;

    return known ? AWS_NONE : grounds_service(r);
}
