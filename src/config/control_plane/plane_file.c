/* SPDX-License-Identifier: Apache-2.0 */
/* What AWS has words for is said in those, so that SDKs see and change it. */
#include "src/config/control_plane/plane_file.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "proto/json/json_edit.h"
#include "src/config/catalog/member.h"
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
    const struct auth_options *o = &s->auth;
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
    if (!print_settings(&settings_table_node, s, object) &&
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
                         const struct server_namespace *n,
                         struct catalog *c,
                         struct buffer *object,
                         struct why *why)
{
    AUTO_FREE char *name = texts_string(n->window.name_space);

    begin(name, object);
    if (n->rules.publish_modes != 0) {
        print_modes("publishAuthModes", n->rules.publish_modes, object);
    }
    if (n->rules.subscribe_modes != 0) {
        print_modes("subscribeAuthModes", n->rules.subscribe_modes, object);
    }
    if (n->code != NULL) {
        json_edit_text(object, "codeHandlers", n->code);
    }
    if (!print_settings(&settings_titled_namespace, n, object) &&
        s->namespace_implied && n == s->namespaces) {
        return 0;
    }
    return add(c,
               (struct resource){.kind = RESOURCE_NAMESPACE,
                                 .api = API_ID_DEFAULT,
                                 .name = name},
               object,
               why);
}

int plane_file_add_sink(const struct sink_options *sink,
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

int plane_file_read(const struct settings *s,
                    struct catalog *ret,
                    struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer object = {.cap = SHAPE_BYTES_MAX};
    int rc = add_api(s, ret, &object, why);

    for (size_t i = 0; rc == 0 && i < s->namespace_count; i++) {
        rc = add_namespace(s, &s->namespaces[i], ret, &object, why);
    }
    for (size_t i = 0; rc == 0 && i < s->sink_count; i++) {
        rc = plane_file_add_sink(&s->sinks[i], ret, why);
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

/* The resource of `now` that goes with the member `old`, or NULL. */
static const struct resource *dropped(const struct catalog *now,
                                      const struct member_entry *old,
                                      const struct catalog *said)
{
    const struct resource *there = catalog_same(now, &old->resource);

    return catalog_same(said, &old->resource) == NULL &&
                   member_stands(old, there) && there->stack[0] == '\0' &&
                   !there->implied
               ? there
               : NULL;
}

/* The implicit namespace "default", if `said` would displace it; or NULL. */
static const struct resource *displaced(const struct catalog *now,
                                        const struct catalog *said)
{
    const struct resource *implicit =
        catalog_find(now, RESOURCE_NAMESPACE, API_ID_DEFAULT, "default");

    if (implicit == NULL || !implicit->implied ||
        catalog_same(said, implicit) != NULL) {
        return NULL;
    }
    catalog_each(r, said, RESOURCE_NAMESPACE, API_ID_DEFAULT)
    {
        if (strcmp(r->name, NAMESPACE_SYSTEM) != 0) {
            return implicit;
        }
    }
    return NULL;
}

void plane_file_retain(const struct catalog *now,
                       struct bytes before,
                       struct catalog *said,
                       void (*tell)(const struct resource *r))
{
    const struct resource *r = displaced(now, said);
    size_t declared = said->all.count;
    struct member_entry old;

    if (r != NULL) {
        tell(catalog_put(said, r));
    }
    for (struct bytes rest = before; member_next(&rest, &old);) {
        r = dropped(now, &old, said);
        if (r != NULL && plane_file_is_protected(r)) {
            tell(catalog_put(said, r));
        }
    }
    /* A retained namespace may call a function that was removed with it. */
    while (said->all.count > declared && member_next(&before, &old)) {
        r = dropped(now, &old, said);
        if (r != NULL && r->kind == RESOURCE_FUNCTION) {
            tell(catalog_put(said, r));
        }
    }
}

bool plane_file_follow(struct change *c,
                       struct bytes before,
                       const struct catalog *said,
                       struct buffer *ret)
{
    CLEANUP(catalog_list_free) struct catalog_list index = {0};
    struct member_entry old;

    member_index(before, &index);
    for (size_t i = 0; i < said->all.count; i++) {
        struct member_entry m = {.resource = *said->all.items[i],
                                 .logical_id = ""};
        const struct resource *there = catalog_same(&c->catalog, &m.resource);
        const struct member_entry *previous = member_find(&index, &m.resource);

        m.sum = hash_name(m.resource.spec);
        member_put(&m, ret);
        if ((previous != NULL && member_stands(previous, &m.resource)) ||
            (member_stands(&m, there) && !there->implied)) {
            continue;
        }
        m.resource.stack = there != NULL ? there->stack : "";
        if (change_put(c, &m.resource) == NULL) {
            c->culprit = said->all.items[i];
            return false;
        }
    }
    while (member_next(&before, &old)) {
        const struct resource *there = dropped(&c->catalog, &old, said);

        if (there != NULL) {
            catalog_remove(&c->catalog, there);
        }
    }
    return true;
}
