/* SPDX-License-Identifier: Apache-2.0 */
/* Creates the log thread's state, and runs its turns (log_turn.h). */
#include "src/io/log/log_thread.h"

#include "base/alloc.h"
#include "src/io/log/log_commit.h"
#include "src/io/log/log_turn.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/machine.h"
#include "storage/log/log_watch.h"

#include <stdlib.h>

#define WATCH_MS 500

#define REMEDY                                                              \
    "put the file or its volume back, restore a backup, or give a cluster " \
    "node an empty directory"

/* An orderly stop would write to a directory that may now hold other data. */
static void exit_if_lost(struct log_watch *watch, struct log_thread *t)
{
    struct why why;

    metrics_set(t->options.metrics, log_since_ms, clock_now().mono_ms);
    if (log_watch_check(watch, t->options.log, &why) != 0) {
        bool saved =
            watch->only_journal && log_finish(t->options.log, NULL) == 0;

        logger_line(LOGGER_LOG_FAILED,
                    "reason=\"%s; %s\" action=\"the node exits\"",
                    why.text,
                    saved ? "no event is lost, so start the node again"
                          : REMEDY);
        log_turn_exit(t);
    }
    metrics_set(t->options.metrics, log_since_ms, 0);
}

static void *run(void *argument)
{
    struct log_thread *t = argument;
    struct log_watch watch = {0};
    uint64_t watch_ms = 0;

    exit_if_lost(&watch, t);
    log_trimmer_configure(&t->trimmer);
    while (log_turn_take(t, log_turn_due_ms(t))) {
        log_turn_begin(t);
        log_turn_run(t);
        if (t->now.mono_ms >= watch_ms) {
            watch_ms = t->now.mono_ms + WATCH_MS;
            exit_if_lost(&watch, t);
        }
    }
    log_turn_finish(t);
    return NULL;
}

struct log_thread *log_thread_new(const struct log_thread_options *options)
{
    struct log_thread *t = alloc_zero(sizeof(*t));

    t->options = *options;
    if (options->scrubber == NULL) {
        t->options.scrubber = t->own_scrubber =
            log_scrubber_new(&(struct log_scrubber_options){
                .log = options->log, .metrics = options->metrics});
    }
    log_inbox_init(&t->inbox);
    t->trimmer = (struct log_trimmer){.log = options->log,
                                      .inbox = &t->inbox,
                                      .scrubber = t->options.scrubber,
                                      .metrics = options->metrics,
                                      .age_max_ms = options->age_max_ms,
                                      .sweep_ms = options->sweep_ms};
    t->crowd = (struct log_crowd){.log = options->log,
                                  .inbox = &t->inbox,
                                  .trim_before_ms = &t->trimmer.crowd_ms};
    if (options->clustered) {
        log_inbox_join(&t->inbox, log_scrubber_registry(t->options.scrubber));
        t->trimmer.joining = t->inbox.registry != NULL;
    }
    log_inbox_begin(&t->work);
    t->commit = log_commit_new(&t->options, log_turn_answer, t);
    log_inbox_ask(&t->inbox, t->commit);
    return t;
}

struct log_inbox *log_thread_inbox(struct log_thread *t)
{
    return &t->inbox;
}

void log_thread_start(struct log_thread *t, struct mailbox *const *shards)
{
    t->shards = shards;
    t->started = true;
    log_trimmer_start(&t->trimmer);
    machine_start_thread(&t->thread, "weir log", run, t);
}

void log_thread_on_append(struct log_thread *t,
                          void (*on_append)(void *context),
                          void *context)
{
    t->on_append = on_append;
    t->on_append_context = context;
}

void log_thread_stop(struct log_thread *t)
{
    if (t == NULL) {
        return;
    }
    if (t->started) {
        log_inbox_stop(&t->inbox);
        pthread_join(t->thread, NULL);
    }
    log_inbox_drop(&t->work);
    log_inbox_done(&t->inbox);
    commit_free(t->commit);
    log_scrubber_free(t->own_scrubber);
    free(t);
}
