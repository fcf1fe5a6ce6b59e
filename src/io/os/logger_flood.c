/* SPDX-License-Identifier: Apache-2.0 */
/* One state a kind, behind one lock: what is counted here has cost a system
 * call before. */
#include "src/io/os/logger_flood.h"

#include "src/io/os/clock.h"
#include "src/io/os/logger.h"

#include <pthread.h>
#include <stdarg.h>

static const enum logger_event events[LOGGER_FLOOD_COUNT] = {
    [LOGGER_FLOOD_DESCRIPTORS] = LOGGER_ACCEPT_FAILED,
    [LOGGER_FLOOD_CONNECTIONS] = LOGGER_ACCEPT_REFUSED,
    [LOGGER_FLOOD_KEYS] = LOGGER_KEYS_REFUSED,
    [LOGGER_FLOOD_CHANNELS] = LOGGER_KEYS_REFUSED,
    [LOGGER_FLOOD_LOG_READ] = LOGGER_LOG_READ,
    [LOGGER_FLOOD_STRANGERS] = LOGGER_CLUSTER_STRANGERS,
    [LOGGER_FLOOD_STRANGER] = LOGGER_CLUSTER_STRANGER,
    [LOGGER_FLOOD_VERSION] = LOGGER_CLUSTER_VERSION,
    [LOGGER_FLOOD_HANDLERS] = LOGGER_HANDLER_FAILED,
    [LOGGER_FLOOD_WORKERS] = LOGGER_HANDLER_WORKER,
    [LOGGER_FLOOD_UNTOLD] = LOGGER_CONNECTIONS_UNTOLD,
    [LOGGER_FLOOD_PRESENCE] = LOGGER_PRESENCE_DELAYED,
    [LOGGER_FLOOD_SINK_GAPS] = LOGGER_SINK_GAP,
    [LOGGER_FLOOD_PARKED] = LOGGER_SINK_PARKED,
    [LOGGER_FLOOD_REPEATED] = LOGGER_SINK_REPEATED,
    [LOGGER_FLOOD_REUSED] = LOGGER_ENGINE_NUMBER_REUSED,
    [LOGGER_FLOOD_AUTH] = LOGGER_AUTH_FAILED,
    [LOGGER_FLOOD_AUDIT] = LOGGER_AUDIT_FAILED,
    [LOGGER_FLOOD_REGISTRY] = LOGGER_SINK_NOT_KEPT,
    [LOGGER_FLOOD_RESUME_LOST] = LOGGER_RESUME_LOST,
    [LOGGER_FLOOD_RESUME_FULL] = LOGGER_RESUME_REFUSED,
    [LOGGER_FLOOD_RESUME_FILE] = LOGGER_RESUME_NOT_SAVED,
};

static struct logger_flood_state states[LOGGER_FLOOD_COUNT];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

bool logger_flood_add(struct logger_flood_state *s,
                      uint64_t now_ms,
                      uint64_t count)
{
    bool due = !s->active || now_ms - s->told_ms >= LOGGER_FLOOD_INTERVAL_MS;

    if (!s->active) {
        s->active = true;
        s->all = 0;
    }
    s->untold += count;
    s->all += count;
    s->last_ms = now_ms;
    if (due) {
        s->told_ms = now_ms;
    }
    return due;
}

/* Soon after a line, an end would be one as often as strangers like. */
bool logger_flood_calm(struct logger_flood_state *s, uint64_t now_ms)
{
    if (!s->active || now_ms - s->last_ms < LOGGER_FLOOD_CALM_MS ||
        now_ms - s->told_ms < LOGGER_FLOOD_INTERVAL_MS) {
        return false;
    }
    s->active = false;
    return true;
}

void logger_flood(enum logger_flood_kind kind,
                  uint64_t count,
                  const char *format,
                  ...)
{
    struct logger_flood_state *s = &states[kind];
    uint64_t now_ms = clock_now().mono_ms;
    uint64_t untold = 0;
    va_list arguments;

    pthread_mutex_lock(&lock);
    (void)logger_flood_calm(s, now_ms);
    if (logger_flood_add(s, now_ms, count)) {
        untold = s->untold;
        s->untold = 0;
    }
    pthread_mutex_unlock(&lock);

    if (untold > 0) {
        va_start(arguments, format);
        logger_line_counted(events[kind], untold, format, arguments);
        va_end(arguments);
    }
}

bool logger_flood_goes_on(enum logger_flood_kind kind)
{
    struct logger_flood_state *s = &states[kind];
    bool active;
    bool ended;
    uint64_t all;

    pthread_mutex_lock(&lock);
    ended = logger_flood_calm(s, clock_now().mono_ms);
    active = s->active;
    all = s->all;
    if (ended) {
        s->untold = 0;
    }
    pthread_mutex_unlock(&lock);

    if (ended) {
        logger_line_at(kind == LOGGER_FLOOD_STRANGER ? LOGGER_DEBUG
                                                     : LOGGER_INFO,
                       events[kind],
                       "over=yes times=%llu",
                       (unsigned long long)all);
    }
    return active;
}
