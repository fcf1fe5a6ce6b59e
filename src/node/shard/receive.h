/* SPDX-License-Identifier: Apache-2.0 */
/* What a client sends is used at once, or kept while it may not be: behind a
 * request that waits for its answer, or in front of output that is not out.
 *
 * What is kept is used at the end of a step, never by the call that made it
 * usable: so no request begins while the one before is still being answered.
 *
 * The publish queue and the shard serve in order of arrival, so a user with a
 * long backlog would delay all others before reaching any limit. While others
 * publish too, that user's connections *yield*: their input is kept, and they
 * take turns as the backlog drains. Nothing is refused for that. */
#ifndef NODE_SHARD_RECEIVE_H
#define NODE_SHARD_RECEIVE_H

#include "base/bytes.h"
#include "base/moment.h"

/* How much output kept input may lead to in one millisecond of a shard. Short
 * requests for long responses would otherwise hold the shard for as long as
 * their client reads as fast as it writes. */
#define RECEIVE_OUTPUT_BYTES_PER_MS ((size_t)1 << 20)

struct client;
struct shard;

/* Bytes from its peer, borrowed: the client's protocol uses them, the rest is
 * copied. Behind bytes that wait already, all of them wait. */
void receive_bytes(struct client *client, struct moment now, struct bytes in);

/* The step ends: use what was kept, of all that client_resume() named, as far
 * as it can be used now. It may name others, whose turn comes here as well. */
void receive_waiting(struct shard *shard, struct moment now);

/* The last `bytes` of its output have left, so what was kept can be used: in
 * this step or, above RECEIVE_OUTPUT_BYTES_PER_MS, in receive_tick(). */
void receive_drained(struct client *client, struct moment now, size_t bytes);

/* When receive_tick() has something to do; MOMENT_NEVER if it has not. */
uint64_t receive_due_ms(const struct shard *shard);
void receive_tick(struct shard *shard);

/* The socket has ended (SHARD_INPUT_EOF): record why, for a listed client. */
void receive_record_end(struct client *client, bool reset, bool silent);

#endif
