/* SPDX-License-Identifier: Apache-2.0 */
/* What is kept, with texts as blobs that end in a NUL:
 *     u8 kind, api, name, stack, u64 created_s, u64 modified_s, spec, made
 * In data from before 0.22.0, a namespace's `spec` may omit settings. One or
 * two more specs then follow `made`, and the last is the complete one. */
#include "src/config/catalog/resource.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "proto/json/json.h"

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

void resource_put(const struct resource *r, struct buffer *out)
{
    resource_put_identity(r, out);
    resource_put_text(r->stack, out);
    buffer_u64(out, r->created_s);
    buffer_u64(out, r->modified_s);
    buffer_blob(out, r->spec);
    buffer_blob(out, r->made);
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
