/* SPDX-License-Identifier: Apache-2.0 */
/* The queue of readers whose decisions are void. A *question* asks about one
 * reader's parts in turn: the authorizer first, and then the handler.
 *
 * Each namespace with a handler has a *lane*, and the authorizers share one, so
 * that a backend that is down delays only its own readers. */
#ifndef NODE_ACCESS_ACCESS_QUESTION_H
#define NODE_ACCESS_ACCESS_QUESTION_H

#include "src/node/access/access_state.h"

struct shard;

/* Of one lane, in all shards together. It also takes at most half of a
 * backend's concurrency_max, which leaves room for new subscribes. */
#define ACCESS_QUESTION_CONCURRENCY 32

/* Suspend the reader until those parts are allowed again. An `urgent` question
 * overtakes those of a whole room. */
void access_question_add(struct access *a, uint32_t parts, bool urgent);

void access_question_cancel(struct access *a); /* it may have none */

/* Ask what is due, and act on the answers. `end` ends a subscription. */
typedef void access_question_end(struct subscription *s, enum problem problem);
void access_question_tick(struct shard *shard, access_question_end *end);
uint64_t access_question_due_ms(const struct shard *shard);

void access_question_done(struct access_table *t);

#endif
