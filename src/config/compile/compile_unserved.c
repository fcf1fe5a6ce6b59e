/* SPDX-License-Identifier: Apache-2.0 */
/* Each window owns its name. */
#include "src/config/compile/compile_unserved.h"

#include "base/alloc.h"
#include "proto/json/json_value.h"
#include "src/node/config/apis.h"
#include "src/node/config/undeclared.h"

#include <stdlib.h>

/* A tag overrides the settings of a file. */
static struct bytes setting(struct bytes spec, const char *tag)
{
    struct bytes value = json_value_find(json_value_find(spec, "tags"), tag);

    return value.len > 0 ? value
                         : json_value_find(json_value_find(spec, "settings"),
                                           strchr(tag, ':') + 1);
}

static void add(struct config_snapshot *s, struct log_window w)
{
    w.name_space = bytes_text(texts_string(w.name_space));
    s->unserved = alloc_resize(s->unserved,
                               (s->unserved_count + 1) * sizeof(*s->unserved));
    s->unserved[s->unserved_count++] = w;
}

static void add_faulty(struct config_snapshot *s, const struct resource *r)
{
    struct bytes topic = setting(r->spec, "weir:source.topic");
    char room[RESOURCE_SCOPED_NAME_BYTES_MAX];
    struct bytes name = resource_scoped_name(r, room);

    if (apis_window(s, name) == NULL) {
        add(s,
            (struct log_window){.name_space = name,
                                .channel = {.events_max = 1,
                                            .bytes_max = INDEX_UNLIMITED,
                                            .latest = true,
                                            .source = topic.len > 0},
                                .age_max_ms = INDEX_UNLIMITED});
    }
}

void compile_unserved_list(struct config_snapshot *s,
                           const struct catalog *catalog)
{
    struct undeclared u;

    buffer_init(&s->undeclared_partitions, SIZE_MAX / 4);

    /* A record outlives a declaration that an older release has stored. */
    for (struct bytes rest = catalog->undeclared; undeclared_next(&rest, &u);) {
        if (apis_namespace(s, u.window.name_space) == NULL &&
            catalog_namespace(catalog, u.window.name_space) == NULL) {
            add(s, u.window);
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

void compile_unserved_done(struct config_snapshot *s)
{
    for (size_t i = 0; i < s->unserved_count; i++) {
        free((void *)(uintptr_t)s->unserved[i].name_space.data);
    }
    free(s->unserved);
    buffer_done(&s->undeclared_partitions);
}
