/* SPDX-License-Identifier: Apache-2.0 */
/* How near a node is to its limits: monitors see it all the time, and its
 * journal has a line before somebody is refused, and one when that begins. */
#ifndef IO_SERVER_SERVER_LIMITS_H
#define IO_SERVER_SERVER_LIMITS_H

#include "src/io/server/server_common.h"
#include "src/node/monitor/health/capacity.h"

#include <uv.h>

#define SERVER_LIMITS_LOOK_MS 2000

/* It is over when a limit was far away for so long: what goes up and down is
 * told of seldom. */
#define SERVER_LIMITS_CALM_MS 60000

enum server_limits_state {
    SERVER_LIMITS_FAR,
    SERVER_LIMITS_NEAR,  /* 80 % are used */
    SERVER_LIMITS_HOLDS, /* somebody was refused, or the oldest has to go */
};

/* One of them, zeroed at first. */
struct server_limit {
    struct capacity_entry entry; /* as last measured */
    enum server_limits_state told;
    uint64_t near_ms; /* when it was last more than 70 % */
    size_t refused;   /* when it was last looked at */
};

struct server_limits {
    uv_timer_t timer;
    struct server_common *common;
    struct server_limit *limits;
    size_t count;
};

/* Measure every row of capacity_table.h into an empty list. Any thread. */
void server_limits_measure(struct server_common *c, struct capacity_list *ret);

/* Begin to look, from the loop's thread, which is to have little else to do.
 * `common` outlives the loop. */
void server_limits_watch(struct server_limits *l,
                         uv_loop_t *loop,
                         struct server_common *common);

/* From the loop: look no more. `l` is the loop's until that has ended. */
void server_limits_close(struct server_limits *l);

/* What decides, by the time that it is told. Whether a line is due: that
 * `told` holds from now on. `max` 0: there is no limit. */
bool server_limits_changed(struct server_limit *limit,
                           uint64_t now_ms,
                           uint64_t used,
                           uint64_t max,
                           bool holds);

#endif
