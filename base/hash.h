/* SPDX-License-Identifier: Apache-2.0 */
/* SipHash-2-4 (libsodium's crypto_shorthash): the keyed hash of the maps and,
 * under a fixed key, the checksum of records on disk. */
#ifndef BASE_HASH_H
#define BASE_HASH_H

#include "base/bytes.h"

/* Who does not know the seed cannot choose bytes that collide. The same for the
 * same seed on every machine. */
uint64_t hash_seeded(struct bytes bytes, uint64_t seed);

/* A checksum against accidents, not against an adversary: its key is no secret.
 * Records on disk and cursors hold it, so it never changes. */
uint64_t hash_checksum(struct bytes bytes);

/* A name for bytes that is the same everywhere and for ever: 64 bits of their
 * BLAKE2b. Nobody finds other bytes for a name that is given. */
uint64_t hash_name(struct bytes bytes);

#endif
