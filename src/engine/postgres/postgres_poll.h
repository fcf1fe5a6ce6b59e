/* SPDX-License-Identifier: Apache-2.0 */
/* Looks at the outbox and the heads of an open topic with one statement.
 *
 * While an old snapshot is open, as during a dump, PostgreSQL keeps every moved
 * row and every version of a head, and each poll would walk over all of them.
 * So while a topic is idle and its polls are costly, a cheap probe replaces
 * most of them. */
#ifndef ENGINE_POSTGRES_POSTGRES_POLL_H
#define ENGINE_POSTGRES_POSTGRES_POLL_H

#include "src/engine/postgres/postgres_fetch.h"

#define POSTGRES_POLL_MS_MAX 50 /* between two polls or probes */

struct postgres_poll {
    /* The bounds. `firsts` are current only after a poll that wanted them. */
    uint64_t firsts[POSTGRES_TOPIC_PARTITIONS_MAX];
    uint64_t lasts[POSTGRES_TOPIC_PARTITIONS_MAX];

    bool outbox_filled;
    uint64_t oldest; /* a hash that tells the outbox's oldest row from others */
    uint64_t oldest_bytes;

    uint64_t pages; /* that the last poll of all bounds read */
    uint64_t polled_ms;
    uint64_t active_ms; /* when there last was a new row */

    /* What the probe before the last poll found, if there was one. */
    bool probed;
    uint64_t snapshot;
    uint64_t inserts;
};

/* Updates `poll` and the READs, and ends those that the log cannot continue.
 * Without `all_bounds` it may look only at the partitions that are read. */
enum postgres_outcome postgres_poll_run(struct postgres_poll *poll,
                                        struct postgres_fetch *fetch,
                                        const struct postgres_topic *topic,
                                        struct postgres_link *link,
                                        bool all_bounds);

#endif
