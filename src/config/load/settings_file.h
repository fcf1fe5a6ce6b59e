/* SPDX-License-Identifier: Apache-2.0 */
/* A configuration file as settings. Every complaint reads "FILE:LINE: what is
 * wrong", and "; " stands before the next: of all settings by themselves or,
 * when these are good, of the first thing that does not go together. */
#ifndef CONFIG_LOAD_SETTINGS_FILE_H
#define CONFIG_LOAD_SETTINGS_FILE_H

#include "src/config/settings/settings.h"

#define SETTINGS_FILE_BYTES_MAX (1024 * 1024)

/* What a command line says, which wins over the file: "NAME=VALUE" of the
 * node's settings, of several the last one. */
struct settings_file_sets {
    const char *const *texts;
    size_t count;
    bool wrong; /* a complaint is about them: it has neither file nor line */
};

/* Change what the text and `sets`, which may be NULL, say in `s`, which
 * settings_init() has prepared. After a failure `s` holds some of it and is
 * only good for settings_done(). Without any namespace in the text there is
 * one, "default". `name` is the file's path, for the sentences and for relative
 * paths. `sets` is NULL unless the node will use the file's data_dir.
 * RC_MALFORMED, RC_TOO_LARGE, RC_EXISTS, RC_NOT_FOUND. */
int settings_file_parse(struct settings *s,
                        const char *name,
                        struct bytes text,
                        struct settings_file_sets *sets,
                        struct why *why);

/* As settings_file_parse(), of the file at `path`. */
int settings_file_read(struct settings *s,
                       const char *path,
                       struct settings_file_sets *sets,
                       struct why *why);

#endif
