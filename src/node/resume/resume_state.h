/* SPDX-License-Identifier: Apache-2.0 */
/* The state that the files of this folder share. */
#ifndef NODE_RESUME_RESUME_STATE_H
#define NODE_RESUME_RESUME_STATE_H

#include "base/moment.h"
#include "src/node/resume/resume_entry.h"

/* A connection that has had a resumable subscription. */
struct resume_session {
    struct list node; /* in the table */
    struct client *client;
    struct list entries;
    uint32_t ping; /* the number of the last one sent */

    /* While its output waits for a new record to reach the disk. */
    struct list saving_node;
    uint64_t saving_edition;
    uint64_t saving_until_ms;
};

/* One for each shard. Its deadlines are on the monotonic clock. */
struct resume_table {
    uint64_t owner;
    uint64_t last_claim;
    uint64_t round_count;
    struct list sessions;
    struct list saving;
    uint64_t saving_ms;

    /* The last two are NULL while there is no session. */
    uint64_t round_ms;
    struct moment marked;
    struct resume_position *mark;      /* as last written */
    struct resume_position *next_mark; /* what the last round asked for */
    struct resume_position *walked;    /* a copy of the shard's vector */

    uint64_t sweep_ms;
    char sweep_cursor[REGISTRY_KEY_BYTES_MAX];
};

#endif
