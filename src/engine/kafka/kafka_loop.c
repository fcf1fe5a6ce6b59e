/* SPDX-License-Identifier: Apache-2.0 */
/* One eventfd serves the jobs and all of the library's queues. */
#include "src/engine/kafka/kafka_loop.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/list.h"
#include "src/engine/common/engine_program.h"

#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>

struct loop_job {
    struct list link;
    pthread_t thread;
    atomic_bool finished;
    void (*work)(void *context);
    void (*done)(void *context);
    void *context;
};

static int wake_fd;
static struct list jobs;

void kafka_loop_init(void)
{
    wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    check(wake_fd >= 0);
    list_init(&jobs);
}

void kafka_loop_wake(void)
{
    (void)eventfd_write(wake_fd, 1);
}

static void *run(void *argument)
{
    struct loop_job *job = argument;

    job->work(job->context);
    atomic_store(&job->finished, true);
    kafka_loop_wake();
    return NULL;
}

void kafka_loop_job(void (*work)(void *context),
                    void (*done)(void *context),
                    void *context)
{
    struct loop_job *job = alloc_raw(sizeof(*job));

    *job = (struct loop_job){.work = work, .done = done, .context = context};
    list_push_back(&jobs, &job->link);
    check(pthread_create(&job->thread, NULL, run, job) == 0);
}

int kafka_loop_left_ms(uint64_t until_ms)
{
    uint64_t now_ms = engine_program_now_ms();
    uint64_t left_ms = until_ms > now_ms ? until_ms - now_ms : 0;

    return left_ms < INT_MAX ? (int)left_ms : INT_MAX;
}

void kafka_loop_wait(uint64_t until_ms)
{
    struct pollfd fds[] = {{.fd = ENGINE_PROGRAM_FD, .events = POLLIN},
                           {.fd = wake_fd, .events = POLLIN}};
    eventfd_t count;

    engine_program_flush();
    if (poll(fds, 2, kafka_loop_left_ms(until_ms)) <= 0 ||
        eventfd_read(wake_fd, &count) != 0) {
        return;
    }
    list_each_safe(link, &jobs)
    {
        struct loop_job *job = list_entry(link, struct loop_job, link);

        if (atomic_load(&job->finished)) {
            check(pthread_join(job->thread, NULL) == 0);
            list_remove(link);
            job->done(job->context);
            free(job);
        }
    }
}
