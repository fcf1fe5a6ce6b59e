/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the number of origins in the log bounded when many nodes have joined
 * and left. Only the log thread. */
#ifndef IO_LOG_LOG_CROWD_H
#define IO_LOG_LOG_CROWD_H

#include "storage/log/log.h"

/* Forget old origins that are not among `nodes`. Returns how many, or RC_IO. If
 * that leaves too many, `*crowd_ms` becomes the Unix time before which events
 * are to be trimmed early; otherwise 0. */
int log_crowd_prune(struct log *log,
                    const struct log_nodes *nodes,
                    uint64_t *crowd_ms,
                    struct why *why);

#endif
