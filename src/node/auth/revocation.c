/* SPDX-License-Identifier: Apache-2.0 */
/* Revocations in the registry, and a shard's table of them by name and end. */
#include "src/node/auth/revocation.h"

#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/moment.h"
#include "base/text.h"
#include "cluster/shared/registry_key.h"
#include "proto/appsync/credentials.h"
#include "proto/auth/imported_key.h"
#include "proto/auth/jwt.h"
#include "proto/key/api_key.h"
#include "src/node/config/auth_rules.h"

#include <stdlib.h>
#include <string.h>

#define KEPT_MS UINT64_C(3600000)

struct revocation_row {
    struct map_node node; /* by name */
    struct heap_node end;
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
    if (imported_key_valid(text)) {
        revocation_of_id(text, ret);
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

    /* At AWS a key is its own ID. The name then matches the imported key's
     * GRANT_CREDENTIAL, and the text must not be stored. */
    if (imported_key_valid(id)) {
        (void)imported_key_id(id, ret->id);
    }
}

enum revocation_kind revocation_kind_of(const struct revocation *revocation)
{
    struct bytes id = bytes_text(revocation->id);
    char token[GRANT_ID_BYTES_MAX + 1];

    if (revocation->name == hash_name(id)) {
        return REVOCATION_ID;
    }
    return bytes_equal(id, grant_id_of("token", revocation->name, token))
               ? REVOCATION_TOKEN
               : REVOCATION_KEY;
}

/* One that cannot be read holds for ever. */
static struct revocation decode(uint64_t name, struct bytes value)
{
    struct revocation ret = {.name = name,
                             .end_ms = value.len > 0 ? MOMENT_NEVER : 0};
    struct bytes id;

    if (bytes_take_u64(&value, &ret.end_ms) && bytes_take_blob(&value, &id)) {
        memcpy(ret.id, id.data, smaller(id.len, GRANT_ID_BYTES_MAX));
    }
    return ret;
}

/* 0: the name is not revoked. */
static uint64_t stored_end_ms(struct registry *r, uint64_t name)
{
    CLEANUP(buffer_done) struct buffer value;

    buffer_init(&value, REGISTRY_VALUE_BYTES_MAX);
    (void)registry_get(r, REGISTRY_KEY(REVOCATION_PREFIX, name), &value);
    return decode(name, buffer_view(&value)).end_ms;
}

bool revocation_holds(struct registry *r, uint64_t wall_ms, uint64_t name)
{
    return stored_end_ms(r, name) > wall_ms;
}

bool revocation_fits(struct registry *r,
                     const struct revocation *revocation,
                     size_t count_max)
{
    if (revocation_kind_of(revocation) == REVOCATION_KEY) {
        count_max += REVOCATION_RESERVE;
    }
    return registry_usage(r, REVOCATION_PREFIX).count < count_max ||
           stored_end_ms(r, revocation->name) > 0;
}

void revocation_put(struct registry *r,
                    uint64_t wall_ms,
                    struct revocation *revocation)
{
    CLEANUP(buffer_done) struct buffer value;
    const char *key = REGISTRY_KEY(REVOCATION_PREFIX, revocation->name);
    uint64_t before_ms = stored_end_ms(r, revocation->name);

    buffer_init(&value, REGISTRY_VALUE_BYTES_MAX);
    revocation->end_ms = larger(revocation->end_ms, before_ms);
    buffer_u64(&value, revocation->end_ms);
    buffer_blob(&value, bytes_text(revocation->id));
    registry_put(r, wall_ms, key, buffer_view(&value));
}

bool revocation_undo(struct registry *r, uint64_t wall_ms, uint64_t name)
{
    const char *key = REGISTRY_KEY(REVOCATION_PREFIX, name);
    bool was = registry_get(r, key, NULL) != 0;

    registry_put(r, wall_ms, key, bytes_of(NULL, 0));
    return was;
}

bool revocation_take(struct bytes *copy, struct revocation *ret)
{
    struct bytes key;
    struct bytes value;
    uint64_t name;

    while (bytes_take_blob(copy, &key) && bytes_take_blob(copy, &value)) {
        /* In a grant, 0 stands for no name. */
        if (text_hex_u64(bytes_from(key, strlen(REVOCATION_PREFIX)), &name) &&
            name != 0) {
            *ret = decode(name, value);
            return true;
        }
    }
    return false;
}

static void remove_row(struct map_node *node, void *context)
{
    struct revocation_table *t = context;
    struct revocation_row *row = map_entry(node, struct revocation_row, node);

    heap_remove(&t->ends, &row->end);
    map_delete(&t->rows, node);
}

/* The registry decides, because another thread may just have extended one. A
 * removal gets the earliest possible stamp, so that it loses against a renewal
 * that this node has not received yet. */
void revocation_sweep(struct revocation_table *t,
                      struct registry *r,
                      uint64_t wall_ms)
{
    uint64_t before_ms = wall_ms - smaller(wall_ms, KEPT_MS);
    size_t left = REVOCATION_SWEEP_MAX;
    struct heap_node *first;

    while (left-- > 0 && (first = heap_first(&t->ends)) != NULL &&
           first->due < before_ms) {
        struct map_node *node =
            &list_entry(first, struct revocation_row, end)->node;
        uint64_t name;

        memcpy(&name, node->key.data, sizeof(name));
        if (stored_end_ms(r, name) < before_ms) {
            (void)revocation_undo(r, 0, name);
        }
        remove_row(node, t);
    }
}

static size_t follow(struct revocation_table *t, struct registry *r)
{
    CLEANUP(buffer_done) struct buffer changes;
    size_t before = t->recent_count;
    struct revocation one;

    buffer_init(&changes, SIZE_MAX / 4);
    if (!registry_copy_since(r, REVOCATION_PREFIX, &t->edition, &changes)) {
        map_each(&t->rows, remove_row, t);
    }
    for (struct bytes rest = buffer_view(&changes);
         revocation_take(&rest, &one);) {
        struct bytes key = bytes_of(&one.name, sizeof(one.name));
        struct revocation_row *row = (void *)map_find(&t->rows, key);

        if (row != NULL) {
            remove_row(&row->node, t);
        }
        if (one.end_ms == 0) {
            continue;
        }
        row = map_add(&t->rows, sizeof(*row), key);
        heap_node_init(&row->end);
        heap_insert(&t->ends, &row->end, one.end_ms);
        if (t->recent_count++ < REVOCATION_RECENT_MAX) {
            t->recent[t->recent_count - 1] = one.name;
        }
    }
    return t->recent_count - before;
}

size_t revocation_look(struct revocation_table *t, struct registry *r)
{
    return t->edition == registry_edition(r) ? 0 : follow(t, r);
}

void revocation_table_done(struct revocation_table *t)
{
    map_each(&t->rows, remove_row, t);
    map_done(&t->rows);
    heap_done(&t->ends);
}

bool revocation_hits(const struct revocation_table *t,
                     const struct grant_terms *terms,
                     uint64_t wall_ms)
{
    for (size_t i = 0; t->rows.count > 0 && i < GRANT_NAME_COUNT; i++) {
        const struct revocation_row *row = (void *)map_find(
            &t->rows, bytes_of(&terms->names[i], sizeof(terms->names[i])));

        if (row != NULL && wall_ms < row->end.due) {
            return true;
        }
    }
    return false;
}
