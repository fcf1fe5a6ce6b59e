/* SPDX-License-Identifier: Apache-2.0 */
/* The record of *lost* events: those that have left the log, or never came. It
 * tells which readers get a gap or a reset. It may report too much, but never
 * too little.
 *
 * The log notes a loss before readers can miss the event, and stores the record
 * in the transaction that deletes it. If that fails, the notes are taken back.
 *
 * A loss counts for the event's channel. If the channel is *unknown*, it counts
 * for the namespace, or else for all. That is so if storage/index/loss_table.h
 * is full, or its stored copy is damaged or outdated. It is also so for
 * *unread* events, which were damaged, or which a peer, an engine or an older
 * release has deleted.
 *
 * A `name` is a channel, the prefix of a wildcard ("/a/b/"), or empty for all
 * channels. */
#ifndef STORAGE_LOG_LOG_LOSS_H
#define STORAGE_LOG_LOG_LOSS_H

#include "base/event/gone_spaces.h"
#include "base/event/hole.h"
#include "base/event/loss_report.h"
#include "storage/index/loss_table.h"
#include "storage/log/log_base.h"

struct MDB_txn;
struct log;
struct log_options;
struct log_origin;
struct record;

/* The second and third add to the note of a deleted event. */
enum log_loss_kind {
    LOG_LOSS_DELETED,  /* an event leaves the disk */
    LOG_LOSS_DROPPED,  /* it had expired when the last place was `since` */
    LOG_LOSS_REMOVAL,  /* it is a removal, which the log forgets */
    LOG_LOSS_BASE,     /* a value joins the base, which scans do not read */
    LOG_LOSS_REPLACED, /* the log writes a stand-in for noted events */
    LOG_LOSS_STAND_IN, /* one is appended, or found at the start */
    LOG_LOSS_BETWEEN,  /* the same, after events of one of its namespaces */
    LOG_LOSS_VALUES,   /* any value so far may be lost; it has no record */
};

struct log_loss {
    enum log_loss_kind kind;
    const struct record *record;
    uint64_t place; /* of the record; if dropped, its stand-in is no later */
    uint64_t since;
};

/* Only the log thread, before the commit. */
void log_loss_note(struct log *log, const struct log_loss *loss);

/* For any thread. */

/* What a reader of `name` may lack, who has all that `after` covers. */
struct loss_report log_loss_report(struct log *log,
                                   struct bytes name,
                                   const struct vector *after);

/* The last forgotten removals. Those that peers have forgotten, `heard`, are
 * added first, as far as the log has come. */
void log_loss_forgotten(struct log *log,
                        const struct vector *heard,
                        struct vector *ret);

/* Up to where the absence of a value proves no removal (LOG_LOSS_VALUES). */
void log_loss_values(struct log *log, struct vector *ret);

/* Describe an origin's events up to the end of a range for a peer; and remember
 * a peer's description until the log skips them. */
void log_loss_peer_describe(struct log *log,
                            const struct hole *range,
                            struct gone_spaces *ret);
void log_loss_peer_expect(struct log *log,
                          const struct hole *range,
                          const struct gone_spaces *spaces);

/* Lost events, and their namespaces as the channel of a stand-in. */
struct log_loss_run {
    struct hole range;
    size_t len;
    uint8_t channel[UINT8_MAX];
};

/* Fill in the channel, and end the range where fewer namespaces remain. It does
 * not become empty. */
void log_loss_peer_name(struct log *log, struct log_loss_run *run);

/* The same for the rest of a stored stand-in for a node's events, whose channel
 * is `names`. */
void log_loss_peer_narrow(struct log *log,
                          struct bytes names,
                          struct log_loss_run *run);

/* The rest is for storage/, and for the log thread unless it names a lock. */

/* A namespace's stand-ins that can lie between the retained events of a
 * channel, by place. They are blank and for unread events, or a peer has
 * `evicted` events that follow those which this log still has. */
struct log_loss_holes {
    struct log_loss_holes *next;
    uint64_t key; /* as in struct loss_bounds */
    bool evicted;
    struct log_base_entry *entries;
    size_t count;
    size_t capacity;
};

/* An origin's part of the record, in sequences. Under known_lock. */
struct log_loss_origin {
    struct loss_bounds all; /* what counts for all namespaces */
    uint64_t reach;         /* the last loss, if that is beyond the low water */
    uint64_t noted;         /* the record has every loss up to here */
    uint64_t forgotten;     /* see log_loss_forgotten() */
    uint64_t values;        /* see log_loss_values() */
    uint64_t unread;        /* the last such event */
    uint64_t unread_ms;     /* of a partition: no such event is later */
    uint64_t earlier_ms;    /* the same for the loss before that */
    uint64_t between;       /* the last stand-in among the `evicted` holes */
    bool has_evicted;       /* it has had a stand-in that is not blank */
    struct log_loss_holes *holes;
};

void log_loss_init(struct log *log, const struct log_options *options);
void log_loss_done(struct log *log);

/* Enclose the notes of a transaction. Unless it has `committed`, the record,
 * the low-water marks and the breaks become what they were. Under known_lock.
 */
void log_loss_begin(struct log *log);
void log_loss_end(struct log *log, bool committed);

/* What the name has lost of one origin. Under known_lock. */
struct loss_bounds log_loss_of(const struct log *log,
                               const struct log_origin *o,
                               struct bytes name);

/* Any channel of the namespace `key` (0: of all) may have lost events up to
 * `last`; and the log has not read some up to `sequence`. Under known_lock. */
void log_loss_unknown(struct log *log, uint64_t key, struct vector_entry last);
void log_loss_unread(struct log *log, struct log_origin *o, uint64_t sequence);

/* The origin has a break up to `until`. It counts for all channels, unless the
 * record already `describes` its events. Under known_lock. */
void log_loss_break(struct log *log,
                    struct log_origin *o,
                    uint64_t until,
                    bool describes);

/* The origin's events after its last, up to `sequence`, are about to be
 * skipped. Under known_lock. */
void log_loss_peer_skip(struct log *log,
                        struct log_origin *o,
                        uint64_t sequence);

/* Call both after the keys `place` and `vector` were read or written. The
 * stored low water includes `skip`, unless that is NULL or a break. Errors are
 * LMDB's. */
void log_loss_store_load(struct log *log, struct MDB_txn *txn);
[[nodiscard]] int log_loss_store_save(struct log *log,
                                      struct MDB_txn *txn,
                                      const struct vector_entry *skip);

/* Save only what log_loss_forgotten() and log_loss_values() return. */
[[nodiscard]] int log_loss_store_forgotten(struct log *log,
                                           struct MDB_txn *txn);

/* Stand-ins have replaced events that the stored record does not list. */
[[nodiscard]] int log_loss_store_outdate(struct log *log, struct MDB_txn *txn);

/* A transaction with log_meta_save() has committed. If it had no room for the
 * record, the record shrinks to its namespaces, so that later transactions need
 * less. Under known_lock. */
void log_loss_store_committed(struct log *log);

#endif
