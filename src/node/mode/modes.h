/* SPDX-License-Identifier: Apache-2.0 */
/* All modes of a shard, behind one door. */
#ifndef NODE_MODE_MODES_H
#define NODE_MODE_MODES_H

#include "base/moment.h"
#include "proto/key/rights.h"
#include "src/node/auth/lease.h"
#include "src/node/common/call.h"
#include "src/node/config/namespace.h"
#include "src/node/config/shard_options.h"
#include "src/node/mode/mode.h"

/* All four are borrowed. Who still waits at the end is left in `woken`. */
void modes_init(struct modes *m,
                const struct shard_options *options,
                const struct moment *now,
                struct call_table *calls,
                struct lease_table *leases);
void modes_done(struct modes *m);

/* Those that may be used for a right; `name_space` may be NULL. */
unsigned modes_allowed(const struct shard_rules *rules,
                       enum right right,
                       const struct namespace_rules *name_space);

/* Who it is, by the first of `ask->modes` that knows what is shown: a grant
 * that holds now, or a problem. False: none of them does. */
bool modes_check(struct modes *m,
                 const struct mode_ask *ask,
                 struct mode_answer *ret);

/* An admin's key or certificate belongs to the default API, but may erase in
 * every API. If `answer` is another API's refusal of one, replace it. */
void modes_admit_admin(struct modes *m,
                       const struct mode_ask *ask,
                       struct mode_answer *answer);

/* The rules or the issuers are others now. */
void modes_change(struct modes *m);

/* Ask what is due to be asked again, and end the leases of what has fallen: by
 * a change, a revocation, or a provider's new keys. */
void modes_tick(struct modes *m);
uint64_t modes_due_ms(const struct modes *m); /* monotonic; MOMENT_NEVER */

/* The shard's table, brought up to date. */
struct revocation_table *modes_revocations(struct modes *m);

#endif
