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

/* NULL if the sample has nobody over its share. Of a user's connections it is
 * the one in the last slot, which is usually the newest. */
static struct client *heaviest(const struct shard *shard, size_t used)
{
    const struct shard_options *o = &shard->options;
    size_t max = o->rules.limits->connections_max;
    size_t slots = shard->clients.slot_count;
    size_t step = slots / SAMPLE_SLOTS + 1;
    /* The second term allows for the error of the count in a crowd. */
    size_t most =
        (max - smaller(used, max) + 1) * SHARE_RATIO + 2 * used / SHARE_SLOTS;
    struct client *found = NULL;

    for (size_t i = shard->now.mono_ms % step; most <= used && i < slots;
         i += step) {
        struct client *c = shard->clients.slots[i];

        if (c != NULL && c->user != shard_user(c, 0) &&
            share_held(o->connection_shares, c->user) >= most) {
            most = share_held(o->connection_shares, c->user);
            found = c;
        }
    }
    return found;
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
    size_t used = open != NULL ? atomic_load(open) : 0;

    for (struct client *c; (c = heaviest(shard, used)) != NULL; used--) {
        give_way(c, shard->now);
    }
    shard->crowd_changed = false;
}
