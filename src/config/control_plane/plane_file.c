/* SPDX-License-Identifier: Apache-2.0 */
/* A resource that others have changed or taken over outlives its section. */
#include "src/config/control_plane/plane_file.h"

#include "base/cleanup.h"
#include "base/container/array.h"
#include "base/hash.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/config/catalog/member.h"
#include "src/node/cell/cell_entry.h"
#include "src/node/config/namespace.h"
#include "src/node/config/undeclared.h"
#include "src/node/erasure/floor.h"

#include <inttypes.h>
#include <stdio.h>

/* In the registry, followed by a member's sum: the spec that has that sum. */
#define BASE_PREFIX ".defined/"

/* A provider is at this depth of an API's spec: settings, auth.oidc, NAME. The
 * objects above it only group settings, so a missing one counts as empty. */
#define PROVIDER_DEPTH 3

#define SETTING_BYTES_MAX 64 /* of a name in a message */

/* The resource of `now` that goes with the member `old`, or NULL. */
static const struct resource *dropped(const struct catalog *now,
                                      const struct member_entry *old,
                                      const struct catalog *said)
{
    const struct resource *there = catalog_same(now, &old->resource);

    return catalog_same(said, &old->resource) == NULL &&
                   member_stands(old, there) && there->stack[0] == '\0' &&
                   !there->implied
               ? there
               : NULL;
}

/* The implicit namespace "default", if `said` would displace it; or NULL. */
static const struct resource *displaced(const struct catalog *now,
                                        const struct catalog *said)
{
    const struct resource *implicit =
        catalog_find(now, RESOURCE_NAMESPACE, API_ID_DEFAULT, "default");

    if (implicit == NULL || !implicit->implied ||
        catalog_same(said, implicit) != NULL) {
        return NULL;
    }
    catalog_each(r, said, RESOURCE_NAMESPACE, API_ID_DEFAULT)
    {
        if (strcmp(r->name, NAMESPACE_SYSTEM) != 0) {
            return implicit;
        }
    }
    return NULL;
}

void plane_file_retain(const struct catalog *now,
                       struct bytes before,
                       struct catalog *said,
                       void (*tell)(const struct resource *r))
{
    const struct resource *r = displaced(now, said);
    size_t declared = said->all.count;
    struct member_entry old;

    if (r != NULL) {
        tell(catalog_put(said, r));
    }
    for (struct bytes rest = before; member_next(&rest, &old);) {
        r = dropped(now, &old, said);
        if (r != NULL && plane_file_is_protected(r)) {
            tell(catalog_put(said, r));
        }
    }
    /* A retained namespace may call a function that was removed with it. */
    while (said->all.count > declared && member_next(&before, &old)) {
        r = dropped(now, &old, said);
        if (r != NULL && r->kind == RESOURCE_FUNCTION) {
            tell(catalog_put(said, r));
        }
    }
}

static const char *base_key(uint64_t sum, char ret[REGISTRY_KEY_BYTES_MAX])
{
    (void)snprintf(ret, REGISTRY_KEY_BYTES_MAX, BASE_PREFIX "%016" PRIx64, sum);
    return ret;
}

void plane_file_remember(struct registry *registry,
                         uint64_t wall_ms,
                         const struct catalog *said)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    for (size_t i = 0; i < said->all.count; i++) {
        struct bytes spec = said->all.items[i]->spec;

        if (spec.len <= REGISTRY_VALUE_BYTES_MAX &&
            registry_get(registry, base_key(hash_name(spec), key), NULL) == 0) {
            registry_put(registry, wall_ms, key, spec);
        }
    }
}

void plane_file_forget(struct registry *registry,
                       uint64_t wall_ms,
                       struct bytes members)
{
    char name[REGISTRY_KEY_BYTES_MAX] = "";
    char key[REGISTRY_KEY_BYTES_MAX];
    size_t capacity = 0;
    size_t count = 0;
    AUTO_FREE uint64_t *sums = array_grow(NULL, 0, &capacity, sizeof(*sums));
    struct member_entry m;
    uint64_t sum;

    while (member_next(&members, &m)) {
        sums = ARRAY_GROW(sums, count, &capacity);
        sums[count++] = m.sum;
    }
    array_sort_u64(sums, count);
    while (registry_next(registry, BASE_PREFIX, name)) {
        if (text_hex_u64(bytes_text(name), &sum) &&
            !array_search_u64(sums, count, sum)) {
            registry_put(
                registry, wall_ms, base_key(sum, key), bytes_of(NULL, 0));
        }
    }
}

static bool is_object(struct bytes value)
{
    return value.len > 0 && json_value_type(value) == JSON_OBJECT_BEGIN;
}

/* Whether `b` has all that `a` has. A merge can reorder an object's members. */
static bool is_within(struct bytes a, struct bytes b)
{
    bool within = is_object(a) && is_object(b);

    for (JSON_WALK(m, a); within && json_walk_next(&m);) {
        within = is_within(m.value, json_value_find(b, m.name));
    }
    return within || bytes_equal(a, b);
}

static bool is_same(const struct resource *a, const struct resource *b)
{
    return a != NULL && b != NULL && strcmp(a->api, b->api) == 0 &&
           is_within(a->spec, b->spec) && is_within(b->spec, a->spec);
}

/* Append the object `cluster`, with the changes from `base` to `file`. A value
 * that is missing has length 0. False: both have changed `ret_setting`. */
static bool merge(struct bytes base,
                  struct bytes file,
                  struct bytes cluster,
                  unsigned depth,
                  struct buffer *out,
                  char ret_setting[SETTING_BYTES_MAX])
{
    buffer_u8(out, '{');
    for (int side = 0; side < 2; side++) {
        for (JSON_WALK(m, side == 0 ? file : cluster); json_walk_next(&m);) {
            struct bytes b = json_value_find(base, m.name);
            struct bytes f = json_value_find(file, m.name);
            struct bytes c = json_value_find(cluster, m.name);
            bool is_group = depth + 1 < PROVIDER_DEPTH;
            struct bytes value = bytes_equal(f, b) ? c : f;

            if (side == 1 && f.len > 0) {
                continue;
            }
            (void)snprintf(ret_setting, SETTING_BYTES_MAX, "'%s'", m.name);

            /* If each side removed some permissions, a provider could be left
             * with none, which allows everything. */
            if (depth >= PROVIDER_DEPTH && f.len == 0 && b.len > 0) {
                return false;
            }
            if (bytes_equal(f, b) || bytes_equal(c, b) || bytes_equal(f, c)) {
                if (value.len > 0) {
                    json_edit_name(out, bytes_text(m.name));
                    buffer_append(out, value);
                }
                continue;
            }
            json_edit_name(out, bytes_text(m.name));
            if (!(f.len > 0 ? is_object(f) : is_group) ||
                !(c.len > 0 ? is_object(c) : is_group) ||
                !merge(b, f, c, depth + 1, out, ret_setting)) {
                return false;
            }
        }
    }
    buffer_u8(out, '}');
    return true;
}

/* Append the object `cluster`, with the file's value for each `secrets` setting
 * that the cluster has not changed. */
static void merge_secrets(struct bytes base,
                          struct bytes file,
                          struct bytes cluster,
                          struct buffer *out)
{
    buffer_u8(out, '{');
    for (JSON_WALK(m, cluster); json_walk_next(&m);) {
        struct bytes name = bytes_text(m.name);
        struct bytes b = json_value_find(base, m.name);
        struct bytes f = json_value_find(file, m.name);

        json_edit_name(out, name);
        if (is_object(m.value)) {
            merge_secrets(b, f, m.value, out);
        } else if (bytes_ends_with(name, bytes_text("secrets")) && f.len > 0 &&
                   bytes_equal(b, m.value)) {
            buffer_append(out, f);
        } else {
            buffer_append(out, m.value);
        }
    }
    buffer_u8(out, '}');
}

/* Whether the cluster has the section as the file had it last. That can differ
 * from its member, if the cluster has caught up with an edit that was left out.
 */
static bool was_current(const struct plane_file_edit *edit,
                        const struct resource *r,
                        const struct resource *there)
{
    return is_same(catalog_same(edit->last, r), there);
}

static void tell_conflict(const struct resource *r,
                          struct why *why,
                          struct texts *list)
{
    if (r->kind == RESOURCE_API) {
        (void)why_wrap(why, RC_MALFORMED, "the sections auth and cors");
    } else {
        (void)why_wrap(why,
                       RC_MALFORMED,
                       "%s '%.100s'",
                       resource_types[r->kind].word,
                       r->name);
    }
    texts_add(list, bytes_text(why->text));
}

/* Append the definition that the edited section `r` gives its resource.
 * `previous` is NULL if the section is new.
 *
 * False: there is a conflict, for which `ret_conflicts` gets a sentence. `ret`
 * is then empty, unless the edit replaces a secret. The old secret may have
 * leaked, so a conflict of another setting must not keep it in effect. */
static bool resolve(const struct catalog *now,
                    const struct plane_file_edit *edit,
                    const struct member_entry *previous,
                    const struct resource *r,
                    struct buffer *ret,
                    struct texts *ret_conflicts)
{
    CLEANUP(buffer_wipe) struct buffer base = {.cap = REGISTRY_VALUE_BYTES_MAX};
    const struct resource *there = catalog_same(now, r);
    char setting[SETTING_BYTES_MAX] = "the section";
    char key[REGISTRY_KEY_BYTES_MAX];
    bool can_merge;
    struct why why;

    /* A sink is hidden, and not deleted, while its API does not exist. */
    bool is_new =
        previous == NULL ||
        (r->kind == RESOURCE_SINK &&
         !catalog_find(now, RESOURCE_API, "", previous->resource.api));

    if ((is_new && (there == NULL || there->implied)) ||
        (previous != NULL && member_stands(previous, there)) ||
        is_same(r, there) || was_current(edit, r, there)) {
        buffer_append(ret, r->spec);
        return true;
    }
    if (previous != NULL) {
        (void)registry_get(edit->registry, base_key(previous->sum, key), &base);
    } else if (r->kind == RESOURCE_API) {
        buffer_append(&base, catalog_implied_api()->spec);
    }
    can_merge = there != NULL && strcmp(there->api, r->api) == 0 &&
                (previous == NULL || base.len > 0);
    if (can_merge &&
        merge(buffer_view(&base), r->spec, there->spec, 0, ret, setting) &&
        !ret->overflowed) {
        return true;
    }
    (void)why_set(
        &why,
        RC_EXISTS,
        "the edit is not applied, because %s was also changed elsewhere; load "
        "this file first at a node whose file was up to date, or give it the "
        "cluster's values (see 'weir export --secrets'), reload it, and edit "
        "it again. To replace those values, including any newer secret, run "
        "'weir apply FILE' and then reload",
        setting);
    tell_conflict(r, &why, ret_conflicts);
    buffer_clear(ret);
    if (can_merge) {
        merge_secrets(buffer_view(&base), r->spec, there->spec, ret);
    }
    if (!can_merge || ret->overflowed ||
        is_within(buffer_view(ret), there->spec)) {
        buffer_clear(ret);
    } else {
        (void)why_set(&why, RC_EXISTS, "only the new secrets are applied");
        tell_conflict(r, &why, ret_conflicts);
    }
    return false;
}

/* The file has lost its last setting of `auth` and `cors`. If the cluster has
 * changed the API meanwhile, that is an edit like any other, so that a removed
 * provider does not stay in silence. False: the change has a fault. */
static bool follow_removed_api(struct change *c,
                               const struct plane_file_edit *edit,
                               const struct member_entry *old,
                               struct buffer *ret,
                               struct texts *ret_conflicts)
{
    CLEANUP(buffer_wipe) struct buffer spec = {.cap = SHAPE_BYTES_MAX};
    const struct resource *there = catalog_same(&c->catalog, &old->resource);
    struct resource bare = *catalog_implied_api();

    if (there == NULL || there->implied || there->stack[0] != '\0') {
        return true;
    }
    if (!resolve(&c->catalog, edit, old, &bare, &spec, ret_conflicts)) {
        member_put(old, ret);
        return true;
    }
    bare = (struct resource){.kind = RESOURCE_API,
                             .api = "",
                             .name = bare.name,
                             .stack = "",
                             .spec = buffer_view(&spec)};
    return change_put(c, &bare) != NULL;
}

bool plane_file_follow(struct change *c,
                       const struct plane_file_edit *edit,
                       struct buffer *ret,
                       struct texts *ret_conflicts)
{
    CLEANUP(catalog_list_free) struct catalog_list index = {0};
    const struct catalog *said = edit->said;
    struct member_entry old;

    member_index(edit->before, &index);
    for (size_t i = 0; i < said->all.count; i++) {
        CLEANUP(buffer_wipe) struct buffer spec = {.cap = SHAPE_BYTES_MAX};
        struct member_entry m = {.resource = *said->all.items[i],
                                 .logical_id = ""};
        const struct resource *there = catalog_same(&c->catalog, &m.resource);
        const struct member_entry *previous = member_find(&index, &m.resource);
        bool edited = previous == NULL ||
                      !member_stands(previous, &m.resource) ||
                      (was_current(edit, &m.resource, there) &&
                       !is_same(&m.resource, there));

        if (!edited || resolve(&c->catalog,
                               edit,
                               previous,
                               &m.resource,
                               &spec,
                               ret_conflicts)) {
            m.sum = hash_name(m.resource.spec);
            member_put(&m, ret);
        } else if (previous != NULL) {
            member_put(previous, ret);
        }
        m.resource.spec = buffer_view(&spec);
        m.sum = hash_name(m.resource.spec);
        if (spec.len == 0 || (member_stands(&m, there) && !there->implied)) {
            continue;
        }
        m.resource.stack = there != NULL ? there->stack : "";
        if (change_put(c, &m.resource) == NULL) {
            c->culprit = said->all.items[i];
            return false;
        }
    }
    for (struct bytes rest = edit->before; member_next(&rest, &old);) {
        const struct resource *there = dropped(&c->catalog, &old, said);

        if (there != NULL) {
            catalog_remove(&c->catalog, there);
        } else if (old.resource.kind == RESOURCE_API &&
                   catalog_same(said, &old.resource) == NULL &&
                   !follow_removed_api(c, edit, &old, ret, ret_conflicts)) {
            return false;
        }
    }
    return true;
}

void plane_file_confirm(struct registry *registry,
                        uint64_t wall_ms,
                        struct bytes changes)
{
    CLEANUP(buffer_wipe) struct buffer again = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_wipe) struct buffer now = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct bytes value;
    struct bytes key;

    while (bytes_take_blob(&changes, &key) &&
           bytes_take_blob(&changes, &value)) {
        AUTO_FREE char *name = texts_string(key);

        (void)registry_get(registry, name, &now);
        if (bytes_equal(buffer_view(&now), value)) {
            buffer_blob(&again, key);
            buffer_blob(&again, value);
        }
    }
    registry_put_all(registry, wall_ms, buffer_view(&again), false);
}

void plane_file_favor_deletions(struct registry *registry,
                                const struct catalog *draft)
{
    CLEANUP(buffer_wipe) struct buffer changes = {.cap = SIZE_MAX / 4};
    CLEANUP(catalog_done) struct catalog deleted = {.format = CATALOG_FORMAT};

    for (size_t i = 0; i < draft->former.count; i++) {
        const struct resource *r = draft->former.items[i];
        const struct resource *now = catalog_same(draft, r);

        if (!r->implied && (now == NULL || now->implied)) {
            (void)catalog_put(&deleted, r);
        }
    }
    catalog_changes(&deleted, &changes);
    registry_put_all(registry, 0, buffer_view(&changes), false);
}

static void mark(struct registry *registry,
                 uint64_t wall_ms,
                 const struct resource *r,
                 bool own)
{
    char prefix[REGISTRY_KEY_BYTES_MAX];

    catalog_changes_prefix(r, prefix);
    cell_entry_mark(registry, wall_ms, prefix, own);
    for (size_t i = 0; r->kind == RESOURCE_NAMESPACE && i < 2; i++) {
        char room[RESOURCE_SCOPED_NAME_BYTES_MAX];
        struct bytes name = resource_scoped_name(r, room);

        (void)snprintf(prefix,
                       sizeof(prefix),
                       "%s%.*s/",
                       i == 0 ? FLOOR_PREFIX : UNDECLARED_PREFIX,
                       (int)name.len,
                       (const char *)name.data);
        cell_entry_mark(registry, wall_ms, prefix, own);
    }
}

void plane_file_mark(struct registry *registry,
                     uint64_t wall_ms,
                     struct bytes members)
{
    struct member_entry m;

    while (member_next(&members, &m)) {
        mark(registry, wall_ms, &m.resource, true);
    }
}

void plane_file_release(struct registry *registry,
                        uint64_t wall_ms,
                        struct bytes before,
                        const struct catalog *said)
{
    struct member_entry m;

    while (member_next(&before, &m)) {
        if (catalog_same(said, &m.resource) == NULL) {
            mark(registry, wall_ms, &m.resource, false);
        }
    }
}
