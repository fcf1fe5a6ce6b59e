/* SPDX-License-Identifier: Apache-2.0 */
/* The reader of one topic: ASK, FIND, READ and STOP (engine_frame.h). */
#ifndef ENGINE_NATS_NATS_READER_H
#define ENGINE_NATS_NATS_READER_H

#include "proto/engine/engine_frame.h"
#include "src/engine/nats/nats_options.h"

void nats_reader_start(const struct engine_open *open,
                       const struct nats_options *options);
void nats_reader_frame(const struct engine_frame *frame);

/* Takes over a message that a consumer has delivered. */
void nats_reader_message(natsMsg *message);

void nats_reader_tick(void);

#endif
