/* SPDX-License-Identifier: Apache-2.0 */
/* One read of the log for many filtered replays.
 *
 * Such replays each have their own place and filter, so no two want the same
 * page. If each parsed every event, a crowd would advance more slowly than the
 * log. So those of the same topics form one *shared* group (replay_queue.h).
 * Its page is read without any reader's limits, each event is parsed once, and
 * the page serves every member whose place lies in it.
 *
 * Each page begins at the member that is furthest behind, so the group collects
 * its members on its way to the present. It admits no more after its first
 * page, because they could hold it back for ever. A member stays for as long as
 * its socket takes each page at once, even if it is the last one.
 *
 * The backward searches of `last` share their reads in the same way. They only
 * count matches there, and each reads its final page by itself.
 *
 * Only retained events are the same for all readers. So the page ends before
 * anything that could be a gap, and the members near that place read *alone*
 * until they are past it. So does a member whose matches fill its own pages. */
#ifndef NODE_REPLAY_REPLAY_SHARE_H
#define NODE_REPLAY_REPLAY_SHARE_H

#include "src/node/replay/log_page.h"

struct replay;
struct replay_group;
struct shard;

struct replay_share {
    struct subscription *unlimited; /* for which the page is read */
    uint64_t from;                  /* the first place of the page */
    uint64_t end;                   /* the last place that all can share */
    bool back;    /* it is a search: the page runs down from `from` to `end` */
    bool cut;     /* a possible gap follows `end` */
    bool present; /* nothing follows `end` */
    struct vector at;     /* the page leaves out the events that this covers */
    struct vector passed; /* covers those and the page's records */

    /* These have an element for each record up to `end`. */
    size_t count;
    const struct log_page_record *records;
    struct filter_event *events;

    /* subscription_event_bits(), or 0 for a record that is no event of theirs.
     */
    uint32_t *bits;

    size_t cost;         /* of the work so far, in bytes of output */
    struct log_page own; /* see replay_share_select() */
};

/* The member at which the group's next page begins. */
struct replay *replay_share_first(struct replay_group *group);

/* Turn the request of that member into one for the whole group. */
struct replay_share *replay_share_new(const struct replay *first,
                                      struct log_page_request *request);
void replay_share_free(struct replay_share *share);

/* Find the part of `read` that all members can share. `read` must last as long
 * as the share. */
void replay_share_take(struct shard *shard, const struct log_page *read);

/* Move a searching member back over the page. */
void replay_share_search(struct replay_share *share, struct replay *replay);

/* Set `own` to what the member would have read by itself. False: that has no
 * event for it, and does not reach the present, so `own` is not set. */
bool replay_share_select(struct replay_share *share,
                         const struct replay *replay);

#endif
