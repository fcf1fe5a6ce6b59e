/* SPDX-License-Identifier: Apache-2.0 */
/* The table of what fills or expires. See also e2e/capacity.test. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/event/vector.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "src/config/catalog/change.h"
#include "src/config/compile/compile_quotas.h"
#include "src/io/log/log_crowd.h"
#include "src/node/api/erasure_api.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/intake.h"
#include "src/node/config/source_rules.h"
#include "src/node/erasure/erasure_archive.h"
#include "src/node/erasure/erasure_retire.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/mode/keys_in_use.h"
#include "src/node/mode/mode.h"
#include "src/node/monitor/health/capacity_table.h"
#include "src/node/sink/sink_record.h"
#include "storage/archive/archive_file.h"
#include "tests/lib/confirm_talk.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/shard_world.h"
#include "tests/lib/tap.h"

/* The log has a function of that name too. */
#define record_of member_record_of
#include "tests/lib/membership_bench.h"

#include <stdio.h>

#define NOW_MS UINT64_C(2000000000000)
#define DAY_MS UINT64_C(86400000)

static struct config_snapshot config;
static struct keys_in_use keys;
static struct shard_world *world;
static struct vector have;
static struct capacity_inputs in;

static void begin(void)
{
    static const struct shard_limits limits;
    static struct shard_rules rules = {.limits = &limits};

    config = (struct config_snapshot){.apis = &rules};
    keys.count = 0;
    world = shard_world_new(NULL);
    in = (struct capacity_inputs){.now_ms = NOW_MS,
                                  .config = &config,
                                  .registry = world->registry,
                                  .roster = world->roster,
                                  .keys = &keys,
                                  .queue = &world->intake,
                                  .unfinished = &world->unfinished,
                                  .responses = &world->responses,
                                  .have = &have};
}

static void end(void)
{
    shard_world_free(world);
}

static size_t warnings(const char *resource)
{
    CLEANUP(capacity_list_done) struct capacity_list list = {0};
    const struct capacity_row *row = capacity_table_find(bytes_text(resource));
    size_t count = 0;

    capacity_table_measure(&in, &list);
    for (size_t i = 0; i < list.count; i++) {
        count += list.entries[i].row == row && capacity_warns(&list.entries[i]);
    }
    return count;
}

/* Steps succeed up to the warning and beyond it, and one fails before twice as
 * many have run. Returns the number of steps that caused the warning. */
static unsigned fill(const char *resource,
                     bool (*add)(void *context, unsigned n),
                     void *context)
{
    unsigned warned = 0;

    while (warnings(resource) == 0) {
        tap_check(add(context, ++warned));
    }
    tap_check(warned > 1 && add(context, warned + 1));
    for (unsigned n = warned + 2; add(context, n); n++) {
        tap_check(n < 2 * warned);
    }
    tap_equal(warnings(resource), 1);
    return warned;
}

static size_t warnings_for(const char *resource, struct metrics *m)
{
    in.metrics = &m;
    in.metrics_count = 1;
    return warnings(resource);
}

TAP_CASE(a_disk_is_low_only_if_the_log_may_outgrow_it)
{
    static const uint64_t rows[][3] = {{20000001, 90000000, 0},
                                       {20000000, 90000000, 1},
                                       {15000000, 2500000, 0},
                                       {15000000, 2500001, 1},
                                       {1048576, 0, 1}};
    static struct metrics m = {.disk_size_bytes = 100000000};

    begin();
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        m.disk_free_bytes = rows[i][0];
        m.log_window_bytes_max = rows[i][1];
        tap_equal(warnings_for("volume", &m), rows[i][2]);
    }
    m = (struct metrics){.log_window_bytes_max = 200,
                         .log_window_bytes_fit = 100};
    for (in.window_bytes = 79; in.window_bytes <= 80; in.window_bytes++) {
        tap_equal(warnings_for("volume", &m), in.window_bytes == 80);
    }
    end();
}

TAP_CASE(a_certificate_warns_thirty_days_before_it_expires)
{
    static struct metrics m;

    begin();
    for (uint64_t later_s = 0; later_s <= 1; later_s++) {
        m.certificate_expiry_timestamp_seconds =
            (NOW_MS + 30 * DAY_MS) / 1000 + later_s;
        tap_equal(warnings_for("certificate", &m), later_s == 0);
    }
    end();
}

static bool confirm_more(void *peer, unsigned n)
{
    (void)n;
    confirm_publish(world, CONFIRM_CLIENT_MAX);
    (void)confirm_read(peer);
    return confirmed(world, world->log_count - 1);
}

TAP_CASE(confirmations_warn_before_they_are_dropped_and_old_ones_make_room)
{
    struct shard_peer *p;

    begin();
    in.metrics = world->all_metrics;
    in.metrics_count = 1;
    confirm_sink(world, "/default/*");
    p = shard_world_websocket(world);
    shard_peer_subscribe(p, "s", "/default/a");
    (void)confirm_read(p);
    (void)fill("confirmations", confirm_more, p);
    tap_check(confirmed(world, 0));
    tap_equal(world->log_count - world->metrics.confirmations_dropped,
              CONFIRM_EVENTS_MAX - CONFIRM_EVENTS_MAX / (SHARE_RATIO + 1));
    shard_world_wait(world, CONFIRM_DELAY_MS + CONFIRM_MARGIN_MS);
    tap_check(confirm_more(p, 0) && warnings("confirmations") == 0);
    end();
}

/* The log commits nothing, so any response is a refusal. */
static bool publish(void *peer, unsigned n)
{
    (void)n;
    shard_peer_publish(peer, "p", "/default/a", "1");
    (void)shard_world_turn(world);
    return shard_peer_lines(peer)[0] == '\0';
}

TAP_CASE(the_publish_queue_warns_before_it_refuses)
{
    begin();
    world->intake.bytes_max = 8192;
    (void)fill("queue", publish, shard_world_websocket(world));
    tap_equal(world->intake.refused, 1);
    shard_world_settle(world);
    tap_equal(warnings("queue"), 0);
    end();
}

static bool add_member(void *context, unsigned n)
{
    struct bench *b = context;

    say_state(b, n, 5, GOSSIP_ALIVE);
    in.members = membership_reachable(b->m);
    return membership_find(b->m, n) != NULL;
}

TAP_CASE(the_member_limit_warns_before_a_node_is_refused)
{
    struct bench *b = bench_with(&membership_settings_default);

    begin();
    in.members_max = membership_settings_default.members_max;
    tap_equal(fill("members", add_member, b), 25);
    membership_free(b->m);
    end();
}

static bool add_origin(void *log, unsigned n)
{
    static struct log_inbox inbox;
    uint64_t crowd_ms = 0;
    struct log_crowd crowd = {
        .log = log, .inbox = &inbox, .trim_before_ms = &crowd_ms};
    struct log_work work = {.nodes = alloc_zero(sizeof(uint64_t))};
    struct vector all;

    fixture_put_of(
        log, FIXTURE_ORIGIN + 8 * (uint64_t)n, 0, (uint64_t)n << 16, 10);
    log_seek_vector(log, &all);
    in.origins = all.count;
    tap_equal(log_crowd_prune(&crowd, &work, NULL), 0);
    return crowd_ms == 0;
}

TAP_CASE(origins_warn_before_events_are_deleted_early)
{
    struct log *log = fixture_open(fixture_dir());

    begin();
    in.origins_max = LOG_ORIGINS_CROWDED(0);
    tap_equal(fill("origins", add_origin, log), 307); /* and its own */
    fixture_close(log);
    end();
}

/* One user's request. */
static bool erase(void *context, unsigned n)
{
    static const uint8_t nodes[16000];
    const struct shard_peer *peer = context;
    enum problem problem = erasure_api_put(
        peer->client,
        &(struct grant){.terms.principal = 1},
        &(struct erasure){n,
                          world->now.wall_ms,
                          bytes_text("/default/a"),
                          .nodes = bytes_of(nodes, sizeof(nodes))});

    tap_check(problem == PROBLEM_NONE || problem == PROBLEM_ERASURES_SHARE);
    in.erasure_bytes = world->shard->options.erasures->bytes;
    return problem == PROBLEM_NONE;
}

TAP_CASE(erasures_in_memory_warn_before_a_user_is_refused)
{
    begin();
    (void)fill("erasures", erase, shard_world_websocket(world));
    end();
}

static bool erase_and_archive(void *retire, unsigned n)
{
    struct moment now = {.mono_ms = n * UINT64_C(100),
                         .wall_ms = world->now.wall_ms};
    uint64_t wait_ms = 0;

    while (wait_ms <= 1) {
        tap_equal(
            erasure_retire_step(retire, &world->config, now, &wait_ms, NULL),
            0);
    }
    return erase(world->peers[0], n);
}

TAP_CASE(the_archive_of_erasures_warns_before_a_user_is_refused)
{
    const struct archive_file_options file = {
        tap_temp_dir(), "erasures", .describe = erasure_archive_describe};
    struct erasure_progress applied = {
        .blanked = UINT64_MAX, .wiped = UINT64_MAX, .swept = UINT64_MAX};
    struct erasure_table *table = erasure_table_new(1);
    struct registry_archive archive;
    struct archive *items = NULL;

    begin();
    (void)shard_world_websocket(world);
    tap_equal(archive_file_open(&file, &items, NULL), 0);
    erasure_archive_attach(in.registry, items, &archive);
    (void)fill("erasure_archive",
               erase_and_archive,
               &(struct erasure_retire){
                   in.registry, table, &applied, .spare_bytes = 70000000});
    tap_equal(erasure_archive_usage(in.registry).limit, 35000000);
    tap_equal(warnings("erasures"), 0);
    erasure_table_free(table);
    end();
    archive_file_close(items);
}

static const uint8_t large[200000];

static bool park(void *sink, unsigned n)
{
    char id[16];

    (void)snprintf(id, sizeof(id), "%u", n);
    if (!sink_record_can_park(sink, id, SIZE_MAX)) {
        return false;
    }
    sink_record_put(
        sink, SINK_RECORD_PARKED, id, bytes_of(large, sizeof(large)));
    return true;
}

TAP_CASE(parked_events_have_their_own_memory_and_warn_before_it_is_full)
{
    struct sink_record sink = {.name = "a"};
    char key[REGISTRY_KEY_BYTES_MAX];

    begin();
    sink.shard = world->shard;
    for (int n = 0; registry_bytes(in.registry) < SINK_RECORD_BYTES_MAX; n++) {
        (void)snprintf(key, sizeof(key), REVOCATION_PREFIX "%016x", n);
        registry_put(in.registry, NOW_MS, key, bytes_of(large, sizeof(large)));
    }
    tap_equal(fill("parked", park, &sink), 135);
    sink_record_remove(&sink, SINK_RECORD_PARKED, "1");
    tap_check(park(&sink, 0) && !park(&sink, 1));
    end();
}

static const struct resource *accept_all(void *context,
                                         const struct catalog *c,
                                         struct why *why)
{
    (void)context;
    (void)c;
    (void)why;
    return NULL;
}

static bool add_namespace(void *context, unsigned n)
{
    struct change *c = context;
    char name[16];

    (void)snprintf(name, sizeof(name), "n%u", n);
    (void)catalog_put(
        &c->catalog,
        &(struct resource){.kind = RESOURCE_NAMESPACE,
                           .api = "default",
                           .name = name,
                           .spec = bytes_of(large, sizeof(large))});
    compile_quotas_count(&config, &c->catalog);
    return change_finish(c);
}

TAP_CASE(the_catalog_warns_before_a_change_is_refused)
{
    struct change c = {.world = &(struct change_world){.judge = accept_all}};

    begin();
    tap_equal(fill("catalog", add_namespace, &c), 68);
    tap_check(strstr(c.why.text, "the total size") != NULL);
    catalog_done(&c.catalog);
    end();
}

TAP_CASE(partitions_count_if_they_are_declared_or_have_records)
{
    AUTO_FREE struct source_rules *source =
        alloc_zero(sizeof(*source) + 205 * sizeof(source->partitions[0]));
    const struct namespace_rules *rules =
        &(struct namespace_rules){.source = source};

    begin();
    config.sources = &rules;
    config.source_count = 1;
    source->count = 205;
    for (size_t p = 0; p < source->count; p++) {
        source->partitions[p] = (struct source_partition){p + 1, true};
    }
    for (size_t p = 0; p < source->count; p++) {
        tap_equal(warnings("partitions"), 0);
        tap_check(vector_raise(&have, p + 1, 1));
    }
    tap_equal(warnings("partitions"), 1);
    have.count = 0;
    source->options.partitions = 205;
    tap_equal(warnings("partitions"), 1);
    config.sources = NULL;
    end();
}

static void use(enum auth_mode mode, unsigned days_left)
{
    static const struct moment now = {.wall_ms = NOW_MS};
    static const struct shard_options options = {.keys_in_use = &keys};
    struct modes modes = {.options = &options, .now = &now};
    struct grant g = {
        .terms = {.mode = mode, .end_ms = NOW_MS + days_left * DAY_MS}};

    (void)snprintf(g.id, sizeof(g.id), "key-%u", days_left);
    keys_in_use_note(&modes, &g, NULL);
}

TAP_CASE(tokens_and_keys_first_seen_on_their_last_day_are_left_out)
{
    begin();
    use(AUTH_OPENID_CONNECT, 10);
    use(AUTH_AWS_LAMBDA, 10);
    use(AUTH_API_KEY, 1);
    tap_equal(warnings("key"), 0);
    use(AUTH_API_KEY, 2);
    use(AUTH_AWS_IAM, 3);
    use(AUTH_CLIENT_CERTIFICATE, 4);
    tap_equal(warnings("key"), 3);
    end();
}

TAP_CASE(many_keys_do_not_hide_those_that_expire_first)
{
    begin();
    for (unsigned n = 0; n < 1000; n++) {
        use(AUTH_API_KEY, 28 + (500 + n * 7) % 1000);
    }
    tap_equal(warnings("key"), 3);
    for (unsigned days = 2; days < 28; days++) {
        use(AUTH_API_KEY, days);
    }
    tap_equal(warnings("key"), CAPACITY_NAMES_MAX);
    end();
}

TAP_CASE(many_erasures_warn_only_in_a_cell_that_the_control_topic_is_slow)
{
    struct archive items = {.bytes = 210 << 20};
    struct registry_archive archive;
    char name[] = "east";

    begin();
    erasure_archive_attach(in.registry, &items, &archive);
    tap_equal(warnings("control_topic"), 0);
    config.cell_name = name;
    tap_equal(warnings("control_topic"), 1);
    items.bytes = 200 << 20;
    tap_equal(warnings("control_topic"), 0);
    end();
}

TAP_MAIN()
