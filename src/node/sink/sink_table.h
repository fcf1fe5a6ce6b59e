/* SPDX-License-Identifier: Apache-2.0 */
/* The sinks that a node knows, and which of them it works: those whose lease it
 * has. A lease is a record that its holder writes anew every second; when it
 * has not changed for SINK_TABLE_LEASE_MS, by their own clocks, others write
 * theirs, and the one that the registry lets win goes on. There is no vote:
 * nodes that do not hear each other may both work a sink, and never neither. A
 * holder in trouble gives the lease up (sink_yield.h). The exception is a sink
 * of values, which only runs on a node that reaches enough others to publish.
 *
 * One shard of a node has a table; for the others all of this does nothing. */
#ifndef NODE_SINK_SINK_TABLE_H
#define NODE_SINK_SINK_TABLE_H

#include <stdbool.h>
#include <stdint.h>

struct event;
struct shard;
struct sink_attempts;
struct sink_sender;
struct vector;

#define SINK_TABLE_LEASE_MS 4000

/* The node has heard what the others know. */
void sink_table_begin(struct shard *shard);
void sink_table_free(struct shard *shard);

/* At sink_table_due_ms(), and when the registry or the rules have changed. */
void sink_table_tick(struct shard *shard);
uint64_t sink_table_due_ms(const struct shard *shard);

/* What only this node knows of a sink, valid until the shard's next step. */
struct sink_table_view {
    const struct sink_attempts *attempts;
    const struct sink_sender *sender; /* NULL: it does not run the sink */
    uint64_t hash;                    /* of the definition that it runs */
};

/* False: the shard has no table, or the table does not have that sink yet. */
bool sink_table_find(const struct shard *shard,
                     const char *name,
                     struct sink_table_view *ret);

/* Whether a sink names the channel of presence events. A wildcard does not
 * count, because its sink may expect only connection events. */
bool sink_table_names_presence(const struct shard *shard);

/* Whether it has no lease: a node that drains hands them back. */
bool sink_table_idle(const struct shard *shard);

/* After the rules have changed: stop the sinks that sink_loop.h refuses. */
void sink_table_review(struct shard *shard);

/* Call it before the shard walks an event that is a duplicate. */
void sink_table_duplicate(struct shard *shard, const struct event *event);

/* The log has forgotten these partitions: a sink that was behind gets a gap. */
void sink_table_forgotten(struct shard *shard, const struct vector *ends);

#endif
