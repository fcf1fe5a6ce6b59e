/* SPDX-License-Identifier: Apache-2.0 */
/* The time limit is per turn, so many surveys delay clients no more than one.
 * It follows the length of the turn: short turns stay short, and a saturated
 * shard still finishes before the timeout. */
#include "src/io/survey/survey_task.h"

#include "base/larger.h"
#include "src/node/shard/shard.h"

#define SLICE_NS_MAX 1000000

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
            mailbox_post(
                server, &(struct mail){.kind = MAIL_TASK, .content = task}, 1);
        } else {
            survey_task_add(queue, task);
        }
        queue->worked_ns = uv_hrtime();
    } while (survey_task_waits(queue) && queue->worked_ns - from_ns < slice_ns);
}
