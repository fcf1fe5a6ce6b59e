/* SPDX-License-Identifier: Apache-2.0 */
/* What a connection holds in the name of its user: the connection itself, and a
 * response that is larger than its send buffer. Both have shares (share.h) in
 * the whole node, whatever limits are set.
 *
 * A connection belongs to the user of its latest grant. Without one, or with an
 * API key, it is a user by itself. crowd.h enforces the share of connections.
 *
 * Large responses have a budget of half of limits.unfinished_bytes_max. It is
 * separate from that of input, so that neither kind can starve the other. Here
 * an API key is one user. A user's only response passes even beyond the budget,
 * so that many slow readers cost the others nothing.
 *
 * A user over that share gets further pages a second late and short, with
 * "more" or "previous". A presence list, a page of `last` and a page that
 * would be empty get 429. */
#ifndef NODE_CLIENT_OWNER_H
#define NODE_CLIENT_OWNER_H

#include "base/larger.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* With any setting, several pages of history fit. */
#define OWNER_BUDGET_BYTES(setting) larger((setting) / 2, (size_t)8 << 20)

struct client;
struct grant_terms;

/* Count the connection for `user`, a value of shard_user(), from now on. */
void owner_set(struct client *client, uint32_t user);

/* Raise the charge for its response to `bytes`. False: there is no room, and
 * the response is held for a second (client_hold()), because its client will
 * ask again. `by` is the request's credential; NULL: as last time. */
bool owner_charge(struct client *c, const struct grant_terms *by, size_t bytes);

/* Release that charge, and the counts of limit_enter_request(). */
void owner_end_request(struct client *client);

/* The same, if the request has ended and the rest of its response fits into the
 * send buffer. The shard calls it when the output of a client with a `rare` has
 * drained. */
void owner_settle(struct client *c);

#endif
