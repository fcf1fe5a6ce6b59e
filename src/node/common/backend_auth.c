/* SPDX-License-Identifier: Apache-2.0 */
/* JSON members have the names of the settings. */
#include "src/node/common/backend_auth.h"

#include "base/alloc.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define CLIENT_AUTH "oauth.client_auth"
#define AT(field) offsetof(struct backend_auth, field)

/* The certificate is hidden because its file may contain the key too. */
static const struct backend_auth_member {
    const char *name;
    size_t offset;
    enum { PLAIN, URL, SECRET } kind;
} members[] = {
    {"oauth.token_url", AT(oauth.token_url), URL},
    {"oauth.client_id", AT(oauth.id), PLAIN},
    {"oauth.client_secret", AT(oauth.secret), SECRET},
    {"oauth.scope", AT(oauth.scope), PLAIN},
    {"oauth.audience", AT(oauth.audience), PLAIN},
    {"client_certificate", AT(certificate), SECRET},
    {"client_key", AT(key), SECRET},
};
#define MEMBER_COUNT (sizeof(members) / sizeof(members[0]))

static const char *get(const struct backend_auth *a, size_t i)
{
    const char *text;

    memcpy(&text, (const char *)a + members[i].offset, sizeof(text));
    return text;
}

static void set(struct backend_auth *a, size_t i, const char *text)
{
    memcpy((char *)a + members[i].offset, &text, sizeof(text));
}

bool backend_auth_used(const struct backend_auth *a)
{
    for (size_t i = 0; i < MEMBER_COUNT; i++) {
        if (get(a, i) != NULL) {
            return true;
        }
    }
    return false;
}

struct backend_auth backend_auth_copy(const struct backend_auth *a)
{
    struct backend_auth copy = {.oauth.method = a->oauth.method};

    for (size_t i = 0; i < MEMBER_COUNT; i++) {
        set(&copy, i, get(a, i) != NULL ? alloc_text(get(a, i)) : NULL);
    }
    return copy;
}

static void wipe(const char *text)
{
    char *owned = (char *)(uintptr_t)text;

    if (owned != NULL) {
        sodium_memzero(owned, strlen(owned));
        free(owned);
    }
}

void backend_auth_done(struct backend_auth *a)
{
    for (size_t i = 0; i < MEMBER_COUNT; i++) {
        wipe(get(a, i));
    }
    wipe(a->client_secret_file);
    wipe(a->certificate_file);
    wipe(a->key_file);
    *a = (struct backend_auth){0};
}

void backend_auth_digest(const struct backend_auth *a,
                         uint8_t ret[BACKEND_AUTH_DIGEST_BYTES])
{
    const uint8_t method = (uint8_t)a->oauth.method;
    crypto_generichash_state state;

    (void)crypto_generichash_init(&state, NULL, 0, BACKEND_AUTH_DIGEST_BYTES);
    (void)crypto_generichash_update(&state, &method, 1);
    for (size_t i = 0; i < MEMBER_COUNT; i++) {
        const char *text = get(a, i) != NULL ? get(a, i) : "";

        (void)crypto_generichash_update(
            &state, (const uint8_t *)text, strlen(text) + 1);
    }
    (void)crypto_generichash_final(&state, ret, BACKEND_AUTH_DIGEST_BYTES);
}

void backend_auth_print_url(const char *url, bool shown, struct buffer *out)
{
    const char *host = strchr(url, '/') + 2;
    const char *end = host;

    if (!shown) {
        json_value_quote(bytes_text(url), out);
        return;
    }
    buffer_u8(out, '"');
    json_escape(bytes_of(url, (size_t)(host - url)), out);
    for (bool path = false; *end != '\0' && *end != '?'; end++) {
        path |= *end == '/';
        host = *end == '@' && !path ? end + 1 : host;
    }
    json_escape(bytes_of(host, (size_t)(end - host)), out);
    buffer_u8(out, '"');
}

void backend_auth_print(const struct backend_auth *a,
                        bool shown,
                        struct buffer *out)
{
    for (size_t i = 0; i < MEMBER_COUNT; i++) {
        const char *text = get(a, i);
        bool hidden = shown && members[i].kind == SECRET;

        if (text == NULL) {
            continue;
        }
        buffer_printf(out, ",\"%s\":", members[i].name);
        if (members[i].kind == URL) {
            backend_auth_print_url(text, shown, out);
        } else {
            json_value_quote(bytes_text(hidden ? "(hidden)" : text), out);
        }
    }
    if (a->oauth.token_url != NULL) {
        buffer_printf(out,
                      ",\"" CLIENT_AUTH "\":\"%s\"",
                      a->oauth.method == OAUTH_POST ? "post" : "basic");
    }
}

bool backend_auth_parse(struct bytes object, struct backend_auth *ret)
{
    struct bytes method = json_value_find(object, CLIENT_AUTH);

    for (size_t i = 0; i < MEMBER_COUNT; i++) {
        struct bytes value = json_value_find(object, members[i].name);

        set(ret, i, json_value_string(value));
        if (value.len > 0 && get(ret, i) == NULL) {
            return false;
        }
    }
    ret->oauth.method =
        json_value_is(method, "post") ? OAUTH_POST : OAUTH_BASIC;
    return method.len == 0 || json_value_is(method, "post") ||
           json_value_is(method, "basic");
}
