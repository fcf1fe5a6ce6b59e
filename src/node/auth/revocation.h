/* SPDX-License-Identifier: Apache-2.0 */
/* What was taken back before its end. A revocation is an entry of the registry,
 * so every node has it, and keeps it:
 *
 *   "revoked/" and a grant's name, in hex   u64 end_ms, blob id
 *
 * Each shard has the names in a table of its own. */
#ifndef NODE_AUTH_REVOCATION_H
#define NODE_AUTH_REVOCATION_H

#include "base/bytes.h"
#include "src/node/auth/grant.h"

#define REVOCATION_PREFIX "revoked/"
#define REVOCATION_COUNT_MAX 16384

struct registry;

struct revocation {
    uint64_t name;                   /* enum grant_name */
    uint64_t end_ms;                 /* of wall time; MOMENT_NEVER */
    char id[GRANT_ID_BYTES_MAX + 1]; /* for people; no secret */
};

/* Zeroed: empty. */
struct revocation_table {
    struct revocation_row *rows;
    size_t count;
    uint64_t edition; /* of the registry */
};

/* Of one key, warrant or token, for as long as that lasts. False: it begins as
 * a key or a JWT does, and is none. */
bool revocation_of_credential(struct bytes text, struct revocation *ret);

/* Of all that have this id, for ever. */
void revocation_of_id(struct bytes id, struct revocation *ret);

/* One that lasts longer is not shortened. RC_TOO_LARGE: there are too many. */
int revocation_put(struct registry *r,
                   uint64_t wall_ms,
                   struct revocation *revocation);

/* False: there was none. */
bool revocation_undo(struct registry *r, uint64_t wall_ms, uint64_t name);

/* The next behind `*ret`, which is zeroed at first; false: there is none. */
bool revocation_next(struct registry *r, struct revocation *ret);

/* Remove those that ended an hour ago, on all nodes: only for a node whose
 * clock is known to be right. */
void revocation_sweep(struct registry *r, uint64_t wall_ms);

/* Follow the registry; true: something is new. Cheap when nothing is. */
bool revocation_look(struct revocation_table *t, struct registry *r);
void revocation_table_done(struct revocation_table *t);

bool revocation_hits(const struct revocation_table *t,
                     const struct grant_terms *terms,
                     uint64_t wall_ms);

#endif
