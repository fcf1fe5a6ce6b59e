/* SPDX-License-Identifier: Apache-2.0 */
/* `weir log compact`: returns the log's free pages to the file system. */
#include "src/cli/args/commands.h"
#include "src/cli/args/options.h"
#include "src/cli/args/say.h"
#include "src/cli/log/log_dir.h"
#include "storage/upkeep/log_compact.h"

#include <inttypes.h>
#include <stdio.h>

static const struct options_entry entries[] = {
    {"via",
     "OTHER",
     "Move the log through the directory OTHER, on another persistent volume, "
     "if DIR has no space for a second copy.",
     false},
};

static int run(const struct options *o);

const struct command log_compact_command = {
    .name = "weir log compact",
    .operands = "DIR",
    .operands_min = 1,
    .operands_max = 1,
    .summary =
        "Shrink the log file in the data directory DIR to the size of "
        "its events. The node must be stopped, and keeps its identity "
        "and every event. After you lower log.bytes_max, restart and "
        "reload the node first, so that it deletes what exceeds the limit.",
    .details = "Examples:\n"
               "  weir log compact /var/lib/weir\n"
               "  weir log compact /var/lib/weir --via /mnt/backup\n",
    COMMAND_OPTIONS(entries),
    .run = run,
};

static int run(const struct options *o)
{
    char dir[FILE_PATH_BYTES_MAX];
    struct log_compact job = {.dir = dir, .via = options_value(o, "via")};
    struct why why;
    int rc = log_dir_find(o->operands[0], dir, &why);

    rc = rc != 0 ? rc : log_compact(&job, &why);
    if (rc == RC_NO_SPACE && job.via == NULL) {
        say_line(o->command->name,
                 "%s; free some space, or add --via with a directory on "
                 "another volume",
                 why.text);
        return 1;
    }
    if (rc != 0) {
        return options_fail(o, &why);
    }
    printf("data.mdb had %" PRIu64 " bytes, and now has %" PRIu64 "\n",
           job.bytes_before,
           job.bytes_after);
    return 0;
}
