/* SPDX-License-Identifier: Apache-2.0 */
/* Each group of registry keys is decoded once, and again when it changes. */
#include "src/config/catalog/catalog.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/api_id.h"
#include "src/config/catalog/member.h"
#include "src/node/config/config_sink.h"
#include "src/node/config/namespace.h"
#include "src/node/config/undeclared.h"

#include <stdio.h>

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

/* The registry keys that are equal up to their first slash, decoded. */
struct catalog_record {
    struct map_node node; /* by that prefix */
    uint64_t sum;
    bool unread;
    struct resource *resource;   /* NULL: the keys hold none */
    struct catalog_list members; /* of a stack: see member_index() */
};

static struct catalog_record *find_record(const struct catalog *c,
                                          const char *prefix)
{
    return (struct catalog_record *)map_find(&c->records, bytes_text(prefix));
}

const struct resource *catalog_same(const struct catalog *c,
                                    const struct resource *r)
{
    return catalog_list_find(&c->all, r);
}

const struct resource *catalog_find(const struct catalog *c,
                                    enum resource_kind kind,
                                    const char *api,
                                    const char *name)
{
    return catalog_same(
        c, &(struct resource){.kind = kind, .api = api, .name = name});
}

const struct resource *catalog_namespace(const struct catalog *c,
                                         struct bytes scoped)
{
    AUTO_FREE char *text = texts_string(scoped);
    char *dot = strrchr(text, '.');

    if (dot == NULL) {
        return catalog_find(c, RESOURCE_NAMESPACE, API_ID_DEFAULT, text);
    }
    *dot = '\0';
    return catalog_find(c, RESOURCE_NAMESPACE, text, dot + 1);
}

const struct resource *catalog_first(const struct catalog *c,
                                     enum resource_kind kind,
                                     const char *api)
{
    catalog_each(r, c, kind, api)
    {
        return r;
    }
    return NULL;
}

/* A draft copies the array of its base before it first changes it. */
static struct catalog_list *writable(struct catalog *c)
{
    size_t size = c->all.count * sizeof(*c->all.items);

    if (c->shared) {
        c->all.items = memcpy(
            alloc_raw(2 * size + sizeof(*c->all.items)), c->all.items, size);
        c->shared = false;
    }
    return &c->all;
}

static void show(struct catalog *c, struct resource *r)
{
    catalog_list_add(writable(c), r);
    c->bytes += r->spec.len + r->made.len;
}

/* Move the resource with the identity of `r`, if any, to `former`. */
static void retire(struct catalog *c, const struct resource *r)
{
    struct resource *old = catalog_list_take(writable(c), r);

    if (old != NULL) {
        c->bytes -= old->spec.len + old->made.len;
        (void)catalog_list_take(&c->changed, old);
        catalog_list_append(&c->former, old);
    }
}

static struct resource *own_copy(struct catalog *c, const struct resource *r)
{
    struct resource *copy = resource_new(r);

    catalog_list_append(&c->owned, copy);
    return copy;
}

const struct resource *catalog_implied_api(void)
{
    return &implied[0];
}

void catalog_imply(struct catalog *c)
{
    const struct resource *lone = catalog_same(c, &implied[1]);
    bool bare = true;

    catalog_each(r, c, RESOURCE_NAMESPACE, API_ID_DEFAULT)
    {
        if (!r->implied && strcmp(r->name, NAMESPACE_SYSTEM) != 0) {
            bare = false;
            break;
        }
    }
    if (catalog_same(c, &implied[0]) == NULL) {
        show(c, own_copy(c, &implied[0]));
    }
    if (bare && lone == NULL) {
        struct resource *r = own_copy(c, &implied[1]);
        struct undeclared u;

        /* compile_namespace.c reads this record too. */
        if (undeclared_find(c->undeclared, bytes_text(r->name), &u)) {
            r->hash += u.since_ms;
        }
        show(c, r);
    } else if (!bare && lone != NULL && lone->implied) {
        retire(c, lone);
    }
}

static uint64_t highest_format(struct bytes entries)
{
    uint64_t highest = 0;
    struct bytes value;
    struct bytes key;
    uint64_t format;

    while (bytes_take_blob(&entries, &key) &&
           bytes_take_blob(&entries, &value)) {
        if (text_decimal(bytes_from(key, strlen(CATALOG_FORMAT_PREFIX)),
                         &format)) {
            highest = larger(highest, format);
        }
    }
    return highest;
}

/* Pieces without a first one are left over from a longer version. */
static void decode(struct catalog_record *record, struct bytes entries)
{
    CLEANUP(buffer_wipe) struct buffer pieces = {.cap = CATALOG_KEPT_BYTES_MAX};
    char prefix[REGISTRY_KEY_BYTES_MAX];
    struct bytes value;
    struct resource r;
    struct bytes key;
    size_t count = 0;

    while (bytes_take_blob(&entries, &key) &&
           bytes_take_blob(&entries, &value)) {
        record->unread |= bytes_ends_with(key, bytes_text("/00"));
        if (record->unread) {
            buffer_append(&pieces, value);
            count++;
        }
    }
    entries = buffer_view(&pieces);
    if (!bytes_take_blob(&entries, &value) || !resource_take(value, &r)) {
        return;
    }
    catalog_changes_prefix(&r, prefix);
    if (bytes_equal_text(record->node.key, prefix)) {
        record->unread = false;
        r.pieces = count;
        record->resource = resource_new(&r);
        if (r.kind == RESOURCE_STACK) {
            member_index(record->resource->made, &record->members);
        }
    }
}

/* The resource stays in `owned` until the update is complete. */
static void drop_record(struct map_node *node, void *catalog)
{
    struct catalog_record *record = (struct catalog_record *)node;
    struct catalog *c = catalog;

    c->sum -= record->sum;
    c->unread -= record->unread;
    if (record->resource != NULL) {
        catalog_list_append(&c->owned, record->resource);
    }
    catalog_list_free(&record->members);
    map_delete(&c->records, node);
}

/* Read a record again. Its resource is an orphan until adopt_orphans(). */
static void load(struct catalog *c,
                 struct registry *registry,
                 const char *prefix)
{
    CLEANUP(buffer_wipe) struct buffer entries = {.cap = SIZE_MAX / 4};
    struct catalog_record *record = find_record(c, prefix);
    uint64_t sum;

    registry_copy(registry, prefix, &entries);
    sum = hash_checksum(buffer_view(&entries));
    if (record != NULL && record->sum == sum) {
        return;
    }
    if (record != NULL) {
        if (record->resource != NULL &&
            catalog_list_take(&c->orphans, record->resource) == NULL) {
            retire(c, record->resource);
        }
        drop_record(&record->node, c);
    }
    if (strcmp(prefix, CATALOG_FORMAT_PREFIX) == 0) {
        c->format = highest_format(buffer_view(&entries));
    } else if (strcmp(prefix, UNDECLARED_PREFIX) == 0) {
        buffer_done(&c->own_undeclared);
        buffer_init(&c->own_undeclared, entries.cap);
        buffer_append(&c->own_undeclared, buffer_view(&entries));
        c->undeclared = buffer_view(&c->own_undeclared);
    }
    if (entries.len > 0) {
        record = map_add(&c->records, sizeof(*record), bytes_text(prefix));
        decode(record, buffer_view(&entries));
        record->sum = sum;
        c->sum += sum;
        c->unread += record->unread;
        if (record->resource != NULL) {
            catalog_list_add(&c->orphans, record->resource);
        }
    }
}

/* Load the records that changed. False: no key has changed. */
static bool load_changes(struct catalog *c, struct registry *registry)
{
    CLEANUP(buffer_wipe) struct buffer delta = {.cap = SIZE_MAX / 4};
    char prefix[REGISTRY_KEY_BYTES_MAX] = "";
    uint64_t edition = c->edition;
    struct bytes value;
    struct bytes key;

    if (c->all.count > 0 && edition == registry_edition(registry)) {
        return false;
    }
    if (!registry_copy_since(registry, CATALOG_PREFIX, &edition, &delta)) {
        catalog_done(c);
        c->sum = 1; /* not that of a catalog that was never read */
    }
    c->edition = edition;
    for (struct bytes rest = buffer_view(&delta);
         bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &value);) {
        const uint8_t *slash = memchr(key.data, '/', key.len);

        if (slash != NULL && (prefix[0] == '\0' ||
                              !bytes_starts_with(key, bytes_text(prefix)))) {
            key.len = (size_t)(slash + 1 - key.data);
            text_copy(key, prefix, sizeof(prefix));
            load(c, registry, prefix);
        }
    }
    return delta.len > 0;
}

static bool is_listed(const struct catalog *c, const struct resource *r)
{
    const struct catalog_record *stack;
    char prefix[REGISTRY_KEY_BYTES_MAX];

    catalog_changes_prefix(
        &(struct resource){.kind = RESOURCE_STACK, .name = r->stack}, prefix);
    stack = find_record(c, prefix);
    return stack != NULL && member_find(&stack->members, r) != NULL;
}

static bool is_orphan(const struct catalog *c, const struct resource *r)
{
    return (r->stack[0] != '\0' && !is_listed(c, r)) ||
           (resource_types[r->kind].place != RESOURCE_ALONE &&
            strcmp(r->api, API_ID_DEFAULT) != 0 &&
            catalog_find(c, RESOURCE_API, "", r->api) == NULL);
}

/* APIs sort before their resources, so one pass is enough. */
static void adopt_orphans(struct catalog *c)
{
    size_t left = 0;

    for (size_t i = 0; i < c->orphans.count; i++) {
        struct resource *r = c->orphans.items[i];

        if (is_orphan(c, r)) {
            c->orphans.items[left++] = r;
        } else {
            show(c, r);
        }
    }
    c->orphans.count = left;
}

/* Hide the resources that depended on `owner`, which was changed or removed. */
static void hide_orphans(struct catalog *c, const struct resource *owner)
{
    bool stack = owner->kind == RESOURCE_STACK;

    if (!stack && (owner->kind != RESOURCE_API || owner->implied ||
                   catalog_same(c, owner) != NULL)) {
        return;
    }
    for (size_t i = c->all.count; i-- > 0;) {
        struct resource *r = c->all.items[i];

        if (strcmp(stack ? r->stack : r->api, owner->name) == 0 &&
            is_orphan(c, r)) {
            retire(c, r);
            catalog_list_add(&c->orphans, r);
        }
    }
}

static void follow_added_sinks(struct catalog *c, struct registry *registry)
{
    CLEANUP(buffer_wipe) struct buffer delta = {.cap = SIZE_MAX / 4};
    struct resource r = {.kind = RESOURCE_SINK};
    struct bytes key;

    if (!registry_copy_since(
            registry, CONFIG_SINK_PREFIX, &c->added_sinks_edition, &delta)) {
        catalog_list_free(&c->added_sinks);
    } else if (delta.len == 0) {
        return;
    }
    c->added_sinks_revision = c->added_sinks_edition;
    for (struct bytes rest = buffer_view(&delta);
         bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &r.spec);) {
        AUTO_FREE char *name =
            texts_string(bytes_from(key, strlen(CONFIG_SINK_PREFIX)));

        r.name = name;
        free(catalog_list_take(&c->added_sinks, &r));
        if (r.spec.len > 0) {
            catalog_list_add(&c->added_sinks, resource_new(&r));
        }
    }
}

static void follow_resources(struct catalog *c, struct registry *registry)
{
    if (!load_changes(c, registry) && c->all.count > 0) {
        return;
    }
    /* Another thread may change the registry between two records. The records
     * are of one moment when a round finds no further change. */
    while (load_changes(c, registry)) {
    }
    for (size_t i = 0; i < sizeof(implied) / sizeof(implied[0]); i++) {
        const struct resource *r = catalog_same(c, &implied[i]);

        if (r != NULL && r->implied) {
            retire(c, r);
        }
    }
    adopt_orphans(c);
    for (size_t i = 0; i < c->former.count; i++) { /* grows meanwhile */
        hide_orphans(c, c->former.items[i]);
    }
    c->former.count = 0;
    catalog_list_free(&c->owned);
    catalog_imply(c);
}

void catalog_follow(struct catalog *c, struct registry *registry)
{
    follow_resources(c, registry);
    follow_added_sinks(c, registry);
}

void catalog_draft(struct catalog *c, const struct catalog *base)
{
    *c = (struct catalog){.all = base->all,
                          .shared = base->all.items != NULL,
                          .added_sinks = base->added_sinks,
                          .undeclared = base->undeclared,
                          .bytes = base->bytes,
                          .unread = base->unread,
                          .format = base->format,
                          .sum = base->sum};
}

void catalog_done(struct catalog *c)
{
    if (c->added_sinks_edition != 0) {
        catalog_list_free(&c->added_sinks);
    }
    map_each(&c->records, drop_record, c);
    map_done(&c->records);
    catalog_list_free(&c->owned);
    free(c->shared ? NULL : c->all.items);
    buffer_done(&c->own_undeclared);
    free(c->changed.items);
    free(c->former.items);
    free(c->orphans.items);
    *c = (struct catalog){0};
}

const struct resource *catalog_put(struct catalog *c, const struct resource *r)
{
    const struct resource *old = catalog_same(c, r);
    struct resource *copy = own_copy(c, r);

    copy->implied = false;
    copy->changed = true;
    copy->fresh = old == NULL || old->fresh;
    retire(c, copy);
    show(c, copy);
    catalog_list_add(&c->changed, copy);
    return copy;
}

void catalog_remove(struct catalog *c, const struct resource *r)
{
    const struct resource *child;

    retire(c, r);
    if (r->kind != RESOURCE_API || strcmp(r->name, API_ID_DEFAULT) == 0) {
        return;
    }
    for (enum resource_kind kind = r->kind + 1; kind < RESOURCE_KINDS; kind++) {
        while ((child = catalog_first(c, kind, r->name)) != NULL) {
            retire(c, child);
        }
    }
}
