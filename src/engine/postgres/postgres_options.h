/* SPDX-License-Identifier: Apache-2.0 */
/* An engine's settings as libpq's connection parameters. */
#ifndef ENGINE_POSTGRES_POSTGRES_OPTIONS_H
#define ENGINE_POSTGRES_POSTGRES_OPTIONS_H

#include "base/why.h"
#include "proto/engine/engine_settings.h"

/* For PQconnectdbParams(). */
struct postgres_options {
    struct texts names;
    struct texts values;
};

/* For one of the servers. RC_MALFORMED: the settings cannot be used. Either
 * way, `ret` needs postgres_options_done(). */
int postgres_options_make(const struct engine_settings *settings,
                          size_t server,
                          struct postgres_options *ret,
                          struct why *why);
void postgres_options_done(struct postgres_options *options);

/* Writes a message of libpq as one line, without the values of `options`. */
void postgres_options_explain(const struct engine_settings *settings,
                              const char *message,
                              struct why *why);

#endif
