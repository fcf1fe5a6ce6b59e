/* SPDX-License-Identifier: Apache-2.0 */
/* Values go through settings_value.h, as the words of a file do. */
#include "src/config/settings/settings_json.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/duration.h"
#include "base/input/meant.h"
#include "base/input/timestamp.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/config/settings/settings_auth.h"
#include "src/config/settings/settings_find.h"
#include "src/config/settings/settings_types.h"
#include "src/config/settings/settings_value.h"

#include <stdio.h>

#define NAME_BYTES_MAX 128
#define TAG_PREFIX "weir:"
#define SHORT_NAME_LEN 5 /* a typo makes another word: weir-node, weir-code */
#define VALUE_BYTES_MAX ((size_t)2 << 20)

static bool is_jwks(const struct settings_entry *entry)
{
    return strcmp(entry->name, "jwks") == 0;
}

/* NULL: there is none that the catalog can have. */
static const struct settings_entry *find(const struct settings_table *table,
                                         const char *name,
                                         struct why *why)
{
    const struct settings_entry *entry = settings_find(table, name, why);

    if (entry != NULL && entry->instead != NULL) {
        (void)why_set(why,
                      RC_MALFORMED,
                      "%s: allowed only in a configuration file%s%s",
                      name,
                      entry->instead[0] != '\0' ? "; use " : "",
                      entry->instead);
        return NULL;
    }
    if (entry != NULL && !settings_table_has(table, entry)) {
        (void)why_set(
            why,
            RC_MALFORMED,
            "%s: is a per-node setting; set it in the configuration file",
            name);
        return NULL;
    }
    return entry;
}

static int assign(const struct settings_entry *entry,
                  struct bytes value,
                  void *target,
                  struct why *why)
{
    struct bytes values[SETTINGS_LIST_MAX + 1] = {0};
    CLEANUP(texts_done) struct texts words = {0};
    struct json j;
    bool list = settings_table_is_list(entry) &&
                json_value_open(&j, value, JSON_ARRAY_BEGIN);
    bool more = !list || json_value_item(&j, &value);

    while (more && words.count <= SETTINGS_LIST_MAX) {
        AUTO_FREE char *text = json_value_word(value);

        if (text == NULL) {
            return why_set(
                why, RC_MALFORMED, "expected a string, a number or a boolean");
        }
        texts_add(&words, bytes_text(text));
        values[words.count - 1] = bytes_text(words.items[words.count - 1]);
        more = list && json_value_item(&j, &value);
    }
    return settings_value_assign(entry, target, values, words.count, why);
}

static int assign_keys(const struct settings_entry *entry,
                       struct bytes value,
                       struct auth_provider *p,
                       struct why *why)
{
    bool carried = json_value_type(value) == JSON_OBJECT_BEGIN;
    int rc = assign(entry, carried ? bytes_text("\"jwks\"") : value, p, why);

    free(p->jwks_text);
    p->jwks_text = carried ? texts_string(value) : NULL;
    return rc != 0 || carried || backend_url_valid(p->jwks)
               ? rc
               : why_set(why, RC_MALFORMED, "expected a URL or a JWK Set");
}

static int read_providers(struct settings_api *s,
                          const struct settings_table *table,
                          struct bytes object,
                          struct why *why)
{
    for (JSON_WALK(m, object); json_walk_next(&m);) {
        void *p = settings_auth_find(s->rules, table, bytes_text(m.name));
        int rc = p != NULL ? 0
                           : settings_auth_add(
                                 s->rules, table, bytes_text(m.name), &p, why);

        rc = rc != 0 ? rc : settings_json_read(table, "", m.value, p, why);
        if (rc != 0) {
            return why_wrap(why, rc, "%s \"%.200s\"", table->of, m.name);
        }
    }
    return 0;
}

static int read_roles(struct auth_provider *p,
                      struct bytes object,
                      struct why *why)
{
    JSON_WALK(m, object);

    if (!m.is_object) {
        return why_set(
            why, RC_MALFORMED, "role: expected an object of roles by name");
    }
    while (json_walk_next(&m)) {
        void *role;
        int rc = settings_auth_add_role(p, bytes_text(m.name), &role, why);

        if (rc != 0) {
            return rc;
        }
        rc = settings_json_read(&settings_titled_role, "", m.value, role, why);
        if (rc != 0) {
            return why_wrap(why, rc, "role \"%.200s\"", m.name);
        }
    }
    return 0;
}

int settings_json_set(const struct settings_table *table,
                      const char *name,
                      struct bytes value,
                      void *target,
                      struct why *why)
{
    const struct settings_entry *entry;
    char section[NAME_BYTES_MAX + 1];
    int rc;

    if (settings_table_has_roles(table) &&
        strcmp(name, settings_titled_role.of) == 0) {
        return read_roles(target, value, why);
    }
    if (json_value_type(value) == JSON_OBJECT_BEGIN &&
        settings_table_find(table, name) == NULL) {
        bool oidc = strcmp(name, settings_titled_oidc.of) == 0;

        if (table == &settings_table_api &&
            (oidc || strcmp(name, settings_titled_user_pool.of) == 0)) {
            return read_providers(target,
                                  oidc ? &settings_titled_oidc
                                       : &settings_titled_user_pool,
                                  value,
                                  why);
        }
        (void)snprintf(section, sizeof(section), "%s.", name);
        return settings_json_read(table, section, value, target, why);
    }
    entry = find(table, name, why);
    if (entry == NULL) {
        return RC_MALFORMED;
    }
    rc = is_jwks(entry) ? assign_keys(entry, value, target, why)
                        : assign(entry, value, target, why);
    return rc == 0 ? 0 : why_wrap(why, rc, "%s", name);
}

int settings_json_read(const struct settings_table *table,
                       const char *section,
                       struct bytes object,
                       void *target,
                       struct why *why)
{
    JSON_WALK(m, object);
    int rc = 0;

    if (!m.is_object) {
        return object.len == 0
                   ? 0
                   : why_set(why, RC_MALFORMED, "expected an object");
    }
    while (rc == 0 && json_walk_next(&m)) {
        char name[NAME_BYTES_MAX];

        (void)snprintf(name, sizeof(name), "%s%s", section, m.name);
        rc = settings_json_set(table, name, m.value, target, why);
    }
    return rc == 0 ? 0 : RC_MALFORMED;
}

int settings_json_spec(const struct settings_table *table,
                       struct bytes spec,
                       void *target,
                       struct why *why)
{
    if (settings_json_read(
            table, "", json_value_find(spec, "settings"), target, why) != 0) {
        return RC_MALFORMED;
    }
    for (JSON_WALK(m, json_value_find(spec, "tags")); json_walk_next(&m);) {
        AUTO_FREE char *text = json_value_string(m.value);
        const struct settings_entry *entry;

        if (strncmp(m.name, TAG_PREFIX, strlen(TAG_PREFIX)) != 0 ||
            text == NULL) {
            continue;
        }
        entry = find(table, m.name + strlen(TAG_PREFIX), why);
        if (entry == NULL || settings_value_assign_text(
                                 entry, target, bytes_text(text), why) != 0) {
            return why_wrap(why, RC_MALFORMED, "tag %s", m.name);
        }
    }
    return 0;
}

int settings_json_check_tag(const struct settings_table *table,
                            const char *name,
                            struct why *why)
{
    const char *word = name + strspn(name, " ");
    size_t len = strcspn(word, MEANT_SEPARATORS);
    bool is_weir = len >= 4 && bytes_equal_nocase(bytes_of(word, 4), "weir");
    const char *rest = is_weir && len > 4 /* as in weirAgeMax */
                           ? word + 4
                           : word + len + (word[len] != '\0');

    if (strncmp(name, TAG_PREFIX, strlen(TAG_PREFIX)) == 0 ||
        !(is_weir || meant_is_near(bytes_of(word, len), "weir"))) {
        return 0;
    }
    for (size_t i = 0; i < table->count; i++) {
        const char *known = table->entries[i].name;

        if (strlen(known) <= SHORT_NAME_LEN
                ? bytes_equal_nocase(bytes_text(rest), known)
                : meant_is_near(bytes_text(rest), known)) {
            return why_set(
                why, RC_MALFORMED, "did you mean '" TAG_PREFIX "%s'?", known);
        }
    }
    return is_weir && word[4] == ':'
               ? why_set(why,
                         RC_MALFORMED,
                         "a setting's tag begins with '" TAG_PREFIX
                         "', in lower case")
               : 0;
}

static const char *last_name(const char *name)
{
    return strchr(name, '.') != NULL ? strrchr(name, '.') + 1 : name;
}

/* The last part of a name decides whether it is a duration or a size. */
static const struct settings_entry *find_quantity(const char *name)
{
    const struct settings_table *const *next = settings_titled_all;

    for (const struct settings_table *t = &settings_table_api; t != NULL;
         t = *next++) {
        for (const struct settings_entry *e = t->entries;
             e < t->entries + t->count;
             e++) {
            if ((e->type == SETTINGS_DURATION || e->type == SETTINGS_SIZE) &&
                settings_table_has(t, e) &&
                strcmp(last_name(e->name), last_name(name)) == 0) {
                return e;
            }
        }
    }
    return NULL;
}

/* False: `text` stays, because it has its stored spelling or because it is
 * invalid. */
static bool respell(const char *name,
                    const char *text,
                    char ret[SETTINGS_VALUE_BYTES_MAX])
{
    const struct settings_entry *entry = find_quantity(name);
    const char *unit = text + strspn(text, "0123456789");
    bool differs;
    uint64_t n;

    if (entry == NULL) {
        return strcmp(name, "since") == 0 && timestamp_normalize(text, ret);
    }
    if (entry->type == SETTINGS_SIZE) {
        differs = text[strspn(text, "0123456789.KMGTkmgt")] != '\0' &&
                  text_size(bytes_text(text), &n);
    } else {
        differs = unit[strspn(unit, "dhs")] != '\0' &&
                  strcmp(unit, "min") != 0 && strcmp(unit, "ms") != 0 &&
                  duration_parse(bytes_text(text), &n);
    }
    if (differs) {
        settings_value_print(entry, n, ret);
    }
    return differs;
}

void settings_json_normalize(const char *name,
                             struct bytes value,
                             struct buffer *out)
{
    AUTO_FREE char *text = json_value_string(value);
    char other[SETTINGS_VALUE_BYTES_MAX];
    struct json_token key;
    struct json j;

    if (text != NULL && respell(name, text, other)) {
        json_value_quote(bytes_text(other), out);
    } else if (json_value_open(&j, value, JSON_OBJECT_BEGIN)) {
        buffer_u8(out, '{');
        while (json_value_member(&j, &key, &value)) {
            AUTO_FREE char *member = json_value_name(key);

            json_edit_next(out);
            buffer_printf(
                out, "\"%.*s\":", (int)key.raw.len, (const char *)key.raw.data);
            settings_json_normalize(member, value, out);
        }
        buffer_u8(out, '}');
    } else {
        json_edit_compact(value, out);
    }
}

const char *settings_json_tag_name(const char *tag)
{
    return strncmp(tag, TAG_PREFIX, strlen(TAG_PREFIX)) == 0
               ? tag + strlen(TAG_PREFIX)
               : "";
}

/* Nothing, where it is not set. */
static void print_value(const struct settings_entry *entry,
                        const void *target,
                        struct buffer *out)
{
    const void *field = (const char *)target + entry->offset;
    const struct auth_provider *provider = target;
    char text[SETTINGS_VALUE_BYTES_MAX];
    struct bytes word;

    if (is_jwks(entry) && provider->jwks_text != NULL) {
        json_edit_compact(bytes_text(provider->jwks_text), out);
    } else if (entry->type == SETTINGS_TEXT) {
        if (*(const char *const *)field != NULL) {
            json_value_quote(bytes_text(*(const char *const *)field), out);
        }
    } else if (entry->type == SETTINGS_LIST) {
        if (texts_given(field)) {
            json_edit_texts(out, field);
        }
    } else if (entry->type == SETTINGS_BOOL) {
        buffer_text(out, *(const bool *)field ? "true" : "false");
    } else if (entry->type == SETTINGS_CHOICE) {
        struct bytes rest = bytes_text(entry->choices);

        for (uint64_t i = 0; i <= settings_value_number(entry, target); i++) {
            check(bytes_split(&rest, ' ', &word));
        }
        json_value_quote(word, out);
    } else if (settings_value_number(entry, target) != SETTINGS_UNSET) {
        settings_value_print(entry, settings_value_number(entry, target), text);
        json_value_quote(bytes_text(text), out);
    }
}

static void print_providers(const struct auth_rules *r,
                            enum auth_mode mode,
                            struct buffer *out)
{
    bool any = false;

    for (size_t i = 0; i < r->provider_count; i++) {
        if (r->providers[i].mode != mode) {
            continue;
        }
        if (!any) {
            json_edit_value(
                out, settings_auth_table(mode)->of, bytes_text("{"));
            any = true;
        }
        json_edit_name(out, bytes_text(r->providers[i].name));
        settings_json_print(settings_auth_table(mode), &r->providers[i], out);
    }
    buffer_text(out, any ? "}" : "");
}

static void print_roles(const struct auth_provider *p, struct buffer *out)
{
    if (p->role_count == 0) {
        return;
    }
    json_edit_value(out, settings_titled_role.of, bytes_text("{"));
    for (size_t i = 0; i < p->role_count; i++) {
        json_edit_name(out, bytes_text(p->roles[i].name));
        settings_json_print(&settings_titled_role, &p->roles[i], out);
    }
    buffer_u8(out, '}');
}

void settings_json_print(const struct settings_table *table,
                         const void *target,
                         struct buffer *out)
{
    AUTO_FREE void *initial = alloc_zero(table->bytes);
    bool of_api = table == &settings_table_api;

    settings_value_begin(table, initial);
    buffer_u8(out, '{');
    for (size_t i = 0; i < table->count; i++) {
        const struct settings_entry *entry = &table->entries[i];
        CLEANUP(buffer_wipe) struct buffer value = {.cap = VALUE_BYTES_MAX};
        CLEANUP(buffer_done) struct buffer usual = {.cap = VALUE_BYTES_MAX};

        if (entry->instead == NULL &&
            (!of_api || entry->scope == SETTINGS_OF_API)) {
            print_value(entry, target, &value);
            print_value(entry, initial, &usual);
        }
        if (!bytes_equal(buffer_view(&value), buffer_view(&usual))) {
            json_edit_value(out, entry->name, buffer_view(&value));
        }
    }
    if (of_api) {
        const struct auth_rules *r =
            ((const struct settings_api *)target)->rules;

        print_providers(r, AUTH_OPENID_CONNECT, out);
        print_providers(r, AUTH_AMAZON_COGNITO_USER_POOLS, out);
    } else if (settings_table_has_roles(table)) {
        print_roles(target, out);
    }
    buffer_u8(out, '}');
    settings_value_free(table, initial);
}
