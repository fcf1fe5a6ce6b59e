/* SPDX-License-Identifier: Apache-2.0 */
/* The client libraries have many options that name a file, and gain more, so
 * any value that is the path of a file counts. */
#include "src/io/sandbox/sandbox_programs.h"

#include "proto/bridge/worker_frame.h"
#include "proto/engine/engine_options.h"
#include "src/io/program/program.h"

#include <string.h>
#include <sys/stat.h>

static void add_program(struct texts *paths, const char *name)
{
    char path[FILE_PATH_BYTES_MAX];

    if (program_find(name, path)) {
        texts_add(paths, bytes_text(path));
    }
}

struct texts sandbox_programs_find(void)
{
    struct texts paths = {0};

    add_program(&paths, WORKER_FRAME_PROGRAM);
    for (enum engine_kind kind = 0; kind < ENGINE_KINDS; kind++) {
        add_program(&paths, engine_settings_program(kind));
    }
    return paths;
}

static void add_option(struct texts *paths, const char *option)
{
    const char *equals = strchr(option, '=');
    struct bytes name = bytes_of(option, strcspn(option, "="));
    struct stat file;

    if (equals != NULL && stat(equals + 1, &file) == 0 &&
        (S_ISREG(file.st_mode) || bytes_equal_text(name, "ssl.ca.location") ||
         bytes_equal_text(name, "sslcrldir"))) {
        texts_add(paths, bytes_text(equals + 1));
    }
}

struct texts sandbox_programs_files(const struct engine_settings *engines,
                                    size_t count)
{
    struct texts paths = {0};

    for (size_t i = 0; i < count; i++) {
        const char *token_file = engine_options_token_file(&engines[i]);

        if (token_file != NULL) {
            texts_add(&paths, bytes_text(token_file));
        }
        for (size_t k = 0; k < engines[i].options.count; k++) {
            add_option(&paths, engines[i].options.items[k]);
        }
    }
    return paths;
}
