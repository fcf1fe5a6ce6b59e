/* SPDX-License-Identifier: Apache-2.0 */
/* Tells readers of values about changes at places that they have passed.
 *
 * A value that expires or is erased gets a *stamp* in the node's index. A page
 * of values begins with `null` for each such value that the reader's cursor
 * covers and whose stamp is above its position's. Live readers get theirs
 * through replay_wake.h.
 *
 * Stamps mean something only to the process that gave them. A cursor therefore
 * names that process together with its stamp (proto/appsync/cursor.h). Any
 * other process goes by the stamp's time, or without one by the time of the
 * cursor's newest event, and repeats the `null`s since shortly before then. If
 * the log has forgotten one of them, the reader is reset. A stamp that is more
 * than ENDED_LAG_MS in the future proves nothing, so its reader gets them all.
 * A clock that is so far ahead can still hide a `null` from a reader that has
 * no stamp, or that stays away until its stamp seems recent.
 *
 * A node is *behind* while it may keep a value that its peers have erased. Its
 * cursors then also have the time since when, and other processes go by that.
 *
 * A damaged record may hide a channel's value. A reader that reads while the
 * log has one is *incomplete*, gets a `corrupt` gap, and has cursors that say
 * so. It is reset after each repair, and when it comes to another node.
 *
 * A crash undoes an erasure that is not on disk, and the value then returns. So
 * a page with such a value waits for the sync. If that is late, as on a full
 * disk, the erasure counts as damage until it is synced. */
#ifndef NODE_REPLAY_REPLAY_ENDED_H
#define NODE_REPLAY_REPLAY_ENDED_H

#include "base/event/ended.h"
#include "base/event/window.h"
#include "proto/appsync/cursor.h"

struct replay_latest;
struct replay_page;
struct replay_start;
struct shard;
struct subscription;

/* A shard's state. */
struct replay_ended {
    size_t reader_count; /* subscriptions of values */
    uint64_t due_ms;
    struct ended_state log; /* live readers are told up to its stamp */
    uint64_t process;       /* 0 before the first look at the log */
    bool in_cursors;        /* they need their `ended` */
    uint64_t behind_ms;     /* since when `log` is behind; 0: it is not */

    /* The edition of the registry for which pages wait, and until when. */
    uint64_t sync_edition;
    uint64_t sync_due_ms;
    bool sync_late;

    /* The newest reader and its cursor's `told_ms`, or 0. The response to its
     * subscribe has a cursor, and precedes its replay. */
    const struct subscription *entered;
    uint64_t entered_ms;
};

/* A subscription of values was added. `ended` may be NULL. */
void replay_ended_enter(struct subscription *s,
                        const struct cursor_ended *ended);

/* For replay_wake.h: the time of the next query, the query itself, and the
 * update of the shard's state with its result. The query returns the next
 * `behind_ms`. */
uint64_t replay_ended_due_ms(const struct shard *shard);
uint64_t replay_ended_look(struct shard *shard, struct ended_query *query);
void replay_ended_follow(struct shard *shard,
                         const struct ended_state *log,
                         uint64_t behind_ms);

/* Complete the position of a replay of values that begins at `start`. Without
 * `from_cursor` it needs no earlier `null`, unless it has `told_ms`. */
void replay_ended_start(const struct subscription *s,
                        const struct replay_start *start,
                        struct replay_latest *latest);

/* Set `ended` in the cursor of a reader that replays or is about to. */
void replay_ended_stamp(const struct subscription *s, struct cursor *cursor);

/* Update it after a page, or with NULL for a live reader. One that polls visits
 * several nodes, and keeps the stamps of all so that none repeats itself. */
void replay_ended_update(const struct replay_ended *e,
                         const struct replay_page *page,
                         struct cursor_ended *ended);

/* A page is `unsynced` (log_page.h). Returns whether it must wait. */
bool replay_ended_awaits_sync(struct shard *shard);

/* Whether the page's members must be reset. `has_deleted`: the log may have
 * deleted a removal of their channels, at any time. */
bool replay_ended_lost(struct shard *shard,
                       struct replay_page *page,
                       const struct latest_marks *marks,
                       bool has_deleted);

/* Add the `null`s that are due to the page. `add` also moves its position to
 * the value's stamp. Both return false if the page has no room. */
typedef bool replay_ended_add_null(struct shard *shard,
                                   struct replay_page *page,
                                   const struct ended_value *value);
bool replay_ended_add(struct shard *shard,
                      struct replay_page *page,
                      replay_ended_add_null *add);

#endif
