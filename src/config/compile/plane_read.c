/* SPDX-License-Identifier: Apache-2.0 */
/* Of one resource, what AWS's words say is set first, then its settings, then
 * its tags. */
#include "src/config/compile/plane_read.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/config/catalog/grounds.h"
#include "src/config/catalog/shape.h"
#include "src/config/settings/settings_auth.h"
#include "src/config/settings/settings_bridge.h"

#include <stdio.h>

#define SCRATCH(name) \
    CLEANUP(buffer_wipe) struct buffer name = {.cap = SHAPE_BYTES_MAX}

static const char *const hook_sections[] = {"on_publish.", "on_subscribe."};

int plane_read_own(const struct settings_table *table,
                   const struct resource *r,
                   void *target,
                   struct why *why)
{
    int rc = settings_json_read(
        table, "", json_value_find(r->spec, "settings"), target, why);

    return rc != 0 ? rc
                   : settings_json_tags(
                         table, json_value_find(r->spec, "tags"), target, why);
}

int plane_read_tag(enum resource_kind kind, const char *name, struct why *why)
{
    if (kind == RESOURCE_API) {
        return settings_json_check_tag(&settings_table_node, name, why);
    }
    return kind == RESOURCE_NAMESPACE
               ? settings_json_check_tag(&settings_titled_namespace, name, why)
               : 0;
}

/* An empty text, or 0, says nothing at AWS. */
static void pass_on(struct bytes value,
                    const char *name,
                    const char *unit,
                    struct buffer *out)
{
    uint64_t number;

    if (unit == NULL && !json_value_is(value, "")) {
        json_edit_value(out, name, value);
    } else if (text_decimal(value, &number) && number > 0) {
        json_edit_name(out, bytes_text(name));
        buffer_printf(out, "\"%llu%s\"", (unsigned long long)number, unit);
    }
}

/* The settings of a provider of tokens, which is called as AWS tells
 * them apart. */
static void print_provider(const struct auth_rules *known,
                           struct bytes provider,
                           struct buffer *out)
{
    struct bytes pool = json_value_find(provider, "cognitoConfig");
    struct bytes oidc = json_value_find(provider, "openIDConnectConfig");
    AUTO_FREE char *name =
        json_value_string(pool.len > 0 ? json_value_find(pool, "userPoolId")
                                       : json_value_find(oidc, "issuer"));
    AUTO_FREE char *region =
        json_value_string(json_value_find(pool, "awsRegion"));
    char text[1024];

    if (name == NULL) {
        return;
    }
    (void)snprintf(text, sizeof(text), "%s", name);
    for (size_t i = 0; i < known->provider_count; i++) {
        if (strcmp(known->providers[i].name, name) == 0) {
            (void)snprintf(
                text, sizeof(text), "%s#%zu", name, known->provider_count + 1);
        }
    }
    buffer_printf(out,
                  "{\"%s\":{",
                  pool.len > 0 ? settings_titled_user_pool.of
                               : settings_titled_oidc.of);
    json_edit_value(out, text, bytes_text("{"));
    (void)snprintf(text,
                   sizeof(text),
                   "https://cognito-idp.%s.amazonaws.com/%s",
                   region != NULL ? region : "",
                   name);
    json_edit_text(out, "issuer", backend_url_valid(name) ? name : text);
    pass_on(json_value_find(pool, "appIdClientRegex"), "client_id", NULL, out);
    pass_on(json_value_find(oidc, "clientId"), "client_id", NULL, out);
    pass_on(json_value_find(oidc, "iatTTL"), "iat_ttl", "ms", out);
    pass_on(json_value_find(oidc, "authTTL"), "auth_ttl", "ms", out);
    buffer_text(out, "}}}");
}

static int read_authorizer(struct plane_reading *m,
                           const struct resource *r,
                           struct bytes config,
                           struct settings *s)
{
    SCRATCH(backend);
    SCRATCH(rest);
    uint64_t ttl_s;
    int rc;

    s->lambda_unknown = !grounds_function(m->catalog, r, &backend);
    if (text_decimal(json_value_find(config, "authorizerResultTtlInSeconds"),
                     &ttl_s)) {
        s->auth.lambda_ttl_ms = ttl_s * 1000;
    }
    buffer_u8(&rest, '{');
    pass_on(json_value_find(config, "identityValidationExpression"),
            "token",
            NULL,
            &rest);
    buffer_u8(&rest, '}');
    rc = settings_json_read(&settings_table_node,
                            "auth.lambda.",
                            buffer_view(&backend),
                            s,
                            &m->why);
    return rc != 0 ? rc
                   : settings_json_read(&settings_table_node,
                                        "auth.lambda.",
                                        buffer_view(&rest),
                                        s,
                                        &m->why);
}

int plane_read_api(struct plane_reading *m,
                   const struct resource *r,
                   struct settings *s)
{
    struct bytes config = json_value_find(r->spec, "eventConfig");
    int rc = grounds_check(m->catalog, r, &m->why);
    struct bytes provider;
    struct json j;
    bool any = json_value_open(
        &j, json_value_find(config, "authProviders"), JSON_ARRAY_BEGIN);

    s->auth.connect_modes =
        grounds_modes(json_value_find(config, "connectionAuthModes"));
    s->auth.publish_modes =
        grounds_modes(json_value_find(config, "defaultPublishAuthModes"));
    s->auth.subscribe_modes =
        grounds_modes(json_value_find(config, "defaultSubscribeAuthModes"));
    while (any && rc == 0 && json_value_item(&j, &provider)) {
        struct bytes authorizer =
            json_value_find(provider, "lambdaAuthorizerConfig");
        SCRATCH(said);

        print_provider(s->server.auth, provider, &said);
        rc =
            authorizer.len > 0
                ? read_authorizer(m, r, authorizer, s)
                : settings_json_read(
                      &settings_table_node, "", buffer_view(&said), s, &m->why);
    }
    if (rc == 0) {
        rc = plane_read_own(&settings_table_node, r, s, &m->why);
    }
    return rc != 0 ? rc : settings_auth_api(s, &m->why);
}

int plane_read_source(struct plane_reading *m,
                      const struct resource *source,
                      size_t operation,
                      struct server_namespace *n)
{
    const char *section = hook_sections[operation];
    struct bytes endpoint = json_value_at(source->spec, "httpConfig.endpoint");
    SCRATCH(backend);
    int rc;

    if (endpoint.len > 0) {
        buffer_u8(&backend, '{');
        json_edit_value(&backend, "url", endpoint);
        buffer_u8(&backend, '}');
    } else if (json_value_find(source->spec, "lambdaConfig").len > 0) {
        n->hooks[operation].unknown =
            !grounds_function(m->catalog, source, &backend);
    }
    rc = settings_json_read(
        &settings_titled_namespace, section, buffer_view(&backend), n, &m->why);
    return rc != 0
               ? rc
               : settings_json_read(&settings_titled_namespace,
                                    section,
                                    json_value_find(source->spec, "settings"),
                                    n,
                                    &m->why);
}

/* Code whose handler is a plain function asks no data source. */
static int read_hook(struct plane_reading *m,
                     const struct resource *r,
                     size_t operation,
                     struct server_namespace *n)
{
    const char *name = grounds_handlers[operation];
    struct bytes config =
        json_value_find(json_value_find(r->spec, "handlerConfigs"), name);
    const struct resource *source = grounds_source(m->catalog, r, config);
    struct bytes exported = json_value_find(r->made, name);
    bool direct = json_value_is(json_value_find(config, "behavior"), "DIRECT");

    if (!direct && exported.len > 0) {
        n->code_kinds[operation] = json_value_is(exported, "object")
                                       ? HANDLER_SOURCE
                                       : HANDLER_FUNCTION;
    }
    if (direct &&
        json_value_is(
            json_value_at(config, "integration.lambdaConfig.invokeType"),
            "EVENT")) {
        n->hooks[operation].invoke = HANDLER_EVENT;
    }
    return source != NULL &&
                   (direct || n->code_kinds[operation] == HANDLER_SOURCE)
               ? plane_read_source(m, source, operation, n)
               : 0;
}

/* What keeps none has no history; and a bound that the log's own is within is
 * none. */
static void settle(struct server_namespace *n, const struct server_options *o)
{
    struct index_window *channel = &n->window.channel;

    if (n->window.age_max_ms == 0 || channel->events_max == 0 ||
        channel->bytes_max == 0) {
        n->rules.history = false;
    }
    if (!n->rules.history) {
        channel->events_max = 0;
    }
    if (channel->bytes_max >= o->log.bytes_max) {
        channel->bytes_max = INDEX_UNLIMITED;
    }
    if (!n->rules.history || n->window.age_max_ms >= o->log_thread.age_max_ms) {
        n->window.age_max_ms = INDEX_UNLIMITED;
    }
}

int plane_read_namespace(struct plane_reading *m,
                         const struct resource *r,
                         const struct settings *s,
                         struct server_namespace *n)
{
    int rc = grounds_check(m->catalog, r, &m->why);

    n->rules.publish_modes =
        grounds_modes(json_value_find(r->spec, "publishAuthModes"));
    n->rules.subscribe_modes =
        grounds_modes(json_value_find(r->spec, "subscribeAuthModes"));
    n->code = json_value_string(json_value_find(r->spec, "codeHandlers"));
    for (size_t i = 0; rc == 0 && i < HANDLER_OPERATIONS; i++) {
        rc = read_hook(m, r, i, n);
    }
    if (rc == 0) {
        rc = plane_read_own(&settings_titled_namespace, r, n, &m->why);
    }
    if (rc == 0 && n->rules.copies > 1 &&
        m->node->cluster.listen.host[0] == '\0') {
        rc = why_set(&m->why,
                     RC_MALFORMED,
                     "copies: a value above 1 needs cluster.listen");
    }
    settle(n, &m->node->server);
    return rc != 0 ? rc : settings_bridge_handler(s, n, &m->why);
}
