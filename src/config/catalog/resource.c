/* SPDX-License-Identifier: Apache-2.0 */
/* What is kept, with texts as blobs that end in a NUL:
 *     u8 kind, api, name, stack, u64 created_s, u64 modified_s, spec, made
 * A release does not serve a namespace with an unknown setting, but ignores
 * blobs after those that it knows. The stored `spec` therefore omits the
 * settings that 0.18.0 lacks. If the namespace has one, the spec for 0.19.0
 * follows `made`, and if that is incomplete too, the complete spec. */
#include "src/config/catalog/resource.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "proto/json/json.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"

#include <stdio.h>

static struct bytes with_nul(const char *text)
{
    return text != NULL ? bytes_of(text, strlen(text) + 1) : bytes_of("", 1);
}

struct resource *resource_new(const struct resource *like)
{
    struct resource *r = alloc_raw(
        sizeof(*r) + with_nul(like->api).len + with_nul(like->name).len +
        with_nul(like->stack).len + like->spec.len + like->made.len);
    uint8_t *behind = (uint8_t *)(r + 1);

    *r = *like;
    r->api = (const char *)bytes_keep(&behind, with_nul(like->api)).data;
    r->name = (const char *)bytes_keep(&behind, with_nul(like->name)).data;
    r->stack = (const char *)bytes_keep(&behind, with_nul(like->stack)).data;
    r->spec = bytes_keep(&behind, like->spec);
    r->made = bytes_keep(&behind, like->made);
    r->hash = hash_name(bytes_of(r + 1, (size_t)(behind - (uint8_t *)(r + 1))));
    /* Each node of a new cluster creates the sinks of its file, and must
     * compile them again when an earlier node's replace them. */
    r->hash += r->kind + (r->kind == RESOURCE_SINK ? r->created_s : 0);
    return r;
}

int resource_compare(const struct resource *a, const struct resource *b)
{
    int order = (int)a->kind - (int)b->kind;

    if (order == 0 && resource_types[a->kind].place == RESOURCE_IN_API) {
        order = strcmp(a->api, b->api);
    }
    return order != 0 ? order : strcmp(a->name, b->name);
}

void resource_put_text(const char *text, struct buffer *out)
{
    buffer_blob(out, with_nul(text));
}

bool resource_take_text(struct bytes *rest, const char **ret)
{
    struct bytes text;

    if (!bytes_take_blob(rest, &text) || text.len == 0 ||
        text.data[text.len - 1] != '\0') {
        return false;
    }
    *ret = (const char *)text.data;
    return true;
}

void resource_put_identity(const struct resource *r, struct buffer *out)
{
    buffer_u8(out, (uint8_t)r->kind);
    resource_put_text(r->api, out);
    resource_put_text(r->name, out);
}

bool resource_take_identity(struct bytes *rest, struct resource *ret)
{
    uint8_t kind;

    if (!bytes_take_u8(rest, &kind) || kind >= RESOURCE_KINDS) {
        return false;
    }
    *ret = (struct resource){.kind = kind, .stack = ""};
    return resource_take_text(rest, &ret->api) &&
           resource_take_text(rest, &ret->name);
}

/* Each list ends with NULL. */
static const char *const unknown_to_0_18[] = {
    "user_limit", "update_interval", NULL};
static const char *const unknown_to_0_19[] = {
    "bytes_per_day", "update_interval", NULL};

static bool names_any(struct bytes text, const char *const *settings)
{
    while (*settings != NULL && !bytes_contain_text(text, *settings)) {
        settings++;
    }
    return *settings != NULL;
}

static void print_without(struct bytes object,
                          const char *const *settings,
                          struct buffer *out)
{
    buffer_u8(out, '{');
    for (JSON_WALK(m, object); json_walk_next(&m);) {
        struct bytes name = bytes_text(m.name);

        if (names_any(name, settings)) {
            continue;
        }
        json_edit_name(out, name);
        if (json_value_type(m.value) == JSON_OBJECT_BEGIN) {
            print_without(m.value, settings, out);
        } else {
            buffer_append(out, m.value);
        }
    }
    buffer_u8(out, '}');
}

/* Returns false if that is the complete spec. */
static bool put_spec_without(const struct resource *r,
                             const char *const *settings,
                             struct buffer *out)
{
    CLEANUP(buffer_wipe) struct buffer older = {.cap = 2 * SHAPE_BYTES_MAX};

    if (r->kind == RESOURCE_NAMESPACE && names_any(r->spec, settings)) {
        print_without(r->spec, settings, &older);
    }
    buffer_blob(out, older.len > 0 ? buffer_view(&older) : r->spec);
    return older.len > 0;
}

void resource_put(const struct resource *r, struct buffer *out)
{
    bool is_newer;

    resource_put_identity(r, out);
    resource_put_text(r->stack, out);
    buffer_u64(out, r->created_s);
    buffer_u64(out, r->modified_s);
    is_newer = put_spec_without(r, unknown_to_0_18, out);
    buffer_blob(out, r->made);
    if (is_newer && put_spec_without(r, unknown_to_0_19, out)) {
        buffer_blob(out, r->spec);
    }
}

bool resource_take(struct bytes kept, struct resource *ret)
{
    return resource_take_identity(&kept, ret) &&
           resource_take_text(&kept, &ret->stack) &&
           bytes_take_u64(&kept, &ret->created_s) &&
           bytes_take_u64(&kept, &ret->modified_s) &&
           bytes_take_blob(&kept, &ret->spec) &&
           bytes_take_blob(&kept, &ret->made) &&
           (kept.len == 0 || bytes_take_blob(&kept, &ret->spec)) &&
           (kept.len == 0 || bytes_take_blob(&kept, &ret->spec)) &&
           json_valid(ret->spec);
}

void resource_describe(const struct resource *r, struct buffer *out)
{
    buffer_printf(out, "%s %.200s", resource_types[r->kind].word, r->name);
    if (resource_types[r->kind].place == RESOURCE_IN_API) {
        buffer_printf(out, " of API %.50s", r->api);
    }
}

void resource_arn(const struct resource *r, struct buffer *out)
{
    static const char *const collections[RESOURCE_KINDS] = {
        [RESOURCE_API] = "apis",
        [RESOURCE_DOMAIN] = "domainnames",
        [RESOURCE_KEY] = "apikeys",
        [RESOURCE_SOURCE] = "datasources",
        [RESOURCE_NAMESPACE] = "channelNamespace",
    };

    buffer_text(out,
                "arn:aws:appsync:" RESOURCE_REGION ":" RESOURCE_ACCOUNT ":");
    if (resource_types[r->kind].place == RESOURCE_IN_API) {
        buffer_printf(out, "apis/%s/", r->api);
    }
    buffer_printf(out,
                  "%s/%s",
                  collections[r->kind] != NULL ? collections[r->kind]
                                               : resource_types[r->kind].word,
                  r->name);
}

struct bytes resource_scoped_name(const struct resource *r,
                                  char room[RESOURCE_SCOPED_NAME_BYTES_MAX])
{
    bool scoped = strcmp(r->api, API_ID_DEFAULT) != 0;

    (void)snprintf(room,
                   RESOURCE_SCOPED_NAME_BYTES_MAX,
                   "%s%s%s",
                   scoped ? r->api : "",
                   scoped ? "." : "",
                   r->name);
    return bytes_text(room);
}

bool resource_parse_arn(char *path, struct resource *ret)
{
    static const char apis[] = "apis/";
    static const char namespaces[] = "/channelNamespace/";
    char *end;

    if (strncmp(path, apis, strlen(apis)) != 0) {
        return false;
    }
    path += strlen(apis);
    end = strchr(path, '/');
    *ret = (struct resource){.kind = RESOURCE_API, .api = "", .name = path};
    if (end != NULL && strncmp(end, namespaces, strlen(namespaces)) == 0) {
        *end = '\0';
        *ret = (struct resource){.kind = RESOURCE_NAMESPACE,
                                 .api = path,
                                 .name = end + strlen(namespaces)};
    }
    return true;
}
