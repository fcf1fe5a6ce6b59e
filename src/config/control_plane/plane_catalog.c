/* SPDX-License-Identifier: Apache-2.0 */
/* The snapshot says what is in effect. Only keys come from the catalog. */
#include "src/config/control_plane/plane_catalog.h"

#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/query.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "proto/key/api_key.h"
#include "src/config/compile/config_compile.h"
#include "src/io/os/issuer.h"
#include "src/node/config/apis.h"
#include "src/node/config/source_rules.h"
#include "src/node/mode/modes.h"

#include <stdio.h>

#define LIMIT_DEFAULT 100
#define LIMIT_MAX 1000
#define FAULTS_MAX 100

/* A page ends with the API that takes it beyond this. */
#define PAGE_BYTES ((size_t)256 << 10)

/* Of a key's end, which is a part of its signature. */
#define HINT_LEN 4

struct plane_catalog_query {
    uint64_t limit;
    char after[API_ID_LEN + 1]; /* "": from the start */
    char api[API_ID_LEN + 1];   /* "": all */
};

static void print_bool(struct buffer *out, const char *name, bool value)
{
    json_edit_value(out, name, bytes_text(value ? "true" : "false"));
}

static void print_text(struct buffer *out, const char *name, const char *text)
{
    if (text != NULL) {
        json_edit_text(out, name, text);
    } else {
        json_edit_value(out, name, bytes_text("null"));
    }
}

static void print_limit(struct buffer *out, const char *name, uint64_t limit)
{
    if (limit != INDEX_UNLIMITED) {
        json_edit_number(out, name, limit);
    } else {
        print_text(out, name, NULL);
    }
}

static void print_modes(struct buffer *out, const char *name, unsigned modes)
{
    json_edit_value(out, name, bytes_text("["));
    for (enum auth_mode mode = 0; mode < AUTH_MODE_COUNT; mode++) {
        if ((modes & AUTH_BIT(mode)) != 0) {
            json_edit_next(out);
            json_value_quote(bytes_text(auth_rules_mode_name(mode)), out);
        }
    }
    buffer_u8(out, ']');
}

static void begin_item(struct buffer *out)
{
    json_edit_next(out);
    buffer_u8(out, '{');
}

static const char *kind_of(const struct handler *h, enum handler_operation op)
{
    static const char *const kinds[] = {[HANDLER_DIRECT] = "direct",
                                        [HANDLER_FUNCTION] = "code",
                                        [HANDLER_SOURCE] = "code_with_source"};

    return h != NULL ? kinds[h->hooks[op].kind] : NULL;
}

static void print_source(const struct source_rules *source, struct buffer *out)
{
    if (source == NULL) {
        print_text(out, "source", NULL);
        return;
    }
    json_edit_value(out, "source", bytes_text("{"));
    print_text(out, "engine", source->options.engine);
    print_text(out, "topic", source->options.topic);
    print_bool(out, "publish", source->options.publish);
    buffer_u8(out, '}');
}

static void print_namespace(const struct shard_rules *api,
                            const struct namespace_rules *n,
                            struct buffer *out)
{
    static const char *const durabilities[] = {[NAMESPACE_QUORUM] = "quorum",
                                               [NAMESPACE_DISK] = "disk",
                                               [NAMESPACE_MEMORY] = "memory"};
    size_t scope_len = api->api.id[0] != '\0' ? API_ID_LEN + 1 : 0;

    begin_item(out);
    json_edit_name(out, bytes_text("name"));
    json_value_quote(bytes_from(n->window.name_space, scope_len), out);
    json_edit_text(out, "durability", durabilities[n->durability]);
    json_edit_number(out, "copies", namespace_copies(n));
    print_bool(out, "history", n->history);
    print_limit(out, "events_max", n->window.channel.events_max);
    print_limit(out, "bytes_max", n->window.channel.bytes_max);
    print_limit(out, "age_max_ms", n->window.age_max_ms);
    json_edit_number(out, "resume_ms", n->resume_ms);
    json_edit_number(out, "replay_ms", n->replay_ms);
    print_bool(out, "presence", n->presence);
    print_bool(out, "wildcard", n->wildcard == NAMESPACE_ALLOW);
    print_modes(out, "publish_modes", modes_allowed(api, RIGHT_PUBLISH, n));
    print_modes(out, "subscribe_modes", modes_allowed(api, RIGHT_SUBSCRIBE, n));
    print_text(out, "on_publish", kind_of(n->handler, HANDLER_PUBLISH));
    print_text(out, "on_subscribe", kind_of(n->handler, HANDLER_SUBSCRIBE));
    print_source(n->source, out);
    buffer_u8(out, '}');
}

static void print_key(const struct resource *r, struct buffer *out)
{
    AUTO_FREE char *text = json_value_string(json_value_find(r->made, "key"));
    AUTO_FREE char *description =
        json_value_string(json_value_find(r->spec, "description"));
    struct api_key key;
    bool readable = text != NULL && api_key_read(bytes_text(text), &key) == 0;
    char hint[32];

    if (readable) {
        (void)snprintf(hint,
                       sizeof(hint),
                       API_KEY_TEXT_PREFIX "\xe2\x80\xa6%s",
                       text + strlen(text) - HINT_LEN);
    }
    begin_item(out);
    json_edit_text(out, "id", readable ? key.id : r->name);
    json_edit_text(out, "description", description != NULL ? description : "");
    print_text(out, "hint", readable ? hint : NULL);
    json_edit_number(out, "created_ms", r->created_s * 1000);
    json_edit_number(out, "expires_ms", change_key_end_s(r) * 1000);
    buffer_u8(out, '}');
}

static void print_auth(const struct auth_rules *auth, struct buffer *out)
{
    print_modes(out, "connect_modes", auth->options.connect_modes);
    print_modes(out, "publish_modes", auth->options.publish_modes);
    print_modes(out, "subscribe_modes", auth->options.subscribe_modes);
    json_edit_value(out, "providers", bytes_text("["));
    for (size_t i = 0; i < auth->provider_count; i++) {
        const struct auth_provider *p = &auth->providers[i];

        begin_item(out);
        json_edit_text(out, "mode", auth_rules_mode_name(p->mode));
        print_text(out, "name", p->name);
        print_text(out, "issuer", p->issuer);
        buffer_u8(out, '}');
    }
    buffer_u8(out, ']');
}

static void print_api(const struct plane_catalog *view,
                      const struct shard_rules *rules,
                      struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer dns = {.cap = PAGE_BYTES};
    const struct api *api = &rules->api;
    const char *id = api_shown_id(api);

    change_dns(view->change, id, &dns);
    begin_item(out);
    json_edit_text(out, "id", id);
    print_text(out, "name", api->name);
    buffer_printf(out,
                  ",\"path\":\"%s%s\"",
                  api->id[0] != '\0' ? API_ID_PATH : "",
                  api->id);
    json_edit_name(out, bytes_text("dns"));
    json_value_quote(buffer_view(&dns), out);
    print_bool(out, "tls", view->tls);
    json_edit_name(out, bytes_text("domains"));
    json_edit_texts(out, &api->domains);
    print_auth(rules->auth, out);
    print_bool(out, "any_namespace", rules->namespaces->any);
    json_edit_value(out, "namespaces", bytes_text("["));
    for (size_t i = 0; i < rules->namespaces->count; i++) {
        print_namespace(rules, rules->namespaces->items[i], out);
    }
    buffer_text(out, "],\"keys\":[");
    catalog_each(r, &view->change->catalog, RESOURCE_KEY, id)
    {
        print_key(r, out);
    }
    buffer_text(out, "]}");
}

/* "default" sorts before every other ID, as it does in the snapshot. */
static void print_apis(const struct plane_catalog *view,
                       const struct plane_catalog_query *q,
                       struct buffer *out)
{
    const char *last = NULL;
    uint64_t total = 0;
    uint64_t shown = 0;
    bool more = false;

    json_edit_value(out, "items", bytes_text("["));
    for (size_t i = 0; i < view->config->api_count; i++) {
        const struct shard_rules *rules = apis_at(view->config, i);
        const char *id = api_shown_id(&rules->api);

        if (q->api[0] != '\0' && strcmp(q->api, id) != 0) {
            continue;
        }
        total++;
        if (strcmp(id, q->after) <= 0) {
            continue;
        }
        more = shown == q->limit || out->len > PAGE_BYTES;
        if (!more) {
            print_api(view, rules, out);
            last = id;
            shown++;
        }
    }
    buffer_u8(out, ']');
    if (more) {
        print_text(out, "next", last);
    }
    json_edit_number(out, "total", total);
}

static void print_issuers(struct bytes issuers, struct buffer *out)
{
    char text[ISSUER_PUBLIC_TEXT_BYTES];

    json_edit_value(out, "issuers", bytes_text("["));
    for (struct bytes key; bytes_take(&issuers, ISSUER_PUBLIC_BYTES, &key);) {
        issuer_print(key.data, text);
        json_edit_next(out);
        json_value_quote(bytes_text(text), out);
    }
    buffer_u8(out, ']');
}

/* A reason can quote a definition, and the name of a function can be its URL.
 */
static void print_faults(const struct config_snapshot *config,
                         bool admin,
                         struct buffer *out)
{
    uint64_t total = 0;

    json_edit_value(out, "faults", bytes_text("["));
    for (size_t i = 0; i < config->error_count; i++) {
        const struct config_error *e = config->errors[i];
        const struct resource *r = e->resource;
        bool hidden = !admin && strstr(r->name, "://") != NULL;

        if (total++ >= FAULTS_MAX) {
            continue;
        }
        begin_item(out);
        json_edit_text(out, "kind", resource_types[r->kind].word);
        print_text(out, "api", r->api[0] != '\0' ? r->api : NULL);
        json_edit_text(out, "name", hidden ? "(a URL)" : r->name);
        print_bool(out, "served", e->tolerated);
        print_text(out, "reason", admin ? e->why.text : NULL);
        buffer_u8(out, '}');
    }
    buffer_u8(out, ']');
    json_edit_number(out, "faults_total", total);
}

/* These two return NULL, or what is wrong with the parameter. */
static const char *take_id(struct bytes value, char ret[API_ID_LEN + 1])
{
    if (!api_id_valid(value) && !bytes_equal_text(value, API_ID_DEFAULT)) {
        return "must be an API ID or default";
    }
    memcpy(ret, value.data, value.len);
    ret[value.len] = '\0';
    return NULL;
}

static const char *take(struct bytes name,
                        struct bytes value,
                        struct plane_catalog_query *q)
{
    if (bytes_equal_text(name, "limit")) {
        return text_decimal(value, &q->limit) && q->limit >= 1 &&
                       q->limit <= LIMIT_MAX
                   ? NULL
                   : "must be a number from 1 to 1000";
    }
    if (bytes_equal_text(name, "after")) {
        return take_id(value, q->after);
    }
    return bytes_equal_text(name, "api")
               ? take_id(value, q->api)
               : "is unknown; use api, limit or after";
}

static bool read_query(struct bytes query,
                       struct plane_catalog_query *ret,
                       struct problem_words *words)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = query.len + 1};
    struct bytes name;
    struct bytes value;
    int rc;

    (void)buffer_reserve(&room, room.cap); /* so that it does not move */
    while ((rc = query_next(&query, &room, &name, &value)) == 0) {
        const char *wrong = take(name, value, ret);

        if (wrong != NULL) {
            name = name.len <= 64 && text_utf8_valid(name) ? name
                                                           : bytes_text("?");
            (void)snprintf(words->message,
                           sizeof(words->message),
                           "The query parameter '%.*s' %s",
                           (int)name.len,
                           (const char *)name.data,
                           wrong);
            return false;
        }
    }
    return rc == RC_NOT_FOUND;
}

void plane_catalog_answer(const struct plane_catalog *view,
                          struct bytes query,
                          struct call *call)
{
    struct plane_catalog_query q = {.limit = LIMIT_DEFAULT};
    struct bytes issuers = buffer_view(&call->body);
    struct buffer *out = &call->answer;
    struct problem_words words = {0};
    uint8_t admin = 0;

    call->read_only = true;
    if (!read_query(query, &q, &words)) {
        call->status = problem_status(PROBLEM_QUERY_MALFORMED);
        (void)snprintf(call->failure,
                       sizeof(call->failure),
                       "%s",
                       problem_name_http(PROBLEM_QUERY_MALFORMED));
        answer_http_error(out, PROBLEM_QUERY_MALFORMED, &words);
        return;
    }
    (void)bytes_take_u8(&issuers, &admin);
    call->status = 200;
    buffer_u8(out, '{');
    print_apis(view, &q, out);
    print_issuers(issuers, out);
    print_faults(view->config, admin != 0, out);
    buffer_u8(out, '}');
}
