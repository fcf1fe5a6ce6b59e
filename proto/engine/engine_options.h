/* SPDX-License-Identifier: Apache-2.0 */
/* The options that an engine section may pass to a client library. Only
 * librdkafka and libpq know which of theirs exist, so their programs report
 * unknown ones. An error begins with "options" and quotes nothing that may be
 * secret. */
#ifndef PROTO_ENGINE_ENGINE_OPTIONS_H
#define PROTO_ENGINE_ENGINE_OPTIONS_H

#include "base/why.h"
#include "proto/engine/engine_settings.h"

/* Each option is NAME=VALUE, with an allowed name that occurs once. */
int engine_options_check_names(const struct engine_settings *e,
                               struct why *why);

/* Also refuses PostgreSQL session parameters that weir depends on. */
int engine_options_check(const struct engine_settings *e, struct why *why);

/* Whether an option, written as NAME=VALUE, starts with `prefix`. */
bool engine_options_has(const struct engine_settings *e, const char *prefix);

/* The value of Kafka's option token_file, which weir defines; or NULL. */
const char *engine_options_token_file(const struct engine_settings *e);

#endif
