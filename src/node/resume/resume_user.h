/* SPDX-License-Identifier: Apache-2.0 */
/* resume_by = user: a new subscription takes the place of one that its user has
 * lost on the same channel. Those subscriptions are *siblings*
 * (resume_record.h).
 *
 * A node cannot tell which sibling a client was, nor whether an open one is
 * another tab or a connection that broke unnoticed. So the new subscription
 * starts at the earliest position of them all, and takes only the place that is
 * furthest ahead: the next one can then start early enough too.
 *
 * If a sibling is open, it first asks about all of them, and chooses among
 * those whose clients have not responded. Taking a lost place at once would be
 * wrong if the new subscription were the open one's reconnect. The question
 * outlives its subscription. Otherwise each short connection would leave one
 * more place behind, from which all later ones would start. */
#ifndef NODE_RESUME_RESUME_USER_H
#define NODE_RESUME_RESUME_USER_H

#include "cluster/resume/resume_record.h"

struct resume_claim;
struct shard;

/* A sibling's owner sends its ping within one round. */
#define RESUME_USER_WAIT_ROUNDS 5

/* Look at the claim's siblings, and set its `earlier` to the one whose place it
 * takes now, if any. Returns whether `ret_at` is set. */
bool resume_user_find(const struct shard *shard,
                      struct resume_claim *claim,
                      struct vector *ret_at);

/* Take a sibling's place. If the limits allow, its record remains under another
 * key, which only a client with the same id finds. */
void resume_user_take(struct shard *shard, struct resume_key key);
struct resume_key resume_user_taken_key(struct resume_key key);

/* Ask for the new subscription with that key: its claim `waits`, or it has
 * ended during its lookup and left a `provisional` record. */
void resume_user_ask(struct shard *shard,
                     struct resume_key key,
                     uint64_t denied_ms,
                     bool provisional);

/* Continue the shard's questions, once in each round; and free them. */
void resume_user_settle(struct shard *shard);
void resume_user_done(struct shard *shard);

#endif
