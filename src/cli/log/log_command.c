/* SPDX-License-Identifier: Apache-2.0 */
/* `weir log`: reads a node's log beside it, or without it, and changes
 * nothing. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/container/array.h"
#include "base/input/timestamp.h"
#include "base/text.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/log/backup_erasures.h"
#include "src/cli/log/log_dir.h"
#include "src/cli/log/log_rules.h"
#include "src/cli/log/log_walk.h"
#include "storage/log/log.h"
#include "storage/log/log_trap.h"

#include <inttypes.h>
#include <stdlib.h>

#define LINE_BYTES_MAX (64 * 1024 * 1024)
#define LAST_MAX 1000000000

static const struct options_entry entries[] = {
    {"channels", NULL, "Print one line of JSON per channel.", false},
    {"events",
     NULL,
     "Print one line of JSON per event, oldest first, optionally for one "
     "CHANNEL.",
     false},
    {"last", "N", "With --events: print only the last N events.", false},
    {"content", NULL, "With --events: include the payloads.", false},
    {"check",
     NULL,
     "Verify every checksum; exit with status 1 if a record is corrupt, or if "
     "a file is lost or does not match the others.",
     false},
};

static int run(const struct options *o);

const struct command log_command = {
    .name = "weir log",
    .brief = "Inspect, check, back up or restore the event log.",
    .operands = "DIR [CHANNEL]",
    .operands_min = 1,
    .operands_max = 2,
    .summary = "Inspect the event log in the data directory DIR. The node may "
               "be running. DIR may also be a 'weir serve --dev' directory.",
    .details =
        "  backup   Back up a data directory, even while its node runs.\n"
        "  restore  Restore a data directory from a backup.\n"
        "  compact  Shrink the log file of a stopped node.\n\n"
        "Examples:\n"
        "  weir log /var/lib/weir\n"
        "  weir log /var/lib/weir --events --last 10 --content /default/room\n"
        "  weir log /var/lib/weir --check\n",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static bool note_time(uint64_t place, const struct record *r, void *context)
{
    uint64_t *time_ms = context;

    (void)place;
    *time_ms = event_time_ms(r->sequence, r->time_ms);
    return false;
}

/* The time of one record, or 0 when it cannot be read. */
static uint64_t time_at(struct log *log, uint64_t place)
{
    uint64_t time_ms = 0;

    (void)log_read_places(log, &place, 1, note_time, &time_ms, NULL);
    return time_ms;
}

static void count_channel(const struct index_channel_stat *stat, void *context)
{
    (void)stat;
    ++*(uint64_t *)context;
}

static void print_time(const char *label, uint64_t time_ms)
{
    char text[TIMESTAMP_TEXT_BYTES_MAX];

    timestamp_print_ms(time_ms, text);
    printf("%-12s %s\n", label, time_ms == 0 ? "-" : text);
}

static int print_summary(struct log *log)
{
    uint64_t channels = 0;
    struct log_stat stat;

    log_stat(log, &stat);
    index_each(log_index(log), count_channel, &channels);
    printf("%-12s %016" PRIx64 "\n", "origin", stat.origin);
    printf("%-12s %" PRIu64 "\n", "events", stat.event_count);
    printf("%-12s %" PRIu64 "\n", "channels", channels);
    printf("%-12s %" PRIu64 " in %" PRIu64 " of pages\n",
           "bytes",
           stat.record_bytes,
           stat.window_bytes);
    printf("%-12s %" PRIu64 "\n", "file bytes", stat.file_bytes);
    if (stat.bytes_max > 0) {
        printf("%-12s %" PRIu64 "\n", "budget", stat.bytes_max);
    }
    printf("%-12s %" PRIu64 " to %" PRIu64 "\n",
           "places",
           stat.first_place,
           stat.last_place);
    print_time("first", time_at(log, stat.first_place));
    print_time("last", time_at(log, stat.last_place));
    printf("%-12s %" PRIu64 "\n", "corrupt", stat.corrupt_count);
    if (stat.opened_format < LOG_FORMAT_VERSION) {
        printf("%-12s %u; 'weir serve' migrates it to %d\n",
               "format",
               stat.opened_format,
               LOG_FORMAT_CURRENT);
    }
    return 0;
}

struct channels {
    struct index_channel_stat *list; /* owned, as are the names in it */
    size_t count;
    size_t room;
};

static void take_channel(const struct index_channel_stat *stat, void *context)
{
    struct channels *c = context;
    uint8_t *name = alloc_raw(stat->channel.len);

    c->list = ARRAY_GROW(c->list, c->count, &c->room);
    c->list[c->count] = *stat;
    c->list[c->count].channel = bytes_keep(&name, stat->channel);
    c->count++;
}

static int by_name(const void *a, const void *b)
{
    const struct index_channel_stat *left = a;
    const struct index_channel_stat *right = b;

    return bytes_compare(left->channel, right->channel);
}

/* Sorted, because the index keeps them in no order. */
static int print_channels(struct log *log)
{
    struct channels all = {0};

    index_each(log_index(log), take_channel, &all);
    if (all.count > 0) {
        qsort(all.list, all.count, sizeof(*all.list), by_name);
    }
    for (size_t i = 0; i < all.count; i++) {
        const struct index_channel_stat *stat = &all.list[i];
        CLEANUP(buffer_done) struct buffer name = {.cap = LINE_BYTES_MAX};

        say_quote(stat->channel, &name);
        printf("{\"channel\":%.*s,\"events\":%" PRIu64 ",\"bytes\":%" PRIu64
               ",\"first\":%" PRIu64 ",\"last\":%" PRIu64 "}\n",
               (int)name.len,
               (const char *)name.data,
               stat->count,
               stat->bytes,
               stat->first_place,
               stat->last_place);
        free((void *)(uintptr_t)stat->channel.data);
    }
    free(all.list);
    return 0;
}

static int print_events(const struct options *o,
                        const char *dir,
                        struct log *log)
{
    CLEANUP(log_rules_done) struct log_rules rules = {0};
    const char *last = options_value(o, "last");
    const char *channel = o->operand_count == 2 ? o->operands[1] : "";
    struct log_walk walk = {.log = log,
                            .print = true,
                            .content = options_has(o, "content"),
                            .left = LAST_MAX};
    struct why why;
    int rc;

    if (last != NULL && (!text_decimal(bytes_text(last), &walk.left) ||
                         walk.left == 0 || walk.left > LAST_MAX)) {
        say_line(o->command->name,
                 "--last takes a number of at least 1, not '%s'",
                 last);
        return 1;
    }
    rc = log_rules_read(&rules, dir, log, &why);
    walk.scrubber = rules.scrubber;
    rc = rc != 0 ? rc : log_walk_events(&walk, bytes_text(channel), &why);
    return rc == 0 || rc == RC_CLOSED ? 0 : options_fail(o, &why);
}

static int print_check(const struct options *o,
                       const char *dir,
                       struct log *log)
{
    struct log_walk walk = {.log = log, .left = UINT64_MAX};
    struct log_stat stat;
    struct why why;

    if (log_walk_events(&walk, bytes_of(NULL, 0), &why) != 0 ||

        backup_erasures_verify(dir, &why) != 0) {
        return options_fail(o, &why);
    }
    log_stat(log, &stat);
    log_dir_print_checked(stdout, walk.count, stat.corrupt_count);
    return stat.corrupt_count == 0 ? 0 : 1;
}

static int check_together(const struct options *o)
{
    bool events = options_has(o, "events");
    int ways = events + options_has(o, "channels") + options_has(o, "check");

    if (ways > 1) {
        return options_complain(
            o->command, "--events, --channels and --check cannot be combined");
    }
    if (!events && (o->operand_count == 2 || options_has(o, "last") ||
                    options_has(o, "content"))) {
        return options_complain(o->command,
                                "CHANNEL, --last and --content require "
                                "--events; to verify a log, use --check DIR");
    }
    return 0;
}

static int inspect(const struct options *o, const char *dir)
{
    bool checks = options_has(o, "check");
    struct log *log = NULL;
    bool matches;
    struct why why;
    int status;

    if (log_dir_open(dir, &log, &why) != 0) {
        return options_fail(o, &why);
    }
    matches =
        log_dir_check(
            dir, log, checks ? DATA_DIR_CHECK : DATA_DIR_INSPECT, &why) == 0;
    if (!matches) {
        say_line(o->command->name, "%s", why.text);
    }
    if (options_has(o, "events")) {
        status = print_events(o, dir, log);
    } else if (options_has(o, "channels")) {
        status = print_channels(log);
    } else if (checks) {
        status = print_check(o, dir, log);
    } else {
        status = print_summary(log);
    }
    if (status == 0 && log_error_detached(log, &why) != 0) {
        status = options_fail(o, &why);
    }
    log_close(log);
    return checks && !matches ? 1 : status;
}

struct inspection {
    const struct options *options;
    char dir[FILE_PATH_BYTES_MAX];
    int status;
};

static void inspect_step(void *context)
{
    struct inspection *i = context;

    i->status = inspect(i->options, i->dir);
}

static int run(const struct options *o)
{
    struct inspection i = {.options = o, .status = check_together(o)};
    struct why why;

    if (i.status != 0) {
        return i.status;
    }
    if (log_dir_find(o->operands[0], i.dir, &why) != 0) {
        return options_fail(o, &why);
    }
    if (log_trap_open(i.dir, inspect_step, &i) == LOG_TRAP_CRASHED) {
        say_line(o->command->name, LOG_DETACHED_FORMAT, i.dir);
        _Exit(1); /* the buffered output may be wrong */
    }
    return i.status;
}
