/* SPDX-License-Identifier: Apache-2.0 */
/* What was taken back before its end. A revocation is an entry of the registry,
 * so every node has it, and keeps it:
 *
 *   "revoked/" and a grant's name, in hex   u64 end_ms, blob id
 *
 * Each shard has the names in a table of its own, and applies each change of
 * the registry to it.
 *
 * A revocation takes about 200 bytes on every node, and 100 more for each
 * shard. At the default `limits.revocations_max` a start takes about 5 s
 * longer, and that time grows with the square of the number. */
#ifndef NODE_AUTH_REVOCATION_H
#define NODE_AUTH_REVOCATION_H

#include "base/bytes.h"
#include "base/container/heap.h"
#include "base/container/map.h"
#include "src/node/auth/grant.h"

#define REVOCATION_PREFIX "revoked/"
#define REVOCATION_RECENT_MAX 16

/* API keys may exceed the limit by this number, so that deleted users and
 * logouts do not take the room for a leaked key. */
#define REVOCATION_RESERVE 16384

/* One sweep removes at most this number, so that it does not stall a shard. */
#define REVOCATION_SWEEP_MAX 256

enum revocation_kind {
    REVOCATION_ID,
    REVOCATION_TOKEN,
    REVOCATION_KEY, /* or a warrant */
};

struct registry;

struct revocation {
    uint64_t name;                   /* enum grant_name */
    uint64_t end_ms;                 /* of wall time; MOMENT_NEVER */
    char id[GRANT_ID_BYTES_MAX + 1]; /* for people; no secret */
};

/* Zeroed: empty. */
struct revocation_table {
    struct map rows;
    struct heap ends;
    uint64_t edition; /* of the registry */

    /* The number of names added or rewritten since the owner last reset it, and
     * the first of them. */
    size_t recent_count;
    uint64_t recent[REVOCATION_RECENT_MAX];
};

/* Of one key, warrant or token, for as long as that lasts. False: it begins as
 * a key or a JWT does, and is none. */
bool revocation_of_credential(struct bytes text, struct revocation *ret);

/* Of all that have this id, for ever. */
void revocation_of_id(struct bytes id, struct revocation *ret);

enum revocation_kind revocation_kind_of(const struct revocation *revocation);

/* Whether the name is revoked, for a thread that has no table. */
bool revocation_holds(struct registry *r, uint64_t wall_ms, uint64_t name);

/* Whether it fits within `count_max`, or replaces a stored one. No revocation
 * is ever removed to make room. */
bool revocation_fits(struct registry *r,
                     const struct revocation *revocation,
                     size_t count_max);

/* One that lasts longer is not shortened. */
void revocation_put(struct registry *r,
                    uint64_t wall_ms,
                    struct revocation *revocation);

/* False: there was none. */
bool revocation_undo(struct registry *r, uint64_t wall_ms, uint64_t name);

/* Take the next from a registry_copy() of REVOCATION_PREFIX; false: there is
 * none. A removed one has an end_ms of 0. */
bool revocation_take(struct bytes *copy, struct revocation *ret);

/* Remove those of `t` that ended an hour ago, on all nodes: only for a node
 * whose clock is known to be right. */
void revocation_sweep(struct revocation_table *t,
                      struct registry *r,
                      uint64_t wall_ms);

/* Follow the registry; returns by how much recent_count has grown. */
size_t revocation_look(struct revocation_table *t, struct registry *r);
void revocation_table_done(struct revocation_table *t);

bool revocation_hits(const struct revocation_table *t,
                     const struct grant_terms *terms,
                     uint64_t wall_ms);

#endif
