/* SPDX-License-Identifier: Apache-2.0 */
/* All kinds have the same five operations: a collection is listed and added to,
 * and what is below it is read, replaced and deleted. */
#include "src/config/catalog/operation.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/appsync/api_id.h"
#include "proto/appsync/query.h"
#include "proto/auth/imported_key.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/config/catalog/operation_print.h"

#include <inttypes.h>

#define PAGE_COUNT_MAX 25
#define SEGMENTS_MAX 5
#define TOKEN_SUM_LEN 16

static const struct operation_collection {
    const char *version;
    const char *path; /* below an API; "": the APIs themselves */
    enum resource_kind kind;
    const char *one; /* members of answers */
    const char *many;
} collections[] = {
    {"v2", "", RESOURCE_API, "api", "apis"},
    {"v2",
     "channelNamespaces",
     RESOURCE_NAMESPACE,
     "channelNamespace",
     "channelNamespaces"},
    {"v1", "apikeys", RESOURCE_KEY, "apiKey", "apiKeys"},
    {"v1", "datasources", RESOURCE_SOURCE, "dataSource", "dataSources"},
};

struct operation {
    struct change *change;
    const struct operation_request *request;
    const struct operation_collection *of;
    const char *api;
    struct buffer *out;
};

static bool is(const struct operation *o, const char *method)
{
    return strcmp(o->request->method, method) == 0;
}

/* The values of one parameter, decoded. */
static bool read_query(const struct operation *o,
                       const char *wanted,
                       struct texts *ret)
{
    CLEANUP(buffer_done) struct buffer room;
    struct bytes rest = o->request->query;
    struct bytes value;
    struct bytes name;
    int rc;

    buffer_init(&room, rest.len + 1);
    while ((rc = query_next(&rest, &room, &name, &value)) == 0) {
        if (bytes_equal_text(name, wanted)) {
            texts_add(ret, value);
        }
    }
    return rc == RC_NOT_FOUND ||
           change_refuse(o->change, CHANGE_BAD, "the query is malformed");
}

static bool is_forgotten(const struct operation *o, const struct resource *r)
{
    return r->kind == RESOURCE_KEY &&
           change_key_end_s(r) + CHANGE_KEY_KEPT_S <= o->change->now_s;
}

/* A token is the last name of its page, so pages hold while others change. */
static bool read_page(const struct operation *o,
                      uint64_t *ret_count,
                      char **ret_after)
{
    CLEANUP(texts_done) struct texts count = {0};
    CLEANUP(texts_done) struct texts token = {0};
    struct bytes name = {0};
    struct bytes digits;
    uint64_t sum;

    if (!read_query(o, "maxResults", &count) ||
        !read_query(o, "nextToken", &token)) {
        return false;
    }
    if (count.count > 0 &&
        (!text_decimal(bytes_text(count.items[0]), ret_count) ||
         *ret_count > PAGE_COUNT_MAX)) {
        return change_refuse(o->change,
                             CHANGE_BAD,
                             "maxResults: expected 0 to %d",
                             PAGE_COUNT_MAX);
    }
    if (token.count > 0) {
        name = bytes_text(token.items[0]);
        if (!bytes_take(&name, TOKEN_SUM_LEN, &digits) ||
            !text_hex_u64(digits, &sum) || sum != hash_checksum(name)) {
            return change_refuse(
                o->change,
                CHANGE_BAD,
                "nextToken: not a token from a previous list response");
        }
    }
    *ret_after = texts_string(name);
    return true;
}

static bool list(const struct operation *o)
{
    AUTO_FREE char *after = NULL;
    const char *last = NULL;
    bool more = false;
    uint64_t count = 0;

    if (!read_page(o, &count, &after)) {
        return false;
    }
    count = count > 0 ? count : PAGE_COUNT_MAX;
    buffer_printf(o->out, "{\"%s\":[", o->of->many);
    catalog_each_after(r, &o->change->catalog, o->of->kind, o->api, after)
    {
        if (count == 0) {
            more = true;
            break;
        }
        if (!is_forgotten(o, r)) {
            json_edit_next(o->out);
            operation_print(o->change, r, o->out);
            last = r->name;
            count--;
        }
    }
    buffer_u8(o->out, ']');
    if (more) {
        buffer_printf(o->out,
                      ",\"nextToken\":\"%016" PRIx64 "%s\"",
                      hash_checksum(bytes_text(last)),
                      last);
    }
    buffer_u8(o->out, '}');
    return true;
}

static bool finish(const struct operation *o)
{
    return change_finish(o->change) || change_name_culprit(o->change);
}

static bool show(const struct operation *o, const struct resource *r)
{
    buffer_printf(o->out, "{\"%s\":", o->of->one);
    operation_print(o->change, r, o->out);
    buffer_u8(o->out, '}');
    return true;
}

static bool read_body(const struct operation *o, struct bytes *ret)
{
    *ret = o->request->body.len > 0 ? o->request->body : bytes_text("{}");
    return (json_valid(*ret) && json_value_type(*ret) == JSON_OBJECT_BEGIN) ||
           change_refuse(
               o->change, CHANGE_BAD, "the body is not a JSON object");
}

static bool read_spec(const struct operation *o,
                      enum resource_kind kind,
                      struct bytes object,
                      struct buffer *ret)
{
    struct change *c = o->change;

    buffer_init(ret, SHAPE_BYTES_MAX);
    if (shape_read(
            resource_types[kind].shape, object, SHAPE_SDK, ret, &c->why) != 0) {
        c->error = CHANGE_BAD;
    }
    return c->error == CHANGE_OK;
}

static const struct resource *forgotten_key(const struct operation *o)
{
    catalog_each(r, &o->change->catalog, RESOURCE_KEY, o->api)
    {
        if (is_forgotten(o, r)) {
            return r;
        }
    }
    return NULL;
}

/* An implied namespace stays when an SDK adds another, and keys that are no
 * longer listed make room for a new one. */
static void prepare_place(const struct operation *o)
{
    struct catalog *catalog = &o->change->catalog;
    const struct resource *r =
        catalog_find(catalog, o->of->kind, o->api, "default");

    if (o->of->kind == RESOURCE_NAMESPACE && r != NULL && r->implied) {
        (void)change_put(o->change, r);
    }
    while (o->of->kind == RESOURCE_KEY && (r = forgotten_key(o)) != NULL) {
        catalog_remove(catalog, r);
    }
}

static bool create(const struct operation *o)
{
    const struct resource_type *type = &resource_types[o->of->kind];
    CLEANUP(buffer_wipe) struct buffer spec = {0};
    char drawn[CHANGE_NAME_BYTES_MAX];
    struct resource wish = {.kind = o->of->kind, .api = o->api, .name = drawn};
    AUTO_FREE char *name = NULL;
    const struct resource *r;
    struct bytes body;

    if (!read_body(o, &body) || !read_spec(o, wish.kind, body, &spec)) {
        return false;
    }
    wish.spec = buffer_view(&spec);
    if (type->named != NULL) {
        wish.name = name =
            json_value_string(json_value_find(wish.spec, type->named));
    } else {
        change_name(o->change, wish.kind, drawn);
    }
    if (catalog_same(&o->change->catalog, &wish) != NULL) {
        return change_refuse(o->change,
                             wish.kind == RESOURCE_SOURCE ? CHANGE_BAD
                                                          : CHANGE_CONFLICT,
                             "a %s with the name %s already exists",
                             type->word,
                             wish.name);
    }
    prepare_place(o);
    r = change_put(o->change, &wish);
    return r != NULL && finish(o) && show(o, r);
}

/* `object` is its members from now on. */
static const struct resource *replace(const struct operation *o,
                                      const struct resource *old,
                                      struct bytes object)
{
    CLEANUP(buffer_wipe) struct buffer spec = {0};
    struct resource wish = *old;
    const struct resource *r;

    if (!read_spec(o, old->kind, object, &spec)) {
        return NULL;
    }
    wish.spec = buffer_view(&spec);
    r = change_put(o->change, &wish);
    return r != NULL && finish(o) ? r : NULL;
}

/* What it does not say is gone then, but for what no SDK can say, and a key's
 * members. Of two with one name the last counts. */
static bool update(const struct operation *o, const struct resource *old)
{
    static const char *const kept[] = {
        "tags", "settings", "functions", "endpoint", NULL};
    const char *const fixed[] = {"tags", resource_types[old->kind].named, NULL};
    CLEANUP(buffer_wipe) struct buffer object;
    const struct resource *r;
    struct bytes body;

    buffer_init(&object, 2 * SHAPE_BYTES_MAX + o->request->body.len);
    if (!read_body(o, &body)) {
        return false;
    }
    buffer_u8(&object, '{');
    if (old->kind == RESOURCE_KEY) {
        json_edit_others(&object, old->spec, fixed);
    }
    json_edit_members(&object, old->spec, kept);
    if (fixed[1] != NULL) {
        json_edit_text(&object, fixed[1], old->name);
    }
    json_edit_others(&object, body, fixed);
    buffer_u8(&object, '}');
    r = replace(o, old, buffer_view(&object));
    return r != NULL && show(o, r);
}

static bool delete_one(const struct operation *o, const struct resource *r)
{
    if (r->kind == RESOURCE_API && strcmp(r->name, API_ID_DEFAULT) == 0) {
        return change_refuse(
            o->change, CHANGE_BAD, "the default API cannot be deleted");
    }
    if (r->implied) {
        return change_refuse(o->change,
                             CHANGE_BAD,
                             "this namespace is implicit and cannot be deleted "
                             "while the default API has no other");
    }
    catalog_remove(&o->change->catalog, r);
    buffer_text(o->out, "{}");
    return finish(o);
}

/* SDKs call a key by its text, which no answer about a failure repeats. */
static const struct resource *find(const struct operation *o,
                                   enum resource_kind kind,
                                   const char *name)
{
    bool imported =
        kind == RESOURCE_KEY && imported_key_valid(bytes_text(name));
    char id[IMPORTED_KEY_ID_BYTES];
    const char *stored =
        imported ? imported_key_id(bytes_text(name), id) : name;
    const struct resource *found =
        catalog_find(&o->change->catalog, kind, o->api, stored);

    if (kind == RESOURCE_KEY) {
        catalog_each(r, &o->change->catalog, RESOURCE_KEY, o->api)
        {
            if (bytes_contain_text(r->made, name) &&
                json_value_is(json_value_find(r->made, "key"), name)) {
                found = r;
            }
        }
    }
    if (found == NULL || is_forgotten(o, found)) {
        (void)change_refuse(o->change,
                            CHANGE_NOT_FOUND,
                            "there is no such %s",
                            resource_types[kind].word);
        return NULL;
    }
    return found;
}

static bool unknown(const struct operation *o)
{
    return change_refuse(o->change,
                         CHANGE_OPERATION,
                         "unsupported operation: weir supports Event APIs, "
                         "channel namespaces, API keys, data sources and tags");
}

static bool retag(const struct operation *o,
                  const struct resource *r,
                  struct bytes added,
                  const struct texts *dropped)
{
    static const char *const tags[] = {"tags", NULL};
    CLEANUP(buffer_wipe) struct buffer object;

    buffer_init(&object, 2 * SHAPE_BYTES_MAX + added.len);
    buffer_u8(&object, '{');
    json_edit_others(&object, r->spec, tags);
    json_edit_value(&object, "tags", bytes_text("{"));
    json_edit_others(&object,
                     json_value_find(r->spec, "tags"),
                     (const char *const *)dropped->items);
    json_edit_others(&object, added, NULL);
    buffer_text(&object, "}}");
    buffer_text(o->out, "{}");
    return replace(o, r, buffer_view(&object)) != NULL;
}

static bool run_tags(const struct operation *o, const struct resource *r)
{
    CLEANUP(texts_done) struct texts keys = {0};
    struct bytes tags = json_value_find(r->spec, "tags");

    if (is(o, "GET")) {
        buffer_u8(o->out, '{');
        json_edit_value(o->out, "tags", tags.len > 0 ? tags : bytes_text("{}"));
        buffer_u8(o->out, '}');
        return true;
    }
    if (!is(o, "POST") && !is(o, "DELETE")) {
        return unknown(o);
    }
    if (is(o, "POST") ? !read_body(o, &tags)
                      : !read_query(o, "tagKeys", &keys)) {
        return false;
    }
    tags = json_value_find(is(o, "POST") ? tags : bytes_of(NULL, 0), "tags");
    for (JSON_WALK(m, tags); json_walk_next(&m);) {
        texts_add(&keys, bytes_text(m.name));
    }
    return keys.count > 0 ? retag(o, r, tags, &keys)
                          : change_refuse(o->change,
                                          CHANGE_BAD,
                                          "expected at least one tag");
}

/* By what follows the account, as people's regions and accounts are their own.
 */
static bool run_arn(const struct operation *o, const char *arn)
{
    const char *tail = strrchr(arn, ':');
    AUTO_FREE char *path = NULL;
    const struct resource *r;
    struct resource which;

    if (tail == NULL || strncmp(arn, "arn:", 4) != 0) {
        return change_refuse(
            o->change, CHANGE_BAD, "resourceArn: expected an ARN");
    }
    path = alloc_text(tail + 1);
    r = resource_parse_arn(path, &which)
            ? catalog_same(&o->change->catalog, &which)
            : NULL;
    return r != NULL
               ? run_tags(o, r)
               : change_refuse(o->change,
                               CHANGE_NOT_FOUND,
                               "there is no such API or channel namespace");
}

/* `name` NULL: of the collection itself. */
static bool run_collection(const struct operation *o, const char *name)
{
    const struct resource *r;

    if (o->of->kind != RESOURCE_API && find(o, RESOURCE_API, o->api) == NULL) {
        return false;
    }
    if (name == NULL) {
        return is(o, "GET") ? list(o) : is(o, "POST") ? create(o) : unknown(o);
    }
    r = find(o, o->of->kind, name);
    if (r == NULL) {
        return false;
    }
    if (is(o, "GET")) {
        return show(o, r);
    }
    return is(o, "POST")     ? update(o, r)
           : is(o, "DELETE") ? delete_one(o, r)
                             : unknown(o);
}

static bool split_path(struct bytes path, struct texts *ret)
{
    CLEANUP(buffer_done) struct buffer room;
    struct bytes segment;
    struct bytes value;
    struct bytes name;

    buffer_init(&room, path.len + 1);
    (void)bytes_split(&path, '/', &segment);
    while (ret->count <= SEGMENTS_MAX && bytes_split(&path, '/', &segment)) {
        /* Cut at its & or =, a segment would name another resource. */
        if (query_next(&segment, &room, &name, &value) != 0 ||
            segment.len > 0 || value.len > 0) {
            return false;
        }
        texts_add(ret, name);
    }
    return ret->count >= 2 && ret->count <= SEGMENTS_MAX;
}

bool operation_run(struct change *c,
                   const struct operation_request *request,
                   struct buffer *out)
{
    struct operation o = {.change = c, .request = request, .out = out};
    CLEANUP(texts_done) struct texts path = {0};
    bool below;

    if (!split_path(request->path, &path)) {
        return unknown(&o);
    }
    if (path.count == 3 && strcmp(path.items[0], "v1") == 0 &&
        strcmp(path.items[1], "tags") == 0) {
        return run_arn(&o, path.items[2]);
    }
    below = path.count > 3;
    o.api = below ? path.items[2] : "";
    for (size_t i = 0; i < sizeof(collections) / sizeof(collections[0]); i++) {
        o.of = &collections[i];
        if (strcmp(path.items[0], o.of->version) == 0 &&
            strcmp(path.items[1], "apis") == 0 &&
            strcmp(below ? path.items[3] : "", o.of->path) == 0) {
            return run_collection(&o, path.items[below ? 4 : 2]);
        }
    }
    return unknown(&o);
}
