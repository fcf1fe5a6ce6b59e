/* SPDX-License-Identifier: Apache-2.0 */
/* Slots, and the sums over shards. */
#include "src/node/config/namespace_metrics.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "src/node/config/apis.h"
#include "src/node/config/usage_lookup.h"

#include <stdio.h>

#define SLOTS (METRICS_NAMESPACES_MAX + 1)

static void unscoped_name(const struct namespace_rules *rules,
                          char ret[CHANNEL_NAME_SEGMENT_BYTES_MAX + 1])
{
    struct bytes name = channel_name_without_api(rules->window.name_space);

    memcpy(ret, name.data, name.len);
    ret[name.len] = '\0';
}

void namespace_metrics_begin(struct namespace_metrics_slots *slots,
                             const struct config_snapshot *previous,
                             namespace_metrics_stays *stays,
                             const void *catalog)
{
    char name[CHANNEL_NAME_SEGMENT_BYTES_MAX + 1];

    *slots = (struct namespace_metrics_slots){.previous = previous};
    for (size_t i = 0; previous != NULL && i < previous->api_count; i++) {
        const struct namespace_table *t = previous->apis[i].namespaces;

        for (size_t k = 0; k < t->count; k++) {
            uint16_t slot = t->items[k]->metrics_slot;

            if (slot != 0) {
                unscoped_name(t->items[k], name);
                slots->taken[slot] =
                    stays(catalog, api_shown_id(&previous->apis[i].api), name);
            }
        }
    }
}

uint16_t namespace_metrics_take(struct namespace_metrics_slots *slots,
                                struct bytes name)
{
    const struct namespace_rules *old =
        slots->previous != NULL ? apis_namespace(slots->previous, name) : NULL;

    if (old != NULL && old->metrics_slot != 0) {
        return old->metrics_slot;
    }
    for (uint16_t slot = 1; slot < SLOTS; slot++) {
        if (!slots->taken[slot]) {
            slots->taken[slot] = true;
            return slot;
        }
    }
    return 0;
}

/* The gauge stays: subscriptions of the last owner still take theirs off. */
void namespace_metrics_reset(struct metrics_namespace *m, uint64_t owner)
{
#define X(name, kind, help) metrics_set(m, name, 0);
    METRICS_NAMESPACE_COUNTERS_MAP(X)
#undef X
    atomic_store_explicit(&m->owner, owner, memory_order_release);
}

uint16_t namespace_metrics_find(const struct shard_options *options,
                                struct bytes name)
{
    const struct namespace_rules *rules = apis_namespace(options->config, name);

    return rules != NULL ? namespace_metrics_slot(options->metrics, rules) : 0;
}

void namespace_metrics_accepted(const struct shard_options *options,
                                const struct event *event)
{
    uint16_t slot =
        namespace_metrics_find(options, event_namespace(event->channel));

    namespace_metrics_add(options, slot, namespace_events, 1);
    namespace_metrics_add(
        options, slot, namespace_event_bytes, event->content.len);
}

void namespace_metrics_refused(const struct shard_options *options,
                               const struct channel_name *channel)
{
    const struct namespace_rules *rules =
        apis_namespace(options->config, channel_name_namespace(channel));

    if (rules != NULL) {
        uint16_t slot = namespace_metrics_slot(options->metrics, rules);

        namespace_metrics_add(options, slot, namespace_publishes_refused, 1);
    }
}

struct series {
    const struct namespace_rules *rules; /* NULL: slot 0, or a free one */
    char labels[CHANNEL_NAME_NAMESPACE_BYTES_MAX + 32];
#define X(name, kind, help) uint64_t name;
    METRICS_NAMESPACE_MAP(X)
#undef X
};

struct scrape {
    const struct config_snapshot *config;
    uint64_t unlabeled;
    struct series slots[SLOTS];
};

static void label(struct scrape *all,
                  const struct api *api,
                  const struct namespace_rules *rules)
{
    struct series *s = &all->slots[rules->metrics_slot];
    char name[CHANNEL_NAME_SEGMENT_BYTES_MAX + 1];

    if (rules->metrics_slot == 0) {
        all->unlabeled++;
        return;
    }
    unscoped_name(rules, name);
    s->rules = rules;
    s->namespace_log_bytes_max = rules->log_bytes_max;
    s->namespace_channels_max = rules->channels_max;
    (void)snprintf(s->labels,
                   sizeof(s->labels),
                   "api=\"%s\",namespace=\"%s\"",
                   api_shown_id(api),
                   name);
}

static void add_shard(struct scrape *all, const struct metrics *metrics)
{
    for (size_t i = 0; i < SLOTS; i++) {
        const struct metrics_namespace *m = &metrics->namespaces[i];
        struct series *s = &all->slots[i];

        if (i == 0 || (s->rules != NULL && m->owner == s->rules->name)) {
#define X(name, kind, help) s->name += m->name;
            METRICS_NAMESPACE_COUNTERS_MAP(X)
#undef X
            s->namespace_subscriptions_open += m->namespace_subscriptions_open;
        }
    }
}

/* Slot 0 also gets what deleted namespaces have left in the log. */
static void add_usage(const struct usage_namespace *usage, void *context)
{
    struct scrape *all = context;
    const struct namespace_rules *rules =
        apis_namespace(all->config, usage->name);
    struct series *s = &all->slots[rules != NULL ? rules->metrics_slot : 0];

    s->namespace_channels += usage->channels;
    s->namespace_log_events += usage->events;
    s->namespace_log_bytes += usage->bytes;
}

static void print_family(const struct scrape *all,
                         enum metrics_told told,
                         size_t offset,
                         struct buffer *out)
{
    bool is_limit = told == METRICS_TOLD_namespace_log_bytes_max ||
                    told == METRICS_TOLD_namespace_channels_max;

    metrics_family(out, told);
    for (size_t i = 0; i < SLOTS; i++) {
        const struct series *s = &all->slots[i];
        uint64_t value;

        memcpy(&value, (const char *)s + offset, sizeof(value));
        if (s->labels[0] != '\0' && (value > 0 || !is_limit)) {
            metrics_labeled(out, told, s->labels, value);
        }
    }
}

void namespace_metrics_print(const struct shard_options *options,
                             struct buffer *out)
{
    const struct shard_lookup *log = &options->lookup;
    AUTO_FREE struct scrape *all = alloc_zero(sizeof(*all));

    all->config = options->config;
    (void)snprintf(all->slots[0].labels,
                   sizeof(all->slots[0].labels),
                   "api=\"(other)\",namespace=\"(other)\"");
    for (size_t i = 0; i < all->config->api_count; i++) {
        const struct shard_rules *api = apis_at(all->config, i);

        for (size_t k = 0; k < api->namespaces->count; k++) {
            label(all, &api->api, api->namespaces->items[k]);
        }
    }
    for (size_t i = 0; i < options->all_metrics_count; i++) {
        add_shard(all, options->all_metrics[i]);
    }
    log->usage->namespaces(log->context, add_usage, all);
#define X(name, kind, help) \
    print_family(all, METRICS_TOLD_##name, offsetof(struct series, name), out);
    METRICS_NAMESPACE_MAP(X)
#undef X
    metrics_family(out, METRICS_TOLD_namespaces_unlabeled);
    metrics_sample(
        out, METRICS_TOLD_namespaces_unlabeled, NULL, NULL, all->unlabeled);
}
