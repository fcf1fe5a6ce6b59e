/* SPDX-License-Identifier: Apache-2.0 */
/* The writer of one engine: WRITE and WRITTEN (engine_write.h).
 *
 * All writes and all keys proceed in parallel. Within one write, a record waits
 * for the acknowledgement of the previous one with its key. A leader change
 * loses publishes silently while later ones succeed, so pipelining them could
 * store them out of order. */
#ifndef ENGINE_NATS_NATS_WRITER_H
#define ENGINE_NATS_NATS_WRITER_H

#include "proto/engine/engine_frame.h"
#include "src/engine/nats/nats_options.h"

/* How often nats_writer_tick() must run while the writer is busy. */
#define NATS_WRITER_TICK_MS 5

void nats_writer_start(const struct nats_options *given);
void nats_writer_frame(const struct engine_frame *frame);
void nats_writer_tick(void);

bool nats_writer_busy(void);

/* True: the writer holds too many bytes to accept another frame. */
bool nats_writer_full(void);

#endif
