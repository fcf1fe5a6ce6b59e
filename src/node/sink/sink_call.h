/* SPDX-License-Identifier: Apache-2.0 */
/* The content of a sink's call: a webhook request, or for an engine one record
 * for each event (doc/sinks.md).
 *
 * A record's `unique` is the event's identifier, by which JetStream and
 * PostgreSQL drop the repeats of retries and takeovers. A rewind must not be
 * dropped, so it adds a suffix for the events that existed at that time. */
#ifndef NODE_SINK_SINK_CALL_H
#define NODE_SINK_SINK_CALL_H

#include "src/node/sink/sink_record.h"

/* The header and key of a gap's record, which has no channel. */
#define SINK_CALL_GAP "weir-gap"

/* `format` applies only to a webhook. An empty request keeps its id. */
void sink_call_fill(const struct sink_record *r,
                    enum webhook_format format,
                    const struct event *const *events,
                    size_t count,
                    struct call *call);

/* For a sink with an engine: an operator rewinds it now. */
void sink_call_rewind(const struct sink_record *r);

/* Logs it if the engine already had events of a call that has returned. */
void sink_call_report(const struct sink_record *r, const struct call *call);

#endif
