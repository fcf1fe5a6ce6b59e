/* SPDX-License-Identifier: Apache-2.0 */
/* The writer programs of a node, one for each engine, which perform the calls
 * of src/node/common/engine_call.h. A program starts with the first write and
 * is replaced if it exits, stays silent or has outdated settings.
 *
 * A write that the program may have received is never repeated here, and fails
 * as unknown. One that was not sent fails as refused. Either happens within the
 * engine's timeout, plus ENGINE_WRITER_GRACE_MS if the program hangs. */
#ifndef IO_ENGINE_ENGINE_WRITER_H
#define IO_ENGINE_ENGINE_WRITER_H

#include "proto/engine/engine_settings.h"
#include "src/io/engine/engine_list.h"
#include "src/io/engine/engine_topics.h"
#include "src/node/common/call.h"
#include "src/node/common/metrics.h"

#include <uv.h>

#define ENGINE_WRITER_GRACE_MS 3000

/* Further writes wait while a program has this much without a response. Their
 * owners bound the calls that wait: the intake and the queues of sinks. */
#define ENGINE_WRITER_SENT_BYTES_MAX ((size_t)16 << 20)

struct engine_writers;

/* Calls that have ended are appended to `ended`. There are no engines yet. */
struct engine_writers *engine_writer_open(uv_loop_t *uv,
                                          struct metrics *metrics,
                                          struct engine_topics *topics,
                                          struct list *ended);

/* Kills the programs, forgets their calls, and frees. */
void engine_writer_close(struct engine_writers *all);

/* Takes over the list. A program whose settings have changed first finishes the
 * writes that it has. */
void engine_writer_configure(struct engine_writers *all,
                             struct engine_list *list);

void engine_writer_add(struct engine_writers *all, struct call *call);

/* Sends what waits. The loop calls it before it sleeps. */
void engine_writer_turn(struct engine_writers *all);

#endif
