/* SPDX-License-Identifier: Apache-2.0 */
/* The table of what fills or expires. See also e2e/capacity.test. */
#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/event/vector.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "src/node/common/intake.h"
#include "src/node/config/source_rules.h"
#include "src/node/erasure/erasure_archive.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/mode/keys_in_use.h"
#include "src/node/mode/mode.h"
#include "src/node/monitor/health/capacity_table.h"
#include "src/node/sink/sink_record.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define NOW_MS UINT64_C(2000000000000)
#define DAY_MS UINT64_C(86400000)

static struct config_snapshot config;
static struct keys_in_use keys;
static struct intake queue;
static struct vector have;
static struct capacity_inputs in;

static void begin(void)
{
    static const struct shard_limits limits;
    static struct shard_rules rules = {.limits = &limits};

    config = (struct config_snapshot){.apis = &rules};
    keys.count = 0;
    in =
        (struct capacity_inputs){.now_ms = NOW_MS,
                                 .config = &config,
                                 .registry = registry_new(8, (struct guard){0}),
                                 .roster = roster_new(1, 2, (struct guard){0}),
                                 .keys = &keys,
                                 .queue = &queue,
                                 .unfinished = &queue,
                                 .have = &have};
}

static void end(void)
{
    registry_free(in.registry);
    roster_free(in.roster);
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

#define WARNS_FROM(resource, figure, first) \
    do {                                    \
        (figure) = (first)-1;               \
        tap_equal(warnings(resource), 0);   \
        (figure)++;                         \
        tap_equal(warnings(resource), 1);   \
    } while (0)

TAP_CASE(a_fixed_limit_warns_from_80_percent)
{
    begin();
    in.members_max = 32;
    in.origins_max = 384;
    config.size.limit = 4;
    queue.bytes_max = 100;
    WARNS_FROM("members", in.members, 26);
    WARNS_FROM("origins", in.origins, 308);
    WARNS_FROM("issuers", in.issuers, 205);
    WARNS_FROM("catalog", config.size.used, 4);
    WARNS_FROM("queue", queue.bytes, 80);
    WARNS_FROM(
        "erasures", in.erasure_bytes, (ERASURE_TABLE_BYTES_MAX * 4 + 4) / 5);
    end();
}

TAP_CASE(the_archive_of_erasures_warns_by_what_the_volume_can_spare)
{
    struct registry_archive archive;
    struct archive items = {0};

    begin();
    erasure_archive_attach(in.registry, &items, &archive);
    erasure_archive_limit(&archive, erasure_kept_ms(0, false), 200000000);
    WARNS_FROM("erasure_archive", items.bytes, 80000000);
    end();
}

static void put(const char *prefix, unsigned number, struct bytes value)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    (void)snprintf(key, sizeof(key), "%s%016x", prefix, number);
    registry_put(in.registry, NOW_MS, key, value);
}

TAP_CASE(revocations_warn_until_one_is_undone)
{
    begin();
    for (unsigned n = 0; n * 5 < REVOCATION_COUNT_MAX * 4; n++) {
        put(REVOCATION_PREFIX, n, bytes_text("revoked"));
    }
    tap_equal(warnings("revocations"), 1);
    put(REVOCATION_PREFIX, 0, bytes_text(""));
    tap_equal(warnings("revocations"), 0);
    end();
}

TAP_CASE(the_registry_warns_before_sinks_cannot_park)
{
    static uint8_t value[200000];

    begin();
    for (unsigned n = 0; warnings("registry") == 0; n++) {
        put("parked/", n, bytes_of(value, sizeof(value)));
        tap_check(registry_bytes(in.registry) < SINK_RECORD_BYTES_MAX);
    }
    tap_check(registry_bytes(in.registry) > SINK_RECORD_BYTES_MAX / 4 * 3);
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

TAP_MAIN()
