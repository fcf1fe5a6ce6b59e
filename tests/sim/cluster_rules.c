/* SPDX-License-Identifier: Apache-2.0 */
/* What all nodes of a simulated cluster have been told: namespaces, limits, and
 * whom to believe. The real compiler turns it into each node's snapshot. */
#include "base/check.h"
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/key/api_key.h"
#include "tests/lib/user_token.h"
#include "tests/sim/cluster_world.h"

#include <inttypes.h>
#include <sodium.h>

#define SETTLE_MS                                              \
    3000 /* short, so that removals are forgotten under faults \
          */

#define HANDLER ",\"on_subscribe.url\":\"http://backend\""
#define BY_KEY "[{\"authType\":\"API_KEY\"}]"
#define BY_EITHER \
    "[{\"authType\":\"API_KEY\"},{\"authType\":\"OPENID_CONNECT\"}]"
#define PROVIDER                                                   \
    "{\"issuer\":\"" USER_TOKEN_ISSUER "\",\"subscribe\":[\"*\"]," \
    "\"secrets\":[\"" USER_TOKEN_SECRET "\"]}"

const struct world_namespace world_namespaces[WORLD_ALL_NAMESPACES] = {
    {"quorum", NAMESPACE_QUORUM, 2, INDEX_UNLIMITED},
    {"disk", NAMESPACE_DISK, 1, INDEX_UNLIMITED},
    {"memory", NAMESPACE_MEMORY, 1, INDEX_UNLIMITED},
    {"short", NAMESPACE_QUORUM, 3, 12},
    {"live", NAMESPACE_DISK, 1, 0},
    {"prices", NAMESPACE_QUORUM, 2, INDEX_UNLIMITED},
    {"states", NAMESPACE_DISK, 1, INDEX_UNLIMITED},
};

#define VALUES(n) "/prices/" #n, "/states/" #n, "/prices/b/" #n, "/states/b/" #n

const char *const world_channels[WORLD_ALL_CHANNELS] = {
    "/quorum/a",
    "/quorum/b/c",
    "/disk/a",
    "/disk/b/c",
    "/memory/a",
    "/short/a",
    "/live/a",
    VALUES(0),
    VALUES(1),
    VALUES(2),
    VALUES(3),
    VALUES(4),
    VALUES(5),
    VALUES(6),
    VALUES(7),
    VALUES(8),
    VALUES(9),
};

static const struct shard_limits limits = {
    .head_bytes_max = 16 * 1024,
    .body_bytes_max = 64 * 1024,
    .message_bytes_max = 64 * 1024,
    .send_buffer_max = 4096,
    .subscriptions_max = 20,
    .presence_bytes_max = 1 << 20,
    .resume_bytes_max = 1 << 20,
    .resume_principal_max = 1000,
    .publishes_in_flight_max = 4,
    .publish_events_max = CLIENT_MSG_EVENTS_MAX,
    .request_timeout_ms = 5000,
    .idle_timeout_ms = 5000,
    .write_timeout_ms = 10000,
    .close_timeout_ms = 1000,
    .subscribe_pause_ms = 100,
    .keepalive_ms = WORLD_KEEPALIVE_MS,
    .connection_timeout_ms = 3 * WORLD_KEEPALIVE_MS,
};

static void make_key(struct world *w)
{
    struct api_key key = {.grants[RIGHT_PUBLISH].count = 1,
                          .grants[RIGHT_SUBSCRIBE].count = 1};
    uint8_t seed[crypto_sign_SEEDBYTES] = {7};
    uint8_t secret[crypto_sign_SECRETKEYBYTES];
    uint8_t issuer[crypto_sign_PUBLICKEYBYTES];
    struct bytes all = bytes_text("/*");
    struct buffer text;

    crypto_sign_seed_keypair(issuer, secret, seed);
    w->authority = authority_new(1);
    check(authority_trust(w->authority, issuer) == 0);
    memcpy(key.id, "sim", sizeof("sim"));
    check(channel_name_parse_grant(
              all, &key.grants[RIGHT_PUBLISH].patterns[0]) == 0);
    check(channel_name_parse_grant(
              all, &key.grants[RIGHT_SUBSCRIBE].patterns[0]) == 0);
    buffer_init(&text, API_KEY_TEXT_BYTES_MAX);
    authority_sign(&key, secret, &text);
    check(!text.overflowed);
    memcpy(w->key, text.data, text.len);
    key.grants[RIGHT_ERASE] = key.grants[RIGHT_PUBLISH];
    buffer_clear(&text);
    authority_sign(&key, secret, &text);
    memcpy(w->erase_key, text.data, text.len);
    key.grants[RIGHT_RECHECK] = key.grants[RIGHT_PUBLISH];
    buffer_clear(&text);
    authority_sign(&key, secret, &text);
    memcpy(w->recheck_key, text.data, text.len);
    buffer_done(&text);
}

const struct world_namespace *world_rules_of(const char *channel)
{
    for (size_t i = 0; i < WORLD_ALL_NAMESPACES; i++) {
        size_t len = strlen(world_namespaces[i].name);

        if (strncmp(channel + 1, world_namespaces[i].name, len) == 0) {
            return &world_namespaces[i];
        }
    }
    check_unreachable();
}

const struct world_namespace *world_rules_at(const struct world_node *n,
                                             const char *channel)
{
    return &n->namespaces[world_rules_of(channel) - world_namespaces];
}

/* It gets the promise of any other, and where it has a window, another. */
static void change(struct world *w, struct world_namespace *n)
{
    static const uint64_t windows[] = {0, 1, 12, 40, INDEX_UNLIMITED};
    const struct world_namespace *other =
        &world_namespaces[splitmix_below(&w->rules_random, WORLD_NAMESPACES)];

    n->durability = other->durability;
    n->copies = other->copies;
    if (n->window_max != INDEX_UNLIMITED) {
        n->window_max = windows[splitmix_below(
            &w->rules_random, sizeof(windows) / sizeof(windows[0]))];
    }
}

static size_t namespace_count(const struct world *w)
{
    return w->keeps_values ? WORLD_ALL_NAMESPACES : WORLD_NAMESPACES;
}

bool world_rules_expire(const struct world *w, const struct world_namespace *n)
{
    return w->ages && strcmp(n->name, "states") == 0;
}

uint64_t world_rules_interval(const struct world *w,
                              const struct world_namespace *n)
{
    return strcmp(n->name, "prices") == 0 ? w->update_interval_ms : 0;
}

static void put_namespace(const struct world *w,
                          const struct world_namespace *n,
                          bool latest,
                          struct catalog *catalog)
{
    static const char *const durabilities[] = {[NAMESPACE_QUORUM] = "quorum",
                                               [NAMESPACE_DISK] = "disk",
                                               [NAMESPACE_MEMORY] = "memory"};
    CLEANUP(buffer_done) struct buffer spec = {.cap = 1024};

    buffer_printf(&spec,
                  "{\"name\":\"%s\",\"settings\":{\"durability\":\"%s\","
                  "\"copies\":%u,\"presence\":%s,\"resume\":\"24h\","
                  "\"resume_by\":\"user\",\"resume_after_unsubscribe\":true,"
                  "\"presence_grace\":\"0\",\"presence_members_max\":0,"
                  "\"history\":%s",
                  n->name,
                  durabilities[n->durability],
                  n->copies,
                  w->sink != NULL ? "true" : "false",
                  n->window_max > 0 ? "true" : "false");
    if (n->window_max > 0 && n->window_max != INDEX_UNLIMITED) {
        buffer_printf(&spec, ",\"events_max\":%" PRIu64, n->window_max);
    }
    if (world_rules_expire(w, n)) {
        buffer_printf(&spec, ",\"age_max\":\"%ds\"", WORLD_VALUE_AGE_MS / 1000);
    }
    if (world_rules_interval(w, n) > 0) {
        buffer_printf(&spec,
                      ",\"update_interval\":\"%" PRIu64 "ms\"",
                      world_rules_interval(w, n));
    }
    buffer_text(&spec, w->rechecks ? HANDLER : "");
    buffer_text(&spec, latest ? ",\"keep\":\"latest\"}}" : "}}");
    (void)catalog_put(catalog,
                      &(struct resource){.kind = RESOURCE_NAMESPACE,
                                         .api = API_ID_DEFAULT,
                                         .name = n->name,
                                         .spec = buffer_view(&spec)});
}

static void put_source(const struct world *w,
                       uint64_t window_max,
                       struct catalog *catalog)
{
    CLEANUP(buffer_done) struct buffer spec = {.cap = 1024};

    buffer_printf(&spec,
                  "{\"name\":\"engine\",\"settings\":{"
                  "\"source.engine\":\"model\",\"source.topic\":\"t\","
                  "\"source.channel\":\"/engine/{key}\"%s",
                  w->rechecks ? HANDLER : "");
    if (window_max != INDEX_UNLIMITED) {
        buffer_printf(&spec, ",\"events_max\":%" PRIu64, window_max);
    }
    buffer_text(&spec, "}}");
    (void)catalog_put(catalog,
                      &(struct resource){.kind = RESOURCE_NAMESPACE,
                                         .api = API_ID_DEFAULT,
                                         .name = "engine",
                                         .spec = buffer_view(&spec)});
}

/* A real process has no snapshot of the previous one. Passing it here has the
 * checks of the cluster cover what the compiler reuses. */
static struct config_snapshot *compile_rules(
    const struct world *w,
    const struct world_namespace *namespaces,
    uint64_t source_window_max,
    struct config_snapshot *previous)
{
    const struct resource api = {
        .kind = RESOURCE_API,
        .api = "",
        .name = API_ID_DEFAULT,
        .spec = bytes_text("{\"eventConfig\":{\"connectionAuthModes\":" BY_KEY
                           ",\"defaultPublishAuthModes\":" BY_KEY
                           ",\"defaultSubscribeAuthModes\":" BY_EITHER "},"
                           "\"settings\":{\"cors.allowed_origins\":[],"
                           "\"auth.oidc\":{\"p\":" PROVIDER "}}}")};
    CLEANUP(catalog_done) struct catalog catalog = {0};
    struct config_snapshot *compiled;

    for (size_t i = 0; i < namespace_count(w); i++) {
        put_namespace(w, &namespaces[i], i >= WORLD_NAMESPACES, &catalog);
    }
    if (w->config_node.engine_count > 0) {
        put_source(w, source_window_max, &catalog);
    }
    (void)catalog_put(&catalog, &api);
    compiled = config_compile(&catalog, &w->config_node, previous);
    check(compiled->error_count == 0);

    /* A source compares its records after a failover, so they must last. */
    compiled->retention_ms = w->ages && !w->fails_over ? WORLD_LOG_AGE_MS : 0;
    return compiled;
}

static void compile(struct world *w, struct world_node *n)
{
    struct config_snapshot *previous = n->compiled;

    n->compiled = compile_rules(w, n->namespaces, INDEX_UNLIMITED, previous);
    config_snapshot_unref(previous);
}

struct log_window scrub_window(struct registry *r, bool of_source)
{
    static const struct world_namespace source = {
        .name = "engine", .window_max = INDEX_UNLIMITED};
    const struct world_namespace *space =
        of_source ? &source : &world_namespaces[SCRUB_NAMESPACE];
    CLEANUP(buffer_done) struct buffer value = {.cap = sizeof(uint64_t)};
    struct log_window w = {.name_space = bytes_text(space->name),
                           .channel = {.events_max = space->window_max,
                                       .bytes_max = INDEX_UNLIMITED},
                           .age_max_ms = INDEX_UNLIMITED};

    if (registry_get(r, SCRUB_WINDOW_KEY(of_source), &value) != 0) {
        struct bytes rest = buffer_view(&value);

        check(bytes_take_u64(&rest, &w.channel.events_max));
    }
    return w;
}

struct config_snapshot *world_rules_for_log(struct world_node *n)
{
    struct world_namespace namespaces[WORLD_ALL_NAMESPACES];

    memcpy(namespaces, n->namespaces, sizeof(namespaces));
    if (n->world->erases) {
        namespaces[SCRUB_NAMESPACE].window_max =
            scrub_window(n->registry, false).channel.events_max;
    }
    n->scrub.window_max = namespaces[SCRUB_NAMESPACE].window_max;
    n->scrub.source_window_max =
        scrub_window(n->registry, true).channel.events_max;
    return compile_rules(
        n->world, namespaces, n->scrub.source_window_max, n->compiled);
}

void world_rules_add_source(struct world *w)
{
    static const struct engine_settings engine = {.name = "model"};

    w->config_node.engines = &engine;
    w->config_node.engine_count = 1;
    for (size_t i = 0; i < w->count; i++) {
        compile(w, &w->nodes[i]);
    }
}

void world_rules_add_values(struct world *w)
{
    w->keeps_values = true;
    w->settings.settle_ms = SETTLE_MS;
    for (size_t i = 0; i < w->count; i++) {
        world_rules_begin(w, &w->nodes[i]);
    }
}

void world_rules_begin(struct world *w, struct world_node *n)
{
    for (size_t i = 0; i < namespace_count(w); i++) {
        struct world_namespace *told = &n->namespaces[i];

        *told = world_namespaces[i];
        if (w->rules_change && splitmix_below(&w->rules_random, 2) == 0) {
            change(w, told);
        }
        if (w->erases && i == SCRUB_NAMESPACE) {
            told->window_max = world_namespaces[i].window_max;
        }
        if (told->copies > w->count) {
            told->copies = (unsigned)w->count;
        }
    }
    compile(w, n);
}

void world_rules_init(struct world *w)
{
    /* The log's limits are not above the namespaces' defaults, which therefore
     * do not apply. A source's window has the log's age, which no run reaches.
     */
    w->config_node =
        (struct config_node){.limits = limits,
                             .auth = auth_rules_new(),
                             .log_bytes_max = 1,
                             .log = {.age_max_ms = 24 * 3600 * 1000,
                                     .default_age_ms = 24 * 3600 * 1000},
                             .copies = 1,
                             .shard_count = WORLD_SHARDS};
    for (size_t i = 0; i < w->count; i++) {
        world_rules_begin(w, &w->nodes[i]);
    }
    w->rules_random = ~w->random;
    make_key(w);
}

void world_rules_done(struct world *w)
{
    for (size_t i = 0; i < w->count; i++) {
        config_snapshot_unref(w->nodes[i].compiled);
        buffer_done(&w->nodes[i].resumes_file);
    }
    auth_rules_unref(w->config_node.auth);
    authority_free(w->authority);
}
