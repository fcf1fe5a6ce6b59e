/* SPDX-License-Identifier: Apache-2.0 */
/* Code is tried once, by the node that is given it: the others take its word.
 */
#include "src/config/catalog/change.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/api_id.h"
#include "proto/auth/imported_key.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "proto/key/api_key.h"
#include "src/config/catalog/grounds.h"
#include "src/config/settings/settings_json.h"
#include "src/config/settings/settings_types.h"
#include "src/node/auth/authority.h"
#include "src/node/config/auth_rules.h"

#include <stdarg.h>
#include <stdio.h>

#define HOUR_S UINT64_C(3600)
#define DAY_S (24 * HOUR_S)
#define CODE_BYTES_MAX 32768 /* as AWS has it */

bool change_refuse(struct change *c,
                   enum change_error error,
                   const char *format,
                   ...)
{
    struct why why; /* the one before may be an argument */
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(why.text, sizeof(why.text), format, arguments);
    va_end(arguments);
    c->why = why;
    c->error = error;
    return false;
}

static void draw(const struct change *c, char *ret, size_t count)
{
    c->world->random(ret, count);
    for (size_t i = 0; i < count; i++) {
        ret[i] = "abcdefghijklmnopqrstuvwxyz234567"[ret[i] & 31];
    }
    ret[count] = '\0';
}

void change_name(const struct change *c,
                 enum resource_kind kind,
                 char ret[CHANGE_NAME_BYTES_MAX])
{
    memcpy(ret, kind == RESOURCE_API ? API_ID_PREFIX : "key-", 4);
    draw(c, ret + 4, kind == RESOURCE_API ? API_ID_LEN - 4 : 12);
}

uint64_t change_key_end_s(const struct resource *key)
{
    return json_value_number_at(key->made, "expires");
}

/* One that is made again under its name is another: its text may have leaked.
 */
static void sign_key(const struct change *c,
                     const struct resource *wish,
                     struct buffer *made)
{
    struct api_key key = {.listed = true};
    size_t len = (size_t)snprintf(key.id, sizeof(key.id), "%.32s.", wish->name);

    draw(c, key.id + len, 26);
    if (api_id_valid(bytes_text(wish->api))) {
        memcpy(key.api, wish->api, API_ID_LEN);
    }
    for (enum right right = RIGHT_PUBLISH; right <= RIGHT_SUBSCRIBE; right++) {
        key.grants[right].count = 1;
        check(channel_name_parse_grant(bytes_text("*"),
                                       key.grants[right].patterns) == 0);
    }
    buffer_text(made, "\"key\":\"");
    authority_sign(&key, c->world->issuer, made);
    buffer_u8(made, '"');
}

/* The apps that hold an imported key cannot be given another, so it may last
 * longer than AWS allows. Its name is all that is stored of its text. */
static bool make_imported_key(struct change *c,
                              const struct resource *wish,
                              const struct resource *old,
                              struct buffer *made)
{
    uint64_t end_s = json_value_number_at(wish->spec, "expires");

    if ((old == NULL || end_s != change_key_end_s(old)) &&
        (end_s <= (c->imports ? 0 : c->now_s) ||
         end_s > c->now_s + 3653 * DAY_S)) {
        return change_refuse(c,
                             CHANGE_KEY_VALIDITY,
                             "expires: an imported key needs an expiry within "
                             "the next 10 years");
    }
    buffer_u8(made, '{');
    json_edit_number(made, "expires", end_s);
    buffer_u8(made, '}');
    return true;
}

static bool make_key(struct change *c,
                     const struct resource *wish,
                     const struct resource *old,
                     struct buffer *made)
{
    uint64_t before_s = old != NULL ? change_key_end_s(old) : 0;
    uint64_t end_s = old != NULL ? before_s : c->now_s + 7 * DAY_S;
    uint64_t least_s = c->imports ? 0 : c->now_s + DAY_S - HOUR_S;

    if (imported_key_is_id(wish->name)) {
        return make_imported_key(c, wish, old, made);
    }
    (void)text_decimal(json_value_find(wish->spec, "expires"), &end_s);
    end_s -= end_s % HOUR_S;
    if ((old == NULL || end_s != before_s) &&
        (end_s < least_s || end_s > c->now_s + 365 * DAY_S)) {
        return change_refuse(
            c,
            CHANGE_KEY_VALIDITY,
            "expires: an API key must expire 1 to 365 days from now");
    }
    buffer_u8(made, '{');
    if (old != NULL) {
        json_edit_value(made, "key", json_value_find(old->made, "key"));
    } else {
        sign_key(c, wish, made);
    }
    json_edit_number(made, "expires", end_s);
    buffer_u8(made, '}');
    return true;
}

/* If the settings are invalid, their error is reported instead of the code's.
 */
static bool has_any_syntax(const struct resource *r)
{
    CLEANUP(settings_types_namespace_done) struct settings_namespace n = {0};

    return settings_json_spec(&settings_titled_namespace, r->spec, &n, NULL) !=
               0 ||
           n.any_syntax;
}

void change_print_exports(const enum handler_kind kinds[HANDLER_OPERATIONS],
                          struct buffer *made)
{
    buffer_u8(made, '{');
    for (size_t i = 0; i < HANDLER_OPERATIONS; i++) {
        if (kinds[i] != HANDLER_NONE) {
            json_edit_text(made,
                           grounds_handlers[i],
                           kinds[i] == HANDLER_SOURCE ? "object" : "function");
        }
    }
    buffer_u8(made, '}');
}

static bool make_code(struct change *c,
                      const struct resource *wish,
                      const struct resource *old,
                      struct buffer *made)
{
    struct bytes value = json_value_find(wish->spec, "codeHandlers");
    AUTO_FREE char *code = json_value_string(value);
    enum handler_kind kinds[HANDLER_OPERATIONS];
    bool any = code != NULL && has_any_syntax(wish);
    int rc;

    if (code == NULL) {
        return true;
    }
    if (old != NULL && any == has_any_syntax(old) &&
        bytes_equal(value, json_value_find(old->spec, "codeHandlers"))) {
        buffer_append(made, old->made);
        return true;
    }
    if (!any && strlen(code) > CODE_BYTES_MAX) {
        return change_refuse(c,
                             CHANGE_BAD,
                             "codeHandlers: expected at most %d bytes",
                             CODE_BYTES_MAX);
    }
    rc = c->world->try_code(
        c->world->context, bytes_text(code), any, kinds, &c->why);
    if (rc != 0) {
        c->error = rc == RC_MALFORMED ? CHANGE_BAD_CODE : CHANGE_INTERNAL;
        return false;
    }
    change_print_exports(kinds, made);
    return true;
}

bool change_check_tags(struct change *c,
                       const struct resource *wish,
                       const struct resource *old)
{
    struct bytes before =
        old != NULL ? json_value_find(old->spec, "tags") : bytes_of(NULL, 0);
    const struct settings_table *table =
        wish->kind == RESOURCE_API         ? &settings_table_api
        : wish->kind == RESOURCE_NAMESPACE ? &settings_titled_namespace
                                           : NULL;
    JSON_WALK(m, json_value_find(wish->spec, "tags"));

    while (table != NULL && !c->imports && json_walk_next(&m)) {
        if (!bytes_equal(json_value_find(before, m.name), m.value) &&
            settings_json_check_tag(table, m.name, &c->why) != 0) {
            return change_refuse(
                c, CHANGE_BAD, "tags: '%s': %s", m.name, c->why.text);
        }
    }
    return true;
}

const struct resource *change_put(struct change *c, const struct resource *wish)
{
    const struct resource *old = catalog_same(&c->catalog, wish);
    CLEANUP(buffer_wipe) struct buffer made = {.cap = SHAPE_BYTES_MAX};
    struct resource r = *wish;

    buffer_append(&made,
                  r.kind == RESOURCE_STACK ? wish->made : bytes_of(NULL, 0));
    if (!change_check_tags(c, wish, old) ||
        (r.kind == RESOURCE_KEY && !make_key(c, wish, old, &made)) ||
        (r.kind == RESOURCE_NAMESPACE && !make_code(c, wish, old, &made))) {
        return NULL;
    }
    if (old == NULL && r.kind == RESOURCE_API) {
        (void)snprintf(c->created_api, sizeof(c->created_api), "%s", r.name);
    }
    r.made = buffer_view(&made);
    r.created_s = old != NULL && !old->implied ? old->created_s : c->now_s;
    r.modified_s = c->now_s;
    return catalog_put(&c->catalog, &r);
}

static bool has_room(struct change *c, const struct resource *r)
{
    const struct resource_type *type = &resource_types[r->kind];
    bool own = type->place == RESOURCE_IN_API && r->kind != RESOURCE_NAMESPACE;
    size_t count = 0;

    catalog_each(other, &c->catalog, r->kind, own ? r->api : NULL)
    {
        count++;
    }
    if (count <= type->count_max) {
        return true;
    }
    c->culprit = r;
    return change_refuse(c,
                         r->kind == RESOURCE_KEY ? CHANGE_KEY_LIMIT
                                                 : CHANGE_QUOTA,
                         "%s can have at most %zu resources of type %s",
                         own ? "an API" : "a cluster",
                         type->count_max,
                         type->type != NULL ? type->type : type->word);
}

static size_t bytes_of_all(const struct catalog_list *list, bool changed)
{
    size_t bytes = 0;

    for (size_t i = 0; i < list->count; i++) {
        const struct resource *r = list->items[i];

        bytes += r->changed == changed ? r->spec.len + r->made.len : 0;
    }
    return bytes;
}

bool change_finish(struct change *c)
{
    const struct catalog_list *changed = &c->catalog.changed;
    const struct resource *counted = NULL;

    catalog_imply(&c->catalog);
    for (size_t i = 0; i < changed->count; i++) {
        const struct resource *r = changed->items[i];

        if (r->fresh &&
            (counted == NULL || counted->kind != r->kind ||
             strcmp(counted->api, r->api) != 0) &&
            !has_room(c, counted = r)) {
            return false;
        }
    }
    /* One that a merge has left too large can still be made smaller. */
    if (bytes_of_all(changed, true) > bytes_of_all(&c->catalog.former, false) &&
        c->catalog.bytes > CATALOG_BYTES_MAX) {
        return change_refuse(
            c,
            CHANGE_QUOTA,
            "the total size of all resources is limited to %zu bytes",
            CATALOG_BYTES_MAX);
    }
    c->culprit = c->world->judge(c->world->context, &c->catalog, &c->why);
    c->error = c->culprit != NULL ? CHANGE_BAD : CHANGE_OK;
    return c->culprit == NULL;
}

bool change_name_culprit(struct change *c)
{
    CLEANUP(buffer_done) struct buffer name = {.cap = WHY_BYTES_MAX};

    if (c->culprit == NULL) {
        return false;
    }
    resource_describe(c->culprit, &name);
    return change_refuse(c,
                         c->error,
                         "%.*s: %s",
                         (int)name.len,
                         (const char *)name.data,
                         c->why.text);
}

void change_dns(const struct change *c, const char *api, struct buffer *out)
{
    const char *dns = c->world->dns;

    if (dns[0] == '*') {
        buffer_printf(out, "%s%s", api, dns + 1);
    } else if (strcmp(api, API_ID_DEFAULT) == 0) {
        buffer_text(out, dns);
    } else {
        buffer_printf(out, "%s" API_ID_PATH "%s", dns, api);
    }
}

bool change_needs_host(const struct change *c, const struct resource *api)
{
    unsigned modes =
        grounds_modes(json_value_at(api->spec, "eventConfig.authProviders"));

    return c->world->dns[0] != '*' && strcmp(api->name, API_ID_DEFAULT) != 0 &&
           catalog_first(&c->catalog, RESOURCE_ASSOCIATION, api->name) ==
               NULL &&
           !(c->world->keys_select_api && modes == AUTH_BIT(AUTH_API_KEY));
}

/* Of "code:LINE:COLUMN: ...". */
static void tell_code(const char *sentence, struct buffer *out)
{
    struct bytes rest = bytes_text(sentence);
    uint64_t line;
    uint64_t column;
    struct bytes word;

    buffer_text(out,
                ",\"reason\":\"CODE_ERROR\",\"detail\":{\"codeErrors\":[{");
    json_edit_text(out, "errorType", "PARSE_ERROR");
    json_edit_text(out, "value", sentence);
    if (bytes_split(&rest, ':', &word) && bytes_split(&rest, ':', &word) &&
        text_decimal(word, &line) && bytes_split(&rest, ':', &word) &&
        text_decimal(word, &column)) {
        buffer_text(out, ",\"location\":{");
        json_edit_number(out, "line", line);
        json_edit_number(out, "column", column);
        buffer_u8(out, '}');
    }
    buffer_text(out, "}]}");
}

int change_tell(const struct change *c,
                const char **ret_type,
                struct buffer *out)
{
    static const struct {
        const char *type;
        int status;
    } errors[] = {
#define X(name, type, status) [CHANGE_##name] = {type, status},
        CHANGE_ERROR_MAP(X)
#undef X
    };

    check(c->error != CHANGE_OK);
    buffer_u8(out, '{');
    json_edit_text(out, "message", c->why.text);
    if (c->error == CHANGE_BAD_CODE) {
        tell_code(c->why.text, out);
    }
    buffer_u8(out, '}');
    *ret_type = errors[c->error].type;
    return errors[c->error].status;
}
