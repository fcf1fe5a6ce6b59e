/* SPDX-License-Identifier: Apache-2.0 */
/* `weir log backup`: what a node keeps, beside the node. */
#include "base/cleanup.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/log/backup_dir.h"
#include "src/cli/log/log_dir.h"
#include "src/cli/log/log_guard.h"
#include "src/cli/log/log_rules.h"
#include "storage/upkeep/log_copy.h"

#include <stdio.h>

static int run(const struct options *o);

const struct command log_backup_command = {
    .name = "weir log backup",
    .operands = "DIR BACKUP",
    .operands_min = 2,
    .operands_max = 2,
    .summary = "Copy a consistent snapshot of the data directory DIR to "
               "BACKUP, a new or empty directory, and verify the copy. The "
               "node may be running. Erased and expired events are copied "
               "without their content. Configuration, keys and certificates "
               "are not in DIR and are not backed up.",
    .details = "Examples:\n"
               "  weir log backup /var/lib/weir /mnt/backup/monday\n"
               "  weir log restore /mnt/backup/monday /var/lib/weir\n",
    .run = run,
};

static int copy_log(const char *from,
                    struct log *log,
                    const char *path,
                    uint8_t ret_sum[BACKUP_FILE_SUM_BYTES],
                    struct why *why)
{
    CLEANUP(log_rules_done) struct log_rules rules = {0};
    int rc = log_rules_read(&rules, from, log, why);

    rc = rc != 0 ? rc : log_rules_expire(&rules, why);
    rc = rc != 0 ? rc
                 : log_copy(log, path, log_scrubber_judge, rules.scrubber, why);
    return rc != 0 ? rc : backup_file_sum(path, ret_sum, why);
}

static int copy_files(const char *from,
                      const char *to,
                      struct log *log,
                      struct backup_dir_sums *sums,
                      struct why *why)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < BACKUP_DIR_FILES; i++) {
        char source[FILE_PATH_BYTES_MAX];
        char path[FILE_PATH_BYTES_MAX];

        rc = file_join(from, backup_dir_names[i], source, why);
        if (rc == 0) {
            rc = file_join(to, backup_dir_names[i], path, why);
        }
        sums->there[i] = rc == 0 && file_exists(source);
        if (sums->there[i]) {
            rc = i == 0 ? copy_log(from, log, path, sums->sum[i], why)
                        : backup_file_copy(source, path, sums->sum[i], why);
        }
    }
    return rc;
}

/* Read the copy as a node would that starts with it. */
static int check_copy(const char *dir, struct log_stat *ret, struct why *why)
{
    struct log *log;
    int rc = log_dir_open(dir, &log, why);

    if (rc == 0) {
        log_stat(log, ret);
        log_close(log);
    }
    return rc;
}

static int back_up(const char *from,
                   const char *to,
                   struct backup_dir_sums *sums,
                   struct log_stat *ret,
                   struct why *why)
{
    struct backup_dir dir;
    struct log *log;
    int rc = log_dir_open(from, &log, why);

    if (rc != 0) {
        return rc;
    }
    rc = backup_dir_begin(&dir, to, why);
    if (rc != 0) {
        log_close(log);
        return rc;
    }
    log_guard_backup(to, dir.made ? to : NULL);
    rc = copy_files(from, to, log, sums, why);
    log_close(log); /* each takes memory for all of its events */
    if (rc == 0) {
        rc = check_copy(to, ret, why);
    }
    if (rc == 0) {
        rc = backup_dir_write_sums(to, sums, why);
    }
    return backup_dir_end(&dir, rc, why);
}

static int run(const struct options *o)
{
    struct backup_dir_sums sums;
    struct log_stat stat;
    char from[FILE_PATH_BYTES_MAX];
    struct why why;

    if (log_dir_find(o->operands[0], from, &why) != 0 ||
        back_up(from, o->operands[1], &sums, &stat, &why) != 0) {
        return options_fail(o, &why);
    }
    log_dir_print_checked(stat.event_count, stat.corrupt_count);
    for (size_t i = 1; i < BACKUP_DIR_FILES; i++) {
        if (sums.there[i]) {
            printf("with %s%s\n",
                   backup_dir_names[i],
                   i >= BACKUP_DIR_SECRET ? ", which contains secrets" : "");
        }
    }
    return 0;
}
