/* SPDX-License-Identifier: Apache-2.0 */
/* History over HTTP: GET /event answers with a page of events
 * (doc/reference/http.md). It is a subscription that ends with its page: one
 * that finds nothing may wait, live, for the first event. A page of `before` is
 * complete or an error, because its client continues only with `previous`.
 *
 * The gaps of one page merge. The reason is `corrupt` if any of them has it,
 * and `erased` only if all have it.
 *
 * If the budget of owner.h has no room for a page, the page is dropped, and the
 * request starts again when there is room. */
#ifndef NODE_HTTP_HISTORY_H
#define NODE_HTTP_HISTORY_H

#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;

/* Answer the client's request, when its page is read or there is something to
 * answer; until then the client is in CLIENT_HISTORY. What is wrong with the
 * query, the key or the cursor is returned (http_api.h). */
enum problem history_open(struct client *client, struct moment now);

/* Answer a client in CLIENT_HISTORY with what there is, be it nothing: it has
 * waited as long as it wanted, or the node stops. With `before`, that is a 503.
 */
void history_timeout(struct client *client, struct moment now);

/* The peer of a client in CLIENT_HISTORY sends no more, and may have gone. It
 * still gets its page, but a poll no longer waits for an event. */
void history_input_ended(struct client *client, struct moment now);

/* Answer a client in CLIENT_HISTORY with what is wrong. */
void history_fail(struct client *client,
                  struct moment now,
                  enum problem problem);

#endif
