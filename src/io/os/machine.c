/* SPDX-License-Identifier: Apache-2.0 */
/* Asked of the system once, at the start. */
#include "src/io/os/machine.h"

#include "base/alloc.h"
#include "src/io/os/logger.h"

#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define NO_THREAD                                             \
    "cannot start a thread (%s): raise the limit on tasks "   \
    "(TasksMax=, --pids-limit) or address space (ulimit -v, " \
    "LimitAS=), or lower shards or log.bytes_max"

void machine_raise_descriptors(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

/* For the log's files, other nodes and who asks for a certificate to be read,
 * and for each shard: up to seven of libuv's, the poller's, and three listeners
 * with a spare each. */
#define DESCRIPTORS_KEPT 64
#define DESCRIPTORS_KEPT_SHARD 14

size_t machine_connections_max(unsigned shards, size_t *ret_descriptors)
{
    size_t kept = DESCRIPTORS_KEPT + MACHINE_SURPLUS_CONNECTIONS +
                  DESCRIPTORS_KEPT_SHARD *
                      (size_t)(shards > 0 ? shards : machine_core_count());
    struct rlimit limit;

    machine_raise_descriptors();
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 ||
        limit.rlim_cur == RLIM_INFINITY) {
        *ret_descriptors = SIZE_MAX;
        return SIZE_MAX;
    }
    *ret_descriptors = limit.rlim_cur;
    return limit.rlim_cur > 2 * kept ? limit.rlim_cur - kept
                                     : limit.rlim_cur / 2;
}

unsigned machine_core_count(void)
{
    cpu_set_t cores;

    if (sched_getaffinity(0, sizeof(cores), &cores) != 0) {
        return 1;
    }
    return (unsigned)CPU_COUNT(&cores);
}

struct start {
    const char *name;
    void *(*run)(void *);
    void *argument;
};

/* Naming another thread would write to /proc, which the sandbox forbids. */
static void *run_named(void *argument)
{
    struct start start = *(struct start *)argument;

    free(argument);
    (void)pthread_setname_np(pthread_self(), start.name);
    return start.run(start.argument);
}

int machine_try_thread(pthread_t *ret,
                       const char *name,
                       void *(*run)(void *),
                       void *argument)
{
    struct start *start = alloc_raw(sizeof(*start));
    int error;

    *start = (struct start){name, run, argument};
    error = pthread_create(ret, NULL, run_named, start);
    if (error != 0) {
        free(start);
    }
    return error;
}

void machine_start_thread(pthread_t *ret,
                          const char *name,
                          void *(*run)(void *),
                          void *argument)
{
    int error = machine_try_thread(ret, name, run, argument);

    if (error != 0) {
        if (logger_writes_json()) {
            logger_line(LOGGER_NODE_FAILED,
                        "reason=\"" NO_THREAD "\"",
                        strerror(error));
        } else {
            fprintf(stderr, "weir: " NO_THREAD "\n", strerror(error));
        }
        _exit(EXIT_FAILURE);
    }
}
