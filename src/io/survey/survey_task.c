/* SPDX-License-Identifier: Apache-2.0 */
/* The time limit is per turn, so many surveys delay clients no more than one.
 */
#include "src/io/survey/survey_task.h"

#include "src/node/shard/shard.h"

#define TURN_NS 1000000

void survey_task_work(struct list *tasks,
                      struct shard *shard,
                      struct moment now,
                      struct mailbox *server)
{
    uint64_t until_ns = uv_hrtime() + TURN_NS;
    struct list *node;

    while ((node = list_pop_front(tasks)) != NULL) {
        struct survey_task *task = list_entry(node, struct survey_task, node);

        if (shard_survey(shard, now, &task->part)) {
            mailbox_post(
                server, &(struct mail){.kind = MAIL_TASK, .content = task}, 1);
        } else {
            list_push_back(tasks, node);
        }
        if (uv_hrtime() >= until_ns) {
            return;
        }
    }
}
