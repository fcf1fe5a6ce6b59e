/* SPDX-License-Identifier: Apache-2.0 */
/* Taking the oldest events of one namespace out of the middle of the log, for
 * log_trim(), in its transaction; or the expired events of all namespaces.
 *
 * log_evict() walks on from where the last walk ended and notes what goes; then
 * it deletes, and writes what stands for what has gone. What readers must know
 * is told before the commit, what the index and the marks know changes after
 * it, by log_evict_settle(). Only storage/log*.c include this.
 *
 * Expired events go first, except the newest and those that a sink or a linked
 * peer still needs. Events that await copies are never evicted.
 *
 * Under a cap, only the channels that flood a namespace lose events. Their
 * stand-ins are blank, because the other kind hides all earlier events of the
 * namespace on a node that catches up.
 *
 * Shares count record bytes but the budget counts LMDB pages, so thinly spread
 * events can occupy about twice their bytes. Nodes should have equal budgets,
 * because one that catches up may accept a stand-in from one peer while another
 * still has the events. */
#ifndef STORAGE_UPKEEP_LOG_EVICT_H
#define STORAGE_UPKEEP_LOG_EVICT_H

#include "base/buffer.h"
#include "base/event/vector.h"
#include "storage/index/index_window.h"
#include "storage/upkeep/log_edit.h"

/* Records of one origin that follow each other and become one. */
struct log_evict_run {
    uint64_t origin;
    uint64_t predecessor; /* of the first */
    uint64_t sequence;    /* of the last, and its place */
    uint64_t place;
    bool changed;
    uint8_t names_len;
    uint8_t names[UINT8_MAX]; /* "/a/b": whose they were */
};

struct log_evict {
    /* To be filled in. */
    struct index_heavy heavy; /* whose; where the walk begins */
    struct index_cap cap;
    /* Not 0: expired events go instead, from `heavy.from` until this place, or
     * until the walk has passed some blocks without any. */
    uint64_t expired_until;
    size_t count_max;
    uint64_t bytes_max; /* about so much is to go */

    /* What came of it. */
    size_t count; /* that went */
    bool more;    /* the walk was cut short */

    /* Of the walk. */
    bool capped;
    bool blank; /* its stand-ins are */
    uint64_t bytes;
    size_t kept_count; /* records in a row */
    uint64_t end;      /* of the walk */
    uint64_t from;     /* where the next begins */
    struct log_evict_run *open;
    size_t open_count;
    struct log_evict_run *runs;
    size_t run_count;
    size_t run_capacity;
    struct buffer places; /* that become free */
    uint64_t first;       /* the place of the first evicted event */
    uint64_t kept_bytes;  /* of the short records that stay behind it */
};

/* `count_max` is the most that one walk will be asked to take. */
void log_evict_init(struct log_evict *e, size_t count_max);
void log_evict_done(struct log_evict *e);

/* False while a record is damaged. It would stay before the evicted events of
 * its channel, where a blank stand-in gives readers no gap (log_dropped.c). */
bool log_evict_may_cap(struct log *log);

/* Whether the record is another namespace's event, or one that the cap spares.
 */
bool log_evict_spares(struct log *log,
                      const struct log_evict *e,
                      const struct record *record);

/* Walk and delete. Errors are LMDB's. */
[[nodiscard]] int log_evict(struct log_edit *edit, struct log_evict *e);

/* That was committed: let marks and the index know. */
void log_evict_settle(struct log *log, const struct log_evict *e);

#endif
