/* SPDX-License-Identifier: Apache-2.0 */
/* The snapshot says what is in effect. Only keys come from the catalog. */
#include "src/config/control_plane/plane_catalog.h"

#include "base/cleanup.h"
#include "proto/auth/imported_key.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "proto/key/api_key.h"
#include "src/config/compile/config_compile.h"
#include "src/io/os/issuer.h"
#include "src/node/config/apis.h"
#include "src/node/config/source_rules.h"
#include "src/node/mode/modes.h"

#include <stdio.h>

#define FAULTS_MAX 100

/* A page ends with the API that takes it beyond this. */
#define PAGE_BYTES ((size_t)256 << 10)

/* Of a key's end, which is a part of its signature. */
#define HINT_LEN 4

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
    json_edit_open(out, name, '[');
    for (enum auth_mode mode = 0; mode < AUTH_MODE_COUNT; mode++) {
        if ((modes & AUTH_BIT(mode)) != 0) {
            json_edit_item_string(out, bytes_text(auth_rules_mode_name(mode)));
        }
    }
    buffer_u8(out, ']');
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
    json_edit_open(out, "source", '{');
    print_text(out, "engine", source->options.engine);
    print_text(out, "topic", source->options.topic);
    json_edit_flag(out, "publish", source->options.publish);
    buffer_u8(out, '}');
}

static void print_namespace(const struct shard_rules *api,
                            const struct namespace_rules *n,
                            struct buffer *out)
{
    static const char *const durabilities[] = {[NAMESPACE_QUORUM] = "quorum",
                                               [NAMESPACE_DISK] = "disk",
                                               [NAMESPACE_MEMORY] = "memory"};

    json_edit_item_object(out);
    json_edit_string(
        out, "name", channel_name_without_api(n->window.name_space));
    json_edit_text(out, "durability", durabilities[n->durability]);
    json_edit_number(out, "copies", namespace_copies(n));
    json_edit_flag(out, "history", n->history);
    json_edit_text(out, "keep", n->window.channel.latest ? "latest" : "all");
    print_limit(out, "events_max", n->window.channel.events_max);
    print_limit(out, "bytes_max", n->window.channel.bytes_max);
    print_limit(out, "age_max_ms", n->window.age_max_ms);
    json_edit_number(out, "resume_ms", n->resume_ms);
    json_edit_text(out,
                   "resume_by",
                   n->resume_by == NAMESPACE_RESUME_BY_USER ? "user" : "id");
    json_edit_flag(
        out, "resume_after_unsubscribe", n->resume_after_unsubscribe);
    json_edit_number(out, "replay_ms", n->replay_ms);
    json_edit_number(out, "abandon_ms", n->abandon_ms);
    json_edit_number(out, "write_delay_ms", n->write_delay_ms);
    json_edit_number(out, "update_interval_ms", n->update_interval_ms);
    json_edit_flag(out, "presence", n->presence);
    json_edit_flag(out, "wildcard", n->wildcard == NAMESPACE_ALLOW);
    print_modes(out, "publish_modes", modes_allowed(api, RIGHT_PUBLISH, n));
    print_modes(out, "subscribe_modes", modes_allowed(api, RIGHT_SUBSCRIBE, n));
    print_text(out, "on_publish", kind_of(n->handler, HANDLER_PUBLISH));
    print_text(out, "on_subscribe", kind_of(n->handler, HANDLER_SUBSCRIBE));
    print_source(n->source, out);
    buffer_u8(out, '}');
}

/* A template can pass one key's ID, which is the key, into a description. */
static void cut_at_key(char *text)
{
    char *key = strstr(text, API_KEY_TEXT_PREFIX);

    if (key != NULL) {
        key[strlen(API_KEY_TEXT_PREFIX)] = '\0';
    }
}

static void print_key(const struct resource *r, struct buffer *out)
{
    AUTO_FREE char *text = json_value_string(json_value_find(r->made, "key"));
    AUTO_FREE char *description =
        json_value_string(json_value_find(r->spec, "description"));
    struct api_key key;
    bool readable = text != NULL && api_key_read(bytes_text(text), &key) == 0;
    char hint[32] = API_KEY_AWS_PREFIX "\xe2\x80\xa6";

    if (readable) {
        (void)snprintf(hint,
                       sizeof(hint),
                       API_KEY_TEXT_PREFIX "\xe2\x80\xa6%s",
                       text + strlen(text) - HINT_LEN);
    }
    if (description != NULL) {
        cut_at_key(description);
    }
    json_edit_item_object(out);
    json_edit_text(out, "id", readable ? key.id : r->name);
    json_edit_text(out, "description", description != NULL ? description : "");
    print_text(
        out, "hint", readable || imported_key_is_id(r->name) ? hint : NULL);
    json_edit_number(out, "created_ms", r->created_s * 1000);
    json_edit_number(out, "expires_ms", change_key_end_s(r) * 1000);
    buffer_u8(out, '}');
}

static void print_auth(const struct auth_rules *auth, struct buffer *out)
{
    print_modes(out, "connect_modes", auth->options.connect_modes);
    print_modes(out, "publish_modes", auth->options.publish_modes);
    print_modes(out, "subscribe_modes", auth->options.subscribe_modes);
    json_edit_open(out, "providers", '[');
    for (size_t i = 0; i < auth->provider_count; i++) {
        const struct auth_provider *p = &auth->providers[i];

        json_edit_item_object(out);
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
    json_edit_item_object(out);
    json_edit_text(out, "id", id);
    print_text(out, "name", api->name);
    buffer_printf(out,
                  ",\"path\":\"%s%s\"",
                  api->id[0] != '\0' ? API_ID_PATH : "",
                  api->id);
    json_edit_string(out, "dns", buffer_view(&dns));
    json_edit_flag(out, "tls", view->tls);
    json_edit_list(out, "domains", &api->domains);
    print_auth(rules->auth, out);
    json_edit_flag(out, "any_namespace", rules->namespaces->any);
    json_edit_open(out, "namespaces", '[');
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
                       struct bytes question,
                       struct buffer *out)
{
    struct bytes api = json_value_inside(json_value_find(question, "api"));
    struct bytes after = json_value_inside(json_value_find(question, "after"));
    uint64_t limit = json_value_number_at(question, "limit");
    const char *last = NULL;
    uint64_t total = 0;
    uint64_t shown = 0;
    bool more = false;

    json_edit_open(out, "items", '[');
    for (size_t i = 0; i < view->config->api_count; i++) {
        const struct shard_rules *rules = apis_at(view->config, i);
        const char *id = api_shown_id(&rules->api);

        if (api.len > 0 && !bytes_equal_text(api, id)) {
            continue;
        }
        total++;
        if (bytes_compare(bytes_text(id), after) <= 0) {
            continue;
        }
        more = shown == limit || out->len > PAGE_BYTES;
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

    json_edit_open(out, "issuers", '[');
    for (struct bytes key; bytes_take(&issuers, ISSUER_PUBLIC_BYTES, &key);) {
        issuer_print(key.data, text);
        json_edit_item_string(out, bytes_text(text));
    }
    buffer_u8(out, ']');
}

/* A reason can quote a definition, and the name of a function can be its URL.
 */
static void print_faults(const struct config_snapshot *config,
                         bool admin,
                         struct buffer *out)
{
    json_edit_open(out, "faults", '[');
    for (size_t i = 0; i < config->error_count && i < FAULTS_MAX; i++) {
        const struct config_error *e = config->errors[i];
        const struct resource *r = e->resource;
        bool hidden = !admin && strstr(r->name, "://") != NULL;

        json_edit_item_object(out);
        json_edit_text(out, "kind", resource_types[r->kind].word);
        print_text(out, "api", r->api[0] != '\0' ? r->api : NULL);
        json_edit_text(out, "name", hidden ? "(a URL)" : r->name);
        json_edit_flag(out, "served", e->tolerated);
        print_text(out, "reason", admin ? e->why.text : NULL);
        buffer_u8(out, '}');
    }
    buffer_u8(out, ']');
    json_edit_number(out, "faults_total", config->error_count);
}

void plane_catalog_answer(const struct plane_catalog *view,
                          struct bytes question,
                          struct call *call)
{
    struct buffer *out = &call->answer;

    call->read_only = true;
    call->status = 200;
    buffer_u8(out, '{');
    print_apis(view, question, out);
    json_edit_number(out, "log_age_max_ms", view->config->retention_ms);
    json_edit_number(out, "log_bytes_max", view->node->log_bytes_max);
    print_issuers(buffer_view(&call->body), out);
    print_faults(
        view->config, json_value_true(json_value_find(question, "admin")), out);
    buffer_u8(out, '}');
}
