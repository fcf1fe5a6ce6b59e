/* SPDX-License-Identifier: Apache-2.0 */
/* Answers a shard's short questions about the log, such as where a cursor
 * points, on the shard's own thread. Events come by log_page_read.h. */
#ifndef IO_LOG_LOG_VIEW_H
#define IO_LOG_LOG_VIEW_H

#include "src/node/shard/shard.h"
#include "storage/log/log.h"

/* The result is valid for as long as the log is open. */
struct shard_lookup log_view_lookup(struct log *log);

#endif
