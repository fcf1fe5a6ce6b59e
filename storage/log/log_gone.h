/* SPDX-License-Identifier: Apache-2.0 */
/* Which channels the deleted events had, so that other readers get no gap.
 *
 * The log notes each event in a storage/index/gone_table.h before it leaves,
 * and stores the changed chunks in the same transaction. Events that it has not
 * noted are *unnamed*, and count for every channel: they were damaged, missed,
 * or deleted by an older release. If the stored table is damaged or outdated,
 * all deleted events are unnamed.
 *
 * A peer that cannot send some events describes their namespaces, so that a
 * skip of them, or a stand-in for them, concerns only those.
 *
 * A `name` is a channel, or the prefix of a wildcard ("/a/b/"). */
#ifndef STORAGE_LOG_LOG_GONE_H
#define STORAGE_LOG_LOG_GONE_H

#include "base/bytes.h"
#include "base/event/gone_spaces.h"
#include "base/event/hole.h"
#include "base/event/vector.h"

struct MDB_txn;
struct gone_table_run;
struct log;
struct log_options;
struct log_origin;
struct record;

/* Whether the name may have events between `after` and the low-water marks. Any
 * thread. */
bool log_gone_at_head(struct log *log,
                      struct bytes name,
                      const struct vector *after);

/* Whether the name may have lost a later event of that origin, at the head or
 * to a stand-in. Any thread. */
bool log_gone_after(struct log *log,
                    struct bytes name,
                    struct vector_entry after);

/* Describe an origin's events up to the end of a range for a peer; and remember
 * a peer's description until the log skips them. Any thread. */
void log_gone_peer_describe(struct log *log,
                            const struct hole *range,
                            struct gone_spaces *ret);
void log_gone_peer_expect(struct log *log,
                          const struct hole *range,
                          const struct gone_spaces *spaces);

/* Name the namespaces of `run->range` for a stand-in. The range may become
 * shorter, but not empty. Any thread. */
void log_gone_peer_name(struct log *log, struct gone_table_run *run);

/* The same for the rest of a stored stand-in for a node's events, whose channel
 * is `names`. */
void log_gone_peer_narrow(struct log *log,
                          struct bytes names,
                          struct gone_table_run *run);

/* The rest is for storage/. */

/* log_gone_after() under known_lock. A name of len 0 stands for all. */
bool log_gone_concerns(const struct log *log,
                       const struct log_origin *o,
                       struct bytes name,
                       uint64_t after);

/* The origin's last unnamed event; and raise that. Under known_lock. */
uint64_t log_gone_unnamed(const struct log *log, const struct log_origin *o);
void log_gone_raise_unnamed(struct log *log, struct vector_entry last);

void log_gone_init(struct log *log, const struct log_options *options);
void log_gone_done(struct log *log);

/* The origin's events up to `sequence` are about to be skipped. */
void log_gone_peer_skip(struct log *log, uint64_t origin, uint64_t sequence);

/* An event is about to leave or to join the base, or a stand-in has come that
 * this log did not make. */
void log_gone_note(struct log *log, const struct record *record);

/* A pending event takes a new place, and may have left its old one before. */
void log_gone_restore(struct log *log, const struct record *record);

/* Call both after the key `vector` was read or written. Errors are LMDB's. */
void log_gone_load(struct log *log, struct MDB_txn *txn);
int log_gone_save(struct log *log, struct MDB_txn *txn);

/* A trim was committed. If it had no room to save the table, the table shrinks
 * to its namespaces, so that later transactions need less. */
void log_gone_committed(struct log *log, bool saved);

#endif
