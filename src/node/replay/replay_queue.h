/* SPDX-License-Identifier: Apache-2.0 */
/* Where replays wait (enum replay_awaits), and which one reads next.
 *
 * Replays that want the same page of the log form a *group*, which is served
 * with one read. They have the same channels, place, cursor and format. A
 * shared group needs only the same channels (replay_share.h). Groups are served
 * in turn. Those beyond a user's share wait apart, and together get one turn in
 * each round.
 *
 * A client's replays take turns, so only its first one is in a group. The
 * exception is a search or a far replay that shares a group with others. It
 * stays there for many pages, so it is *detached* from its client's list, and
 * the client's other replays continue beside it.
 *
 * A client gets a page only while it has no output. So the node never holds
 * more than one page for a slow socket. */
#ifndef NODE_REPLAY_REPLAY_QUEUE_H
#define NODE_REPLAY_REPLAY_QUEUE_H

#include "base/buffer.h"
#include "base/container/heap.h"
#include "base/container/list.h"
#include "base/container/map.h"
#include "base/container/share.h"

struct client;
struct replay;
struct shard;

/* Replays that want the same page. */
struct replay_group {
    struct map_node node;
    struct list queue_node;
    struct list members;  /* by replay.wait_node */
    unsigned again_count; /* in a row, its page was read again */
    uint32_t user;        /* of its first member */
    bool shared;
    bool crowded;    /* it is shared, and has had a page for several members */
    bool searches;   /* it is shared, and its members read backwards */
    struct map *map; /* the map that holds `node`, or NULL */
    uint8_t key[];
};

struct replay_queue {
    struct map groups;      /* the groups that still admit members */
    struct map searches;    /* the shared searches that have begun */
    struct list groups_due; /* the next to read first */
    struct list groups_apart;
    struct replay_group *extra; /* the one of those that is due, or NULL */
    struct shares shares;       /* count groups */
    struct list walkless;       /* replays that wait for the shard to walk on */
    struct heap resting;        /* by the end of their rest */
    uint64_t retry_ms;          /* see replay_queue_tick() */
    bool polls;                 /* a replay of values waits */
    struct buffer key;          /* while a group is looked for */
};

void replay_queue_init(struct replay_queue *queue, uint64_t seed);
void replay_queue_done(struct replay_queue *queue); /* no replay may be left */

/* Take it out of wherever it waits. */
void replay_queue_leave(struct replay *replay);

/* It awaits its turn again, and joins no group until the next offer. */
void replay_queue_leave_group(struct replay *replay);

/* After a page of that shared group: the replay keeps or gets back its place
 * there if the group still suits it, also if its client has output. */
void replay_queue_stay(struct replay *replay, struct replay_group *group);

/* Its position has changed, so it may want another page than its group. */
void replay_queue_regroup(struct replay *replay);

/* Abort unless it is listed as its `awaits` says. */
void replay_queue_check(const struct replay *replay);

/* It has its turn after its client's other replays. One that searches for its
 * start comes first, because its client waits for the confirmation. That ends
 * once its filter has hidden an event, as the search may then be long. */
void replay_queue_turn(struct replay *replay);

/* The same, once the shard has walked to where it may begin. */
void replay_queue_add(struct replay *replay);

/* Set its allowed_place, after its subscription's `suspended` has been set.
 * It counts only if a recheck is the only reason. */
void replay_queue_allow(struct replay *replay, uint64_t place);

/* How many places it is behind its shard. */
uint64_t replay_queue_distance(const struct replay *replay);

/* Whether either vector of its cursor covers events that its shard lacks. */
bool replay_queue_is_ahead(const struct replay *replay);

/* It waits for the shard to walk on, and is not its client's next meanwhile. */
void replay_queue_wait(struct replay *replay);

/* Likewise, it waits until that time. The wait counts against no rate and no
 * deadline. */
void replay_queue_rest(struct replay *replay, uint64_t until_ms);

/* Add a new replay. In a crowd, a filtered one first rests until others have
 * gathered, to share their read. */
void replay_queue_begin(struct replay *replay);

/* The shard has walked on: those that waited for it are added again. */
void replay_queue_walked(struct shard *shard);

/* A cursor that is ahead may turn out to name lost events, so waiting replays
 * also retry once a second. A replay of values may wait for the log or for a
 * time limit, and retries sooner. The tick also ends rests. */
void replay_queue_tick(struct shard *shard);
uint64_t replay_queue_due_ms(const struct shard *shard);

/* A client whose output is out has its next replay wait for a page. */
void replay_queue_offer(struct client *client);

/* How much a page for it may hold: bytes of frames, which only its last event
 * may exceed, and events. */
void replay_queue_room(const struct replay *replay,
                       uint64_t *ret_bytes,
                       uint64_t *ret_count);

/* The group to read for next, which has a member that can take a page; NULL:
 * nobody wants one. */
struct replay_group *replay_queue_next(struct replay_queue *queue);

/* Its first member that can take a page, or NULL. */
struct replay *replay_queue_member(struct replay_group *group);

/* Its page was given to as many as may have it now. Without members the group
 * is freed; else it is the last in turn, for the others. */
void replay_queue_served(struct replay_queue *queue,
                         struct replay_group *group);

#endif
