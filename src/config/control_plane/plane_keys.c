/* SPDX-License-Identifier: Apache-2.0 */
/* No error repeats a text of the request, which could be a misplaced key. */
#include "src/config/control_plane/plane_keys.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "cluster/shared/registry.h"
#include "proto/appsync/api_id.h"
#include "proto/auth/imported_key.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/auth/revocation.h"

/* Returns the API's ID, or NULL after a refusal. */
static const char *find_api(struct change *c, struct bytes value)
{
    AUTO_FREE char *wanted = json_value_string(value);
    const char *found = NULL;
    size_t count = 0;

    if (value.len == 0) {
        return API_ID_DEFAULT;
    }
    if (wanted == NULL) {
        (void)change_refuse(c, CHANGE_BAD, "api: expected an ID or a name");
        return NULL;
    }
    catalog_each(r, &c->catalog, RESOURCE_API, NULL)
    {
        if (strcmp(r->name, wanted) == 0) {
            return r->name;
        }
        if (json_value_is(json_value_find(r->spec, "name"), wanted)) {
            found = r->name;
            count++;
        }
    }
    if (count == 0) {
        (void)change_refuse(c,
                            CHANGE_NOT_FOUND,
                            "no API has that ID or name; an API's ID in weir "
                            "is not its ID at AWS");
    } else if (count > 1) {
        (void)change_refuse(
            c, CHANGE_BAD, "several APIs have that name: use the ID");
    }
    return count == 1 ? found : NULL;
}

static bool may_import(struct change *c,
                       struct registry *registry,
                       struct bytes key,
                       const struct resource *wish)
{
    uint64_t now_ms = c->now_s * 1000;
    bool by_id =
        revocation_holds(registry, now_ms, hash_name(bytes_text(wish->name)));

    if (by_id || revocation_holds(registry, now_ms, hash_name(key))) {
        return change_refuse(c,
                             CHANGE_CONFLICT,
                             "the key is revoked; to use it again, run 'weir "
                             "key revoke --undo %s'",
                             by_id ? wish->name : "KEY");
    }
    /* A key can select its API (api_choice.h), so it must have only one. */
    catalog_each(r, &c->catalog, RESOURCE_KEY, NULL)
    {
        if (strcmp(r->name, wish->name) == 0 &&
            strcmp(r->api, wish->api) != 0) {
            return change_refuse(
                c,
                CHANGE_CONFLICT,
                "the key is already imported into the API %s; to move it, "
                "first delete %s there with DeleteApiKey",
                r->api,
                r->name);
        }
    }
    return true;
}

/* The description defaults to that of `old`, which may be NULL. */
static bool read_spec(struct change *c,
                      struct bytes body,
                      const struct resource *old,
                      struct buffer *ret)
{
    CLEANUP(buffer_done)
    struct buffer object = {.cap = SHAPE_BYTES_MAX + body.len};
    struct bytes description = json_value_find(body, "description");

    if (description.len == 0 && old != NULL) {
        description = json_value_find(old->spec, "description");
    }
    buffer_u8(&object, '{');
    json_edit_value(&object, "description", description);
    json_edit_value(&object, "expires", json_value_find(body, "expires"));
    buffer_u8(&object, '}');
    return shape_read(resource_types[RESOURCE_KEY].shape,
                      buffer_view(&object),
                      SHAPE_SDK,
                      ret,
                      &c->why) == 0 ||
           change_refuse(c, CHANGE_BAD, "%s", c->why.text);
}

static void print_result(const struct resource *r,
                         const char *action,
                         struct buffer *out)
{
    buffer_u8(out, '{');
    json_edit_text(out, "id", r->name);
    json_edit_text(out, "api", r->api);
    json_edit_number(out, "expires", change_key_end_s(r));
    json_edit_text(out, "action", action);
    buffer_u8(out, '}');
}

bool plane_keys_import(struct change *c,
                       struct registry *registry,
                       struct bytes body,
                       struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer spec = {.cap = SHAPE_BYTES_MAX};
    struct bytes key = json_value_inside(json_value_find(body, "key"));
    struct resource wish = {.kind = RESOURCE_KEY};
    char id[IMPORTED_KEY_ID_BYTES];
    const struct resource *r;
    const char *action;

    if (!json_valid(body) || !imported_key_valid(key)) {
        return change_refuse(
            c,
            CHANGE_BAD,
            "expected a JSON object whose \"key\" is " IMPORTED_KEY_FORM);
    }
    wish.name = imported_key_id(key, id);
    wish.api = find_api(c, json_value_find(body, "api"));
    if (wish.api == NULL || !may_import(c, registry, key, &wish)) {
        return false;
    }
    r = catalog_same(&c->catalog, &wish);
    if (!read_spec(c, body, r, &spec)) {
        return false;
    }
    wish.spec = buffer_view(&spec);
    if (r != NULL && bytes_equal(r->spec, wish.spec) &&
        change_key_end_s(r) == json_value_number_at(wish.spec, "expires")) {
        print_result(r, "unchanged", out);
        return true;
    }
    wish.stack = r != NULL ? r->stack : "";
    action = r != NULL ? "updated" : "imported";
    r = change_put(c, &wish);
    if (r == NULL || !change_finish(c)) {
        return change_name_culprit(c);
    }
    print_result(r, action, out);
    return true;
}

static const struct resource *find_key(const struct catalog *c, const char *id)
{
    catalog_each(r, c, RESOURCE_KEY, NULL)
    {
        if (strcmp(r->name, id) == 0) {
            return r;
        }
    }
    return NULL;
}

void plane_keys_omit_revoked(struct change *c, struct registry *registry)
{
    CLEANUP(buffer_done) struct buffer all = {.cap = SIZE_MAX / 4};
    const struct resource *r;
    struct revocation one;

    registry_copy(registry, REVOCATION_PREFIX, &all);
    for (struct bytes rest = buffer_view(&all); revocation_take(&rest, &one);) {
        while (one.end_ms > c->now_s * 1000 && imported_key_is_id(one.id) &&
               (r = find_key(&c->catalog, one.id)) != NULL) {
            catalog_remove(&c->catalog, r);
        }
    }
}
