/* SPDX-License-Identifier: Apache-2.0 */
/* What a node's settings are when nobody says, and its namespaces. */
#include "src/config/settings/settings.h"

#include "tests/lib/tap.h"

#include <stdio.h>

TAP_CASE(settings_begin_with_their_defaults)
{
    struct settings s;

    settings_init(&s);
    tap_equal_text(bytes_text(s.server.log.dir), "/var/lib/weir");
    tap_equal_text(bytes_text(s.server.listen.host), "127.0.0.1");
    tap_equal(s.server.listen.port, 8080);
    tap_equal(s.tls.listen.host[0], 0);
    tap_check(s.tls.context.certificate_file == NULL);
    tap_equal(s.log_level, 1);
    tap_equal(s.server.shards, 0);
    tap_equal(s.api.allowed_origins.count, 1);
    tap_equal_text(bytes_text(s.api.allowed_origins.items[0]), "*");
    tap_equal(s.issuers.count, 0);
    tap_equal(s.api.limits.connections_max, 100000);
    tap_equal(s.api.limits.body_bytes_max, 8 * 1024 * 1024);
    tap_equal(s.api.limits.request_timeout_ms, 15000);
    tap_equal(s.server.queue_bytes_max, 64 * 1024 * 1024);
    tap_equal(s.server.unfinished_bytes_max, 128 * 1024 * 1024);
    tap_check(!s.server.loop.shard.compression);
    tap_equal(s.api.limits.keepalive_ms, 25000);
    tap_equal(s.api.limits.connection_timeout_ms, 300000);
    tap_equal(s.server.log.bytes_max, 1024 * 1024 * 1024);
    tap_equal(s.log_age_max_ms, SETTINGS_UNSET);
    tap_equal(s.namespace_count, 0);
    settings_done(&s);
}

static int add(struct settings *s, const char *name)
{
    struct settings_namespace *added;

    return settings_add_namespace(s, bytes_text(name), &added, NULL);
}

TAP_CASE(settings_namespaces_have_names_of_1_to_50_bytes)
{
    char name[52] = {0};
    struct settings s;

    settings_init(&s);
    memset(name, 'n', 50);
    tap_equal(add(&s, name), 0);
    name[50] = 'n';
    tap_equal(add(&s, name), RC_MALFORMED);
    tap_equal(add(&s, "a"), 0);
    tap_equal(add(&s, "A-9"), 0);
    tap_equal(add(&s, ""), RC_MALFORMED);
    tap_equal(add(&s, "-a"), RC_MALFORMED);
    tap_equal(add(&s, "a-"), RC_MALFORMED);
    tap_equal(add(&s, "a_b"), RC_MALFORMED);
    tap_equal(add(&s, "a/b"), RC_MALFORMED);
    tap_equal(add(&s, "a"), RC_EXISTS);
    tap_equal(s.namespace_count, 3);
    tap_equal_text(s.namespaces[2].rules.window.name_space, "A-9");
    tap_equal(s.namespaces[2].rules.durability, NAMESPACE_QUORUM);
    tap_check(s.namespaces[2].rules.history);
    tap_equal(s.namespaces[2].rules.window.age_max_ms, SETTINGS_UNSET);
    tap_equal(s.namespaces[2].rules.window.channel.events_max, 1000000);
    tap_equal(s.namespaces[2].rules.window.channel.bytes_max,
              1024 * 1024 * 1024);
    tap_equal(s.namespaces[2].rules.replay_ms, 0);
    settings_done(&s);
}

TAP_CASE(settings_bound_namespaces)
{
    char name[16];
    struct settings s;

    settings_init(&s);
    for (int i = 0; i < NAMESPACE_COUNT_MAX; i++) {
        snprintf(name, sizeof(name), "n%d", i);
        tap_equal(add(&s, name), 0);
    }
    tap_equal(add(&s, "more"), RC_TOO_LARGE);
    settings_done(&s);
}

TAP_CASE(settings_done_accepts_a_zeroed_one)
{
    struct settings s = {0};

    settings_done(&s);
    tap_check(s.server.log.dir == NULL);
}

TAP_MAIN()
