/* SPDX-License-Identifier: Apache-2.0 */
/* A sink while this node works it: a subscriber without a socket, which reads
 * the log as any does, gaps and all, into the queue of a sender; and the cursor
 * that is kept of that. */
#ifndef NODE_SINK_SINK_WORK_H
#define NODE_SINK_SINK_WORK_H

#include "base/why.h"
#include "src/node/sink/sink_record.h"

struct sink_sender;
struct sink_work;

/* Begin where the records say; `record` and `attempts` are borrowed, and the
 * work takes a reference to `config`. NULL: the definition or the log cannot be
 * read. */
struct sink_work *sink_work_new(const struct sink_record *record,
                                struct config_sink *config,
                                struct sink_attempts *attempts,
                                struct why *why);
void sink_work_free(struct sink_work *w); /* accepts NULL */

/* Have it end: `gently` once its cursor has passed all that it has sent, so
 * that nothing comes twice; else when the calls are back that are out. */
void sink_work_stop(struct sink_work *w, bool gently);

/* Now and then: follow the records, and have them follow. It stops by itself
 * when it is rewound, or another node has come further. False: it has ended. */
bool sink_work_tend(struct sink_work *w, bool keeps_cursor);

/* See sink_table_forgotten(). */
void sink_work_forgotten(struct sink_work *w, const struct vector *ends);

/* Send what is due, and when that is next. */
void sink_work_pump(struct sink_work *w);
uint64_t sink_work_due_ms(const struct sink_work *w);

/* Whether its requests keep failing as if this node could not reach the
 * receiver. */
bool sink_work_unreachable(const struct sink_work *w);

/* NULL: it is stopping. */
const struct sink_sender *sink_work_sender(const struct sink_work *w);

/* Fill in how it goes. */
void sink_work_report(const struct sink_work *w, struct sink_lease *ret);

/* As sink_table_duplicate(). */
void sink_work_duplicate(const struct sink_work *w, const struct event *event);

#endif
