/* SPDX-License-Identifier: Apache-2.0 */
/* All sinks are tended at once, a few times a second; what they send does not
 * wait for that. */
#include "src/node/sink/sink_table.h"
#include "src/node/sink/sink_start.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/container/map.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/why.h"
#include "cluster/shared/registry.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/sink_loop.h"
#include "src/node/delivery/confirm.h"
#include "src/node/sink/sink_record.h"
#include "src/node/sink/sink_work.h"
#include "src/node/sink/sink_yield.h"

#include <stdlib.h>
#include <string.h>

#define TEND_MS 200
#define RENEW_MS 1000
#define CLAIM_MS 600      /* for the claims of others to be heard */
#define UNUSABLE_MS 60000 /* before another try of what could not be begun */

/* The failure in a lease that a failing node has given up. The real one may
 * quote an event, which nobody would cut out after an erasure. */
#define HANDED_ON "the last node that ran the sink could not deliver"

struct sink {
    struct map_node node;
    struct list entry;
    struct sink_record record;
    struct config_sink *config; /* a reference */
    bool defined;               /* still */
    bool names_presence;
    bool holds;
    bool partial;      /* and that was logged */
    uint64_t lease;    /* the version that was seen last, */
    uint64_t lease_ms; /* and since when */
    uint64_t begin_ms; /* not before */

    /* It took the lease with HANDED_ON, and had made so many attempts by then.
     */
    bool inherits_failure;
    uint64_t attempts_before;

    struct sink_yield yield;
    struct sink_work *work;
    struct sink_attempts attempts; /* they outlast the lease */
};

struct sinks {
    struct map by_name;
    struct list all;
    uint64_t tend_ms;
    uint64_t datagrams; /* that metric, when last read */
    uint64_t heard_ms;  /* when it changed last */
};

static struct sink *sink_at(struct list *entry)
{
    return list_entry(entry, struct sink, entry);
}

void sink_table_begin(struct shard *shard)
{
    shard->sinks = alloc_zero(sizeof(*shard->sinks));
    map_init(&shard->sinks->by_name, shard->options.seed);
    list_init(&shard->sinks->all);
}

static void forget(struct sinks *table, struct sink *s)
{
    sink_work_free(s->work);
    sink_attempts_done(&s->attempts);
    map_remove(&table->by_name, &s->node);
    list_remove(&s->entry);
    config_sink_unref(s->config);
    free(s);
}

void sink_table_free(struct shard *shard)
{
    if (shard->sinks != NULL) {
        list_each_safe(entry, &shard->sinks->all)
        {
            forget(shard->sinks, sink_at(entry));
        }
        map_done(&shard->sinks->by_name);
        free(shard->sinks);
    }
}

static bool names_presence(const struct texts *channels)
{
    for (size_t i = 0; i < channels->count; i++) {
        struct channel_name name;

        if (channel_name_parse(bytes_text(channels->items[i]), &name) == 0 &&
            bytes_equal_text(channel_name_view(&name),
                             NAMESPACE_PRESENCE_CHANNEL)) {
            return true;
        }
    }
    return false;
}

static void define(struct sinks *table,
                   const struct sink_record *record,
                   struct config_sink *config)
{
    struct sink *s =
        (void *)map_find(&table->by_name, bytes_text(record->name));

    if (s == NULL) {
        s = map_add(&table->by_name, sizeof(*s), bytes_text(record->name));
        s->record = *record;
        s->yield.random = record->shard->options.node;
        list_push_back(&table->all, &s->entry);
    }
    s->defined = true;
    if (s->config == config) {
        return;
    }
    if (s->work != NULL && s->config->hash != config->hash) {
        sink_work_stop(s->work, true);
    }
    config_sink_unref(s->config);
    s->config = config_sink_ref(config);
    s->names_presence = names_presence(&config->options.channels);
}

static void renew(struct sink *s)
{
    struct shard *shard = s->record.shard;
    struct sink_lease lease = {.node = shard->options.node};

    if (s->work != NULL) {
        sink_work_report(s->work, &lease);
        s->inherits_failure &=
            lease.lag_ms > 0 && s->attempts.added == s->attempts_before;
    }
    if (s->inherits_failure) {
        memcpy(lease.failure, HANDED_ON, sizeof(HANDED_ON));
    }
    sink_record_put_lease(&s->record, &lease);
    s->lease = sink_record_lease(&s->record, &lease);
    s->lease_ms = shard->now.mono_ms;
}

/* Whether the node should keep or claim the lease, as far as its own trouble
 * goes. A node that is alone has nobody to leave it to. */
static bool may_hold(struct sink *s,
                     const struct sink_lease *lease,
                     bool vacant)
{
    const struct shard *shard = s->record.shard;
    struct fitness f = shard_fitness(shard);
    bool is_linked = SHARD_METRIC(shard, cluster_links_open) > 0;
    const struct sink_yield_view view = {
        .now_ms = shard->now.mono_ms,
        .holds = s->holds,
        .vacant = vacant && !s->holds,
        .failing = lease->failure[0] != '\0',
        .unreachable = s->work != NULL && sink_work_unreachable(s->work),
        /* Over silent links, a node sees no renewal of another's lease. */
        .gives_way =
            s->holds ? f.gives_way && shard->isolated
                     : f.gives_way || (f.fault == FITNESS_LINKS && is_linked),
    };
    bool was_leaving = s->yield.leaving;
    bool may = !shard->options.clustered || sink_yield_wants(&s->yield, &view);

    if (s->yield.leaving && !was_leaving) {
        shard_tell(shard,
                   SHARD_SINK_YIELDED,
                   s->record.name,
                   view.gives_way ? fitness_reason(f.fault)
                                  : "this node cannot reach the endpoint");
    }
    return may;
}

/* A node that can get no new values could only overwrite newer ones. It notices
 * a partition later than the end of a lease, so before it takes over, it must
 * have heard a peer well after the holder fell silent. */
static bool has_quorum(const struct sink *s, bool takes_over)
{
    const struct shard *shard = s->record.shard;
    unsigned copies = shard->options.clustered && s->config->error == NULL
                          ? sink_start_copies(shard, &s->config->options)
                          : 1;

    return copies == 1 ||
           (SHARD_METRIC(shard, copies_in_reach) >= copies &&
            (!takes_over || shard->sinks->heard_ms >=
                                s->lease_ms + SINK_TABLE_LEASE_MS - RENEW_MS));
}

/* A holder that has stood still for a whole lease first hears what has become
 * of it meanwhile. One whose lease was removed has another's goodbye to thank.
 * Returns whether the node still wants the lease. */
static bool tend_lease(struct sink *s, bool wanted)
{
    const struct shard *shard = s->record.shard;
    uint64_t now_ms = shard->now.mono_ms;
    struct sink_lease lease;
    uint64_t version = sink_record_lease(&s->record, &lease);
    bool others = lease.node != 0 && lease.node != shard->options.node;
    bool over;

    if (version != s->lease) {
        s->lease = version;
        s->lease_ms = now_ms;
    }
    over =
        shard->options.clustered && now_ms - s->lease_ms >= SINK_TABLE_LEASE_MS;
    wanted &= may_hold(s, &lease, !others || over) && has_quorum(s, others);
    if (s->holds && (others || over)) {
        s->holds = false;
        s->begin_ms = now_ms + RENEW_MS;
    } else if (s->holds &&
               (lease.node == 0 || now_ms - s->lease_ms >= RENEW_MS)) {
        renew(s);
    } else if (!s->holds && wanted && (!others || over) &&
               now_ms >= s->begin_ms) {
        s->holds = true;
        s->inherits_failure = lease.node == 0 && lease.failure[0] != '\0';
        s->attempts_before = s->attempts.added;
        s->begin_ms = now_ms + (shard->options.clustered ? CLAIM_MS : 0);
        renew(s);
    }
    return wanted;
}

/* A sink that fails counts as failing until the next node's first attempt. */
static void hand_back(struct sink *s)
{
    struct sink_lease lease;

    s->holds = false;
    (void)sink_record_lease(&s->record, &lease);
    if (s->defined && s->yield.leaving && lease.failure[0] != '\0') {
        sink_record_put_lease(&s->record,
                              &(struct sink_lease){.failure = HANDED_ON});
    } else {
        sink_record_remove(&s->record, SINK_RECORD_LEASE, "");
    }
}

/* If a sink was removed and added again before the rules followed, the old
 * endpoint must not get the new sink's events. */
static bool is_current(const struct sink *s)
{
    CLEANUP(buffer_wipe)
    struct buffer stored = {.cap = REGISTRY_VALUE_BYTES_MAX};

    (void)sink_record_get(&s->record, SINK_RECORD_DEFINITION, "", &stored);
    return !s->config->added ||
           hash_name(buffer_view(&stored)) == s->config->hash;
}

static void warn_if_partial(struct sink *s)
{
    bool partial = sink_start_is_partial(s->record.shard->options.config,
                                         &s->config->options);

    if (partial && !s->partial) {
        shard_tell(s->record.shard,
                   SHARD_SINK_PARTIAL,
                   s->record.name,
                   "its channels include partitions that source.take of this "
                   "cell does not list, and it does not get their events");
    }
    s->partial = partial;
}

static void begin(struct sink *s)
{
    struct shard *shard = s->record.shard;
    struct why why;

    s->work = sink_work_new(&s->record, s->config, &s->attempts, &why);
    if (s->work != NULL) {
        shard_tell(shard,
                   SHARD_SINK_BEGUN,
                   s->record.name,
                   "this node holds the sink's lease");
        s->partial = false;
        warn_if_partial(s);
        return;
    }
    shard_tell(shard, SHARD_SINK_FAILED, s->record.name, why.text);
    s->begin_ms = shard->now.mono_ms + UNUSABLE_MS;
    hand_back(s);
}

/* The node that ran the sink may have written these just after the removal. */
static void remove_leftovers(const struct sink_record *r)
{
    static const char *const kinds[] = {SINK_RECORD_LEDGER,
                                        SINK_RECORD_DROPPED,
                                        SINK_RECORD_TOTALS,
                                        SINK_RECORD_SENT,
                                        SINK_RECORD_RESET,
                                        SINK_RECORD_LIMIT};

    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        sink_record_remove_all(r, kinds[i]);
    }
}

static void tend(struct sinks *table, struct sink *s)
{
    const struct shard *shard = s->record.shard;
    bool wanted = tend_lease(s, s->defined && !shard->draining);

    if (s->work != NULL) {
        bool removed = !s->defined && !sink_record_placed(&s->record);

        if (!wanted || !s->holds) {
            sink_work_stop(s->work, s->holds && !removed);
        }
        if (sink_work_tend(s->work, !removed)) {
            return;
        }
        sink_work_free(s->work);
        s->work = NULL;
    }
    if (s->holds && !wanted) {
        hand_back(s);
    } else if (s->holds && shard->now.mono_ms >= s->begin_ms && is_current(s)) {
        begin(s);
    }
    if (!s->defined) {
        if (!sink_record_placed(&s->record)) {
            remove_leftovers(&s->record);
        }
        forget(table, s);
    }
}

static void watch_peers(struct shard *shard)
{
    uint64_t datagrams = SHARD_METRIC(shard, cluster_datagrams);

    if (datagrams != shard->sinks->datagrams) {
        shard->sinks->datagrams = datagrams;
        shard->sinks->heard_ms = shard->now.mono_ms;
    }
}

/* A new source or another sink can put a running sink into a loop. */
void sink_table_review(struct shard *shard)
{
    if (shard->sinks == NULL) {
        return;
    }

    /* A sink that has moved must not go on using an engine that is gone. */
    shard->sinks->tend_ms = shard->now.mono_ms;
    list_each(entry, &shard->sinks->all)
    {
        struct sink *s = sink_at(entry);

        if (s->work != NULL &&
            sink_loop_check(shard->options.config, &s->config->options, NULL) !=
                0) {
            sink_work_stop(s->work, false);
        } else if (s->work != NULL) {
            warn_if_partial(s);
        }
    }
}

void sink_table_tick(struct shard *shard)
{
    struct sinks *table = shard->sinks;
    struct config_sink *config;
    struct sink_record record;

    if (table == NULL) {
        return;
    }
    if (list_empty(&table->all) || shard->now.mono_ms >= table->tend_ms) {
        table->tend_ms = shard->now.mono_ms + TEND_MS;
        list_each(entry, &table->all)
        {
            sink_at(entry)->defined = false;
        }
        watch_peers(shard);
        confirm_take_over(shard);
        for (size_t i = 0;
             (config = sink_record_each(shard, &i, &record)) != NULL;) {
            define(table, &record, config);
        }
        list_each_safe(entry, &table->all)
        {
            tend(table, sink_at(entry));
        }
    }
    list_each(entry, &table->all)
    {
        if (sink_at(entry)->work != NULL) {
            sink_work_pump(sink_at(entry)->work);
        }
    }
}

uint64_t sink_table_due_ms(const struct shard *shard)
{
    uint64_t due_ms;

    if (shard->sinks == NULL || list_empty(&shard->sinks->all)) {
        return MOMENT_NEVER;
    }
    due_ms = shard->sinks->tend_ms;
    list_each(entry, &shard->sinks->all)
    {
        if (sink_at(entry)->work != NULL) {
            due_ms = smaller(due_ms, sink_work_due_ms(sink_at(entry)->work));
        }
    }
    return due_ms;
}

bool sink_table_find(const struct shard *shard,
                     const char *name,
                     struct sink_table_view *ret)
{
    struct sink *s =
        shard->sinks != NULL
            ? (void *)map_find(&shard->sinks->by_name, bytes_text(name))
            : NULL;

    if (s != NULL) {
        sink_attempts_erase(&s->attempts, sink_record_erasures(&s->record));
        ret->attempts = &s->attempts;
        ret->hash = s->config->hash;
        ret->sender = s->work != NULL ? sink_work_sender(s->work) : NULL;
    }
    return s != NULL;
}

bool sink_table_names_presence(const struct shard *shard)
{
    if (shard->sinks != NULL) {
        list_each(entry, &shard->sinks->all)
        {
            if (sink_at(entry)->names_presence) {
                return true;
            }
        }
    }
    return false;
}

bool sink_table_idle(const struct shard *shard)
{
    if (shard->sinks != NULL) {
        list_each(entry, &shard->sinks->all)
        {
            if (sink_at(entry)->holds) {
                return false;
            }
        }
    }
    return true;
}

void sink_table_duplicate(struct shard *shard, const struct event *event)
{
    if (shard->sinks == NULL) {
        return;
    }
    list_each(entry, &shard->sinks->all)
    {
        if (sink_at(entry)->work != NULL) {
            sink_work_duplicate(sink_at(entry)->work, event);
        }
    }
}

void sink_table_forgotten(struct shard *shard, const struct vector *ends)
{
    if (shard->sinks == NULL) {
        return;
    }
    list_each(entry, &shard->sinks->all)
    {
        if (sink_at(entry)->work != NULL) {
            sink_work_forgotten(sink_at(entry)->work, ends);
        }
    }
}
