/* SPDX-License-Identifier: Apache-2.0 */
/* What must hold in namespaces with `keep = latest` (doc/reference/latest.md).
 *
 * A write wins over each that its node had when it took it, whatever the clocks
 * say. Together with cluster_order.h, the last acknowledged write thus wins
 * wherever the ordering guarantee applies.
 *
 * A reader folds its events into a map. No entry goes back to an earlier write.
 * At `live` the map is as new as the node was when the reader asked, and in the
 * end every map is what a new snapshot gives: each channel's winner, or nothing
 * if that is a removal or is erased.
 *
 * If no disk has an intact copy of an event, its channel is excused until a
 * later write wins. */
#ifndef TESTS_SIM_CLUSTER_LATEST_H
#define TESTS_SIM_CLUSTER_LATEST_H

#include "tests/sim/cluster_check.h"

/* Publishers. */

size_t latest_choose_channel(uint64_t *random);

/* Whether that write is the event `null`. It carries its number in the spaces
 * around it, which check_number() reads. */
bool latest_is_null(size_t channel, uint64_t number);
size_t latest_print_null(uint64_t number, char *ret, size_t size);

/* Disks. */

/* The node has that record. Call it before `e` is marked as stored. */
void latest_offered(struct check *c,
                    size_t node,
                    struct check_event *e,
                    const struct record *record);
void latest_stored(struct check *c,
                   size_t node,
                   struct check_event *e,
                   const struct record *record);

/* The node no longer has the event, because of a fault. */
void latest_lost(struct check *c,
                 size_t node,
                 struct check_event *e,
                 bool damaged);

/* The node forgets a removal. */
void latest_forgot(struct check *c, size_t node, const struct disk_record *r);

/* Whether a node has yet to repair a winner of which another has a copy. */
bool latest_awaits_repair(const struct check *c);

/* Readers. */

struct latest_entry {
    const struct check_event *event; /* the last that it got; NULL: none */
    const struct check_event *floor; /* the next must not be older */
    const struct check_event *shown; /* the node's winner when it asked */
    bool has_value;
    bool moved; /* a plain reader has come to another process since */
};

struct latest_map {
    struct check *check;
    size_t index;
    size_t node;
    uint64_t asked_ms;
    const char *pattern;
    bool plain;        /* it has no cursors */
    bool told_corrupt; /* a gap says that its map may lack values */
    struct latest_entry entries[WORLD_ALL_CHANNELS];
};

void latest_clear(struct latest_map *m);

/* A plain reader reconnects, and may get older values from its new node. */
void latest_resumes(struct latest_map *m, bool moved);

/* The reader sends a request to `node`, with the cursor `at`. */
void latest_asks(struct latest_map *m, size_t node, const struct vector *at);

/* It gets an event; a plain one is not told the `channel`. */
void latest_given(struct latest_map *m,
                  struct bytes channel,
                  struct bytes content);

/* It is told that it has caught up. */
void latest_live(struct latest_map *m);

/* Whether it has each channel's winner; otherwise `ret` says what it lacks. */
bool latest_is_final(const struct latest_map *m, char ret[CHECK_TEXT_BYTES]);

/* Whether it lacks a winner that may be erased. Nodes hide that before their
 * disks show it. */
bool latest_may_await_scrub(const struct latest_map *m);

/* Whether the map has a value that must expire before the run ends. */
bool latest_awaits_expiry(const struct latest_map *m);

#endif
