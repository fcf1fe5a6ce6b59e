/* SPDX-License-Identifier: Apache-2.0 */
/* An added sink becomes the resource that a file's section would. */
#include "src/config/control_plane/plane_sinks.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "src/config/load/load_catalog.h"
#include "src/config/template/export_template.h"
#include "src/node/config/config_sink.h"

static void omit(const char *name, const char *reason, struct buffer *omitted)
{
    buffer_printf(omitted,
                  "%sThe sink %s is omitted: %s.",
                  omitted->len > 0 ? " " : "",
                  name,
                  reason);
}

/* Put the added sinks into `into`, except where it has the name. */
static void read_added(const struct catalog_list *added,
                       struct catalog *into,
                       struct buffer *omitted)
{
    for (size_t i = 0; i < added->count; i++) {
        struct config_sink *sink = config_sink_parse(
            bytes_text(added->items[i]->name), added->items[i]->spec);
        const struct sink_options *o = &sink->options;
        struct why why;

        if (catalog_find(into, RESOURCE_SINK, "", o->name) == NULL &&
            (sink->error != NULL || load_catalog_sink(o, into, &why) != 0)) {
            omit(
                o->name, sink->error != NULL ? sink->error : why.text, omitted);
        }
        config_sink_unref(sink);
    }
}

void plane_sinks_read(struct change *c)
{
    CLEANUP(buffer_done) struct buffer unused = {.cap = WHY_BYTES_MAX};

    read_added(&c->catalog.added_sinks, &c->added, &unused);
}

void plane_sinks_export(struct change *c, bool with_secrets, struct buffer *out)
{
    AUTO_FREE char *description = NULL;
    CLEANUP(buffer_done) struct buffer omitted = {.cap = out->cap};
    const struct resource *r;
    struct why why;

    read_added(&c->catalog.added_sinks, &c->catalog, &omitted);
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
