/* SPDX-License-Identifier: Apache-2.0 */
/* What sinks still need of namespaces without history. A sink reads such events
 * from the log for as long as they are there, and any node may have to run it.
 * So every node keeps their content until the sink's cursor has passed them. */
#ifndef IO_LOG_LOG_SINKS_H
#define IO_LOG_LOG_SINKS_H

#include "src/node/config/config_snapshot.h"
#include "storage/log/record.h"

struct registry;

/* Zeroed, there are no sinks. */
struct log_sinks {
    struct config_snapshot *config;
    struct log_sink *items; /* one for each pattern without history */
    size_t count;
    uint64_t edition; /* of the registry */
};

void log_sinks_done(struct log_sinks *s);

/* It takes a reference to `config`. */
void log_sinks_configure(struct log_sinks *s,
                         struct config_snapshot *config,
                         struct registry *registry);

/* Read the cursors again. */
void log_sinks_follow(struct log_sinks *s, struct registry *registry);

/* For struct log_owed; `context` is a struct log_sinks. */
bool log_sinks_owed(void *context, const struct record *record);

#endif
