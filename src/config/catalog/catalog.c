/* SPDX-License-Identifier: Apache-2.0 */
/* A key is CATALOG_PREFIX, a hash of which resource it is, and the number of a
 * piece: a resource may be longer than a value. Its pieces together are a blob.
 * One stamp is on all of them, so the first says how many are its own. */
#include "src/config/catalog/catalog.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/api_id.h"
#include "src/config/catalog/member.h"
#include "src/node/config/namespace.h"

#include <inttypes.h>
#include <stdio.h>

#define FORMAT_PREFIX CATALOG_PREFIX "format/"
#define KEPT_BYTES_MAX (4 * SHAPE_BYTES_MAX)
#define BY_KEY "[{\"authType\":\"API_KEY\"}]"

static const struct resource implied[] = {
    {.kind = RESOURCE_API,
     .api = "",
     .name = API_ID_DEFAULT,
     .spec = BYTES_LITERAL("{\"name\":\"default\",\"eventConfig\":{"
                           "\"authProviders\":" BY_KEY
                           ",\"connectionAuthModes\":" BY_KEY
                           ",\"defaultPublishAuthModes\":" BY_KEY
                           ",\"defaultSubscribeAuthModes\":" BY_KEY "}}"),
     .implied = true},
    {.kind = RESOURCE_NAMESPACE,
     .api = API_ID_DEFAULT,
     .name = "default",
     .spec = BYTES_LITERAL("{\"name\":\"default\"}"),
     .implied = true},
};

static void insert(struct catalog_list *list, size_t at, struct resource *r)
{
    if ((list->count & (list->count - 1)) == 0) { /* 0, or a power of two */
        list->items =
            alloc_resize(list->items, (2 * list->count + 1) * sizeof(r));
    }
    memmove(
        list->items + at + 1, list->items + at, (list->count - at) * sizeof(r));
    list->items[at] = r;
    list->count++;
}

static struct resource *take_out(struct catalog_list *list, size_t at)
{
    struct resource *r = list->items[at];

    list->count--;
    memmove(
        list->items + at, list->items + at + 1, (list->count - at) * sizeof(r));
    return r;
}

/* Where it is, or would be. */
static size_t rank(const struct catalog *c, const struct resource *r)
{
    size_t low = 0;
    size_t high = c->all.count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (resource_compare(c->all.items[middle], r) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct resource *catalog_same(const struct catalog *c,
                                    const struct resource *r)
{
    size_t at = rank(c, r);

    return at < c->all.count && resource_compare(c->all.items[at], r) == 0
               ? c->all.items[at]
               : NULL;
}

const struct resource *catalog_find(const struct catalog *c,
                                    enum resource_kind kind,
                                    const char *api,
                                    const char *name)
{
    return catalog_same(
        c, &(struct resource){.kind = kind, .api = api, .name = name});
}

const struct resource *catalog_next(const struct catalog *c,
                                    const struct resource *r,
                                    const char *api)
{
    for (size_t at = rank(c, r) + (catalog_same(c, r) != NULL);
         at < c->all.count && c->all.items[at]->kind == r->kind;
         at++) {
        if (api == NULL || strcmp(c->all.items[at]->api, api) == 0) {
            return c->all.items[at];
        }
    }
    return NULL;
}

const struct resource *catalog_first(const struct catalog *c,
                                     enum resource_kind kind,
                                     const char *api)
{
    const struct resource before = {
        .kind = kind, .api = api != NULL ? api : "", .name = ""};

    return catalog_next(c, &before, api);
}

static void add(struct catalog *c, const struct resource *r)
{
    if (catalog_same(c, r) == NULL) {
        insert(&c->all, rank(c, r), resource_new(r));
    }
}

/* False: `key` is not the key of a format. */
static bool read_format(struct catalog *c, struct bytes key)
{
    const struct bytes prefix = bytes_text(FORMAT_PREFIX);
    uint64_t format;

    if (!bytes_starts_with(key, prefix) ||
        !text_decimal(bytes_from(key, prefix.len), &format)) {
        return false;
    }
    c->format = larger(c->format, format);
    return true;
}

static void read_entries(struct catalog *c, struct bytes entries)
{
    CLEANUP(buffer_wipe) struct buffer pieces;
    struct bytes value;
    struct bytes key;
    bool within = false;

    buffer_init(&pieces, KEPT_BYTES_MAX);
    while (bytes_take_blob(&entries, &key) &&
           bytes_take_blob(&entries, &value)) {
        struct resource r;
        struct bytes kept;
        struct bytes rest;

        if (read_format(c, key)) {
            continue;
        }
        if (bytes_ends_with(key, bytes_text("/00"))) {
            c->unread += within;
            within = true;
            buffer_clear(&pieces);
        }
        buffer_append(&pieces, value);
        rest = buffer_view(&pieces);
        if (within && bytes_take_blob(&rest, &kept)) {
            within = false;
            if (resource_take(kept, &r)) {
                add(c, &r);
            } else {
                c->unread++;
            }
        }
    }
    c->unread += within;
}

static bool has_ground(const struct catalog *c, const struct resource *r)
{
    const struct resource *stack =
        catalog_find(c, RESOURCE_STACK, "", r->stack);
    struct member_entry member;

    return (r->stack[0] == '\0' ||
            (stack != NULL && member_find(stack->made, r, &member))) &&
           (resource_types[r->kind].place == RESOURCE_ALONE ||
            strcmp(r->api, API_ID_DEFAULT) == 0 ||
            catalog_find(c, RESOURCE_API, "", r->api) != NULL);
}

static void retire(struct catalog *c, size_t at)
{
    insert(&c->former, c->former.count, take_out(&c->all, at));
}

void catalog_imply(struct catalog *c)
{
    const struct resource *lone = catalog_same(c, &implied[1]);
    bool bare = true;

    catalog_each(r, c, RESOURCE_NAMESPACE, API_ID_DEFAULT)
    {
        bare &= r->implied || strcmp(r->name, NAMESPACE_SYSTEM) == 0;
    }
    add(c, &implied[0]);
    if (bare) {
        add(c, &implied[1]);
    } else if (lone != NULL && lone->implied) {
        retire(c, rank(c, lone));
    }
}

void catalog_read(struct catalog *c, struct registry *registry)
{
    CLEANUP(buffer_wipe) struct buffer entries;

    *c = (struct catalog){0};
    buffer_init(&entries, SIZE_MAX / 4);
    registry_copy(registry, CATALOG_PREFIX, &entries);
    c->sum = hash_checksum(buffer_view(&entries));
    read_entries(c, buffer_view(&entries));
    for (size_t i = 0; i < c->all.count; i++) {
        if (!has_ground(c, c->all.items[i])) {
            free(take_out(&c->all, i--));
        }
    }
    catalog_imply(c);
}

static void free_list(struct catalog_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->items[i]);
    }
    free(list->items);
}

void catalog_done(struct catalog *c)
{
    free_list(&c->all);
    free_list(&c->former);
    *c = (struct catalog){0};
}

const struct resource *catalog_put(struct catalog *c, const struct resource *r)
{
    const struct resource *old = catalog_same(c, r);
    struct resource *copy = resource_new(r);

    copy->implied = false;
    copy->changed = true;
    copy->fresh = old == NULL || old->fresh;
    if (old != NULL) {
        retire(c, rank(c, r));
    }
    insert(&c->all, rank(c, r), copy);
    return copy;
}

void catalog_remove(struct catalog *c, const struct resource *r)
{
    if (catalog_same(c, r) != NULL) {
        retire(c, rank(c, r));
    }
    if (r->kind != RESOURCE_API || strcmp(r->name, API_ID_DEFAULT) == 0) {
        return;
    }
    for (size_t i = 0; i < c->all.count; i++) {
        if (strcmp(c->all.items[i]->api, r->name) == 0) {
            retire(c, i--);
        }
    }
}

/* Append its pieces, or a removal of each. */
static void put_pieces(const struct resource *r,
                       bool removed,
                       struct buffer *out)
{
    CLEANUP(buffer_wipe) struct buffer kept;
    CLEANUP(buffer_wipe) struct buffer whole;
    struct resource which = *r;
    char key[REGISTRY_KEY_BYTES_MAX];
    struct bytes rest;
    uint64_t name;

    buffer_init(&kept, KEPT_BYTES_MAX);
    buffer_init(&whole, KEPT_BYTES_MAX);
    which.api = resource_types[r->kind].place == RESOURCE_IN_API ? r->api : "";
    resource_put_identity(&which, &kept);
    name = hash_name(buffer_view(&kept));
    buffer_clear(&kept);
    resource_put(r, &kept);
    buffer_blob(&whole, buffer_view(&kept));
    rest = buffer_view(&whole);
    for (size_t i = 0; rest.len > 0; i++) {
        struct bytes piece;

        (void)bytes_take(
            &rest, smaller(rest.len, REGISTRY_VALUE_BYTES_MAX), &piece);
        (void)snprintf(
            key, sizeof(key), CATALOG_PREFIX "%016" PRIx64 "/%02zu", name, i);
        buffer_blob(out, bytes_text(key));
        buffer_blob(out, removed ? bytes_of(NULL, 0) : piece);
    }
}

static void put_format(struct buffer *out)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    (void)snprintf(key, sizeof(key), FORMAT_PREFIX "%d", CATALOG_FORMAT);
    buffer_blob(out, bytes_text(key));
    buffer_blob(out, bytes_text("weir catalog")); /* no value is a removal */
}

/* Of a removal and a value with one stamp, the value holds. */
void catalog_changes(const struct catalog *c, struct buffer *out)
{
    size_t before = out->len;

    for (size_t i = 0; i < c->former.count; i++) {
        if (!c->former.items[i]->implied) {
            put_pieces(c->former.items[i], true, out);
        }
    }
    for (size_t i = 0; i < c->all.count; i++) {
        if (c->all.items[i]->changed) {
            put_pieces(c->all.items[i], false, out);
        }
    }
    if (out->len > before && c->format < CATALOG_FORMAT) {
        put_format(out);
    }
}
