/* SPDX-License-Identifier: Apache-2.0 */
/* A reference hashes only what its reader can see. For example, a sink sees
 * that a namespace exists, and is not compiled again when that is edited. */
#include "src/config/compile/compile_entry.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/splitmix.h"
#include "proto/json/json_value.h"
#include "src/config/catalog/grounds.h"
#include "src/config/settings/settings_engine.h"
#include "src/config/settings/settings_json.h"

#include <stdio.h>

#define REFERENCE_MODES RESOURCE_KINDS
#define REFERENCE_ENGINE (RESOURCE_KINDS + 1)
#define REFERENCE_AWS (RESOURCE_KINDS + 2)

static uint64_t hash_reference(const struct compile_context *c,
                               const char *reference)
{
    enum resource_kind kind = (enum resource_kind)(reference[0] - 'A');
    const struct resource *found;

    if (kind == REFERENCE_MODES || kind == RESOURCE_FUNCTION) {
        return kind == REFERENCE_MODES ? c->modes : c->functions_hash;
    }
    if (kind == REFERENCE_AWS) {
        return aws_options_hash(&c->node->aws);
    }
    if (kind == REFERENCE_ENGINE) {
        const struct engine_settings *engine = settings_engine_find(
            c->node->engines, c->node->engine_count, reference + 1, NULL);

        return engine != NULL ? 1 + (uint64_t)engine->kind : 0;
    }
    found = catalog_find(c->catalog, kind, c->resource->api, reference + 1);
    return found == NULL ? 0 : kind == RESOURCE_SOURCE ? found->hash : 1;
}

static uint64_t hash_inputs(const struct compile_context *c,
                            const struct compile_entry *e)
{
    uint64_t hash = c->resource->kind == RESOURCE_API ? c->node->revision : 0;
    const struct namespace_user_limit *limit = &c->node->user_limit;

    if (c->resource->kind == RESOURCE_NAMESPACE) {
        hash = hash_checksum(bytes_of((const void *)limit, sizeof(*limit)));
        hash = splitmix_next(&hash) ^ c->node->log.age_max_ms;
        hash = splitmix_next(&hash) ^ c->node->log.default_age_ms;
    }
    for (size_t i = 0; i < e->references.count; i++) {
        hash = splitmix_next(&hash) ^ hash_reference(c, e->references.items[i]);
    }
    return hash;
}

static void record(struct compile_context *c,
                   enum resource_kind kind,
                   const char *name)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = SHAPE_BYTES_MAX};

    buffer_printf(&text, "%c%s", 'A' + kind, name);
    texts_add(&c->entry->references, buffer_view(&text));
}

static void set_error(struct compile_context *c, bool tolerated)
{
    struct compile_entry *e = c->entry;

    if (e->error == NULL) {
        e->error = alloc_zero(sizeof(*e->error));
        e->error->resource = resource_new(c->resource);
    } else if (tolerated) {
        return;
    }
    e->error->why = c->why;
    e->error->tolerated = tolerated;
    e->failed = !tolerated;
}

struct compile_entry *compile_entry_make(struct compile_context *c,
                                         const struct compile_kind *kind,
                                         const struct resource *r,
                                         struct compile_entry *previous)
{
    c->resource = r;
    if (previous != NULL && previous->inputs == hash_inputs(c, previous)) {
        atomic_fetch_add(&previous->refs, 1);
        return previous;
    }
    c->entry = alloc_zero(sizeof(*c->entry) + kind->bytes);
    atomic_init(&c->entry->refs, 1);
    c->entry->kind = kind;
    if (kind->compile(c, c->entry->value) != 0) {
        set_error(c, false);
    }
    c->entry->inputs = hash_inputs(c, c->entry);
    return c->entry;
}

void compile_entry_unref(struct compile_entry *e)
{
    if (atomic_fetch_sub(&e->refs, 1) > 1) {
        return;
    }
    if (e->kind->done != NULL) {
        e->kind->done(e->value);
    }
    if (e->error != NULL) {
        free(e->error->resource);
        free(e->error);
    }
    texts_done(&e->references);
    free(e);
}

const struct resource *compile_entry_find(struct compile_context *c,
                                          enum resource_kind kind,
                                          const char *name)
{
    record(c, kind, name);
    return catalog_find(c->catalog, kind, c->resource->api, name);
}

const struct aws_options *compile_entry_aws(struct compile_context *c)
{
    record(c, REFERENCE_AWS, "");
    return &c->node->aws;
}

int compile_entry_modes(struct compile_context *c,
                        struct bytes object,
                        const char *name,
                        unsigned *ret)
{
    *ret = grounds_modes(json_value_find(object, name));
    if (*ret != 0) {
        record(c, REFERENCE_MODES, "");
    }
    if ((*ret & ~c->modes) == 0) {
        return 0;
    }
    return compile_entry_refuse(
        c,
        "%s: %s is not among the API's authProviders",
        name,
        auth_rules_mode_name((enum auth_mode)__builtin_ctz(*ret & ~c->modes)));
}

int compile_entry_function(struct compile_context *c,
                           const struct resource *r,
                           const struct settings_table *table,
                           const char *section,
                           void *target,
                           bool *ret_unknown)
{
    struct grounds_backend found = grounds_function(c->catalog, r);
    char url[64];

    *ret_unknown = !found.known;
    if (found.url.len == 0) {
        record(c, RESOURCE_FUNCTION, "");
        return settings_json_read(
            table, section, found.settings, target, &c->why);
    }
    (void)snprintf(url, sizeof(url), "%surl", section);
    return settings_json_set(table, url, found.url, target, &c->why);
}

int compile_entry_backend(struct compile_context *c,
                          const struct backend_options *backend,
                          bool may_lack_url)
{
    const struct backend_auth *auth = &backend->auth;
    int rc = 0;

    if (backend->url != NULL || !may_lack_url) {
        if (auth->certificate != NULL && auth->key != NULL) {
            rc = c->node->check_identity(auth->certificate, auth->key, &c->why);
        }
        rc = rc != 0 ? rc : backend_check(backend, &c->why);
    }
    if (rc == 0 && backend_check_reserved(backend, &c->why) != 0) {
        set_error(c, true);
    }
    return rc;
}

void compile_entry_engine(struct compile_context *c,
                          const char *section,
                          const char *engine,
                          const char *topic,
                          const struct source_options *source)
{
    record(c, REFERENCE_ENGINE, engine);
    if (settings_engine_check_use(c->node->engines,
                                  c->node->engine_count,
                                  section,
                                  engine,
                                  topic,
                                  &c->why) != 0 ||
        (source != NULL &&
         settings_engine_check_source(
             settings_engine_find(
                 c->node->engines, c->node->engine_count, engine, &c->why),
             source,
             &c->why) != 0)) {
        set_error(c, true);
        c->entry->error->of_engine = true;
    }
}
