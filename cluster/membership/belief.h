/* SPDX-License-Identifier: Apache-2.0 */
/* What is believed of whom: records replace each other by the one order of
 * gossip_member_compare(), so all who have heard the same believe the same.
 * Only a member itself raises its incarnation, to deny what is said about it.
 */
#ifndef CLUSTER_MEMBERSHIP_BELIEF_H
#define CLUSTER_MEMBERSHIP_BELIEF_H

#include "cluster/membership/membership_state.h"

/* Somebody said so; `source` is who, and gets our denial if it is about us.
 *
 * A member that lives is added while there are fewer than members_max of those,
 * if need be in place of the one that has been gone for longest. One that is
 * gone takes no other's place: so what left a full table does not come back
 * from others that still have it. */
void belief_hear(struct membership *m,
                 const struct gossip_member *heard,
                 const struct gossip_address *source);

/* As membership_takes(). */
bool belief_takes(const struct membership *m, uint64_t id);

/* It did not answer us: from now on it is suspected, by us, and told so. */
void belief_suspect(struct membership *m, struct member *member);

/* We are what the options say: the first record, and news. */
void belief_begin(struct membership *m);

/* We leave: from now on we count as gone, here as well. */
void belief_leave(struct membership *m);

/* Another will not come back. It is remembered for a while, so that no old
 * table brings it back. */
void belief_forget(struct membership *m, struct member *member);

/* Bury suspects whose time is up (Lifeguard, IV.B); forget those who were away
 * too long. */
void belief_tick(struct membership *m);

/* When belief_tick() has something to do; on the clock of the steps, like all
 * deadlines behind membership_step(). */
uint64_t belief_deadline_ms(const struct membership *m);

/* What a record contributes to membership_digest(). */
uint64_t belief_digest(const struct gossip_member *record);

#endif
