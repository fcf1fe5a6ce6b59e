/* SPDX-License-Identifier: Apache-2.0 */
/* The content of a sink's call: a webhook request, or for an engine one record
 * for each event (doc/reference/sinks.md).
 *
 * A record's `unique` is the event's identifier, by which JetStream and
 * PostgreSQL drop the repeats of retries and takeovers. A rewind must not be
 * dropped, so it adds a suffix for the events that existed at that time. So
 * does `null`, which can have the identifier of the value that it ends.
 *
 * An event with several copies (sink_copies.h) is sent under the identifier of
 * the oldest. If an older one arrives after the event may have been sent, the
 * list sent/NAME/ keeps the previous identifier in use on every node.
 *
 * A repeat can still have another identifier if a failure kept a copy from a
 * node that ran the sink, if no node ran it when the older copy arrived, or if
 * the list has dropped the key.
 *
 * A successful call is repeated if its HTTP/2 stream breaks right after the
 * headers, because libcurl 7.88 then loses the status. Two nodes can also make
 * the same call if more than 0.6 s of latency separates them. */
#ifndef NODE_SINK_SINK_CALL_H
#define NODE_SINK_SINK_CALL_H

#include "src/node/sink/sink_sender.h"

/* The header and key of a gap's record, which has no channel. */
#define SINK_CALL_GAP "weir-gap"

/* The header of a value's record with webhook_version(). */
#define SINK_CALL_VERSION "weir-version"

/* The list keeps only the latest identifiers. */
#define SINK_CALL_SENT_MAX 1024

/* The name under which the sink sends the event `name`. */
struct vector_entry sink_call_name_of(const struct sink_record *r,
                                      uint64_t key_digest,
                                      struct vector_entry name);

/* Give an item's event that name, before it is sent. A parked event has it
 * already. Accepts NULL. */
void sink_call_name(struct sink_sender *s, struct sink_item *item);

/* The shard is about to walk a further copy of an event. */
void sink_call_duplicate(const struct sink_sender *s,
                         const struct event *event);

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
