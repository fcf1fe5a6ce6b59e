/* SPDX-License-Identifier: Apache-2.0 */
/* The namespace setting write_delay. An event that follows a client's previous
 * one within the delay waits in the client's output buffer. The buffer is sent
 * when its oldest event has waited for the delay. The first event after a pause
 * leaves at once.
 *
 * Any other output is appended to the same buffer and sends all of it. So the
 * order of messages does not change, and nothing else is delayed. A
 * subscription to several namespaces has the shortest of their delays.
 *
 * The walk calls both functions, in this order, after it has added to a chunk.
 */
#ifndef NODE_SHARD_WALK_DELAY_H
#define NODE_SHARD_WALK_DELAY_H

#include <stddef.h>
#include <stdint.h>

/* The most that waits for one client, unless its send buffer is smaller. Larger
 * writes would save little more. */
#define WALK_DELAY_BYTES_MAX ((size_t)16 << 10)

struct shard;

/* Take the clients whose events can wait out of the chunk, and return their
 * number. Clients with one of the first `note_count` notes stay queued. */
size_t walk_delay_hold(struct shard *shard, uint32_t note_count);

/* Add the clients whose delay has ended to the chunk. Returns when the next
 * delay ends, or MOMENT_NEVER. */
uint64_t walk_delay_release(struct shard *shard);

#endif
