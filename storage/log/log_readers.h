/* SPDX-License-Identifier: Apache-2.0 */
/* Other processes that read the log. LMDB cannot reuse the pages that their
 * transactions see, so the node detaches them when it needs those pages: it
 * replaces lock.mdb, the table in which they are registered. From then on, each
 * read of a detached log fails (log_error_detached()).
 *
 * Only the log thread calls these functions, and only outside a transaction. */
#ifndef STORAGE_LOG_LOG_READERS_H
#define STORAGE_LOG_LOG_READERS_H

#include "base/why.h"

#include <stdbool.h>
#include <stdint.h>

struct log;

/* The lowest ID of an LMDB transaction that another living process is reading;
 * UINT64_MAX: there is none. */
uint64_t log_readers_oldest(struct log *log);

/* Detach every other process that has the log open, and pass `reason` to
 * `on_detach` of the log's options. This replaces log->env; the handles of the
 * databases and the transaction IDs stay valid. After an error, the readers are
 * still attached and the log works as before. */
[[nodiscard]] int log_readers_detach(struct log *log,
                                     const char *reason,
                                     struct why *why);

/* Replace LMDB's environment, which frees its page buffers. The readers stay
 * attached. RC_AGAIN: the new one cannot be opened, as when no descriptor is
 * free, and the log works as before.
 *
 * The old one is closed first only if two cannot exist together. A failure
 * after that leaves no environment, so the process reports it and exits. */
[[nodiscard]] int log_readers_reopen(struct log *log, struct why *why);

/* Before each trim: release the pages of readers that were killed. */
void log_readers_clear_dead(struct log *log);

/* The log is short of space: detach the readers if one of them keeps freed
 * pages from being reused. True: they are detached, so try again. */
bool log_readers_make_room(struct log *log);

/* Before an append: the same if the file is growing towards its limit. */
void log_readers_watch(struct log *log);

#endif
