/* SPDX-License-Identifier: Apache-2.0 */
/* A setting that AWS has a member for is stored in that member, so that SDKs
 * can read and change it. */
#include "src/config/load/load_catalog.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "src/config/catalog/change.h"
#include "src/config/settings/settings_json.h"

static void print_modes(const char *name, unsigned modes, struct buffer *out)
{
    json_edit_value(out, name, bytes_text("["));
    for (enum auth_mode mode = 0; mode < AUTH_MODE_COUNT; mode++) {
        if ((modes & AUTH_BIT(mode)) != 0) {
            json_edit_next(out);
            buffer_printf(
                out, "{\"authType\":\"%s\"}", auth_rules_mode_name(mode));
        }
    }
    buffer_u8(out, ']');
}

/* Whether there are any. */
static bool print_settings(const struct settings_table *table,
                           const void *target,
                           struct buffer *out)
{
    size_t before = out->len;

    json_edit_name(out, bytes_text("settings"));
    settings_json_print(table, target, out);
    if (bytes_ends_with(buffer_view(out), bytes_text("\"settings\":{}"))) {
        out->len = before;
    }
    return out->len > before;
}

static void begin(const char *name, struct buffer *object)
{
    buffer_clear(object);
    buffer_u8(object, '{');
    json_edit_text(object, "name", name);
}

static int add(struct catalog *c,
               struct resource r,
               struct buffer *object,
               struct why *why)
{
    const struct resource_type *type = &resource_types[r.kind];
    CLEANUP(buffer_wipe) struct buffer spec = {.cap = SHAPE_BYTES_MAX};

    buffer_u8(object, '}');
    if (object->overflowed) {
        return why_set(why,
                       RC_MALFORMED,
                       "%s \"%.100s\": the definition exceeds 4M",
                       type->word,
                       r.name);
    }
    if (shape_read(type->shape, buffer_view(object), SHAPE_SDK, &spec, why) !=
        0) {
        return why_wrap(why, RC_MALFORMED, "%s \"%.100s\"", type->word, r.name);
    }
    r.spec = buffer_view(&spec);
    (void)catalog_put(c, &r);
    return 0;
}

/* A file that says nothing of it leaves it to others. */
static int add_api(const struct settings *s,
                   struct catalog *c,
                   struct buffer *object,
                   struct why *why)
{
    const struct auth_options *o = &s->api.auth;
    unsigned usual = AUTH_BIT(AUTH_API_KEY);

    begin(API_ID_DEFAULT, object);
    json_edit_value(object, "eventConfig", bytes_text("{"));
    print_modes("authProviders",
                o->connect_modes | o->publish_modes | o->subscribe_modes,
                object);
    print_modes("connectionAuthModes", o->connect_modes, object);
    print_modes("defaultPublishAuthModes", o->publish_modes, object);
    print_modes("defaultSubscribeAuthModes", o->subscribe_modes, object);
    buffer_u8(object, '}');
    if (!print_settings(&settings_table_api, &s->api, object) &&
        o->connect_modes == usual && o->publish_modes == usual &&
        o->subscribe_modes == usual) {
        return 0;
    }
    return add(c,
               (struct resource){
                   .kind = RESOURCE_API, .api = "", .name = API_ID_DEFAULT},
               object,
               why);
}

static int add_namespace(const struct settings *s,
                         const struct settings_namespace *n,
                         struct catalog *c,
                         struct buffer *object,
                         struct why *why)
{
    AUTO_FREE char *name = texts_string(n->rules.window.name_space);
    CLEANUP(buffer_done) struct buffer made = {.cap = SHAPE_BYTES_MAX};

    begin(name, object);
    if (n->rules.publish_modes != 0) {
        print_modes("publishAuthModes", n->rules.publish_modes, object);
    }
    if (n->rules.subscribe_modes != 0) {
        print_modes("subscribeAuthModes", n->rules.subscribe_modes, object);
    }
    if (n->code != NULL) {
        json_edit_text(object, "codeHandlers", n->code);
        change_print_exports(n->code_kinds, &made);
    }
    if (!print_settings(&settings_titled_namespace, n, object) &&
        s->namespace_implied && n == s->namespaces) {
        return 0;
    }
    return add(c,
               (struct resource){.kind = RESOURCE_NAMESPACE,
                                 .api = API_ID_DEFAULT,
                                 .name = name,
                                 .made = buffer_view(&made)},
               object,
               why);
}

int load_catalog_sink(const struct sink_options *sink,
                      struct catalog *c,
                      struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer object = {.cap = SHAPE_BYTES_MAX};
    const struct resource r = {.kind = RESOURCE_SINK,
                               .api = sink->api != NULL ? sink->api
                                                        : API_ID_DEFAULT,
                               .name = sink->name};

    begin(sink->name, &object);
    (void)print_settings(&settings_titled_sink, sink, &object);
    return add(c, r, &object, why);
}

int load_catalog(const struct settings *s, struct catalog *ret, struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer object = {.cap = SHAPE_BYTES_MAX};
    int rc = add_api(s, ret, &object, why);

    for (size_t i = 0; rc == 0 && i < s->namespace_count; i++) {
        rc = add_namespace(s, &s->namespaces[i], ret, &object, why);
    }
    for (size_t i = 0; rc == 0 && i < s->sink_count; i++) {
        rc = load_catalog_sink(&s->sinks[i], ret, why);
    }
    for (size_t i = 0; rc == 0 && i < s->function_count; i++) {
        const struct settings_function *f = &s->functions[i];

        begin(f->name, &object);
        (void)print_settings(&settings_titled_function, f, &object);
        rc = add(ret,
                 (struct resource){
                     .kind = RESOURCE_FUNCTION, .api = "", .name = f->name},
                 &object,
                 why);
    }
    return rc;
}

int load_catalog_check(const struct catalog *declared,
                       const struct config_node *node,
                       struct why *why)
{
    CLEANUP(catalog_done) struct catalog c;
    struct config_snapshot *config;
    int rc = 0;

    catalog_draft(&c, declared);
    catalog_imply(&c);
    config = config_compile(&c, node, NULL);
    for (size_t i = 0; rc == 0 && i < config->error_count; i++) {
        const struct config_error *e = config->errors[i];
        const struct resource *r = e->resource;

        if (e->tolerated ||
            (r->kind == RESOURCE_SINK && strcmp(r->api, API_ID_DEFAULT) != 0)) {
            continue;
        }
        rc = why_set(why, RC_MALFORMED, "%s", e->why.text);
        if (r->kind != RESOURCE_API) {
            (void)why_wrap(why,
                           rc,
                           "%s \"%.200s\"",
                           r->kind == RESOURCE_NAMESPACE
                               ? "namespace"
                               : resource_types[r->kind].word,
                           r->name);
        }
    }
    config_snapshot_unref(config);
    return rc;
}
