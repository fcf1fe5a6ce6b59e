/* SPDX-License-Identifier: Apache-2.0 */
/* A sorted array: the compiler rebuilds it by copying pointers, and a lookup
 * needs no hash. */
#include "src/node/config/namespace.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "proto/appsync/channel_name.h"

#include <stdlib.h>
#include <string.h>

#define DAY_S 86400
#define QUOTA_MIN 1024 /* a smaller one could overflow the limiter */

void namespace_table_done(struct namespace_table *t)
{
    free(t->items);
    texts_done(&t->origins);
    *t = (struct namespace_table){0};
}

static void gather(struct namespace_table *t,
                   const struct namespace_rules *rules)
{
    t->presence |= rules->presence;
    t->has_quota |= rules->log_bytes_max > 0 || rules->channels_max > 0;
    t->has_code |= rules->handler != NULL && rules->handler->code != NULL;
    t->copies = (unsigned)larger(t->copies, namespace_copies(rules));
    t->modes |= rules->publish_modes | rules->subscribe_modes;
    for (size_t i = 0; i < rules->origins.count; i++) {
        struct bytes origin = bytes_text(rules->origins.items[i]);

        if (!texts_has(&t->origins, origin)) {
            texts_add(&t->origins, origin);
        }
    }
}

void namespace_table_add(struct namespace_table *t,
                         const struct namespace_rules *rules)
{
    size_t at = t->count++;

    if ((at & (at - 1)) == 0) { /* 0, or a power of two */
        t->items = alloc_array_resize(t->items, 2 * at + 1, sizeof(void *));
    }
    for (; at > 0 && bytes_compare(t->items[at - 1]->window.name_space,
                                   rules->window.name_space) > 0;
         at--) {
        t->items[at] = t->items[at - 1];
    }
    t->items[at] = rules;
    gather(t, rules);
}

void namespace_table_add_all(struct namespace_table *t,
                             const struct namespace_rules *rules)
{
    t->any = true;
    t->others = *rules;
    t->others.handler = NULL;
    t->others.source = NULL;
    t->others.keep = NAMESPACE_KEEP_ALL; /* the log has no window for them */
    t->others.window.channel.latest = false;
    t->others.window.channel.source = 0;
    t->others.name = 0;
    t->others.metrics_slot = 0;
}

unsigned namespace_copies(const struct namespace_rules *rules)
{
    return rules->durability == NAMESPACE_QUORUM && rules->copies > 1
               ? rules->copies
               : 1;
}

const struct namespace_rules *namespace_table_find(
    const struct namespace_table *t, struct bytes name)
{
    for (size_t low = 0, high = t->count; low < high;) {
        size_t middle = (low + high) / 2;
        int order = bytes_compare(name, t->items[middle]->window.name_space);

        if (order == 0) {
            return t->items[middle];
        }
        low = order > 0 ? middle + 1 : low;
        high = order > 0 ? high : middle;
    }
    return t->any && name.len > 0 && !bytes_equal_text(name, NAMESPACE_SYSTEM)
               ? &t->others
               : NULL;
}

/* A user can spend a quota at once, and another on each day for which the
 * events stay. Values have a bounded part of the log, and superseded ones leave
 * first. The other APIs come from AWS's requests, and AWS has no such quota. */
static uint64_t default_quota(const struct namespace_rules *rules,
                              uint64_t history_bytes)
{
    uint64_t quota =
        history_bytes * DAY_S / (DAY_S + rules->source_age_ms / 1000);

    if (history_bytes == 0 || rules->keep == NAMESPACE_KEEP_LATEST ||
        channel_name_api(rules->window.name_space).len > 0) {
        return 0;
    }
    return larger(quota, QUOTA_MIN);
}

/* The catalog omits zeros, so 0 means that a limit is not set. Events without
 * history leave a full log first, so they need no quota. A shorter period must
 * not make the burst of bytes smaller. */
void namespace_inherit_limit(struct namespace_rules *rules,
                             const struct namespace_user_limit *all)
{
    struct namespace_user_limit *own = &rules->user_limit;

    rules->inherits_limit =
        (own->events | own->bytes | own->bytes_per_day) == 0;
    if ((own->events | own->bytes) == 0) {
        own->events = all->events;
        own->period_ms = all->period_ms;
    }
    if (own->bytes == 0 && all->bytes > 0) {
        own->bytes = all->bytes * larger(own->period_ms, all->period_ms) /
                     all->period_ms;
    }
    if (own->bytes_per_day == 0 && rules->history) {
        uint64_t quota = default_quota(rules, all->history_bytes);

        own->bytes_per_day = all->bytes_per_day > 0 || quota == 0
                                 ? all->bytes_per_day
                                 : all->history_bytes;
        rules->crowded_quota = smaller(own->bytes_per_day, quota);
    }
    if (own->bytes_per_day == NAMESPACE_QUOTA_MAX) {
        own->bytes_per_day = 0;
    }
}
