/* SPDX-License-Identifier: Apache-2.0 */
/* A vector names the last event that a copy has. The next one may have come any
 * time later, so only its record tells its age. */
#include "storage/log/log_lag.h"

#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"

static bool lacks(struct log *log,
                  const struct vector *have,
                  struct vector_entry e)
{
    HOLD(&log->known_lock);

    return e.origin != VECTOR_FLOOR &&
           vector_get(have, e.origin) < e.sequence &&
           (!event_is_engine(e.sequence) || vector_knows(have, e.origin) ||
            log_origin_is_configured(log, e.origin));
}

/* The sequence before the origin's first record that is beyond `sequence`. */
static uint64_t held_after(struct log *log, uint64_t origin, uint64_t sequence)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, origin);
    uint64_t value = o != NULL ? log_base_next(&o->base, sequence).sequence : 0;

    return value > 0 ? value - 1 : larger(sequence, o != NULL ? o->low : 0);
}

/* A vector that covers all but what the copy lacks and the log still holds.
 * False: there is no such event. */
static bool find_after(struct log *log,
                       const struct vector *due,
                       const struct vector *have,
                       struct vector *ret)
{
    bool any = false;

    log_seek_vector(log, ret);
    for (size_t i = 0; i < due->count; i++) {
        struct vector_entry e = due->entries[i];
        uint64_t from;

        if (!lacks(log, have, e)) {
            continue;
        }
        from = held_after(log, e.origin, vector_get(have, e.origin));
        if (from < e.sequence) {
            any |= vector_set(ret, e.origin, from);
        }
    }
    return any;
}

struct lag_search {
    const struct vector *due;
    const struct vector *after;
    uint64_t until; /* the search ends before this place */
    struct log_lag *lag;
};

static bool visit(uint64_t place, const struct record *record, void *context)
{
    struct lag_search *s = context;

    if (record->sequence > vector_get(s->after, record->origin) &&
        record->predecessor < vector_get(s->due, record->origin)) {
        s->lag->event = (struct vector_entry){record->origin, record->sequence};
        s->lag->place = place;
        return false;
    }
    return place + 1 < s->until;
}

static uint64_t since_ms(struct log *log, const struct log_lag *lag)
{
    HOLD(&log->known_lock);

    return log_window_since(log, lag->place, lag->event.sequence, 0);
}

static int find_first(struct log *log, struct lag_search *s, struct why *why)
{
    uint64_t from = log_seek(log, s->after);
    int rc;

    s->until = from + (uint64_t)2 * LOG_SEEK_SLACK;
    rc = log_read_all(log, from, visit, s, why);
    if (rc == 0 && s->lag->place != 0) {
        s->lag->since_ms = since_ms(log, s->lag);
    }
    return rc;
}

int log_lag_update(struct log *log,
                   const struct vector *due,
                   const struct vector *have,
                   struct log_lag *lag,
                   struct why *why)
{
    struct vector after;
    struct log_stat stat;
    int rc = 0;

    if (!vector_knows(due, lag->event.origin) ||
        !lacks(log, have, lag->event)) {
        struct lag_search s = {.due = due, .after = &after, .lag = lag};

        *lag = (struct log_lag){.place = 0};
        if (find_after(log, due, have, &after)) {
            rc = find_first(log, &s, why);
        }
    }
    if (lag->place != 0) {
        log_stat(log, &stat);
        lag->count =
            smaller(stat.last_place + 1 - lag->place, stat.event_count);
    }
    return rc;
}
