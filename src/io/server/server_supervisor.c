/* SPDX-License-Identifier: Apache-2.0 */
/* Shards are asked four times in the time that the supervisor waits, and not
 * again before all have answered. */
#include "src/io/server/server_supervisor.h"

#include "base/check.h"
#include "src/io/os/supervisor.h"

#include <inttypes.h>
#include <stdio.h>

#define RETRY_MS 50

/* In the order in which they are sent when several wait. */
enum message { READY, RELOADING, RELOADED, STOPPING, ALIVE, MESSAGE_COUNT };

static bool send_message(const struct server_supervisor *s,
                         enum message message)
{
    char lines[80];

    if (message == RELOADING) {
        (void)snprintf(lines,
                       sizeof(lines),
                       "RELOADING=1\nMONOTONIC_USEC=%" PRIu64,
                       s->reload_us);
    } else if (message == STOPPING) {
        (void)snprintf(lines,
                       sizeof(lines),
                       "STOPPING=1\nEXTEND_TIMEOUT_USEC=%" PRIu64,
                       s->stop_ms * 1000);
    } else {
        return supervisor_tell(message == ALIVE ? "WATCHDOG=1" : "READY=1");
    }
    return supervisor_tell(lines);
}

static void send_unsent(uv_timer_t *retry)
{
    struct server_supervisor *s = retry->data;

    for (enum message m = READY; m < MESSAGE_COUNT; m++) {
        if ((s->unsent & 1U << m) != 0 && !send_message(s, m)) {
            /* Fails only once the timer is closed, as the process ends. */
            (void)uv_timer_start(retry, send_unsent, RETRY_MS, 0);
            return;
        }
        s->unsent &= ~(1U << m);
    }
}

static void tell(struct server_supervisor *s, enum message message)
{
    s->unsent |= 1U << message;
    send_unsent(&s->retry);
}

static void on_timer(uv_timer_t *timer)
{
    struct server_supervisor *s = timer->data;

    if (s->stopping) {
        tell(s, ALIVE);
    } else if (s->awaited == 0) {
        s->awaited = s->shards->count;
        server_shards_tell(s->shards, MAIL_ALIVE);
    }
}

void server_supervisor_init(struct server_supervisor *s,
                            uv_loop_t *loop,
                            const struct server_shards *shards)
{
    *s = (struct server_supervisor){.shards = shards};
    check(uv_timer_init(loop, &s->timer) == 0);
    check(uv_timer_init(loop, &s->retry) == 0);
    s->timer.data = s->retry.data = s;
}

void server_supervisor_ready(struct server_supervisor *s)
{
    uint64_t watchdog_ms = supervisor_watchdog_ms();

    s->ready = true;
    tell(s, READY);
    if (watchdog_ms > 0) {
        uint64_t every_ms = watchdog_ms / 4 + 1;

        check(uv_timer_start(&s->timer, on_timer, every_ms, every_ms) == 0);
    }
}

void server_supervisor_reloading(struct server_supervisor *s)
{
    if (s->ready && !s->stopping) {
        s->reload_us = uv_hrtime() / 1000;
        s->unsent &= ~(1U << RELOADED); /* the end of this reload covers it */
        tell(s, RELOADING);
    }
}

void server_supervisor_reloaded(struct server_supervisor *s)
{
    if (s->ready && !s->stopping) {
        tell(s, RELOADED);
    }
}

void server_supervisor_alive(struct server_supervisor *s)
{
    check(s->awaited > 0);
    if (--s->awaited == 0) {
        tell(s, ALIVE);
    }
}

void server_supervisor_stopping(struct server_supervisor *s, uint64_t most_ms)
{
    s->stopping = true;
    s->stop_ms = most_ms;
    tell(s, STOPPING);
}

void server_supervisor_close(struct server_supervisor *s)
{
    uv_close((uv_handle_t *)&s->timer, NULL);
    uv_close((uv_handle_t *)&s->retry, NULL);
}
