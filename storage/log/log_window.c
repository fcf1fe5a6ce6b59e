/* SPDX-License-Identifier: Apache-2.0 */
/* The windows of channels as those who read the log see them: what has left,
 * what of it somebody misses, and what time makes leave. */
#include "base/alloc.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"

#include <stdlib.h>

/* Lost events that are looked at one by one. More than the few that a reader
 * may have had already, since it begins at most LOG_SEEK_SLACK too early. */
#define LOOK_MAX 256

static struct log_space *find_space(const struct log *log, struct bytes name)
{
    for (size_t n = 0; n < log->space_count; n++) {
        if (bytes_equal(log->spaces[n].window.name_space, name)) {
            return &log->spaces[n];
        }
    }
    return NULL;
}

static void free_spaces(struct log_space *spaces, size_t count)
{
    for (size_t n = 0; n < count; n++) {
        free((void *)(uintptr_t)spaces[n].window.name_space.data);
    }
    free(spaces);
}

static void add_space(struct log *log, const struct log_window *w)
{
    struct log_space *s = &log->spaces[log->space_count++];
    uint8_t *name = alloc_raw(w->name_space.len + 1);

    memcpy(name, w->name_space.data, w->name_space.len);
    *s = (struct log_space){.window = *w};
    s->window.name_space = bytes_of(name, w->name_space.len);
}

void log_window_init(struct log *log, const struct log_options *options)
{
    log->bytes_max = options->bytes_max;
    log->index_bytes_max = options->index_bytes_max;
    log->spaces =
        alloc_zero((options->window_count + 1) * sizeof(*log->spaces));
    for (size_t n = 0; n < options->window_count; n++) {
        const struct log_window *w = &options->windows[n];

        index_window_set(log->index, w->name_space, &w->channel, 0);
        add_space(log, w);
    }
}

void log_window_done(struct log *log)
{
    free_spaces(log->spaces, log->space_count);
}

/* Up to where an origin's events of a channel may have gone. */
static uint64_t gone_up_to(const struct log_origin *o,
                           const struct log_thin *thin,
                           struct index_gone gone)
{
    uint64_t low = larger(o->low, thin->sequence);
    uint64_t known = smaller(low, gone.sequence);

    if (gone.origin != 0 && gone.origin != o->origin) {
        known = 0;
    }
    return larger(known, larger(o->nameless, thin->nameless));
}

bool log_window_gone(struct log *log,
                     struct bytes channel,
                     const struct vector *after)
{
    const struct index_gone gone =
        channel.len > 0 ? index_gone(log->index, channel)
                        : (struct index_gone){.sequence = UINT64_MAX};
    HOLD(&log->known_lock);
    bool any = log_pruned_gone(&log->pruned, after);

    for (size_t n = 0; n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];
        const struct log_thin thin = log_thin_of(log, channel, o->origin);

        any |= vector_get(after, o->origin) < gone_up_to(o, &thin, gone);
    }
    return any;
}

struct look {
    const struct vector *after;
    struct log_visible visible;
    size_t whole;
    size_t covered; /* or pending: that comes yet, at another place */
};

static bool count_covered(uint64_t place,
                          const struct record *record,
                          void *context)
{
    struct look *look = context;

    look->whole++;
    if (vector_get(look->after, record->origin) >= record->sequence ||
        !log_visible_covers(
            &look->visible, place, record->origin, record->sequence)) {
        look->covered++;
    }
    return true;
}

int log_window_missed(struct log *log,
                      const struct log_reader *reader,
                      const struct index_lost *lost,
                      struct log_missed *ret,
                      struct why *why)
{
    struct look look = {.after = reader->after};
    uint64_t places[LOOK_MAX];
    size_t count = index_on_disk(
        log->index, reader->channel, reader->from - 1, places, LOOK_MAX);
    struct vector at;
    int rc;

    while (count > 0 && places[count - 1] > lost->place) {
        count--;
    }
    *ret = (struct log_missed){.to = *reader->after};
    log_visible_now(log, &look.visible);
    rc = log_read_places(log, places, count, count_covered, &look, why);
    if (rc != 0 || look.covered >= lost->count) {
        return rc;
    }
    rc = log_seek_vector_at(log, lost->place, &at, why);
    vector_limit(&at, &look.visible.vector);
    vector_merge(&ret->to, &at);
    ret->count = lost->count - look.covered;
    ret->exact = look.whole == count &&
                 (count == lost->count ||
                  log_seek_uncovered(log, reader->after) <= places[count - 1]);
    return rc;
}

void log_window_now(struct log *log, struct moment now)
{
    HOLD(&log->known_lock);

    if (log_taken_now(&log->taken, now, log->last_place)) {
        for (size_t n = 0; n < log->space_count; n++) {
            log->spaces[n].next_ms = 0;
        }
    }
}

uint64_t log_window_taken_before(struct log *log, uint64_t ms)
{
    HOLD(&log->known_lock);

    return smaller(log_taken_before(&log->taken, ms), log->last_place);
}

uint64_t log_window_since(const struct log *log,
                          uint64_t place,
                          uint64_t sequence)
{
    return smaller(event_sequence_ms(sequence),
                   log_taken_ms(&log->taken, place));
}

struct aging {
    const struct log *log;
    uint64_t before_ms;
    uint64_t place; /* the first that is not too old, as far as was read */
    uint64_t next_ms;
};

static bool pass_old(uint64_t place, const struct record *record, void *context)
{
    struct aging *a = context;
    uint64_t ms = log_window_since(a->log, place, record->sequence);

    a->place = place;
    if (ms >= a->before_ms) {
        a->next_ms = ms;
        return false;
    }
    a->place = place + 1;
    return true;
}

/* Begin near the first that is not too old, and read on to it; `from` is known
 * to be no further than that. */
static int find_old(struct log *log,
                    uint64_t from,
                    uint64_t before_ms,
                    struct aging *ret,
                    struct why *why)
{
    uint64_t taken = log_window_taken_before(log, before_ms);
    struct vector old;

    log_seek_vector(log, &old);
    vector_cap(&old, (before_ms << 16) - 1);
    *ret = (struct aging){.log = log, .before_ms = before_ms};
    ret->place = larger(larger(log_seek(log, &old), taken + 1), from);
    return log_read(log, ret->place, LOG_PAGE_BYTES_MAX, pass_old, ret, why);
}

int log_window_expire(struct log *log, uint64_t now_ms, struct why *why)
{
    int rc = 0;

    for (size_t n = 0; rc == 0 && n < log->space_count; n++) {
        struct log_space *s = &log->spaces[n];
        struct bytes name = s->window.name_space;
        uint64_t age_max_ms = s->window.age_max_ms;
        struct aging a;

        if (now_ms <= age_max_ms || now_ms - age_max_ms <= s->next_ms) {
            continue;
        }
        rc = find_old(log,
                      index_expired_before(log->index, name),
                      now_ms - age_max_ms,
                      &a,
                      why);
        if (rc == 0) {
            index_expire_before(log->index, name, a.place);
            s->next_ms = a.next_ms;
        }
    }
    return rc;
}

static bool is_same(const struct log_window *a, const struct log_window *b)
{
    return a->age_max_ms == b->age_max_ms &&
           a->channel.events_max == b->channel.events_max &&
           a->channel.bytes_max == b->channel.bytes_max &&
           a->channel.share == b->channel.share;
}

/* Give a namespace another window; what is too old for that is found first, so
 * that nobody sees it. */
static int change(struct log *log,
                  const struct log_window *w,
                  uint64_t now_ms,
                  struct why *why)
{
    struct aging a = {.place = 0};
    uint64_t from = UINT64_MAX;
    int rc = 0;

    while (rc == 0 && now_ms > w->age_max_ms && a.next_ms == 0 &&
           a.place != from) {
        from = a.place;
        rc = find_old(log, from, now_ms - w->age_max_ms, &a, why);
    }
    if (rc == 0) {
        index_window_set(log->index, w->name_space, &w->channel, a.place);
    }
    return rc;
}

int log_window_change(struct log *log,
                      const struct log_window *windows,
                      size_t count,
                      uint64_t now_ms,
                      struct why *why)
{
    static const struct index_window unbounded = {.events_max = INDEX_UNLIMITED,
                                                  .bytes_max = INDEX_UNLIMITED};
    struct log_space *before = log->spaces;
    size_t before_count = log->space_count;
    int rc = 0;

    for (size_t n = 0; rc == 0 && n < count; n++) {
        const struct log_space *s = find_space(log, windows[n].name_space);

        if (s == NULL || !is_same(&s->window, &windows[n])) {
            rc = change(log, &windows[n], now_ms, why);
        }
    }
    log->spaces = alloc_zero((count + 1) * sizeof(*log->spaces));
    log->space_count = 0;
    for (size_t n = 0; n < count; n++) {
        add_space(log, &windows[n]);
    }
    for (size_t n = 0; n < before_count; n++) {
        struct bytes name = before[n].window.name_space;

        if (find_space(log, name) == NULL) {
            index_window_set(log->index, name, &unbounded, 0);
        }
    }
    free_spaces(before, before_count);
    return rc;
}
