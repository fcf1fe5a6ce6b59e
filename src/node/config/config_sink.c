/* SPDX-License-Identifier: Apache-2.0 */
/* Only operators look sinks up by name, so a list needs no index. */
#include "src/node/config/config_sink.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"

#include <stdlib.h>
#include <string.h>

struct config_sink *config_sink_new(struct sink_options *checked)
{
    CLEANUP(buffer_wipe) struct buffer definition = {.cap = SIZE_MAX / 4};
    struct config_sink *s = alloc_zero(sizeof(*s));

    sink_options_print(checked, false, &definition);
    atomic_init(&s->refs, 1);
    s->hash = hash_name(buffer_view(&definition));
    s->options = *checked;
    s->options.backend.status_only = true;
    *checked = (struct sink_options){0};
    return s;
}

struct config_sink *config_sink_parse(struct bytes name,
                                      struct bytes definition)
{
    struct config_sink *s = alloc_zero(sizeof(*s));
    struct why why;

    atomic_init(&s->refs, 1);
    s->added = true;
    s->hash = hash_name(definition);
    if (sink_options_parse(definition, &s->options, &why) != 0) {
        s->error = alloc_text(why.text);
    }
    name.len -= bytes_ends_with(name, bytes_text("/"));
    name.len = smaller(name.len, SINK_NAME_BYTES_MAX);
    memcpy(s->options.name, name.data, name.len);
    s->options.name[name.len] = '\0';
    return s;
}

struct config_sink *config_sink_ref(struct config_sink *s)
{
    atomic_fetch_add(&s->refs, 1);
    return s;
}

void config_sink_unref(struct config_sink *s)
{
    if (s != NULL && atomic_fetch_sub(&s->refs, 1) == 1) {
        sink_options_done(&s->options);
        free(s->error);
        free(s);
    }
}

struct config_sink *config_sink_find(struct config_sink *const *list,
                                     size_t count,
                                     const char *name)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i]->options.name, name) == 0) {
            return list[i];
        }
    }
    return NULL;
}
