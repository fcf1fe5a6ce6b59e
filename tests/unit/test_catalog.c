/* SPDX-License-Identifier: Apache-2.0 */
/* A catalog that follows a registry, compared with one that is read from
 * scratch and with a plain model of the stored format. */
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "src/config/catalog/catalog.h"
#include "src/config/catalog/member.h"
#include "src/config/template/assets.h"
#include "src/node/config/namespace.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define NODES 3
#define SCRATCH(name) \
    CLEANUP(buffer_done) struct buffer name = {.cap = SIZE_MAX / 4}

struct node {
    struct registry *registry;
    struct catalog catalog;
    uint64_t told[NODES];
};

static uint64_t seed;

static size_t below(size_t count)
{
    return splitmix_below(&seed, count);
}

/* Few identities, so that changes collide. */
static struct resource any_resource(void)
{
    static const struct resource all[] = {
        {.kind = RESOURCE_STACK, .api = "", .name = "s"},
        {.kind = RESOURCE_STACK, .api = "", .name = "t"},
        {.kind = RESOURCE_FUNCTION, .api = "", .name = "a"},
        {.kind = RESOURCE_API, .api = "", .name = "a"},
        {.kind = RESOURCE_API, .api = "", .name = "b"},
        {.kind = RESOURCE_API, .api = "", .name = "default"},
        {.kind = RESOURCE_KEY, .api = "a", .name = "k"},
        {.kind = RESOURCE_KEY, .api = "b", .name = "k"},
        {.kind = RESOURCE_NAMESPACE, .api = "a", .name = "n"},
        {.kind = RESOURCE_NAMESPACE, .api = "default", .name = "default"},
        {.kind = RESOURCE_NAMESPACE, .api = "default", .name = "n"},
        {.kind = RESOURCE_NAMESPACE,
         .api = "default",
         .name = NAMESPACE_SYSTEM},
        {.kind = RESOURCE_SINK, .api = "a", .name = "moves"},
        {.kind = RESOURCE_SINK, .api = "b", .name = "moves"},
    };

    return all[below(sizeof(all) / sizeof(all[0]))];
}

static void put_any(struct catalog *c)
{
    static const char *const stacks[] = {"", "", "s", "t"};
    struct resource r = any_resource();
    int pieces = below(60) == 0 ? 1 + (int)below(2) : 0;
    SCRATCH(spec);
    SCRATCH(members);

    buffer_printf(&spec, "[%*zu]", pieces * REGISTRY_VALUE_BYTES_MAX, below(3));
    for (size_t i = 0; r.kind == RESOURCE_STACK && i < 12; i++) {
        member_put(&(struct member_entry){any_resource(), "id", 0, false, 0},
                   &members);
    }
    r.stack = r.kind == RESOURCE_STACK ? "" : stacks[below(4)];
    r.spec = below(40) == 0 ? bytes_text("no JSON") : buffer_view(&spec);
    r.made = buffer_view(&members);
    (void)catalog_put(c, &r);
}

static void keep(const struct catalog *draft, struct registry *registry)
{
    SCRATCH(changes);

    catalog_changes(draft, &changes);
    registry_put_all(registry, below(5), buffer_view(&changes), false);
}

static void edit(struct node *n)
{
    CLEANUP(catalog_done) struct catalog draft;

    catalog_follow(&n->catalog, n->registry);
    catalog_draft(&draft, &n->catalog);
    for (size_t i = below(4); i < 4; i++) {
        struct resource r = any_resource();

        if (below(3) == 0) {
            catalog_remove(&draft, &r);
        } else {
            put_any(&draft);
        }
    }
    catalog_imply(&draft);
    if (below(5) > 0) {
        keep(&draft, n->registry);
    }
}

static void tell(struct node *nodes, size_t from, size_t to)
{
    SCRATCH(news);

    /* A part of the news leaves a resource without some of its pieces. */
    while (registry_news(
               nodes[from].registry, &nodes[from].told[to], true, &news) &&
           registry_merge(nodes[to].registry, buffer_view(&news)) == 0 &&
           below(8) > 0) {
    }
}

/* All resources that the registry holds, in the catalog `ret`. */
static void model_read(struct registry *registry, struct catalog *ret)
{
    SCRATCH(entries);
    SCRATCH(pieces);
    struct bytes first = {0};
    struct bytes value;
    struct bytes key;

    registry_copy(registry, CATALOG_PREFIX, &entries);
    for (struct bytes rest = buffer_view(&entries);
         bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &value);) {
        struct bytes whole;
        struct resource r;

        if (bytes_starts_with(key, bytes_text("=format/"))) {
            ret->format = key.data[key.len - 1] - '0';
        } else if (bytes_ends_with(key, bytes_text("/00"))) {
            first = bytes_of(key.data, key.len - 2);
            ret->unread++;
            buffer_clear(&pieces);
        }
        if (first.len > 0 && bytes_starts_with(key, first)) {
            buffer_append(&pieces, value);
            whole = buffer_view(&pieces);
            if (bytes_take_blob(&whole, &value) && resource_take(value, &r)) {
                (void)catalog_put(ret, &r);
                ret->unread--;
                first.len = 0;
            }
        }
    }
}

static bool model_lists(const struct resource *stack, const struct resource *r)
{
    struct bytes rest = stack != NULL ? stack->made : bytes_of(NULL, 0);
    struct member_entry m;
    bool listed = false;

    while (member_next(&rest, &m)) {
        listed |= resource_compare(&m.resource, r) == 0;
    }
    return listed;
}

static void model(struct registry *registry, struct catalog *ret)
{
    CLEANUP(catalog_done) struct catalog stored = {0};

    model_read(registry, &stored);
    *ret = (struct catalog){.unread = stored.unread, .format = stored.format};
    for (size_t i = 0; i < stored.all.count; i++) {
        const struct resource *r = stored.all.items[i];

        if ((r->stack[0] == '\0' ||
             model_lists(catalog_find(ret, RESOURCE_STACK, "", r->stack), r)) &&
            (r->api[0] == '\0' || strcmp(r->api, "default") == 0 ||
             catalog_find(ret, RESOURCE_API, "", r->api) != NULL)) {
            (void)catalog_put(ret, r);
        }
    }
    catalog_imply(ret);
}

static void expect_equal(const struct catalog *a, const struct catalog *b)
{
    tap_equal(a->all.count, b->all.count);
    tap_equal(a->unread, b->unread);
    tap_equal(a->format, b->format);
    tap_equal(a->bytes, b->bytes);
    for (size_t i = 0; i < a->all.count; i++) {
        tap_equal(a->all.items[i]->hash, b->all.items[i]->hash);
        tap_equal(a->all.items[i]->implied, b->all.items[i]->implied);
        tap_check(!a->all.items[i]->changed);
    }
}

static void expect_current(struct node *n)
{
    CLEANUP(catalog_done) struct catalog fresh = {0};
    CLEANUP(catalog_done) struct catalog expected;

    catalog_follow(&n->catalog, n->registry);
    catalog_follow(&fresh, n->registry);
    model(n->registry, &expected);
    expect_equal(&n->catalog, &expected);
    expect_equal(&fresh, &expected);
    tap_equal(n->catalog.sum, fresh.sum);
}

static void step(struct node *nodes)
{
    static const char *const foreign[] = {
        "=format/1", "=format/2", "=0123456789abcdef/00", "=other", "other/00"};
    size_t at = below(NODES);
    size_t what = below(20);

    if (what < 10) {
        edit(&nodes[at]);
    } else if (what < 19) {
        tell(nodes, at, (at + 1 + below(NODES - 1)) % NODES);
    } else {
        registry_put(
            nodes[at].registry, 1, foreign[below(5)], bytes_of("x", below(2)));
    }
    if (below(2) == 0) {
        expect_current(&nodes[below(NODES)]);
    }
}

TAP_CASE(a_catalog_that_follows_equals_one_that_is_read)
{
    for (uint64_t run = 0; run < tap_size(2, 20); run++) {
        struct node nodes[NODES] = {0};

        seed = run;
        for (size_t i = 0; i < NODES; i++) {
            nodes[i].registry = registry_new(8 * (i + 1), (struct guard){0});
        }
        for (size_t i = 0; i < 400; i++) {
            step(nodes);
        }
        for (size_t i = 0; i < NODES; i++) {
            catalog_done(&nodes[i].catalog);
            registry_free(nodes[i].registry);
        }
    }
}

static void put_function(struct registry *registry,
                         const char *name,
                         const char *spec)
{
    CLEANUP(catalog_done) struct catalog c = {0};

    (void)catalog_put(&c,
                      &(struct resource){.kind = RESOURCE_FUNCTION,
                                         .name = name,
                                         .spec = bytes_text(spec)});
    keep(&c, registry);
}

static const struct resource *function(const struct catalog *c,
                                       const char *name)
{
    return catalog_find(c, RESOURCE_FUNCTION, "", name);
}

TAP_CASE(a_removal_that_the_registry_has_forgotten_is_followed)
{
    struct node n = {.registry = registry_new(8, (struct guard){0})};
    struct catalog draft;
    char key[32];

    put_function(n.registry, "f", "1");
    expect_current(&n);
    catalog_draft(&draft, &n.catalog);
    catalog_remove(&draft, function(&draft, "f"));
    keep(&draft, n.registry);
    catalog_done(&draft);
    for (size_t i = 0; i <= REGISTRY_REMOVALS_MAX; i++) {
        (void)snprintf(key, sizeof(key), "=z%08zu", i);
        registry_put(n.registry, 1, key, bytes_text("x"));
        registry_put(n.registry, 1, key, bytes_of(NULL, 0));
    }
    expect_current(&n);
    tap_check(function(&n.catalog, "f") == NULL);
    catalog_done(&n.catalog);
    registry_free(n.registry);
}

TAP_CASE(only_the_resources_that_changed_are_decoded_again)
{
    struct node n = {.registry = registry_new(8, (struct guard){0})};
    const struct resource *f;
    uint64_t sum;

    put_function(n.registry, "f", "1");
    expect_current(&n);
    f = function(&n.catalog, "f");
    sum = n.catalog.sum;
    put_function(n.registry, "f", "1");
    put_function(n.registry, "g", "1");
    expect_current(&n);
    tap_check(function(&n.catalog, "f") == f);
    tap_check(n.catalog.sum != sum);
    catalog_done(&n.catalog);
    registry_free(n.registry);
}

/* Stands for another thread: it changes f and g together at the nth lock. */
struct intruder {
    struct registry *registry;
    int locks_left;
};

static void put_both(struct registry *registry, const char *spec)
{
    put_function(registry, "f", spec);
    put_function(registry, "g", spec);
}

static void lock(void *context)
{
    struct intruder *other = context;

    if (--other->locks_left == 0) {
        put_both(other->registry, "3");
    }
}

static void unlock(void *context, bool changed)
{
    (void)context, (void)changed;
}

TAP_CASE(a_change_that_arrives_meanwhile_is_never_seen_in_part)
{
    for (int locks = 1; locks < 6; locks++) {
        CLEANUP(catalog_done) struct catalog c = {0};
        struct intruder other = {0};

        other.registry = registry_new(8, (struct guard){&other, lock, unlock});
        put_both(other.registry, "1");
        catalog_follow(&c, other.registry);
        put_both(other.registry, "2");
        other.locks_left = locks;
        catalog_follow(&c, other.registry);
        tap_check(
            bytes_equal(function(&c, "f")->spec, function(&c, "g")->spec));
        registry_free(other.registry);
    }
}

static void expect_names(const struct catalog *c,
                         enum resource_kind kind,
                         const char *api,
                         const char *after,
                         const char *expected)
{
    SCRATCH(names);

    catalog_each_after(r, c, kind, api, after)
    {
        buffer_text(&names, r->name);
    }
    tap_equal_text(buffer_view(&names), expected);
}

TAP_CASE(iteration_yields_the_resources_of_one_kind_and_api_in_order)
{
    CLEANUP(catalog_done) struct catalog c = {0};

    expect_names(&c, RESOURCE_KEY, NULL, "", "");
    for (int i = 0; i < 12; i++) {
        (void)catalog_put(
            &c,
            &(struct resource){.kind = i < 6 ? RESOURCE_KEY : RESOURCE_SINK,
                               .api = i % 2 == 0 ? "x" : "y",
                               .name = (char[]){(char)('a' + i), '\0'}});
    }
    expect_names(&c, RESOURCE_KEY, NULL, "", "acebdf");
    expect_names(&c, RESOURCE_KEY, "x", "", "ace");
    expect_names(&c, RESOURCE_KEY, "y", "b", "df");
    expect_names(&c, RESOURCE_KEY, "y", "c", "df");
    expect_names(&c, RESOURCE_KEY, "w", "", "");
    expect_names(&c, RESOURCE_SOURCE, NULL, "", "");
    expect_names(&c, RESOURCE_SINK, "x", "", "gik");
    expect_names(&c, RESOURCE_SINK, "y", "", "hjl");
    expect_names(&c, RESOURCE_SINK, NULL, "l", "");
    catalog_remove(&c, &(struct resource){.kind = RESOURCE_API, .name = "x"});
    expect_names(&c, RESOURCE_KEY, NULL, "", "bdf");
    expect_names(&c, RESOURCE_SINK, NULL, "", "hjl");
}

TAP_CASE(the_last_of_several_stored_specs_counts)
{
    static const char *const blobs[] = {
        "{\"settings\":{},\"tags\":{}}",
        "",
        "{\"settings\":{\"user_limit\":{\"events\":1}},\"tags\":{}}",
        "{\"settings\":{\"user_limit\":{\"events\":1,\"bytes_per_day\":2},"
        "\"update_interval\":\"1s\"},"
        "\"tags\":{\"weir:user_limit.bytes_per_day\":\"3\"}}"};
    struct resource r = {.kind = RESOURCE_NAMESPACE,
                         .api = "a",
                         .name = "n",
                         .stack = "",
                         .spec = bytes_text(blobs[3])};
    SCRATCH(expected);

    resource_put_identity(&r, &expected);
    resource_put_text("", &expected);
    buffer_u64(&expected, 0);
    buffer_u64(&expected, 0);
    for (size_t i = 0; i < 4; i++) {
        buffer_blob(&expected, bytes_text(blobs[i]));
    }
    tap_check(resource_take(buffer_view(&expected), &r));
    tap_equal_text(r.spec, blobs[3]);
}

TAP_CASE(a_removal_takes_all_pieces_of_a_namespace_with_several_specs)
{
    static char spec[REGISTRY_VALUE_BYTES_MAX * 3 / 4];
    struct registry *registry = registry_new(8, (struct guard){0});
    CLEANUP(buffer_done) struct buffer kept = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer whole = {.cap = SIZE_MAX / 4};
    CLEANUP(catalog_done) struct catalog c = {0};
    CLEANUP(catalog_done) struct catalog draft = {0};
    const struct resource r = {.kind = RESOURCE_NAMESPACE,
                               .api = API_ID_DEFAULT,
                               .name = "n",
                               .spec = bytes_of(spec, sizeof(spec))};
    char prefix[REGISTRY_KEY_BYTES_MAX];
    char key[2 * REGISTRY_KEY_BYTES_MAX];

    memset(spec, ' ', sizeof(spec));
    spec[0] = '{';
    spec[1] = '}';
    resource_put(&r, &kept);
    buffer_blob(&kept, r.spec);
    buffer_blob(&whole, buffer_view(&kept));
    catalog_changes_prefix(&r, prefix);
    for (size_t i = 0; i < 2; i++) {
        struct bytes piece =
            bytes_from(buffer_view(&whole), i * REGISTRY_VALUE_BYTES_MAX);

        piece.len = i == 0 ? REGISTRY_VALUE_BYTES_MAX : piece.len;
        (void)snprintf(key, sizeof(key), "%s%02zu", prefix, i);
        registry_put(registry, 1, key, piece);
    }
    catalog_follow(&c, registry);
    catalog_draft(&draft, &c);
    catalog_remove(&draft, &r);
    keep(&draft, registry);
    tap_check(registry_get(registry, key, NULL) == 0);
    registry_free(registry);
}

TAP_CASE(an_arn_names_an_api_or_a_namespace)
{
    struct resource r;
    char api[] = "apis/a";
    char name_space[] = "apis/a/channelNamespace/n";
    char domain[] = "domainnames/a";

    tap_check(resource_parse_arn(api, &r) && r.kind == RESOURCE_API);
    tap_equal_text(bytes_text(r.name), "a");
    tap_check(resource_parse_arn(name_space, &r));
    tap_equal(r.kind, RESOURCE_NAMESPACE);
    tap_equal_text(bytes_text(r.api), "a");
    tap_equal_text(bytes_text(r.name), "n");
    tap_check(!resource_parse_arn(domain, &r));
}

TAP_CASE(an_asset_is_found_by_its_location_before_its_file_name)
{
    CLEANUP(map_delete_all) struct map assets = {0};

    assets_index(&assets, bytes_text("{\"f\":0,\"s3:\\/\\/b/f\":1,\"f\":2}"));
    tap_equal_text(assets_find(&assets, "s3://b/f"), "1");
    tap_equal_text(assets_find(&assets, "s3://c/f"), "2");
    tap_equal_text(assets_find(&assets, "g"), "");
}

TAP_MAIN()
