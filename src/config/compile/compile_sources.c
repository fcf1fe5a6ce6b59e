/* SPDX-License-Identifier: Apache-2.0 */
/* The catalog's order decides, so all nodes leave out the same sources. */
#include "src/config/compile/compile_sources.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "src/config/settings/settings_source.h"
#include "src/node/config/apis.h"
#include "src/node/config/config_sink.h"
#include "src/node/config/sink_loop.h"

#include <stdlib.h>
#include <string.h>

static void add_error(struct config_snapshot *s,
                      const struct resource *r,
                      const struct why *why)
{
    struct config_error *e = alloc_raw(sizeof(*e));

    *e = (struct config_error){.resource = resource_new(r), .why = *why};
    s->errors =
        alloc_array_resize(s->errors, s->error_count + 1, sizeof(void *));
    s->errors[s->error_count++] = e;
    s->unusable_count++;
}

/* An added sink never counts as an error, but it does not run in a loop. */
static void find_loops(struct config_snapshot *s, const struct catalog *catalog)
{
    struct why why;

    for (size_t i = 0; i < s->sink_count && !s->sinks[i]->added; i++) {
        const struct sink_options *o = &s->sinks[i]->options;

        if (sink_loop_check(s, o, &why) != 0) {
            add_error(
                s, catalog_find(catalog, RESOURCE_SINK, "", o->name), &why);
        }
    }
}

void compile_sources_list(struct config_snapshot *s,
                          const struct catalog *catalog)
{
    struct settings_source_all all = {0};
    struct why why;

    for (size_t i = 0; i < s->api_count; i++) {
        const struct namespace_table *t = s->apis[i].namespaces;

        for (size_t k = 0; k < t->count; k++) {
            const struct source_rules *source = t->items[k]->source;

            if (source == NULL) {
                continue;
            }
            if (settings_source_add(&all, source, &why) != 0) {
                add_error(
                    s,
                    catalog_namespace(catalog, bytes_text(source->name_space)),
                    &why);
                continue;
            }
            s->sources =
                alloc_array_resize(s->sources, all.count, sizeof(void *));
            s->sources[s->source_count++] = t->items[k];
        }
    }
    find_loops(s, catalog);
}

/* The setting that moves channels; NULL: none does. An origin covers the
 * namespace, the topic, `publish` and the generation. */
static const char *moving_setting(const struct source_rules *now,
                                  const struct source_rules *old)
{
    if (!now->options.publish ||
        now->partitions[0].origin != old->partitions[0].origin) {
        return NULL;
    }
    return now->options.partitions != old->options.partitions ? "partitions"
           : now->options.segments != old->options.segments   ? "segments"
                                                              : NULL;
}

const struct resource *compile_sources_find_moved(
    const struct config_snapshot *next,
    const struct config_snapshot *before,
    const struct catalog *catalog,
    struct why *why)
{
    for (size_t i = 0; i < next->source_count; i++) {
        const struct source_rules *now = next->sources[i]->source;

        for (size_t k = 0; k < before->source_count; k++) {
            const char *setting =
                moving_setting(now, before->sources[k]->source);

            if (setting != NULL) {
                (void)why_set(why,
                              RC_MALFORMED,
                              "source.%s: a change moves channels to other "
                              "partitions and breaks their order; also use a "
                              "new source.topic or raise source.generation, in "
                              "every cluster",
                              setting);
                return catalog_namespace(catalog, bytes_text(now->name_space));
            }
        }
    }
    return NULL;
}

static bool takes(const struct source_rules *s, size_t index, uint64_t origin)
{
    return s != NULL && index < s->count && s->partitions[index].taken &&
           s->partitions[index].origin == origin;
}

const struct resource *compile_sources_find_returned(
    const struct config_snapshot *next,
    const struct config_snapshot *before,
    const struct catalog *catalog,
    const struct vector *read,
    struct why *why)
{
    for (size_t i = 0; i < next->source_count; i++) {
        const struct source_rules *now = next->sources[i]->source;
        struct bytes name = bytes_text(now->name_space);
        const struct namespace_rules *old = apis_namespace(before, name);
        const struct log_window *kept = apis_window(before, name);

        /* An undeclared namespace has no rules, but keeps its values. */
        if (!now->options.latest ||
            (kept != NULL &&
             kept->channel.source == next->sources[i]->window.channel.source)) {
            continue;
        }
        for (size_t p = 0; p < now->count; p++) {
            uint64_t origin = now->partitions[p].origin;

            if (now->partitions[p].taken &&
                event_number(vector_get(read, origin)) > 0 &&
                !takes(old != NULL ? old->source : NULL, p, origin)) {
                (void)why_set(why,
                              RC_MALFORMED,
                              "source: the values that were read with these "
                              "settings ended when the settings changed; to "
                              "read them again, also raise source.generation, "
                              "in every cluster");
                return catalog_namespace(catalog, name);
            }
        }
    }
    return NULL;
}

/* The sink's first namespace whose `keep` changes, and that is not deleted. */
static const struct resource *find_changed_keep(
    const struct config_snapshot *next,
    const struct config_snapshot *before,
    const struct catalog *catalog,
    const struct sink_options *o)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    const struct resource *r = NULL;

    sink_options_patterns(o, patterns);
    for (size_t i = 0; r == NULL && i < o->channels.count; i++) {
        struct bytes name = channel_name_namespace(&patterns[i]);

        if (apis_keeps_values(next, name) != apis_keeps_values(before, name)) {
            r = catalog_namespace(catalog, name);
        }
    }
    return r;
}

/* The namespace in which the sink can no longer wait for confirmations. */
static const struct resource *find_no_wait(const struct config_snapshot *next,
                                           const struct config_snapshot *before,
                                           const struct catalog *catalog,
                                           const struct sink_options *o,
                                           struct why *why)
{
    const struct namespace_rules *rules = sink_loop_cannot_wait(next, o, why);

    if (rules == NULL || sink_loop_cannot_wait(before, o, NULL) != NULL) {
        return NULL;
    }
    (void)why_wrap(why, RC_MALFORMED, "sink %s", o->name);
    return catalog_namespace(catalog, rules->window.name_space);
}

const struct resource *compile_sources_find_mixed(
    const struct config_snapshot *next,
    const struct config_snapshot *before,
    const struct catalog *catalog,
    struct why *why)
{
    for (size_t i = 0; i < next->sink_count; i++) {
        const struct config_sink *s = next->sinks[i];
        const struct resource *r;

        if (!s->added || s->error != NULL) {
            continue;
        }
        r = find_no_wait(next, before, catalog, &s->options, why);
        if (r != NULL) {
            return r;
        }
        if (sink_loop_mixes(next, &s->options) &&
            !sink_loop_mixes(before, &s->options)) {
            r = find_changed_keep(next, before, catalog, &s->options);
        }
        if (r != NULL) {
            (void)why_set(why,
                          RC_MALFORMED,
                          "keep: sink %s cannot mix namespaces that have keep "
                          "= latest with others; first replace it with a sink "
                          "for each kind",
                          s->options.name);
            return r;
        }
    }
    return NULL;
}
