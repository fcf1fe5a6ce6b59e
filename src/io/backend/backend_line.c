/* SPDX-License-Identifier: Apache-2.0 */
/* No timer is needed: a call waits only while others are open, and those end
 * at most half a timeout after its own deadline. */
#include "src/io/backend/backend_line.h"

#include "base/container/share.h"
#include "src/node/common/backend.h"
#include "src/node/common/intake.h"

#include <stdlib.h>

/* More than there are backends: above it, lines of those that are gone go. */
#define LINES_MAX 8192

#define HEAVY_CALLS 32
#define FIRST_WINDOW 64
#define JITTER_MS 10

struct backend_flow {
    struct map_node node;
    struct list turn;
    struct list waiting;
    size_t open;
    size_t reached; /* `open` at its last start; responses come in bursts */
    double window;  /* 0: it has never had HEAVY_CALLS open */
    double mean_ms;
};

void backend_line_init_all(struct backend_lines *all,
                           uv_loop_t *uv,
                           struct metrics *metrics)
{
    *all = (struct backend_lines){.uv = uv, .metrics = metrics};
    map_init(&all->by_name, 0);
    list_init(&all->busy);
    list_init(&all->ended);
}

static void free_line(struct map_node *node, void *lines)
{
    map_delete_all(&map_entry(node, struct backend_line, node)->flows);
    map_delete(lines, node);
}

static void free_idle(struct map_node *node, void *lines)
{
    struct backend_line *line = map_entry(node, struct backend_line, node);

    if (line->open_count == 0 && list_empty(&line->in_busy)) {
        free_line(node, lines);
    }
}

void backend_line_free_all(struct backend_lines *all)
{
    map_each(&all->by_name, free_line, &all->by_name);
    map_done(&all->by_name);
}

static void wait_before(struct backend_line *line,
                        struct list *next,
                        struct call *call)
{
    struct bytes key = bytes_of(&call->user, sizeof(call->user));
    struct backend_flow *f = (void *)map_find(&line->flows, key);

    if (f == NULL) {
        f = map_add(&line->flows, sizeof(*f), key);
        list_init(&f->waiting);
    }
    if (list_empty(&f->waiting)) {
        list_push_back(&line->turns, &f->turn);
    }
    list_push_back(next != &line->waiting ? f->waiting.next : &f->waiting,
                   &call->in_flow);
    call->flow = f;
    if (line->last_user != 0 && line->last_user != call->user) {
        line->shared_until_ms = uv_now(line->all->uv) + INTAKE_SHARED_MS;
    }
    line->last_user = call->user;
    list_push_back(next, &call->node);
    if (list_empty(&line->in_busy)) {
        list_push_back(&line->all->busy, &line->in_busy);
    }
}

void backend_line_add(struct backend_lines *all, struct call *call)
{
    struct bytes name = bytes_text(call->backend->name);
    struct backend_line *line = (void *)map_find(&all->by_name, name);

    if (line == NULL) {
        if (all->by_name.count >= LINES_MAX) {
            map_each(&all->by_name, free_idle, &all->by_name);
        }
        line = map_add(&all->by_name, sizeof(*line), name);
        line->all = all;
        list_init(&line->in_busy);
        list_init(&line->waiting);
        list_init(&line->turns);
        map_init(&line->flows, 0);
    }
    call->deadline_ms = uv_now(all->uv) + call->backend->options.timeout_ms;
    wait_before(line, &line->waiting, call);
}

/* With less than half of its time a call is not begun: under too much load all
 * would be begun too late, and none be answered. */
uint64_t backend_line_last_start_ms(const struct call *call)
{
    return call->deadline_ms - call->backend->options.timeout_ms / 2;
}

static struct call *next_in_turn(const struct backend_line *line)
{
    list_each(node, &line->turns)
    {
        struct backend_flow *f = list_entry(node, struct backend_flow, turn);
        struct call *call = list_entry(f->waiting.next, struct call, in_flow);
        uint64_t max = call->backend->options.concurrency_max;

        if (line->open_count >= max) {
            return NULL;
        }
        if (share_allows(
                call->user != 0 ? f->open : 0, line->open_count + 1, max) &&
            (f->window < 1 || (double)f->open + 1 <= f->window ||
             uv_now(line->all->uv) >= line->shared_until_ms)) {
            return call;
        }
    }
    return NULL;
}

static void leave_flow(struct backend_line *line, struct call *call)
{
    struct backend_flow *f = call->flow;

    list_remove(&call->in_flow);
    if (list_empty(&f->waiting)) {
        list_remove(&f->turn);
        if (f->open == 0) {
            line->heavy_count -= f->window > 0;
            map_delete(&line->flows, &f->node);
        }
    }
}

struct call *backend_line_next(struct backend_line *line)
{
    uint64_t now_ms = uv_now(line->all->uv);

    list_each_safe(node, &line->waiting)
    {
        struct call *call = list_entry(node, struct call, node);

        if (line->failures >= BACKEND_LINE_FAILURES_MAX &&
            now_ms < line->probe_ms) {
            metrics_add(line->all->metrics, backend_breaks, 1);
            call_fail(call, "not attempted: the backend appears to be down");
        } else if (now_ms > backend_line_last_start_ms(call)) {
            call_fail(call,
                      call->again ? "no time was left for a retry"
                                  : "timed out waiting behind other requests");
        } else {
            return next_in_turn(line);
        }
        leave_flow(line, call);
        list_remove(node);
        list_push_back(&line->all->ended, node);
    }
    return NULL;
}

void backend_line_begin(struct backend_line *line, struct call *call)
{
    struct backend_flow *f = call->flow;
    double timeout_ms = (double)call->backend->options.timeout_ms;

    list_remove(&call->in_flow);
    list_remove(&f->turn);
    if (!list_empty(&f->waiting)) {
        list_push_back(&line->turns, &f->turn);
    }
    call->begun_ms = uv_now(line->all->uv);
    call->undisturbed =
        f->open == 0 && (line->heavy_count == 0 || f->window > 0);
    f->reached = ++f->open;
    if (f->open == HEAVY_CALLS && f->window < 1 && call->user != 0) {
        /* Calls to a slow backend would time out while the window grows. */
        f->window = line->usual_ms > 0 && line->usual_ms < timeout_ms / 32
                        ? FIRST_WINDOW
                        : BACKEND_CONCURRENCY_MAX;
        line->heavy_count++;
    }
    list_remove(&call->node);
    line->open_count++;
    line->all->open_count++;
    line->probe_ms = uv_now(line->all->uv) + BACKEND_LINE_BREAK_MS;
}

static double averaged(double mean, double sample)
{
    return mean > 0 ? mean + (sample - mean) / 8 : sample;
}

/* A very late call is not replaced. If the backend is slow for another
 * reason, the window reaches 1, and its calls then correct `usual_ms`. */
static void adapt(struct backend_line *line, const struct call *call)
{
    struct backend_flow *f = call->flow;
    double took_ms = (double)(uv_now(line->all->uv) - call->begun_ms + 1);
    double used = (double)f->reached + 1;
    double late_ms;

    if (call->undisturbed) {
        line->usual_ms = averaged(line->usual_ms, took_ms);
    }
    late_ms = line->usual_ms * 1.25 + JITTER_MS;
    f->mean_ms = averaged(f->mean_ms, took_ms);
    if (f->window < 1 || line->usual_ms <= 0) {
        return;
    }
    if (took_ms <= late_ms) {
        f->window += f->window < 2 * used ? 1 - took_ms / late_ms : 0;
    } else if (f->mean_ms > late_ms) {
        f->window =
            (f->window < used ? f->window : used) - 1 + late_ms / took_ms;
        f->window = f->window > 1 ? f->window : 1;
    }
}

static void close_call(struct backend_line *line, struct call *call)
{
    list_remove(&call->node);
    call->flow->open--;
    adapt(line, call);
    leave_flow(line, call);
    line->open_count--;
    line->all->open_count--;
}

void backend_line_abandon(struct backend_line *line, struct call *call)
{
    close_call(line, call);
    list_push_back(&line->all->ended, &call->node);
}

/* A 500 does not count: one client's events could bring it about. */
void backend_line_end(struct backend_line *line, struct call *call)
{
    bool down =
        call->status == 0 || (call->status >= 502 && call->status <= 504);

    if (!down || !call->backend->options.breaks) {
        line->failures = 0;
    } else if (++line->failures == BACKEND_LINE_FAILURES_MAX) {
        line->probe_ms = uv_now(line->all->uv) + BACKEND_LINE_BREAK_MS;
    }
    backend_line_abandon(line, call);
}

void backend_line_return(struct backend_line *line, struct call *call)
{
    close_call(line, call);
    wait_before(line, line->waiting.next, call);
}
