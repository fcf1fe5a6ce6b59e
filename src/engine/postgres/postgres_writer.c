/* SPDX-License-Identifier: Apache-2.0 */
/* WRITEs are taken and timed out even while a statement is under way. Those
 * that arrive meanwhile form the next transaction. */
#include "src/engine/postgres/postgres_writer.h"

#include "base/larger.h"
#include "src/engine/common/engine_program.h"
#include "src/engine/postgres/postgres_queue.h"

#define QUEUED_BYTES_MAX ((size_t)64 << 20)
#define FRAMES_PER_TURN 4096

#define QUEUE(at) list_entry(at, struct postgres_queue, node)

struct postgres_writer {
    struct postgres_link link;
    struct list queues;
    uint64_t expire_at_ms; /* no job's deadline is earlier */
    bool received;         /* since the queues began their turns */
};

static void take_write(struct postgres_writer *w,
                       const struct engine_frame *frame)
{
    struct postgres_job *job = postgres_job_new(frame);
    struct postgres_queue *queue = NULL;
    size_t bytes = job->bytes;
    struct why why;

    list_each(at, &w->queues)
    {
        bytes += QUEUE(at)->bytes;
        if (bytes_equal_text(job->write.topic, QUEUE(at)->name)) {
            queue = QUEUE(at);
        }
    }
    if (bytes > QUEUED_BYTES_MAX) {
        (void)why_set(&why, RC_IO, "too many writes wait for PostgreSQL");
        queue = NULL;
    } else if (queue == NULL &&
               (queue = postgres_queue_new(job->write.topic, &why)) != NULL) {
        list_push_back(&w->queues, &queue->node);
    }
    if (queue == NULL) {
        postgres_job_finish(job, why.text);
        postgres_job_free(job);
        return;
    }
    w->expire_at_ms = smaller(w->expire_at_ms, job->deadline_ms);
    postgres_queue_add(queue, job);
}

/* Returns the milliseconds until the next call is needed. */
static uint64_t serve_node(void *context)
{
    struct postgres_writer *w = context;
    struct engine_frame frame;
    size_t count = 0;
    uint64_t now_ms;

    for (; count < FRAMES_PER_TURN && engine_program_receive(0, &frame);
         count++) {
        if (frame.kind == ENGINE_FRAME_WRITE) {
            take_write(w, &frame);
            w->received = true;
        }
    }
    now_ms = engine_program_now_ms();
    if (now_ms >= w->expire_at_ms) {
        w->expire_at_ms = UINT64_MAX;
        list_each(at, &w->queues)
        {
            w->expire_at_ms = smaller(w->expire_at_ms,
                                      postgres_queue_expire(QUEUE(at), now_ms));
        }
    }
    return count < FRAMES_PER_TURN ? w->expire_at_ms - now_ms : 0;
}

_Noreturn void postgres_writer_run(const struct engine_settings *settings)
{
    struct postgres_writer w = {
        .link = {.settings = settings, .on_wait = serve_node, .context = &w}};

    list_init(&w.queues);
    for (;;) {
        uint64_t due_ms =
            engine_program_now_ms() + smaller(serve_node(&w), UINT32_MAX);
        uint64_t now_ms;

        w.received = false;
        list_each_safe(at, &w.queues)
        {
            struct postgres_queue *queue = QUEUE(at);

            due_ms = smaller(due_ms, postgres_queue_run(queue, &w.link));
            if (list_empty(&queue->jobs) &&
                queue->topic.oids[POSTGRES_HEAD] == 0) {
                postgres_queue_free(queue); /* there is nothing to trim */
            }
        }
        now_ms = engine_program_now_ms();
        postgres_link_idle(w.received ? 0 : larger(due_ms, now_ms) - now_ms);
    }
}
