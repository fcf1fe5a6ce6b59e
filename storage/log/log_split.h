/* SPDX-License-Identifier: Apache-2.0 */
/* Long values in parts of one page.
 *
 * LMDB needs adjacent pages for a value that is longer than a page, but
 * eviction and erasure free scattered ones. Once a log has the database
 * `parts`, any free page can hold a part of any value:
 *
 *   - A long record has an empty value in `events`. Its bytes are in `parts`,
 *     under consecutive keys from LOG_SPLIT_KEY(place).
 *   - A long value of `meta` continues under "NAME+1", "NAME+2" and so on, up
 *     to the first part that is shorter than LOG_SPLIT_BYTES.
 *
 * Other modules use log_txn.h, which hides the parts. A value that was read is
 * in a buffer of the calling thread, until that thread reads another. Errors
 * are LMDB's. */
#ifndef STORAGE_LOG_LOG_SPLIT_H
#define STORAGE_LOG_LOG_SPLIT_H

#include <lmdb.h>
#include <stdint.h>

#define LOG_SPLIT_DATABASE "parts"
#define LOG_SPLIT_BITS 9
#define LOG_SPLIT_KEY(place) ((uint64_t)(place) << LOG_SPLIT_BITS)

/* The longest value that fits the smallest page. */
#define LOG_SPLIT_BYTES 4080

/* Open the database if it exists; `flags` may be MDB_CREATE. `*ret` is 0 if it
 * is absent. */
[[nodiscard]] int log_split_open(MDB_txn *txn, unsigned flags, MDB_dbi *ret);

/* The environment keeps that handle, and splits values while it has one. No
 * other thread may be in a transaction when the handle is set. */
void log_split_set_handle(MDB_env *env, MDB_dbi parts);
MDB_dbi log_split_handle(MDB_env *env);

/* Join a record's parts. If some are missing, it fails its checksum. */
[[nodiscard]] int log_split_get(MDB_txn *txn, uint64_t place, MDB_val *ret);

/* If the record needs parts, store them and make `value` empty. `flags` is 0 or
 * MDB_APPEND. */
[[nodiscard]] int log_split_put(MDB_txn *txn,
                                uint64_t place,
                                MDB_val *value,
                                unsigned flags);

/* Delete the parts of a record, if it has any. */
[[nodiscard]] int log_split_delete(MDB_txn *txn, uint64_t place);

/* For `meta`. The first extends `value` by any further parts. The second takes
 * at least LOG_SPLIT_BYTES, stores the further parts, and shortens `value` to
 * what belongs under `name`. */
void log_split_get_key(MDB_txn *txn,
                       MDB_dbi dbi,
                       const char *name,
                       MDB_val *value);
[[nodiscard]] int log_split_put_key(MDB_txn *txn,
                                    MDB_dbi dbi,
                                    const char *name,
                                    MDB_val *value);

#endif
