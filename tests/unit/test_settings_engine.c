/* SPDX-License-Identifier: Apache-2.0 */
/* Engines and sources in a configuration file, and what they compile to. */
#include "src/config/settings/settings_engine.h"

#include "base/cleanup.h"
#include "src/config/load/settings_doubts.h"
#include "src/config/load/settings_file.h"
#include "src/config/load/settings_load.h"
#include "src/config/settings/settings_source.h"
#include "tests/lib/tap.h"

#include <stdio.h>
#include <stdlib.h>

#define SECRET "hunter2"
#define ENGINE(kind, more) \
    "engine main {\n kind = " kind "\n servers = [h:1]\n " more "\n}\n"
#define SOURCE(more) \
    "namespace a {\n source {\n engine = main; topic = t\n " more "\n}\n}\n"
#define KAFKA ENGINE("kafka", "")

static int parse(struct settings *s, const char *text, struct why *why)
{
    settings_init(s);
    return settings_file_parse(s, "f", bytes_text(text), NULL, why);
}

static void expect_good(const char *text)
{
    CLEANUP(settings_done) struct settings s;
    struct why why = {""};

    tap_equal(parse(&s, text, &why), 0);
    tap_equal_text(bytes_text(why.text), "");
}

static void expect_refused(const char *text, const char *beginning)
{
    CLEANUP(settings_done) struct settings s;
    struct why why = {""};

    tap_check(parse(&s, text, &why) != 0);
    tap_equal_text(bytes_of(why.text, strnlen(why.text, strlen(beginning))),
                   beginning);
    tap_check(strstr(why.text, SECRET) == NULL);
}

static struct config_snapshot *compile(struct settings *s, bool any_namespace)
{
    CLEANUP(catalog_done) struct catalog c = {0};
    struct config_node node = settings_load_node(s);

    node.any_namespace = any_namespace;
    tap_equal(settings_load(s, &c, NULL), 0);
    catalog_imply(&c);
    return config_compile(&c, &node, NULL);
}

TAP_CASE(a_file_gives_the_node_its_engines_and_the_snapshot_its_sources)
{
    static const char text[] =
        "namespace \"orders\" {\n"
        "  source { engine = main; topic = o; channel = \"/orders/{key}\" }\n"
        "}\n"
        "namespace plain { }\n"
        "namespace \"chat\" {\n"
        "  source { engine = main; topic = chat; publish = true; "
        "partitions = 256; segments = 2; take = [0-3, 9]; retention = 1h }\n"
        "}\n"
        "engine \"main\" {\n"
        "  kind = kafka; servers = [k1.example:9093, \"[::1]:9093\"]\n"
        "  tls = true; user = weir; password = ${ENGINE_PASSWORD}\n"
        "  options = [\"sasl.mechanism=SCRAM-SHA-512\"]\n"
        "}\n";
    CLEANUP(settings_done) struct settings s;
    const struct source_rules *chat;
    struct config_snapshot *config;

    tap_equal(setenv("ENGINE_PASSWORD", SECRET, 1), 0);
    tap_equal(parse(&s, text, NULL), 0);
    tap_equal(s.engine_count, 1);
    tap_equal_text(bytes_text(s.engines[0].password), SECRET);
    tap_equal(s.engines[0].timeout_ms, 5000);
    config = compile(&s, false);
    tap_equal(config->error_count, 0);
    tap_equal(config->source_count, 2);
    chat = config->sources[0]->source;
    tap_equal_text(bytes_text(chat->name_space), "chat");
    tap_equal(chat->count, 256);
    tap_equal(chat->options.segments, 2);
    tap_equal(chat->options.retention_ms, 3600000);
    tap_check(chat->partitions[3].taken && !chat->partitions[4].taken &&
              chat->partitions[9].taken);
    tap_equal(config->sources[1]->source->options.retention_ms, 86400000);
    config_snapshot_unref(config);
}

TAP_CASE(namespaces_that_are_made_on_demand_do_not_inherit_a_source)
{
    CLEANUP(settings_done) struct settings s;
    const struct namespace_table *t;
    struct config_snapshot *config;

    tap_equal(parse(&s,
                    KAFKA
                    "namespace default { source { engine = main; topic = t } }",
                    NULL),
              0);
    config = compile(&s, true);
    t = config->apis[0].namespaces;
    tap_check(namespace_table_find(t, bytes_text("default"))->source != NULL);
    tap_check(namespace_table_find(t, bytes_text("other"))->source == NULL);
    config_snapshot_unref(config);
}

TAP_CASE(the_defaults_of_the_table_are_no_source)
{
    CLEANUP(settings_done) struct settings s;

    tap_equal(parse(&s, "", NULL), 0);
    tap_check(!settings_source_is_set(&s.namespaces[0].source));
}

TAP_CASE(only_jetstream_has_a_subject_for_the_channel)
{
#define BY_SUBJECT SOURCE("channel = \"/a/{subject}\"")
    static const char refusal[] =
        "f:9: namespace \"a\": source.channel: {subject} needs an engine with "
        "kind = nats";

    expect_good(ENGINE("nats", "") BY_SUBJECT);
    expect_refused(KAFKA BY_SUBJECT, refusal);
    expect_refused(KAFKA SOURCE("channel = \"/a/{subject:2}\""), refusal);
    expect_refused(ENGINE("postgres", "") BY_SUBJECT, refusal);
}

TAP_CASE(columns_are_fields_of_an_outbox)
{
#define COLUMNS(list) ENGINE("postgres", "") SOURCE("columns = [" list "]")
    expect_good(
        COLUMNS("\"key = a\", \"order=\", \"header:a=b\", \"header:b=b\""));
#define REFUSAL "f:9: namespace \"a\": source.columns: "
    expect_refused(KAFKA SOURCE("columns = [\"key=a\"]"),
                   REFUSAL "needs an engine with kind = postgres");
    expect_refused(COLUMNS("key"), REFUSAL "'key' is not FIELD=COLUMN");
    expect_refused(COLUMNS("\"id=a\""), REFUSAL "'id=a' is not");
    expect_refused(COLUMNS("\"=a\""), REFUSAL "'=a' is not");
    expect_refused(COLUMNS("\"header=a\""), REFUSAL "'header=a' is not");
    expect_refused(COLUMNS("\"key:x=a\""), REFUSAL "'key:x=a' is not");
    expect_refused(COLUMNS("\"payload=\""),
                   REFUSAL "'payload=' needs a column");
    expect_refused(COLUMNS("\"header:a=b\", \"header:A=c\""),
                   REFUSAL "'header:A=c' repeats a field");
}

TAP_CASE(a_wrong_engine_is_refused_with_its_line)
{
    static const char *const cases[][2] = {
        {"\nengine main { servers = [h:1] }",
         "f:2: engine \"main\": kind: required"},
        {"\nengine main { kind = nats }",
         "f:2: engine \"main\": servers: required"},
        {"engine { }", "f:1: an engine needs a name"},
        {"engine \"a b\" { }", "f:1: the name of an engine must be"},
        {KAFKA KAFKA, "f:6: engine 'main' is defined twice"},
        {ENGINE("redis", ""), "f:2: kind: 'redis' is not one of"},
        {ENGINE("nats", "pasword = " SECRET),
         "f:4: unknown setting 'pasword' of an engine; did you mean "
         "'password'?"},
        {ENGINE("nats", "database = d"),
         "f:4: engine \"main\": database: allowed only with kind = postgres"},
        {ENGINE("nats", "ca_file = f"),
         "f:4: engine \"main\": ca_file: needs tls"},
        {ENGINE("nats", "password = " SECRET "; password_file = f"),
         "f:4: engine \"main\": password_file: set either"},
        {"engine e { kind = nats\n servers = [h:1, h] }",
         "f:2: engine \"e\": servers: item 2 is not HOST:PORT"},
        {"engine e { kind = nats; servers = [h:0] }",
         "f:1: engine \"e\": servers: item 1 is not HOST:PORT"},
        {"engine e { kind = nats; servers = [nats://u:" SECRET "@h:1] }",
         "f:1: engine \"e\": servers: item 1 is not HOST:PORT; instead of a "
         "URL"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        expect_refused(cases[i][0], cases[i][1]);
    }
    expect_good(ENGINE("postgres", "database = d"));
}

TAP_CASE(options_that_the_guarantees_depend_on_are_refused)
{
    static const char *const cases[][3] = {
        {"kafka", "acks=1", "acks is not allowed"},
        {"kafka", "topic.request.required.acks=0", "request.required.acks is"},
        {"kafka", "Isolation.Level=read_uncommitted", "isolation.level is"},
        {"kafka", "group.id=" SECRET, "group.id is not allowed"},
        {"kafka", "metadata.broker.list=h", "metadata.broker.list is not"},
        {"kafka",
         "sasl.password=" SECRET,
         "sasl.password is not allowed: set password"},
        {"kafka", "acks =1", "item 1 is not NAME=VALUE"},
        {"nats", SECRET "==", "item 1 is unknown; NATS has token"},
        {"nats", SECRET, "item 1 is not NAME=VALUE"},
        {"kafka", "a=" SECRET "\", \"a=2", "items 1 and 2 set the same"},
        {"kafka", "security.protocol=plaintext", "security.protocol is not"},
        {"postgres", "sslmode=disable", "sslmode is not allowed: set tls"},
        {"postgres", "host=h", "host is not allowed: set servers"},
        {"postgres",
         "options=-c synchronous_commit=off",
         "setting synchronous_commit is not allowed"},
        {"postgres",
         "options=--Synchronous-Com\\mit=off",
         "setting synchronous_commit is not allowed"},
    };
    char text[256];
    char error[256];

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        (void)snprintf(text,
                       sizeof(text),
                       ENGINE("%s", "options = [\"%s\"]"),
                       cases[i][0],
                       cases[i][1]);
        (void)snprintf(error,
                       sizeof(error),
                       "f:4: engine \"main\": options: %s",
                       cases[i][2]);
        expect_refused(text, error);
    }
    expect_good(ENGINE("kafka", "options = [\"linger.ms=2\", \"client.id=\"]"));
    expect_good(ENGINE("nats", "options = [\"replicas=3\"]"));
    expect_good(ENGINE("postgres", "options = [\"options=-c work_mem=8MB\"]"));
}

TAP_CASE(a_wrong_source_is_refused_with_its_line)
{
    static const char *const cases[][2] = {
        {"namespace a {\n source { } }",
         "f:2: namespace \"a\": source.engine: required"},
        {"namespace a {\n source.engine = main }",
         "f:1: namespace \"a\": source.topic: required"},
        {SOURCE(""),
         "f:3: namespace \"a\": source.engine: the node's configuration file "
         "defines no engine 'main'"},
        {SOURCE("") "engine mainn { kind = nats; servers = [h:1] }",
         "f:3: namespace \"a\": source.engine: the node's configuration file "
         "defines no engine 'main'; did you mean 'mainn'?"},
        {SOURCE("publish = true") KAFKA,
         "f:4: namespace \"a\": source.publish: needs source.partitions"},
        {SOURCE("publish = true; partitions = 1\n channel = /a/b") KAFKA,
         "f:5: namespace \"a\": source.channel: not allowed with"},
        {SOURCE("take = [0]") KAFKA,
         "f:4: namespace \"a\": source.take: needs source.publish"},
        {SOURCE("segments = 2") KAFKA,
         "f:4: namespace \"a\": source.segments: needs source.publish"},
        {SOURCE("publish = true; partitions = 4\n take = []") KAFKA,
         "f:5: namespace \"a\": source.take: the list is empty"},
        {SOURCE("publish = true; partitions = 4\n take = [2-4]") KAFKA,
         "f:5: namespace \"a\": source.take has '2-4'"},
        {SOURCE("}\n durability = memory; source {") KAFKA,
         "f:5: namespace \"a\": durability: not allowed with a source"},
        {"cluster { listen = 127.0.0.1:1; secret_file = s }\n" SOURCE(
             "}\n copies = 2; source {") KAFKA,
         "f:6: namespace \"a\": copies: not allowed with a source"},
        {"namespace weir {\n source { engine = main; topic = t } }\n" KAFKA,
         "f:2: namespace \"weir\": source: not allowed"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        expect_refused(cases[i][0], cases[i][1]);
    }
}

#define TOPIC(kind, topic)                                  \
    "namespace a { source { engine = main\n topic = " topic \
    " } }\n" ENGINE(kind, "")

TAP_CASE(a_topic_must_be_valid_for_its_engine)
{
    static const char error[] = "f:2: namespace \"a\": source.topic: '";

    expect_good(TOPIC("kafka", "shop.orders-v_2"));
    expect_good(TOPIC("nats", "ORDERS_eu-1"));
    expect_refused(TOPIC("kafka", "^orders.*"), error);
    expect_refused(TOPIC("kafka", ".."), error);
    expect_refused(TOPIC("nats", "shop.orders"), error);
    expect_good(TOPIC("postgres", "\"shop.Order Events\""));
    expect_refused(TOPIC("postgres", "db.shop.orders"), error);
    expect_refused(TOPIC("postgres", "shop."), error);
}

TAP_CASE(the_engine_and_topic_of_a_sink_are_checked_with_their_lines)
{
    expect_refused("sink s {\n engine = mian\n topic = t }\n" KAFKA,
                   "f:2: sink \"s\": engine: the node's configuration file "
                   "defines no engine 'mian'; did you mean 'main'?");
    expect_refused("sink s {\n engine = main\n topic = a/b }\n" KAFKA,
                   "f:3: sink \"s\": topic: 'a/b' is not valid");
}

#define SECOND(more) "namespace b { source { engine = main\n" more " } }\n"

TAP_CASE(the_sources_of_a_file_share_256_partitions)
{
    expect_good(SOURCE("partitions = 255") SECOND("topic = u") KAFKA);
    expect_good(SOURCE("publish = true; partitions = 4096; take = [0-255, 7]")
                    KAFKA);
    expect_refused(SOURCE("partitions = 257") KAFKA,
                   "f:4: namespace \"a\": source.partitions: the sources of "
                   "this cluster would read 257 partitions");
    expect_refused(SOURCE("partitions = 256") SECOND("topic = u") KAFKA,
                   "f:7: namespace \"b\": source.partitions: the sources of "
                   "this cluster would read 257 partitions");
}

TAP_CASE(only_one_namespace_publishes_to_a_topic)
{
    expect_good(SOURCE("publish = true; partitions = 1")
                    SECOND("topic = t; channel = /b/all") KAFKA);
    expect_refused(SOURCE("publish = true; partitions = 1")
                       SECOND("topic = t; publish = true; partitions = 1")
                           KAFKA,
                   "f:8: namespace \"b\": source.topic: the namespaces \"a\" "
                   "and \"b\" both publish to 't'");
}

static unsigned quota_warnings;

static void count_warning(const char *setting, const char *reason)
{
    quota_warnings += strcmp(setting, "channels_max") == 0 &&
                      strstr(reason, "namespace \"a\"") != NULL;
}

TAP_CASE(a_limit_on_publishes_is_reported_where_nobody_can_publish)
{
    CLEANUP(settings_done) struct settings s;

    tap_equal(parse(&s, SOURCE("}\n channels_max = 9; source {") KAFKA, NULL),
              0);
    settings_doubts_tell(&s, false, count_warning);
    tap_equal(quota_warnings, 1);
    s.namespaces[0].source.publish = true;
    settings_doubts_tell(&s, false, count_warning);
    tap_equal(quota_warnings, 1);
}

TAP_MAIN()
