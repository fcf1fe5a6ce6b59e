/* SPDX-License-Identifier: Apache-2.0 */
/* What this process uses of the machine, for monitors: the metrics that begin
 * with "process_" and "disk_". */
#ifndef IO_OS_PROCESS_H
#define IO_OS_PROCESS_H

#include "src/node/common/metrics.h"

#include <dirent.h>
#include <uv.h>

/* How old they may be: before Linux 6.2, to count the descriptors of 100,000
 * connections takes a tenth of a second. */
#define PROCESS_LOOK_MS 10000

struct process {
    uv_timer_t timer;
    struct metrics *metrics;
    DIR *descriptors; /* open all the time: one is there when none is left */
    int statm;
    const char *data_dir;
};

/* Look now, and then now and then. `metrics` are written by the loop's thread,
 * which is to have little else to do. Where there is no /proc, what stands
 * there stays 0. `data_dir` is borrowed. */
void process_watch(struct process *p,
                   uv_loop_t *loop,
                   struct metrics *metrics,
                   const char *data_dir);

/* From the loop: look no more. `p` is the loop's until that has ended. */
void process_close(struct process *p);

#endif
