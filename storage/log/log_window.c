/* SPDX-License-Identifier: Apache-2.0 */
/* The windows of channels as those who read the log see them: what has left,
 * what of it somebody misses, and what time makes leave. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_window.h"
#include "storage/log/log_state.h"

#include <stdlib.h>

/* Lost events that are looked at one by one. More than the few that a reader
 * may have had already, unless a pending record precedes them. */
#define LOOK_MAX 256

/* Results that one log_window_expire() remembers; a prime, as ages are round.
 */
#define AGINGS_MAX 31

/* The index may name a place that is only near a namespace's next event. So
 * many bytes are read from there before it is asked again. */
#define NEAR_BYTES (16 * 1024)

/* An engine's time that is further ahead of a record's arrival says nothing
 * about its age. It must not keep that record, and those behind it, after they
 * have aged out on another node. */
#define AHEAD_MS_MAX 60000

/* A namespace that has a window. */
struct log_space {
    struct map_node node;
    struct list order;
    struct log_window window; /* its name is the node's key */
    uint64_t next_ms; /* since when the oldest there counts; 0: unknown */
    uint64_t own_ms;  /* the same for the oldest of its own events */
};

static struct log_space *space_at(struct list *node)
{
    return list_entry(node, struct log_space, order);
}

static void free_spaces(struct log *log, struct list *spaces)
{
    for (struct list *node; (node = list_pop_front(spaces)) != NULL;) {
        map_remove(&log->spaces.by_name, &space_at(node)->node);
        free(space_at(node));
    }
}

void log_window_init(struct log *log, const struct log_options *options)
{
    log->budget.bytes_max = options->bytes_max;
    log->budget.index_bytes_max = options->index_bytes_max;
    map_init(&log->spaces.by_name, options->index_seed);
    list_init(&log->spaces.order);
    log_loss_init(log, options);
    /* At time 0 nothing is too old, so nothing is read. */
    (void)log_window_change(
        log, options->windows, options->window_count, 0, NULL);
    index_window_keep_sizes(log->index, options->windows_follow);
}

void log_window_done(struct log *log)
{
    free_spaces(log, &log->spaces.order);
    map_done(&log->spaces.by_name);
    log_loss_done(log);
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
    bool pending;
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
    pending = rc == 0 && !look.visible.all &&
              !vector_covers(&look.visible.vector, &at);
    vector_limit(&at, &look.visible.vector);

    /* Behind a pending record, the cursor can cover every expired event. `at`
     * omits damaged records, so the last expired one must be readable too. */
    if (rc == 0 && look.covered == LOOK_MAX &&
        vector_covers(reader->after, &at)) {
        rc = log_read_places(log, &lost->place, 1, count_covered, &look, why);
        if (rc != 0 || look.covered > LOOK_MAX) {
            return rc;
        }
    }
    vector_merge(&ret->to, &at);
    ret->count = lost->count - look.covered;
    ret->exact = look.whole == count &&
                 (count == lost->count ||
                  (!pending && log_seek_uncovered(log, reader->after) <=
                                   places[count - 1]));
    return rc;
}

void log_window_pause(struct log *log, bool paused)
{
    log->taken.paused = paused;
}

void log_window_now(struct log *log, struct moment now)
{
    HOLD(&log->known_lock);

    if (log->taken.paused && now.wall_ms > log->taken.clock_ms) {
        return;
    }
    if (log_taken_now(&log->taken, now, log->last_place)) {
        list_each(node, &log->spaces.order)
        {
            space_at(node)->next_ms = space_at(node)->own_ms = 0;
        }
    }
}

uint64_t log_window_taken_before(struct log *log, uint64_t ms)
{
    HOLD(&log->known_lock);

    return smaller(log_taken_before(&log->taken, ms), log->last_place);
}

uint64_t log_window_wall_ms(const struct log *log)
{
    return log->taken.now.wall_ms;
}

struct log_window_clock log_window_clock(struct log *log)
{
    HOLD(&log->known_lock);
    const struct log_taken *t = &log->taken;
    struct log_window_clock c = {.downtime_ms = t->doubted_ms,
                                 .corrections = t->corrections,
                                 .stepped_ms = t->stepped_ms};

    for (const struct log_taken_hold *h = t->holds;
         h < t->holds + t->hold_count;
         h++) {
        if (h->moved_ms >= LOG_TAKEN_NOTABLE_MS) {
            c.step_ms += h->doubted ? 0 : h->moved_ms;
            c.left_ms =
                c.left_ms > 0 ? smaller(c.left_ms, h->left_ms) : h->left_ms;
        }
    }
    return c;
}

/* What counts since earlier has expired, even if no doubted time has passed. */
static uint64_t surely_old_ms(const struct log *log, const struct log_space *s)
{
    const struct log_taken *t = &log->taken;
    uint64_t ms =
        t->clock_ms - smaller(t->clock_ms, t->ahead_ms + t->doubted_ms);

    return ms - smaller(ms, s->window.age_max_ms);
}

bool log_window_hides(struct log *log)
{
    list_each(node, &log->spaces.order)
    {
        const struct log_space *s = space_at(node);
        uint64_t old = log_window_taken_before(log, surely_old_ms(log, s));

        if (index_window_next(log->index, s->node.key, old + 1) <
            index_window_aged_before(log->index, s->node.key)) {
            return true;
        }
    }
    return false;
}

/* The time for which the log has certainly had the event at `place`. */
static uint64_t stored_for_ms(const struct log_taken *t, uint64_t place)
{
    uint64_t mark_ms =
        smaller(log_taken_ms(t, place), t->clock_ms) + t->ahead_ms;
    uint64_t ms = t->clock_ms - smaller(t->clock_ms, mark_ms);

    for (size_t n = 0; n < t->hold_count; n++) {
        ms -= mark_ms <= t->holds[n].after_ms
                  ? smaller(ms, t->holds[n].moved_ms)
                  : 0;
    }
    return ms;
}

bool log_window_may_return(struct log *log,
                           uint64_t place,
                           const struct record *record)
{
    const struct log_space *s;

    if (log->taken.held_ms + log->taken.doubted_ms < LOG_TAKEN_NOTABLE_MS) {
        return false;
    }
    s = (void *)map_find(&log->spaces.by_name,
                         event_namespace(record->channel));
    return s != NULL && s->window.channel.events_max > 0 &&
           stored_for_ms(&log->taken, place) < s->window.age_max_ms &&
           place < index_window_aged_before(log->index, s->node.key) &&
           log_window_since(log, place, record->sequence, log->taken.held_ms) >=
               surely_old_ms(log, s);
}

uint64_t log_window_since(const struct log *log,
                          uint64_t place,
                          uint64_t sequence,
                          uint64_t held_ms)
{
    uint64_t taken_ms = log_taken_ms(&log->taken, place);

    return event_is_engine(sequence)
               ? taken_ms
               : smaller(event_sequence_ms(sequence) + held_ms, taken_ms);
}

struct aging {
    const struct log *log;
    uint64_t before_ms;
    uint64_t held_ms;
    uint64_t from;
    uint64_t place; /* the first that is not too old, as far as was read */
    uint64_t next_ms;
};

static bool pass_old(uint64_t place, const struct record *record, void *context)
{
    struct aging *a = context;
    uint64_t ms = log_window_since(a->log, place, record->sequence, a->held_ms);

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
    uint64_t named_ms = larger(before_ms, ret->held_ms + 1) - ret->held_ms;
    struct vector old;

    log_seek_vector(log, &old);
    for (size_t i = 0; i < old.count; i++) {
        struct vector_entry *e = &old.entries[i];

        e->sequence = smaller(e->sequence, (named_ms << 16) - 1);
    }
    *ret = (struct aging){log, before_ms, ret->held_ms, .from = from};
    ret->place = larger(larger(log_seek(log, &old), taken + 1), from);
    return log_read(log, ret->place, LOG_PAGE_BYTES_MAX, pass_old, ret, why);
}

int log_window_first_since(struct log *log,
                           uint64_t ms,
                           uint64_t held_ms,
                           uint64_t *ret,
                           struct why *why)
{
    struct aging a = {.held_ms = held_ms, .from = UINT64_MAX};
    int rc = 0;

    while (rc == 0 && a.next_ms == 0 && a.place != a.from) {
        rc = find_old(log, a.place, ms, &a, why);
    }
    *ret = a.place;
    return rc;
}

struct late_read {
    const struct log *log;
    struct log_window_late *late;
    uint64_t next; /* the first place that was not read */
};

static bool pass_late(uint64_t place, const struct record *r, void *context)
{
    struct late_read *read = context;
    struct log_window_late *late = read->late;
    const struct log_owed *owed = &read->log->expiry.owed;
    uint64_t ms =
        log_window_since(read->log, place, r->sequence, late->held_ms);
    uint64_t time_ms = event_time_ms(r->sequence, r->time_ms);
    uint64_t dated_ms =
        event_is_engine(r->sequence) ? smaller(ms, time_ms) : ms;

    read->next = place + 1;
    if (r->gone ||
        !bytes_equal(event_namespace(r->channel), late->name_space)) {
        return true;
    }
    if (event_is_engine(r->sequence) && time_ms - dated_ms > AHEAD_MS_MAX) {
        dated_ms = 0;
    }
    if (ms < late->ms ||
        (dated_ms < late->ms && owed->aged != NULL &&
         r->sequence <= owed->aged(owed->context, r->origin)) ||
        (late->partitions != NULL &&
         r->sequence <= vector_get(late->partitions, r->origin))) {
        late->place = place + 1;
        return true;
    }
    /* From then on, another node can report it as aged at any moment. */
    late->next_ms = larger(dated_ms, 1);
    return false;
}

int log_window_pass_late(struct log *log,
                         struct log_window_late *late,
                         struct why *why)
{
    struct late_read read = {log, late, larger(late->place, 1)};
    int rc = 0;

    /* A read that finds no record leaves `next` as it was, which ends this. */
    for (uint64_t from = 0;
         rc == 0 && late->next_ms == 0 && from < read.next;) {
        from = index_window_next(log->index, late->name_space, read.next);
        if (from <= log->last_place) {
            rc = log_read(log, from, NEAR_BYTES, pass_late, &read, why);
        }
    }
    return rc;
}

void log_window_owe(struct log *log, const struct log_owed *owed)
{
    log->expiry.owed = *owed;
}

bool log_window_is_dead(const struct log *log,
                        const struct record *record,
                        enum event_state state)
{
    const struct log_owed *owed = &log->expiry.owed;

    return state != EVENT_RETAINED &&
           (state != EVENT_UNRETAINED || record->blank != EVENT_NOT_BLANK ||
            owed->to_sink == NULL || !owed->to_sink(owed->context, record));
}

/* Namespaces with the same age limit soon expire at the same place, and then
 * share one read of the log. Each also reads its own oldest event, once. */
static int expire(struct log *log,
                  struct log_space *s,
                  uint64_t before_ms,
                  struct aging *shared,
                  struct why *why)
{
    uint64_t from = index_expired_before(log->index, s->node.key);
    struct log_window_late late = {
        s->node.key, before_ms, log->taken.held_ms, .place = from};
    int rc = 0;

    if (before_ms > s->next_ms) {
        if (shared->before_ms != before_ms || shared->from != from) {
            shared->held_ms = late.held_ms;
            rc = find_old(log, from, before_ms, shared, why);
        }
        late.place = shared->place;
        s->next_ms = shared->next_ms;
    }
    if (rc == 0 && before_ms > s->own_ms) {
        rc = log_window_pass_late(log, &late, why);
        s->own_ms = late.next_ms;
    }
    if (rc == 0 && late.place > from) {
        index_expire_before(log->index, s->node.key, late.place);
        index_window_mark_aged(log->index, s->node.key, from, late.place);
    }
    return rc;
}

int log_window_expire(struct log *log, uint64_t now_ms, struct why *why)
{
    struct aging known[AGINGS_MAX] = {{0}};
    int rc = 0;

    list_each(node, &log->spaces.order)
    {
        struct log_space *s = space_at(node);
        uint64_t age_max_ms = s->window.age_max_ms;

        if (rc == 0 && !log->taken.paused && now_ms > age_max_ms &&
            now_ms - age_max_ms > smaller(s->next_ms, s->own_ms)) {
            rc = expire(log,
                        s,
                        now_ms - age_max_ms,
                        &known[age_max_ms % AGINGS_MAX],
                        why);
        }
    }
    return rc;
}

int log_window_expire_all(struct log *log, uint64_t before_ms, struct why *why)
{
    uint64_t place;
    int rc =
        log_window_first_since(log, before_ms, log->taken.held_ms, &place, why);

    list_each(node, &log->spaces.order)
    {
        const struct log_space *s = space_at(node);

        if (rc == 0 && !s->window.channel.latest) {
            index_expire_before(log->index, s->node.key, place);
        }
    }
    return rc;
}

static bool is_same(const struct log_window *a, const struct log_window *b)
{
    return a->age_max_ms == b->age_max_ms &&
           a->channel.events_max == b->channel.events_max &&
           a->channel.bytes_max == b->channel.bytes_max &&
           a->channel.share == b->channel.share &&
           a->channel.latest == b->channel.latest &&
           a->channel.source == b->channel.source;
}

/* Give a namespace another window; what is too old for that is found first, so
 * that nobody sees it. */
static int change(struct log *log,
                  struct log_space *s,
                  const struct log_window *w,
                  uint64_t now_ms,
                  struct index_change *ret,
                  struct why *why)
{
    struct log_window_late late = {s->node.key, .held_ms = log->taken.held_ms};
    int rc = 0;

    if (!log->taken.paused && now_ms > w->age_max_ms) {
        late.ms = now_ms - w->age_max_ms;
        rc = log_window_first_since(
            log, late.ms, late.held_ms, &late.place, why);
        rc = rc != 0 ? rc : log_window_pass_late(log, &late, why);
    }
    index_window_mark_aged(log->index, s->node.key, 0, late.place);
    s->window = *w;
    s->window.name_space = s->node.key;
    s->next_ms = s->own_ms = 0;
    *ret = (struct index_change){
        s->node.key, w->channel, .expired_before = late.place};
    return rc;
}

int log_window_revive(struct log *log, struct why *why)
{
    AUTO_FREE struct index_change *changes =
        alloc_array(log->spaces.by_name.count + 1, sizeof(*changes));
    size_t count = 0;
    int rc = 0;

    list_each(node, &log->spaces.order)
    {
        struct log_space *s = space_at(node);

        if (rc == 0) {
            rc = change(log,
                        s,
                        &s->window,
                        log_window_wall_ms(log),
                        &changes[count],
                        why);
            changes[count].revives =
                changes[count].expired_before <
                index_window_aged_before(log->index, s->node.key);
            count++;
        }
    }
    index_window_set(log->index, changes, rc == 0 ? count : 0);
    return rc;
}

/* Each named space moves from `unnamed` back to the log's list. `next` follows
 * the previous order, which saves a lookup wherever the order is the same. */
int log_window_change(struct log *log,
                      const struct log_window *windows,
                      size_t count,
                      uint64_t now_ms,
                      struct why *why)
{
    AUTO_FREE struct index_change *changes =
        alloc_array(count + log->spaces.by_name.count + 1, sizeof(*changes));
    size_t changed = 0;
    struct list unnamed;
    struct list *next;
    int rc = 0;

    list_init(&unnamed);
    list_splice_back(&unnamed, &log->spaces.order);
    next = unnamed.next;
    for (size_t n = 0; rc == 0 && n < count; n++) {
        struct bytes name = windows[n].name_space;
        struct log_space *s =
            next != &unnamed && next != &log->spaces.order &&
                    bytes_equal(space_at(next)->node.key, name)
                ? space_at(next)
                : (void *)map_find(&log->spaces.by_name, name);
        bool is_new = s == NULL;

        if (is_new) {
            s = map_add(&log->spaces.by_name, sizeof(*s), name);
        } else {
            next = s->order.next;
            list_remove(&s->order);
        }
        list_push_back(&log->spaces.order, &s->order);
        if (is_new || !is_same(&s->window, &windows[n])) {
            rc = change(log, s, &windows[n], now_ms, &changes[changed++], why);
        }
    }
    list_each(node, &unnamed)
    {
        changes[changed++] =
            (struct index_change){.name_space = space_at(node)->node.key,
                                  .window = {.events_max = INDEX_UNLIMITED,
                                             .bytes_max = INDEX_UNLIMITED}};
    }
    index_window_set(log->index, changes, rc == 0 ? changed : 0);
    index_window_keep_sizes(log->index, false);
    log->spaces.latest = index_latest_any(log->index);
    free_spaces(log, &unnamed);
    return rc;
}
