/* SPDX-License-Identifier: Apache-2.0 */
/* A sink's cursor passes an event that is delivered, but also one that is
 * parked or lost in a gap, and it begins behind others. The ledger lists these
 * exceptions, so that every other event behind the cursor is known to be
 * delivered, without a record of each.
 *
 * The lists are bounded. When an entry is discarded, the ledger gives up its
 * claim about that entry's events and all that precede them.
 *
 * It keeps fewer than SINK_LEDGER_GAPS_MAX gaps when there are more than 64
 * origins. A gap that reaches back before the last restart, rewind or takeover
 * is unsure, because the earlier run may have delivered its events.
 *
 * `weir explain` derives its verdicts from this ledger and from the positions
 * of subscriptions, so some are `unknown`. A record of each delivery would
 * multiply the cost of a fan-out. */
#ifndef NODE_SINK_SINK_LEDGER_H
#define NODE_SINK_SINK_LEDGER_H

#include "base/buffer.h"
#include "base/event/event.h"
#include "base/event/vector.h"

#define SINK_LEDGER_GAPS_MAX 8
#define SINK_LEDGER_PARKED_MAX 256

enum sink_ledger_entry {
    SINK_LEDGER_DELIVERED,
    SINK_LEDGER_PARKED, /* and not delivered since */
    SINK_LEDGER_GAP,
    SINK_LEDGER_GAP_UNSURE, /* some of its events may have been delivered */
    SINK_LEDGER_BEFORE_START,
    SINK_LEDGER_FORGOTTEN,
};

/* Begins zeroed. The vectors are compact; NULL covers nothing. */
struct sink_ledger {
    uint64_t channels;      /* a hash of the patterns that it is true for */
    struct vector *start;   /* the sink began behind these events */
    struct vector *since;   /* it makes no claim about these */
    struct vector *earlier; /* they existed before this run; not stored */
    struct vector *listed;  /* covers all parked events and gaps */
    struct sink_ledger_gap {
        struct vector *from;
        struct vector *to;
        uint64_t channel; /* its hash; 0: all of the sink's */
        bool unsure;
    } gaps[SINK_LEDGER_GAPS_MAX];
    size_t gap_count;
    struct vector_entry *parked; /* the oldest first */
    size_t parked_count;
    bool changed; /* the caller resets it */
};

void sink_ledger_done(struct sink_ledger *l);

/* The sink is new, and begins behind `at`. */
void sink_ledger_start(struct sink_ledger *l, const struct vector *at);

/* Make no claim about the events up to `at`. */
void sink_ledger_forget(struct sink_ledger *l, const struct vector *at);

/* The sink continues from `at`, so it handles all later events again. */
void sink_ledger_resume(struct sink_ledger *l, const struct vector *at);

/* A run of the sink starts while the log is at `present`. An earlier run may
 * have delivered any of these events: the cursor may have been rewound, held
 * back by a blocked channel, or not saved before a crash. */
void sink_ledger_follow(struct sink_ledger *l, const struct vector *present);

/* `channel` is empty for a gap in all of the sink's channels. */
void sink_ledger_gap(struct sink_ledger *l,
                     const struct vector *from,
                     const struct vector *to,
                     struct bytes channel);
void sink_ledger_parked(struct sink_ledger *l, const struct event *event);
void sink_ledger_delivered(struct sink_ledger *l, const struct event *event);

/* What became of an event of the sink's channels that the sink has passed. */
enum sink_ledger_entry sink_ledger_find(const struct sink_ledger *l,
                                        struct vector_entry event,
                                        struct bytes channel);

/* As bytes, and back into a zeroed one. False: it stays zeroed. */
void sink_ledger_print(const struct sink_ledger *l, struct buffer *out);
bool sink_ledger_parse(struct bytes text, struct sink_ledger *ret);

#endif
