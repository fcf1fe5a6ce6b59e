/* SPDX-License-Identifier: Apache-2.0 */
/* How far a replay has read, apart from its cursor.
 *
 * The start, the replay, its page and the page's request each hold one, and
 * copy it whole. Its bytes are also part of the key of a group, so that replays
 * share a page only if they would read the same. It has no padding, and a
 * member that the mode does not use is 0.
 *
 * Modes follow each other as LAST, PROBE, FORWARD, and a replay may begin with
 * any of them. A replay of values has the mode VALUES throughout. */
#ifndef NODE_REPLAY_REPLAY_POSITION_H
#define NODE_REPLAY_REPLAY_POSITION_H

#include <stdbool.h>
#include <stdint.h>

enum replay_mode {
    REPLAY_MODE_FORWARD, /* it delivers events in the order of their places */
    REPLAY_MODE_LAST,    /* it reads backwards, to the first of its events */
    REPLAY_MODE_PROBE, /* it reads backwards, to see if there is an older one */
    REPLAY_MODE_VALUES, /* it reads in rounds (replay_latest.h) */
};

/* As since_place: a live subscription to a namespace without history fell
 * behind, and is told that it was slow rather than given what it missed. */
#define REPLAY_SLOW UINT64_MAX

/* A probe that has read so many other records assumes that an event follows.
 * So a long run of erased events does not slow every poll. */
#define REPLAY_PROBES_MAX 8192

struct replay_back {
    uint64_t last;        /* so many events are yet to be found */
    uint64_t first_place; /* where reading forwards will begin, so far */
    uint64_t bytes;       /* with `before`: what the events may still take */
    uint64_t probes;      /* the records that the probe may still read */
    uint64_t filtered;    /* log_page.filtered_bytes, summed over its pages */
};

struct replay_latest {
    uint64_t removals_from; /* it needs no removal at an earlier place */
    uint64_t forgotten;     /* latest_marks.forgotten at its last page */
    uint64_t from_cursor;   /* its reader has had events, maybe of other nodes,
                               and that cursor is yet to be checked */

    /* For replay_ended.h. */
    uint64_t ended;      /* it has had the `null`s up to this stamp, */
    uint64_t told_ms;    /* and those that any node had by then; 0: none */
    uint64_t incomplete; /* the damage that may hide a value from it, or 0 */
};

/* A reader that the node has made wait also gets the events that have expired
 * or were superseded since the wait began, while the log has their content. */
struct replay_wait {
    uint64_t from;  /* lower places had expired by then; 0: it has not waited */
    uint64_t place; /* the last of the log then */
};

static inline bool replay_wait_covers(struct replay_wait wait, uint64_t place)
{
    return wait.from != 0 && place >= wait.from;
}

struct replay_position {
    uint32_t mode;          /* enum replay_mode */
    uint16_t only_retained; /* what had expired at since_place is not missed */
    uint16_t hides_past;    /* the events up to since_place become a gap */
    uint64_t place;         /* the next to read; 0: a probe has yet to begin */
    union {
        /* Events behind it are due even in a namespace without history. */
        uint64_t since_place;
        uint64_t horizon; /* of values: the last place of the round */
    };
    uint64_t until_place; /* with `before`: that covers no later event */
    struct replay_wait wait;
    struct replay_back back;
    struct replay_latest latest;
};

static inline bool replay_mode_is_back(enum replay_mode mode)
{
    return mode == REPLAY_MODE_LAST || mode == REPLAY_MODE_PROBE;
}

/* Reading backwards has found the start, or one that the probe has confirmed:
 * change to the next mode. */
void replay_position_turn(struct replay_position *position);

/* Abort unless the members fit the mode. */
void replay_position_check(const struct replay_position *position);

#endif
