/* SPDX-License-Identifier: Apache-2.0 */
/* A format without cursors gets only the position. */
#include "src/node/replay/replay_cursor.h"

#include "base/check.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_ended.h"

struct cursor *replay_cursor(const struct subscription *subscription,
                             const struct vector *at,
                             const struct vector *snapshot,
                             struct cursor *ret)
{
    const struct shard *shard = subscription->client->shard;
    struct fanout *f = shard->fanout;

    check(snapshot->count == 0 || subscription->latest);
    scope_narrow(subscription->scope, &f->vector, at, &ret->at);
    if (!subscription->format->cursors || subscription->format->unscoped) {
        cursor_clear(ret);
        return ret;
    }
    origin_table_cursor(&f->deliveries.origins, snapshot, ret);
    scope_check_add(&f->checks, &shard->options, subscription->scope, ret);
    if (subscription->latest) {
        replay_ended_stamp(subscription, ret);
    }
    return ret;
}

struct cursor *replay_cursor_now(const struct subscription *s,
                                 struct cursor *ret)
{
    const struct vector *walked = &s->client->shard->fanout->vector;
    const struct replay *r = s->replay;

    return r != NULL ? replay_cursor(s, r->at, r->snapshot, ret)
                     : replay_cursor(s, walked, &cursor_no_snapshot, ret);
}
