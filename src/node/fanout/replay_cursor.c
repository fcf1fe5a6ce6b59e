/* SPDX-License-Identifier: Apache-2.0 */
/* A format without cursors gets only the position. */
#include "src/node/fanout/replay_cursor.h"

#include "src/node/client/shard_state.h"
#include "src/node/fanout/fanout_state.h"
#include "src/node/fanout/format.h"
#include "src/node/fanout/replay_ended.h"

struct cursor *replay_cursor(const struct subscription *subscription,
                             const struct vector *at,
                             struct cursor *ret)
{
    const struct shard *shard = subscription->client->shard;
    struct fanout *f = shard->fanout;

    scope_narrow(subscription->scope, &f->vector, at, &ret->at);
    if (!subscription->format->cursors || subscription->format->unscoped) {
        cursor_clear(ret);
        return ret;
    }
    origin_table_cursor(&f->deliveries.origins, ret);
    scope_check_add(&f->checks, &shard->options, subscription->scope, ret);
    if (subscription->latest) {
        replay_ended_stamp(subscription, ret);
    }
    return ret;
}
