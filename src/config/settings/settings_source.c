/* SPDX-License-Identifier: Apache-2.0 */
/* The catalog omits defaults, so a default never counts as set. */
#include "src/config/settings/settings_source.h"

#include <string.h>

#define RETENTION_MS (UINT64_C(24) * 3600 * 1000) /* the default */

bool settings_source_is_set(const struct source_options *o)
{
    return o->engine != NULL || o->topic != NULL || o->channel != NULL ||
           texts_given(&o->columns) || o->publish || o->partitions != 0 ||
           o->segments != SETTINGS_SOURCE_SEGMENTS || texts_given(&o->take) ||
           o->begin != SOURCE_BEGIN_WINDOW || o->generation != 0 ||
           o->on_divergence != SOURCE_DIVERGENCE_CONTINUE ||
           o->retention_ms != RETENTION_MS;
}

/* NULL: the settings go together. */
static const char *source_fault(const struct source_options *o)
{
    if (o->engine == NULL) {
        return "source.engine: required; name an engine of the node's "
               "configuration file";
    }
    if (o->topic == NULL) {
        return "source.topic: required; name the topic or stream to read";
    }
    if (o->publish && o->partitions == 0) {
        return "source.publish: needs source.partitions, so that every cluster "
               "gives a channel the same partition";
    }
    if (o->publish && o->channel != NULL) {
        return "source.channel: not allowed with source.publish, because a "
               "published record carries its channel";
    }
    if (!o->publish && texts_given(&o->take)) {
        return "source.take: needs source.publish = true, because otherwise "
               "any partition may hold events of any channel";
    }
    if (!o->publish && o->segments != SETTINGS_SOURCE_SEGMENTS) {
        return "source.segments: needs source.publish = true, because "
               "otherwise the producers choose the partitions";
    }
    if (texts_given(&o->take) && o->take.count == 0) {
        return "source.take: the list is empty; omit it to read all partitions";
    }
    return NULL;
}

/* NULL: the namespace can have a source. */
static const char *namespace_fault(const struct namespace_rules *rules)
{
    if (bytes_equal_text(rules->window.name_space, NAMESPACE_SYSTEM)) {
        return "source: not allowed in the namespace \"" NAMESPACE_SYSTEM
               "\", which holds the node's own events";
    }
    if (rules->durability != NAMESPACE_QUORUM) {
        return "durability: not allowed with a source, because the engine "
               "decides when a record is safe";
    }
    if (rules->copies > 1) {
        return "copies: not allowed with a source, because the engine holds "
               "the copies";
    }
    return NULL;
}

int settings_source_compile(const struct settings_namespace *n,
                            struct source_rules **ret,
                            struct why *why)
{
    const char *fault = namespace_fault(&n->rules);
    struct source_options options = n->source;

    options.latest = n->rules.keep == NAMESPACE_KEEP_LATEST;
    fault = fault != NULL ? fault : source_fault(&n->source);
    return fault != NULL ? why_set(why, RC_MALFORMED, "%s", fault)
                         : source_rules_new(
                               n->rules.window.name_space, &options, ret, why);
}

/* A source that asks the engine has at least one. */
static size_t taken_count(const struct source_rules *s)
{
    size_t count = 0;

    for (size_t i = 0; i < s->options.partitions; i++) {
        count += s->partitions[i].taken;
    }
    return count > 0 ? count : 1;
}

static bool both_publish_to_one_topic(const struct source_options *a,
                                      const struct source_options *b)
{
    return a->publish && b->publish && strcmp(a->engine, b->engine) == 0 &&
           strcmp(a->topic, b->topic) == 0;
}

int settings_source_add(struct settings_source_all *all,
                        const struct source_rules *s,
                        struct why *why)
{
    size_t taken = all->taken + taken_count(s);

    for (size_t i = 0; i < all->count; i++) {
        if (both_publish_to_one_topic(&all->items[i]->options, &s->options)) {
            return why_set(why,
                           RC_MALFORMED,
                           "source.topic: the namespaces \"%s\" and \"%s\" "
                           "both publish to '%.200s'; give each its own topic",
                           all->items[i]->name_space,
                           s->name_space,
                           s->options.topic);
        }
    }
    if (taken > SOURCE_RULES_TAKEN_MAX) {
        return why_set(why,
                       RC_MALFORMED,
                       "source.%s: the sources of this cluster would read %zu "
                       "partitions, and the limit is %d; use fewer, or divide "
                       "them among clusters with source.take",
                       s->options.take.count > 0 ? "take" : "partitions",
                       taken,
                       SOURCE_RULES_TAKEN_MAX);
    }
    all->items[all->count++] = s;
    all->taken = taken;
    return 0;
}
