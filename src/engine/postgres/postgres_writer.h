/* SPDX-License-Identifier: Apache-2.0 */
/* The writer of an engine. It has one connection, on which the topics take
 * turns, and it goes on trimming every topic that it has written to. */
#ifndef ENGINE_POSTGRES_POSTGRES_WRITER_H
#define ENGINE_POSTGRES_POSTGRES_WRITER_H

#include "proto/engine/engine_settings.h"

_Noreturn void postgres_writer_run(const struct engine_settings *settings);

#endif
