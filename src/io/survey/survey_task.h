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
    struct list node;         /* the shard's */
    struct survey_task *next; /* of its topic, which waits for this one */
    struct survey_part part;
    struct survey_job *job;
};

/* Those of one shard, in its thread. Topics take turns, so many lists do not
 * starve a close. The tasks of one topic run in order, so that under overload
 * the first ones still end before their timeout. */
struct survey_task_queue {
    struct list tasks;  /* the first of each topic */
    uint64_t worked_ns; /* when survey_task_work() last ended */
};

void survey_task_add(struct survey_task_queue *queue, struct survey_task *task);

static inline bool survey_task_waits(const struct survey_task_queue *queue)
{
    return !list_empty(&queue->tasks);
}

/* If a task waits: work on them in turn, for at most about a millisecond, and
 * post the complete ones to `server`. */
void survey_task_work(struct survey_task_queue *queue,
                      struct shard *shard,
                      struct moment now,
                      struct mailbox *server);

#endif
