/* SPDX-License-Identifier: Apache-2.0 */
/* The registry and the roster of a node, their locks, and who is woken when
 * they change. The main thread, which may stand still, keeps the registry on
 * disk. */
#ifndef IO_SERVER_SERVER_SHARED_H
#define IO_SERVER_SERVER_SHARED_H

#include "base/why.h"
#include "src/io/cluster/registry_file.h"
#include "src/io/os/mailbox.h"
#include "src/io/server/data_dir.h"
#include "src/io/server/resume_file.h"
#include "src/node/common/backend_watch.h"
#include "src/node/common/metrics.h"
#include "src/node/erasure/erasure_archive.h"
#include "src/node/erasure/erasure_retire.h"
#include "src/node/mode/keys_in_use.h"
#include "src/node/sink/sink_parked.h"

#include <pthread.h>
#include <stdatomic.h>
#include <uv.h>

#define SERVER_SHARED_LOCKS 7

struct server_options;

struct server_lock {
    pthread_mutex_t mutex;
    struct server_shared *shared;
};

struct server_shared {
    /* The caller sets these two before server_shared_open(). */
    struct data_dir dir;
    struct log *log;

    struct registry *registry;
    struct roster *roster;
    struct resume_store *resumes;
    struct limiter *limiter;
    struct key_store *keys;
    struct keys_in_use keys_in_use;
    struct backend_watch backends;
    struct server_lock locks[SERVER_SHARED_LOCKS];
    size_t lock_count;
    struct registry_file file;
    struct sink_parked_sweep sweep;
    struct erasure_progress *progress;
    struct registry_archive archive;
    struct erasure_retire retire;
    uv_timer_t retire_timer;
    const struct server_options *options;
    struct config_snapshot *const *config; /* where the one in effect is */
    struct resume_file resumes_file;
    uv_timer_t resumes_timer;
    uint64_t resumes_saved_ms; /* or up to a burst earlier */
    bool resumes_failed;
    size_t file_bytes;       /* that the registry's file should have */
    uv_timer_t again;        /* after a save that failed */
    struct metrics *metrics; /* the main thread's */
    atomic_bool told;        /* MAIL_SHARED is on its way */
    /* Set while no other thread runs; NULL: nobody. */
    struct mailbox *server;
    struct cluster_loop *cluster;
};

/* Fails as registry_file_open() or archive_file_open(); server_shared_close()
 * follows either way, and accepts a zeroed one. */
int server_shared_open(struct server_shared *s,
                       uint64_t node,
                       const struct server_options *options,
                       struct config_snapshot *const *config,
                       struct erasure_progress *progress,
                       struct why *why);
void server_shared_close(struct server_shared *s);

/* From now on `server` gets MAIL_SHARED, on which it is to call
 * server_shared_save(); until server_shared_unwatch(), from its loop. */
void server_shared_watch(struct server_shared *s,
                         uv_loop_t *loop,
                         struct mailbox *server,
                         struct metrics *metrics);
void server_shared_unwatch(struct server_shared *s);

/* A change of shared state wakes the threads that copy or save it. Between
 * these two calls, the changes of the calling thread wake nobody, so that those
 * of a whole turn share one wake-up and one frame to each peer. */
void server_shared_defer_wakes(void);
void server_shared_wake(void);

/* Give every file the current manifest, before the log thread starts. */
void server_shared_begin(struct server_shared *s);

/* The node has caught up with the peers that it reaches. RC_CORRUPT: it has
 * lost its registry, and none of them had one. */
int server_shared_ready(struct server_shared *s, struct why *why);

/* Record the log's last write in the registry, also without other changes. */
void server_shared_touch(struct server_shared *s);

/* Write the registry's file again if it was deleted or replaced. */
void server_shared_check(struct server_shared *s);

/* What fails is logged, and tried again. Nothing is written to a directory that
 * is no longer the log's (log_watch.h). */
void server_shared_save(struct server_shared *s);

/* The same without the pause after a failure. Returns whether the registry, as
 * it was at the call, is on disk. */
bool server_shared_save_now(struct server_shared *s);

#endif
