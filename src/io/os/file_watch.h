/* SPDX-License-Identifier: Apache-2.0 */
/* Notices that files have changed, by looking at them every few seconds: so it
 * also sees what stands behind symbolic links that are swapped, as Kubernetes
 * does, and what changes on a file system of another machine. Of its loop's
 * thread.
 *
 * inotify would miss both kinds of change. The certificate reloads
 * independently of the configuration, so that a broken configuration cannot
 * block a renewal. */
#ifndef IO_OS_FILE_WATCH_H
#define IO_OS_FILE_WATCH_H

#include "base/buffer.h"

#include <uv.h>

struct file_watch {
    uv_timer_t timer;
    struct buffer names; /* each with its NUL */
    uint64_t read;       /* what the files were like when they were read */
    uint64_t seen;       /* and at the last look */
    void (*on_change)(void *context);
    void *context;
};

/* `on_change` is called once files are others than when they were read, and two
 * looks found them the same; it is to read them. */
void file_watch_init(struct file_watch *w,
                     uv_loop_t *loop,
                     void (*on_change)(void *context),
                     void *context);

/* Before files are read: what changes from now on is a change. */
void file_watch_read(struct file_watch *w);

/* Watch these from now on, and no others: texts, and a NULL behind them. */
void file_watch_name(struct file_watch *w, const char *const *names);

void file_watch_close(struct file_watch *w); /* from the loop: let it end */

#endif
