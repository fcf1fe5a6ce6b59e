/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's part of a survey, on its way to the shard's thread and back. It
 * travels as MAIL_TASK, and its memory stays the main thread's. */
#ifndef IO_SURVEY_SURVEY_TASK_H
#define IO_SURVEY_SURVEY_TASK_H

#include "base/container/list.h"
#include "base/moment.h"
#include "src/io/os/mailbox.h"
#include "src/node/survey/survey.h"

struct survey_job;

struct survey_task {
    struct list node; /* the shard's */
    struct survey_part part;
    struct survey_job *job;
};

static inline void survey_task_add(struct list *tasks, struct survey_task *task)
{
    list_push_back(tasks, &task->node);
}

/* In the shard's thread: work on its tasks in turn, for about a millisecond,
 * and post the complete ones to `server`. */
void survey_task_work(struct list *tasks,
                      struct shard *shard,
                      struct moment now,
                      struct mailbox *server);

#endif
