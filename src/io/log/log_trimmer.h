/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what the log thread deletes in one turn.
 *
 * Events and the catalog reach the log by different ways. A new or returning
 * node can therefore store old values before it knows that their namespace
 * keeps them. Nothing is deleted or scrubbed for its age until the node has
 * heard from its peers and the log has applied their catalog. */
#ifndef IO_LOG_LOG_TRIMMER_H
#define IO_LOG_LOG_TRIMMER_H

#include "src/io/log/log_inbox.h"
#include "src/io/log/log_scrubber.h"

struct log_trimmer {
    struct log *log;
    struct log_inbox *inbox;
    struct log_scrubber *scrubber;
    struct metrics *metrics;
    uint64_t age_max_ms; /* 0: no limit */
    uint64_t sweep_ms;   /* see config_snapshot.h */
    uint64_t crowd_ms;   /* what is older goes, for the room of its origins */
    int64_t stepped_ms;  /* the steps of the clock that it has seen */
    bool hides;          /* it has logged that a downtime hides events */
    bool joining;        /* it may not have heard of the peers' catalog yet */
    bool backlog;        /* more may be too old than one run deletes */
};

/* Whether events that seem to have expired may be values. */
bool log_trimmer_lacks_catalog(struct log_trimmer *t);

/* Before a single node has readers: hide what expired while it was stopped. */
void log_trimmer_start(struct log_trimmer *t);

/* Expire events, tell the peers how far sources have aged out, and call
 * log_scrubber_review() with what the cluster is owed. RC_IO. */
int log_trimmer_review(struct log_trimmer *t, struct why *why);

/* Tell the log what the registry needs and allows. Each run does it too. */
void log_trimmer_configure(struct log_trimmer *t);

/* Delete what has left the log's limits: at least the `appended` events since
 * the last call, and as many bytes, so that a full log does not grow.
 * `refusing`: appends fail for lack of room. RC_IO. */
int log_trimmer_run(struct log_trimmer *t,
                    size_t appended,
                    bool refusing,
                    struct why *why);

/* Drop the values in `work->stale`, and return whether any was dropped. */
bool log_trimmer_drop_stale(struct log_trimmer *t, struct log_work *work);

#endif
