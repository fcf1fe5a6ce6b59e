/* SPDX-License-Identifier: Apache-2.0 */
/* What cannot be used is left out and noted, and the rest is served. */
#include "src/config/compile/plane_rules.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/config/catalog/change.h"
#include "src/config/catalog/grounds.h"
#include "src/config/compile/plane_read.h"
#include "src/config/settings/settings_bridge.h"
#include "src/node/config/config_sink.h"

#include <stdio.h>

struct plane_making {
    struct plane_rules *rules;
    struct plane_reading in;
    bool strict;
};

/* Whether `rc` is 0; else note why not. */
static bool holds(struct plane_making *m, const struct resource *r, int rc)
{
    struct plane_rules *rules = m->rules;
    size_t *count = &rules->served.fault_count;

    if (rc != 0) {
        rules->faults =
            alloc_resize(rules->faults, (*count + 1) * sizeof(*rules->faults));
        rules->faults[(*count)++] = (struct plane_fault){r, m->in.why};
    }
    return rc == 0;
}

static void note_reserved(struct plane_making *m,
                          const struct resource *r,
                          const struct backend_options *backend)
{
    if (m->strict) {
        (void)holds(m, r, backend_check_reserved(backend, &m->in.why));
    }
}

/* All are named first, as one may put events into another. */
static void add_namespaces(struct plane_making *m,
                           const char *api,
                           struct settings *s)
{
    struct server_namespace *n;

    catalog_each(r, m->in.catalog, RESOURCE_NAMESPACE, api)
    {
        (void)holds(
            m,
            r,
            settings_add_namespace(s, bytes_text(r->name), &n, &m->in.why));
    }
    catalog_each(r, m->in.catalog, RESOURCE_NAMESPACE, api)
    {
        char scoped[CHANNEL_NAME_NAMESPACE_BYTES_MAX + 1];

        (void)snprintf(scoped,
                       sizeof(scoped),
                       "%s%s%.50s",
                       s->api,
                       s->api[0] != '\0' ? "." : "",
                       r->name);
        n = settings_namespace(s, bytes_text(scoped));
        if (n != NULL && !holds(m, r, plane_read_namespace(&m->in, r, s, n))) {
            settings_remove_namespace(s, n);
        } else if (n != NULL) {
            note_reserved(m, r, &n->hooks[HANDLER_PUBLISH].backend);
            note_reserved(m, r, &n->hooks[HANDLER_SUBSCRIBE].backend);
        }
    }
}

static void list_unassociated(const struct catalog *c, struct texts *ret)
{
    catalog_each(domain, c, RESOURCE_DOMAIN, NULL)
    {
        if (catalog_find(c, RESOURCE_ASSOCIATION, "", domain->name) == NULL) {
            texts_add(ret, bytes_text(domain->name));
        }
    }
}

static void name_api(struct plane_making *m,
                     const struct resource *r,
                     struct api *api)
{
    AUTO_FREE char *name = json_value_string(json_value_find(r->spec, "name"));

    api_init(api, r->name, name != NULL ? name : "");
    catalog_each(domain, m->in.catalog, RESOURCE_ASSOCIATION, r->name)
    {
        texts_add(&api->domains, bytes_text(domain->name));
    }
    if (api->id[0] == '\0') {
        list_unassociated(m->in.catalog, &api->unassociated);
    }
    catalog_each(key, m->in.catalog, RESOURCE_KEY, r->name)
    {
        AUTO_FREE char *text =
            json_value_string(json_value_find(key->made, "key"));

        if (text != NULL) {
            api_list_key(api, bytes_text(text), change_key_end_s(key) * 1000);
        }
    }
}

static void begin_settings(const struct plane_making *m,
                           const struct resource *r,
                           struct settings *s)
{
    settings_init(s);
    s->server.limits = m->in.node->server.limits;
    if (api_id_valid(bytes_text(r->name))) {
        memcpy(s->api, r->name, API_ID_LEN);
    }
}

/* A default API that cannot be used still lets admins in. */
static void add_api(struct plane_making *m, const struct resource *r)
{
    struct server_catalog *served = &m->rules->served;
    struct server_api *api = &m->rules->apis[served->api_count];
    struct settings *s = &m->rules->settings[served->api_count];

    begin_settings(m, r, s);
    if (holds(m, r, plane_read_api(&m->in, r, s))) {
        note_reserved(m, r, &s->lambda);
        add_namespaces(m, r->name, s);
    } else {
        settings_done(s);
        if (strcmp(r->name, API_ID_DEFAULT) != 0) {
            return;
        }
        begin_settings(m, r, s);
    }
    auth_rules_inherit(s->server.auth, m->in.node->server.auth);
    *api = (struct server_api){.limits = s->server.limits,
                               .auth = s->server.auth,
                               .origins = s->allowed_origins,
                               .namespaces = s->namespaces,
                               .namespace_count = s->namespace_count};
    name_api(m, r, &api->api);
    served->api_count++;
}

static int find_namespaces(struct plane_making *m,
                           const struct resource *r,
                           const struct sink_options *sink)
{
    for (size_t i = 0; i < sink->channels.count; i++) {
        struct channel_name pattern;
        AUTO_FREE char *name = NULL;

        (void)channel_name_parse_pattern(bytes_text(sink->channels.items[i]),
                                         &pattern);
        name = texts_string(channel_name_namespace(&pattern));
        if (catalog_find(m->in.catalog, RESOURCE_NAMESPACE, r->api, name) ==
                NULL &&
            (sink->api != NULL || !m->in.node->server.any_namespace)) {
            return why_set(&m->in.why,
                           RC_NOT_FOUND,
                           "channels: there is no namespace \"%s\"",
                           name);
        }
    }
    return 0;
}

static int add_sink(struct plane_making *m,
                    const struct resource *r,
                    struct settings *scratch)
{
    CLEANUP(buffer_wipe)
    struct buffer definition = {.cap = SINK_DEFINITION_BYTES_MAX};
    struct sink_options *sink;
    int rc = settings_add_sink(scratch, bytes_text(r->name), &sink, &m->in.why);

    if (rc == 0) {
        sink->api =
            strcmp(r->api, API_ID_DEFAULT) != 0 ? alloc_text(r->api) : NULL;
        rc = plane_read_own(&settings_titled_sink, r, sink, &m->in.why);
    }
    if (rc == 0) {
        rc = settings_bridge_sink(sink, &definition, &m->in.why);
    }
    if (rc == 0) {
        rc = find_namespaces(m, r, sink);
    }
    if (rc == 0) {
        note_reserved(m, r, &sink->backend);
        config_sink_append(&m->rules->served.sinks,
                           &m->rules->served.sink_count,
                           config_sink_new(sink));
    }
    return rc;
}

static int try_backend(struct plane_making *m,
                       const struct backend_options *backend)
{
    int rc = backend_check(backend, &m->in.why);

    return rc == 0 && m->strict ? backend_check_reserved(backend, &m->in.why)
                                : rc;
}

/* Also while nothing uses it, so that the fault is told of the right one. */
static int try_source(struct plane_making *m,
                      const struct resource *r,
                      struct settings *scratch)
{
    struct server_namespace *n;
    int rc =
        settings_add_namespace(scratch, bytes_text("scratch"), &n, &m->in.why);

    if (rc == 0) {
        rc = plane_read_source(&m->in, r, HANDLER_PUBLISH, n);
    }
    return rc != 0 || n->hooks[HANDLER_PUBLISH].backend.url == NULL
               ? rc
               : try_backend(m, &n->hooks[HANDLER_PUBLISH].backend);
}

static int try_function(struct plane_making *m,
                        const struct resource *r,
                        struct settings *scratch)
{
    struct settings_function *f;
    int rc =
        settings_add_function(scratch, bytes_text(r->name), &f, &m->in.why);

    if (rc == 0) {
        rc = plane_read_own(&settings_titled_function, r, f, &m->in.why);
    }
    return rc != 0 ? rc : try_backend(m, &f->backend);
}

static int add_other(struct plane_making *m, const struct resource *r)
{
    CLEANUP(settings_done) struct settings scratch = {0};
    int rc = grounds_check(m->in.catalog, r, &m->in.why);

    if (rc != 0) {
        return rc;
    }
    return r->kind == RESOURCE_SINK       ? add_sink(m, r, &scratch)
           : r->kind == RESOURCE_SOURCE   ? try_source(m, r, &scratch)
           : r->kind == RESOURCE_FUNCTION ? try_function(m, r, &scratch)
                                          : 0;
}

void plane_rules_make(struct plane_rules *ret,
                      const struct catalog *c,
                      const struct settings *node,
                      bool strict)
{
    struct plane_making m = {
        .rules = ret, .in = {.catalog = c, .node = node}, .strict = strict};
    size_t api_count = 0;

    *ret = (struct plane_rules){0};
    for (size_t i = 0; i < c->all.count; i++) {
        const struct resource *r = c->all.items[i];

        api_count += r->kind == RESOURCE_API;
        if (r->kind != RESOURCE_API &&
            (r->kind != RESOURCE_NAMESPACE ||
             catalog_find(c, RESOURCE_API, "", r->api) == NULL)) {
            (void)holds(&m, r, add_other(&m, r));
        }
    }
    ret->apis = alloc_zero(api_count * sizeof(*ret->apis));
    ret->settings = alloc_zero(api_count * sizeof(*ret->settings));
    catalog_each(r, c, RESOURCE_API, NULL)
    {
        add_api(&m, r);
    }
    ret->served.apis = ret->apis;
    ret->served.resource_count = c->all.count;
}

void plane_rules_done(struct plane_rules *r)
{
    for (size_t i = 0; i < r->served.api_count; i++) {
        api_done(&r->apis[i].api);
        settings_done(&r->settings[i]);
    }
    free(r->apis);
    free(r->settings);
    free(r->faults);
    config_sink_free_list(r->served.sinks, r->served.sink_count);
    *r = (struct plane_rules){0};
}
