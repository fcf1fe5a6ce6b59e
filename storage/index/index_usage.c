/* SPDX-License-Identifier: Apache-2.0 */
/* Names are copied out, so that the caller's work on them holds no lock. */
#include "storage/index/index_usage.h"

#include "base/larger.h"
#include "storage/index/index_winner.h"

/* A channel without a value is not listed, whatever records it has. */
static bool is_listed(struct index_channel *c)
{
    return c->space->values == NULL ||
           (c->winner != NULL &&
            index_winner_role(c, c->winner->place) == INDEX_VALUE);
}

static void copy_name(struct map_node *node, void *context)
{
    if (is_listed(map_entry(node, struct index_channel, node))) {
        buffer_blob(context, node->key);
    }
}

bool index_usage_names(struct index *i,
                       struct map_scan *scan,
                       struct buffer *out)
{
    if (atomic_load(&i->waiting) > 0) {
        return false;
    }
    INDEX_HOLD(i);

    return map_scan_step(
        scan, &i->channels, INDEX_USAGE_STEP_SLOTS, copy_name, out);
}

/* A channel keeps the size of each record only if its window limits bytes. */
static void find_retained(struct index_channel *c, struct usage_channel *u)
{
    if (c->winner != NULL) {
        u->events = 1;
        u->bytes = c->winner->bytes;
        return;
    }
    index_channel_expire(c);
    u->events = c->count - c->expired;
    if (c->width == 2) {
        u->bytes = c->bytes - c->expired_bytes;
        return;
    }
    u->bytes = c->bytes / c->count * u->events +
               c->bytes % c->count * u->events / c->count;
    u->estimated = u->events > 0 && c->expired > 0;
}

struct usage_channel index_usage_channel(struct index *i,
                                         struct bytes channel,
                                         uint64_t after)
{
    INDEX_HOLD(i);
    struct index_channel *c = (void *)map_find(&i->channels, channel);
    struct usage_channel u = {0};

    if (c != NULL && is_listed(c)) {
        find_retained(c, &u);
        u.disk_events = c->count;
        u.disk_bytes = c->bytes;
        u.last_place = c->winner != NULL ? c->winner->place
                                         : index_channel_place(c, c->count - 1);
        u.recent = c->count - index_channel_rank(c, after);
    }
    return u;
}

void index_usage_evict(struct index *i,
                       struct bytes channel,
                       uint64_t place,
                       uint64_t time_ms)
{
    INDEX_HOLD(i);
    struct index_channel *c = index_channel_find(i, channel);

    if (c == NULL || c->space->values != NULL) {
        return;
    }
    c->space->last_trimmed = larger(c->space->last_trimmed, place);
    index_channel_expire(c);
    if (c->expired < c->count && place >= index_channel_place(c, c->expired)) {
        c->space->evicted_ms = larger(c->space->evicted_ms, time_ms);
        i->evicted_count++;
    }
}

uint64_t index_usage_evicted(const struct index *i)
{
    return i->evicted_count;
}

/* The part of a namespace that follows its last expired event, assuming that
 * its events are spread evenly. An exact count would visit every channel. */
static double retained_part(const struct index_space *s)
{
    uint64_t first = larger(s->first_place, s->last_trimmed + 1);
    uint64_t from =
        larger(first, larger(s->expired_before, s->last_expired + 1));

    if (index_channel_keeps_none(s) || from > s->last_place) {
        return 0;
    }
    return (double)(s->last_place - from + 1) /
           (double)(s->last_place - first + 1);
}

struct space_visit {
    usage_visit *visit;
    void *context;
};

static void visit_space(struct map_node *node, void *context)
{
    const struct index_space *s = map_entry(node, struct index_space, node);
    const struct space_visit *v = context;
    struct usage_namespace u = {.name = node->key,
                                .channels = s->channel_count,
                                .events = s->count,
                                .bytes = s->bytes,
                                .evicted_ms = s->evicted_ms};

    if (s->values != NULL) {
        u.channels = s->values->usage.count;
        u.bytes = u.retained_bytes = s->values->usage.bytes;
    } else {
        u.retained_bytes = (uint64_t)(retained_part(s) * (double)s->bytes);
        u.retained_memory = (uint64_t)(retained_part(s) * (double)s->memory);
    }
    if (s->channel_count > 0 || s->evicted_ms > 0) {
        v->visit(&u, v->context);
    }
}

void index_usage_namespaces(struct index *i, usage_visit *visit, void *context)
{
    INDEX_HOLD(i);

    map_each(&i->spaces, visit_space, &(struct space_visit){visit, context});
}

bool index_usage_retains(struct index *i, struct bytes name_space)
{
    INDEX_HOLD(i);
    const struct index_space *s = (void *)map_find(&i->spaces, name_space);

    if (s != NULL && s->values != NULL) {
        return s->values->usage.count > 0;
    }
    return s != NULL && s->channel_count > 0 && !index_channel_keeps_none(s) &&
           s->last_place >= s->expired_before;
}

static void count_retained(struct map_node *node, void *context)
{
    struct index_channel *c = map_entry(node, struct index_channel, node);
    struct usage_channel u = {0};

    (void)context;
    if (is_listed(c) &&
        (c->winner == NULL || c->winner->place >= c->space->expired_before)) {
        find_retained(c, &u);
    }
    c->space->retained += u.events;
}

void index_usage_retained(struct index *i,
                          const struct bytes *names,
                          size_t count,
                          uint64_t *ret)
{
    INDEX_HOLD(i);

    for (size_t n = 0; n < count; n++) {
        index_channel_space(i, names[n])->retained = 0;
    }
    if (count > 0) {
        map_each(&i->channels, count_retained, NULL);
    }
    for (size_t n = 0; n < count; n++) {
        ret[n] = index_channel_space(i, names[n])->retained;
    }
}
