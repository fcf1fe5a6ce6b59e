/* SPDX-License-Identifier: Apache-2.0 */
/* The line in front of each backend: calls wait here while as many are under
 * way as it takes, and fail here while it seems to be down (a circuit breaker):
 * after BACKEND_LINE_FAILURES_MAX in a row without an answer, one call is let
 * through every BACKEND_LINE_BREAK_MS, until one has an answer.
 *
 * A *flow* is the calls of one user, in order. Flows take turns, and each may
 * have its share of concurrency_max open. A backend that serves fewer at once
 * queues the rest, where nobody can overtake. So while several users call it, a
 * flow with many open calls also has a window, which shrinks while responses
 * take much longer than usual. The node's own calls have neither limit. */
#ifndef IO_BACKEND_BACKEND_LINE_H
#define IO_BACKEND_BACKEND_LINE_H

#include "base/container/list.h"
#include "base/container/map.h"
#include "src/node/common/call.h"
#include "src/node/common/metrics.h"

#include <uv.h>

#define BACKEND_LINE_FAILURES_MAX 5
#define BACKEND_LINE_BREAK_MS 1000

enum backend_line_version {
    BACKEND_LINE_HTTP_UNKNOWN,
    BACKEND_LINE_HTTP_1,
    BACKEND_LINE_HTTP_2,
};

struct backend_lines {
    uv_loop_t *uv; /* for its time */
    struct metrics *metrics;
    struct map by_name;
    struct list busy;  /* lines in which calls may wait */
    struct list ended; /* calls that are to go back */
    size_t open_count;
};

struct backend_line {
    struct map_node node;
    struct backend_lines *all;
    struct list in_busy;
    struct list waiting; /* oldest first */
    struct map flows;
    struct list turns;  /* flows in which calls wait */
    size_t heavy_count; /* flows with a window */
    double usual_ms;    /* of calls that none of those delays; 0: unknown */
    uint32_t last_user;
    uint64_t shared_until_ms;
    size_t open_count;
    unsigned failures;
    uint64_t probe_ms;
    enum backend_line_version version; /* of its last response */
    unsigned retry_debt;               /* see backend_aws.h, as with the next */
    int64_t clock_offset_ms;
};

void backend_line_init_all(struct backend_lines *all,
                           uv_loop_t *uv,
                           struct metrics *metrics);
void backend_line_free_all(struct backend_lines *all);

/* Its time runs from now. */
void backend_line_add(struct backend_lines *all, struct call *call);

/* The one whose turn it is, or NULL; those before it that have none are ended.
 */
struct call *backend_line_next(struct backend_line *line);

/* That one is under way. It ends, with an answer or a failure, or is the first
 * in line again. */
void backend_line_begin(struct backend_line *line, struct call *call);
void backend_line_end(struct backend_line *line, struct call *call);
void backend_line_return(struct backend_line *line, struct call *call);

/* End a call that could not be sent. It does not affect the circuit breaker. */
void backend_line_abandon(struct backend_line *line, struct call *call);

/* The latest time at which a call may be sent. */
uint64_t backend_line_last_start_ms(const struct call *call);

#endif
