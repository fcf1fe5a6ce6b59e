/* SPDX-License-Identifier: Apache-2.0 */
/* Runs surveys (src/node/survey/survey.h) in the main thread: those of
 * this node's clients, and this node's part of those of its peers. */
#ifndef IO_SURVEY_SURVEY_RUNNER_H
#define IO_SURVEY_SURVEY_RUNNER_H

#include "src/io/survey/survey_mail.h"
#include "src/io/survey/survey_task.h"

struct call;

struct survey_runner_options {
    uint64_t node;
    struct mailbox *const *shards;
    unsigned shard_count;
    struct mailbox *cluster; /* NULL: a node on its own */
};

struct survey_runner {
    struct survey_runner_options options; /* set before the first survey */
    struct survey_mail_inbox inbox;
    bool stopping;
    uv_timer_t timer;
    struct list jobs; /* oldest first */
    uint64_t number;  /* of the last */
};

/* `mailbox` is the loop's. */
void survey_runner_init(struct survey_runner *r,
                        uv_loop_t *loop,
                        struct mailbox *mailbox);

/* A shard has ended, so its tasks may never return. Surveys that run, and later
 * ones, report this node as stopping. */
void survey_runner_stop(struct survey_runner *r);

/* Let the loop end. survey_runner_done() follows once the shards have ended. */
void survey_runner_close(struct survey_runner *r);
void survey_runner_done(struct survey_runner *r);

/* A shard's call with a `survey`. It goes back with the status 200, 429 if too
 * many of its topic run, in all or for its user, or 500 if the result is too
 * large. */
void survey_runner_call(struct survey_runner *r, struct call *call);

/* MAIL_TASK from a shard, or MAIL_SURVEY from the cluster's thread. */
void survey_runner_take(struct survey_runner *r, const struct mail *mail);

#endif
