/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the system's clocks for the cores. */
#include "src/io/os/clock.h"

#include "base/check.h"

#include <stdatomic.h>
#include <time.h>

/* Of clock_guard(): differences between wall time and monotonic time. */
static _Atomic int64_t trusted_offset_ms;
static _Atomic int64_t offset_ms_max = INT64_MAX;
static atomic_bool known_ahead;

static uint64_t read_ms(clockid_t id)
{
    struct timespec t;

    check(clock_gettime(id, &t) == 0);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

struct moment clock_system(void)
{
    return (struct moment){
        .mono_ms = read_ms(CLOCK_MONOTONIC),
        .wall_ms = read_ms(CLOCK_REALTIME),
    };
}

static int64_t offset_of(struct moment m)
{
    return (int64_t)(m.wall_ms - m.mono_ms);
}

struct moment clock_now(void)
{
    struct moment now = clock_system();

    if (offset_of(now) > offset_ms_max) {
        now.wall_ms = now.mono_ms + (uint64_t)trusted_offset_ms;
    }
    return now;
}

struct moment clock_since_boot(void)
{
    uint64_t wall_ms = clock_now().wall_ms;

    return (struct moment){read_ms(CLOCK_BOOTTIME), wall_ms};
}

void clock_guard(struct moment trusted, uint64_t ahead_ms_max, bool is_ahead)
{
    trusted_offset_ms = offset_of(trusted);
    offset_ms_max = ahead_ms_max == 0
                        ? INT64_MAX
                        : offset_of(trusted) + (int64_t)ahead_ms_max;
    known_ahead = is_ahead;
}

bool clock_has_jumped(void)
{
    return offset_ms_max != INT64_MAX && !known_ahead &&
           offset_of(clock_system()) > offset_ms_max;
}
