/* SPDX-License-Identifier: Apache-2.0 */
/* One turn of the log thread: it takes the inbox's work, commits it, and then
 * maintains the log. log_thread.c runs the turns in a thread, and the simulator
 * runs them in simulated time. A failed write ends the process. */
#ifndef IO_LOG_LOG_TURN_H
#define IO_LOG_LOG_TURN_H

#include "src/io/log/log_crowd.h"
#include "src/io/log/log_ready.h"
#include "src/io/log/log_sources.h"
#include "src/io/log/log_thread.h"
#include "src/io/log/log_trimmer.h"
#include "src/node/commit/commit.h"

struct log_thread {
    struct log_thread_options options;
    struct log_inbox inbox;
    struct mailbox *const *shards;
    pthread_t thread;
    bool started;

    /* Of who waits for what is on disk; set before the start. */
    void (*on_append)(void *context);
    void *on_append_context;

    /* The thread's own. */
    struct commit *commit;
    struct log_scrubber *own_scrubber; /* if the options have none */
    struct log_work work;              /* mends wait here for their turns */
    struct log_crowd crowd;
    struct log_ready ready;
    struct log_sources sources;
    struct log_trimmer trimmer;
    uint64_t trimmed_ms;
    uint64_t trim_at_bytes; /* of records: the next trim is due then */
    unsigned commits;       /* since the last trim */
    size_t appended;        /* events, since then */
    uint64_t round;         /* the last that replication was woken for */
    uint64_t forks_told;
    uint64_t slow_score; /* see time_write() */
    uint64_t slow_ms;    /* the end of the last slow write */
    bool clock_is_wrong;
    bool sent_eagerly; /* since the start */
    bool refusing;     /* said so already */
    bool journal_told; /* that it cannot be created */

    /* From log_turn_begin(), for log_turn_run(). */
    struct moment now;
    struct why why;
    bool appends;
};

/* When the next turn is due if no work arrives, on the monotonic clock. */
uint64_t log_turn_due_ms(const struct log_thread *t);

/* Give the inbox's work to the committer. Without any, wait for it until
 * `until_ms`. False: the inbox was stopped, and no work is left. */
bool log_turn_take(struct log_thread *t, uint64_t until_ms);

/* What precedes the write: deliver what has become safe, name the new events,
 * and offer them to the peers. */
void log_turn_begin(struct log_thread *t);

/* The write, and the rest of the turn. */
void log_turn_run(struct log_thread *t);

/* After the last turn: save what is visible, and empty the journal. */
void log_turn_finish(struct log_thread *t);

/* End the process, because the log has failed. A cluster node first lets its
 * pings say so (PEER_DISK_FAILED), for a short time that does not depend on the
 * peers. No turn runs meanwhile, so nothing more is acknowledged or shown. */
_Noreturn void log_turn_exit(struct log_thread *t);

/* For commit_options.answer: post a batch to the shards that it responds to. */
void log_turn_answer(void *context, struct batch *batch);

#endif
