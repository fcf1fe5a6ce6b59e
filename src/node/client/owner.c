/* SPDX-License-Identifier: Apache-2.0 */
/* A connection without a user is not counted, so a backend pays nothing. */
#include "src/node/client/owner.h"

#include "base/larger.h"
#include "src/node/auth/grant.h"
#include "src/node/client/limit.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/intake.h"

/* A user whose other responses are at most this part of all is never refused.
 * The test is not for zero, because the shares overestimate among many users.
 */
#define LIGHT_PART 128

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

bool owner_charge(struct client *c, const struct grant_terms *by, size_t bytes)
{
    const struct shard_options *o = &c->shard->options;
    size_t max = OWNER_BUDGET_BYTES(o->unfinished->bytes_max);
    struct client_rare *r = client_rare(c);
    size_t had = r->response_bytes;
    size_t own;

    if (o->responses == NULL ||
        bytes <= larger(had, o->rules.limits->send_buffer_max)) {
        return true;
    }
    if (had == 0 && by != NULL) {
        r->response_user =
            c->user != shard_user(c, 0) ? c->user : share_user(by->principal);
    }
    own = share_held(&o->responses->shares, r->response_user);
    max = own - had <= o->responses->bytes / LIGHT_PART ? SIZE_MAX : max;
    if (!intake_charge(o->responses, r->response_user, had, bytes - had, max)) {
        client_hold(c, c->shard->now);
        return false;
    }
    r->response_bytes = (uint32_t)bytes;
    return true;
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
        !client_is_ws(c) &&
        c->out.len <= c->shard->options.rules.limits->send_buffer_max) {
        owner_end_request(c);
    }
}
