/* SPDX-License-Identifier: Apache-2.0 */
/* One setting's value: from the words of a configuration file into the field
 * that its row of the table names, and as text for people. */
#ifndef CONFIG_SETTINGS_SETTINGS_VALUE_H
#define CONFIG_SETTINGS_SETTINGS_VALUE_H

#include "base/buffer.h"
#include "base/why.h"
#include "src/config/settings/settings_table.h"

#define SETTINGS_VALUE_TEXT_BYTES_MAX 4096 /* one text, such as a path */

/* Set what `entry` describes inside `target`. Only a list takes any number of
 * values. RC_MALFORMED, RC_TOO_LARGE: a sentence that does not repeat the
 * setting's name; nothing is changed. */
int settings_value_assign(const struct settings_entry *entry,
                          void *target,
                          const struct bytes *values,
                          size_t value_count,
                          struct why *why);

/* As settings_value_assign(), of one text from a command line: the items of a
 * list stand between its commas. */
int settings_value_assign_text(const struct settings_entry *entry,
                               void *target,
                               struct bytes text,
                               struct why *why);

/* Have in `target` what `from` has; true: it was another. */
bool settings_value_keep(const struct settings_entry *entry,
                         void *target,
                         const void *from);

/* Set everything in a zeroed `target` to what it is when nobody says. */
void settings_value_begin(const struct settings_table *table, void *target);

/* Free the texts and lists in `target`. */
void settings_value_free(const struct settings_table *table, void *target);

/* What a number, size, duration or choice is in `target`, however wide its
 * field is; of a choice, which one it is, from 0. */
uint64_t settings_value_number(const struct settings_entry *entry,
                               const void *target);

/* A bound or value of `entry`, a number, size or duration, as it would stand in
 * the file: "8M", "15s". */
#define SETTINGS_VALUE_BYTES_MAX 32
void settings_value_print(const struct settings_entry *entry,
                          uint64_t value,
                          char ret[SETTINGS_VALUE_BYTES_MAX]);

/* Append "size, 1K to 64M" or "one of debug info warn error": what it may be.
 */
void settings_value_print_bounds(const struct settings_entry *entry,
                                 struct buffer *out);

#endif
