/* SPDX-License-Identifier: Apache-2.0 */
/* The credentials in use that expire next: API keys, warrants, access keys and
 * client certificates. A node has no list of issued keys, so its shards record
 * the ones that clients present, or that keep a subscription open.
 *
 * Tokens and credentials that are short-lived by design are left out. A
 * credential that does not state when it was issued counts as short-lived if
 * the node first sees it on its last day. */
#ifndef NODE_MODE_KEYS_IN_USE_H
#define NODE_MODE_KEYS_IN_USE_H

#include "base/guard.h"
#include "proto/appsync/problem.h"
#include "src/node/auth/grant.h"

#define KEYS_IN_USE_MAX 64

/* A shard records each credential, and reviews the table, this often. */
#define KEYS_IN_USE_PERIOD_MS 60000

/* A credential stays in use for this long, which covers a nightly job. */
#define KEYS_IN_USE_DAY_MS (UINT64_C(25) * 3600 * 1000)

#define KEYS_IN_USE_SHORT_LIVED_MS (7 * KEYS_IN_USE_DAY_MS)

struct modes;

/* As mode_key_listed(). */
typedef const struct api_listed_key *keys_in_use_lookup(
    const struct modes *m, const struct grant_terms *terms);

/* The times are Unix times. */
struct keys_in_use_entry {
    struct grant_terms terms;
    uint64_t issued_ms; /* 0: unknown */
    uint64_t end_ms;
    uint64_t used_ms;
    char id[GRANT_ID_BYTES_MAX + 1];
};

/* All shards share one. Zeroed, it is empty. */
struct keys_in_use {
    struct guard guard;
    size_t count;
    struct keys_in_use_entry entries[KEYS_IN_USE_MAX];
};

/* Record that a client has presented a valid credential. `listed` is NULL
 * unless the catalog has its times. */
void keys_in_use_note(struct modes *m,
                      const struct grant *g,
                      const struct api_listed_key *listed);

/* Drop what `objection` finds revoked, follow changed expiry times, and record
 * the use by this shard's leases. */
void keys_in_use_review(struct modes *m,
                        enum problem (*objection)(void *modes,
                                                  const struct grant_terms *),
                        keys_in_use_lookup *listed_of);

/* Copy the entries that are in use, and return their number. */
size_t keys_in_use_list(struct keys_in_use *k,
                        uint64_t wall_ms,
                        struct keys_in_use_entry ret[KEYS_IN_USE_MAX]);

#endif
