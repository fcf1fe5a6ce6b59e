/* SPDX-License-Identifier: Apache-2.0 */
/* The clock: the one place that asks what time it is. The cores are told, so
 * that a test or a simulation has them live through a year at once. */
#ifndef IO_OS_CLOCK_H
#define IO_OS_CLOCK_H

#include "base/moment.h"

#include <stdbool.h>

/* Both clocks, in milliseconds: one that only goes on, for what is due, and the
 * time of day, for what people and other nodes see. Any thread. */
struct moment clock_now(void);

/* The same, but `mono_ms` also counts the time for which the machine was
 * suspended. It is for the ages of events, and no timer uses it. */
struct moment clock_since_boot(void);

/* clock_now() without clock_guard(), for the comparison with other nodes. */
struct moment clock_system(void);

/* While the system's clock is more than `ahead_ms_max` ahead of `trusted`,
 * clock_now() counts on from `trusted` instead; 0 ends this. `is_ahead`: the
 * caller knows that it is so now. Only the cluster thread calls this. */
void clock_guard(struct moment trusted, uint64_t ahead_ms_max, bool is_ahead);

/* Whether the system's clock has passed that limit, and the cluster thread has
 * yet to find out which time is right. Any thread. */
bool clock_has_jumped(void);

#endif
