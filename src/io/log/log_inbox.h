/* SPDX-License-Identifier: Apache-2.0 */
/* What other threads have for the log's thread, which takes all of it at once:
 * what comes during one sync is its next turn (group commit without a timer).
 *
 * While the peers sync what was committed last, publishes that will wait for
 * them as well gather, until there are as many events as those, and for some
 * milliseconds at the most. Else, the publishers that wait in line would be
 * spread over many small transactions.
 *
 * After a slow write, the peers' events gather too, for at most three quarters
 * of its time. The copies are then about to be confirmed, and a new write would
 * delay those acknowledgements by a whole sync.
 *
 * All functions but log_inbox_take() and what is said to be otherwise are for
 * any thread.
 *
 * Commits have no fixed delay, because that would slow an idle node, and a busy
 * one batches by itself. */
#ifndef IO_LOG_LOG_INBOX_H
#define IO_LOG_LOG_INBOX_H
#include "src/io/os/mailbox.h"

#include "base/container/list.h"
#include "base/event/order.h"
#include "base/event/vector.h"
#include "cluster/shared/registry.h"
#include "src/io/log/log_mend.h"
#include "src/node/commit/commit.h"
#include "src/node/config/config_snapshot.h"

#include <pthread.h>
#include <stdatomic.h>

/* What the cluster has on disk, see commit_cluster(). */
struct log_cluster {
    struct vector safe;
    size_t reach;
    bool clock_is_wrong; /* see commit_clock() */
};

/* One turn's work. */
struct log_work {
    struct list publishes;          /* struct publish */
    struct list batches;            /* of peers, see commit_store() */
    struct list mends;              /* struct log_mend */
    struct config_snapshot *config; /* a reference; NULL: as before */
    uint64_t *nodes; /* see log_inbox_prune(); NULL: nothing to prune */
    size_t node_count;
    uint64_t *stale; /* see log_inbox_stale(); NULL: none */
    size_t stale_count;
    uint64_t edition; /* see log_inbox_config() */
    bool cluster_changed;
    bool order_changed;
    struct order_state order; /* see commit_order() */
    struct mailbox *shown;    /* see log_inbox_flush(); NULL: nobody waits */
};

struct log_inbox {
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    struct log_work work; /* that has come */
    size_t event_count;   /* in its publishes */
    bool urgent;          /* a publish or batch needs no other copy */
    size_t wake_count;    /* so many events are worth waking the thread */
    pthread_cond_t configured;
    bool configuring; /* the log has yet to apply a snapshot */
    struct log_cluster cluster;
    bool stopping;
    bool awaits_order;            /* a new one is worth waking the thread */
    struct order_request request; /* see log_inbox_request() */
    struct order_eager *eager;    /* likewise */
    struct vector received;       /* see log_inbox_received() */

    atomic_size_t mending;        /* mends that are not done */
    _Atomic uint64_t linked_from; /* see struct log_owed */
    _Atomic uint64_t any_from;
    _Atomic uint64_t removals_from;
    atomic_bool complete; /* see hub_values_complete() */
    atomic_size_t mended; /* records, ever */

    _Atomic uint64_t forgotten_version; /* see log_crowd_set_complete() */

    atomic_bool clock_unchecked; /* see src/io/cluster/cluster_clock.h */
    atomic_bool failed;          /* see log_turn_exit() */

    struct registry *registry; /* NULL: no catalog comes from peers */
    _Atomic uint64_t edition;  /* the last that the log thread has applied */

    /* The taker's own. */
    uint64_t gather_until_ms; /* of publishes */
    uint64_t hold_until_ms;   /* of batches; never later */
    uint64_t write_ms;        /* that the last write took */
};

void log_inbox_init(struct log_inbox *in);
void log_inbox_done(struct log_inbox *in); /* frees what nobody took */

/* Before the threads start, in a cluster. The log has the catalog of
 * `registry`, which may be NULL. */
void log_inbox_join(struct log_inbox *in, struct registry *registry);

/* No work yet; and work that will not be done, freed. */
void log_inbox_begin(struct log_work *work);
void log_inbox_drop(struct log_work *work);

/* Take over a list of struct publish; the list is empty then. */
void log_inbox_publish(struct log_inbox *in, struct list *publishes);

/* Take over a batch that a peer sent. */
void log_inbox_store(struct log_inbox *in, struct batch *batch);

/* Take over what makes damaged records whole. */
void log_inbox_mend(struct log_inbox *in, struct log_mend *mend);

/* Who may send more events of its own: now is the time to forget others, see
 * log_prune(). Takes over `nodes`. */
void log_inbox_prune(struct log_inbox *in, uint64_t *nodes, size_t count);

/* Places for log_stale_drop(), instead of those that still wait. Copied. */
void log_inbox_stale(struct log_inbox *in,
                     const uint64_t *places,
                     size_t count);

/* Apply the retention of this snapshot, see log_window_change(); NULL: the last
 * one still holds. It has the catalog as of this edition of the registry. */
void log_inbox_config(struct log_inbox *in,
                      struct config_snapshot *config,
                      uint64_t edition);

/* Block until the log has applied every snapshot, or until `until_ms`. */
void log_inbox_await_config(struct log_inbox *in, uint64_t until_ms);

/* For the log thread, when it has applied the snapshot that it took. */
void log_inbox_configured(struct log_inbox *in);

/* Whether the catalog has changes that the log has not applied. Events may then
 * be values although the log takes them for ordinary ones. */
bool log_inbox_is_behind(struct log_inbox *in);

/* In place of what was said before. */
void log_inbox_cluster(struct log_inbox *in, const struct log_cluster *cluster);

/* Likewise. The thread takes it with its next turn, and is woken only while
 * publishes wait for it. */
void log_inbox_order(struct log_inbox *in, const struct order_state *order);

/* What the committer asks of replication, and the eager events that nobody has
 * taken yet. Those may be NULL, and the caller frees them. */
struct order_request log_inbox_request(struct log_inbox *in,
                                       struct order_eager **ret_eager);

/* No event of this two-copy origin beyond the result is on its way to the log.
 */
uint64_t log_inbox_received(struct log_inbox *in, uint64_t origin);

/* For the log's thread alone, before a step. Takes over `eager`. */
void log_inbox_offer(struct log_inbox *in, struct order_eager *eager);

/* For the log's thread alone. It withdraws the offer. */
void log_inbox_ask(struct log_inbox *in, const struct commit *commit);

/* For the log's thread alone: a write has just ended. */
void log_inbox_written(struct log_inbox *in, uint64_t began_ms);

/* Post MAIL_SHOWN there, once the shards have been sent the events that are on
 * disk by now (log_ready.h). */
void log_inbox_flush(struct log_inbox *in, struct mailbox *shown);

/* Nothing more will come: finish what is there. */
void log_inbox_stop(struct log_inbox *in);

/* For the log's thread alone: add all that has come, but for what
 * gathers, to `ret`, and set `ret_cluster` when that has changed. `under_way`
 * is how many events wait for copies. With nothing there, wait until
 * `until_ms`, and no longer than a second. False after log_inbox_stop(). */
#define LOG_INBOX_WAIT_MS_MAX 1000
bool log_inbox_take(struct log_inbox *in,
                    size_t under_way,
                    uint64_t until_ms,
                    struct log_work *ret,
                    struct log_cluster *ret_cluster);

/* Until when log_inbox_take() would wait; 0: not at all; or MOMENT_NEVER. The
 * caller excludes other threads. */
uint64_t log_inbox_due_ms(const struct log_inbox *in, size_t under_way);

#endif
