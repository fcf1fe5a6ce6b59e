/* SPDX-License-Identifier: Apache-2.0 */
/* The registry is in the order of its keys, and so is the table. */
#include "src/node/auth/revocation.h"

#include "base/alloc.h"
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/moment.h"
#include "base/rc.h"
#include "base/text.h"
#include "cluster/shared/registry.h"
#include "proto/appsync/credentials.h"
#include "proto/auth/jwt.h"
#include "proto/key/api_key.h"
#include "src/node/config/auth_rules.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEPT_MS UINT64_C(3600000)

struct revocation_row {
    uint64_t name;
    uint64_t end_ms;
};

static bool of_key(struct bytes text, struct revocation *ret)
{
    CLEANUP(grant_done) struct grant grant = {0};
    struct api_key key;

    if (api_key_read(text, &key) != 0) {
        return false;
    }
    grant_of_key(&grant, &key, NULL);
    ret->name = key.name;
    ret->end_ms = grant.terms.end_ms;
    memcpy(ret->id, grant.id, sizeof(ret->id));
    return true;
}

bool revocation_of_credential(struct bytes text, struct revocation *ret)
{
    struct jwt token;
    bool is_jwt;

    text = credentials_bearer(text);
    if (bytes_starts_with(text, bytes_text(API_KEY_TEXT_PREFIX)) &&
        of_key(text, ret)) {
        return true;
    }
    is_jwt = jwt_parse(text, &token);
    ret->name = hash_name(is_jwt ? token.signed_text : text);
    ret->end_ms = is_jwt && token.exp_ms > 0 ? token.exp_ms + AUTH_LEEWAY_MS_MAX
                                             : MOMENT_NEVER;
    (void)grant_id_of("token", ret->name, ret->id);
    return is_jwt ||
           !(bytes_starts_with(text, bytes_text(API_KEY_TEXT_PREFIX)) ||
             credentials_like_jwt(text));
}

void revocation_of_id(struct bytes id, struct revocation *ret)
{
    struct grant grant;

    grant_init(&grant, AUTH_API_KEY, 0, id);
    ret->name = grant.terms.names[GRANT_ID];
    ret->end_ms = MOMENT_NEVER;
    memcpy(ret->id, grant.id, sizeof(ret->id));
}

static char *key_of(uint64_t name, char ret[REGISTRY_KEY_BYTES_MAX])
{
    (void)snprintf(
        ret, REGISTRY_KEY_BYTES_MAX, REVOCATION_PREFIX "%016" PRIx64, name);
    return ret;
}

/* One that cannot be read holds for ever. */
static bool get(struct registry *r, uint64_t name, struct revocation *ret)
{
    CLEANUP(buffer_done) struct buffer value;
    char key[REGISTRY_KEY_BYTES_MAX];
    struct bytes rest;
    struct bytes id;

    buffer_init(&value, REGISTRY_VALUE_BYTES_MAX);
    (void)registry_get(r, key_of(name, key), &value);
    *ret = (struct revocation){.name = name, .end_ms = MOMENT_NEVER};
    rest = buffer_view(&value);
    if (bytes_take_u64(&rest, &ret->end_ms) && bytes_take_blob(&rest, &id)) {
        memcpy(ret->id, id.data, smaller(id.len, GRANT_ID_BYTES_MAX));
    }
    return value.len > 0;
}

int revocation_put(struct registry *r,
                   uint64_t wall_ms,
                   struct revocation *revocation)
{
    CLEANUP(buffer_done) struct buffer value;
    char key[REGISTRY_KEY_BYTES_MAX];
    struct revocation before;

    buffer_init(&value, REGISTRY_VALUE_BYTES_MAX);
    if (get(r, revocation->name, &before)) {
        revocation->end_ms = larger(revocation->end_ms, before.end_ms);
    } else if (registry_count(r, REVOCATION_PREFIX) >= REVOCATION_COUNT_MAX) {
        return RC_TOO_LARGE;
    }
    buffer_u64(&value, revocation->end_ms);
    buffer_blob(&value, bytes_text(revocation->id));
    registry_put(
        r, wall_ms, key_of(revocation->name, key), buffer_view(&value));
    return 0;
}

bool revocation_undo(struct registry *r, uint64_t wall_ms, uint64_t name)
{
    char key[REGISTRY_KEY_BYTES_MAX];
    bool was = registry_get(r, key_of(name, key), NULL) != 0;

    registry_put(r, wall_ms, key, bytes_of(NULL, 0));
    return was;
}

bool revocation_next(struct registry *r, struct revocation *ret)
{
    char hex[REGISTRY_KEY_BYTES_MAX];
    uint64_t name;

    (void)snprintf(hex, sizeof(hex), "%016" PRIx64, ret->name);
    while (registry_next(r, REVOCATION_PREFIX, hex)) {
        if (text_hex_u64(bytes_text(hex), &name) && name > ret->name &&
            get(r, name, ret)) {
            return true;
        }
    }
    return false;
}

void revocation_sweep(struct registry *r, uint64_t wall_ms)
{
    for (struct revocation one = {0}; revocation_next(r, &one);) {
        if (one.end_ms < wall_ms - smaller(wall_ms, KEPT_MS)) {
            (void)revocation_undo(r, wall_ms, one.name);
        }
    }
}

bool revocation_look(struct revocation_table *t, struct registry *r)
{
    size_t capacity = t->count;

    if (!registry_changed(r, REVOCATION_PREFIX, &t->edition)) {
        return false;
    }
    t->count = 0;
    for (struct revocation one = {0}; revocation_next(r, &one);) {
        if (t->count == capacity) {
            capacity = 2 * capacity + 16;
            t->rows = alloc_resize(t->rows, capacity * sizeof(t->rows[0]));
        }
        t->rows[t->count++] = (struct revocation_row){one.name, one.end_ms};
    }
    return true;
}

void revocation_table_done(struct revocation_table *t)
{
    free(t->rows);
}

static int by_name(const void *name, const void *row)
{
    uint64_t a = *(const uint64_t *)name;
    uint64_t b = ((const struct revocation_row *)row)->name;

    return (a > b) - (a < b);
}

bool revocation_hits(const struct revocation_table *t,
                     const struct grant_terms *terms,
                     uint64_t wall_ms)
{
    for (size_t i = 0; t->count > 0 && i < GRANT_NAME_COUNT; i++) {
        const struct revocation_row *row =
            bsearch(&terms->names[i], t->rows, t->count, sizeof(*row), by_name);

        if (row != NULL && wall_ms < row->end_ms) {
            return true;
        }
    }
    return false;
}
