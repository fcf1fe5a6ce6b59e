/* SPDX-License-Identifier: Apache-2.0 */
/* A node is *stale* if it lacks a removal that a peer has forgotten: it was
 * restored, was forgotten itself, or is new. It then *checks* its values.
 *
 * Each node announces the last forgotten removal of each origin (FORGOTTEN),
 * before any stand-in or gap that could hide one. A stale node neither takes
 * nor sends events. So its vector still shows that it is stale after a crash,
 * and it spreads no removed value.
 *
 * It names its values to all peers, a page at a time (CHECK), and gets a
 * verdict on each (CHECKED). It drops those that have ended and asks about the
 * same page again, until none is left there. A page needs a *witness*: a peer
 * that has one of those removals and has caught up. Only a peer that has all of
 * them can keep a value alive, as another may be from the same backup.
 *
 * Only files in this folder include this. */
#ifndef CLUSTER_REPLICATION_REPLICATION_STALE_H
#define CLUSTER_REPLICATION_REPLICATION_STALE_H

#include "cluster/replication/replication.h"

struct replication_stale_peer {
    bool supported;          /* it has PEER_FEATURE_CHECKS */
    bool awaited;            /* it has not responded to the open CHECK */
    uint64_t stale_until_ms; /* it has sent a CHECK itself */
    struct vector forgotten; /* as it has announced */
    struct vector lacked;    /* those of them that started the current check */
    struct vector told;      /* what we have announced */
};

struct replication_stale {
    bool active;
    bool due;       /* a page may be asked about */
    bool open;      /* responses are awaited */
    bool witnessed; /* a witness has responded */
    bool last;      /* the page ends the log */
    uint64_t since_ms;
    uint64_t sent_ms;
    uint64_t stored_until_ms; /* events that we took may be on their way */
    uint64_t number;          /* of the CHECK */
    uint64_t from;            /* the page's first place */
    uint64_t next;            /* and that of the next page */
    uint64_t until; /* a page that is repeated does not grow beyond this */
    struct buffer question;
    struct replication_stale_value *values;
    size_t count;
};

/* Announce the forgotten removals to the peer, if they have changed. False:
 * the link has no room. */
bool replication_stale_tell(struct replication *r,
                            struct replication_peer *peer);

/* FORGOTTEN, CHECK or CHECKED has come. */
void replication_stale_frame(struct replication *r,
                             struct replication_peer *peer,
                             const struct peer_frame *frame);

/* For replication_check_values(). True: the check has ended. */
bool replication_stale_step(struct replication *r,
                            uint64_t now_ms,
                            bool awaits);

void replication_stale_done(struct replication_stale *s);

#endif
