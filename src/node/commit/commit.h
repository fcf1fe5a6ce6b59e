/* SPDX-License-Identifier: Apache-2.0 */
/* The committer: the log thread's core. It names the events of this node's
 * publishers, takes those of its peers, has all that waits appended in one
 * transaction, and says which batches have become visible.
 *
 * One turn: hand over all that has come (commit_publish(), commit_store(), what
 * the cluster says), then commit_begin() and commit_step() once, then
 * commit_take() until there is no more. What has come is one transaction of the
 * log, up to a bound, so a busy node makes larger batches and not more of them.
 *
 * Pure: the log is behind a table of functions, time comes in with each call.
 * All calls come from the log thread.
 *
 * With `durability = memory` a response leaves before its commit, and a crash
 * must not reuse its sequence. So sequences are reserved on disk five seconds
 * ahead, and the first publish after a pause waits for its commit.
 *
 * Such events are still synced, so a response can wait for the previous sync.
 * MDB_NOSYNC would apply to the whole log, and a power failure could then
 * damage other namespaces. */
#ifndef NODE_COMMIT_COMMIT_H
#define NODE_COMMIT_COMMIT_H

#include "base/event/order.h"
#include "base/moment.h"
#include "base/why.h"
#include "src/node/commit/sequencer.h"
#include "src/node/commit/visibility.h"
#include "src/node/common/metrics.h"

/* What the committer needs of the log, as storage/log/log.h has it. `append`,
 * `move` and `skip` return 0 only when it is on disk; RC_IO: the log has failed
 * for good; anything else: nothing was written. */
struct commit_log {
    void *context;

    /* The highest that the log ever had of an origin, be it trimmed since. */
    uint64_t (*last_sequence)(void *context, uint64_t origin);

    /* The place of the last record, which may be damaged. */
    uint64_t (*last_place)(void *context);

    /* Put events at the end, and set the place of each. */
    int (*append)(void *context,
                  struct event *const *events,
                  size_t count,
                  struct why *why);

    /* Give events that are in the log, the newest of their origins, new places
     * at the end. */
    int (*move)(void *context,
                struct event *const *events,
                size_t count,
                struct why *why);

    /* Have the origin of a skip (batch.h) without the events that are lost. */
    int (*skip)(void *context, const struct batch *skip, struct why *why);

    /* Readers may see so much from now on; `all`: everything that is on disk,
     * as soon as it is. */
    void (*show)(void *context,
                 bool all,
                 uint64_t place,
                 const struct vector *visible);

    /* The event of the channel that has this idempotency key. RC_NOT_FOUND:
     * none has; anything else: it is not known. */
    int (*find_key)(void *context,
                    struct bytes channel,
                    struct bytes key,
                    uint64_t *ret_origin,
                    uint64_t *ret_sequence);

    /* Whether a visible event has the channel and key of one at a lower place.
     */
    bool (*is_duplicate)(void *context, const struct event *event);

    /* index_latest_stamp() and index_latest_mark(), for namespaces that keep
     * values (storage/index/index_latest.h). */
    void (*stamp)(void *context,
                  struct event *const *events,
                  size_t count,
                  size_t own_count);
    void (*mark_lost)(void *context, struct event *const *events, size_t count);

    /* Names that the local origin may have given away, see log_reserve(). */
    uint64_t (*reserved)(void *context);
    void (*reserve)(void *context, uint64_t sequence);
};

struct erasure_copies;
struct erasure_progress;
struct erasure_table;

struct commit_options {
    struct commit_log log;
    uint64_t identity;      /* of the node */
    bool alone;             /* there is no cluster: its own disk is enough */
    struct vector visible;  /* at the start: what readers were given, */
    uint64_t visible_place; /* and up to where */
    uint64_t doubted; /* after a crash: the highest sequence that may have been
                         sent eagerly (base/event/order.h); else 0 */
    uint64_t quorum_timeout_ms;
    uint64_t seed; /* of hashes that clients must not foresee */
    uint32_t shard_count;
    struct intake *intake;
    struct metrics *metrics;

    /* Events that these cover are stored blank. All may be NULL. */
    const struct erasure_table *erasures;
    struct erasure_copies *copies;
    struct erasure_progress *progress;

    /* Called within commit_begin(): answers that need not wait for its commit,
     * in a batch without events, whose reference is the callee's. */
    void (*answer)(void *context, struct batch *batch);
    void *answer_context;

    /* Called within commit_begin(): an own origin continues after `last`.
     * `next` is its first event since the start, or UINT64_MAX at the end of a
     * doubt. */
    void (*continues)(void *context, struct vector_entry last, uint64_t next);
    void *continues_context;
};

struct commit;

/* `options` are copied; the intake, the metrics and the contexts are borrowed
 * until it is freed. */
struct commit *commit_new(const struct commit_options *options);

/* Drops what waits, unanswered: publishes that were not appended never
 * happened. Accepts NULL. */
void commit_free(struct commit *c);

/* Take over publishes, to be named and appended in this order by the steps that
 * follow; the list is empty then. Those that need another number of copies have
 * an origin, and so an order, of their own. */
void commit_publish(struct commit *c, struct list *publishes);

/* Take over a batch of one peer's origin: events in their order, or a skip.
 * It is stored after the events that it follows (holdback.h). What does not
 * follow from what the log has of its origin is dropped: it will be sent again.
 */
void commit_store(struct commit *c, struct batch *batch);

/* Take over a batch that was on disk, and not visible, before the start. Before
 * the first step, each origin's in their order. */
void commit_defer(struct commit *c, struct batch *batch);

/* All those are deferred. What of `have` is neither visible nor among them left
 * the log while it was pending: it is skipped, in its turn. */
void commit_deferred(struct commit *c, const struct vector *have);

/* The log has pruned its origins, and has `have`: the shards are told by a
 * batch. */
void commit_prune(struct commit *c, const struct vector *have);

/* What the cluster has: `safe`, of each origin whose events need copies, up to
 * where there are as many; `reach`: how many nodes can have the next event on
 * disk, this one included; 0: the others take no events of this one. Publishes
 * that need more are refused, not begun.
 * At first there is this node only. */
void commit_cluster(struct commit *c, const struct vector *safe, size_t reach);

/* What the log must have before publishes that need copies are named (gate.h).
 * At first there is nothing. It must be at least as new as the last call of
 * commit_publish(). */
void commit_order(struct commit *c, const struct order_state *order);

/* Whether batches of peers may still wait to be stored. */
bool commit_holds_back(const struct commit *c);

/* Whether publishes or a doubt wait for commit_order(). */
bool commit_awaits_order(const struct commit *c);

/* What replication is to do, as of the last step. */
struct order_request commit_request(const struct commit *c);

/* While this node's clock is wrong, its publishes are refused with
 * PROBLEM_CLOCK. What peers send is taken. */
void commit_clock(struct commit *c, bool is_wrong);

/* Whether there is something to append. Publishes that need copies do not count
 * while as many as may wait for theirs do. */
bool commit_waiting(const struct commit *c);

/* Show what has become safe, so that it does not wait for the next sync. */
void commit_advance(struct commit *c, struct moment now);

/* A transaction whose own two-copy events may be sent before it is written. */
struct commit_eager {
    const struct batch *own;     /* NULL: there is nothing to send */
    const struct vector *after;  /* the peers' events in it */
    struct event *const *events; /* all of them */
    size_t count;
};

/* Choose and name the events of the next transaction. The result is borrowed
 * until commit_step(), which must follow with the same `why`. */
struct commit_eager commit_begin(struct commit *c,
                                 struct moment now,
                                 struct why *why);

/* Those events are being sent. If the write fails, their outcome is unknown
 * (PROBLEM_STORAGE_SENT). */
void commit_sends_eagerly(struct commit *c);

/* Append those events, in one transaction, and advance the visibility. 0;
 * RC_NO_SPACE: own publishes were refused with PROBLEM_STORAGE, what peers sent
 * was dropped, to be asked for again; RC_IO: the log has failed for good, and
 * the process must end. */
int commit_step(struct commit *c, struct moment now, struct why *why);

/* When to step next although nothing comes, on the monotonic clock, as a wait
 * ends then; MOMENT_NEVER. */
uint64_t commit_deadline_ms(const struct commit *c);

/* How many own events are on disk and wait for copies, those deferred not
 * counted: while peers sync them, others may gather for the next turn. */
size_t commit_under_way(const struct commit *c);

/* The next batch for all shards, in the order in which each must walk them. The
 * reference is the caller's, and the batch is read only from here on. NULL: no
 * more until the next step. An event is marked as a `duplicate` if it repeats a
 * key, or has lost against its channel's value. */
struct batch *commit_take(struct commit *c);

/* How many events were appended since the last call, peers' as well; what was
 * skipped counts as one, as the others wait to hear of it, too. */
size_t commit_take_appended(struct commit *c);

/* How many the log refused since the last call although their publishers had
 * been answered: those of namespaces with durability "memory". */
size_t commit_take_lost(struct commit *c);

#endif
