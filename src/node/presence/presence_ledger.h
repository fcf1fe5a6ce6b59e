/* SPDX-License-Identifier: Apache-2.0 */
/* The difference between the members that the roster has and those that the
 * events of /weir/presence have reported, and the events that remove it.
 *
 * Every node keeps a ledger, so any of them can take over the reporting. An
 * event changes the ledger only once it is stored, so whatever fails to be
 * stored is planned again.
 *
 * Rare exceptions to the guarantees (doc/reference/edge-cases.md):
 *
 * - After a restart of all nodes, a member's `left` can be missing if its
 *   `joined` has left the window of the namespace `weir`. A receiver should
 *   read the member list again after such a restart. */
#ifndef NODE_PRESENCE_PRESENCE_LEDGER_H
#define NODE_PRESENCE_PRESENCE_LEDGER_H

#include "base/buffer.h"

/* How long a visit that is over still waits to be reported. */
#define PRESENCE_LEDGER_VISIT_MS 60000

struct presence_ledger;

/* `node` is this node's id, which its events carry. */
struct presence_ledger *presence_ledger_new(uint64_t seed, uint64_t node);
void presence_ledger_free(struct presence_ledger *l);

/* Take the changes of roster_changes(). */
void presence_ledger_observe(struct presence_ledger *l,
                             uint64_t now_ms,
                             struct bytes changes);

/* Take an event that is stored; one that is not understood changes nothing.
 * `reporting`: this node is the reporter, and corrects the events of others. */
void presence_ledger_record(struct presence_ledger *l,
                            struct bytes event,
                            bool reporting);

/* Append up to `count_max` events that are due, each as a blob, and return
 * their number. With `patient`, a member that only the log knows is not yet
 * reported as gone: after a start, it may be about to reconnect. */
size_t presence_ledger_plan(struct presence_ledger *l,
                            bool patient,
                            size_t count_max,
                            struct buffer *out);

/* A planned event may or may not have been stored: report its member again. */
void presence_ledger_doubt(struct presence_ledger *l,
                           uint64_t now_ms,
                           struct bytes event);

/* Forget the visits that have waited for too long. */
void presence_ledger_expire(struct presence_ledger *l, uint64_t now_ms);

#endif
