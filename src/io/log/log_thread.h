/* SPDX-License-Identifier: Apache-2.0 */
/* The log thread: the only writer of the log. A turn takes what its inbox has,
 * has the committer (src/node/commit/commit) make one append and one sync
 * of it, and gives every shard what has become visible. Between turns it mends
 * damaged records, forgets origins, and trims and scrubs the log in small
 * steps.
 *
 * When the disk fails, it ends the process. */
#ifndef IO_LOG_LOG_THREAD_H
#define IO_LOG_LOG_THREAD_H

#include "src/io/log/log_inbox.h"
#include "src/io/os/mailbox.h"
#include "src/node/common/metrics.h"
#include "storage/log/log.h"

struct erasure_progress;
struct log_scrubber;
struct log_thread;

struct log_thread_options {
    struct log *log;
    struct log_scrubber *scrubber;     /* borrowed; NULL: nothing is erased */
    struct erasure_progress *progress; /* borrowed; may be NULL */
    uint64_t scrub_after_ms;           /* for the scrubber */
    struct intake *intake;
    uint32_t shard_count;
    struct metrics *metrics;
    uint64_t seed;       /* of hashes that clients must not foresee */
    uint64_t age_max_ms; /* of events in the window; 0: no limit */
    uint64_t sweep_ms;   /* see config_snapshot.h */
    uint64_t quorum_timeout_ms;
    bool clustered; /* other nodes may have copies, see log_inbox_cluster() */
};

/* What was on disk and not visible when the node ended waits again. */
struct log_thread *log_thread_new(const struct log_thread_options *options);

/* Begin; shards[i] gets every batch from now on, as an offer or as mail, until
 * log_thread_stop(). */
void log_thread_start(struct log_thread *t, struct mailbox *const *shards);

/* What any thread has for it. */
struct log_inbox *log_thread_inbox(struct log_thread *t);

/* Before the start: be told, in the log thread, when events are on disk. */
void log_thread_on_append(struct log_thread *t,
                          void (*on_append)(void *context),
                          void *context);

/* Finish everything that waits, end, and free. Accepts NULL, and one that was
 * never started. */
void log_thread_stop(struct log_thread *t);

#endif
