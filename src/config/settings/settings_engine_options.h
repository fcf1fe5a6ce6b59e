/* SPDX-License-Identifier: Apache-2.0 */
/* The options that an engine section may pass to a client library. Only
 * librdkafka and libpq know which of theirs exist, so their programs report
 * unknown ones. */
#ifndef CONFIG_SETTINGS_SETTINGS_ENGINE_OPTIONS_H
#define CONFIG_SETTINGS_SETTINGS_ENGINE_OPTIONS_H

#include "base/why.h"
#include "proto/engine/engine_settings.h"

/* The error begins with "options" and quotes nothing that may be secret. */
int settings_engine_options_check(const struct engine_settings *e,
                                  struct why *why);

#endif
