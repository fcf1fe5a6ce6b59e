/* SPDX-License-Identifier: Apache-2.0 */
/* An added sink was validated by POST /sinks, and never counts as an error. */
#include "src/config/compile/compile_kinds.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "src/config/settings/settings_json.h"
#include "src/config/settings/settings_value.h"
#include "src/node/config/config_sink.h"

static int check_namespaces(struct compile_context *c,
                            const struct sink_options *sink)
{
    for (size_t i = 0; i < sink->channels.count; i++) {
        struct channel_name pattern;
        AUTO_FREE char *name = NULL;

        (void)channel_name_parse_pattern(bytes_text(sink->channels.items[i]),
                                         &pattern);
        name = texts_string(channel_name_namespace(&pattern));
        if (compile_entry_find(c, RESOURCE_NAMESPACE, name) == NULL &&
            (sink->api != NULL || !c->node->any_namespace)) {
            return compile_entry_refuse(
                c, "channels: there is no namespace \"%s\"", name);
        }
    }
    return 0;
}

static int compile_declared(struct compile_context *c, void *value)
{
    CLEANUP(buffer_wipe)
    struct buffer definition = {.cap = SINK_DEFINITION_BYTES_MAX};
    CLEANUP(sink_options_done) struct sink_options sink = {0};
    const struct resource *r = c->resource;
    struct config_sink **compiled = value;

    if (compile_entry_find(c, RESOURCE_API, r->api) == NULL) {
        return compile_entry_refuse(c, "there is no API %.50s", r->api);
    }
    settings_value_begin(&settings_titled_sink, &sink);
    sink.api = strcmp(r->api, API_ID_DEFAULT) != 0 ? alloc_text(r->api) : NULL;
    if (sink_options_name(&sink, bytes_text(r->name), &c->why) != 0 ||
        settings_json_spec(&settings_titled_sink, r->spec, &sink, &c->why) !=
            0 ||
        compile_entry_backend(c, &sink.backend, true) != 0 ||
        sink_options_check(&sink, &c->why) != 0) {
        return RC_MALFORMED;
    }
    sink_options_print(&sink, false, &definition);
    if (definition.overflowed) {
        return compile_entry_refuse(c, "the headers are too long");
    }
    if (check_namespaces(c, &sink) != 0) {
        return RC_MALFORMED;
    }
    if (sink.backend.engine != NULL) {
        compile_entry_engine(
            c, "", sink.backend.engine, sink.backend.topic, NULL);
    }
    *compiled = config_sink_new(&sink);
    (*compiled)->created_ms = r->created_s * 1000;
    return 0;
}

static int compile_added(struct compile_context *c, void *value)
{
    const struct resource *r = c->resource;

    *(struct config_sink **)value =
        config_sink_parse(bytes_text(r->name), r->spec);
    return 0;
}

static void release(void *value)
{
    config_sink_unref(*(struct config_sink **)value);
}

const struct compile_kind compile_sink_kind = {
    compile_declared, sizeof(void *), release};
const struct compile_kind compile_sink_added_kind = {
    compile_added, sizeof(void *), release};
