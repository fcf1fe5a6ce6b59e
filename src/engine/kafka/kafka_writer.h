/* SPDX-License-Identifier: Apache-2.0 */
/* The writer of one engine. Each topic has its own idempotent producer, because
 * a record that fails for good ends its producer, and must not disturb other
 * topics. The next producer takes the records that were certainly not stored,
 * once the old one has reported on all of its own. */
#ifndef ENGINE_KAFKA_KAFKA_WRITER_H
#define ENGINE_KAFKA_KAFKA_WRITER_H

#include "proto/engine/engine_settings.h"

_Noreturn void kafka_writer_run(const struct engine_settings *settings);

#endif
