/* SPDX-License-Identifier: Apache-2.0 */
/* The queue of renewed and rechecked readers. A *question* asks about one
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

/* In the order of rising priority. */
enum access_cause {
    ACCESS_EXTENSION,
    ACCESS_RENEWAL,
    ACCESS_RECHECK_ALL,
    ACCESS_RECHECK_USER,
};

/* Ask about those parts. A recheck suspends the reader until they are allowed.
 */
void access_question_add(struct access *a,
                         uint32_t parts,
                         enum access_cause cause);

/* A recheck for a new or changed handler. That may be a broken deployment, so
 * its failures are retried like an outage, until a recheck asks as well. */
void access_question_add_for_change(struct access *a, uint32_t parts);

void access_question_cancel(struct access *a); /* it may have none */

void access_question_set_expiry(struct access *a, uint64_t wall_ms);

/* Ask what is due, and act on the answers. `end` ends a subscription. */
typedef void access_question_end(struct subscription *s, enum problem problem);
void access_question_tick(struct shard *shard, access_question_end *end);
uint64_t access_question_due_ms(const struct shard *shard);

void access_question_check(const struct access *a);
void access_question_done(struct access_table *t);

#endif
