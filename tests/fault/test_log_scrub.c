/* SPDX-License-Identifier: Apache-2.0 */
/* Erased and expired events leave the real log's files, whatever else happens
 * to it meanwhile, and all other events stay. SCRUBS=N runs more seeds. */
#include "base/splitmix.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_copy.h"
#include "tests/lib/log_scrubbing.h"

#define SEEDS 6
#define ROUNDS 5

static struct {
    uint64_t random;
    uint64_t sequence;
    unsigned round;
} world;

static uint64_t below(uint64_t bound)
{
    return splitmix_below(&world.random, bound);
}

/* Short, so that even a fragment of an event gives it away. */
static const char *marker_of(unsigned round)
{
    static char text[8];

    snprintf(text, sizeof(text), "#Z%c$", 'A' + round);
    return text;
}

/* Events of fixture_channel(0) consist of the round's marker, and so do their
 * keys. */
static struct event *next_event(size_t len)
{
    struct event *event = fixture_event(++world.sequence, len);
    struct event *marked;
    char key[32];

    if (world.sequence % FIXTURE_CHANNELS != 0) {
        return event;
    }
    snprintf(key,
             sizeof(key),
             "%s%u",
             marker_of(world.round),
             (unsigned)world.sequence);
    marked = event_new_keyed(event->channel, event->content, bytes_text(key));
    for (size_t n = 0; n < marked->content.len; n++) {
        ((char *)(uintptr_t)marked->content.data)[n] = key[n % 4];
    }
    marked->origin = event->origin;
    marked->sequence = event->sequence;
    marked->predecessor = event->predecessor;
    event_unref(event);
    return marked;
}

static void append_some(struct log *log)
{
    static const size_t lens_max[] = {30, 300, 300, 2100, 20000};
    struct event *events[FIXTURE_BATCH_MAX];
    size_t len_max = lens_max[below(5)];
    size_t count = 1 + below(len_max > 2100 ? 6 : FIXTURE_BATCH_MAX);

    for (size_t n = 0; n < count; n++) {
        events[n] = next_event(20 + below(len_max));
    }
    tap_equal(log_append(log, events, count, NULL), 0);
    for (size_t n = 0; n < count; n++) {
        event_unref(events[n]);
    }
    if (below(4) == 0) {
        tap_check(log_trim(log, 0, 4096, NULL) >= 0);
    }
}

static const char *data_file(const char *dir)
{
    static char path[320];

    snprintf(path, sizeof(path), "%s/data.mdb", dir);
    return path;
}

static struct log *open_sized(const char *dir, uint64_t bytes)
{
    struct log_options options = fixture_options(dir);

    options.bytes_max = bytes;
    return fixture_open_with(&options);
}

struct survey {
    uint64_t erased_until;
    uint64_t next_place;
};

static bool expect_right(uint64_t place, const struct record *r, void *context)
{
    struct survey *s = context;

    s->next_place = place + 1;
    if (!r->gone && r->sequence % FIXTURE_CHANNELS == 0) {
        tap_equal(r->blank,
                  r->sequence <= s->erased_until ? EVENT_BLANK_ERASED
                                                 : EVENT_NOT_BLANK);
    } else if (!r->gone) {
        tap_check(fixture_whole(r));
    }
    return true;
}

static void expect_only_erased_blank(struct log *log, uint64_t erased_until)
{
    struct survey s = {erased_until, 1};

    for (uint64_t from = 0; from < s.next_place;) {
        from = s.next_place;
        tap_equal(
            log_read(log, from, LOG_PAGE_BYTES_MAX, expect_right, &s, NULL), 0);
    }
    tap_equal(s.next_place, world.sequence + 1);
}

static void run(uint64_t seed)
{
    const uint64_t bytes = seed % 2 == 0 ? FIXTURE_BYTES : 2 * LOG_BYTES_MIN;
    const char *dir = fixture_dir();
    struct log *log = open_sized(dir, bytes);
    struct log_wipe wipe = {0};

    printf("# seed %llu\n", (unsigned long long)seed);
    memset(&world, 0, sizeof(world));
    world.random = seed;
    while (world.round < ROUNDS) {
        uint64_t until;

        for (uint64_t n = 20 + below(60); n > 0; n--) {
            append_some(log);
        }
        tap_check(scrubbing_finds(dir, marker_of(world.round)));
        if (below(4) == 0) {
            log_close(log);
            log = open_sized(dir, bytes);
            wipe = (struct log_wipe){0};
        }
        until = world.sequence;
        world.round++;
        (void)scrubbing_pass(log, &wipe, until, append_some);
        tap_check(!scrubbing_finds(dir, marker_of(world.round - 1)));
        append_some(log);
        tap_check(!scrubbing_finds(dir, marker_of(world.round - 1)));
        expect_only_erased_blank(log, until);
    }
    fixture_close(log);
    tap_equal(truncate(data_file(dir), 0), 0);
}

TAP_CASE(no_fragment_of_an_erased_event_stays_in_the_files_of_a_busy_log)
{
    const char *wanted = getenv("SCRUBS");
    uint64_t seeds = wanted != NULL ? strtoull(wanted, NULL, 10) : SEEDS;

    for (uint64_t seed = 1; seed <= seeds; seed++) {
        run(seed);
    }
}

static void set_window(struct log *log, uint64_t events_max)
{
    const struct log_window window = {.name_space = bytes_text("other"),
                                      .channel = {.events_max = events_max,
                                                  .bytes_max = INDEX_UNLIMITED,
                                                  .share = 1},
                                      .age_max_ms = INDEX_UNLIMITED};

    tap_equal(log_window_change(log, &window, 1, 0, NULL), 0);
}

TAP_CASE(an_expired_event_leaves_the_files_unless_a_peer_lacks_it)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct log_wipe wipe = {0};

    /* 1001, 1004 and 1007 are of "other", at places 1, 4 and 7. */
    fixture_append(log, 1001, 9, 100);
    set_window(log, 1);
    log_window_owe(log, &(struct log_owed){.any_from = 4});
    tap_equal(scrubbing_pass(log, &wipe, 0, NULL), 1);
    tap_check(!scrubbing_finds(dir, "1001:") && scrubbing_finds(dir, "1004:"));
    log_window_owe(log, &(struct log_owed){0});
    tap_equal(scrubbing_pass(log, &wipe, 0, NULL), 1);
    tap_check(!scrubbing_finds(dir, "1004:") && scrubbing_finds(dir, "1007:"));
    fixture_close(log);
}

TAP_CASE(a_pass_that_ends_at_a_young_event_leaves_the_rest_to_the_next)
{
    const uint64_t young = UINT64_C(9000) << 16;
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct log_wipe wipe = {0};
    uint64_t none = 0;
    struct log_scrub pass = {.is_erased = scrubbing_is_erased,
                             .context = &none,
                             .expired_before_ms = 5000,
                             .ends_at_young = true,
                             .until = UINT64_MAX};

    /* Every third event is of "other": 3 old ones, then 30 young ones. */
    log_window_now(log, (struct moment){.wall_ms = 9000, .mono_ms = 1});
    fixture_append(log, 1001, 9, 100);
    for (uint64_t n = 0; n < 90; n += 30) {
        fixture_append(log, young + n, 30, 100);
    }
    set_window(log, 1);
    while (pass.from != UINT64_MAX) {
        tap_equal(log_scrub_step(log, &pass, NULL), 0);
    }
    tap_equal(pass.count, 3);
    tap_check(pass.until <= BLOCK_SET_PLACES);
    tap_equal(scrubbing_pass(log, &wipe, 0, NULL), 29);
    fixture_close(log);
}

TAP_CASE(the_key_of_an_erased_event_still_finds_it_after_a_restart)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct log_wipe wipe = {0};
    uint64_t origin;
    uint64_t sequence;

    memset(&world, 0, sizeof(world));
    for (int n = 0; n < 3; n++) {
        fixture_put(log, next_event(40));
    }
    tap_equal(scrubbing_pass(log, &wipe, 3, NULL), 1);
    fixture_close(log);
    log = fixture_open(dir);
    tap_equal(log_find_key(log,
                           fixture_channel(0),
                           bytes_text("#ZA$3"),
                           &origin,
                           &sequence,
                           NULL),
              0);
    tap_equal(sequence, 3);
    fixture_close(log);
}

static enum event_blank erase_first(void *context,
                                    uint64_t place,
                                    const struct record *record)
{
    (void)context;
    (void)record;
    return place == 1 ? EVENT_BLANK_ERASED : EVENT_NOT_BLANK;
}

TAP_CASE(a_copy_has_no_trace_of_what_its_filter_takes)
{
    struct log *log = fixture_open_with(
        &(struct log_options){.dir = fixture_of_ten(), .read_only = true});
    const char *copy = fixture_dir();

    tap_equal(mkdir(copy, 0700), 0);
    tap_equal(log_copy(log,
                       &(struct log_copy){.filter = erase_first,
                                          .path = data_file(copy)},
                       NULL),
              0);
    log_close(log);
    tap_check(!scrubbing_finds(copy, "1001:"));
    log = fixture_open(copy);
    tap_equal(fixture_read_all(log).count, 10);
    tap_equal(fixture_read_all(log).wrong, 1);
    fixture_close(log);
}

TAP_MAIN()
