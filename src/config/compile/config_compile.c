/* SPDX-License-Identifier: Apache-2.0 */
/* Entries are held in groups: one for each API with its keys, data sources and
 * namespaces, and one for all other resources. A group whose resources are
 * unchanged is shared whole. Any other is assembled again, from the previous
 * entries where those are up to date. */
#include "src/config/compile/config_compile.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/input/duration.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "proto/json/json_value.h"
#include "src/config/catalog/catalog.h"
#include "src/config/catalog/grounds.h"
#include "src/config/compile/compile_kinds.h"
#include "src/config/compile/compile_quotas.h"
#include "src/config/compile/compile_sources.h"
#include "src/node/config/apis.h"
#include "src/node/config/config_sink.h"
#include "src/node/config/config_snapshot.h"
#include "src/node/config/undeclared.h"

#include <stdlib.h>

/* A kind that has no row needs no compiling. */
static const struct compile_kind *const kinds[RESOURCE_KINDS] = {
    [RESOURCE_FUNCTION] = &compile_namespace_function_kind,
    [RESOURCE_API] = &compile_api_kind,
    [RESOURCE_ASSOCIATION] = &compile_api_association_kind,
    [RESOURCE_KEY] = &compile_api_key_kind,
    [RESOURCE_SOURCE] = &compile_namespace_source_kind,
    [RESOURCE_NAMESPACE] = &compile_namespace_kind,
    [RESOURCE_SINK] = &compile_sink_kind,
};

struct compile_slot {
    uint64_t hash; /* of the resource */
    struct compile_entry *entry;
};

struct compile_group {
    atomic_uint refs;
    uint64_t hash; /* of all that it was assembled from */
    struct compile_slot *slots;
    size_t count;
    size_t error_count;

    /* Of an API's group. */
    char *id;
    bool served;
    struct shard_rules rules;
    struct namespace_table namespaces;
};

struct compile_result {
    struct config_snapshot snapshot;
    struct compile_group **groups; /* the other resources, then APIs by ID */
    size_t group_count;

    /* The entries own this many of the snapshot's errors. The later ones are
     * about sources, and belong to this result. */
    size_t entry_error_count;
    struct settings_api deleted; /* for the clients of a deleted API */
};

/* Resources that are adjacent in the catalog. */
struct compile_range {
    struct resource *const *at;
    struct resource *const *end;
};

struct compile_run {
    struct compile_context context;
    struct compile_result *result;
    const struct compile_result *previous;
    struct compile_range left[RESOURCE_KINDS]; /* not yet in a group */
    uint64_t shared_hash; /* of what any API's group may depend on */
};

/* A group while it is assembled. */
struct compile_assembly {
    struct compile_group *group;
    const struct compile_group *previous; /* may be NULL */
    size_t cursor;                        /* in its slots */
};

static struct compile_group *group_new(size_t capacity)
{
    struct compile_group *g = alloc_zero(sizeof(*g));

    atomic_init(&g->refs, 1);
    g->slots = alloc_array(capacity, sizeof(*g->slots));
    return g;
}

static void group_unref(struct compile_group *g)
{
    if (atomic_fetch_sub(&g->refs, 1) > 1) {
        return;
    }
    for (size_t i = 0; i < g->count; i++) {
        compile_entry_unref(g->slots[i].entry);
    }
    namespace_table_done(&g->namespaces);
    api_done(&g->rules.api);
    free(g->id);
    free(g->slots);
    free(g);
}

/* Both groups have their resources in the same order, so the search continues
 * after the last match. */
static struct compile_entry *add(struct compile_context *c,
                                 struct compile_assembly *a,
                                 const struct compile_kind *kind,
                                 const struct resource *r)
{
    struct compile_group *g = a->group;
    struct compile_entry *e = NULL;

    for (size_t i = a->cursor; a->previous != NULL && i < a->previous->count;
         i++) {
        const struct compile_slot *slot = &a->previous->slots[i];

        if (slot->hash == r->hash && slot->entry->kind == kind) {
            e = slot->entry;
            a->cursor = i + 1;
            break;
        }
    }
    e = compile_entry_make(c, kind, r, e);
    g->slots[g->count++] = (struct compile_slot){r->hash, e};
    g->error_count += e->error != NULL;
    return e;
}

static void add_domains(const struct catalog *catalog,
                        const char *id,
                        struct api *api)
{
    catalog_each(r, catalog, RESOURCE_ASSOCIATION, id)
    {
        texts_add(&api->domains, bytes_text(r->name));
    }
    if (strcmp(id, API_ID_DEFAULT) != 0) {
        return;
    }
    catalog_each(r, catalog, RESOURCE_DOMAIN, NULL)
    {
        if (catalog_find(catalog, RESOURCE_ASSOCIATION, "", r->name) == NULL) {
            texts_add(&api->unassociated, bytes_text(r->name));
        }
    }
}

static struct shard_rules rules_of(const struct settings_api *s,
                                   const struct namespace_table *namespaces)
{
    return (struct shard_rules){.limits = &s->limits,
                                .namespaces = namespaces,
                                .auth = s->rules,
                                .origins = s->allowed_origins};
}

/* The default API is served even after an error, so that admins get in. */
static bool begin_api(struct compile_context *c,
                      struct compile_assembly *a,
                      const struct resource *r)
{
    char *name = json_value_string(json_value_find(r->spec, "name"));
    bool is_default = strcmp(r->name, API_ID_DEFAULT) == 0;
    struct compile_group *g = a->group;
    const struct compile_entry *e;

    c->modes = is_default ? ~0U
                          : grounds_modes(json_value_at(
                                r->spec, "eventConfig.authProviders"));
    e = add(c, a, kinds[RESOURCE_API], r);
    g->id = alloc_text(r->name);
    g->served = is_default || !e->failed;
    if (g->served) {
        g->rules = rules_of((const void *)e->value, &g->namespaces);
        api_init(&g->rules.api, r->name, name != NULL ? name : "");
        add_domains(c->catalog, r->name, &g->rules.api);
        g->rules.api.metrics =
            a->previous != NULL && a->previous->served
                ? metrics_api_ref(a->previous->rules.api.metrics)
                : metrics_api_new(c->node->shard_count);
    }
    free(name);
    return !e->failed;
}

static void serve_namespace(const struct config_node *node,
                            struct compile_group *g,
                            const struct settings_namespace *n)
{
    namespace_table_add(&g->namespaces, &n->rules);
    if (node->any_namespace &&
        bytes_equal_text(n->rules.window.name_space, "default")) {
        namespace_table_add_all(&g->namespaces, &n->rules);
    }
}

static void assemble_api(struct compile_context *c,
                         struct compile_assembly *a,
                         const struct resource *api,
                         const struct compile_range own[RESOURCE_KINDS])
{
    bool usable = begin_api(c, a, api);
    struct api *served = &a->group->rules.api;
    const struct auth_rules *node = c->node->auth;
    size_t count = (size_t)(own[RESOURCE_KEY].end - own[RESOURCE_KEY].at);

    if (strcmp(api->name, API_ID_DEFAULT) == 0) {
        served->key_count = node->static_key_count;
        served->has_static_keys = served->key_count > 0;
    }
    served->keys =
        alloc_array(served->key_count + count, sizeof(*served->keys));
    for (size_t i = 0; i < served->key_count; i++) {
        served->keys[i] = node->static_keys[i];
    }
    for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++) {
        for (struct resource *const *r = own[kind].at;
             r != own[kind].end && (usable || kind != RESOURCE_NAMESPACE);
             r++) {
            const struct compile_entry *e = add(c, a, kinds[kind], *r);

            if (kind == RESOURCE_KEY) {
                memcpy(&served->keys[served->key_count++],
                       e->value,
                       sizeof(*served->keys));
            } else if (kind == RESOURCE_NAMESPACE && !e->failed) {
                serve_namespace(c->node, a->group, (const void *)e->value);
            }
        }
    }
}

/* Move the resources of APIs that sort before `id` to `others`, as errors:
 * those APIs do not exist. With `id` NULL, move all that are left. */
static void skip_orphans(struct compile_run *run,
                         struct compile_assembly *others,
                         struct compile_range *left,
                         const char *id)
{
    while (left->at != left->end &&
           (id == NULL || strcmp((*left->at)->api, id) < 0)) {
        (void)add(&run->context, others, &compile_api_orphan_kind, *left->at++);
    }
}

static struct compile_group *previous_api(const struct compile_run *run,
                                          const char *id,
                                          size_t *cursor)
{
    const struct compile_result *previous = run->previous;

    for (; previous != NULL && *cursor < previous->group_count; ++*cursor) {
        int order = strcmp(previous->groups[*cursor]->id, id);

        if (order >= 0) {
            return order == 0 ? previous->groups[*cursor] : NULL;
        }
    }
    return NULL;
}

static struct compile_group *make_api(struct compile_run *run,
                                      struct compile_assembly *others,
                                      const struct resource *api,
                                      struct compile_group *previous)
{
    struct compile_range own[RESOURCE_KINDS] = {0};
    struct compile_assembly a = {.previous = previous};
    uint64_t hash = run->shared_hash + api->hash;
    size_t count = 1;

    for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++) {
        struct compile_range *left = &run->left[kind];

        if (resource_types[kind].place == RESOURCE_IN_API) {
            skip_orphans(run, others, left, api->name);
            own[kind].at = left->at;
            for (; left->at != left->end &&
                   strcmp((*left->at)->api, api->name) == 0;
                 count++) {
                hash += (*left->at++)->hash;
            }
            own[kind].end = left->at;
        }
    }
    if (previous != NULL && previous->hash == hash) {
        atomic_fetch_add(&previous->refs, 1);
        return previous;
    }
    a.group = group_new(count);
    a.group->hash = hash;
    assemble_api(&run->context, &a, api, own);
    return a.group;
}

static struct config_sink *sink_of(const struct compile_entry *e)
{
    struct config_sink *const *value = (const void *)e->value;

    return *value;
}

/* A sink of the catalog hides an added one with the same name. */
static void add_others(struct compile_run *run, struct compile_assembly *a)
{
    struct config_snapshot *s = &run->result->snapshot;
    struct compile_context *c = &run->context;
    size_t declared;

    for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++) {
        struct compile_range left = run->left[kind];

        while (kinds[kind] != NULL && kind != RESOURCE_API &&
               resource_types[kind].place != RESOURCE_IN_API &&
               left.at != left.end) {
            const struct compile_entry *e = add(c, a, kinds[kind], *left.at++);

            if (kind == RESOURCE_SINK && !e->failed) {
                s->sinks[s->sink_count++] = sink_of(e);
            }
        }
    }
    declared = s->sink_count;
    for (size_t i = 0; i < c->catalog->added_sinks.count; i++) {
        struct config_sink *sink = sink_of(add(
            c, a, &compile_sink_added_kind, c->catalog->added_sinks.items[i]));
        const char *name = sink->options.name;

        if (catalog_find(c->catalog, RESOURCE_SINK, "", name) == NULL ||
            config_sink_find(s->sinks, declared, name) == NULL) {
            s->sinks[s->sink_count++] = sink;
        }
    }
}

static void split_by_kind(struct compile_run *run)
{
    const struct catalog_list *all = &run->context.catalog->all;
    uint64_t revision = run->context.node->revision;
    size_t i = 0;

    run->shared_hash = splitmix_next(&revision);
    for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++) {
        uint64_t hash = 0;

        run->left[kind].at = all->items + i;
        for (; i < all->count && all->items[i]->kind == kind; i++) {
            hash += all->items[i]->hash;
        }
        run->left[kind].end = all->items + i;
        if (kind == RESOURCE_FUNCTION) {
            run->context.functions_hash = hash;
        }
        if (kind == RESOURCE_FUNCTION || kind == RESOURCE_DOMAIN ||
            kind == RESOURCE_ASSOCIATION) {
            run->shared_hash += hash;
        }
    }
}

/* List the groups' APIs and errors in the snapshot. */
static void finish(struct compile_result *result,
                   const struct config_node *node)
{
    static const struct namespace_table no_namespaces;
    struct config_snapshot *s = &result->snapshot;

    s->apis = alloc_array(result->group_count, sizeof(*s->apis));
    for (size_t i = 0; i < result->group_count; i++) {
        const struct compile_group *g = result->groups[i];

        s->apis_hash += g->hash;
        if (g->served) {
            s->apis[s->api_count++] = g->rules;
        }
        for (size_t k = 0; g->error_count > 0 && k < g->count; k++) {
            const struct compile_entry *e = g->slots[k].entry;

            if (e->error != NULL) {
                s->errors = alloc_array_resize(
                    s->errors, s->error_count + 1, sizeof(void *));
                s->errors[s->error_count++] = e->error;
                s->unusable_count += e->failed;
            }
        }
    }
    for (size_t i = 0; i < node->engine_count; i++) {
        texts_add(&s->engines, bytes_text(node->engines[i].name));
    }
    s->cell_name = node->cell_name != NULL ? alloc_text(node->cell_name) : NULL;
    compile_api_defaults(node, &result->deleted);
    s->apis[s->api_count] = rules_of(&result->deleted, &no_namespaces);
    s->apis[s->api_count].origins = (struct texts){0};
    api_init(
        &s->apis[s->api_count].api, API_ID_PREFIX "0000000000000000000000", "");
}

/* Keeps the windows of undeclared namespaces, and the values of namespaces that
 * a node cannot compile. Such an error may be in any setting, or in the API, so
 * only `keep` and `source` are read.
 * Each window owns its name. */

/* A tag overrides the settings of a file. */
static struct bytes setting(struct bytes spec, const char *tag)
{
    struct bytes value = json_value_find(json_value_find(spec, "tags"), tag);

    return value.len > 0 ? value
                         : json_value_find(json_value_find(spec, "settings"),
                                           strchr(tag, ':') + 1);
}

static void add_unserved(struct config_snapshot *s, struct log_window w)
{
    w.name_space = bytes_text(texts_string(w.name_space));
    s->unserved = alloc_array_resize(
        s->unserved, s->unserved_count + 1, sizeof(*s->unserved));
    s->unserved[s->unserved_count++] = w;
}

static void add_faulty(struct config_snapshot *s, const struct resource *r)
{
    struct bytes topic = setting(r->spec, "weir:source.topic");
    char room[RESOURCE_SCOPED_NAME_BYTES_MAX];
    struct bytes name = resource_scoped_name(r, room);

    if (apis_window(s, name) == NULL) {
        add_unserved(
            s,
            (struct log_window){.name_space = name,
                                .channel = {.events_max = 1,
                                            .bytes_max = INDEX_UNLIMITED,
                                            .latest = true,
                                            .source = topic.len > 0},
                                .age_max_ms = INDEX_UNLIMITED});
    }
}

/* Undeclared namespaces and those with an error count too, so that neither a
 * slip nor a fault shortens the log. */
static uint64_t find_retention(const struct config_snapshot *s,
                               const struct catalog *catalog)
{
    size_t count;
    AUTO_FREE struct log_window *all = config_snapshot_windows(s, &count);
    uint64_t longest = s->log.default_age_ms;
    uint64_t ms;

    for (const struct log_window *w = all; w < all + count; w++) {
        if (!w->channel.latest && w->age_max_ms != INDEX_UNLIMITED) {
            longest = larger(longest, w->age_max_ms);
        }
    }
    for (size_t i = 0; s->unusable_count > 0 && i < catalog->all.count; i++) {
        struct bytes spec = catalog->all.items[i]->spec;

        if (!json_value_is(setting(spec, "weir:keep"), "latest") &&
            duration_parse(json_value_inside(setting(spec, "weir:age_max")),
                           &ms)) {
            longest = larger(longest, ms);
        }
    }
    return s->log.age_max_ms != CONFIG_SNAPSHOT_UNSET ? s->log.age_max_ms
                                                      : longest;
}

static uint64_t find_sweep(const struct config_snapshot *s)
{
    bool has_quota = false;

    for (size_t i = 0; i < s->api_count; i++) {
        has_quota |= s->apis[i].namespaces->has_quota;
    }
    return has_quota && s->retention_ms > s->log.default_age_ms
               ? s->log.default_age_ms
               : 0;
}

/* Fill `unserved` of a snapshot that has its APIs. */
static void compile_unserved_list(struct config_snapshot *s,
                                  const struct catalog *catalog)
{
    struct undeclared u;

    buffer_init(&s->undeclared_partitions, SIZE_MAX / 4);

    /* A record outlives a declaration that an older release has stored. */
    for (struct bytes rest = catalog->undeclared; undeclared_next(&rest, &u);) {
        if (apis_namespace(s, u.window.name_space) == NULL &&
            catalog_namespace(catalog, u.window.name_space) == NULL) {
            add_unserved(s, u.window);
            buffer_append(&s->undeclared_partitions, u.partitions);
            s->undeclared_count++;
        }
    }
    for (size_t i = 0; s->unusable_count > 0 && i < catalog->all.count; i++) {
        const struct resource *r = catalog->all.items[i];

        if (r->kind == RESOURCE_NAMESPACE &&
            json_value_is(setting(r->spec, "weir:keep"), "latest")) {
            add_faulty(s, r);
        }
    }
}

static void compile_unserved_done(struct config_snapshot *s)
{
    for (size_t i = 0; i < s->unserved_count; i++) {
        free((void *)(uintptr_t)s->unserved[i].name_space.data);
    }
    free(s->unserved);
    buffer_done(&s->undeclared_partitions);
}

static void destroy(struct config_snapshot *s)
{
    struct compile_result *result = (struct compile_result *)s;

    for (size_t i = 0; i < result->group_count; i++) {
        group_unref(result->groups[i]);
    }
    api_done(&s->apis[s->api_count].api);
    settings_types_api_done(&result->deleted);
    free(result->groups);
    free(s->apis);
    free(s->sinks);
    free(s->sources);
    compile_unserved_done(s);
    texts_done(&s->engines);
    free(s->cell_name);
    for (size_t i = result->entry_error_count; i < s->error_count; i++) {
        free(s->errors[i]->resource);
        free((void *)(uintptr_t)s->errors[i]);
    }
    free(s->errors);
    free(result);
}

static bool has_namespace(const void *catalog,
                          const char *api,
                          const char *name)
{
    return catalog_find(catalog, RESOURCE_NAMESPACE, api, name) != NULL;
}

struct config_snapshot *config_compile(const struct catalog *catalog,
                                       const struct config_node *node,
                                       const struct config_snapshot *previous)
{
    struct compile_result *result = alloc_zero(sizeof(*result));
    struct compile_run run = {.context = {.catalog = catalog, .node = node},
                              .result = result,
                              .previous =
                                  (const struct compile_result *)previous};
    struct compile_range *apis = &run.left[RESOURCE_API];
    struct compile_range *sinks = &run.left[RESOURCE_SINK];
    struct compile_assembly others = {
        .previous = previous != NULL ? run.previous->groups[0] : NULL};
    size_t cursor = 1;

    split_by_kind(&run);
    namespace_metrics_begin(
        &run.context.metrics_slots, previous, has_namespace, catalog);
    result->snapshot = (struct config_snapshot){
        .refs = 1,
        .destroy = destroy,
        .sinks = alloc_array((size_t)(sinks->end - sinks->at) +
                                 catalog->added_sinks.count,
                             sizeof(void *)),
        .upgrade_hold = node->upgrade_hold,
        .dev_default = node->dev_default,
        .log = node->log,
        .resource_count = catalog->all.count,
        .unusable_count = catalog->unread};
    result->groups =
        alloc_array((size_t)(apis->end - apis->at + 1), sizeof(void *));
    result->groups[result->group_count++] = others.group =
        group_new(catalog->all.count + catalog->added_sinks.count);
    add_others(&run, &others);
    for (; apis->at != apis->end; apis->at++) {
        result->groups[result->group_count++] =
            make_api(&run,
                     &others,
                     *apis->at,
                     previous_api(&run, (*apis->at)->name, &cursor));
    }
    for (enum resource_kind kind = 0; kind < RESOURCE_KINDS; kind++) {
        if (resource_types[kind].place == RESOURCE_IN_API) {
            skip_orphans(&run, &others, &run.left[kind], NULL);
        }
    }
    finish(result, node);
    compile_quotas_count(&result->snapshot, catalog);
    compile_unserved_list(&result->snapshot, catalog);
    result->snapshot.retention_ms = find_retention(&result->snapshot, catalog);
    result->snapshot.sweep_ms = find_sweep(&result->snapshot);
    result->entry_error_count = result->snapshot.error_count;
    compile_sources_list(&result->snapshot, catalog);
    return &result->snapshot;
}

static bool has_error(const struct config_snapshot *s,
                      const struct config_error *e)
{
    for (size_t i = 0; s != NULL && i < s->error_count; i++) {
        const struct config_error *old = s->errors[i];

        if (resource_compare(old->resource, e->resource) == 0 &&
            bytes_equal(old->resource->spec, e->resource->spec) &&
            (e->tolerated || !old->tolerated)) {
            return true;
        }
    }
    return false;
}

const struct config_error *config_compile_new_error(
    const struct config_snapshot *next,
    const struct config_snapshot *before,
    bool strict)
{
    for (size_t i = 0; i < next->error_count; i++) {
        const struct config_error *e = next->errors[i];

        if ((strict || !e->tolerated || e->of_engine) &&
            !has_error(before, e)) {
            return e;
        }
    }
    return NULL;
}
