/* SPDX-License-Identifier: Apache-2.0 */
/* Readers that page backwards, or that ask for batches, the end of a replay and
 * the end of a stream. Publishers mark some events as ends while these run.
 *
 * A page or a batch lies between two cursors. It must have every event between
 * them that is intact on the node's disk, and no event from outside. */
#ifndef TESTS_SIM_CLUSTER_READER_H
#define TESTS_SIM_CLUSTER_READER_H

#include "tests/sim/cluster_client.h"

enum sim_reader_kind {
    READER_BACKWARDS, /* history with `before` */
    READER_LIVE,      /* an event stream with `batch` and `live` */
    READER_UNTIL,     /* the same with `until=end` */
    READER_KINDS,
};

struct sim_reader {
    struct sim_client client; /* first: its way casts it to the reader */
    struct sim_readers *all;
    enum sim_reader_kind kind;
    struct check_view view; /* only for its pattern, filter and position */
    struct vector shown;    /* by the node when the reader connected */
    bool from_start; /* it has asked for all retained events, and awaits its
                        cursor */
    bool complete;   /* and for a gap if there were earlier ones */
    size_t mended;   /* by then, in the whole cluster */
    size_t limit;
    bool known; /* its node had to know its cursor */
    bool live;  /* this connection was told so */
    bool ended; /* its last event was an end */
    size_t cursor_len;
    char cursor[CURSOR_TEXT_MAX];
};

struct sim_readers {
    bool on;
    uint64_t random;
    size_t pages;
    size_t batches;
    size_t ends;
    struct sim_reader readers[READER_KINDS];
};

void sim_readers_init(struct sim_readers *all,
                      struct sim_clients *clients,
                      uint64_t seed,
                      bool on);
void sim_readers_done(struct sim_readers *all);
void sim_readers_step(struct sim_readers *all);

#endif
