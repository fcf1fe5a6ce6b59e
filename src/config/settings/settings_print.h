/* SPDX-License-Identifier: Apache-2.0 */
/* The table of settings as text for people. */
#ifndef CONFIG_SETTINGS_SETTINGS_PRINT_H
#define CONFIG_SETTINGS_SETTINGS_PRINT_H

#include "base/buffer.h"

#define SETTINGS_PRINT_BYTES_MAX 65536

/* A configuration file that sets everything to what it is anyway, each with
 * its sentence; what is not set stands as a comment. */
void settings_print_sample(struct buffer *out);

/* For --list-settings: a line a setting. */
void settings_print_help(struct buffer *out);

#endif
