/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's query for the values that have expired or were erased
 * (storage/index/index_ended.h, src/node/replay/replay_ended.h). */
#ifndef BASE_EVENT_ENDED_H
#define BASE_EVENT_ENDED_H

#include "base/bytes.h"

/* Such a value stays in the log for this long, or for the log's age limit. */
#define ENDED_KEEP_MS (UINT64_C(10) * 60 * 1000)

/* Linked nodes are taken to end a value within this time of each other. */
#define ENDED_LAG_MS (UINT64_C(60) * 1000)

struct ended_value {
    uint64_t stamp; /* when it ended in this process, in a sequence's units */
    uint64_t origin;
    uint64_t sequence;
    uint64_t time_ms; /* as in its record: an engine's time, or a version */
    struct bytes channel;
};

struct ended_state {
    uint64_t stamp;     /* later ones are higher */
    uint64_t forgotten; /* the highest of a value that has left the log */
    uint64_t opened_ms; /* when the stamps began */
    uint64_t prior_ms;  /* what earlier processes deleted had ended by then */
    uint64_t lag_ms;    /* the limit above, as it applies to this log */

    /* Since when the node may lack a member's erasures: 1 if since before its
     * start, and 0 if it has them all. */
    uint64_t partial_ms;

    /* 0: no damaged record may hide a value. It changes with each repair. */
    uint64_t damage;
    bool any; /* a value has ended in this process */
};

struct ended_query {
    struct bytes channel; /* len 0: all channels */
    uint64_t after;       /* the stamps in (after, until] */
    uint64_t until;

    /* Without `channel`, skip the values that every node had ended by then. */
    uint64_t told_ms;

    /* Called in the order of stamps, under the index's lock, until it returns
     * false. With NULL, only the results below are set. */
    bool (*visit)(void *context, const struct ended_value *value);
    void *context;

    size_t count; /* at most so many values match */
    struct ended_state state;
};

#endif
