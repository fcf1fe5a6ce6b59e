/* SPDX-License-Identifier: Apache-2.0 */
/* Compiles sinks. The value of both kinds is a pointer to a config_sink. */
#ifndef CONFIG_COMPILE_COMPILE_SINK_H
#define CONFIG_COMPILE_COMPILE_SINK_H

#include "src/config/compile/compile_entry.h"

extern const struct compile_kind compile_sink_kind;       /* of the catalog */
extern const struct compile_kind compile_sink_added_kind; /* of POST /sinks */

#endif
