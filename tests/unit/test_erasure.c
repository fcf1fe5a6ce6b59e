/* SPDX-License-Identifier: Apache-2.0 */
/* Erasures and floors as they go through a registry. */
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "src/node/erasure/erasure_copies.h"
#include "src/node/erasure/erasure_text.h"
#include "src/node/erasure/floor.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define NEAR 8 /* a node that responded */
#define FAR 16 /* and one that did not */
#define AT(ms) ((uint64_t)(ms) << 16)
#define RULES 40

static const char *const patterns[] = {
    "/a/b", "/a/bc", "/a/b/c", "/a", "/ab/b", "/a/*", "/a/b/*"};
#define CHANNELS 5 /* the first of those */
#define PATTERNS 7

struct rule {
    struct erasure erasure;
    struct buffer names, nodes, bounds;
    struct vector_entry name; /* sequence 0: none */
    uint64_t bound;
};

static void rule_make(struct rule *r, uint64_t id, uint64_t *random)
{
    uint64_t n = splitmix_next(random);

    *r = (struct rule){.names.cap = 64, .nodes.cap = 64, .bounds.cap = 64};
    r->bound = AT(1 + n % 9);
    buffer_u64(&r->nodes, NEAR);
    vector_put_entry(&r->bounds, (struct vector_entry){NEAR, r->bound});
    if ((n >> 8) % 4 != 0) {
        r->name.origin = (n >> 16) % 3 * NEAR; /* a key, NEAR or FAR */
        r->name.sequence = AT(1 + (n >> 24) % 9);
        vector_put_entry(&r->names, r->name);
    }
    r->erasure = (struct erasure){id,
                                  1 + (n >> 32) % 9,
                                  bytes_text(patterns[(n >> 40) % PATTERNS]),
                                  buffer_view(&r->names),
                                  buffer_view(&r->nodes),
                                  buffer_view(&r->bounds),
                                  false,
                                  {0}};
}

static void rule_done(struct rule *r)
{
    buffer_done(&r->names);
    buffer_done(&r->nodes);
    buffer_done(&r->bounds);
}

/* What doc/reference/erasure.md says. */
static bool rule_covers(const struct rule *r, const struct erasure_event *e)
{
    struct bytes p = r->erasure.pattern;
    bool matches = p.data[p.len - 1] == '*'
                       ? e->channel.len >= p.len &&
                             memcmp(p.data, e->channel.data, p.len - 1) == 0
                       : bytes_equal(p, e->channel);
    bool named =
        r->name.origin == ERASURE_NAME_KEY
            ? r->name.sequence == 0 || r->name.sequence == e->key_digest
            : r->name.origin == e->origin && r->name.sequence == e->sequence;

    return matches && named &&
           e->sequence <=
               (e->origin == NEAR ? r->bound : AT(r->erasure.time_ms));
}

/* Returns how many events are covered. */
static size_t compare(const struct erasure_table *t,
                      const struct rule *rules,
                      size_t count)
{
    size_t covered = 0;

    for (uint64_t n = 0; n < (uint64_t)CHANNELS * 2 * 10 * 3; n++) {
        const struct erasure_event e = {bytes_text(patterns[n % CHANNELS]),
                                        n / CHANNELS % 2 ? NEAR : FAR,
                                        AT(1 + n / CHANNELS / 2 % 10),
                                        AT(n / CHANNELS / 2 / 10),
                                        0};
        bool wanted = false;

        for (size_t i = 0; i < count; i++) {
            wanted |= rule_covers(&rules[i], &e);
        }
        tap_equal(erasure_table_covers(t, &e), wanted);
        tap_check(!wanted || (erasure_table_may_cover(t, e.sequence) &&
                              erasure_table_concerns(t, e.channel)));
        covered += wanted;
    }
    return covered;
}

TAP_CASE(the_table_covers_what_its_erasures_do_as_they_come_and_go)
{
    for (uint64_t random = 1, round = 0; round < 20; round++) {
        struct registry *r = registry_new(NEAR, (struct guard){0});
        struct erasure_table *t = erasure_table_new(round);
        struct rule rules[RULES];

        for (size_t n = 0; n < RULES; n++) {
            rule_make(&rules[n], 1 + n, &random);
            erasure_put(r, 100, &rules[n].erasure);
            erasure_table_follow(t, r);
            (void)compare(t, rules, n + 1);
        }
        tap_check(compare(t, rules, RULES) > 0);
        for (size_t n = RULES; n-- > 0;) {
            registry_put(
                r, 200, REGISTRY_KEY(ERASURE_PREFIX, 1 + n), bytes_text(""));
            erasure_table_follow(t, r);
            (void)compare(t, rules, n);
            rule_done(&rules[n]);
        }
        tap_equal(t->bytes, 0);
        erasure_table_free(t);
        registry_free(r);
    }
}

TAP_CASE(an_erasure_is_the_same_after_it_was_printed_and_read)
{
    for (uint64_t random = 1, id = 1; id < 100; id++) {
        CLEANUP(buffer_done) struct buffer text = {.cap = 4096};
        CLEANUP(buffer_done) struct buffer room = {0};
        CLEANUP(rule_done) struct rule r;
        struct erasure e;

        rule_make(&r, id, &random);
        buffer_u8(&text, '{');
        erasure_text_print(&r.erasure, true, &text);
        buffer_u8(&text, '}');
        tap_check(erasure_text_read(buffer_view(&text), &room, &e) == NULL);
        tap_equal(e.id, id);
        tap_equal(e.time_ms, r.erasure.time_ms);
        tap_check(bytes_equal(e.pattern, r.erasure.pattern));
        tap_check(bytes_equal(e.names, r.erasure.names));
        tap_check(bytes_equal(e.nodes, r.erasure.nodes));
        tap_check(bytes_equal(e.bounds, r.erasure.bounds));
    }
}

#define PARTITION 24
#define HOUR_MS 3600000
#define MADE_MS (10 * HOUR_MS)

/* Of /a/b, by a cell that has read up to `bound`; `name` may be 0. */
static struct erasure_table *foreign_table(uint64_t bound, uint64_t name)
{
    CLEANUP(buffer_done) struct buffer bounds = {.cap = 64};
    CLEANUP(buffer_done) struct buffer names = {.cap = 64};
    CLEANUP(buffer_done) struct buffer value = {.cap = 256};
    CLEANUP(buffer_done) struct buffer foreign = {.cap = 256};
    const char *key = ERASURE_PREFIX "0000000000000001";
    struct registry *r = registry_new(NEAR, (struct guard){0});
    struct erasure_table *t = erasure_table_new(1);

    vector_put_entry(&bounds, (struct vector_entry){PARTITION, bound});
    if (name != 0) {
        const struct vector_entry record = {PARTITION, name};

        vector_put_entry(&names, record);
        for (uint64_t i = 0; i < 2; i++) {
            vector_put_entry(
                &names,
                (struct vector_entry){
                    ERASURE_NAME_KEY,
                    erasure_record_digest(record, i * (MADE_MS - 1))});
        }
    }
    erasure_put(r,
                1,
                &(struct erasure){.id = 1,
                                  .time_ms = MADE_MS,
                                  .pattern = bytes_text("/a/b"),
                                  .names = buffer_view(&names),
                                  .bounds = buffer_view(&bounds)});
    (void)registry_get(r, key, &value);
    tap_check(
        erasure_make_foreign(bytes_text(key), buffer_view(&value), &foreign));
    tap_check(
        !erasure_make_foreign(bytes_text(key), buffer_view(&foreign), &value));
    registry_put(r, 2, key, buffer_view(&foreign));
    erasure_table_follow(t, r);
    registry_free(r);
    return t;
}

static bool covers_record(const struct erasure_table *t,
                          uint64_t epoch,
                          uint64_t number,
                          uint64_t time_ms)
{
    return erasure_table_covers(
        t,
        &(struct erasure_event){bytes_text("/a/b"),
                                PARTITION,
                                event_engine_sequence(epoch, number),
                                0,
                                time_ms});
}

TAP_CASE(a_foreign_erasure_covers_its_records_in_any_epoch_and_no_later_ones)
{
    struct erasure_table *t = foreign_table(event_engine_sequence(1, 50), 0);

    for (uint64_t epoch = 0; epoch < 3; epoch++) {
        tap_check(covers_record(t, epoch, 900, MADE_MS));
        tap_check(covers_record(t, epoch, 50, MADE_MS + 1000));
        tap_check(!covers_record(t, epoch, 51, MADE_MS + 1));
        tap_equal(covers_record(t, epoch, 50, MADE_MS + 3000), epoch < 2);
        tap_equal(covers_record(t, epoch, 50, MADE_MS + HOUR_MS), epoch < 2);
        tap_check(!covers_record(t, epoch, 1, MADE_MS + HOUR_MS + 1));
    }
    erasure_table_free(t);
}

TAP_CASE(a_foreign_erasure_finds_a_named_record_in_any_epoch)
{
    struct erasure_table *t = foreign_table(event_engine_sequence(1, 50),
                                            event_engine_sequence(1, 7));

    for (uint64_t epoch = 0; epoch < 3; epoch++) {
        tap_check(covers_record(t, epoch, 7, MADE_MS - 1));
        tap_check(!covers_record(t, epoch, 8, MADE_MS - 1));
        tap_check(!covers_record(t, epoch, 7, MADE_MS - 2));
    }
    erasure_table_free(t);
}

static size_t no_copies(void *context,
                        uint64_t key_digest,
                        struct vector_entry name,
                        size_t count_max,
                        struct vector_entry *ret)
{
    (void)context, (void)key_digest, (void)name, (void)count_max;
    *ret = (struct vector_entry){0};
    return 0;
}

/* Whether an event that a log without its copies stores is erased then. */
static bool stores_erased(struct erasure_copies *c,
                          uint64_t origin,
                          uint64_t ms,
                          uint64_t key_digest)
{
    const struct event event = {.channel = bytes_text("/a/b"),
                                .origin = origin,
                                .sequence = AT(ms),
                                .key_digest = key_digest};

    (void)erasure_copies_erase(c, &event, ms);
    return erasure_table_covers_event(c->table, &event);
}

TAP_CASE(a_silent_nodes_retry_is_erased_without_the_first_event_for_an_hour)
{
    CLEANUP(buffer_done) struct buffer names = {.cap = 64};
    CLEANUP(buffer_done) struct buffer nodes = {.cap = 64};
    struct erasure_copies c = {.table = erasure_table_new(1),
                               .registry =
                                   registry_new(NEAR, (struct guard){0}),
                               .log.copies = no_copies};

    vector_put_entry(&names, (struct vector_entry){NEAR, AT(1)});
    vector_put_entry(&names, (struct vector_entry){ERASURE_NAME_KEY, 7});
    buffer_u64(&nodes, NEAR);
    erasure_put(c.registry,
                1,
                &(struct erasure){.id = 1,
                                  .time_ms = MADE_MS,
                                  .pattern = bytes_text("/a/b"),
                                  .names = buffer_view(&names),
                                  .nodes = buffer_view(&nodes),
                                  .bounds = bytes_of(names.data, 16)});
    erasure_table_follow(c.table, c.registry);
    tap_check(stores_erased(&c, FAR, MADE_MS + HOUR_MS, 7));
    tap_check(!stores_erased(&c, FAR, MADE_MS + HOUR_MS + 1, 7));
    tap_check(!stores_erased(&c, FAR, MADE_MS + 1, 9));
    tap_check(!stores_erased(&c, NEAR, MADE_MS + 1, 7));
    tap_equal(c.table->entries.count, 2);
    erasure_table_free(c.table);
    registry_free(c.registry);
}

static size_t floors_after(struct registry *r,
                           uint64_t wall_ms,
                           uint64_t events_before,
                           uint64_t events_after)
{
    struct log_window before = {.name_space = bytes_text("a"),
                                .channel.events_max = events_before};
    struct log_window after = {.channel.events_max = events_after};
    struct floor_list list = {0};
    size_t count;

    floor_put(r, wall_ms, wall_ms, &before, (struct log_floor_ends){0}, &after);
    floor_list_read(&list, r);
    count = list.count;
    floor_list_done(&list);
    return count;
}

TAP_CASE(only_a_window_that_grows_leaves_a_floor_and_floors_do_not_pile_up)
{
    struct registry *r = registry_new(NEAR, (struct guard){0});

    tap_equal(floors_after(r, 10, 5, 2), 0);
    tap_equal(floors_after(r, 20, 2, 5), 1);
    tap_equal(floors_after(r, 30, 5, 9), 2);
    tap_equal(floors_after(r, 40, 2, 9), 1);
    registry_free(r);
}

static void tell(struct registry *from, struct registry *to)
{
    CLEANUP(buffer_done) struct buffer news = {.cap = REGISTRY_NEWS_BYTES_MAX};

    (void)registry_news(from, &(uint64_t){0}, true, &news);
    tap_equal(registry_merge(to, buffer_view(&news)), 0);
}

/* The cluster thread can merge news whenever a registry is unlocked. */
struct race {
    struct registry *peer, *node;
    int unlocks; /* until the node hears the peer */
};

static void hear_peer(void *context, bool changed)
{
    struct race *race = context;

    (void)changed;
    if (race->unlocks-- == 0) {
        tell(race->peer, race->node);
    }
}

static void lengthen(struct registry *r, uint64_t wall_ms, uint64_t version)
{
    struct log_window before = {.name_space = bytes_text("a"),
                                .channel.events_max = 2};
    struct log_window after = {.channel.events_max = 9};

    floor_put(r, wall_ms, version, &before, (struct log_floor_ends){0}, &after);
    floor_close(r, wall_ms, version, before.name_space);
}

/* A peer replaces the versions 1 to `last`. A node then replaces version 1, and
 * hears the peer at each possible step of that. */
static void race_with_peer(uint64_t last)
{
    bool heard = true;

    for (int step = 0; heard; step++) {
        struct race race = {.unlocks = step};

        race.peer = registry_new(FAR, (struct guard){0});
        race.node = registry_new(
            NEAR, (struct guard){.context = &race, .unlock = hear_peer});
        for (uint64_t version = 1; version <= last; version++) {
            lengthen(race.peer, 10 + version, version);
        }
        lengthen(race.node, 20, 1);
        heard = race.unlocks < 0;
        tell(race.node, race.peer);
        tap_equal(registry_count(race.peer, FLOOR_PREFIX), 1);
        registry_free(race.peer);
        registry_free(race.node);
    }
}

TAP_CASE(two_nodes_that_make_the_same_change_together_leave_a_floor)
{
    race_with_peer(1);
}

/* A third node can read the peer's new version, and still have the old window.
 */
TAP_CASE(a_floor_that_was_outdone_meanwhile_removes_no_other)
{
    race_with_peer(2);
}

/* Lengthen a window at a node that has so many records of one partition, and
 * at which those up to `aged` are too old. */
static void lengthen_at(struct registry *r,
                        uint64_t wall_ms,
                        uint64_t number,
                        uint64_t aged)
{
    CLEANUP(buffer_done) struct buffer end = {.cap = 64};
    CLEANUP(buffer_done) struct buffer old = {.cap = 64};
    struct log_window before = {.name_space = bytes_text("a"),
                                .channel.events_max = 2};
    struct log_window after = {.channel.events_max = 9};

    buffer_u64(&end, wall_ms);
    buffer_u64(&end, FAR);
    buffer_u64(&end, event_engine_sequence(0, number));
    buffer_u64(&old, wall_ms);
    buffer_u64(&old, FAR);
    buffer_u64(&old, event_engine_sequence(0, aged));
    floor_put(r,
              wall_ms,
              wall_ms,
              &before,
              (struct log_floor_ends){buffer_view(&end), buffer_view(&old)},
              &after);
}

TAP_CASE(a_floor_outdoes_no_floor_that_has_more_of_a_partition)
{
    struct registry *r = registry_new(NEAR, (struct guard){0});

    lengthen_at(r, 10, 7, 3);
    lengthen_at(r, 20, 6, 3);
    tap_equal(registry_count(r, FLOOR_PREFIX), 2);
    lengthen_at(r, 30, 7, 3);
    tap_equal(registry_count(r, FLOOR_PREFIX), 1);
    registry_free(r);
}

/* A node that has just read a source finds none of its records too old. */
TAP_CASE(a_floor_outdoes_no_floor_that_has_more_records_that_were_too_old)
{
    struct registry *r = registry_new(NEAR, (struct guard){0});

    lengthen_at(r, 10, 7, 3);
    lengthen_at(r, 20, 7, 2);
    tap_equal(registry_count(r, FLOOR_PREFIX), 2);
    lengthen_at(r, 30, 7, 3);
    tap_equal(registry_count(r, FLOOR_PREFIX), 1);
    registry_free(r);
}

TAP_CASE(a_backdated_floor_keeps_its_last_records_but_not_their_ages)
{
    CLEANUP(floor_list_done) struct floor_list list = {0};
    struct registry *r = registry_new(NEAR, (struct guard){0});
    struct vector last = {0};
    uint64_t edition;

    registry_put(r, 1, "other", bytes_text("1"));
    edition = registry_edition(r);
    lengthen_at(r, 500, 7, 3);
    floor_backdate(r, edition, 100, true);
    floor_list_read(&list, r);
    tap_equal(list.count, 1);
    tap_equal(list.items[0].until_ms, 101);
    tap_equal(window_read_end(list.items[0].ends.last, &last), 500);
    tap_equal(event_number(vector_get(&last, FAR)), 7);
    tap_equal(list.items[0].ends.aged.len, 0);
    registry_free(r);
}

static void delete_namespace(struct registry *r, const char *name, uint64_t ms)
{
    floor_put(r,
              ms,
              ms,
              &(struct log_window){.name_space = bytes_text(name)},
              (struct log_floor_ends){0},
              NULL);
}

static bool is_named(const void *name, struct bytes name_space)
{
    return bytes_equal_text(name_space, name);
}

TAP_CASE(a_sweep_spares_recent_floors_the_newest_and_those_of_values)
{
    struct registry *r = registry_new(NEAR, (struct guard){0});

    delete_namespace(r, "prices", 10);
    delete_namespace(r, "old", 20);
    delete_namespace(r, "recent", 30);
    floor_sweep(r, 40, 40, is_named, "prices");
    tap_equal(registry_count(r, FLOOR_PREFIX), 3);
    for (unsigned i = 0; i < FLOOR_COUNT_KEPT; i++) {
        char name[16];

        (void)snprintf(name, sizeof(name), "n%u", i);
        delete_namespace(r, name, 100 + i);
    }
    floor_sweep(r, 9000, 25, is_named, "prices");
    tap_equal(registry_count(r, FLOOR_PREFIX "old/"), 0);
    tap_equal(registry_count(r, FLOOR_PREFIX), FLOOR_COUNT_KEPT + 2);
    floor_sweep(r, 9001, 9001, is_named, "prices");
    tap_equal(registry_count(r, FLOOR_PREFIX "prices/"), 1);
    tap_equal(registry_count(r, FLOOR_PREFIX), FLOOR_COUNT_KEPT + 1);
    registry_free(r);
}

TAP_CASE(a_spare_origin_is_covered_by_its_bound_or_else_by_the_time)
{
    const uint64_t spare = event_origin_spare(8);
    const uint64_t node = htole64(8);
    const uint64_t bounds[] = {htole64(spare), htole64(5 << 16)};
    struct buffer room = {.cap = sizeof(bounds)};
    struct erasure e = {.time_ms = 9, .nodes = bytes_of(&node, sizeof(node))};

    tap_check(erasure_existed(&e, spare, 9 << 16)); /* as 0.18.0 stores it */
    tap_check(!erasure_existed(&e, spare, 10 << 16));
    e.bounds = bytes_of(bounds, sizeof(bounds));
    erasure_shorten(&e, false, &room);
    tap_check(erasure_existed(&e, spare, 5 << 16));
    tap_check(!erasure_existed(&e, spare, 6 << 16));
    buffer_done(&room);
}

TAP_MAIN()
