/* SPDX-License-Identifier: Apache-2.0 */
/* The types that the store shares with its callers. resume_record.h has the
 * terms. */
#ifndef CLUSTER_RESUME_RESUME_TYPES_H
#define CLUSTER_RESUME_RESUME_TYPES_H

#include "base/event/event.h"
#include "base/event/vector.h"

struct resume_store;

/* An owner with subscriptions writes its mark at least this often. */
#define RESUME_RECORD_HEARTBEAT_MS 30000

/* It rewrites each open record this often. */
#define RESUME_RECORD_RENEW_MS (UINT64_C(24) * 3600 * 1000)

/* While there is room, an expired record stays at least this long, so that a
 * client that comes too late can be counted. */
#define RESUME_RECORD_GRACE_MS 60000

/* The bits of `subscription` in which siblings differ. */
#define RESUME_RECORD_SIBLING_BITS UINT64_C(0xffffff)

/* A larger group loses its oldest removals, and then its oldest ended ones. */
#define RESUME_RECORD_GROUP_MAX 128

/* A subscribe that finds no record may only have failed to reach it. So its
 * claim is *weak*: this number less the time. An earlier weak claim beats it,
 * and so does every other claim, which is a hybrid logical clock's. */
#define RESUME_RECORD_WEAK (UINT64_C(1) << 48)

struct resume_key {
    uint64_t principal;    /* a hash of the API and of who subscribed */
    uint64_t subscription; /* a hash of the channel and the id */
};

/* These numbers are stored. */
enum resume_record_state {
    RESUME_RECORD_REMOVED = 0,
    RESUME_RECORD_FOLLOWS = 1, /* open; it has also confirmed the mark */
    RESUME_RECORD_LAGS = 2,    /* open; only its own position counts */
    RESUME_RECORD_ENDED = 3,
};

struct resume_record {
    struct resume_key key;
    uint64_t claim;
    uint64_t owner;
    uint64_t written_ms;
    uint64_t window_ms;
    enum resume_record_state state;
};

static inline bool resume_record_is_open(const struct resume_record *r)
{
    return r->state == RESUME_RECORD_FOLLOWS || r->state == RESUME_RECORD_LAGS;
}

static inline uint64_t resume_record_claim_ms(const struct resume_record *r)
{
    return r->claim < RESUME_RECORD_WEAK ? RESUME_RECORD_WEAK - r->claim
                                         : event_sequence_ms(r->claim);
}

struct resume_store_stat {
    size_t records; /* without the removed ones */
    size_t bytes;
    size_t open_bytes; /* of open subscriptions, which are never evicted */
    uint64_t evicted;  /* records that had not expired */

    /* It rises when an open record of this node is replaced or asked about. */
    uint64_t notices;
};

enum resume_store_unsaved {
    RESUME_STORE_SAVED,
    RESUME_STORE_CHANGED,
    RESUME_STORE_AWAITED, /* a subscribe waits for the save */
};

#endif
