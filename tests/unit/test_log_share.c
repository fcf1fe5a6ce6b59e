/* SPDX-License-Identifier: Apache-2.0 */
/* Shares of the log: what is trimmed of whom when it is full, what stands in
 * the place of it, and what readers are told. */
#include "base/splitmix.h"
#include "storage/index/index_usage.h"
#include "storage/log/log_loss.h"
#include "tests/lib/damage.h"
#include "tests/lib/log_fixture.h"

#define ORIGINS 3
#define SMALL LOG_BYTES_MIN
#define QUIET_ROOMS 1000
#define RECORD_BYTES 50 /* of a record without its content, about */

static const char *const names[] = {"/loud/a", "/quiet/a", "/mid/a"};
enum { LOUD, QUIET, MID, NAMES };

static struct log *open_small(const char *dir, uint64_t index_bytes_max)
{
    struct log_options options = fixture_options(dir);

    options.bytes_max = SMALL;
    options.index_bytes_max = index_bytes_max;
    return fixture_open_with(&options);
}

/* What was appended, by its place. */
struct known {
    unsigned name;
    uint64_t origin;
    uint64_t sequence;
};

struct story {
    struct log *log;
    struct known *known;
    uint64_t count;
    uint64_t last[ORIGINS];
    struct event *queue[FIXTURE_BATCH_MAX];
    size_t queued;
};

static void story_append(struct story *s)
{
    struct why why = {0};

    if (s->queued > 0) {
        tap_equal(log_append(s->log, s->queue, s->queued, &why), 0);
        tap_equal(s->queue[s->queued - 1]->place, s->count);
    }
    while (s->queued > 0) {
        event_unref(s->queue[--s->queued]);
    }
}

static void story_add_to(struct story *s,
                         const char *channel,
                         unsigned name,
                         unsigned who,
                         size_t len)
{
    char *content = alloc_zero(len + 1);
    struct event *event;

    memset(content, 'x', len);
    event = event_new(bytes_text(channel), bytes_of(content, len));
    event->origin = FIXTURE_ORIGIN + 2 * who;
    event->predecessor = s->last[who];
    event->sequence = (s->count + 1) << 16;
    s->last[who] = event->sequence;
    if ((s->count & (s->count + 1)) == 0) { /* 0, 1, 3, 7: room for as many */
        s->known =
            alloc_resize(s->known, 2 * (s->count + 1) * sizeof(s->known[0]));
    }
    s->known[++s->count] = (struct known){name, event->origin, event->sequence};
    s->queue[s->queued++] = event;
    if (s->queued == FIXTURE_BATCH_MAX) {
        story_append(s);
    }
    free(content);
}

static void story_add(struct story *s, unsigned name, unsigned who, size_t len)
{
    story_add_to(s, names[name], name, who, len);
}

static void story_trim(struct story *s)
{
    story_append(s);
    fixture_trim_all(s->log, 0);
}

static struct story story_new(const char *dir, uint64_t index_bytes_max)
{
    return (struct story){.log = open_small(dir, index_bytes_max)};
}

static void story_done(struct story *s)
{
    fixture_close(s->log);
    free(s->known);
}

/* What a walk over all of the log meets. */
struct met {
    const struct story *story;
    struct vector at;
    uint64_t events[NAMES];
    uint64_t first[NAMES]; /* place */
    size_t gone;
    size_t broken;
    uint64_t next;
};

static bool meet(uint64_t place, const struct record *record, void *context)
{
    struct met *m = context;
    uint64_t at = vector_get(&m->at, record->origin);

    m->next = place + 1;
    m->broken +=
        vector_knows(&m->at, record->origin) && record->predecessor != at;
    (void)vector_raise(&m->at, record->origin, record->sequence);
    if (record->gone) {
        m->gone++;
        return true;
    }
    for (unsigned n = 0; n < NAMES; n++) {
        if (bytes_equal_text(record->channel, names[n])) {
            m->first[n] = m->events[n]++ == 0 ? place : m->first[n];
            m->broken += m->story->known[place].name != n;
        }
    }
    return true;
}

static struct met story_read(const struct story *s)
{
    struct met m = {.story = s, .next = 1};
    uint64_t from;

    do {
        from = m.next;
        tap_equal(log_read(s->log, from, LOG_PAGE_BYTES_MAX, meet, &m, NULL),
                  0);
    } while (m.next > from);
    tap_equal(m.broken, 0);
    return m;
}

static bool is_gone(struct log *log, unsigned name, const struct vector *after)
{
    return log_check_lacks(log, bytes_text(names[name]), after);
}

TAP_CASE(who_floods_pushes_out_nothing_of_another_namespace)
{
    const char *dir = fixture_dir();
    struct story s = story_new(dir, 0);
    const struct vector none = {0};
    struct met m;

    for (unsigned n = 0; n < 4000; n++) {
        story_add(&s, n % 40 == 0 ? QUIET : LOUD, n % ORIGINS, 1000);
        if (n % 100 == 99) {
            story_trim(&s);
        }
    }
    story_trim(&s);
    tap_check(fixture_stat(s.log).window_bytes <= SMALL);
    m = story_read(&s);
    tap_equal(m.events[QUIET], 100);
    tap_check(m.events[LOUD] > 400);
    tap_check(!is_gone(s.log, QUIET, &none));
    tap_check(is_gone(s.log, LOUD, &none));
    fixture_close(s.log);

    s.log = open_small(dir, 0);
    tap_check(!is_gone(s.log, QUIET, &none));
    tap_check(is_gone(s.log, LOUD, &none));
    tap_equal(story_read(&s).events[QUIET], 100);
    tap_equal(fixture_stat(s.log).corrupt_count, 0);
    story_done(&s);
}

TAP_CASE(what_stands_for_what_is_gone_is_never_more_than_what_is_left)
{
    struct story s = story_new(fixture_dir(), 0);
    struct met m;

    story_add(&s, QUIET, 0, 100);
    for (unsigned n = 0; n < 40000; n++) {
        story_add(&s, n % 2 == 0 ? LOUD : MID, 0, 40);
        if (n % 500 == 499) {
            story_add(&s, QUIET, 0, 100);
            story_trim(&s);
        }
    }
    m = story_read(&s);
    tap_equal(m.events[QUIET], 81);
    /* Where only one of the two is evicted, the other's events separate them.
     */
    tap_check(m.gone <=
              m.events[QUIET] + 2 +
                  (uint64_t)llabs((long long)(m.events[LOUD] - m.events[MID])));
    tap_check(fixture_stat(s.log).window_bytes <= SMALL);
    story_done(&s);
}

/* The cursor of one who has read up to `place`. */
static struct vector read_up_to(const struct story *s, uint64_t place)
{
    struct vector v = {0};

    for (uint64_t n = 1; n <= place; n++) {
        (void)vector_raise(&v, s->known[n].origin, s->known[n].sequence);
    }
    return v;
}

TAP_CASE(whoever_asks_is_told_exactly_what_is_gone_of_a_namespace)
{
    struct story s = story_new(fixture_dir(), 0);
    struct met m;

    for (unsigned n = 0; n < 3000; n++) {
        story_add(&s, n % 40 == 0 ? QUIET : LOUD, 0, 1000);
    }
    story_trim(&s);
    m = story_read(&s);
    tap_equal(m.events[QUIET], 75);
    for (uint64_t place = 1; place < s.count; place += 7) {
        const struct vector at = read_up_to(&s, place);
        struct vector low;

        tap_check(!is_gone(s.log, QUIET, &at));
        tap_equal(is_gone(s.log, LOUD, &at), place + 1 < m.first[LOUD]);
        log_seek_low_water(s.log, bytes_text(names[QUIET]), &low);
        tap_check(vector_get(&low, FIXTURE_ORIGIN) <
                  s.known[m.first[QUIET]].sequence);
        log_seek_low_water(s.log, bytes_text(names[LOUD]), &low);
        tap_check(vector_get(&low, FIXTURE_ORIGIN) <
                  s.known[m.first[LOUD]].sequence);
    }
    story_done(&s);
}

TAP_CASE(seeking_finds_what_is_left_between_what_is_gone)
{
    struct story s = story_new(fixture_dir(), 0);
    struct met m;

    for (unsigned n = 0; n < 6000; n++) {
        story_add(&s, n % 40 == 0 ? QUIET : LOUD, n / 700 % ORIGINS, 500);
        if (n % 100 == 99) {
            story_trim(&s);
        }
    }
    m = story_read(&s);
    for (uint64_t place = 1; place < s.count; place += 11) {
        const struct vector at = read_up_to(&s, place);
        struct vector there;
        uint64_t left = place + 1;

        while (s.known[left].name != QUIET && left < m.first[LOUD]) {
            left++;
        }
        tap_check(log_seek(s.log, &at) <= left);
        tap_equal(log_seek_vector_at(s.log, place, &there, NULL), 0);
        for (size_t n = 0; n < there.count; n++) {
            tap_check(there.entries[n].sequence <=
                      vector_get(&at, there.entries[n].origin));
        }
    }
    story_done(&s);
}

TAP_CASE(who_has_all_of_the_log_gives_way_to_itself)
{
    struct story s = story_new(fixture_dir(), 0);
    struct met m;

    for (unsigned n = 0; n < 3000; n++) {
        story_add(&s, LOUD, 0, 1000);
    }
    story_trim(&s);
    m = story_read(&s);
    tap_equal(m.gone, 0);
    tap_equal(m.first[LOUD], s.count - m.events[LOUD] + 1);
    tap_equal(fixture_stat(s.log).first_place, m.first[LOUD]);
    tap_equal(fixture_stat(s.log).evicted_count, 0);
    story_done(&s);
}

TAP_CASE(what_is_too_old_goes_whosever_it_is)
{
    struct story s = story_new(fixture_dir(), 0);

    for (unsigned n = 0; n < 3000; n++) {
        story_add(&s, n % 40 == 0 ? QUIET : LOUD, 0, 1000);
    }
    story_trim(&s);
    tap_equal(story_read(&s).events[QUIET], 75);
    fixture_trim_all(s.log, UINT64_MAX);
    tap_equal(fixture_stat(s.log).event_count, 0);
    tap_equal(fixture_stat(s.log).first_place, 0);
    story_done(&s);
}

TAP_CASE(what_is_pending_is_not_evicted)
{
    struct story s = story_new(fixture_dir(), 0);
    struct log_visible visible;
    struct met m;

    for (unsigned n = 0; n < 400; n++) {
        story_add(&s, n % 40 == 0 ? QUIET : LOUD, 0, 1000);
    }
    story_append(&s);
    log_visible_now(s.log, &visible);
    visible.all = false;
    log_visible_set(s.log, &visible);
    for (unsigned n = 0; n < 800; n++) {
        story_add(&s, LOUD, 0, 1000);
    }
    story_append(&s);
    (void)log_trim(s.log, 0, 200, NULL);
    m = story_read(&s);
    tap_equal(m.events[QUIET], 10);
    tap_check(m.first[LOUD] <= 400);
    story_done(&s);
}

static void flood_around_a_deferred_event(struct story s, const char *channel)
{
    struct log_visible visible;
    struct met m;

    story_add(&s, QUIET, 0, 10);
    story_add_to(&s, channel, LOUD, 0, 1000);
    story_add(&s, MID, 1, 10);
    for (unsigned n = 0; n < 1200; n++) {
        story_add_to(&s, channel, LOUD, 0, 1000);
    }
    story_append(&s);
    log_visible_now(s.log, &visible);
    visible.all = false;
    vector_remove(&visible.vector, FIXTURE_ORIGIN + 2);
    log_visible_set(s.log, &visible);
    story_trim(&s);
    m = story_read(&s);
    tap_equal(m.events[QUIET], 1);
    tap_equal(m.events[MID], 1);
    tap_check(fixture_stat(s.log).window_bytes <= SMALL);
    story_done(&s);
}

TAP_CASE(a_deferred_event_of_another_namespace_does_not_shield_the_heaviest)
{
    flood_around_a_deferred_event(story_new(fixture_dir(), 0), names[LOUD]);
}

/* The index still lists the damaged record, so every walk begins there. */
static void flood_after_a_damaged_record(const char *channel)
{
    const char *dir = fixture_dir();
    struct story s = story_new(dir, 0);

    story_add_to(&s, channel, LOUD, 0, 1000);
    story_trim(&s);
    tap_check(damage_flip(dir, channel, 100) > 0);
    flood_around_a_deferred_event(s, channel);
}

TAP_CASE(a_deferred_event_of_another_namespace_does_not_shield_a_channel)
{
    flood_after_a_damaged_record("/quiet/flood");
}

TAP_CASE(a_deferred_event_of_a_quiet_channel_does_not_shield_a_flood)
{
    flood_after_a_damaged_record("/mid/flood");
}

TAP_CASE(memory_for_channels_is_bounded_by_its_budget)
{
    enum { CHANNELS = 5000, BUDGET = 256 * 1024 };
    struct story s = story_new(fixture_dir(), BUDGET);
    const struct vector none = {0};

    story_add(&s, QUIET, 0, 100);
    for (uint64_t n = 0; n < CHANNELS; n++) {
        char name[32];

        snprintf(name, sizeof(name), "/loud/c%llu", (unsigned long long)n);
        story_add_to(&s, name, LOUD, 0, 1);
        if (n % 500 == 499) {
            story_trim(&s);
            tap_check(fixture_stat(s.log).index_bytes <= BUDGET);
        }
    }
    tap_equal(
        index_last(
            log_index(s.log), bytes_text(names[QUIET]), &(uint64_t){0}, 1),
        1);
    tap_check(!is_gone(s.log, QUIET, &none));
    tap_check(log_check_lacks(s.log, bytes_text("/loud/c0"), &none));
    tap_check(fixture_stat(s.log).event_count > CHANNELS / 10);
    story_done(&s);
}

static void add_channels(struct story *s, unsigned from, unsigned count)
{
    for (unsigned n = from; n < from + count; n++) {
        char name[32];

        snprintf(name, sizeof(name), "/mid/c%u", n);
        story_add_to(s, name, MID, 0, 1);
    }
    story_append(s);
}

TAP_CASE(who_has_too_many_channels_does_not_make_room_on_disk_for_others)
{
    enum { CHANNELS = 1720, BUDGET = 256 * 1024 };
    struct story s = story_new(fixture_dir(), BUDGET);
    struct log_stat stat;

    add_channels(&s, 0, 1500);
    for (unsigned n = 0; n < 1100; n++) {
        story_add(&s, LOUD, 0, 1000);
    }
    story_append(&s);
    add_channels(&s, 1500, CHANNELS - 1500);
    stat = fixture_stat(s.log);
    tap_check(stat.index_bytes > BUDGET && stat.window_bytes > SMALL);
    tap_check(log_trim(s.log, 0, 4096, NULL) > 0);
    stat = fixture_stat(s.log);
    tap_check(stat.index_bytes <= BUDGET && stat.window_bytes <= SMALL);
    tap_check(stat.index_bytes >= BUDGET - BUDGET / 8);
    story_done(&s);
}

static bool has_lost(struct log *log, const char *channel)
{
    return log_loss_report(log, bytes_text(channel), &(struct vector){0}).any;
}

struct flood {
    unsigned channels;
    unsigned count;
    size_t len;
    uint64_t index_bytes_max;
    bool two_namespaces;
};

/* A room gets 20 events during a flood in its namespace, with a restart. */
static void keeps_the_room(struct flood f)
{
    const char *dir = fixture_dir();
    struct story s = story_new(dir, f.index_bytes_max);
    struct met m;

    for (unsigned n = 0; n < f.count; n++) {
        char name[32];

        if (n % (f.count / 20) == 0) {
            story_add(&s, QUIET, 0, 10);
        }
        snprintf(name, sizeof(name), "/quiet/c%u", n % f.channels);
        story_add_to(&s, name, LOUD, n % ORIGINS, f.len);
        if (f.two_namespaces) {
            story_add(&s, MID, n % ORIGINS, f.len);
        }
        if ((n + 1) % (f.count / 40) == 0) {
            story_trim(&s);
            tap_check(fixture_stat(s.log).window_bytes <= SMALL);
        }
        if (n + 1 == f.count / 4 * 3) {
            fixture_close(s.log);
            s.log = open_small(dir, f.index_bytes_max);
        }
    }
    m = story_read(&s);
    tap_equal(m.events[QUIET], 20);
    tap_check(m.gone < 400);
    tap_check(!has_lost(s.log, names[QUIET]));
    tap_check(has_lost(s.log, "/quiet/c0"));
    tap_check(f.index_bytes_max == 0 ||
              fixture_stat(s.log).index_bytes <= f.index_bytes_max);
    story_done(&s);
}

TAP_CASE(a_flood_of_large_or_small_events_costs_a_quiet_channel_nothing)
{
    keeps_the_room((struct flood){.channels = 1, .count = 40, .len = 100000});
    keeps_the_room((struct flood){.channels = 1, .count = 40000, .len = 1});
}

TAP_CASE(a_flood_on_several_channels_costs_a_smaller_one_nothing)
{
    keeps_the_room((struct flood){.channels = 16, .count = 8000, .len = 400});
    keeps_the_room((struct flood){.channels = 3, .count = 120, .len = 30000});
}

TAP_CASE(a_flood_that_fills_the_index_costs_a_quiet_channel_nothing)
{
    keeps_the_room((struct flood){
        .channels = 1, .count = 12000, .len = 1, .index_bytes_max = 16384});
}

TAP_CASE(the_stand_ins_of_floods_in_two_namespaces_become_one)
{
    keeps_the_room((struct flood){
        .channels = 1, .count = 8000, .len = 400, .two_namespaces = true});
}

/* The heaviest namespace's largest channel awaits copies. Once its other
 * channels have given way, the second namespace is the heaviest. */
TAP_CASE(a_cap_that_frees_nothing_leaves_other_namespaces_theirs)
{
    struct story s = story_new(fixture_dir(), 0);
    struct log_visible visible;

    story_add(&s, QUIET, 0, 10);
    for (unsigned n = 0; n < 480; n++) {
        char name[32];

        snprintf(name, sizeof(name), "/mid/c%u", n % 100);
        story_add_to(&s, name, MID, 0, 340);
        story_add_to(&s, "/quiet/c", LOUD, 0, 1000);
    }
    story_append(&s);
    log_visible_now(s.log, &visible);
    visible.all = false;
    log_visible_set(s.log, &visible);
    for (unsigned n = 0; n < 330; n++) {
        story_add(&s, MID, 1, 1000);
    }
    story_append(&s);
    tap_check(log_trim(s.log, 0, s.count, NULL) > 0);
    tap_equal(story_read(&s).events[QUIET], 1);
    tap_check(has_lost(s.log, "/quiet/c"));
    story_done(&s);
}

TAP_CASE(the_largest_channel_gives_way_before_an_older_large_one)
{
    struct story s = story_new(fixture_dir(), 0);

    for (unsigned n = 0; n < 5000; n++) {
        story_add_to(&s, n < 400 ? names[QUIET] : "/quiet/c", QUIET, 0, 400);
        if (n % 100 == 99) {
            story_trim(&s);
        }
    }
    tap_equal(story_read(&s).events[QUIET], 400);
    tap_check(has_lost(s.log, "/quiet/c"));
    story_done(&s);
}

TAP_CASE(similar_channels_lose_their_oldest_events_without_stand_ins)
{
    /* All are large, or none is. */
    for (unsigned channels = 15; channels <= 2000; channels *= 5) {
        struct story s = story_new(fixture_dir(), 0);

        for (unsigned n = 0; n < 5000; n++) {
            char name[32];

            snprintf(name, sizeof(name), "/loud/c%u", n % channels);
            story_add_to(&s, name, LOUD, 0, 400);
            if (n % 100 == 99) {
                story_trim(&s);
            }
        }
        tap_check(fixture_stat(s.log).first_place > 1);
        tap_equal(fixture_stat(s.log).evicted_count, 0);
        story_done(&s);
    }
}

/* The traffic of one namespace: the percentages of its large rooms, which end
 * with 0. The rest goes to a thousand quiet rooms. */
struct traffic {
    const char *prefix;
    const unsigned *percents;
    size_t len;
    uint64_t bytes;
};

static void story_send(struct story *s, struct traffic t)
{
    uint64_t random = s->count;
    size_t untrimmed = 0;

    for (uint64_t sent = 0; sent < t.bytes; sent += t.len + RECORD_BYTES) {
        uint64_t draw = splitmix_below(&random, 100);
        unsigned room = 0;
        char name[32];

        for (; t.percents[room] > 0 && draw >= t.percents[room]; room++) {
            draw -= t.percents[room];
        }
        snprintf(name,
                 sizeof(name),
                 "/chat/%s%03u",
                 t.percents[room] > 0 ? t.prefix : "q",
                 t.percents[room] > 0
                     ? room
                     : (unsigned)splitmix_below(&random, QUIET_ROOMS));
        story_add_to(s, name, LOUD, 0, t.len);
        untrimmed += t.len + RECORD_BYTES;
        if (untrimmed > SMALL / 32) {
            story_trim(s);
            untrimmed = 0;
        }
    }
    story_trim(s);
}

/* The bytes that the rooms with this prefix hold. */
static uint64_t story_held(const struct story *s, const char *prefix)
{
    uint64_t bytes = 0;

    for (unsigned room = 0; room < QUIET_ROOMS; room++) {
        char name[32];

        snprintf(name, sizeof(name), "/chat/%s%03u", prefix, room);
        bytes += index_usage_channel(log_index(s->log), bytes_text(name), 0)
                     .disk_bytes;
    }
    return bytes;
}

#define PERCENTS(...) ((const unsigned[]){__VA_ARGS__, 0})

/* Without evictions, the log keeps exactly its newest events. */
static void is_no_flood(const unsigned *percents)
{
    struct story s = story_new(fixture_dir(), 0);

    story_send(&s, (struct traffic){"b", percents, 200, 2 * SMALL});
    tap_check(fixture_stat(s.log).first_place > 1);
    tap_equal(fixture_stat(s.log).evicted_count, 0);
    story_done(&s);
}

TAP_CASE(a_lobby_with_half_of_the_traffic_is_no_flood)
{
    is_no_flood(PERCENTS(50));
    is_no_flood(PERCENTS(50, 10, 6, 3, 2));
    is_no_flood(PERCENTS(50, 20, 10, 10, 10));
    is_no_flood(PERCENTS(50, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3));
}

/* So many rooms with that percentage each. The next call overwrites it. */
static const unsigned *each(unsigned rooms, unsigned percent)
{
    static unsigned percents[101];

    for (unsigned room = 0; room <= rooms; room++) {
        percents[room] = room < rooms ? percent : 0;
    }
    return percents;
}

TAP_CASE(twenty_rooms_with_most_of_the_traffic_are_no_flood)
{
    is_no_flood(each(20, 4));
    is_no_flood(each(24, 4));
    is_no_flood(each(32, 3));
    is_no_flood(
        PERCENTS(22, 11, 7, 6, 4, 4, 3, 3, 2, 2, 2, 2, 2, 2, 2, 2, 1, 1, 1, 1));
}

TAP_CASE(a_lobby_is_spared_again_once_its_flood_has_left_the_log)
{
    struct story s = story_new(fixture_dir(), 0);
    const struct traffic ordinary = {"b", PERCENTS(50), 200, 2 * SMALL};
    uint64_t evicted;

    story_send(&s, ordinary);
    story_send(&s, (struct traffic){"b", PERCENTS(100), 200, SMALL});
    story_send(&s, ordinary);
    evicted = fixture_stat(s.log).evicted_count;
    tap_check(evicted > 0);
    story_send(&s, ordinary);
    tap_equal(fixture_stat(s.log).evicted_count, evicted);
    story_done(&s);
}

/* The percentage of a history that a flood leaves. */
static uint64_t left_after(struct traffic history, struct traffic flood)
{
    struct story s = story_new(fixture_dir(), 0);
    uint64_t before;
    uint64_t after;

    story_send(&s, history);
    before = story_held(&s, "q") + story_held(&s, history.prefix);
    story_send(&s, flood);
    after = story_held(&s, "q") + story_held(&s, history.prefix);
    story_done(&s);
    return 100 * after / before;
}

static const struct traffic floods[] = {
    {"f", PERCENTS(100), 400, 2 * SMALL},
    {"f", PERCENTS(100), 20, SMALL},
    {"f", PERCENTS(60, 30, 10), 20000, 2 * SMALL},
    {"f", PERCENTS(17, 17, 17, 17, 16, 16), 400, 2 * SMALL},
    {"f",
     PERCENTS(6, 6, 6, 6, 6, 6, 6, 6, 6, 6, 5, 5, 5, 5, 5, 5, 5, 5),
     200,
     2 * SMALL},
};

TAP_CASE(a_flood_costs_quiet_rooms_at_most_half_of_a_log_that_they_had_filled)
{
    const struct traffic full = {"b", PERCENTS(0), 400, SMALL};
    const struct traffic one_room = {"b", PERCENTS(100), 400, SMALL};

    for (size_t n = 0; n < sizeof(floods) / sizeof(floods[0]); n++) {
        uint64_t left = left_after(full, floods[n]);

        tap_check(left >= 50 && left < 60);
    }
    tap_check(left_after(one_room, floods[3]) >= 50);
}

TAP_CASE(a_flood_costs_a_smaller_history_nothing)
{
    const struct traffic rooms = {"b", PERCENTS(0), 400, SMALL * 2 / 5};
    const struct traffic one_room = {"b", PERCENTS(100), 400, SMALL * 2 / 5};
    const struct traffic few = {"b", each(5, 20), 400, SMALL * 2 / 5};
    const struct traffic little = {"b", PERCENTS(0), 400, SMALL / 20};

    for (size_t n = 0; n < sizeof(floods) / sizeof(floods[0]); n++) {
        tap_equal(left_after(rooms, floods[n]), 100);
        tap_equal(left_after(one_room, floods[n]), 100);
    }
    tap_equal(left_after(few, floods[3]), 100);
    tap_equal(left_after(little, floods[4]), 100);
}

/* Otherwise the first of them would stay for ever. */
TAP_CASE(channels_that_follow_each_other_lose_the_oldest_first)
{
    for (unsigned events = 60; events <= 240; events *= 2) {
        struct story s = story_new(fixture_dir(), 0);

        for (unsigned n = 0; n < 5000; n++) {
            char name[32];

            snprintf(name, sizeof(name), "/chat/j%03u", n / events);
            story_add_to(&s, name, LOUD, 0, 400);
            if (n % 100 == 99) {
                story_trim(&s);
            }
        }
        tap_check(has_lost(s.log, "/chat/j000"));
        tap_check(has_lost(s.log, "/chat/j005"));
        story_done(&s);
    }
}

TAP_MAIN()
