/* SPDX-License-Identifier: Apache-2.0 */
/* Erasures on their way through registries, archives and links. */
#include "src/node/erasure/erasure_retire.h"

#include "base/cleanup.h"
#include "base/splitmix.h"
#include "proto/peer/peer.h"
#include "src/io/log/log_mend.h"
#include "src/node/config/source_rules.h"
#include "src/node/erasure/erasure_archive.h"
#include "storage/archive/archive_file.h"
#include "tests/lib/damage.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define NEAR 8 /* a node that responded */
#define FAR 16 /* and one that did not */
#define AT(ms) ((uint64_t)(ms) << 16)
#define DAY_MS UINT64_C(86400000)
#define ROUND 70 /* so many of put_large() begin one */

struct node {
    struct registry *registry;
    struct registry_archive archive;
    struct erasure_progress progress;
    struct erasure_retire retire;
    struct erasure_table *table;
    struct namespace_table namespaces;
    struct shard_rules rules;
    struct config_snapshot config;
    struct moment now;
    struct registry_feed feed;
    struct registry_exchange exchange;
};

static void node_init(struct node *n)
{
    static unsigned count;
    struct archive *items = NULL;
    char name[16];

    (void)snprintf(name, sizeof(name), "%u", ++count);
    *n = (struct node){.registry = registry_new(count, (struct guard){0}),
                       .table = erasure_table_new(count)};
    n->rules.namespaces = &n->namespaces;
    n->config.apis = &n->rules;
    n->config.api_count = 1;
    tap_equal(
        archive_file_open(
            &(struct archive_file_options){
                tap_temp_dir(), name, .describe = erasure_archive_describe},
            &items,
            NULL),
        0);
    erasure_archive_attach(n->registry, items, &n->archive);
    registry_feed_prepare(n->registry);
    registry_feed_begin(&n->feed, n->registry);
    n->config.retention_ms = 30 * DAY_MS;
    n->retire = (struct erasure_retire){
        n->registry, n->table, &n->progress, .spare_bytes = UINT64_MAX};
}

static void node_done(struct node *n)
{
    erasure_table_free(n->table);
    registry_free(n->registry);
    archive_file_close(n->archive.items);
}

/* Returns how many erasures are left in memory. */
static size_t run(struct node *n)
{
    for (int waits = 0; waits < 3;) {
        uint64_t wait_ms;

        tap_equal(
            erasure_retire_step(&n->retire, &n->config, n->now, &wait_ms, NULL),
            0);
        waits += wait_ms > 1;
        n->now.mono_ms += 1000;
    }
    return n->table->entries.count;
}

static size_t apply(struct node *n)
{
    n->progress.blanked = n->progress.wiped = n->progress.swept =
        registry_edition(n->registry);
    return run(n);
}

static void put_large(struct node *n, uint64_t first, uint64_t count)
{
    static const uint8_t nodes[16000];

    for (uint64_t id = first; id < first + count; id++) {
        erasure_put(n->registry,
                    1,
                    &(struct erasure){id,
                                      n->now.wall_ms,
                                      bytes_text("/large/a"),
                                      .nodes = bytes_of(nodes, sizeof(nodes))});
    }
}

static bool knows(const struct node *n, uint64_t id)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = ARCHIVE_ITEM_BYTES_MAX};

    return erasure_table_get(n->table, id, &room).pattern.len > 0;
}

static const char *const patterns[] = {
    "/a/b", "/a/bc", "/a/b/c", "/ab/b", "/a/*", "/a/b/*"};

static void put_random(struct node *n, struct registry *plain, uint64_t x)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = 64};
    const uint64_t node = htole64(NEAR);
    const uint64_t name[] = {htole64((x >> 8) % 3 * NEAR),
                             htole64(AT(1 + (x >> 16) % 9))};
    const uint64_t bounds[] = {node,
                               htole64(AT(1 + x % 9)),
                               htole64(FAR),
                               htole64(AT(1 + (x >> 48) % 5))};
    struct erasure e = {x,
                        1 + (x >> 24) % 9,
                        bytes_text(patterns[(x >> 32) % 6]),
                        bytes_of(name, (x >> 40) % 8 != 0 ? sizeof(name) : 0),
                        bytes_of(&node, sizeof(node)),
                        .bounds = bytes_of(bounds, sizeof(bounds))};

    erasure_put(plain, 1, &e);
    erasure_shorten(&e, true, &room);
    erasure_put(n->registry, 1, &e);
}

TAP_CASE(archived_erasures_cover_the_same_events_also_for_an_idle_thread)
{
    size_t counts[2] = {0};
    uint64_t random = 1;

    for (int round = 0; round < 8; round++) {
        CLEANUP(node_done) struct node plain;
        CLEANUP(node_done) struct node n;
        struct erasure_table *idle = erasure_table_new(1);
        uint64_t edition;

        node_init(&plain);
        node_init(&n);
        put_large(&n, 0, ROUND);
        erasure_table_follow(idle, n.registry);
        edition = idle->added_edition;
        for (int i = 0; i < 2 + 4 * round; i++) {
            put_random(&n, plain.registry, splitmix_next(&random));
        }
        tap_check(apply(&n) == 0 && apply(&plain) > 0);
        erasure_table_follow(idle, n.registry);
        tap_check(idle->any && idle->bytes == 0 &&
                  idle->added_edition > edition);
        tap_check(erasure_table_newer(idle, edition).archive != NULL &&
                  erasure_table_newer(idle, idle->added_edition).archive ==
                      NULL);
        for (uint64_t i = 0; i < 800; i++) {
            const struct erasure_event e = {bytes_text(patterns[i % 4]),
                                            i / 4 % 2 != 0 ? NEAR : FAR,
                                            AT(1 + i / 8 % 10),
                                            AT(i / 80),
                                            0};
            bool covered = erasure_table_covers(plain.table, &e);

            tap_equal(erasure_table_covers_ever(idle, &e), covered);
            tap_check(!covered || erasure_table_may_cover(idle, e.sequence));
            tap_equal(erasure_table_concerns(idle, e.channel),
                      erasure_table_concerns(plain.table, e.channel));
            tap_check(e.sequence > AT(idle->archive->newest_ms) ||
                      erasure_archive_names_retry(idle->archive, &e) ==
                          erasure_table_covers_retry(plain.table, &e));
            counts[covered]++;
        }
        erasure_table_free(idle);
    }
    tap_check(counts[0] > 500 && counts[1] > 500);
}

TAP_CASE(an_erasure_stays_until_it_is_applied)
{
    CLEANUP(node_done) struct node n;

    node_init(&n);
    put_large(&n, 0, 10);
    tap_equal(apply(&n), 10);
    put_large(&n, 10, ROUND - 10);
    n.progress.blanked = n.progress.swept = registry_edition(n.registry);
    n.progress.wiped = 0;
    tap_equal(run(&n), ROUND);
    tap_equal(n.archive.items->bytes, 0);
    put_large(&n, 5, 1); /* it changes after the round has begun */
    tap_equal(apply(&n), 1);
}

/* As in a new process, the archive's items count as inherited. */
static void reopen(struct node *n)
{
    erasure_archive_attach(n->registry, n->archive.items, &n->archive);
}

static bool is_shared(struct node *n, uint64_t id)
{
    return registry_get(n->registry, REGISTRY_KEY(ERASURE_PREFIX, id), NULL) !=
           0;
}

/* Returns how many of the first IDs had room. */
static uint64_t recall(struct node *n, uint64_t count)
{
    uint64_t id = 0;

    while (id < count && erasure_table_recall(n->table, n->registry, id, 1)) {
        id++;
    }
    return id;
}

TAP_CASE(a_process_applies_an_inherited_erasure_once_more_within_its_memory)
{
    CLEANUP(node_done) struct node n;
    const uint64_t count = 300;

    node_init(&n);
    n.now.wall_ms = 5;
    put_large(&n, 0, count);
    tap_equal(apply(&n), 0);
    tap_equal(recall(&n, count + 1), count + 1);
    tap_equal(run(&n), 0);
    reopen(&n);
    tap_equal(recall(&n, 2), 2);
    tap_equal(run(&n), 2);
    tap_check(erasure_table_find(n.table, 1)->edition > n.progress.wiped);
    tap_check(!is_shared(&n, 1));
    tap_equal(apply(&n), 0);
    tap_check(recall(&n, count) < count);
    tap_equal(apply(&n), 0);
    tap_equal(recall(&n, count), count);
    tap_check(run(&n) > 0 && apply(&n) == 0);
    tap_equal(recall(&n, count), count);
    tap_equal(run(&n), 0);
}

/* Returns the origin of its only partition. */
static uint64_t put_history(struct node *n, uint64_t generation, bool latest)
{
    char name[] = "a";
    const struct source_rules s = {
        .name_space = name,
        .count = 1,
        .options = {.topic = name, .generation = generation, .latest = latest}};

    source_history_put(n->registry, 1, &s);
    return source_history_origin(&s, 0);
}

static const uint64_t dates[] = {1, 5, 9, 60000, DAY_MS};

static void put_of_source(struct node *n, uint64_t origin, uint64_t x)
{
    const struct vector_entry name = {
        origin, event_engine_sequence(x % 2, 1 + (x >> 8) % 6)};
    const uint64_t ms = dates[(x >> 16) % 5];
    const uint64_t date[] = {htole64(origin), htole64(ms)};
    const uint64_t names[] = {htole64(origin),
                              htole64(name.sequence),
                              0,
                              htole64(erasure_record_digest(name, 0)),
                              0,
                              htole64(erasure_record_digest(name, ms))};

    erasure_put(n->registry,
                1,
                &(struct erasure){
                    x,
                    1 + (x >> 24) % 9,
                    bytes_text(patterns[(x >> 32) % 6]),
                    bytes_of(names, (x >> 40) % 4 != 0 ? sizeof(names) : 0),
                    .bounds = bytes_of(names, sizeof(name)),
                    .foreign = (x >> 44) % 2 != 0,
                    .dates = bytes_of(date, (x >> 48) % 2 * sizeof(date))});
}

TAP_CASE(archived_erasures_cover_the_same_records_in_any_epoch_and_history)
{
    size_t counts[2] = {0};

    for (uint64_t random = 1, round = 0; round < 16; round++) {
        CLEANUP(node_done) struct node n;
        struct erasure_table *plain = erasure_table_new(1);
        struct erasure_table *fresh = erasure_table_new(1);
        uint64_t origins[2];

        node_init(&n);
        origins[0] = put_history(&n, 0, false);
        origins[1] = put_history(&n, 1, false);
        for (uint64_t i = 0; i <= round; i++) {
            put_of_source(&n, origins[0], splitmix_next(&random));
        }
        erasure_table_follow(plain, n.registry);
        put_large(&n, 0, ROUND);
        tap_equal(apply(&n), 0);
        erasure_table_follow(fresh, n.registry);
        for (uint64_t i = 0; i < 840; i++) {
            const struct erasure_event e = {
                bytes_text(patterns[i % 4]),
                origins[i / 4 % 2],
                event_engine_sequence(i % 3, 1 + i % 7),
                0,
                dates[i % 5]};
            bool covered = erasure_table_covers(plain, &e);

            tap_equal(erasure_table_covers_ever(fresh, &e), covered);
            tap_equal(erasure_table_covers_again(fresh, &e),
                      erasure_table_covers_again(plain, &e));
            counts[covered]++;
        }
        erasure_table_free(plain);
        erasure_table_free(fresh);
    }
    tap_check(counts[0] > 1000 && counts[1] > 1000);
}

static bool send_next(struct node *from, struct node *to)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = REGISTRY_NEWS_BYTES_MAX};

    while (registry_feed_next(&from->feed, SIZE_MAX, &out)) {
        tap_equal(registry_merge(to->registry, buffer_view(&out)), 0);
    }
    from->exchange.ticks += 10;
    if (!registry_archive_next(&from->exchange, &from->feed, true, &out)) {
        return false;
    }
    tap_equal(
        registry_archive_hear(&to->exchange, to->registry, buffer_view(&out)),
        0);
    return true;
}

static void exchange(struct node *a, struct node *b)
{
    while (send_next(a, b) || send_next(b, a)) {
    }
}

TAP_CASE(a_peer_fetches_what_its_link_missed_as_fast_as_it_applies_that)
{
    CLEANUP(node_done) struct node a;
    CLEANUP(node_done) struct node b;
    int batches = 0;

    node_init(&a);
    node_init(&b);
    exchange(&a, &b);
    put_large(&a, 0, 600);
    tap_equal(apply(&a), 0);
    do {
        exchange(&a, &b);
        tap_check(run(&b) > 0 && b.table->bytes < (size_t)5 << 20);
        tap_equal(apply(&b), 0);
        batches++;
    } while (registry_archive_owes(&a.exchange));
    tap_equal(batches, 3);
    for (uint64_t id = 0; id < 600; id++) {
        tap_check(knows(&b, id));
    }
    put_large(&b, 599, 2);
    exchange(&a, &b);
    tap_equal(run(&a), 1); /* an archived one is not taken back */
    tap_equal(
        registry_archive_hear(&a.exchange, a.registry, bytes_text("\2short")),
        RC_MALFORMED);
}

TAP_CASE(a_large_archive_forgets_by_age_but_not_for_a_jump_of_the_clock)
{
    CLEANUP(node_done) struct node n;

    node_init(&n);
    for (uint64_t day = 0; day < 19; day++) {
        n.now.wall_ms = 2 * day * DAY_MS;
        put_large(&n, 100 * day, ROUND);
        tap_equal(apply(&n), 0);
    }
    tap_check(!knows(&n, 200) && knows(&n, 300));
    tap_check(registry_bytes(n.registry) < 1000);
    tap_check(n.archive.bytes_max > 31 * DAY_MS / 1000 * 20 * 600);
    n.now.wall_ms *= 10;
    for (int minute = 0; minute < 2; minute++) {
        n.now.mono_ms += 60000;
        tap_equal(run(&n), 0);
        tap_equal(knows(&n, 300), minute == 0);
    }
}

static void put_old(struct node *n, uint64_t id, const char *channel)
{
    erasure_put(
        n->registry,
        1,
        &(struct erasure){id, id * DAY_MS, .pattern = bytes_text(channel)});
}

TAP_CASE(with_a_source_expired_erasures_stay_while_there_is_room)
{
    CLEANUP(node_done) struct node n;

    node_init(&n);
    (void)put_history(&n, 0, true);
    n.now.wall_ms = 100 * DAY_MS;
    put_old(&n, 1, "/a/value");
    put_old(&n, 2, "/other/b");
    put_large(&n, 3, 1100);
    tap_equal(apply(&n), 0);
    tap_check(knows(&n, 2));
    n.retire.spare_bytes = 0;
    n.now.mono_ms += 60000;
    tap_equal(run(&n), 0);
    tap_check(knows(&n, 1) && !knows(&n, 2));
}

TAP_CASE(a_peer_fetches_erasures_of_values_although_later_ones_have_expired)
{
    CLEANUP(node_done) struct node a;
    CLEANUP(node_done) struct node b;

    node_init(&a);
    node_init(&b);
    (void)put_history(&b, 0, true);
    put_old(&a, 1, "/a/b");
    put_large(&a, 10, ROUND);
    put_old(&b, 2, "/other/b");
    put_large(&b, 100, ROUND);
    tap_equal(apply(&a) + apply(&b), 0);
    while (knows(&b, 2)) {
        struct archive *items = b.archive.items;

        tap_check(items->forget(items, 3 * DAY_MS, NULL, NULL, NULL) > 0);
    }
    exchange(&a, &b);
    tap_equal(run(&b), 1);
    tap_check(knows(&b, 1));
}

static int repair_event(struct log *log,
                        const struct log_scrubber *scrubber,
                        bool blank)
{
    CLEANUP(buffer_done) struct buffer frame = {.cap = 4096};
    AUTO_FREE struct log_mend *mend = NULL;
    struct event *event = fixture_event(1005, 100);
    struct peer_events_writer writer;
    struct peer_events events = {.origin = event->origin, .count = 1};
    struct hole hole;
    struct why why;
    size_t count = 0;

    (void)log_hole_find(
        log, &(struct log_hole_walk){0}, &hole, 1, &count, &why);
    tap_equal(count, 1);
    if (blank) {
        event_make_blank(event, EVENT_BLANK_ERASED);
    }
    peer_events_begin(&writer, event->origin, &frame);
    record_encode(event, peer_events_add(&writer, record_len(event)));
    event_unref(event);
    events.fields = bytes_from(buffer_view(&frame), PEER_HEAD_BYTES);
    mend = log_mend_new(&hole, &events);
    return log_mend_run(log, mend, scrubber, &why);
}

TAP_CASE(a_repair_does_not_bring_back_what_an_archived_erasure_covers)
{
    CLEANUP(node_done) struct node n;
    const char *dir = fixture_of_ten();
    struct log_scrubber *scrubber;
    struct log *log;

    node_init(&n);
    erasure_put(n.registry,
                1,
                &(struct erasure){1, 1, .pattern = fixture_channel(1005)});
    put_large(&n, 2, ROUND);
    tap_check(damage_flip(dir, "\"1005:", 8) > 0);
    log = fixture_open(dir);
    scrubber = log_scrubber_new(
        &(struct log_scrubber_options){.log = log, .registry = n.registry});
    tap_equal(log_scrubber_follow(scrubber, NULL), 0);
    tap_equal(apply(&n), 0);
    /* Before and after the log thread learns that the erasure has moved. */
    tap_equal(repair_event(log, scrubber, false), 0);
    tap_equal(log_scrubber_follow(scrubber, NULL), 0);
    tap_equal(repair_event(log, scrubber, false), 0);
    tap_equal(repair_event(log, scrubber, true), 1);
    log_scrubber_free(scrubber);
    fixture_close(log);
}

TAP_CASE(a_pass_follows_a_repair_also_if_every_erasure_is_archived)
{
    static struct metrics metrics;
    CLEANUP(node_done) struct node n;
    struct log *log = fixture_open(fixture_of_ten());
    struct log_scrubber *scrubber;

    node_init(&n);
    put_large(&n, 0, ROUND);
    tap_equal(apply(&n), 0);
    scrubber = log_scrubber_new(&(struct log_scrubber_options){
        .log = log, .registry = n.registry, .metrics = &metrics});
    registry_kept(n.registry, registry_edition(n.registry));
    tap_equal(log_scrubber_follow(scrubber, NULL), 0);
    for (int steps = 0; log_scrubber_due_ms(scrubber) != MOMENT_NEVER;
         steps++) {
        tap_check(steps < 100);
        tap_equal(log_scrubber_step(scrubber, false, NULL), 0);
    }
    log_scrubber_repairing(scrubber);
    tap_check(log_scrubber_due_ms(scrubber) != MOMENT_NEVER);
    log_scrubber_free(scrubber);
    fixture_close(log);
}

TAP_MAIN()
