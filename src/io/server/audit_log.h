/* SPDX-License-Identifier: Apache-2.0 */
/* The file of the audit log. Shards add lines and never wait for it; the thread
 * that owns it writes them ten times a second. Lines that find no room
 * meanwhile are counted, and a line says how many they were. */
#ifndef IO_SERVER_AUDIT_LOG_H
#define IO_SERVER_AUDIT_LOG_H

#include "base/buffer.h"
#include "base/why.h"
#include "src/node/common/metrics.h"
#include "src/node/config/shard_options.h"

#include <pthread.h>
#include <uv.h>

struct audit_log {
    const char *path; /* NULL: there is none, and nothing here does anything */
    int fd;
    bool shared; /* `fd` is a copy of standard output or error */
    uv_timer_t timer;
    struct metrics *metrics;
    struct buffer unwritten;

    pthread_mutex_t lock; /* of what follows */
    struct buffer lines;
    uint64_t lost;
};

/* `path` is borrowed, and may be NULL. Fails as file_write() does; either way
 * audit_log_done() is to follow. */
int audit_log_open(struct audit_log *a, const char *path, struct why *why);

/* Write what is left, when nobody adds any more. */
void audit_log_done(struct audit_log *a);

void audit_log_watch(struct audit_log *a,
                     uv_loop_t *loop,
                     struct metrics *metrics);
void audit_log_unwatch(struct audit_log *a);

/* After it was moved away. What fails is logged, and the old one is kept. */
void audit_log_reopen(struct audit_log *a);

/* A line of the node's own. */
void audit_log_note(struct audit_log *a, const char *operation);

struct shard_audit audit_log_view(struct audit_log *a);

#endif
