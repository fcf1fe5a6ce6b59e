/* SPDX-License-Identifier: Apache-2.0 */
/* For each user, until when a shard may have had connections of which it has no
 * record any more. Without it, the churn of all other users would make every
 * question about one user unanswerable.
 *
 * It has room for about 60,000 users, however often each reconnects. Beyond
 * that it errs only towards a later time. */
#ifndef NODE_CLIENT_CLIENT_FORGOTTEN_H
#define NODE_CLIENT_CLIENT_FORGOTTEN_H

#include "base/bytes.h"

struct client_forgotten_set;

/* Zeroed, it is empty. The first note allocates 512 KB. */
struct client_forgotten {
    struct client_forgotten_set *sets;
};

/* `user` is a hash of the name, and `ms` is Unix time. */
void client_forgotten_note(struct client_forgotten *f,
                           uint64_t user,
                           uint64_t ms);

/* No earlier than the user's latest note. 0: the user has none. */
uint64_t client_forgotten_ms(const struct client_forgotten *f, uint64_t user);

void client_forgotten_done(struct client_forgotten *f);

#endif
