/* SPDX-License-Identifier: Apache-2.0 */
/* The idempotency keys of superseded values that have left the log. Without
 * them, a late retry would be a new write, and win against a newer value.
 *
 * The file `retries` is a hash table of fixed size, created for the first such
 * key. It takes no memory and needs no loading. It is never synced, so it
 * outlives the process but perhaps not a power cut. A full bucket gives up its
 * oldest key.
 *
 * The table has 16,384 buckets, chosen by the key's hash, and holds about
 * 300,000 keys. A bucket has 32 slots, each with four little-endian u64: the
 * hash, the origin, the sequence and the expiry in Unix milliseconds. The file
 * is not backed up or sent to peers. */
#ifndef STORAGE_LOG_LOG_RETRIES_H
#define STORAGE_LOG_LOG_RETRIES_H

#include "storage/log/log.h"

/* From when the event was stored. weir.js retries for one minute. */
#define LOG_RETRIES_MS (UINT64_C(10) * 60 * 1000)
#define LOG_RETRIES_BYTES (UINT64_C(16) << 20)

/* Open the file if it exists, and close it. */
void log_retries_open(struct log *log);
void log_retries_close(struct log *log);

/* The record may be about to be deleted. Only the log thread. */
void log_retries_keep(struct log *log,
                      uint64_t place,
                      const struct record *record);

/* As log_find_key(). Any thread. */
[[nodiscard]] int log_retries_find(struct log *log,
                                   struct bytes channel,
                                   uint64_t digest,
                                   struct vector_entry *ret,
                                   struct why *why);

/* How many keys were given up early since the last call. `ret_error` is the
 * errno for the last of them, or 0 for a full bucket. Only the log thread. */
uint64_t log_retries_take_lost(struct log *log, int *ret_error);

#endif
