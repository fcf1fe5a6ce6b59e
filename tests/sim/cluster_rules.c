/* SPDX-License-Identifier: Apache-2.0 */
/* What all nodes of a simulated cluster have been told: namespaces, limits, and
 * whom to believe. */
#include "base/check.h"
#include "base/splitmix.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/client_msg.h"
#include "proto/key/api_key.h"
#include "tests/sim/cluster_world.h"

#include <sodium.h>

const struct world_namespace world_namespaces[WORLD_NAMESPACES] = {
    {"quorum", NAMESPACE_QUORUM, 2, INDEX_UNLIMITED},
    {"disk", NAMESPACE_DISK, 1, INDEX_UNLIMITED},
    {"memory", NAMESPACE_MEMORY, 1, INDEX_UNLIMITED},
    {"short", NAMESPACE_QUORUM, 3, 12},
    {"live", NAMESPACE_DISK, 1, 0},
};

const char *const world_channels[WORLD_CHANNELS] = {
    "/quorum/a",
    "/quorum/b/c",
    "/disk/a",
    "/disk/b/c",
    "/memory/a",
    "/short/a",
    "/live/a",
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
    buffer_done(&text);
}

const struct world_namespace *world_rules_of(const char *channel)
{
    for (size_t i = 0; i < WORLD_NAMESPACES; i++) {
        size_t len = strlen(world_namespaces[i].name);

        if (strncmp(channel + 1, world_namespaces[i].name, len) == 0) {
            return &world_namespaces[i];
        }
    }
    check_unreachable();
}

const struct namespace_rules *world_rules_at(const struct world_node *n,
                                             const char *channel)
{
    return namespace_table_find(&n->namespaces,
                                bytes_text(world_rules_of(channel)->name));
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

void world_rules_begin(struct world *w, struct world_node *n)
{
    namespace_table_done(&n->namespaces);
    for (size_t i = 0; i < WORLD_NAMESPACES; i++) {
        struct world_namespace told = world_namespaces[i];
        struct namespace_rules rules;

        if (w->rules_change && splitmix_below(&w->rules_random, 2) == 0) {
            change(w, &told);
        }
        rules = (struct namespace_rules){
            .durability = told.durability,
            .copies = told.copies < w->count ? told.copies : (unsigned)w->count,
            .presence = w->sink != NULL,
            .resume_ms = NAMESPACE_RESUME_MS_MAX,
            .history = told.window_max > 0};
        n->windows[i] =
            (struct log_window){.name_space = bytes_text(told.name),
                                .channel = {.events_max = told.window_max,
                                            .bytes_max = INDEX_UNLIMITED},
                                .age_max_ms = INDEX_UNLIMITED};
        rules.window = n->windows[i];
        n->namespace_rules[i] = rules;
        namespace_table_add(&n->namespaces, &n->namespace_rules[i]);
    }
}

void world_rules_init(struct world *w)
{
    for (size_t i = 0; i < w->count; i++) {
        world_rules_begin(w, &w->nodes[i]);
    }
    w->rules_random = ~w->random;
    w->rules_change = splitmix_below(&w->rules_random, 4) == 0;
    w->limits = limits;
    make_key(w);
}

void world_rules_done(struct world *w)
{
    for (size_t i = 0; i < w->count; i++) {
        namespace_table_done(&w->nodes[i].namespaces);
        buffer_done(&w->nodes[i].resumes_file);
    }
    authority_free(w->authority);
}
