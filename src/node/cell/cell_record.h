/* SPDX-License-Identifier: Apache-2.0 */
/* A record of the control topic. Its value is a JSON string, so that every
 * engine can store it, with the base64url of a sealed message (seal.h):
 *
 *     u8 format, u64 group, u32 index, u8 last, entries (cell_entry.h)
 *
 * A change of the catalog must be applied whole, and can exceed a record. So
 * the records of a *group* count only once all of them have been read. */
#ifndef NODE_CELL_CELL_RECORD_H
#define NODE_CELL_CELL_RECORD_H

#include "cluster/shared/registry.h"
#include "proto/peer/seal.h"

#define CELL_RECORD_CONTEXT "weir cells 1" /* cluster_secret_derive() */
#define CELL_RECORD_ENTRIES_BYTES_MAX REGISTRY_NEWS_BYTES_MAX

struct cell_record {
    uint64_t group; /* random */
    uint32_t index; /* in the group, from 0 */
    bool last;
    struct bytes entries;
};

void cell_record_seal(const uint8_t key[SEAL_KEY_BYTES],
                      const uint8_t nonce[SEAL_NONCE_BYTES],
                      const struct cell_record *record,
                      struct buffer *out);

#define CELL_RECORD_REASONS 3

/* Returns NULL if `ret` has valid entries, which are in `room`. Otherwise it
 * returns one of CELL_RECORD_REASONS constant sentences that say why not. The
 * caller wipes `room`. */
const char *cell_record_open(const uint8_t key[SEAL_KEY_BYTES],
                             struct bytes value,
                             struct buffer *room,
                             struct cell_record *ret);

#endif
