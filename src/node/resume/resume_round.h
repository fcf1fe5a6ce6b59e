/* SPDX-License-Identifier: Apache-2.0 */
/* A round publishes the position that the previous round asked clients to
 * confirm as the shard's mark, and sends the next pings. Subscriptions that
 * have confirmed it need no write of their own. So a mark is at most two rounds
 * old, which bounds the duplicates after a crash. */
#ifndef NODE_RESUME_RESUME_ROUND_H
#define NODE_RESUME_RESUME_ROUND_H

struct resume_table;
struct shard;

#define RESUME_ROUND_MS 2000

/* Start the rounds unless they run. A mark exists from then on. */
void resume_round_start(struct shard *shard);
void resume_round_stop(struct resume_table *t);

/* Begin or continue a round. It stays due until it has visited all sessions. */
void resume_round_run(struct shard *shard);

#endif
