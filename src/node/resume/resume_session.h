/* SPDX-License-Identifier: Apache-2.0 */
/* Pings and pongs on a connection with resumable subscriptions. A pong proves
 * that the client has received all that was sent before the ping; a completed
 * write proves nothing, because a proxy may have taken the bytes.
 *
 * All functions but the first accept a client without a session.
 *
 * A library discards the events that are on their way when it unsubscribes, so
 * resume_after_unsubscribe can repeat events like a broken connection. */
#ifndef NODE_RESUME_RESUME_SESSION_H
#define NODE_RESUME_RESUME_SESSION_H

#include "base/bytes.h"

struct client;
struct resume_position;
struct shard;
struct subscription;
struct vector;

/* The client's session, which is created if it has none. */
struct resume_session *resume_session_of(struct client *c);

/* The shard's current position, borrowed until the next call. */
struct resume_position *resume_session_walked(struct shard *shard);

/* Send a ping if the client has been sent events since the last one. */
void resume_session_probe(struct client *c, struct resume_position *walked);

/* The same, just before the server ends a subscription or the connection. Call
 * it before the error or close frame, after which a client may not answer. */
void resume_session_flush(struct client *c);

void resume_session_pong(struct client *c, uint32_t pong);

/* The subscription ends without an unsubscribe, and can be resumed. */
void resume_session_drop(struct subscription *s);

/* The client unsubscribes: the subscription cannot be resumed, unless its
 * namespace has resume_after_unsubscribe. Call it before the drop. */
void resume_session_cancel(struct subscription *s);

/* The same, whatever the namespace says. */
void resume_session_forget(struct subscription *s);

/* The connection has ended: write the last positions and free the session. */
void resume_session_end(struct client *c);

/* Free it and write nothing. */
void resume_session_free(struct client *c);

/* Write the last position of one entry, and free that. */
struct resume_entry;
void resume_session_finish(struct resume_entry *e);

/* A client with a session is about to hear of subscriptions whose lookups are
 * not done. Write their starts as provisional records, with weak claims. */
void resume_session_provide(const struct client *c);

/* What the client has confirmed. NULL: the subscription is not resumable. */
const struct vector *resume_session_confirmed(const struct subscription *s);

/* A reader of values was reset, and may now get older values than it has
 * confirmed. It must get the newer ones again, at whichever node it resumes. */
void resume_session_rewind(const struct subscription *s);

#endif
