/* SPDX-License-Identifier: Apache-2.0 */
/* The reader of one topic. It looks the topic up for each ASK, and once a
 * second while it reads, and passes the node's frames to kafka_offsets.h and
 * kafka_fetch.h. */
#ifndef ENGINE_KAFKA_KAFKA_READER_H
#define ENGINE_KAFKA_KAFKA_READER_H

#include "proto/engine/engine_settings.h"

_Noreturn void kafka_reader_run(const struct engine_open *open);

#endif
