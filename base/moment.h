/* SPDX-License-Identifier: Apache-2.0 */
/* A moment, as the world hands it to the cores, which never read a clock. */
#ifndef BASE_MOMENT_H
#define BASE_MOMENT_H

#include <stdint.h>

#define MOMENT_NEVER UINT64_MAX

struct moment {
    uint64_t mono_ms; /* only forward; for deadlines */
    uint64_t wall_ms; /* Unix time; may jump; for stamps and expiry */
};

/* Where a time of the wall's clock stands on the other one; now, if it is past.
 */
static inline uint64_t moment_mono_ms(struct moment now, uint64_t wall_ms)
{
    if (wall_ms <= now.wall_ms) {
        return now.mono_ms;
    }
    return wall_ms > INT64_MAX ? MOMENT_NEVER
                               : now.mono_ms + (wall_ms - now.wall_ms);
}

#endif
