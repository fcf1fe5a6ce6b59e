/* SPDX-License-Identifier: Apache-2.0 */
/* A sample of the shard's clients suffices, because a user who is over its
 * share has many of them. */
#include "src/node/shard/crowd.h"

#include "base/larger.h"
#include "src/node/client/owner.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/history.h"
#include "src/node/presence/connection_record.h"

#define SAMPLE_SLOTS 256

/* Time for a TLS handshake and a request, even if a packet is lost. */
#define GRACE_MS 2000

/* Since when a connection without a user has kept the node waiting for a whole
 * request or for its close; MOMENT_NEVER if it is not idle. */
static uint64_t idle_since_ms(const struct client *c)
{
    const struct shard_limits *l = c->shard->options.rules.limits;
    uint64_t wait_ms = c->wait == CLIENT_WAIT_REQUEST ? l->request_timeout_ms
                       : c->wait == CLIENT_WAIT_IDLE  ? l->idle_timeout_ms
                       : c->wait == CLIENT_WAIT_CLOSE ? l->close_timeout_ms
                                                      : 0;

    return wait_ms == 0 || client_is_duplex(c) ||
                   (c->forwarded && c->wait == CLIENT_WAIT_IDLE)
               ? MOMENT_NEVER
               : c->wait_deadline_ms - wait_ms;
}

/* NULL if nobody in the sample has to give way now. Of a user's connections it
 * is the one in the last slot, which is usually the newest. `crowd_changed`
 * stays set while the idle connections are over their share. */
static struct client *next_to_go(struct shard *shard, size_t used)
{
    const struct shard_options *o = &shard->options;
    size_t max = o->rules.limits->connections_max;
    size_t slots = shard->clients.slot_count;
    size_t step = slots / SAMPLE_SLOTS + 1;
    /* The second term allows for the error of the count in a crowd. */
    size_t share =
        (max - smaller(used, max) + 1) * SHARE_RATIO + 2 * used / SHARE_SLOTS;
    size_t most = share;
    size_t open = slots - shard->clients.free_slot_count;
    size_t idle = 0;
    uint64_t oldest_ms = larger(shard->now.mono_ms, GRACE_MS) - GRACE_MS;
    struct client *oldest = NULL;
    struct client *heaviest = NULL;

    for (size_t i = shard->now.mono_ms % step; share <= used && i < slots;
         i += step) {
        struct client *c = shard->clients.slots[i];

        if (c != NULL && c->user == shard_user(c, 0)) {
            idle += idle_since_ms(c) != MOMENT_NEVER ? step : 0;
            oldest = idle_since_ms(c) < oldest_ms ? c : oldest;
            oldest_ms = smaller(oldest_ms, idle_since_ms(c));
        } else if (c != NULL &&
                   share_held(o->connection_shares, c->user) >= most) {
            most = share_held(o->connection_shares, c->user);
            heaviest = c;
        }
    }
    /* The other shards are taken to have the same mix. */
    idle = idle > 0 ? used * idle / open : 0;
    shard->crowd_changed = idle >= share;
    /* Their time to speak is not at the cost of a user who holds fewer. */
    return idle >= (oldest != NULL ? share : most) ? oldest : heaviest;
}

/* Its last output is still offered to the socket in this turn. */
static void give_way(struct client *c, struct moment now)
{
    shard_count(c->shard, connections_refused, 1);
    connection_record_problem(c, PROBLEM_NODE_FULL, 1013);
    c->keep_alive = false;
    if (c->state == CLIENT_HISTORY) {
        history_fail(c, now, PROBLEM_NODE_FULL);
    } else if (c->state == CLIENT_WS_OPEN) {
        c->protocol->refuse(c, now);
    } else {
        client_abort(c);
    }
    c->half_closed = true;
    client_close_socket(c);
    owner_set(c, shard_user(c, 0));
}

void crowd_thin(struct shard *shard)
{
    const atomic_size_t *open = shard->options.connections;
    size_t used = open != NULL && shard->crowd_changed ? atomic_load(open) : 0;

    for (struct client *c; (c = next_to_go(shard, used)) != NULL; used--) {
        give_way(c, shard->now);
    }
}

uint64_t crowd_due_ms(const struct shard *shard)
{
    return shard->crowd_changed && shard->options.connections != NULL
               ? shard->now.mono_ms + GRACE_MS / 8
               : MOMENT_NEVER;
}
