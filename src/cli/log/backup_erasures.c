/* SPDX-License-Identifier: Apache-2.0 */
/* A damaged erasure is left out with a warning, as the node cannot use it. */
#include "src/cli/log/backup_erasures.h"

#include "base/cleanup.h"
#include "src/cli/args/say.h"
#include "src/cli/log/backup_dir.h"
#include "src/io/cluster/registry_file.h"
#include "src/node/erasure/erasure_archive.h"
#include "storage/archive/archive_file.h"

#include <fcntl.h>
#include <unistd.h>

#define TRANSACTION_BYTES ((size_t)2 << 20)

static void warn(const char *reason)
{
    say_line("weir log", "%s", reason);
}

static int open_archive(const char *dir,
                        bool read_only,
                        struct archive **ret,
                        struct why *why)
{
    const struct archive_file_options options = {.dir = dir,
                                                 .name = ERASURE_ARCHIVE_NAME,
                                                 .read_only = read_only,
                                                 .describe =
                                                     erasure_archive_describe,
                                                 .on_failed_read = warn};

    return archive_file_open(&options, ret, why);
}

int backup_erasures_verify(const char *dir, struct why *why)
{
    struct archive *a = NULL;
    int rc = open_archive(dir, true, &a, why);

    rc = rc != 0 ? rc : archive_file_verify(a, why);
    archive_file_close(a);
    return rc;
}

/* It ends at the erasure that was the newest, or a slow reader might never end.
 */
int backup_erasures_read(const char *dir,
                         int (*each)(void *context, struct bytes, struct why *),
                         void *context,
                         struct why *why)
{
    struct archive_position at = {0};
    struct archive *a = NULL;
    int rc = open_archive(dir, true, &a, why);

    rc =
        rc != 0 ? rc : each(context, bytes_text(REGISTRY_FILE_FIRST_LINE), why);
    while (rc == 0 && at.time_ms <= a->newest_ms) {
        CLEANUP(buffer_done) struct buffer items = {.cap = SIZE_MAX / 4};
        CLEANUP(buffer_done) struct buffer piece = {.cap = SIZE_MAX / 4};

        rc = archive_file_export(a, &at, &items, why);
        registry_file_frame(&piece, buffer_view(&items));
        rc = rc != 0 ? rc : each(context, buffer_view(&piece), why);
    }
    archive_file_close(a);
    return rc;
}

struct erasures_import {
    struct archive *archive;
    struct buffer items;
    struct why why;
    int rc;
};

static int flush(struct erasures_import *i)
{
    i->rc = i->archive->add(i->archive, buffer_view(&i->items), &i->why);
    buffer_clear(&i->items);
    return i->rc;
}

static int take_piece(void *context, struct bytes piece)
{
    struct erasures_import *i = context;

    buffer_append(&i->items, piece);
    return i->items.len < TRANSACTION_BYTES ? 0 : flush(i);
}

int backup_erasures_restore(const char *dir, struct why *why)
{
    struct erasures_import i = {.items = {.cap = SIZE_MAX / 4}};
    char path[FILE_PATH_BYTES_MAX];
    int rc = file_join(dir, BACKUP_DIR_ERASURES, path, why);

    if (rc != 0 || !file_exists(path)) {
        return rc;
    }
    rc = open_archive(dir, false, &i.archive, why);
    if (rc == 0) {
        rc = registry_file_read(
            path, "the backup's erasures, is damaged", take_piece, &i, why);
    }
    rc = rc != 0 ? rc : flush(&i);
    archive_file_close(i.archive);
    buffer_done(&i.items);
    if (i.rc != 0) {
        return why_set(why, i.rc, "%s", i.why.text);
    }
    return rc == 0 && unlink(path) != 0 ? file_failed(why, "remove", path) : rc;
}
