/* SPDX-License-Identifier: Apache-2.0 */
/* AWS's members are read first, then the settings and tags, which override
 * them. What the code exports decides whether a hook's backend is the handler
 * itself or the data source of request() and response(). */
#include "src/config/compile/compile_kinds.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "proto/json/json_value.h"
#include "src/config/catalog/grounds.h"
#include "src/config/compile/compile_aws.h"
#include "src/config/settings/settings_json.h"
#include "src/config/settings/settings_source.h"
#include "src/config/settings/settings_value.h"
#include "src/node/config/undeclared.h"

static const struct {
    const char *name;
    const char *section;
    const char *url;
} hooks[HANDLER_OPERATIONS] = {
    {"on_publish", "on_publish.", "on_publish.url"},
    {"on_subscribe", "on_subscribe.", "on_subscribe.url"},
};

/* Give one hook the backend of a data source. */
static int read_source(struct compile_context *c,
                       const struct resource *source,
                       size_t operation,
                       struct settings_namespace *n)
{
    const struct settings_table *table = &settings_titled_namespace;
    const char *section = hooks[operation].section;
    struct bytes endpoint = json_value_at(source->spec, "httpConfig.endpoint");
    struct bytes override = json_value_find(source->spec, "endpoint");
    int rc = 0;

    if (endpoint.len > 0) {
        rc = settings_json_set(table,
                               hooks[operation].url,
                               override.len > 0 ? override : endpoint,
                               n,
                               &c->why);
    } else if (json_value_find(source->spec, "lambdaConfig").len > 0) {
        rc = compile_entry_function(
            c, source, table, section, n, &n->hooks[operation].unknown);
    }
    return rc != 0
               ? rc
               : settings_json_read(table,
                                    section,
                                    json_value_find(source->spec, "settings"),
                                    n,
                                    &c->why);
}

static struct bytes hook_config(const struct compile_context *c,
                                size_t operation)
{
    return json_value_find(json_value_find(c->resource->spec, "handlerConfigs"),
                           grounds_handlers[operation]);
}

static bool is_direct(struct bytes config)
{
    return json_value_is(json_value_find(config, "behavior"), "DIRECT");
}

/* Read one member of handlerConfigs. A handler that is a plain function calls
 * no data source. */
static int read_hook(struct compile_context *c,
                     size_t operation,
                     struct settings_namespace *n,
                     size_t *direct_count,
                     const struct resource **ret_source)
{
    const char *name = grounds_handlers[operation];
    struct bytes config = hook_config(c, operation);
    struct bytes exported = json_value_find(c->resource->made, name);
    AUTO_FREE char *source_name =
        json_value_string(json_value_at(config, "integration.dataSourceName"));
    const struct resource *source =
        source_name != NULL
            ? compile_entry_find(c, RESOURCE_SOURCE, source_name)
            : NULL;
    bool direct = is_direct(config);

    if (!direct && exported.len > 0) {
        n->code_kinds[operation] = json_value_is(exported, "object")
                                       ? HANDLER_SOURCE
                                       : HANDLER_FUNCTION;
    }
    if (config.len == 0) {
        return 0;
    }
    if (source == NULL) {
        return compile_entry_refuse(
            c,
            "handlerConfigs.%s: the data source does not exist in this API",
            name);
    }
    if (direct &&
        !json_value_is(json_value_find(source->spec, "type"), "AWS_LAMBDA")) {
        return compile_entry_refuse(c,
                                    "handlerConfigs.%s: DIRECT needs a data "
                                    "source of the type AWS_LAMBDA",
                                    name);
    }
    if (!direct && n->code == NULL) {
        return compile_entry_refuse(
            c, "handlerConfigs.%s: CODE needs codeHandlers", name);
    }
    if (direct &&
        json_value_is(
            json_value_at(config, "integration.lambdaConfig.invokeType"),
            "EVENT")) {
        n->hooks[operation].invoke = HANDLER_EVENT;
    }
    *direct_count += direct;
    *ret_source =
        direct || n->code_kinds[operation] == HANDLER_SOURCE ? source : NULL;
    return *ret_source != NULL ? read_source(c, source, operation, n) : 0;
}

/* A limit on what is stored does not ask for it to be shown. */
static bool asks_for_past(struct bytes spec,
                          const struct namespace_rules *rules)
{
    return rules->keep == NAMESPACE_KEEP_LATEST || rules->replay_ms > 0 ||
           json_value_at(spec, "tags.weir:history").len > 0 ||
           json_value_at(spec, "settings.history").len > 0;
}

static int read_namespace(
    struct compile_context *c,
    struct settings_namespace *n,
    const struct resource *ret_sources[HANDLER_OPERATIONS])
{
    struct bytes spec = c->resource->spec;
    size_t direct_count = 0;

    n->code = json_value_string(json_value_find(spec, "codeHandlers"));
    if (compile_entry_modes(
            c, spec, "publishAuthModes", &n->rules.publish_modes) != 0 ||
        compile_entry_modes(
            c, spec, "subscribeAuthModes", &n->rules.subscribe_modes) != 0) {
        return RC_MALFORMED;
    }
    for (size_t i = 0; i < HANDLER_OPERATIONS; i++) {
        if (read_hook(c, i, n, &direct_count, &ret_sources[i]) != 0) {
            return RC_MALFORMED;
        }
    }
    if (direct_count == HANDLER_OPERATIONS && n->code != NULL) {
        return compile_entry_refuse(
            c, "codeHandlers: not allowed when both handlers are DIRECT");
    }
    if (settings_json_spec(&settings_titled_namespace, spec, n, &c->why) != 0) {
        return RC_MALFORMED;
    }
    /* Only AWS's requests and templates create other APIs, and at AWS a client
     * cannot read what was published before it subscribed. */
    n->rules.hides_past = strcmp(c->resource->api, API_ID_DEFAULT) != 0 &&
                          !asks_for_past(spec, &n->rules);
    return 0;
}

/* A zero limit disables history, and a limit above the log's is ignored. */
static void settle_retention(struct namespace_rules *rules,
                             const struct config_node *node)
{
    struct log_window *w = &rules->window;

    if (w->age_max_ms == SETTINGS_UNSET) {
        w->age_max_ms = node->log.default_age_ms;
    } else {
        rules->stated_age_ms = w->age_max_ms;
    }
    if (w->age_max_ms == 0 || w->channel.events_max == 0 ||
        w->channel.bytes_max == 0) {
        rules->history = false;
    }
    if (!rules->history) {
        w->channel.events_max = 0;
    }
    if (w->channel.bytes_max >= node->log_bytes_max) {
        w->channel.bytes_max = INDEX_UNLIMITED;
    }
    /* Without history, the log still keeps events for sinks. */
    rules->source_age_ms = w->age_max_ms > 0
                               ? smaller(w->age_max_ms, node->log.age_max_ms)
                               : node->log.default_age_ms;
    if (!rules->history || w->age_max_ms >= node->log.age_max_ms) {
        w->age_max_ms = INDEX_UNLIMITED;
    }
}

/* An implicit namespace that replaces a declared one must not expire its
 * events: the file may only be cut short. */
static void inherit_window(const struct compile_context *c,
                           struct namespace_rules *rules)
{
    struct log_window *w = &rules->window;
    struct undeclared u;

    if (c->resource->implied &&
        undeclared_find(c->catalog->undeclared, w->name_space, &u) &&
        window_shortened_by(&u.window, w) != NULL) {
        w->age_max_ms = u.window.age_max_ms;
        w->channel = u.window.channel;
        w->channel.source = 0;
        rules->keep =
            w->channel.latest ? NAMESPACE_KEEP_LATEST : NAMESPACE_KEEP_ALL;
    }
}

/* NULL: the namespace can keep values. A default never counts as set. */
static const char *latest_fault(const struct namespace_rules *rules)
{
    const struct log_window *w = &rules->window;

    if (bytes_equal_text(w->name_space, NAMESPACE_SYSTEM)) {
        return "keep: latest is not allowed in the namespace "
               "\"" NAMESPACE_SYSTEM "\", which holds the node's own events";
    }
    if (!rules->history) {
        return "history: must be true with keep = latest, because values are "
               "stored";
    }
    if (w->age_max_ms == 0) {
        return "age_max: 0 is not allowed with keep = latest; omit it for "
               "values that never expire";
    }
    if (w->channel.events_max != SETTINGS_TYPES_EVENTS &&
        w->channel.events_max != 1) {
        return "events_max: not allowed with keep = latest, because each "
               "channel keeps one value";
    }
    if (w->channel.bytes_max != SETTINGS_TYPES_BYTES) {
        return "bytes_max: not allowed with keep = latest, because each "
               "channel keeps one value; log_bytes_max limits them all";
    }
    return NULL;
}

/* `replay` is ignored instead of refused, as a development node sets it. */
static int settle_latest(struct compile_context *c,
                         struct namespace_rules *rules)
{
    struct log_window *w = &rules->window;
    const char *fault = latest_fault(rules);

    if (fault != NULL) {
        return compile_entry_refuse(c, "%s", fault);
    }
    if (w->age_max_ms == SETTINGS_UNSET) {
        w->age_max_ms = INDEX_UNLIMITED;
    }
    rules->source_age_ms = w->age_max_ms;
    w->channel.latest = true;
    w->channel.events_max = 1;
    w->channel.bytes_max = INDEX_UNLIMITED;
    for (size_t i = 0; rules->source != NULL && i < rules->source->count; i++) {
        const struct source_partition *p = &rules->source->partitions[i];

        w->channel.source ^= p->taken ? p->origin : 0;
    }
    rules->replay_ms = 0;
    return 0;
}

/* NULL: the hook's settings agree with what the code exports for it. */
static const char *contradiction(const struct settings_hook *hook,
                                 enum handler_kind exported)
{
    bool has_url = hook->backend.url != NULL || hook->backend.aws != NULL;

    if (exported != HANDLER_SOURCE && hook->table != NULL) {
        return "table: needs code with request() and response()";
    }
    if (exported == HANDLER_FUNCTION && has_url) {
        return "url: not allowed, because the code handles this hook without a "
               "data source";
    }
    if (exported != HANDLER_SOURCE && hook->channel != NULL) {
        return "channel: needs code with request() and response()";
    }
    if (hook->invoke == HANDLER_EVENT &&
        (exported != HANDLER_NONE || !has_url)) {
        return "invoke: event needs a url and cannot be used with code for "
               "this hook";
    }
    if (!has_url && (hook->backend.headers.count > 0 ||
                     backend_auth_used(&hook->backend.auth))) {
        return "needs a url";
    }
    return NULL;
}

static const char *scope_of(const struct resource *r)
{
    return strcmp(r->api, API_ID_DEFAULT) != 0 ? r->api : "";
}

static bool read_bus(struct compile_context *c,
                     const char *channel,
                     struct channel_name *ret)
{
    AUTO_FREE char *name = NULL;

    if (channel_name_parse(bytes_text(channel), ret) != 0) {
        return false;
    }
    name = texts_string(channel_name_namespace(ret));
    return compile_entry_find(c, RESOURCE_NAMESPACE, name) != NULL &&
           channel_name_scope(ret, scope_of(c->resource));
}

static int make_hook(struct compile_context *c,
                     struct settings_namespace *n,
                     size_t operation)
{
    struct settings_hook *given = &n->hooks[operation];
    struct handler *h = n->rules.handler;
    struct handler_hook *hook = &h->hooks[operation];
    const char *wrong = contradiction(given, hook->kind);

    if (given->channel != NULL && !read_bus(c, given->channel, &hook->bus)) {
        wrong = "channel: expected a channel in a configured namespace";
    }
    if (wrong != NULL) {
        return compile_entry_refuse(c, "%s", wrong);
    }
    hook->invoke = given->invoke;
    hook->fail = given->fail;

    /* AWS does not pass on the error of a DIRECT handler, so functions that
     * were written for it put the text of any exception there. */
    hook->hides_error = is_direct(hook_config(c, operation));
    if (given->backend.url == NULL && given->backend.aws == NULL) {
        return 0;
    }
    given->backend.breaks = true;
    given->backend.status_only = given->invoke == HANDLER_EVENT;
    hook->backend =
        backend_new(h->name, hooks[operation].name, &given->backend);
    hook->kind = hook->kind == HANDLER_NONE ? HANDLER_DIRECT : hook->kind;
    return compile_entry_backend(c, &given->backend, true);
}

static void make_code(struct settings_namespace *n, struct handler *h)
{
    AUTO_FREE char *use = handler_code_use(
        h->name, HANDLER_CODE_FILE, bytes_text(n->code), n->any_syntax);
    struct backend_options o = {.code = use, .concurrency_max = UINT64_MAX};

    for (int i = 0; i < HANDLER_OPERATIONS; i++) {
        h->hooks[i].kind = n->code_kinds[i];
        o.timeout_ms = larger(o.timeout_ms, n->hooks[i].backend.timeout_ms);
    }
    h->code = backend_new(h->name, "code", &o);
}

static int make_source(struct compile_context *c, struct settings_namespace *n)
{
    struct source_rules *source;

    if (!settings_source_is_set(&n->source)) {
        return 0;
    }
    if (settings_source_compile(n, &source, &c->why) != 0) {
        return RC_MALFORMED;
    }
    n->rules.source = source;
    n->rules.copies = 1; /* the engine holds the others */
    compile_entry_engine(
        c, "source.", n->source.engine, n->source.topic, &n->source);
    return 0;
}

static int compile_namespace(struct compile_context *c, void *value)
{
    const struct resource *r = c->resource;
    struct settings_namespace *n = value;
    struct namespace_rules *rules = &n->rules;
    const struct resource *sources[HANDLER_OPERATIONS] = {0};

    if (settings_types_namespace_init(
            n, scope_of(r), bytes_text(r->name), &c->why) != 0 ||
        read_namespace(c, n, sources) != 0 || make_source(c, n) != 0) {
        return RC_MALFORMED;
    }
    if (rules->keep == NAMESPACE_KEEP_ALL) {
        settle_retention(rules, c->node);
        inherit_window(c, rules);
    } else if (settle_latest(c, rules) != 0) {
        return RC_MALFORMED;
    }
    if (c->node->retention_only) {
        return 0;
    }
    if (rules->copies > 1 && c->node->copies == 0) {
        return compile_entry_refuse(
            c, "copies: a value above 1 needs cluster.listen");
    }
    if (rules->abandon_ms > 0 && rules->abandon_ms < 1000) {
        return compile_entry_refuse(
            c, "abandon_after: must be at least 1s, or 0 for never");
    }
    if (rules->update_interval_ms > 0 && rules->keep != NAMESPACE_KEEP_LATEST) {
        return compile_entry_refuse(c, "update_interval: needs keep = latest");
    }
    if (rules->presence_events &&
        !bytes_equal_text(rules->window.name_space, NAMESPACE_SYSTEM)) {
        return compile_entry_refuse(
            c,
            "presence_events: set it in the namespace \"%s\"",
            NAMESPACE_SYSTEM);
    }
    rules->copies = rules->copies != 0 ? rules->copies : c->node->copies;
    namespace_inherit_limit(rules, &c->node->user_limit);
    rules->name = hash_checksum(rules->window.name_space);
    rules->handler =
        handler_new(rules->window.name_space, n->handler_queue_bytes_max);
    if (n->code != NULL) {
        make_code(n, rules->handler);
    }
    for (size_t i = 0; i < HANDLER_OPERATIONS; i++) {
        if (compile_aws_hook(c, sources[i], &n->hooks[i]) != 0 ||
            make_hook(c, n, i) != 0) {
            return why_wrap(&c->why, RC_MALFORMED, "%s", hooks[i].name);
        }
    }
    rules->metrics_slot =
        namespace_metrics_take(&c->metrics_slots, rules->window.name_space);
    return 0;
}

static void namespace_done(void *value)
{
    settings_types_namespace_done(value);
}

static int compile_source(struct compile_context *c, void *value)
{
    static const char *const configs[][2] = {
        {"AWS_LAMBDA", "lambdaConfig"},
        {"AMAZON_DYNAMODB", "dynamodbConfig"},
        {"HTTP", "httpConfig"},
        {"AMAZON_EVENTBRIDGE", "eventBridgeConfig"},
    };
    CLEANUP(settings_types_namespace_done) struct settings_namespace user = {0};
    struct bytes spec = c->resource->spec;

    (void)value;
    for (size_t i = 0; i < sizeof(configs) / sizeof(configs[0]); i++) {
        if (json_value_is(json_value_find(spec, "type"), configs[i][0]) !=
            (json_value_find(spec, configs[i][1]).len > 0)) {
            return compile_entry_refuse(
                c,
                "the type %s and %s must be used together",
                configs[i][0],
                configs[i][1]);
        }
    }
    if (compile_aws_check(c) != 0) {
        return RC_MALFORMED;
    }
    /* A data source's settings are those of a hook. */
    settings_value_begin(&settings_titled_namespace, &user);
    if (read_source(c, c->resource, HANDLER_PUBLISH, &user) != 0) {
        return RC_MALFORMED;
    }
    return user.hooks[HANDLER_PUBLISH].backend.url != NULL
               ? compile_entry_backend(
                     c, &user.hooks[HANDLER_PUBLISH].backend, false)
               : 0;
}

static int compile_function(struct compile_context *c, void *value)
{
    const struct settings_table *table = &settings_titled_function;
    struct settings_function f = {0};
    int rc;

    (void)value;
    settings_value_begin(table, &f);
    rc = settings_json_spec(table, c->resource->spec, &f, &c->why);
    rc = rc != 0 ? rc : compile_entry_backend(c, &f.backend, false);
    settings_value_free(table, &f);
    return rc;
}

const struct compile_kind compile_namespace_kind = {
    compile_namespace, sizeof(struct settings_namespace), namespace_done};
const struct compile_kind compile_namespace_source_kind = {.compile =
                                                               compile_source};
const struct compile_kind compile_namespace_function_kind = {
    .compile = compile_function};
