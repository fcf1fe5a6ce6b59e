/* SPDX-License-Identifier: Apache-2.0 */
/* Files as operators write them, right and wrong; the sentence is what they
 * see. */
#include "src/config/load/settings_file.h"

#include "src/config/load/settings_load.h"
#include "src/io/os/file.h"
#include "tests/lib/tap.h"

#include <stdlib.h>

#define ISSUER "weirpublic1_6HrQEWB3KvbG0tdP-dFBm1JvUHA7h6k8rGNpJ8ijDS8"

static int parse(struct settings *s, const char *text, struct why *why)
{
    settings_init(s);
    return settings_file_parse(s, "weir.conf", bytes_text(text), NULL, why);
}

static void expect_refused(const char *text, const char *sentence)
{
    struct settings s;
    struct why why;

    tap_check(parse(&s, text, &why) != 0);
    tap_equal_text(bytes_text(why.text), sentence);
    settings_done(&s);
}

TAP_CASE(settings_file_of_nothing_has_the_default_namespace)
{
    struct settings s;

    tap_equal(parse(&s, "", NULL), 0);
    tap_equal(s.namespace_count, 1);
    tap_equal_text(s.namespaces[0].rules.window.name_space, "default");
    settings_done(&s);
}

TAP_CASE(settings_file_sets_what_it_says)
{
    struct settings s;
    struct why why;
    int rc = parse(&s,
                   "data_dir = /tmp/x # here\n"
                   "limits { body_bytes_max = 1M; idle_timeout = 5min }\n"
                   "limits.head_bytes_max = 16K\n"
                   "keys { issuers = [" ISSUER "] }\n"
                   "cors { allowed_origins = [\"https://a.example\", "
                   "\"https://b.example:8443\"] }\n"
                   "namespace \"orders\" { durability = disk }\n"
                   "namespace news { }\n",
                   &why);

    tap_equal(rc, 0);
    tap_equal_text(bytes_text(s.server.log.dir), "/tmp/x");
    tap_equal(s.api.limits.body_bytes_max, 1024 * 1024);
    tap_equal(s.api.limits.head_bytes_max, 16384);
    tap_equal(s.api.limits.idle_timeout_ms, 300000);
    tap_equal(s.issuers.count, 1);
    tap_equal_text(bytes_text(s.api.allowed_origins.items[1]),
                   "https://b.example:8443");
    tap_equal(s.namespace_count, 2);
    tap_equal_text(s.namespaces[0].rules.window.name_space, "orders");
    tap_equal_text(s.namespaces[1].rules.window.name_space, "news");
    settings_done(&s);
}

TAP_CASE(an_override_replaces_settings_and_continues_sections)
{
    struct settings s;

    tap_equal(
        parse(&s,
              "hosts = [a, b]; limits.head_bytes_max = 16K\n"
              "namespace x { age_max = 1h; replay = 1s }\n"
              "auth.oidc app { issuer = i; subscribe = [/x/a] }\n"
              "override { hosts = [c]; shards = 1 }\n"
              "override {\n"
              "  shards = 2; namespace x { replay = 2s }; namespace y {}\n"
              "  auth { oidc app { subscribe = [/x/b] } }\n"
              "}\n",
              NULL),
        0);
    tap_equal(s.hosts.count, 1);
    tap_equal(s.api.limits.head_bytes_max, 16384);
    tap_equal(s.server.shards, 2);
    tap_equal(s.namespace_count, 2);
    tap_equal(s.namespaces[0].rules.replay_ms, 2000);
    tap_equal(s.api.rules->provider_count, 1);
    tap_equal_text(bytes_text(s.api.rules->providers[0].issuer), "i");
    tap_equal_text(
        bytes_text(
            s.api.rules->providers[0].patterns[RIGHT_SUBSCRIBE].items[0]),
        "/x/b");
    settings_done(&s);
}

TAP_CASE(a_repetition_is_refused_inside_an_override_and_after_it)
{
    expect_refused("override {\nshards = 1\nshards = 2 }",
                   "weir.conf:3: shards: already set on line 2");
    expect_refused("shards = 1\noverride { }\nshards = 2",
                   "weir.conf:3: shards: already set on line 1");
    expect_refused("namespace x {}\noverride { }\nnamespace x {}",
                   "weir.conf:3: namespace 'x' is defined twice");
}

TAP_CASE(settings_file_names_file_line_and_setting)
{
    expect_refused("\n\nlimits {\n  body_bytes_max = 9G\n}\n",
                   "weir.conf:4: limits.body_bytes_max: 9G is larger than 64M");
    expect_refused("limits.body_bytes_max = 9G",
                   "weir.conf:1: limits.body_bytes_max: 9G is larger than 64M");
}

TAP_CASE(settings_file_refuses_settings_that_there_are_not)
{
    expect_refused("limit = 1", "weir.conf:1: unknown setting 'limit'");
    expect_refused("limits {\n shards = 1\n}",
                   "weir.conf:2: unknown setting 'limits.shards'");
    expect_refused("namespace a { shards = 1 }",
                   "weir.conf:1: unknown setting 'shards' of a namespace");
    expect_refused("limits {\n conections_max = 1\n}",
                   "weir.conf:2: unknown setting 'limits.conections_max'; "
                   "did you mean 'limits.connections_max'?");
    expect_refused("namespace a { relpay = 1s }",
                   "weir.conf:1: unknown setting 'relpay' of a namespace; "
                   "did you mean 'replay'?");
}

TAP_CASE(settings_file_refuses_sections_that_there_are_not)
{
    expect_refused("limit { }",
                   "weir.conf:1: unknown section 'limit'; "
                   "did you mean 'limits'?");
    expect_refused("lim { }", "weir.conf:1: unknown section 'lim'");
    expect_refused("shards { }", "weir.conf:1: unknown section 'shards'");
    expect_refused("limits x { }",
                   "weir.conf:1: unknown section 'limits' with a name");
    expect_refused(
        "limits { limits { } }",
        "weir.conf:1: unknown section 'limits.limits'; did you mean 'limits'?");
    expect_refused("namespace a { limits { } }",
                   "weir.conf:1: unknown section 'limits' in a namespace; did "
                   "you mean 'user_limit'?");
    expect_refused(
        "limits { namespace a { } }",
        "weir.conf:1: unknown section 'limits.namespace' with a name");
}

TAP_CASE(settings_file_refuses_a_setting_twice)
{
    expect_refused("shards = 1\nshards = 1\n",
                   "weir.conf:2: shards: already set on line 1");
    expect_refused("log.age_max = 1h\nlog { bytes_max = 1G\nage_max = 2h }",
                   "weir.conf:3: log.age_max: already set on line 1");
    expect_refused("namespace a { durability = disk\ndurability = disk }",
                   "weir.conf:2: durability: already set on line 1");
}

TAP_CASE(settings_file_lets_each_namespace_set_the_same)
{
    struct settings s;

    tap_equal(parse(&s,
                    "namespace a { durability = disk }\n"
                    "namespace b { durability = disk }\n",
                    NULL),
              0);
    tap_equal(s.namespace_count, 2);
    settings_done(&s);
}

TAP_CASE(settings_file_refuses_namespaces_that_cannot_be)
{
    expect_refused("namespace { }",
                   "weir.conf:1: a namespace needs a name: namespace "
                   "\"default\" { }");
    expect_refused("namespace a { }\nnamespace a { }",
                   "weir.conf:2: namespace 'a' is defined twice");
    expect_refused("namespace \"a b\" { }",
                   "weir.conf:1: 'a b' is not a valid namespace name: use 1 to "
                   "50 letters, digits and '-', with no '-' at either end");
    expect_refused("namespace a { durability = tape }",
                   "weir.conf:1: durability: 'tape' is not one of: quorum "
                   "disk memory");
    expect_refused("namespace a { replay = 25h }",
                   "weir.conf:1: replay: 25h is larger than 1d");
}

TAP_CASE(settings_file_refuses_lists_where_one_value_belongs)
{
    expect_refused("shards = [1]",
                   "weir.conf:1: shards: expected one value, not a list");
    expect_refused("listen = []",
                   "weir.conf:1: listen: expected one value, not a list");
}

TAP_CASE(settings_file_takes_one_value_for_a_list)
{
    struct settings s;

    tap_equal(parse(&s, "cors.allowed_origins = https://a.example", NULL), 0);
    tap_equal(s.api.allowed_origins.count, 1);
    settings_done(&s);
}

TAP_CASE(settings_file_refuses_grammar_with_its_line)
{
    expect_refused("shards = 1\n}\n", "weir.conf:2: '}' has no matching '{'");
}

TAP_CASE(settings_file_refuses_tls_without_certificate_or_key)
{
    expect_refused("\ntls.listen = 127.0.0.1:8443\ntls.key = k\n",
                   "weir.conf:2: tls.listen: needs tls.certificate and "
                   "tls.key");
    expect_refused("tls.listen = 127.0.0.1:8443\ntls.certificate = c\n",
                   "weir.conf:1: tls.listen: needs tls.certificate and "
                   "tls.key");
}

TAP_CASE(settings_file_refuses_a_part_of_a_cluster)
{
    struct settings s;

    expect_refused("\ncluster.listen = 127.0.0.1:7946",
                   "weir.conf:2: cluster.listen: needs cluster.secret_file; "
                   "create a secret with 'weir key secret'");
    expect_refused("cluster.join = [192.0.2.1:7946]",
                   "weir.conf:1: cluster.join: needs cluster.listen");
    expect_refused("cluster { advertise = 192.0.2.1:7946 }",
                   "weir.conf:1: cluster.advertise: needs cluster.listen");
    expect_refused("\n\ncluster.secret_file = secret",
                   "weir.conf:3: cluster.secret_file: needs cluster.listen");
    expect_refused("cluster.urls = http://a.example",
                   "weir.conf:1: cluster.urls: needs cluster.listen");
    expect_refused("namespace a { }\nnamespace b { copies = 2 }",
                   "weir.conf:2: copies: a value above 1 needs cluster.listen");
    tap_equal(parse(&s,
                    "cluster { listen = 127.0.0.1:7946; secret_file = s\n"
                    "urls = [http://a.example, \"https://[2001:db8::1]\"] }",
                    NULL),
              0);
    settings_done(&s);
}

TAP_CASE(settings_file_refuses_urls_that_are_none)
{
    expect_refused("cluster { listen = 127.0.0.1:7946; secret_file = s\n"
                   "urls = [http://a.example, b.example] }",
                   "weir.conf:2: cluster.urls: 'b.example' is not a valid "
                   "server URL: it must begin with http://, https://, ws:// or "
                   "wss://");
}

TAP_CASE(settings_file_refuses_a_timeout_before_the_keepalive)
{
    expect_refused("websocket.keepalive = 300s",
                   "weir.conf:1: websocket.timeout: must be longer than "
                   "websocket.keepalive");
    expect_refused("\nwebsocket.timeout = 25s",
                   "weir.conf:2: websocket.timeout: must be longer than "
                   "websocket.keepalive");
}

TAP_CASE(settings_file_refuses_issuers_that_are_no_keys)
{
    expect_refused("keys.issuers = [\"" ISSUER "\", \"x\"]",
                   "weir.conf:1: keys.issuers: item 2: not an issuer's public "
                   "key: expected weirpublic1_ followed by 43 characters");
    expect_refused(
        "keys.issuers = weirsecret1_x",
        "weir.conf:1: keys.issuers: item 1: this is an issuer's private key; a "
        "node needs the public key, which begins with "
        "weirpublic1_");
}

TAP_CASE(settings_file_refuses_what_is_not_utf_8)
{
    expect_refused("shards = 1\ndata_dir = \"\xff\"\n",
                   "weir.conf:2: not UTF-8 text");
}

TAP_CASE(settings_file_puts_the_environment_into_values)
{
    struct settings s;

    setenv("HOST_HERE", "192.0.2.1", 1);
    unsetenv("NOT_HERE");
    tap_equal(parse(&s,
                    "listen = ${HOST_HERE}:80\n"
                    "data_dir = \"/a ${HOST_HERE}\"\n"
                    "cors.allowed_origins = [\"http://${HOST_HERE}\", x]\n",
                    NULL),
              0);
    tap_equal_text(bytes_text(s.server.listen.host), "192.0.2.1");
    tap_equal_text(bytes_text(s.server.log.dir), "/a 192.0.2.1");
    tap_equal_text(bytes_text(s.api.allowed_origins.items[0]),
                   "http://192.0.2.1");
    tap_equal_text(bytes_text(s.api.allowed_origins.items[1]), "x");
    settings_done(&s);
    expect_refused("shards = 1\ndata_dir = ${NOT_HERE}",
                   "weir.conf:2: data_dir: the environment variable NOT_HERE "
                   "is not set");
    expect_refused(
        "namespace \"${HOST_HERE}\" { }",
        "weir.conf:1: '${HOST_HERE}' is not a valid namespace name: use 1 to "
        "50 letters, digits and '-', with no '-' at either end");
}

static int parse_set(struct settings *s,
                     const char *text,
                     const char *const *texts,
                     size_t count,
                     bool *ret_wrong,
                     struct why *why)
{
    struct settings_file_sets sets = {.texts = texts, .count = count};
    int rc;

    settings_init(s);
    rc = settings_file_parse(s, "weir.conf", bytes_text(text), &sets, why);
    *ret_wrong = sets.wrong;
    return rc;
}

TAP_CASE(settings_file_is_overruled_by_the_command_line)
{
    const char *const texts[] = {"shards=2",
                                 "shards=3",
                                 "data_dir=/a b=${c}",
                                 "cors.allowed_origins=",
                                 "keys.issuer_files=a,b"};
    struct settings s;
    struct why why;
    bool wrong;

    tap_equal(parse_set(&s,
                        "shards = 1\ncors { allowed_origins = [x] }",
                        texts,
                        5,
                        &wrong,
                        &why),
              0);
    tap_check(!wrong);
    tap_equal(s.server.shards, 3);
    tap_equal_text(bytes_text(s.server.log.dir), "/a b=${c}");
    tap_equal(s.api.allowed_origins.count, 0);
    tap_equal(s.issuer_files.count, 2);
    tap_equal_text(bytes_text(s.issuer_files.items[1]), "b");
    settings_done(&s);
}

TAP_CASE(settings_file_tells_of_every_setting_that_is_wrong)
{
    expect_refused("speed = 1\nshards = x\nlimits { head_bytes_max = 9G }\n",
                   "weir.conf:1: unknown setting 'speed'; weir.conf:2: "
                   "shards: 'x' is not a number; weir.conf:3: "
                   "limits.head_bytes_max: 9G is larger than 1M");
    expect_refused("shards = x\n}",
                   "weir.conf:1: shards: 'x' is not a number; weir.conf:2: '}' "
                   "has no matching '{'");
}

static void expect_set_refused(const char *text,
                               const char *set,
                               bool wrong_expected,
                               const char *sentence)
{
    struct settings s;
    struct why why;
    bool wrong;

    tap_check(parse_set(&s, text, &set, 1, &wrong, &why) != 0);
    tap_equal(wrong, wrong_expected);
    tap_equal_text(bytes_text(why.text), sentence);
    settings_done(&s);
}

TAP_CASE(settings_file_tells_the_command_line_s_faults_from_its_own)
{
    expect_set_refused("", "shards", true, "'shards' is not NAME=VALUE");
    expect_set_refused("", "shards=x", true, "shards: 'x' is not a number");
    expect_set_refused("", "shards=", true, "shards: '' is not a number");
    expect_set_refused(
        "", "shard=1", true, "unknown setting 'shard'; did you mean 'shards'?");
    expect_set_refused("",
                       "cluster.listen=127.0.0.1:1",
                       true,
                       "cluster.listen: needs cluster.secret_file; create a "
                       "secret with 'weir key secret'");
    expect_set_refused("\ncluster.join = a:1",
                       "shards=1",
                       false,
                       "weir.conf:2: cluster.join: needs cluster.listen");
}

TAP_CASE(settings_file_reads_a_file_and_says_which_is_not_there)
{
    char path[FILE_PATH_BYTES_MAX];
    struct settings s;
    struct why why;

    tap_equal(file_join(tap_temp_dir(), "a.conf", path, NULL), 0);
    tap_equal(file_write(path, 0600, bytes_text("shards = 3\n"), NULL), 0);
    settings_init(&s);
    tap_equal(settings_file_read(&s, path, NULL, &why), 0);
    tap_equal(s.server.shards, 3);
    tap_equal(settings_file_read(&s, "/no/such.conf", NULL, &why),
              RC_NOT_FOUND);
    tap_check(strstr(why.text, "'/no/such.conf'") != NULL);
    settings_done(&s);
}

static void expect_user_rates(const char *text,
                              uint64_t subscribes,
                              uint64_t history)
{
    struct settings s;
    struct config_node node;

    settings_init(&s);
    tap_equal(settings_file_parse(&s, "f", bytes_text(text), NULL, NULL), 0);
    node = settings_load_node(&s);
    tap_equal(node.limits.user_subscribes_per_min, subscribes);
    tap_equal(node.limits.user_history_per_s, history);
    settings_done(&s);
}

TAP_CASE(settings_file_derives_only_the_user_rates_that_are_not_set)
{
    expect_user_rates("", 0, 0);
    expect_user_rates("namespace a { user_limit.events = 1 }", 0, 0);
    expect_user_rates("limits.user_limit.events = 1", 4800, 1 << 20);
    expect_user_rates(
        "limits { user_limit.events = 1; subscriptions_max = 10 }",
        240,
        1 << 20);
    expect_user_rates("limits { user_limit.events = 1\n"
                      "user_subscribes_per_minute = 0\n"
                      "user_history_bytes_per_second = 2K }",
                      0,
                      2048);
}

TAP_MAIN()
