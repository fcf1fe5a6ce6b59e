/* SPDX-License-Identifier: Apache-2.0 */
/* A lookup fetches a record from the nodes that may hold it into this node's
 * store, where resume_record_get() then finds it.
 *
 * It asks the first three members for the key. While a link is missing or
 * records are moving to new homes, it asks every peer.
 *
 * If every node with a copy is frozen, the subscription's events wait for up to
 * ten seconds. */
#ifndef CLUSTER_RESUME_RESUME_LOOKUP_H
#define CLUSTER_RESUME_RESUME_LOOKUP_H

#include "cluster/resume/resume_record.h"

/* A peer that has left a query unanswered for this long is *silent*. */
#define RESUME_LOOKUP_MS 500

/* Returns a ticket, which also covers all earlier ones. */
uint64_t resume_lookup_begin(struct resume_store *s,
                             uint64_t now_ms,
                             struct resume_key key,
                             bool siblings);

/* Whether all peers that are not silent have responded. If several are silent
 * and may hold every copy, the lookup lasts until their links end. */
bool resume_lookup_is_done(struct resume_store *s,
                           uint64_t now_ms,
                           struct resume_key key,
                           uint64_t ticket);

#endif
