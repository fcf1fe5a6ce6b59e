/* SPDX-License-Identifier: Apache-2.0 */
/* A breadth-first search that visits each sink once. */
#include "src/node/config/sink_loop.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "src/node/config/apis.h"
#include "src/node/config/config_sink.h"
#include "src/node/config/source_rules.h"

#include <stdlib.h>
#include <string.h>

/* A sink with an engine, and the sources of its channels. */
struct loop_sink {
    const struct sink_options *options;
    const struct source_rules *sources[SUBSCRIPTION_PATTERNS_MAX];
    size_t source_count;
};

/* False: it cannot be part of a loop. */
static bool describe(const struct config_snapshot *config,
                     const struct sink_options *o,
                     struct loop_sink *ret)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];

    if (o->backend.engine == NULL) {
        return false;
    }
    *ret = (struct loop_sink){.options = o};
    sink_options_patterns(o, patterns);
    for (size_t i = 0; i < o->channels.count; i++) {
        const struct namespace_rules *rules =
            apis_namespace(config, channel_name_namespace(&patterns[i]));

        if (rules != NULL && rules->source != NULL) {
            ret->sources[ret->source_count++] = rules->source;
        }
    }
    return ret->source_count > 0;
}

/* The source through which `reader` gets what `writer` writes, or NULL. */
static const struct source_rules *link_of(const struct loop_sink *writer,
                                          const struct loop_sink *reader)
{
    const struct backend_options *to = &writer->options->backend;

    for (size_t i = 0; i < reader->source_count; i++) {
        const struct source_options *from = &reader->sources[i]->options;

        if (strcmp(from->topic, to->topic) == 0 &&
            strcmp(from->engine, to->engine) == 0) {
            return reader->sources[i];
        }
    }
    return NULL;
}

/* The sinks that the first one feeds move to the front as they are found. */
static int search(struct loop_sink *all, size_t count, struct why *why)
{
    for (size_t i = 0, found = 1; i < found; i++) {
        const struct source_rules *back = link_of(&all[i], &all[0]);

        if (back != NULL) {
            return why_set(why,
                           RC_MALFORMED,
                           "the sink's events would return to it through%s "
                           "topic %s, the source of namespace %s",
                           i > 0 ? " another sink and" : "",
                           back->options.topic,
                           back->name_space);
        }
        for (size_t k = found; k < count; k++) {
            if (link_of(&all[i], &all[k]) != NULL) {
                struct loop_sink fed = all[k];

                all[k] = all[found];
                all[found++] = fed;
            }
        }
    }
    return 0;
}

static size_t count_latest(const struct config_snapshot *config,
                           const struct sink_options *sink)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];

    sink_options_patterns(sink, patterns);
    return apis_count_latest(config, patterns, sink->channels.count);
}

bool sink_loop_keeps_values(const struct config_snapshot *config,
                            const struct sink_options *sink)
{
    return count_latest(config, sink) == sink->channels.count;
}

bool sink_loop_mixes(const struct config_snapshot *config,
                     const struct sink_options *sink)
{
    return count_latest(config, sink) % sink->channels.count != 0;
}

/* `source_age_ms` is the shorter of age_max and log.age_max. */
static const char *wait_fault(const struct namespace_rules *rules,
                              uint64_t delay_ms)
{
    if (rules->window.channel.latest) {
        return "has keep = latest, and a sink of values must send every change";
    }
    if (!rules->history) {
        return "has no history, so its events are not retained while they wait";
    }
    return rules->source_age_ms > 0 && rules->source_age_ms <= delay_ms
               ? "would expire events while they wait; its age_max and "
                 "log.age_max must be longer than the delay"
               : NULL;
}

const struct namespace_rules *sink_loop_cannot_wait(
    const struct config_snapshot *config,
    const struct sink_options *sink,
    struct why *why)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    uint64_t delay_ms = sink->unconfirmed_after_ms;

    sink_options_patterns(sink, patterns);
    for (size_t i = 0; delay_ms > 0 && i < sink->channels.count; i++) {
        const struct namespace_rules *rules =
            apis_namespace(config, channel_name_namespace(&patterns[i]));
        const char *fault = rules != NULL ? wait_fault(rules, delay_ms) : NULL;

        if (fault != NULL) {
            (void)why_set(why,
                          RC_MALFORMED,
                          "unconfirmed_after: the namespace of %.60s %s",
                          sink->channels.items[i],
                          fault);
            return rules;
        }
    }
    return NULL;
}

int sink_loop_check(const struct config_snapshot *config,
                    const struct sink_options *sink,
                    struct why *why)
{
    AUTO_FREE struct loop_sink *all = NULL;
    struct loop_sink first;
    size_t count = 0;

    if (sink_loop_cannot_wait(config, sink, why) != NULL) {
        return RC_MALFORMED;
    }
    if (sink_loop_mixes(config, sink)) {
        return why_set(why,
                       RC_MALFORMED,
                       "channels: a sink cannot mix namespaces that have keep "
                       "= latest with others; define a sink for each kind");
    }
    if (!describe(config, sink, &first)) {
        return 0;
    }
    all = alloc_array(config->sink_count + 1, sizeof(*all));
    all[count++] = first;
    for (size_t i = 0; i < config->sink_count; i++) {
        const struct config_sink *other = config->sinks[i];

        if (other->error == NULL &&
            strcmp(other->options.name, sink->name) != 0) {
            count += describe(config, &other->options, &all[count]);
        }
    }
    return search(all, count, why);
}
