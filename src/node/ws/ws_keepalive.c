/* SPDX-License-Identifier: Apache-2.0 */
/* A "ka" is left out while older output waits. */
#include "src/node/ws/ws_keepalive.h"

#include "base/larger.h"
#include "proto/appsync/answer_connection.h"
#include "src/node/client/pace.h"
#include "src/node/client/pending.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/progress.h"
#include "src/node/ws/ws_end.h"
#include "src/node/ws/ws_output.h"

static uint64_t interval_ms(const struct client *c)
{
    uint64_t ms = c->shard->options.rules.limits->keepalive_ms;
    bool busy = c->windowed &&
                (client_request_bytes(c) > 0 || client_publish_bytes(c) > 0 ||
                 ws_stream_unfinished(&c->ws));

    return busy ? smaller(ms, WS_KEEPALIVE_BUSY_MS) : ms;
}

static void send_ka(struct client *c)
{
    answer_connection_ka(ws_output_begin(c),
                         c->shard->isolated && (c->extended || c->failover));
    ws_output_send(c);
}

void ws_keepalive_isolation(struct client *c)
{
    if (c->extended || c->failover) {
        send_ka(c);
    }
}

void ws_keepalive_send(struct client *c, struct moment now)
{
    send_ka(c);
    if (!c->delayed) {
        shard_keepalive(c, now, progress_keepalive_ms(c, interval_ms(c)));
    }
}

void ws_keepalive_delayed(struct client *c, struct bytes id)
{
    if (c->delays == 1 || !client_has_backlog(c)) {
        answer_connection_ka_delayed(
            ws_output_begin(c), id, c->windowed ? pace_limit(c) : NULL);
        ws_output_send(c);
    }
}

void ws_keepalive_hasten(struct client *c, struct moment now, uint64_t ms_max)
{
    uint64_t ms = smaller(interval_ms(c), ms_max);

    if (c->state == CLIENT_WS_OPEN && !c->delayed &&
        c->timer.due > now.mono_ms + ms) {
        shard_keepalive(c, now, ms);
    }
}

void ws_keepalive_timer(struct client *client, struct moment now)
{
    if (ws_end_after_outage(client, now)) {
        return;
    }
    if (!client_has_backlog(client) && !client->delayed) {
        progress_send(client);
        ws_keepalive_send(client, now);
        return;
    }
    shard_keepalive(
        client, now, progress_keepalive_ms(client, interval_ms(client)));
    if (client->delayed) {
        pending_wake(client);
    }
}
