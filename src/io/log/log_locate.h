/* SPDX-License-Identifier: Apache-2.0 */
/* Finding one event in the log by its name, or the reason why it is not there.
 * It reads at most a few hundred records, in any thread. */
#ifndef IO_LOG_LOG_LOCATE_H
#define IO_LOG_LOG_LOCATE_H

#include "src/node/config/shard_options.h"

/* For shard_lookup.locate; `context` is the log. */
void log_locate(void *context,
                struct vector_entry name,
                struct event_location *ret);

/* For shard_lookup.record. */
struct event *log_locate_record(void *context, struct vector_entry name);

/* Whether a damaged record may be the one with that name. */
bool log_locate_is_damaged(void *context, struct vector_entry name);

#endif
