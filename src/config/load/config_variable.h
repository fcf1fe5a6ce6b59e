/* SPDX-License-Identifier: Apache-2.0 */
/* ${NAME} in the values of a configuration file: what the environment says.
 * "$${" stands for "${", and any other $ for itself. What is put in is no
 * grammar: it stays inside its value, whatever it holds. */
#ifndef CONFIG_LOAD_CONFIG_VARIABLE_H
#define CONFIG_LOAD_CONFIG_VARIABLE_H

#include "base/buffer.h"
#include "base/why.h"

/* Of all values of one setting, with what was put in. */
#define CONFIG_VARIABLE_BYTES_MAX (2 * 1024 * 1024)

/* Replace the variables in `values`, which are views into `texts` then, an
 * empty buffer of that cap. RC_NOT_FOUND: a variable that is not set;
 * RC_MALFORMED: no name, or a value that a file could not hold; RC_TOO_LARGE;
 * with a sentence that names the variable. */
int config_variable_replace(struct bytes *values,
                            size_t count,
                            struct buffer *texts,
                            struct why *why);

#endif
