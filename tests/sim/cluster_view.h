/* SPDX-License-Identifier: Apache-2.0 */
/* What one subscriber has seen, from its first subscribe on, wherever it goes:
 * every event for it, once, each publisher's in order, and where it has none, a
 * gap that it was told of. Knows frames only as their members. */
#ifndef TESTS_SIM_CLUSTER_VIEW_H
#define TESTS_SIM_CLUSTER_VIEW_H

#include "tests/sim/cluster_filter.h"

enum view_begin {
    VIEW_PLAIN,   /* no cursors: it begins anew with each connection */
    VIEW_CURSORS, /* what comes from now on */
    VIEW_PAST,    /* all, or the last */
};

/* In `seen`. PASSED: hidden as the duplicate of an event that is still due. */
enum { UNSEEN, SEEN, TOLD, PASSED };

struct check_view {
    struct check *check;
    size_t index;
    enum view_begin begin;
    const char *pattern;
    bool matches[WORLD_ALL_CHANNELS];
    uint64_t not_before_ms;   /* earlier events are not for it */
    struct sim_filter filter; /* view_new() leaves it as it is */
    bool on;
    bool begun;
    bool resumes; /* it is plain, and its user has asked for `pattern` before */
    size_t node;
    uint64_t asked_ms;
    uint64_t asked_place;    /* the last of that node when it was asked */
    uint64_t asked_identity; /* of that disk */
    uint64_t asked_lost;     /* its reports of a lost resume of `pattern` */
    size_t event_then;       /* so many events were known when it began */
    uint64_t fact_then;
    struct vector had_then; /* by its node; empty after an event or a move */
    struct vector start;
    struct vector at;
    struct vector resumed; /* `at` when it came to this node */
    /* By channel and copies: of all that it has seen, the last to be sent. */
    const struct check_event *newest[WORLD_CHANNELS][EVENT_COPIES_MAX];
    uint8_t *seen;  /* by event: seen, or told that it is gone */
    bool *spared;   /* by event: passed without either, under an excuse */
    uint32_t *last; /* by connection and channel: the last number */
};

void view_init(struct check_view *v, struct check *c, size_t index);
void view_done(struct check_view *v);

/* A subscriber comes to be. */
void view_new(struct check_view *v, const char *pattern, enum view_begin begin);

/* What it is told: that it is subscribed at `node` (`cursor`: len 0 for a plain
 * one), events, gaps; and that its connection is no more. */
void view_on(struct check_view *v, size_t node, struct bytes cursor);
void view_data(struct check_view *v,
               struct bytes content,
               struct bytes channel,
               struct bytes cursor);
struct view_gap {
    struct bytes reason;
    struct bytes from;
    struct bytes to;
    struct bytes missed; /* len 0: not told */
};
void view_gap(struct check_view *v, const struct view_gap *gap);

/* The erased events within the gap are told of, and the reader stays where it
 * is. */
void view_erased(struct check_view *v, const struct view_gap *gap);
void view_off(struct check_view *v);

/* A page of history ends: all up to that cursor has been in it. */
void view_next(struct check_view *v, struct bytes cursor);

/* Whether a node must know the cursor that it has. */
bool view_knows(const struct check_view *v, size_t node);

/* Whether its node has this event for it, and nothing excuses leaving it out.
 */
bool view_is_owed(const struct check_view *v, const struct check_event *e);

/* The number of an event that it still lacks although somebody has it; 0:
 * none. */
uint64_t view_lacks(const struct check_view *v);

#endif
