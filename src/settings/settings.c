/* SPDX-License-Identifier: Apache-2.0 */
/* Everything but the namespaces is done by the table. */
#include "src/settings/settings.h"

#include "base/alloc.h"
#include "base/rc.h"
#include "proto/appsync/channel_name.h"
#include "src/node/control/handler.h"
#include "src/settings/settings_value.h"

#include <stdlib.h>
#include <string.h>

void settings_init(struct settings *s)
{
    memset(s, 0, sizeof(*s));
    settings_value_begin(&settings_table_node, s);
    s->server.auth = auth_rules_new();
}

void settings_done(struct settings *s)
{
    settings_value_free(&settings_table_node, s);
    for (size_t i = 0; i < s->namespace_count; i++) {
        struct server_namespace *n = &s->namespaces[i];

        settings_value_free(&settings_titled_namespace, n);
        for (int k = 0; k < HANDLER_OPERATIONS; k++) {
            texts_done(&n->hooks[k].backend.secrets);
        }
        handler_unref(n->rules.handler);
        free((void *)(uintptr_t)n->window.name_space.data);
    }
    for (size_t i = 0; i < s->sink_count; i++) {
        sink_options_done(&s->sinks[i]);
    }
    auth_rules_unref(s->server.auth);
    texts_done(&s->lambda.secrets);
    free(s->sinks);
    buffer_done(&s->sink_definitions);
    free(s->namespaces);
    memset(s, 0, sizeof(*s));
}

static bool is_namespace(struct bytes name)
{
    struct channel_name channel;

    return channel_name_parse(name, &channel) == 0 &&
           channel.namespace_len == name.len;
}

struct server_namespace *settings_namespace(const struct settings *s,
                                            struct bytes name)
{
    for (size_t i = 0; i < s->namespace_count; i++) {
        if (bytes_equal(name, s->namespaces[i].window.name_space)) {
            return &s->namespaces[i];
        }
    }
    return NULL;
}

static int check_name(const struct settings *s,
                      struct bytes name,
                      struct why *why)
{
    if (!is_namespace(name)) {
        return why_set(
            why,
            RC_MALFORMED,
            "'%.*s' is not the name of a namespace: 1 to 50 letters, "
            "digits and '-', no '-' at either end",
            (int)(name.len > 100 ? 100 : name.len),
            (const char *)name.data);
    }
    if (settings_namespace(s, name) != NULL) {
        return why_set(why,
                       RC_EXISTS,
                       "namespace '%.*s' is there twice",
                       (int)name.len,
                       (const char *)name.data);
    }
    if (s->namespace_count == NAMESPACE_COUNT_MAX) {
        return why_set(
            why, RC_TOO_LARGE, "more than %d namespaces", NAMESPACE_COUNT_MAX);
    }
    return 0;
}

int settings_add_namespace(struct settings *s,
                           struct bytes name,
                           struct server_namespace **ret,
                           struct why *why)
{
    struct server_namespace *added;
    uint8_t *text;
    int rc = check_name(s, name, why);

    if (rc != 0) {
        return rc;
    }
    s->namespaces =
        alloc_resize(s->namespaces, (s->namespace_count + 1) * sizeof(*added));
    added = &s->namespaces[s->namespace_count++];
    memset(added, 0, sizeof(*added));
    text = alloc_raw(name.len);
    memcpy(text, name.data, name.len);
    added->window.name_space = bytes_of(text, name.len);
    settings_value_begin(&settings_titled_namespace, added);
    *ret = added;
    return 0;
}

int settings_add_sink(struct settings *s,
                      struct bytes name,
                      struct sink_options **ret,
                      struct why *why)
{
    struct sink_options sink = {0};
    int rc = sink_options_name(&sink, name, why);

    for (size_t i = 0; rc == 0 && i < s->sink_count; i++) {
        if (strcmp(sink.name, s->sinks[i].name) == 0) {
            rc = why_set(why, RC_EXISTS, "sink '%s' is there twice", sink.name);
        }
    }
    if (rc == 0 && s->sink_count == SINK_COUNT_MAX) {
        rc = why_set(why, RC_TOO_LARGE, "more than %d sinks", SINK_COUNT_MAX);
    }
    if (rc == 0) {
        settings_value_begin(&settings_titled_sink, &sink);
        s->sinks = alloc_resize(s->sinks, (s->sink_count + 1) * sizeof(sink));
        *ret = &s->sinks[s->sink_count++];
        **ret = sink;
    }
    return rc;
}

void settings_keep(struct settings *next,
                   const struct settings *now,
                   struct buffer *ret_names)
{
    const struct settings_table *table = &settings_table_node;

    for (size_t i = 0; i < table->count; i++) {
        const struct settings_entry *entry = &table->entries[i];

        if (!entry->again && settings_value_keep(entry, next, now)) {
            buffer_text(ret_names, entry->name);
            buffer_text(ret_names, " ");
        }
    }
}
