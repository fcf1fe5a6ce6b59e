/* SPDX-License-Identifier: Apache-2.0 */
/* A connection without a user is not counted, so a backend pays nothing. */
#include "src/node/client/owner.h"

#include "base/larger.h"
#include "src/node/client/limit.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/intake.h"

void owner_set(struct client *client, uint32_t user)
{
    struct shares *shares = client->shard->options.connection_shares;
    uint32_t nobody = shard_user(client, 0);

    if (shares != NULL && user != client->user) {
        share_release(shares, client->user, client->user != nobody);
        share_add(shares, user, user != nobody);
        client->shard->crowd_changed = true;
    }
    client->user = user;
}

bool owner_charge(struct client *client, size_t bytes)
{
    const struct shard_options *o = &client->shard->options;
    size_t max = OWNER_BUDGET_BYTES(o->unfinished->bytes_max);
    struct client_rare *r = client_rare(client);
    size_t had = r->response_bytes;

    if (o->responses == NULL ||
        bytes <= larger(had, o->rules.limits->send_buffer_max)) {
        return true;
    }
    r->response_user = had == 0 ? client->user : r->response_user;
    max -= smaller(share_held(&o->responses->shares, r->response_user), max);
    if (intake_charge(o->responses, r->response_user, had, bytes - had, max)) {
        r->response_bytes = (uint32_t)bytes;
    }
    return r->response_bytes > had;
}

void owner_end_request(struct client *client)
{
    struct intake *budget = client->shard->options.responses;
    struct client_rare *r = client->rare;

    if (r != NULL && r->response_bytes > 0) {
        intake_release_for(budget, r->response_user, r->response_bytes);
        r->response_bytes = 0;
    }
    limit_leave_user(client);
    if (client->proxied) {
        limit_leave(client);
    }
}

void owner_settle(struct client *c)
{
    if ((c->state == CLIENT_HTTP_IDLE || c->state == CLIENT_CLOSING) &&
        !c->websocket &&
        c->out.len <= c->shard->options.rules.limits->send_buffer_max) {
        owner_end_request(c);
    }
}
