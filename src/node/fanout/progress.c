/* SPDX-License-Identifier: Apache-2.0 */
/* A live subscription has all of its events up to the shard's place. */
#include "src/node/fanout/progress.h"

#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/replay/replay_cursor.h"

/* A replay ends at the shard's place, but its last cursor can be older. A
 * reader that stops at a stream's end must be able to resume before an erased
 * end. */
static bool is_due(const struct subscription *s, uint64_t place)
{
    return s->progress && s->replay == NULL && !s->until_end &&
           (s->after_place < place || (s->after_place == place && s->replayed));
}

void progress_send(struct client *client)
{
    const struct shard *shard = client->shard;
    const struct fanout *f = shard->fanout;
    struct cursor cursor;

    list_each(node, &client->subscriptions)
    {
        struct subscription *s =
            list_entry(node, struct subscription, client_node);

        if (is_due(s, f->place) && client_subscribes(client) &&
            client->out.len + client->delivery_bytes <=
                shard->options.rules.limits->send_buffer_max / 2) {
            s->format->progress(s, replay_cursor_now(s, &cursor));
            s->after_place = f->place;
            s->replayed = false;
        }
    }
}
