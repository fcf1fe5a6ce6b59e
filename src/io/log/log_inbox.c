/* SPDX-License-Identifier: Apache-2.0 */
/* One lock, held for no longer than lists are joined. */
#include "src/io/log/log_inbox.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/io/os/clock.h"

#include <stdlib.h>
#include <time.h>

#define GATHER_MS 5
#define HOLD_MS_MAX 25

/* Of the catalog's keys in the registry. */
#define CATALOG_KEYS "="

void log_inbox_init(struct log_inbox *in)
{
    pthread_condattr_t attributes;

    memset(in, 0, sizeof(*in));
    log_inbox_begin(&in->work);
    check(pthread_mutex_init(&in->mutex, NULL) == 0);
    check(pthread_condattr_init(&attributes) == 0);
    check(pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC) == 0);
    check(pthread_cond_init(&in->wake, &attributes) == 0);
    check(pthread_cond_init(&in->configured, &attributes) == 0);
    pthread_condattr_destroy(&attributes);
}

void log_inbox_done(struct log_inbox *in)
{
    log_inbox_drop(&in->work);
    free(in->eager);
    pthread_mutex_destroy(&in->mutex);
    pthread_cond_destroy(&in->wake);
    pthread_cond_destroy(&in->configured);
}

void log_inbox_join(struct log_inbox *in, struct registry *registry)
{
    in->registry = registry;
    in->edition = registry != NULL ? registry_edition(registry) : 0;
    in->removals_from = 1;
}

void log_inbox_begin(struct log_work *work)
{
    *work = (struct log_work){.nodes = NULL};
    list_init(&work->publishes);
    list_init(&work->batches);
    list_init(&work->mends);
}

void log_inbox_drop(struct log_work *work)
{
    check(list_empty(&work->publishes));
    batch_unref_all(&work->batches);
    while (!list_empty(&work->mends)) {
        free(list_entry(list_pop_front(&work->mends), struct log_mend, node));
    }
    free(work->nodes);
    free(work->stale);
    config_snapshot_unref(work->config);
}

static void unlock_and_wake(struct log_inbox *in)
{
    pthread_mutex_unlock(&in->mutex);
    pthread_cond_signal(&in->wake);
}

void log_inbox_publish(struct log_inbox *in, struct list *publishes)
{
    size_t event_count = 0;
    bool urgent = false;
    bool wake;

    if (list_empty(publishes)) {
        return;
    }
    list_each(node, publishes)
    {
        const struct publish *p = list_entry(node, struct publish, node);

        event_count += p->count;
        urgent |= p->copies == 1;
    }
    pthread_mutex_lock(&in->mutex);
    in->event_count += event_count;
    in->urgent |= urgent;
    list_splice_back(&in->work.publishes, publishes);
    wake = in->urgent || in->event_count >= in->wake_count;
    pthread_mutex_unlock(&in->mutex);
    if (wake) {
        pthread_cond_signal(&in->wake);
    }
}

void log_inbox_store(struct log_inbox *in, struct batch *batch)
{
    pthread_mutex_lock(&in->mutex);
    if (event_origin_copies(batch->origin) == 2 && batch->event_count > 0) {
        (void)vector_raise(&in->received,
                           batch->origin,
                           batch->events[batch->event_count - 1]->sequence);
    }
    in->urgent |= event_origin_copies(batch->origin) == 1;
    list_push_back(&in->work.batches, &batch->node);
    unlock_and_wake(in);
}

void log_inbox_mend(struct log_inbox *in, struct log_mend *mend)
{
    atomic_fetch_add(&in->mending, 1);
    pthread_mutex_lock(&in->mutex);
    list_push_back(&in->work.mends, &mend->node);
    unlock_and_wake(in);
}

void log_inbox_prune(struct log_inbox *in, uint64_t *nodes, size_t count)
{
    pthread_mutex_lock(&in->mutex);
    free(in->work.nodes);
    in->work.nodes = nodes;
    in->work.node_count = count;
    unlock_and_wake(in);
}

void log_inbox_stale(struct log_inbox *in, const uint64_t *places, size_t count)
{
    size_t bytes = count * sizeof(*places);

    pthread_mutex_lock(&in->mutex);
    in->work.stale = memcpy(alloc_resize(in->work.stale, bytes), places, bytes);
    in->work.stale_count = count;
    unlock_and_wake(in);
}

void log_inbox_config(struct log_inbox *in,
                      struct config_snapshot *config,
                      uint64_t edition)
{
    struct config_snapshot *unseen;

    pthread_mutex_lock(&in->mutex);
    in->work.edition = edition;
    if (config == NULL) {
        pthread_mutex_unlock(&in->mutex);
        return;
    }
    unseen = in->work.config;
    in->work.config = config_snapshot_ref(config);
    in->configuring = true;
    unlock_and_wake(in);
    config_snapshot_unref(unseen);
}

static void wait_until(struct log_inbox *in,
                       pthread_cond_t *condition,
                       uint64_t until_ms)
{
    const struct timespec until = {(time_t)(until_ms / 1000),
                                   (long)(until_ms % 1000) * 1000000};

    pthread_cond_timedwait(condition, &in->mutex, &until);
}

void log_inbox_await_config(struct log_inbox *in, uint64_t until_ms)
{
    pthread_mutex_lock(&in->mutex);
    while (in->configuring && clock_now().mono_ms < until_ms) {
        wait_until(in, &in->configured, until_ms);
    }
    pthread_mutex_unlock(&in->mutex);
}

void log_inbox_configured(struct log_inbox *in)
{
    pthread_mutex_lock(&in->mutex);
    in->configuring = in->work.config != NULL;
    pthread_mutex_unlock(&in->mutex);
    pthread_cond_broadcast(&in->configured);
}

bool log_inbox_is_behind(struct log_inbox *in)
{
    uint64_t edition = in->edition;

    return in->registry != NULL &&
           registry_changed(in->registry, CATALOG_KEYS, &edition);
}

void log_inbox_cluster(struct log_inbox *in, const struct log_cluster *cluster)
{
    pthread_mutex_lock(&in->mutex);
    in->cluster = *cluster;
    in->work.cluster_changed = true;
    unlock_and_wake(in);
}

void log_inbox_order(struct log_inbox *in, const struct order_state *order)
{
    bool wake;

    pthread_mutex_lock(&in->mutex);
    order_state_copy(&in->work.order, order);
    in->work.order_changed = true;
    wake = in->awaits_order;
    pthread_mutex_unlock(&in->mutex);
    if (wake) {
        pthread_cond_signal(&in->wake);
    }
}

struct order_request log_inbox_request(struct log_inbox *in,
                                       struct order_eager **ret_eager)
{
    struct order_request request;

    pthread_mutex_lock(&in->mutex);
    request = in->request;
    *ret_eager = in->eager;
    in->eager = NULL;
    pthread_mutex_unlock(&in->mutex);
    return request;
}

uint64_t log_inbox_received(struct log_inbox *in, uint64_t origin)
{
    uint64_t sequence;

    pthread_mutex_lock(&in->mutex);
    sequence = vector_get(&in->received, origin);
    pthread_mutex_unlock(&in->mutex);
    return sequence;
}

void log_inbox_offer(struct log_inbox *in, struct order_eager *eager)
{
    pthread_mutex_lock(&in->mutex);
    check(in->eager == NULL);
    in->eager = eager;
    in->request.writing = eager->sequence;
    pthread_mutex_unlock(&in->mutex);
}

void log_inbox_ask(struct log_inbox *in, const struct commit *commit)
{
    pthread_mutex_lock(&in->mutex);
    in->request = commit_request(commit);
    in->awaits_order = commit_awaits_order(commit);
    free(in->eager);
    in->eager = NULL;
    if (list_empty(&in->work.batches) && !commit_holds_back(commit)) {
        in->received.count = 0;
    }
    pthread_mutex_unlock(&in->mutex);
}

void log_inbox_flush(struct log_inbox *in, struct mailbox *shown)
{
    pthread_mutex_lock(&in->mutex);
    in->work.shown = shown;
    unlock_and_wake(in);
}

void log_inbox_stop(struct log_inbox *in)
{
    pthread_mutex_lock(&in->mutex);
    in->stopping = true;
    unlock_and_wake(in);
}

/* One slow write alone says little about the peers' disks. */
void log_inbox_written(struct log_inbox *in, uint64_t began_ms)
{
    uint64_t now_ms = clock_now().mono_ms;
    uint64_t usual_ms = smaller(in->write_ms, now_ms - began_ms);

    in->write_ms = now_ms - began_ms;
    in->hold_until_ms = now_ms + smaller(usual_ms * 3 / 4, HOLD_MS_MAX);
    in->gather_until_ms = larger(in->gather_until_ms, in->hold_until_ms);
}

/* Whether what has come is left to gather. */
static bool gathers(const struct log_inbox *in,
                    size_t under_way,
                    uint64_t until_ms)
{
    return !in->stopping && in->cluster.reach > 1 && !in->urgent &&
           in->event_count < under_way && clock_now().mono_ms < until_ms;
}

uint64_t log_inbox_due_ms(const struct log_inbox *in, size_t under_way)
{
    const struct log_work *w = &in->work;
    uint64_t until_ms =
        list_empty(&w->batches) ? in->gather_until_ms : in->hold_until_ms;

    if (!list_empty(&w->mends) || w->config != NULL || w->nodes != NULL ||
        w->stale != NULL || w->cluster_changed || w->shown != NULL ||
        (w->order_changed && in->awaits_order) || in->stopping) {
        return 0;
    }
    if (gathers(in, under_way, until_ms)) {
        return until_ms;
    }
    return list_empty(&w->publishes) && list_empty(&w->batches) ? MOMENT_NEVER
                                                                : 0;
}

static void wait_idle(struct log_inbox *in, size_t under_way, uint64_t until_ms)
{
    uint64_t due_ms = log_inbox_due_ms(in, under_way);

    if (due_ms > 0) {
        in->wake_count = due_ms == MOMENT_NEVER ? 0 : under_way;
        until_ms =
            smaller(until_ms, clock_now().mono_ms + LOG_INBOX_WAIT_MS_MAX);
        wait_until(in, &in->wake, smaller(until_ms, due_ms));
    }
}

static void take_cluster(struct log_inbox *in,
                         struct log_work *ret,
                         struct log_cluster *ret_cluster)
{
    struct log_work *w = &in->work;

    ret->cluster_changed = w->cluster_changed;
    if (w->cluster_changed) {
        *ret_cluster = in->cluster;
        w->cluster_changed = false;
    }
    ret->order_changed = w->order_changed;
    if (w->order_changed) {
        order_state_copy(&ret->order, &w->order);
        w->order_changed = false;
    }
}

bool log_inbox_take(struct log_inbox *in,
                    size_t under_way,
                    uint64_t until_ms,
                    struct log_work *ret,
                    struct log_cluster *ret_cluster)
{
    struct log_work *w = &in->work;
    bool goes_on;

    pthread_mutex_lock(&in->mutex);
    if (until_ms > 0) {
        wait_idle(in, under_way, until_ms);
    }
    if (!list_empty(&w->batches) &&
        !gathers(in, under_way, in->hold_until_ms)) {
        list_splice_back(&ret->batches, &w->batches);
    }
    if (!list_empty(&w->publishes) &&
        !gathers(in, under_way, in->gather_until_ms)) {
        list_splice_back(&ret->publishes, &w->publishes);
        in->event_count = 0;
        in->hold_until_ms = 0;
        in->gather_until_ms = clock_now().mono_ms + GATHER_MS;
    }
    in->urgent = false;
    ret->edition = w->edition;
    list_splice_back(&ret->mends, &w->mends);
    if (w->config != NULL) {
        ret->config = w->config;
        w->config = NULL;
    }
    if (w->nodes != NULL) {
        ret->nodes = w->nodes;
        ret->node_count = w->node_count;
        w->nodes = NULL;
    }
    ret->stale = w->stale;
    ret->stale_count = w->stale_count;
    w->stale = NULL;
    ret->shown = w->shown;
    w->shown = NULL;
    take_cluster(in, ret, ret_cluster);
    goes_on = !in->stopping;
    pthread_mutex_unlock(&in->mutex);
    return goes_on;
}
