/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the engines and sources of a file once all of it has been read, since
 * an engine may be defined below its users. Errors still name a line. */
#ifndef CONFIG_LOAD_LOAD_ENGINES_H
#define CONFIG_LOAD_LOAD_ENGINES_H

#include "src/config/settings/settings.h"

/* Where the sections and their settings are. Zeroed, it is empty. */
struct load_engines_lines {
    struct load_engines_line *items;
    size_t count;
    size_t capacity;
};

/* Note a setting or subsection of the section of `table` that was added to `s`
 * last. The name "" stands for that section itself. */
void load_engines_note(struct load_engines_lines *lines,
                       const struct settings *s,
                       const struct settings_table *table,
                       const char *name,
                       unsigned line);
void load_engines_lines_done(struct load_engines_lines *lines);

/* Reads no file. `*ret_line` is set on an error. */
int load_engines_check(const struct settings *s,
                       const struct load_engines_lines *lines,
                       unsigned *ret_line,
                       struct why *why);

/* RC_NOT_FOUND: the program of an engine is not installed. */
int load_engines_find_programs(const struct settings *s, struct why *why);

#endif
