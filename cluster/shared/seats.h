/* SPDX-License-Identifier: Apache-2.0 */
/* The seats of a roster by channel and member, whichever node's they are. */
#ifndef CLUSTER_SHARED_SEATS_H
#define CLUSTER_SHARED_SEATS_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/container/map.h"

struct roster_claim;
struct roster_view;
struct roster_watch;
struct seats_member;

struct seat {
    struct list in_node; /* the roster's, as the next two */
    struct map_node by_number;
    uint64_t number;
    struct list in_member; /* the newest last */
    struct seats_member *member;
    uint64_t since_ms;
    uint32_t user; /* 0 for the seats of other nodes */
    struct bytes text;
};

struct seats {
    struct map channels;
    uint64_t edition;
    bool journals;
    struct buffer journal;
};

/* What a seat takes, with a member and a channel of its own. */
size_t seats_bytes(const struct roster_claim *claim);

/* Whether the claim is within its user's share of the channel's list. */
bool seats_list_allows(const struct seats *all,
                       const struct roster_claim *claim);

/* With `newest`, the seat is dated after all others of its member: two
 * subscribes can share a millisecond, and the nodes' clocks differ. */
struct seat *seats_add(struct seats *all,
                       const struct roster_claim *claim,
                       bool newest);
void seats_remove(struct seats *all, struct seat *seat); /* and free it */

/* What it was added with; borrowed. */
void seats_claim(const struct seat *seat, struct roster_claim *ret);

/* As roster_changes() and roster_stop_changes(). */
void seats_changes(struct seats *all, struct buffer *ret);
void seats_stop_journal(struct seats *all);

/* As roster_watch() and roster_unwatch(); the caller sets `w->changed`. */
void seats_watch(struct seats *all,
                 struct bytes channel,
                 struct roster_watch *w);
void seats_unwatch(struct seats *all, struct roster_watch *w);

/* As roster_look(). */
bool seats_look(const struct seats *all,
                struct bytes channel,
                uint64_t edition,
                size_t members_max,
                struct roster_view *ret);

#endif
