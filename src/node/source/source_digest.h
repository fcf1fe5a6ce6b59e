/* SPDX-License-Identifier: Apache-2.0 */
/* The digest of a recent record of each partition. A READ compares it with the
 * engine's record of that number, to find out whether offsets were reused.
 *
 * It is normally that of the log's last record. The log trims that record, and
 * a new node may never get it, so the registry keeps a digest too. It also
 * keeps that of the record from which an epoch continues, which the log may
 * never have had.
 *
 * A node that copies from its peers while its engine fails cannot compare the
 * record that the copies follow. It *shares* that record's time through the
 * registry, so that a peer finds a loss even if the node never returns. */
#ifndef NODE_SOURCE_SOURCE_DIGEST_H
#define NODE_SOURCE_SOURCE_DIGEST_H

#include "src/node/source/source_state.h"

#define SOURCE_DIGEST_EPOCHS_MAX 8 /* that a comparison looks at */

enum source_digest_match {
    SOURCE_DIGEST_UNKNOWN, /* the log no longer tells, or never did */
    SOURCE_DIGEST_NONE,    /* it has passed over that number */
    SOURCE_DIGEST_SAME,
    SOURCE_DIGEST_OTHER,
};

/* Compares the engine's record `number` with the log's. An event of an earlier
 * epoch counts only if it is the same, or if the present epoch continues it.
 * `event` is NULL for a bad record. */
enum source_digest_match source_digest_compare(const struct source_reader *r,
                                               const struct source_part *p,
                                               const struct event *event,
                                               uint64_t number);

/* Finds the latest digest of a record up to the log's position, and how far the
 * records behind that position are known to be no events. */
void source_digest_find(struct source_reader *r, struct source_part *p);

/* The engine's time of the record at a position, if the registry has its
 * digest; otherwise 0. For any thread. */
uint64_t source_digest_time(struct registry *registry,
                            struct vector_entry position);

/* Notes the record from which an epoch continues. If the engine has trimmed it,
 * `digest` and `time_ms` are 0, so any record there shows another history. */
void source_digest_start(const struct source_reader *r,
                         struct vector_entry start,
                         uint64_t digest,
                         uint64_t time_ms);

/* The number from which the present epoch continues in the registry, or 0. */
uint64_t source_digest_saved_start(const struct source_reader *r,
                                   const struct source_part *p);

/* Writes the log's digest to the registry now, unless that has a later one.
 * Call it when reading is interrupted: the record may be trimmed or damaged
 * before the engine is back to compare it. */
void source_digest_flush(struct source_reader *r, struct source_part *p);

/* Takes the log's digest while the partition is `idle`. The node that reads the
 * partition also writes it to the registry, at most every ten seconds. While
 * the engine fails, any node does. */
void source_digest_tick(struct source_reader *r,
                        struct source_part *p,
                        bool idle);

/* The number of a shared record that is from another history than the log's
 * `epoch`, with its time in `ret_ms`; otherwise 0. */
uint64_t source_digest_conflict(const struct source_reader *r,
                                struct source_part *p,
                                uint64_t epoch,
                                uint64_t *ret_ms);

/* Removes the registry's keys of the source's partitions. */
void source_digest_retire(const struct source_reader *r, uint64_t wall_ms);

/* Whether damage has left nothing to compare with that record. The engine may
 * have lost it, so it compares as SOURCE_DIGEST_OTHER. */
bool source_digest_is_damaged(const struct source_reader *r,
                              const struct source_part *p,
                              uint64_t number);

#endif
