/* SPDX-License-Identifier: Apache-2.0 */
/* An added sink becomes the resource that a file's section would. */
#include "src/config/control_plane/plane_sinks.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "src/config/control_plane/plane_file.h"
#include "src/config/template/export_template.h"
#include "src/node/config/config_sink.h"

#include <stdio.h>

static void omit(const char *name, const char *reason, struct buffer *omitted)
{
    buffer_printf(omitted,
                  "%sThe sink %s is omitted: %s.",
                  omitted->len > 0 ? " " : "",
                  name,
                  reason);
}

/* Put the added sinks into `into`, except where it has the name. */
static void read_added(struct catalog *into,
                       struct registry *registry,
                       struct buffer *omitted)
{
    struct config_sink **sinks = NULL;
    size_t count = 0;
    struct why why;

    config_sink_append_added(&sinks, &count, registry);
    for (size_t i = 0; i < count; i++) {
        const struct sink_options *o = &sinks[i]->options;

        if (catalog_find(into, RESOURCE_SINK, "", o->name) == NULL &&
            (sinks[i]->error != NULL ||
             plane_file_add_sink(o, into, &why) != 0)) {
            omit(o->name,
                 sinks[i]->error != NULL ? sinks[i]->error : why.text,
                 omitted);
        }
    }
    config_sink_free_list(sinks, count);
}

void plane_sinks_read(struct change *c, struct registry *registry)
{
    CLEANUP(buffer_done) struct buffer unused = {.cap = WHY_BYTES_MAX};

    read_added(&c->added, registry, &unused);
}

void plane_sinks_release(const struct change *c,
                         struct registry *registry,
                         uint64_t now_ms)
{
    for (size_t i = 0; c->imports && i < c->added.all.count; i++) {
        const struct resource *r =
            catalog_same(&c->catalog, c->added.all.items[i]);
        char key[REGISTRY_KEY_BYTES_MAX];

        if (r != NULL && r->changed) {
            (void)snprintf(key, sizeof(key), CONFIG_SINK_PREFIX "%s/", r->name);
            registry_put(registry, now_ms, key, bytes_of(NULL, 0));
        }
    }
}

void plane_sinks_export(struct change *c,
                        struct registry *registry,
                        bool with_secrets,
                        struct buffer *out)
{
    AUTO_FREE char *description = NULL;
    CLEANUP(buffer_done) struct buffer omitted = {.cap = out->cap};
    const struct resource *r;
    struct why why;

    read_added(&c->catalog, registry, &omitted);
    /* For example, its namespace was deleted after the sink was added. */
    while (c->catalog.changed.count > 0 &&
           (r = c->world->judge(c->world->context, &c->catalog, &why)) !=
               NULL &&
           r->changed) {
        omit(r->name, why.text, &omitted);
        catalog_remove(&c->catalog, r);
    }
    export_template(&c->catalog, c->now_s, with_secrets, out);
    if (omitted.len > 0 && !out->overflowed) {
        description = texts_string(buffer_view(&omitted));
        out->len--; /* reopen the template's object */
        json_edit_text(out, "Description", description);
        buffer_u8(out, '}');
    }
}
