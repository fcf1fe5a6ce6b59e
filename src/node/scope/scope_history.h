/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a partition's records across the epochs of the log. An epoch begins
 * with a stand-in for the last record that it shares with the one before it
 * (src/node/source/source_epoch.h). Each function reads the log. */
#ifndef NODE_SCOPE_SCOPE_HISTORY_H
#define NODE_SCOPE_SCOPE_HISTORY_H

#include "base/event/vector.h"

struct shard_options;

/* What the log has at a position. */
struct scope_history_record {
    uint64_t time_ms; /* of the event there; 0: there is none */
    uint64_t before;  /* in a hole, the event before it; otherwise 0 */
    uint64_t start;   /* of its epoch, unless the position is later; or 0 */
    bool trimmed;     /* what was there has left the log, */
    uint64_t next_ms; /* and this is the time of what is left; 0: not known */
};

struct scope_history_record scope_history_look(
    const struct shard_options *options, uint64_t origin, uint64_t sequence);

/* The position of a record's number, in `epoch` or the one that it continues.
 */
uint64_t scope_history_position(const struct shard_options *options,
                                uint64_t origin,
                                uint64_t epoch,
                                uint64_t number);

/* The time of the record at a position; 0: not known. The start of an epoch
 * stands for the record from which it continues. */
uint64_t scope_history_time(const struct shard_options *options,
                            struct vector_entry e);

/* The last position up to `e` that its epoch shares with the later `epoch`. Its
 * number is 0 if the log cannot tell. */
uint64_t scope_history_common(const struct shard_options *options,
                              struct vector_entry e,
                              uint64_t epoch);

#endif
