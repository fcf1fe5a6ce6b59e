/* SPDX-License-Identifier: Apache-2.0 */
/* Symbolic links to the configuration file are not followed: Kubernetes swaps
 * their targets at every change, and the paths must stay the same. */
#include "src/config/load/settings_path.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "src/io/os/file.h"
#include "src/node/common/backend.h"

#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static bool is_working_directory(const char *directory)
{
    struct stat working;
    struct stat other;

    return stat(".", &working) == 0 && stat(directory, &other) == 0 &&
           working.st_dev == other.st_dev && working.st_ino == other.st_ino;
}

static bool can_create(const char *path)
{
    AUTO_FREE char *copy = alloc_text(path);

    return access(dirname(copy), W_OK | X_OK) == 0;
}

/* Returns true if `*path` stays relative to the working directory. */
static bool resolve(const char *directory,
                    bool search,
                    enum settings_path kind,
                    char **path)
{
    char beside[FILE_PATH_BYTES_MAX];

    if ((*path)[0] == '/' || backend_url_valid(*path)) {
        return false;
    }
    if ((search && file_exists(*path)) ||
        file_join(directory, *path, beside, NULL) != 0 ||
        (search && kind == SETTINGS_PATH_MADE && !file_exists(beside) &&
         can_create(*path))) {
        return true;
    }
    free(*path);
    *path = alloc_text(beside);
    return false;
}

bool settings_path_resolve(const char *config,
                           bool search,
                           const struct settings_entry *entry,
                           void *target)
{
    AUTO_FREE char *copy = alloc_text(config);
    const char *directory = dirname(copy);
    void *field = (char *)target + entry->offset;
    const struct texts *list = field;
    bool stays = false;

    if (entry->path == SETTINGS_PATH_NONE || is_working_directory(directory)) {
        return false;
    }
    if (entry->type == SETTINGS_TEXT) {
        return resolve(directory, search, entry->path, field);
    }
    for (size_t i = 0; i < list->count; i++) {
        stays |= resolve(directory, search, entry->path, &list->items[i]);
    }
    return stays;
}
