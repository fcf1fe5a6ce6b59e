/* SPDX-License-Identifier: Apache-2.0 */
/* Everything but the namespaces is done by the table. */
#include "src/config/settings/settings.h"

#include "base/alloc.h"
#include "base/rc.h"
#include "src/config/settings/settings_engine.h"
#include "src/config/settings/settings_value.h"

#include <stdlib.h>
#include <string.h>

void settings_init(struct settings *s)
{
    memset(s, 0, sizeof(*s));
    settings_value_begin(&settings_table_node, s);
    s->api.rules = auth_rules_new();
}

void settings_done(struct settings *s)
{
    settings_value_free(&settings_table_node, s);
    for (size_t i = 0; i < s->namespace_count; i++) {
        settings_types_namespace_done(&s->namespaces[i]);
    }
    for (size_t i = 0; i < s->function_count; i++) {
        settings_value_free(&settings_titled_function, &s->functions[i]);
        free(s->functions[i].name);
    }
    for (size_t i = 0; i < s->sink_count; i++) {
        sink_options_done(&s->sinks[i]);
    }
    settings_engine_free_all(s);
    aws_credentials_unref(s->aws.credentials);
    auth_rules_unref(s->api.rules);
    texts_done(&s->replaced_by_dev);
    texts_done(&s->retired);
    texts_done(&s->places);
    free(s->functions);
    free(s->sinks);
    free(s->namespaces);
    memset(s, 0, sizeof(*s));
}

struct settings_namespace *settings_namespace(const struct settings *s,
                                              struct bytes name)
{
    for (size_t i = 0; i < s->namespace_count; i++) {
        if (bytes_equal(name, s->namespaces[i].rules.window.name_space)) {
            return &s->namespaces[i];
        }
    }
    return NULL;
}

int settings_add_namespace(struct settings *s,
                           struct bytes name,
                           struct settings_namespace **ret,
                           struct why *why)
{
    int rc;

    if (settings_namespace(s, name) != NULL) {
        return why_set(why,
                       RC_EXISTS,
                       "namespace '%.*s' is defined twice",
                       (int)name.len,
                       (const char *)name.data);
    }
    if (s->namespace_count == NAMESPACE_COUNT_MAX) {
        return why_set(
            why, RC_TOO_LARGE, "more than %d namespaces", NAMESPACE_COUNT_MAX);
    }
    s->namespaces = alloc_array_resize(
        s->namespaces, s->namespace_count + 1, sizeof(**ret));
    *ret = &s->namespaces[s->namespace_count];
    rc = settings_types_namespace_init(*ret, "", name, why);
    s->namespace_count += rc == 0;
    return rc;
}

int settings_add_function(struct settings *s,
                          struct bytes name,
                          void **ret,
                          struct why *why)
{
    for (size_t i = 0; i < s->function_count; i++) {
        if (i + 1 == SETTINGS_FUNCTIONS_MAX ||
            bytes_equal_text(name, s->functions[i].name)) {
            return why_set(why,
                           RC_EXISTS,
                           "the function is defined twice, or there are too "
                           "many functions");
        }
    }
    s->functions = alloc_array_resize(
        s->functions, s->function_count + 1, sizeof(*s->functions));
    s->functions[s->function_count] =
        (struct settings_function){.name = texts_string(name)};
    *ret = &s->functions[s->function_count++];
    settings_value_begin(&settings_titled_function, *ret);
    return 0;
}

int settings_add_sink(struct settings *s,
                      struct bytes name,
                      void **ret,
                      struct why *why)
{
    struct sink_options sink = {0};
    int rc = sink_options_name(&sink, name, why);

    for (size_t i = 0; rc == 0 && i < s->sink_count; i++) {
        if (strcmp(sink.name, s->sinks[i].name) == 0) {
            rc = why_set(
                why, RC_EXISTS, "sink '%s' is defined twice", sink.name);
        }
    }
    if (rc == 0 && s->sink_count == SINK_COUNT_MAX) {
        rc = why_set(why, RC_TOO_LARGE, "more than %d sinks", SINK_COUNT_MAX);
    }
    if (rc == 0) {
        settings_value_begin(&settings_titled_sink, &sink);
        s->sinks =
            alloc_array_resize(s->sinks, s->sink_count + 1, sizeof(sink));
        s->sinks[s->sink_count] = sink;
        *ret = &s->sinks[s->sink_count++];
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
