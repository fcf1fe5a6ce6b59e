/* SPDX-License-Identifier: Apache-2.0 */
/* What a process uses is what the system says. */
#include "src/io/os/process.h"

#include "base/check.h"
#include "src/io/os/clock.h"
#include "tests/lib/tap.h"

#include <sys/resource.h>
#include <unistd.h>

/* What is told by one that begins to look now. */
static void look(struct metrics *m)
{
    struct process process;
    uv_loop_t loop;

    check(uv_loop_init(&loop) == 0);
    process_watch(&process, &loop, m, tap_temp_dir());
    process_close(&process);
    uv_run(&loop, UV_RUN_DEFAULT);
    check(uv_loop_close(&loop) == 0);
}

TAP_CASE(each_descriptor_that_is_open_counts)
{
    struct metrics before = {0};
    struct metrics after = {0};
    struct rlimit limit;
    int pair[2];

    look(&before);
    check(pipe(pair) == 0);
    look(&after);
    tap_equal(after.process_open_fds, before.process_open_fds + 2);
    check(close(pair[0]) == 0 && close(pair[1]) == 0);
    look(&after);
    tap_equal(after.process_open_fds, before.process_open_fds);

    check(getrlimit(RLIMIT_NOFILE, &limit) == 0);
    tap_equal(after.process_max_fds, limit.rlim_cur);
}

TAP_CASE(memory_and_the_start_are_told)
{
    struct metrics m = {0};
    uint64_t now_s = clock_now().wall_ms / 1000;

    look(&m);
    tap_check(m.process_resident_memory_bytes > 100000);
    tap_check(m.process_start_time_seconds >= now_s);
}

TAP_CASE(the_space_of_the_data_directory_is_reported)
{
    struct metrics m = {0};

    look(&m);
    tap_check(m.disk_free_bytes > 0);
    tap_check(m.disk_size_bytes >= m.disk_free_bytes);
}

TAP_MAIN()
