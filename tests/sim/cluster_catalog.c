/* SPDX-License-Identifier: Apache-2.0 */
/* A stack exports the number of its generation. One generation differs from the
 * one before in little, as that is when two that were made apart could mix. */
#include "tests/sim/cluster_catalog.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/splitmix.h"
#include "base/text.h"
#include "cluster/shared/registry.h"
#include "proto/json/json_value.h"
#include "src/config/template/stack.h"
#include "tests/lib/snapshot_text.h"
#include "tests/sim/cluster_excuse.h"

#include <sodium.h>
#include <stdio.h>

#define CHANGE_EVERY 300 /* steps of a node */
#define KEEP_EVERY 30
#define REQUEST_BYTES_MAX ((size_t)1 << 20)
#define UNSETTLED(...) (snprintf(ret, CHECK_TEXT_BYTES, __VA_ARGS__), false)

#define BY_KEY "[{\"AuthType\":\"API_KEY\"}]"
#define IN_API "\"ApiId\":{\"Fn::GetAtt\":[\"P0\",\"ApiId\"]},"

enum {
    PART_API,
    PART_LARGE,
    PART_RENAMED,
    PART_KEY,
    PART_SOURCE,
    PART_OUTSIDE
};

/* The properties of each end within a text, to which its generation is added.
 */
static const struct {
    const char *type;
    const char *properties;
} parts[SIM_CATALOG_PARTS] = {
    [PART_API] = {"Api",
                  "\"EventConfig\":{\"AuthProviders\":" BY_KEY
                  ",\"ConnectionAuthModes\":" BY_KEY
                  ",\"DefaultPublishAuthModes\":" BY_KEY
                  ",\"DefaultSubscribeAuthModes\":" BY_KEY "},\"Name\":\""},
    [PART_LARGE] = {"ChannelNamespace",
                    IN_API "\"Name\":\"code\",\"Settings\":{\"any_syntax\":"
                           "true},\"CodeHandlers\":\"//"},
    [PART_RENAMED] = {"ChannelNamespace", IN_API "\"Name\":\"replaced"},
    [PART_KEY] = {"ApiKey", IN_API "\"Description\":\""},
    [PART_SOURCE] = {"DataSource",
                     IN_API
                     "\"Name\":\"s\",\"Type\":\"NONE\",\"Description\":\""},
    [PART_OUTSIDE] =
        {"ChannelNamespace",
         "\"ApiId\":\"default\",\"Name\":{\"Ref\":\"AWS::StackName\"},"
         "\"CodeHandlers\":\"//"},
};

static uint64_t names_random; /* what draws them is given no context */

static void draw(void *out, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        ((uint8_t *)out)[i] = (uint8_t)splitmix_next(&names_random);
    }
}

static int try_code(void *context,
                    struct bytes code,
                    bool any_syntax,
                    enum handler_kind ret[HANDLER_OPERATIONS],
                    struct why *why)
{
    (void)context, (void)code, (void)any_syntax, (void)why;
    for (size_t i = 0; i < HANDLER_OPERATIONS; i++) {
        ret[i] = HANDLER_NONE;
    }
    return 0;
}

/* The context of a change. */
struct sim_validation {
    const struct config_node *node;
    const struct config_snapshot *before;
};

static const struct resource *judge(void *context,
                                    const struct catalog *c,
                                    struct why *why)
{
    const struct sim_validation *v = context;
    struct config_snapshot *next = config_compile(c, v->node, v->before);
    const struct config_error *error =
        config_compile_new_error(next, v->before, true);
    const struct resource *culprit = NULL;

    if (error != NULL) {
        *why = error->why;
        culprit = catalog_same(c, error->resource);
    }
    config_snapshot_unref(next);
    return culprit;
}

static const uint8_t issuer[crypto_sign_SECRETKEYBYTES];

static uint64_t bit(size_t generation)
{
    return UINT64_C(1) << generation;
}

static bool is_deleted(const struct sim_generation *g)
{
    return g->parts[PART_API] == 0;
}

void sim_catalog_init(struct sim_catalog *c,
                      struct check *check,
                      uint64_t seed,
                      bool on)
{
    *c = (struct sim_catalog){.check = check, .random = ~seed, .on = on};
    c->large = splitmix_below(&c->random, 5) == 0;
    for (size_t i = 0; i < SIM_CATALOG_STACKS; i++) {
        (void)snprintf(c->stacks[i].name, sizeof(c->stacks[i].name), "s%zu", i);
        c->stacks[i].count = 1;
    }
}

void sim_catalog_done(struct sim_catalog *c)
{
    for (size_t i = 0; i < WORLD_NODES_MAX; i++) {
        catalog_done(&c->sights[i].catalog);
        config_snapshot_unref(c->sights[i].config);
    }
}

/* Of all that says it belongs to the stack. */
static uint64_t sum_of(const struct catalog *catalog,
                       const struct sim_stack *s,
                       size_t *ret_count)
{
    CLEANUP(buffer_done) struct buffer all = {.cap = SIZE_MAX / 4};

    *ret_count = 0;
    for (size_t i = 0; i < catalog->all.count; i++) {
        if (strcmp(catalog->all.items[i]->stack, s->name) == 0) {
            resource_put(catalog->all.items[i], &all);
            ++*ret_count;
        }
    }
    return hash_checksum(buffer_view(&all));
}

static size_t generation_of(const struct catalog *catalog,
                            const struct sim_stack *s)
{
    const struct resource *r =
        catalog_find(catalog, RESOURCE_STACK, "", s->name);
    AUTO_FREE char *text = NULL;
    uint64_t number;

    if (r == NULL) {
        return 0;
    }
    text = json_value_string(
        json_value_find(json_value_find(r->spec, "exports"), s->name));
    check(text != NULL && text_decimal(bytes_text(text), &number));
    check(number < s->count);
    return (size_t)number;
}

static bool is_whole(const struct catalog *catalog,
                     const struct sim_stack *s,
                     const struct sim_generation *g)
{
    size_t wanted = 0;
    size_t count;
    uint64_t sum = sum_of(catalog, s, &count);

    for (size_t i = 0; i < SIM_CATALOG_PARTS; i++) {
        wanted += g->parts[i] != 0;
    }
    return count == wanted && (count == 0 || sum == g->sum);
}

static void look_at_stack(struct sim_catalog *c,
                          size_t node,
                          const struct catalog *catalog,
                          size_t stack)
{
    const struct sim_stack *s = &c->stacks[stack];
    struct sim_sight *sight = &c->sights[node];
    size_t has = generation_of(catalog, s);

    if (!is_whole(catalog, s, &s->generations[has])) {
        check_wrong(c->check,
                    "node %zu has a part of generation %zu of stack %s",
                    node,
                    has,
                    s->name);
    }
    if (has != 0 && has != sight->has[stack] &&
        (sight->knows[stack] & bit(has)) != 0) {
        check_wrong(c->check,
                    "node %zu is back at generation %zu of stack %s",
                    node,
                    has,
                    s->name);
    }
    sight->has[stack] = has;
    sight->knows[stack] |= bit(has) | s->generations[has].replaces;
}

/* The served API that the stack owns, or NULL. */
static const struct shard_rules *api_of(const struct sim_sight *sight,
                                        const struct sim_stack *s)
{
    for (size_t i = 1; i < sight->config->api_count; i++) {
        const struct shard_rules *rules = &sight->config->apis[i];
        const struct resource *r =
            catalog_find(&sight->catalog, RESOURCE_API, "", rules->api.id);

        if (r != NULL && strcmp(r->stack, s->name) == 0) {
            return rules;
        }
    }
    return NULL;
}

/* Whether the stack's namespace in the default API has that generation's code,
 * or with 0 is absent. */
static bool serves_outside(const struct config_snapshot *config,
                           const struct sim_stack *s,
                           unsigned number)
{
    const struct namespace_rules *rules =
        namespace_table_find(config->apis[0].namespaces, bytes_text(s->name));
    AUTO_FREE char *use = NULL;
    char code[16];

    if (rules == NULL || rules->handler->code == NULL) {
        return rules == NULL && number == 0;
    }
    (void)snprintf(code, sizeof(code), "//%u", number);
    use = handler_code_use(s->name, HANDLER_CODE_FILE, bytes_text(code), false);
    return strcmp(rules->handler->code->options.code, use) == 0;
}

static bool serves_api(const struct shard_rules *rules,
                       const struct sim_generation *g)
{
    bool has_code = g->parts[PART_LARGE] != 0;
    bool has_renamed = g->parts[PART_RENAMED] != 0;
    char renamed[CHANNEL_NAME_NAMESPACE_BYTES_MAX + 1];
    char name[4];

    if (rules == NULL) {
        return is_deleted(g);
    }
    (void)snprintf(name, sizeof(name), "%u", g->parts[PART_API]);
    (void)snprintf(renamed,
                   sizeof(renamed),
                   "%s.replaced%u",
                   rules->api.id,
                   g->parts[PART_RENAMED]);
    return strcmp(rules->api.name, name) == 0 &&
           rules->api.key_count == (g->parts[PART_KEY] != 0) &&
           rules->namespaces->count == (size_t)has_code + has_renamed &&
           rules->namespaces->has_code == has_code &&
           (namespace_table_find(rules->namespaces, bytes_text(renamed)) !=
            NULL) == has_renamed;
}

static void look_at_snapshot(struct sim_catalog *c, size_t node)
{
    const struct sim_sight *sight = &c->sights[node];
    size_t api_count = 1;

    for (size_t i = 0; i < SIM_CATALOG_STACKS; i++) {
        const struct sim_stack *s = &c->stacks[i];
        const struct sim_generation *g = &s->generations[sight->has[i]];

        api_count += !is_deleted(g);
        if (!serves_api(api_of(sight, s), g) ||
            !serves_outside(sight->config, s, g->parts[PART_OUTSIDE])) {
            check_wrong(c->check,
                        "node %zu does not serve generation %zu of stack %s",
                        node,
                        sight->has[i],
                        s->name);
        }
    }
    if (sight->config->api_count != api_count ||
        sight->config->error_count > 0) {
        check_wrong(c->check, "node %zu has a stray API or an error", node);
    }
}

static void compile(struct sim_catalog *c, const struct world_node *n)
{
    CLEANUP(buffer_done) struct buffer got = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer wanted = {.cap = SIZE_MAX / 4};
    const struct config_node *node = &n->world->config_node;
    struct sim_sight *sight = &c->sights[n->index];
    struct config_snapshot *previous = sight->config;
    struct config_snapshot *scratch =
        config_compile(&sight->catalog, node, NULL);

    sight->config = config_compile(&sight->catalog, node, previous);
    config_snapshot_unref(previous);
    snapshot_text(sight->config, &got);
    snapshot_text(scratch, &wanted);
    config_snapshot_unref(scratch);
    if (!bytes_equal(buffer_view(&got), buffer_view(&wanted))) {
        check_wrong(c->check,
                    "node %zu's snapshot depends on its previous one",
                    n->index);
    }
    look_at_snapshot(c, n->index);
}

static void look(struct sim_catalog *c, const struct world_node *n)
{
    struct catalog *catalog = &c->sights[n->index].catalog;
    uint64_t sum = catalog->sum;

    catalog_follow(catalog, n->registry);
    if (catalog->unread > 0) {
        check_wrong(c->check, "node %zu has a part of a resource", n->index);
    }
    for (size_t i = 0; i < SIM_CATALOG_STACKS; i++) {
        look_at_stack(c, n->index, catalog, i);
    }
    if (c->sights[n->index].config == NULL || catalog->sum != sum) {
        compile(c, n);
    }
}

/* What a disk has lost may have been nowhere else. */
static void meet(struct sim_catalog *c, const struct world_node *n)
{
    struct sim_sight *sight = &c->sights[n->index];

    for (size_t i = 0; i < SIM_CATALOG_STACKS; i++) {
        for (size_t k = 1; k < c->stacks[i].count; k++) {
            struct sim_generation *g = &c->stacks[i].generations[k];

            if (sight->identity != n->identity ||
                g->kept_bytes[n->index] > n->disk.registry.len) {
                g->kept_bytes[n->index] = 0;
            }
        }
    }
    catalog_done(&sight->catalog);
    config_snapshot_unref(sight->config);
    *sight = (struct sim_sight){.run = n->run, .identity = n->identity};
    look(c, n);
}

/* The parts of generation `number`, which begins as a copy of the one before.
 */
static void alter(struct sim_catalog *c,
                  struct sim_generation *g,
                  size_t number)
{
    bool creates = is_deleted(g);
    size_t part = splitmix_below(&c->random, SIM_CATALOG_PARTS);

    if (!creates && splitmix_below(&c->random, 8) == 0) {
        memset(g->parts, 0, sizeof(g->parts));
        return;
    }
    for (size_t i = 0; i < SIM_CATALOG_PARTS; i++) {
        if (creates || i == part) {
            bool there = i == PART_API || splitmix_below(&c->random, 3) > 0;

            g->parts[i] = there ? (uint8_t)number : 0;
        }
    }
}

static void print_request(const struct sim_catalog *c,
                          const struct sim_stack *s,
                          size_t number,
                          struct buffer *out)
{
    const struct sim_generation *g = &s->generations[number];

    buffer_printf(out,
                  "{\"stack\":\"%s\",\"delete\":%s,\"template\":{\"Outputs\":{"
                  "\"G\":{\"Value\":\"%zu\",\"Export\":{\"Name\":\"%s\"}}},"
                  "\"Resources\":{",
                  s->name,
                  is_deleted(g) ? "true" : "false",
                  number,
                  s->name);
    for (size_t i = 0; i < SIM_CATALOG_PARTS; i++) {
        bool large =
            c->large && s == c->stacks && i == PART_LARGE && g->parts[i] % 2;

        if (g->parts[i] != 0) {
            buffer_printf(out,
                          "%s\"P%zu\":{\"Type\":\"AWS::AppSync::%s\","
                          "\"Properties\":{%s%*u\"}}",
                          i == PART_API ? "" : ",",
                          i,
                          parts[i].type,
                          parts[i].properties,
                          large ? REGISTRY_NEWS_BYTES_MAX : 0,
                          g->parts[i]);
        }
    }
    buffer_text(out, "}}}");
}

/* As the plane does it. */
static void apply(struct sim_catalog *c,
                  struct world_node *n,
                  struct sim_stack *s,
                  size_t number)
{
    CLEANUP(buffer_done) struct buffer request = {.cap = REQUEST_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer answer = {.cap = REQUEST_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer changes = {.cap = SIZE_MAX / 4};
    uint64_t wall_ms = world_moment(n->world, n->index).wall_ms;
    struct sim_validation validation = {&n->world->config_node,
                                        c->sights[n->index].config};
    const struct change_world surroundings = {
        &validation, draw, issuer, "weir", try_code, judge, .aws = NULL};
    struct change change = {.world = &surroundings, .now_s = wall_ms / 1000};
    size_t count;
    bool keep;

    names_random = splitmix_next(&c->random);
    print_request(c, s, number, &request);
    catalog_follow(&change.catalog, n->registry);
    if (stack_run(&change, buffer_view(&request), &keep, &answer)) {
        s->generations[number].sum = sum_of(&change.catalog, s, &count);
        catalog_changes(&change.catalog, &changes);
        registry_put_all(n->registry, wall_ms, buffer_view(&changes), false);
    } else {
        check_wrong(c->check, "a stack is refused: %.150s", change.why.text);
    }
    catalog_done(&change.catalog);
}

/* Sync the node's registry, and note which generations its disk now has. */
static void keep(struct sim_catalog *c, struct world_node *n)
{
    world_node_keep(n);
    if (n->disk.fault != DISK_GOOD) {
        return;
    }
    for (size_t i = 0; i < SIM_CATALOG_STACKS; i++) {
        for (size_t k = 1; k < c->stacks[i].count; k++) {
            size_t *kept = &c->stacks[i].generations[k].kept_bytes[n->index];

            if (*kept == 0 && (c->sights[n->index].knows[i] & bit(k)) != 0) {
                *kept = n->disk.registry.len;
            }
        }
    }
}

/* Some are told to others before they are kept, so a crash may come between. */
static void change_stack(struct sim_catalog *c, struct world_node *n)
{
    size_t stack = splitmix_below(&c->random, SIM_CATALOG_STACKS);
    struct sim_sight *sight = &c->sights[n->index];
    struct sim_stack *s = &c->stacks[stack];
    size_t number = s->count;
    struct sim_generation *g;

    if (number == SIM_CATALOG_GENERATIONS) {
        return;
    }
    g = &s->generations[s->count++];
    *g = (struct sim_generation){.replaces = sight->knows[stack],
                                 .node = n->index,
                                 .made_ms = n->world->now_ms};
    memcpy(g->parts, s->generations[sight->has[stack]].parts, sizeof(g->parts));
    alter(c, g, number);
    check_tell(c->check,
               n->index,
               "%s stack %s: generation %zu after %zu",
               is_deleted(g) ? "deletes" : "applies",
               s->name,
               number,
               sight->has[stack]);
    apply(c, n, s, number);
    look(c, n);
    if (sight->has[stack] != (is_deleted(g) ? 0 : number)) {
        check_wrong(c->check, "node %zu lacks its own change", n->index);
    }
    sight->knows[stack] |= bit(number);
    if (n->disk.fault == DISK_GOOD && splitmix_below(&c->random, 4) > 0) {
        keep(c, n);
    }
    c->change_count++;
}

static void step_node(struct sim_catalog *c, struct world_node *n)
{
    struct sim_sight *sight = &c->sights[n->index];

    if (sight->run != n->run) {
        meet(c, n);
    }
    if (registry_changed(n->registry, CATALOG_PREFIX, &sight->edition)) {
        look(c, n);
    }
    if (n->paused_until_ms > n->world->now_ms) {
        return;
    }
    if (!c->calm && splitmix_below(&c->random, CHANGE_EVERY) == 0) {
        change_stack(c, n);
    }
    if (splitmix_below(&c->random, KEEP_EVERY) == 0) {
        keep(c, n);
    }
    if (n->has_news) {
        n->has_news = false;
        world_node_settle(n->world, n->index);
    }
}

void sim_catalog_step(struct sim_catalog *c)
{
    struct world *w = c->check->world;

    for (size_t i = 0; c->on && i < w->count; i++) {
        if (world_runs(w, i)) {
            step_node(c, &w->nodes[i]);
        }
    }
}

static bool is_lost(const struct sim_generation *g)
{
    bool kept = false;

    for (size_t i = 0; i < WORLD_NODES_MAX; i++) {
        kept |= g->kept_bytes[i] > 0;
    }
    return excuse_harm(
        excuse_since(FAULT_DOWN | FAULT_LOST_DISK, 1u << g->node, g->made_ms),
        !kept,
        "a node has failed with the only copy of a change");
}

/* Which deletion it was does not show, so any may have been it. With `losses`,
 * a generation that is lost replaces no other. */
static bool may_hold(const struct sim_stack *s, size_t has, bool losses)
{
    uint64_t replaced = 0;
    uint64_t may_be = 0;

    for (size_t i = 0; i < s->count; i++) {
        const struct sim_generation *g = &s->generations[i];

        replaced |= i > 0 && !(losses && is_lost(g)) ? g->replaces | bit(0) : 0;
        may_be |= (has == 0 ? is_deleted(g) : i == has) ? bit(i) : 0;
    }
    return (may_be & ~replaced) != 0;
}

bool sim_catalog_settled(const struct sim_catalog *c,
                         char ret[CHECK_TEXT_BYTES])
{
    const struct sim_sight *first = &c->sights[0];
    const struct world *w = c->check->world;

    for (size_t i = 0; c->on && i < w->count; i++) {
        if (c->sights[i].run != w->nodes[i].run ||
            c->sights[i].catalog.sum != first->catalog.sum) {
            return UNSETTLED("node %zu has another catalog", i);
        }
    }
    for (size_t i = 0; i < SIM_CATALOG_STACKS; i++) {
        if (!may_hold(&c->stacks[i], first->has[i], false) &&
            !may_hold(&c->stacks[i], first->has[i], true)) {
            return UNSETTLED("stack %s is at generation %zu, which is replaced",
                             c->stacks[i].name,
                             first->has[i]);
        }
    }
    return true;
}
