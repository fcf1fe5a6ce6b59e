/* SPDX-License-Identifier: Apache-2.0 */
/* Sending everybody away. */
#include "src/node/shard/drain.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/splitmix.h"
#include "proto/http/http_request.h"
#include "src/node/client/shard_state.h"
#include "src/node/presence/connection_record.h"
#include "src/node/shard/walk.h"

#include <stdlib.h>

#define ISOLATION_OVER_MS 5000

struct drain {
    uint64_t *ids; /* of the clients that are to leave, in that order */
    size_t count;
    size_t next;
    uint64_t begin_ms;
    uint64_t over_ms;
    uint64_t batches;        /* must be walked before the first client leaves */
    bool disconnects;        /* the clients without `failover` */
    enum connection_end end; /* what those are told */
};

/* Fisher and Yates. */
static void shuffle(struct drain *drain, uint64_t random)
{
    for (size_t i = drain->count; i > 1; i--) {
        size_t other = (size_t)splitmix_below(&random, i);
        uint64_t id = drain->ids[i - 1];

        drain->ids[i - 1] = drain->ids[other];
        drain->ids[other] = id;
    }
}

static void leave(struct client *c, struct moment now)
{
    if (c->state != CLIENT_CLOSING) {
        c->protocol->leave(c, now);
    }
}

static void plan(struct shard *shard, struct moment now, uint64_t over_ms)
{
    struct drain *drain = alloc_zero(sizeof(*drain));
    uint64_t most_ms;

    drain_free(shard->drain);
    shard->drain = drain;
    drain->ids = alloc_array_zero(client_table_count(&shard->clients) + 1,
                                  sizeof(drain->ids[0]));
    for (uint32_t i = 0; i < shard->clients.slot_count; i++) {
        struct client *c = shard->clients.slots[i];

        if (c == NULL) {
            continue;
        }
        if (client_subscribes(c)) {
            drain->ids[drain->count++] = c->id;
        } else if (shard->draining) {
            leave(c, now);
        }
    }
    shuffle(drain, shard->options.random_seed);
    most_ms = drain->count * DRAIN_CLIENT_MS;
    drain->begin_ms = now.mono_ms;
    drain->over_ms = over_ms < most_ms ? over_ms : most_ms;
    drain->batches = walk_batches_added(shard->walk);
}

void drain_begin(struct shard *shard, struct moment now, uint64_t over_ms)
{
    check(!shard->draining);
    shard->draining = true;
    plan(shard, now, over_ms);
}

/* A read needs no write of the log. It may need the main thread, which a hung
 * disk holds only while it writes a file. */
static bool may_hang(const struct client *c)
{
    return c->request == NULL ||
           http_request_method(c->request) != HTTP_REQUEST_GET ||
           SHARD_METRIC(c->shard, file_since_ms) > 0;
}

/* A response that waits for a hung disk may never come, and leave() would wait
 * for it. A lost connection tells the publisher that the outcome is unknown. */
static void abort_waiting(struct shard *shard)
{
    for (uint32_t i = 0; i < shard->clients.slot_count; i++) {
        struct client *c = shard->clients.slots[i];

        if (c != NULL && ((c->state == CLIENT_HTTP_WAITING && may_hang(c)) ||
                          (c->publishes_in_flight > 0 && !c->failover))) {
            connection_record_end(c, CONNECTION_END_UNFIT, 1006);
            client_abort(c);
        }
    }
}

static void plan_notices(struct shard *shard,
                         struct moment now,
                         bool disconnects)
{
    enum fitness_fault fault = shard_fitness(shard).fault;

    plan(shard, now, ISOLATION_OVER_MS);
    shard->drain->disconnects = disconnects;
    shard->drain->end = fault == FITNESS_LINKS    ? CONNECTION_END_ISOLATED
                        : fault == FITNESS_BEHIND ? CONNECTION_END_BEHIND
                                                  : CONNECTION_END_UNFIT;
}

/* The isolation lasts until the node is fit beyond doubt, whatever becomes of
 * its peers, so that one fault moves a client once. */
void drain_follow_fitness(struct shard *shard, struct moment now)
{
    struct fitness f = shard_fitness(shard);
    bool changes;

    if (!f.leaves) {
        shard->isolated_ms = 0;
    } else if (shard->isolated_ms == 0) {
        shard->isolated_ms = now.mono_ms + DRAIN_GRACE_MS;
    }
    changes = shard->isolated ? !f.doubtful
                              : f.leaves && now.mono_ms >= shard->isolated_ms;
    if (!changes || shard->draining) {
        return;
    }
    shard->isolated = !shard->isolated;
    shard->dismissed = false;
    plan_notices(shard, now, shard->isolated && shard->options.disconnects);
    if (shard->drain->disconnects && f.fault == FITNESS_DISK_STALLED) {
        abort_waiting(shard);
    }
    if (shard->options.index == 0) {
        shard_tell(shard,
                   shard->isolated ? SHARD_UNFIT : SHARD_FIT,
                   NULL,
                   fitness_reason(f.fault));
    }
}

void drain_dismiss(struct shard *shard, struct moment now)
{
    if (!shard->isolated || shard->draining) {
        return;
    }
    shard->dismissed = true;
    plan_notices(shard, now, true);
    for (uint32_t i = 0; i < shard->clients.slot_count; i++) {
        struct client *c = shard->clients.slots[i];

        if (c != NULL && c->state == CLIENT_HTTP_IDLE) {
            leave(c, now);
        }
    }
}

void drain_free(struct drain *drain)
{
    if (drain != NULL) {
        free(drain->ids);
        free(drain);
    }
}

/* When the one in that place of the order leaves. */
static uint64_t leaves_ms(const struct drain *drain, size_t place)
{
    return drain->begin_ms + drain->over_ms * (place + 1) / drain->count;
}

void drain_on(struct shard *shard)
{
    struct drain *drain = shard->drain;

    while (drain_next_ms(shard) <= shard->now.mono_ms) {
        struct client *c =
            client_table_find(&shard->clients, drain->ids[drain->next++]);

        if (c != NULL && shard->draining) {
            leave(c, shard->now);
        } else if (c == NULL || !client_subscribes(c)) {
            continue;
        } else if (drain->disconnects && !c->failover) {
            connection_record_end(c, drain->end, 1001);
            leave(c, shard->now);
        } else if (c->protocol->isolation != NULL) {
            c->protocol->isolation(c);
        }
    }
    if (drain != NULL && drain->next == drain->count && !shard->draining) {
        drain_free(drain);
        shard->drain = NULL;
    }
}

uint64_t drain_next_ms(const struct shard *shard)
{
    const struct drain *drain = shard->drain;

    return drain != NULL && drain->next < drain->count &&
                   walk_batches_walked(shard->walk) >= drain->batches
               ? leaves_ms(drain, drain->next)
               : MOMENT_NEVER;
}
