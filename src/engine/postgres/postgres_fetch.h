/* SPDX-License-Identifier: Apache-2.0 */
/* The READs of a topic: fetches their records from the log table, and ends a
 * READ whose next record does not continue what was sent. */
#ifndef ENGINE_POSTGRES_POSTGRES_FETCH_H
#define ENGINE_POSTGRES_POSTGRES_FETCH_H

#include "src/engine/postgres/postgres_topic.h"

struct postgres_read {
    bool active;
    uint32_t serial;
    uint64_t next;
    uint64_t last;      /* of the partition's head, when it was last seen */
    uint64_t sent_time; /* the timestamp of record `next` - 1; 0: unknown */
};

struct postgres_fetch {
    struct postgres_read reads[POSTGRES_TOPIC_PARTITIONS_MAX];
    uint32_t turn; /* the partition that the next fetch begins with */
    bool large;    /* the last fetch had a record that is not small */
};

/* Sends ENDED if the partition is being read. */
void postgres_fetch_end(struct postgres_fetch *fetch,
                        uint32_t partition,
                        const char *reason);

/* Sends the next records of all READs that are behind their `last`, bounded in
 * count and bytes. `ret_behind` says whether there was such a READ. */
enum postgres_outcome postgres_fetch_run(struct postgres_fetch *fetch,
                                         const struct postgres_topic *topic,
                                         struct postgres_link *link,
                                         bool *ret_behind);

#endif
