/* SPDX-License-Identifier: Apache-2.0 */
/* The roster: who is on which channel, in the whole cluster. A seat is one
 * subscription at one node; a member is there while it has a seat anywhere, and
 * is what its newest seat says.
 *
 * Each node alone speaks for its seats, to each other over their link: those
 * that the peer lacks when it opens, then what changes. So there is nothing to
 * merge, and the seats of a node go with it. Nothing is kept on disk.
 *
 * For any thread, by its guard.
 *
 * The roster marks the watched channels that change, and a shard compares only
 * those with what its watchers last saw. */
#ifndef CLUSTER_SHARED_ROSTER_H
#define CLUSTER_SHARED_ROSTER_H

#include "base/buffer.h"
#include "base/container/list.h"
#include "base/guard.h"

#define ROSTER_TEXT_BYTES_MAX 2048 /* each of a seat's three */
#define ROSTER_NEWS_BYTES_MAX (128 * 1024)

struct roster;

struct roster_claim {
    struct bytes channel;

    /* Tells it from the others there. It is the start of a JSON object, which
     * from "user" on is the same for all members of one user. */
    struct bytes member;
    struct bytes text; /* what the others are told of it */
    uint64_t since_ms; /* Unix time */

    /* For roster_enter(). */
    uint32_t user;     /* see share_user(); 0: it has no share */
    size_t listed_max; /* members, beyond which the channel has no list */
};

/* `seed` is of its hashes; `run` is random, and another at each start. */
struct roster *roster_new(uint64_t seed, uint64_t run, struct guard guard);
void roster_free(struct roster *r); /* accepts NULL */

/* Take a seat at this node; the claim is copied. Returns its number, for
 * roster_leave(); 0: this node's seats would take more than `bytes_max`, or
 * the user more than its share of those or of the channel's list. */
uint64_t roster_enter(struct roster *r,
                      const struct roster_claim *claim,
                      size_t bytes_max);
void roster_leave(struct roster *r, uint64_t seat);

/* The claim of one of this node's seats, as views of what is appended to
 * `room`, which must take three times ROSTER_TEXT_BYTES_MAX. */
void roster_read(struct roster *r,
                 uint64_t seat,
                 struct buffer *room,
                 struct roster_claim *ret);

/* What this node's seats take. */
size_t roster_bytes(struct roster *r);

/* One reader's interest in a channel. Only the roster uses its members. */
struct roster_watch {
    struct seats_channel *channel;
    struct list in_channel;
    struct list *changed;
    struct list in_changed;
};

/* Until roster_unwatch(), a change of the channel's members puts `w` on the
 * list `changed`, which the caller may read only with roster_take_changed(). */
void roster_watch(struct roster *r,
                  struct bytes channel,
                  struct list *changed,
                  struct roster_watch *w);
void roster_unwatch(struct roster *r, struct roster_watch *w);

/* Empties the list. `visit` runs under the lock, and must not call the roster.
 */
void roster_take_changed(struct roster *r,
                         struct list *changed,
                         void (*visit)(struct roster_watch *w, void *context),
                         void *context);

struct roster_view {
    uint64_t edition; /* of the channel's last change; 0: it is empty */
    size_t count;
    /* Unless there are too many users: blob member, blob text (buffer_blob())
     * of each, in the order of the first. If only the members are too many,
     * each user's oldest stands for all. */
    struct buffer members;
};

/* Write what a channel is now into `ret`, unless that is still of `edition`:
 * false. */
bool roster_look(struct roster *r,
                 struct bytes channel,
                 uint64_t edition,
                 size_t members_max,
                 struct roster_view *ret);

/* Initialize `ret` with the changes of members since the last call, in order:
 *     '+' blob channel, blob text   it has its first seat
 *     '-' blob channel, blob text   it has lost its last one
 *     '0'                           forget all members: the current ones follow
 * The first call begins with '0', and so does one after too many changes.
 * They are kept for one reader, from its first call until it stops. */
void roster_changes(struct roster *r, struct buffer *ret);
void roster_stop_changes(struct roster *r);

/* What follows is the hub's. A link to `node` has opened, or has ended. */
void roster_linked(struct roster *r, uint64_t node);
void roster_unlinked(struct roster *r, uint64_t node, uint64_t until_ms);

/* The seats of a node without a link count no longer than that. */
void roster_limit(struct roster *r, uint64_t node, uint64_t until_ms);

/* Call roster_expire() regularly. When a node's seats end together, each call
 * removes at most STEP_ROSTER_REMOVALS. */
void roster_expire(struct roster *r, uint64_t now_ms);

/* Put what a linked node has yet to be told, and must be then, in place of what
 * `out` holds, up to ROSTER_NEWS_BYTES_MAX; false: nothing. Each piece is
 *     '+' u64 seat, u64 since_ms, blob channel, blob member, blob text
 *     '-' u64 seat
 *     '.' all were told since the link opened: there are no others
 * and, between nodes that compare,
 *     '?' u64 seat: the sender has all of the receiver's seats up to this one
 *     '=' u64 seat, u64 bits: in place of '+' for such seats; bit i is seat + i
 * Both nodes begin with '?'. While seats wait for the peer's, the result is
 * true even if `out` is empty. */
bool roster_news(struct roster *r, uint64_t node, struct buffer *out);

/* Take such news of a linked node. RC_MALFORMED. */
int roster_merge(struct roster *r, uint64_t node, struct bytes news);

/* It has said what a link begins with: if no news was among that, it has no
 * seats. */
void roster_greeted(struct roster *r, uint64_t node);

#endif
