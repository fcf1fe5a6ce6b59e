/* SPDX-License-Identifier: Apache-2.0 */
/* Options whose value is a whole number. If --help calls it SECONDS or BYTES,
 * it may also be a duration or a size. */
#ifndef CLI_ARGS_OPTION_NUMBER_H
#define CLI_ARGS_OPTION_NUMBER_H

#include "src/cli/args/options.h"

/* Read option `name` into `number`, which keeps its value when the option was
 * not given. False: it is not a number from `least` to `most`; a complaint was
 * written to standard error. */
bool option_number(const struct options *o,
                   const char *name,
                   uint64_t least,
                   uint64_t most,
                   uint64_t *number);

/* The same for --valid, a duration of at least a second, and for a time. */
bool option_number_lifetime(const struct options *o, uint64_t *ms);
bool option_number_time(const struct options *o,
                        const char *name,
                        uint64_t *seconds);

#endif
