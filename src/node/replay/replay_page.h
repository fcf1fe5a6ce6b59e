/* SPDX-License-Identifier: Apache-2.0 */
/* A page of the log, rendered for the replays of one group (replay_queue.h).
 * The part that their frames have in common is made once, so a crowd that
 * reconnects costs little more than the same crowd live.
 *
 * A shard reads one page at a time, and no more than fits a send buffer. */
#ifndef NODE_REPLAY_REPLAY_PAGE_H
#define NODE_REPLAY_REPLAY_PAGE_H

#include "proto/appsync/answer.h"
#include "src/node/delivery/delivery.h"
#include "src/node/delivery/reader_trace.h"
#include "src/node/replay/log_page.h"
#include "src/node/replay/replay.h"

struct replay_group;
struct shard;

/* The page that is being read. */
struct replay_page {
    struct replay_group *group; /* NULL: none */

    /* The member for which it is made. Unless the group is shared, the others
     * would get the same page. */
    const struct replay *representative;

    struct replay_share *share;  /* NULL: it is read for `representative` */
    enum replay_mode mode;       /* in which it is read */
    struct replay_position next; /* where the page after it begins */
    struct vector begin;       /* their cursor behind what had gone, widened */
    struct vector at;          /* theirs behind it */
    struct delivery_mark mark; /* its events are the suffixes behind it */
    size_t bytes;              /* of frames, about */
    size_t filtered_bytes;     /* as in struct log_page */
    uint64_t bytes_max;
    uint64_t count; /* of events */
    uint64_t count_max;
    bool exhausted;       /* the search has ended with too few events */
    bool older;           /* the probe has found an older event */
    uint64_t until_place; /* the last that the replay reads, for now */
    const struct vector *until_at; /* what it has by then */
    bool finished;                 /* its last event ends the members' stream */
    bool gapped;                   /* `gap` comes before its events */
    bool ended;                    /* what comes next is not for this page */
    bool barred;                   /* and lies beyond their allowed_place */
    bool corrupt;                  /* something was, behind what it has */
    struct answer_gap gap;

    /* Of a replay of values (replay_latest.h). */
    uint64_t complete_place; /* its members lack values until they pass it */
    bool waits;              /* the log has yet to find the values */
    bool nulls_left;         /* replay_ended.h has more for the next page */
    uint64_t oldest_ms;  /* the lowest time of its values; 0 if it has damage */
    struct vector known; /* they need no removal that this covers */
    uint32_t link_counts[SUBSCRIPTION_PATTERNS_MAX]; /* `count`, by pattern */

    /* The vector of the snapshot that its members are within once they have had
     * the page. It is empty if there is none, and so in every other replay. */
    struct vector snapshot;

    struct reader_trace_passes passes;
    uint64_t passed_count; /* `count` at the last of those */
};

/* Say what page is to be read next; false when nobody wants one. It is fanout's
 * one page from then until replay_give(), and what `ret` points to is valid as
 * long. */
bool replay_page_next(struct shard *shard, struct log_page_request *ret);

/* Begin the page anew, for a member of its shared group. */
void replay_page_begin(struct shard *shard,
                       struct replay_page *page,
                       const struct replay *representative);

/* Make it of what was read forwards. False: some of that has left the log
 * meanwhile, and it is to be read again. */
bool replay_page_take(struct shard *shard,
                      struct replay_page *page,
                      const struct log_page *read);

#endif
