/* SPDX-License-Identifier: Apache-2.0 */
/* `weir log backup`: what a node keeps, beside the node. */
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/log/backup_dir.h"
#include "src/cli/log/backup_erasures.h"
#include "src/cli/log/backup_stream.h"
#include "src/cli/log/log_dir.h"
#include "src/cli/log/log_rules.h"
#include "src/node/erasure/erasure_archive.h"
#include "storage/log/log_trap.h"
#include "storage/upkeep/log_copy.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

struct backup {
    char from[FILE_PATH_BYTES_MAX];
    const char *to; /* NULL: standard output */
    struct log *log;
    struct log_rules rules;
    int open_rc;
    struct backup_stream stream;
    struct backup_dir_sums sums;
    struct log_copy copy;
    struct why why;
};

static int run(const struct options *o);

const struct command log_backup_command = {
    .name = "weir log backup",
    .operands = "DIR BACKUP",
    .operands_min = 2,
    .operands_max = 2,
    .summary = "Copy a consistent snapshot of the data directory DIR to "
               "BACKUP, a new or empty directory, and verify the copy. "
               "With -, write it to standard output instead. The "
               "node may be running. Erased and expired events are copied "
               "without their content. Configuration, keys and certificates "
               "are not in DIR and are not backed up.",
    .details = "Examples:\n"
               "  weir log backup /var/lib/weir /mnt/backup/monday\n"
               "  weir log backup /var/lib/weir - | gzip >monday.gz\n"
               "  weir log restore /mnt/backup/monday /var/lib/weir\n",
    .run = run,
};

static void open_step(void *context)
{
    struct backup *b = context;
    int rc = log_dir_open(b->from, &b->log, &b->why);

    rc =
        rc != 0 ? rc : log_dir_check(b->from, b->log, DATA_DIR_BACKUP, &b->why);
    rc = rc != 0 ? rc : log_rules_read(&b->rules, b->from, b->log, &b->why);
    b->open_rc = rc != 0 ? rc : log_rules_expire(&b->rules, &b->why);
}

static void forget_log(struct backup *b)
{
    b->rules = (struct log_rules){0};
    b->log = NULL;
}

static void close_log(struct backup *b)
{
    log_rules_done(&b->rules);
    log_close(b->log);
    forget_log(b);
}

/* The index of a detached reader may be wrong, so it starts again. */
static int open_log(struct backup *b)
{
    for (;;) {
        switch (log_trap_open(b->from, open_step, b)) {
        case LOG_TRAP_ATTACHED:
            return b->open_rc;
        case LOG_TRAP_DETACHED:
            close_log(b);
            break;
        case LOG_TRAP_CRASHED:
            forget_log(b); /* its locks may be held */
            break;
        }
    }
}

static int send_data(void *stream, struct bytes part, struct why *why)
{
    return backup_stream_write(stream, BACKUP_DATA, part, why);
}

static int send_part(void *stream,
                     enum log_part kind,
                     struct bytes part,
                     struct why *why)
{
    return backup_stream_write(stream, (uint8_t)kind, part, why);
}

static int copy_file(struct backup *b, size_t i, struct why *why)
{
    const char *name = backup_dir_names[i];
    char source[FILE_PATH_BYTES_MAX];
    char path[FILE_PATH_BYTES_MAX];
    bool erasures = strcmp(name, BACKUP_DIR_ERASURES) == 0;
    int rc =
        file_join(b->from, erasures ? ERASURE_ARCHIVE_NAME : name, source, why);

    b->sums.there[i] = rc == 0 && file_exists(source);
    if (!b->sums.there[i]) {
        return rc;
    }
    if (b->to == NULL) {
        rc =
            backup_stream_write(&b->stream, BACKUP_FILE, bytes_text(name), why);
        return rc != 0 ? rc
               : erasures
                   ? backup_erasures_read(b->from, send_data, &b->stream, why)
                   : backup_file_read(source, send_data, &b->stream, why);
    }
    rc = file_join(b->to, name, path, why);
    if (rc == 0 && erasures) {
        return backup_file_copy_erasures(b->from, path, b->sums.sum[i], why);
    }
    return rc != 0 ? rc : backup_file_copy(source, path, b->sums.sum[i], why);
}

static bool shares_volume(const struct backup *b)
{
    struct stat from;
    struct stat to;

    return stat(b->from, &from) == 0 &&
           (b->to != NULL ? stat(b->to, &to) : fstat(STDOUT_FILENO, &to)) ==
               0 &&
           from.st_dev == to.st_dev;
}

/* The log comes last, so that no sink's position is ahead of it. */
static int copy_all(struct backup *b, const char *log_path, struct why *why)
{
    int rc = 0;

    for (size_t i = 1; rc == 0 && i < BACKUP_DIR_FILES; i++) {
        rc = copy_file(b, i, why);
    }
    b->copy = (struct log_copy){.filter = log_scrubber_judge,
                                .filter_context = b->rules.scrubber,
                                .path = log_path,
                                .write = send_part,
                                .write_context = &b->stream,
                                .shares_volume = shares_volume(b)};
    rc = rc != 0 ? rc : log_copy(b->log, &b->copy, why);
    b->copy.path = NULL;
    return rc;
}

/* Read the copy as a node would that starts with it. */
static int check_copy(struct backup *b, struct why *why)
{
    struct log_stat stat;
    int rc;

    close_log(b); /* each takes memory for all of its events */
    rc = log_dir_open(b->to, &b->log, why);
    if (rc == 0) {
        log_stat(b->log, &stat);
        close_log(b);
        b->copy.event_count = stat.event_count;
        b->copy.corrupt_count = stat.corrupt_count;
    }
    return rc;
}

static int to_directory(struct backup *b, struct why *why)
{
    char path[FILE_PATH_BYTES_MAX];
    struct backup_dir dir = {0};
    int rc = file_join(b->to, BACKUP_DIR_LOG, path, why);

    rc = rc != 0 ? rc : backup_dir_begin(&dir, b->to, why);
    if (rc != 0) {
        return rc;
    }
    b->sums.there[0] = true;
    rc = copy_all(b, path, why);
    rc = rc != 0 ? rc : backup_file_sum(path, b->sums.sum[0], why);
    rc = rc != 0 ? rc : check_copy(b, why);
    rc = rc != 0 ? rc : backup_dir_write_sums(b->to, &b->sums, why);
    return backup_dir_end(&dir, rc, why);
}

static int to_stream(struct backup *b, struct why *why)
{
    int rc = backup_stream_begin(&b->stream, why);

    rc = rc != 0 ? rc : copy_all(b, NULL, why);
    rc = rc != 0 ? rc : backup_stream_end(&b->stream, why);
    backup_stream_done(&b->stream);
    return rc;
}

static void report(const struct backup *b, FILE *out)
{
    log_dir_print_checked(out, b->copy.event_count, b->copy.corrupt_count);
    for (size_t i = 1; i < BACKUP_DIR_FILES; i++) {
        if (b->sums.there[i]) {
            fprintf(out,
                    "with %s%s\n",
                    backup_dir_names[i],
                    i == BACKUP_DIR_SECRET || i == BACKUP_DIR_SECRET + 1
                        ? ", which contains secrets"
                        : "");
        }
    }
    if (b->copy.missed_count > 0) {
        fprintf(out,
                "without about %" PRIu64 " events that the node deleted "
                "before they were copied\n",
                b->copy.missed_count);
    }
}

static int run(const struct options *o)
{
    bool streams = strcmp(o->operands[1], "-") == 0;
    struct backup b = {.to = streams ? NULL : o->operands[1]};
    int rc;

    if (streams && isatty(STDOUT_FILENO)) {
        say_line(o->command->name,
                 "standard output is a terminal; redirect it to a file or a "
                 "pipe, and use kubectl, docker or ssh without -t");
        return 1;
    }
    rc = log_dir_find(o->operands[0], b.from, &b.why);
    rc = rc != 0 ? rc : open_log(&b);
    if (rc == 0) {
        rc = streams ? to_stream(&b, &b.why) : to_directory(&b, &b.why);
    }
    close_log(&b);
    if (rc != 0) {
        return options_fail(o, &b.why);
    }
    report(&b, streams ? stderr : stdout);
    return 0;
}
