/* SPDX-License-Identifier: Apache-2.0 */
/* Keyed hashes, the checksum of records on disk, and names for bytes. */
#ifndef BASE_HASH_H
#define BASE_HASH_H

#include "base/bytes.h"

/* SipHash-2-4. Who does not know the seed cannot choose bytes that collide.
 * Its values are stored and compared between nodes, so they never change. */
uint64_t hash_seeded(struct bytes bytes, uint64_t seed);

/* SipHash-1-3, which is faster and resists the flooding of a table in memory.
 * Its values must not be stored or sent: another version may change them. */
uint64_t hash_table(struct bytes bytes, uint64_t seed);

/* A checksum against accidents, not against an adversary: its key is no secret.
 * Records on disk and cursors hold it, so it never changes. */
uint64_t hash_checksum(struct bytes bytes);

/* A name for bytes that is the same everywhere and for ever: 64 bits of their
 * BLAKE2b. Nobody finds other bytes for a name that is given. */
uint64_t hash_name(struct bytes bytes);

#endif
