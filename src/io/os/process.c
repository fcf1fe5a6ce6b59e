/* SPDX-License-Identifier: Apache-2.0 */
/* Asked of Linux's /proc. */
#include "src/io/os/process.h"

#include "base/check.h"
#include "src/io/os/clock.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* "." and "..". */
#define NO_DESCRIPTORS 2

/* Since Linux 6.2, the size of the directory is the number of its entries. */
static uint64_t count_descriptors(DIR *descriptors)
{
    struct stat directory;
    uint64_t count = 0;

    if (descriptors == NULL) {
        return 0;
    }
    if (fstat(dirfd(descriptors), &directory) == 0 && directory.st_size > 0) {
        return (uint64_t)directory.st_size;
    }
    rewinddir(descriptors);
    while (readdir(descriptors) != NULL) {
        count++;
    }
    return count - NO_DESCRIPTORS;
}

/* The second number is that of the pages in memory. */
static uint64_t resident_bytes(int statm)
{
    char text[128] = "";
    char *end = text;

    if (pread(statm, text, sizeof(text) - 1, 0) <= 0) {
        return 0;
    }
    (void)strtoull(text, &end, 10);
    return strtoull(end, NULL, 10) * (uint64_t)sysconf(_SC_PAGESIZE);
}

static uint64_t time_ms(struct timeval time)
{
    return (uint64_t)time.tv_sec * 1000 + (uint64_t)time.tv_usec / 1000;
}

/* A size of 0 says that the file system does not tell. */
static void look_at_disk(struct process *p)
{
    struct statvfs disk;

    metrics_set(p->metrics, file_since_ms, clock_now().mono_ms);
    if (statvfs(p->data_dir, &disk) != 0) {
        disk = (struct statvfs){0};
    }
    metrics_set(p->metrics, file_since_ms, 0);
    metrics_set(
        p->metrics, disk_free_bytes, (uint64_t)disk.f_bavail * disk.f_frsize);
    metrics_set(
        p->metrics, disk_size_bytes, (uint64_t)disk.f_blocks * disk.f_frsize);
}

static void look(struct process *p)
{
    struct rusage usage;
    struct rlimit limit;

    check(getrusage(RUSAGE_SELF, &usage) == 0);
    check(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    metrics_set(p->metrics,
                process_cpu_ms,
                time_ms(usage.ru_utime) + time_ms(usage.ru_stime));
    metrics_set(p->metrics, process_max_fds, limit.rlim_cur);
    metrics_set(
        p->metrics, process_open_fds, count_descriptors(p->descriptors));
    metrics_set(
        p->metrics, process_resident_memory_bytes, resident_bytes(p->statm));
    look_at_disk(p);
}

static void on_timer(uv_timer_t *timer)
{
    look(timer->data);
}

void process_watch(struct process *p,
                   uv_loop_t *loop,
                   struct metrics *metrics,
                   const char *data_dir)
{
    *p = (struct process){
        .metrics = metrics,
        .data_dir = data_dir,
        .descriptors = opendir("/proc/self/fd"),
        .statm = open("/proc/self/statm", O_RDONLY | O_CLOEXEC),
    };
    metrics_set(
        metrics, process_start_time_seconds, clock_now().wall_ms / 1000);
    check(uv_timer_init(loop, &p->timer) == 0);
    p->timer.data = p;
    look(p);
    check(uv_timer_start(
              &p->timer, on_timer, PROCESS_LOOK_MS, PROCESS_LOOK_MS) == 0);
}

void process_close(struct process *p)
{
    uv_close((uv_handle_t *)&p->timer, NULL);
    if (p->descriptors != NULL) {
        (void)closedir(p->descriptors);
    }
    if (p->statm >= 0) {
        (void)close(p->statm);
    }
}
