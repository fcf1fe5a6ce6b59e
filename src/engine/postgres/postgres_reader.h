/* SPDX-License-Identifier: Apache-2.0 */
/* The reader of a topic. It polls the head table and the outbox with one
 * statement, moves and fetches what is new, and trims the log. */
#ifndef ENGINE_POSTGRES_POSTGRES_READER_H
#define ENGINE_POSTGRES_POSTGRES_READER_H

#include "proto/engine/engine_settings.h"

_Noreturn void postgres_reader_run(const struct engine_open *open);

#endif
