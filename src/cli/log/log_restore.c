/* SPDX-License-Identifier: Apache-2.0 */
/* `weir log restore`: a node's directory from a backup. What comes out is
 * another node than the one that was copied: that one may have taken events
 * since, which others know and the backup does not, or may still run. So no
 * name of an event is given twice, and what others have comes back. */
#include "base/cleanup.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/log/backup_dir.h"
#include "src/cli/log/backup_erasures.h"
#include "src/cli/log/backup_stream.h"
#include "src/cli/log/log_dir.h"
#include "storage/upkeep/log_copy.h"

#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

static int run(const struct options *o);

const struct command log_restore_command = {
    .name = "weir log restore",
    .operands = "BACKUP DIR",
    .operands_min = 2,
    .operands_max = 2,
    .summary = "Restore a backup made by 'weir log backup' into DIR, a new or "
               "empty data directory, and verify it. A node started on DIR has "
               "a new identity and the events of the old node. With -, "
               "read the backup from standard input.",
    .details = "Examples:\n"
               "  weir log restore /mnt/backup/monday /var/lib/weir\n"
               "  gunzip <monday.gz | weir log restore - /var/lib/weir\n",
    .run = run,
};

static int copy_checked(const char *from,
                        const char *to,
                        const char *name,
                        const uint8_t sum[BACKUP_FILE_SUM_BYTES],
                        struct why *why)
{
    uint8_t found[BACKUP_FILE_SUM_BYTES];
    char source[FILE_PATH_BYTES_MAX];
    char path[FILE_PATH_BYTES_MAX];
    int rc = file_join(from, name, source, why);

    if (rc == 0) {
        rc = file_join(to, name, path, why);
    }
    if (rc == 0) {
        rc = backup_file_copy(source, path, found, why);
    }
    if (rc == 0 && memcmp(found, sum, sizeof(found)) != 0) {
        rc = why_set(why,
                     RC_CORRUPT,
                     "'%s' is damaged: it has changed since the backup was "
                     "made; use another backup",
                     source);
    }
    return rc;
}

/* Read every record, as the node will, and make it another node's. */
static int settle_log(const char *dir,
                      const char *to,
                      struct log_stat *ret,
                      uint64_t *ret_origin,
                      struct why *why)
{
    const struct log_options options = {.dir = dir,
                                        .bytes_max = LOG_BYTES_MIN,
                                        .on_progress = log_dir_progress};
    uint64_t random;
    struct log *log;
    int rc = log_open(&log, &options, why);

    if (rc != 0) {
        return rc;
    }
    randombytes_buf(&random, sizeof(random));
    *ret_origin = event_origin_new(random);
    log_stat(log, ret);
    rc = log_dir_check(to, log, DATA_DIR_INSPECT, why);
    rc = rc != 0 ? rc : log_copy_rename(log, *ret_origin, why);
    log_close(log);
    return rc;
}

struct restore_source {
    const char *dir; /* NULL: standard input */
    struct backup_dir_sums sums;
    struct backup_stream stream;
};

static int open_source(struct restore_source *s,
                       const char *from,
                       struct why *why)
{
    if (strcmp(from, "-") != 0) {
        struct stat file;

        s->dir = from;
        return stat(from, &file) == 0 && S_ISREG(file.st_mode)
                   ? why_set(why,
                             RC_CORRUPT,
                             "'%s' is not a directory; restore a streamed "
                             "backup with 'weir log restore - DIR <FILE'",
                             from)
                   : backup_dir_read_sums(from, &s->sums, why);
    }
    return isatty(STDIN_FILENO)
               ? why_set(
                     why,
                     RC_MALFORMED,
                     "standard input is a terminal; redirect it from a backup")
               : backup_stream_open(&s->stream, why);
}

static void close_source(struct restore_source *s)
{
    backup_stream_done(&s->stream);
}

static int copy_files(const struct restore_source *s,
                      const char *to,
                      const char *log_dir,
                      struct why *why)
{
    int rc = 0;

    for (size_t i = BACKUP_DIR_FILES; rc == 0 && i-- > 0;) {
        if (s->sums.there[i]) {
            rc = copy_checked(s->dir,
                              i == 0 ? log_dir : to,
                              backup_dir_names[i],
                              s->sums.sum[i],
                              why);
        }
    }
    return rc;
}

/* The log is made whole in a directory of its own. */
static int restore_log(struct restore_source *from,
                       const char *to,
                       struct log_stat *ret,
                       uint64_t *ret_origin,
                       struct why *why)
{
    char dir[FILE_PATH_BYTES_MAX];
    char whole[FILE_PATH_BYTES_MAX];
    int rc = file_join(to, BACKUP_DIR_UNFINISHED, dir, why);

    if (rc == 0) {
        rc = file_make_directory(dir, why);
    }
    if (rc == 0) {
        rc = file_join(dir, BACKUP_DIR_LOG, whole, why);
    }
    if (rc == 0) {
        rc = from->dir != NULL
                 ? copy_files(from, to, dir, why)
                 : backup_stream_extract(&from->stream, to, whole, why);
    }
    if (rc == 0) {
        rc = backup_erasures_restore(to, why);
    }
    if (rc == 0) {
        rc = settle_log(dir, to, ret, ret_origin, why);
    }
    return rc;
}

static int restore(const char *from,
                   const char *to,
                   struct log_stat *ret,
                   uint64_t *ret_origin,
                   struct why *why)
{
    CLEANUP(close_source) struct restore_source source = {0};
    struct backup_dir dir = {.restores = true};
    int rc = open_source(&source, from, why);

    if (rc == 0) {
        rc = backup_dir_begin(&dir, to, why);
    }
    if (rc != 0) {
        return rc;
    }
    rc = restore_log(&source, to, ret, ret_origin, why);
    return backup_dir_end(&dir, rc, why);
}

static int run(const struct options *o)
{
    struct log_stat stat;
    uint64_t origin;
    struct why why;

    if (restore(o->operands[0], o->operands[1], &stat, &origin, &why) != 0) {
        return options_fail(o, &why);
    }
    log_dir_print_checked(stdout, stat.event_count, stat.corrupt_count);
    printf(
        "node %016" PRIx64 ", made of %016" PRIx64 "\n", origin, stat.origin);
    return 0;
}
