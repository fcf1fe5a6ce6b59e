/* SPDX-License-Identifier: Apache-2.0 */
/* The time limit is per turn, so many surveys delay clients no more than one.
 * It follows the length of the turn: short turns stay short, and a saturated
 * shard still finishes before the timeout. */
#include "src/io/survey/survey_task.h"

#include "base/larger.h"
#include "src/node/shard/shard.h"

#define SLICE_NS_MAX 1000000

void survey_task_add(struct survey_task_queue *queue, struct survey_task *task)
{
    list_each(node, &queue->tasks)
    {
        struct survey_task *last = list_entry(node, struct survey_task, node);

        if (last->part.topic == task->part.topic) {
            while (last->next != NULL) {
                last = last->next;
            }
            last->next = task;
            return;
        }
    }
    list_push_back(&queue->tasks, &task->node);
}

void survey_task_work(struct survey_task_queue *queue,
                      struct shard *shard,
                      struct moment now,
                      struct mailbox *server)
{
    uint64_t from_ns = uv_hrtime();
    uint64_t slice_ns = smaller((from_ns - queue->worked_ns) / 2, SLICE_NS_MAX);

    do {
        struct survey_task *task =
            list_entry(list_pop_front(&queue->tasks), struct survey_task, node);

        if (shard_survey(shard, now, &task->part)) {
            const struct mail mail = {.kind = MAIL_TASK, .content = task};

            task = task->next; /* before the main thread may free it */
            mailbox_post(server, &mail, 1);
        }
        if (task != NULL) {
            list_push_back(&queue->tasks, &task->node);
        }
        queue->worked_ns = uv_hrtime();
    } while (survey_task_waits(queue) && queue->worked_ns - from_ns < slice_ns);
}
