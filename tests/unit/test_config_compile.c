/* SPDX-License-Identifier: Apache-2.0 */
/* The incremental compiler: a change reaches all that depends on it, gives the
 * same snapshot as a compile from scratch, and leaves the rest shared. */
#include "base/cleanup.h"
#include "src/config/catalog/change.h"
#include "src/node/config/config_sink.h"
#include "tests/lib/snapshot_text.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define SCRATCH(name) \
    CLEANUP(buffer_done) struct buffer name = {.cap = SIZE_MAX / 4}

/* JSON is written with single quotes here. */
#define A API_ID_PREFIX "aaaaaaaaaaaaaaaaaaaaaa"
#define B API_ID_PREFIX "bbbbbbbbbbbbbbbbbbbbbb"
#define KEY "{'authType':'API_KEY'}"
#define IAM "{'authType':'AWS_IAM'}"
#define API_WITH(providers)                                       \
    "{'name':'x','eventConfig':{'authProviders':[" providers "]," \
    "'connectionAuthModes':[" KEY "],"                            \
    "'defaultPublishAuthModes':[" KEY "],"                        \
    "'defaultSubscribeAuthModes':[" KEY "]}}"
#define HTTP(url) "{'type':'HTTP','httpConfig':{'endpoint':'" url "'}}"
#define CALLS(behavior, source)                                 \
    "'handlerConfigs':{'onPublish':{'behavior':'" behavior "'," \
    "'integration':{'dataSourceName':'" source "'}}}"
#define EXPORTS "{'onPublish':'object'}"

struct item {
    enum resource_kind kind;
    const char *api;
    const char *name;
    const char *spec; /* NULL: remove it */
    const char *made;
};

static const struct item initial[] = {
    {RESOURCE_FUNCTION, "", "f", "{'settings':{'url':'http://f1'}}", ""},
    {RESOURCE_API, "", A, API_WITH(KEY "," IAM), ""},
    {RESOURCE_API, "", B, API_WITH(KEY), ""},
    {RESOURCE_DOMAIN, "", "d.example", "{}", ""},
    {RESOURCE_KEY, A, "k", "{}", "{'key':'one','expires':1}"},
    {RESOURCE_SOURCE, A, "web", HTTP("http://web1"), ""},
    {RESOURCE_SOURCE,
     A,
     "lambda",
     "{'type':'AWS_LAMBDA','lambdaConfig':{'lambdaFunctionArn':"
     "'arn:aws:lambda:us-east-1:000000000000:function:f'}}",
     ""},
    {RESOURCE_NAMESPACE, A, "bus", "{}", ""},
    {RESOURCE_NAMESPACE, A, "direct", "{" CALLS("DIRECT", "lambda") "}", ""},
    {RESOURCE_NAMESPACE,
     A,
     "emits",
     "{'codeHandlers':'c','settings':{'on_publish.channel':'/bus/a'}}",
     EXPORTS},
    {RESOURCE_NAMESPACE,
     A,
     "http",
     "{'codeHandlers':'c'," CALLS("CODE", "web") "}",
     EXPORTS},
    {RESOURCE_NAMESPACE, A, "iam", "{'publishAuthModes':[" IAM "]}", ""},
    {RESOURCE_NAMESPACE, A, "sunk", "{}", ""},
    {RESOURCE_NAMESPACE, B, "other", "{}", ""},
    {RESOURCE_SINK,
     A,
     "out",
     "{'settings':{'url':'http://sink','channels':['/sunk/*']}}",
     ""},
};

static const struct step {
    struct item item;
    const char *shows;    /* in the snapshot's text, and not before */
    const char *replaced; /* the namespace or sink that is not shared */
    const char *also;     /* a second one */
} steps[] = {
    {{RESOURCE_SOURCE, A, "web", HTTP("http://web2"), ""},
     "http://web2",
     "http",
     ""},
    {{RESOURCE_SOURCE, A, "web", NULL, ""},
     "error http: handlerConfigs.onPublish: the data source does not exist",
     "http",
     ""},
    {{RESOURCE_FUNCTION, "", "f", "{'settings':{'url':'http://f2'}}", ""},
     "http://f2",
     "direct",
     ""},
    {{RESOURCE_API, "", A, API_WITH(KEY), ""},
     "error iam: publishAuthModes: AWS_IAM is not among",
     "iam",
     ""},
    {{RESOURCE_NAMESPACE, A, "sunk", NULL, ""},
     "error out: channels: there is no namespace",
     "sunk",
     "out"},
    {{RESOURCE_NAMESPACE, A, "sunk", "{'settings':{'events_max':7}}", ""},
     "events=7 ",
     "sunk",
     ""},
    {{RESOURCE_NAMESPACE, A, "bus", NULL, ""},
     "error emits: on_publish: channel: expected",
     "bus",
     "emits"},
    {{RESOURCE_ASSOCIATION, A, "d.example", "{}", ""},
     " domain=d.example",
     "",
     ""},
    {{RESOURCE_DOMAIN, "", "e.example", "{}", ""},
     " unassociated=e.example",
     "",
     ""},
    {{RESOURCE_KEY, A, "k", "{}", "{'key':'one','expires':2}"},
     " key=2000,",
     "",
     ""},
};

struct bench {
    struct catalog catalog;
    struct config_node node;
    struct config_snapshot *config;
};

static struct bytes json_of(const char *text, struct buffer *out)
{
    for (; *text != '\0'; text++) {
        buffer_u8(out, *text == '\'' ? '"' : (uint8_t)*text);
    }
    return buffer_view(out);
}

static void put(struct catalog *c, const struct item *item)
{
    struct resource r = {
        .kind = item->kind, .api = item->api, .name = item->name};
    SCRATCH(spec);
    SCRATCH(made);

    if (item->spec == NULL) {
        catalog_remove(c, catalog_same(c, &r));
        return;
    }
    r.spec = json_of(item->spec, &spec);
    r.made = json_of(item->made, &made);
    (void)catalog_put(c, &r);
}

static void fill(struct catalog *c)
{
    for (size_t i = 0; i < sizeof(initial) / sizeof(initial[0]); i++) {
        put(c, &initial[i]);
    }
    catalog_imply(c);
}

static void bench_init(struct bench *b)
{
    *b = (struct bench){.node = {.auth = auth_rules_new(),
                                 .log.default_age_ms = 24 * 3600 * 1000,
                                 .shard_count = 1}};
    fill(&b->catalog);
    b->config = config_compile(&b->catalog, &b->node, NULL);
    if (b->config->error_count > 0) {
        tap_equal_text(bytes_text(b->config->errors[0]->why.text), "");
    }
}

static void bench_done(struct bench *b)
{
    config_snapshot_unref(b->config);
    auth_rules_unref(b->node.auth);
    catalog_done(&b->catalog);
}

static const char *text_of(const struct config_snapshot *s, struct buffer *out)
{
    snapshot_text(s, out);
    buffer_u8(out, '\0');
    return (const char *)out->data;
}

static bool shows(const struct config_snapshot *s, const char *part)
{
    SCRATCH(text);

    return strstr(text_of(s, &text), part) != NULL;
}

/* Compile incrementally, and compare that with a compile from scratch. */
static struct config_snapshot *compile(const struct catalog *c,
                                       const struct config_node *node,
                                       const struct config_snapshot *previous)
{
    struct config_snapshot *next = config_compile(c, node, previous);
    struct config_snapshot *scratch = config_compile(c, node, NULL);
    SCRATCH(got);
    SCRATCH(wanted);

    tap_equal_text(bytes_text(text_of(next, &got)), text_of(scratch, &wanted));
    config_snapshot_unref(scratch);
    return next;
}

/* The compiled namespace or sink, or NULL. */
static const void *find(const struct config_snapshot *s,
                        const struct item *item)
{
    char scoped[CHANNEL_NAME_NAMESPACE_BYTES_MAX + 1];

    if (item->kind == RESOURCE_SINK) {
        return config_sink_find(s->sinks, s->sink_count, item->name);
    }
    (void)snprintf(scoped, sizeof(scoped), "%s.%s", item->api, item->name);
    for (size_t i = 0; i < s->api_count; i++) {
        if (strcmp(s->apis[i].api.id, item->api) == 0) {
            return namespace_table_find(s->apis[i].namespaces,
                                        bytes_text(scoped));
        }
    }
    return NULL;
}

static void check_shared(const struct config_snapshot *before,
                         const struct config_snapshot *next,
                         const char *replaced,
                         const char *also)
{
    for (size_t i = 0; i < sizeof(initial) / sizeof(initial[0]); i++) {
        const struct item *item = &initial[i];

        if (item->kind == RESOURCE_NAMESPACE || item->kind == RESOURCE_SINK) {
            bool differs = strcmp(item->name, replaced) == 0 ||
                           strcmp(item->name, also) == 0;

            tap_check(find(before, item) != NULL);
            if ((find(before, item) != find(next, item)) != differs) {
                tap_fail(__FILE__, __LINE__, item->name);
            }
        }
    }
}

static void check_step(const struct step *step)
{
    CLEANUP(bench_done) struct bench b;
    CLEANUP(catalog_done) struct catalog original = {0};
    struct config_snapshot *next;
    struct config_snapshot *undone;

    printf("# %s\n", step->shows);
    bench_init(&b);
    put(&b.catalog, &step->item);
    next = compile(&b.catalog, &b.node, b.config);
    tap_check(!shows(b.config, step->shows) && shows(next, step->shows));
    check_shared(b.config, next, step->replaced, step->also);
    tap_equal(config_compile_new_error(next, b.config, true) != NULL,
              strncmp(step->shows, "error ", 6) == 0);
    tap_check(config_compile_new_error(next, next, true) == NULL);

    fill(&original);
    undone = compile(&original, &b.node, next);
    config_snapshot_unref(next);
    tap_check(undone->error_count == 0 && !shows(undone, step->shows));
    config_snapshot_unref(undone);
}

TAP_CASE(a_change_and_its_reversal_reach_only_what_depends_on_them)
{
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        check_step(&steps[i]);
    }
}

TAP_CASE(a_new_revision_of_the_node_reaches_every_api)
{
    CLEANUP(bench_done) struct bench b;
    struct config_snapshot *next;

    bench_init(&b);
    b.node.limits.keepalive_ms = 1234;
    b.node.revision++;
    next = compile(&b.catalog, &b.node, b.config);
    tap_equal(next->api_count, 3);
    for (size_t i = 0; i < next->api_count; i++) {
        tap_equal(next->apis[i].limits->keepalive_ms, 1234);
        tap_check(next->apis[i].api.metrics == b.config->apis[i].api.metrics);
    }
    check_shared(b.config, next, "", "");
    config_snapshot_unref(next);
}

TAP_CASE(a_sink_that_another_node_created_earlier_is_compiled_again)
{
    CLEANUP(bench_done) struct bench b;

    bench_init(&b);
    for (uint64_t created_s = 2; created_s > 0; created_s--) {
        struct resource r = *catalog_first(&b.catalog, RESOURCE_SINK, NULL);
        struct config_snapshot *next;

        r.created_s = created_s;
        catalog_put(&b.catalog, &r);
        next = compile(&b.catalog, &b.node, b.config);
        tap_equal(next->sinks[0]->created_ms, created_s * 1000);
        config_snapshot_unref(b.config);
        b.config = next;
    }
}

static struct resource *added_sink(const char *name, const char *url)
{
    SCRATCH(spec);

    buffer_printf(
        &spec,
        "{\"name\":\"s\",\"url\":\"%s\",\"format\":\"json\","
        "\"channels\":[\"/default/*\"],\"headers\":[],\"secrets\":[],"
        "\"timeout_ms\":1000,\"concurrency_max\":3,\"batch_events_max\":12,"
        "\"batch_bytes_max\":8000,\"batch_wait_ms\":15,\"retry_min_ms\":10,"
        "\"retry_max_ms\":500,\"tries_max\":2,\"parked_max\":10000}",
        url);
    return resource_new(&(struct resource){
        .kind = RESOURCE_SINK, .name = name, .spec = buffer_view(&spec)});
}

TAP_CASE(an_added_sink_follows_its_definition_unless_the_catalog_hides_it)
{
    static const char *const urls[] = {"http://added1", "http://added2"};
    CLEANUP(bench_done) struct bench b;

    bench_init(&b);
    for (size_t i = 0; i < 2; i++) {
        struct catalog_list *added = &b.catalog.added_sinks;
        struct config_snapshot *next;

        catalog_list_add(added, added_sink("more/", urls[i]));
        catalog_list_add(added, added_sink("out/", "http://hidden"));
        next = compile(&b.catalog, &b.node, b.config);
        catalog_list_free(added);
        tap_equal(next->sink_count, 2);
        tap_check(shows(next, urls[i]) && !shows(next, "http://hidden"));
        check_shared(b.config, next, "", "");
        config_snapshot_unref(b.config);
        b.config = next;
    }
}

static int try_code(void *context,
                    struct bytes code,
                    bool any_syntax,
                    enum handler_kind ret[HANDLER_OPERATIONS],
                    struct why *why)
{
    (void)code, (void)why;
    buffer_text(context, any_syntax ? "any " : "strict ");
    ret[HANDLER_PUBLISH] = HANDLER_FUNCTION;
    ret[HANDLER_SUBSCRIBE] = HANDLER_NONE;
    return 0;
}

TAP_CASE(the_tag_any_syntax_reaches_the_trial_and_the_compiled_code)
{
    static const char *const specs[] = {
        "{'codeHandlers':'c'}",
        "{'codeHandlers':'c','tags':{'weir:any_syntax':'true'}}"};
    SCRATCH(trials);
    const struct change_world world = {.context = &trials,
                                       .try_code = try_code};
    struct change change = {.world = &world};
    CLEANUP(bench_done) struct bench b;

    bench_init(&b);
    catalog_draft(&change.catalog, &b.catalog);
    for (size_t i = 0; i < 2; i++) {
        const struct item item = {
            .kind = RESOURCE_NAMESPACE, .api = B, .name = "other"};
        AUTO_FREE char *use = handler_code_use(
            B ".other", HANDLER_CODE_FILE, bytes_text("c"), i == 1);
        SCRATCH(spec);
        const struct resource wish = {.kind = item.kind,
                                      .api = item.api,
                                      .name = item.name,
                                      .spec = json_of(specs[i], &spec)};
        const struct namespace_rules *rules;
        struct config_snapshot *next;

        tap_check(change_put(&change, &wish) != NULL);
        next = compile(&change.catalog, &b.node, b.config);
        rules = find(next, &item);
        tap_equal_text(bytes_text(rules->handler->code->options.code), use);
        config_snapshot_unref(b.config);
        b.config = next;
    }
    tap_equal_text(buffer_view(&trials), "strict any ");
    catalog_done(&change.catalog);
}

TAP_CASE(a_namespace_with_an_error_keeps_its_window_of_values)
{
    static const struct {
        const char *spec;
        size_t count;
        bool source;
    } cases[] = {
        {"{'tags':{'weir:keep':'latest'}}", 0, false},
        {"{'tags':{'weir:new':'1'}}", 0, false},
        {"{'tags':{'weir:new':'1','weir:keep':'latest'}}", 1, false},
        {"{'tags':{'weir:keep':'latest','weir:source.topic':'t'}}", 1, true},
        {"{'settings':{'keep':'latest','source.topic':'t'}}", 1, true},
    };
    CLEANUP(bench_done) struct bench b;

    bench_init(&b);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct config_snapshot *s;

        put(&b.catalog,
            &(struct item){RESOURCE_NAMESPACE, B, "v", cases[i].spec, ""});
        s = compile(&b.catalog, &b.node, b.config);
        tap_equal(s->unserved_count, cases[i].count);
        if (s->unserved_count > 0) {
            tap_equal_text(s->unserved->name_space, B ".v");
            tap_check(s->unserved->channel.latest);
            tap_equal(s->unserved->channel.source, cases[i].source);
        }
        config_snapshot_unref(s);
    }
}

TAP_MAIN()
