/* SPDX-License-Identifier: Apache-2.0 */
/* One state a kind, behind one lock: what is counted here has cost a system
 * call before. */
#include "src/io/os/logger_flood.h"

#include "base/hash.h"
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
    [LOGGER_FLOOD_ARCHIVE] = LOGGER_LOG_ARCHIVE_FAILED,
    [LOGGER_FLOOD_RESUME_LOST] = LOGGER_RESUME_LOST,
    [LOGGER_FLOOD_RESUME_FULL] = LOGGER_RESUME_REFUSED,
    [LOGGER_FLOOD_RESUME_FILE] = LOGGER_RESUME_NOT_SAVED,
    [LOGGER_FLOOD_AWS] = LOGGER_AWS_CREDENTIALS_FAILED,
    [LOGGER_FLOOD_STALE] = LOGGER_CLUSTER_STALE,
    [LOGGER_FLOOD_RETRIES] = LOGGER_LOG_RETRIES,
    [LOGGER_FLOOD_DEV] = LOGGER_CONFIG_DEV_NAMESPACE,
    [LOGGER_FLOOD_PACED] = LOGGER_PUBLISH_PACED,
    [LOGGER_FLOOD_USERS] = LOGGER_USER_NEAR_LIMIT,
};

static struct logger_flood_state states[LOGGER_FLOOD_COUNT];
static struct logger_flood_pair {
    uint64_t name; /* a hash, which includes the kind */
    uint64_t reason;
    struct logger_flood_state state;
} pairs[LOGGER_FLOOD_NAMED_MAX];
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

/* Returns the count for a line, or 0 if none is due. */
static uint64_t take_due(struct logger_flood_state *s,
                         uint64_t now_ms,
                         uint64_t count)
{
    uint64_t untold = 0;

    (void)logger_flood_calm(s, now_ms);
    if (logger_flood_add(s, now_ms, count)) {
        untold = s->untold;
        s->untold = 0;
    }
    return untold;
}

void logger_flood(enum logger_flood_kind kind,
                  uint64_t count,
                  const char *format,
                  ...)
{
    uint64_t untold;
    va_list arguments;

    pthread_mutex_lock(&lock);
    untold = take_due(&states[kind], clock_now().mono_ms, count);
    pthread_mutex_unlock(&lock);

    if (untold > 0) {
        va_start(arguments, format);
        logger_line_counted(events[kind], untold, format, arguments);
        va_end(arguments);
    }
}

/* A new pair replaces the least recent one that has ended. */
static struct logger_flood_state *state_of(enum logger_flood_kind kind,
                                           uint64_t name,
                                           uint64_t reason,
                                           uint64_t now_ms)
{
    struct logger_flood_state *shared = &states[kind];
    struct logger_flood_pair *spare = NULL;
    size_t reasons = 0;

    for (size_t i = 0; i < LOGGER_FLOOD_NAMED_MAX; i++) {
        struct logger_flood_pair *p = &pairs[i];

        if (p->name == name && p->reason == reason) {
            return &p->state;
        }
        (void)logger_flood_calm(&p->state, now_ms);
        if (p->state.active && p->name == name) {
            shared = &p->state;
            reasons++;
        } else if (!p->state.active &&
                   (spare == NULL || p->state.last_ms < spare->state.last_ms)) {
            spare = p;
        }
    }
    if (spare == NULL || reasons >= LOGGER_FLOOD_REASONS_MAX) {
        return shared;
    }
    *spare = (struct logger_flood_pair){.name = name, .reason = reason};
    return &spare->state;
}

__attribute__((format(printf, 3, 4))) static void write_counted(
    enum logger_flood_kind kind, uint64_t times, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    logger_line_counted(events[kind], times, format, arguments);
    va_end(arguments);
}

void logger_flood_named(enum logger_flood_kind kind,
                        const char *name,
                        const char *reason)
{
    uint64_t of_name = hash_seeded(bytes_text(name), kind);
    uint64_t of_reason = hash_seeded(bytes_text(reason), 0);
    uint64_t now_ms;
    uint64_t untold;

    pthread_mutex_lock(&lock);
    now_ms = clock_now().mono_ms;
    untold = take_due(state_of(kind, of_name, of_reason, now_ms), now_ms, 1);
    pthread_mutex_unlock(&lock);

    if (untold > 0) {
        write_counted(kind, untold, "name=%s reason=\"%s\"", name, reason);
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
