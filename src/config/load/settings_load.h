/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a parsed configuration file into the compiler's input. It reads the
 * secrets, keys and code that the file names, and compiles the result once on
 * its own, so that no error waits for the first event or client. */
#ifndef CONFIG_LOAD_SETTINGS_LOAD_H
#define CONFIG_LOAD_SETTINGS_LOAD_H

#include "src/config/compile/config_compile.h"
#include "src/config/settings/settings.h"

/* Call it once for `s`. The resources that the file declares go into `ret`,
 * which is empty before. An error names the section. */
int settings_load(struct settings *s, struct catalog *ret, struct why *why);

/* The same without the node's own authentication and engines, whose files may
 * be on another machine. */
int settings_load_shared(struct settings *s,
                         struct catalog *ret,
                         struct why *why);

/* It borrows from `s`. Its revision and shard count are 0. */
struct config_node settings_load_node(const struct settings *s);

/* Read the secrets of one sink, check it, and append its definition. */
int settings_load_sink(struct sink_options *sink,
                       struct buffer *out,
                       struct why *why);

/* Add the files that settings_load() reads. */
void settings_load_files(const struct settings *s, struct texts *files);

#endif
