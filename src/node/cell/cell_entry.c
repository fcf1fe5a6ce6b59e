/* SPDX-License-Identifier: Apache-2.0 */
/* Keys of other kinds are ignored, so a later release can share more. */
#include "src/node/cell/cell_entry.h"

#include "base/cleanup.h"
#include "base/moment.h"
#include "src/node/auth/recheck_log.h"
#include "src/node/auth/revocation.h"
#include "src/node/config/source_history.h"
#include "src/node/erasure/erasure.h"
#include "src/node/erasure/floor.h"

#include <stdio.h>

#define MARK_PREFIX "own/"
#define KIND_COUNT (sizeof(kinds) / sizeof(kinds[0]))

static const struct kind {
    const char *prefix;
    bool of_catalog;
    bool guarded;
} kinds[] = {
    {REVOCATION_PREFIX, false, true},
    {RECHECK_LOG_PREFIX, false, false},
    {ERASURE_PREFIX, false, false},
    {"source-loss/", false, false},
    {SOURCE_HISTORY_PREFIX, false, false},
    {CELL_ENTRY_HORIZON, false, false},
    {"=", true, true},
    {FLOOR_PREFIX, true, false},
};

bool cell_entry_take(struct bytes *rest, struct cell_entry *ret)
{
    return bytes_take_u64(rest, &ret->stamp) &&
           bytes_take_u64(rest, &ret->node) &&
           bytes_take_blob(rest, &ret->key) &&
           bytes_take_blob(rest, &ret->value) && ret->key.len > 0 &&
           ret->key.len < REGISTRY_KEY_BYTES_MAX &&
           memchr(ret->key.data, '\0', ret->key.len) == NULL &&
           ret->value.len <= REGISTRY_VALUE_BYTES_MAX &&
           ret->stamp < INT64_MAX && (ret->stamp > 0 || ret->value.len == 0);
}

void cell_entry_put(struct buffer *out, const struct cell_entry *e)
{
    buffer_u64(out, e->stamp);
    buffer_u64(out, e->node);
    buffer_blob(out, e->key);
    buffer_blob(out, e->value);
}

bool cell_entry_is_erasure(const struct cell_entry *e)
{
    return e->value.len > 0 &&
           bytes_starts_with(e->key, bytes_text(ERASURE_PREFIX));
}

bool cell_entry_is_receipt(const struct cell_entry *e)
{
    return bytes_starts_with(e->key, bytes_text(CELL_ENTRY_RECEIPT));
}

bool cell_entry_changed(struct registry *r, bool catalog, uint64_t edition)
{
    for (size_t i = 0; i < KIND_COUNT; i++) {
        if ((catalog || !kinds[i].of_catalog) &&
            registry_changed(r, kinds[i].prefix, &(uint64_t){edition})) {
            return true;
        }
    }
    return false;
}

/* NULL: the key is not shared. */
static const struct kind *kind_of(struct bytes key, bool catalog)
{
    for (size_t i = 0; i < KIND_COUNT; i++) {
        if ((catalog || !kinds[i].of_catalog) &&
            bytes_starts_with(key, bytes_text(kinds[i].prefix))) {
            return &kinds[i];
        }
    }
    return NULL;
}

static void mark_key(struct bytes key, char ret[REGISTRY_KEY_BYTES_MAX])
{
    while (key.len > 0 && key.data[key.len - 1] != '/') {
        key.len--;
    }
    (void)snprintf(ret,
                   REGISTRY_KEY_BYTES_MAX,
                   MARK_PREFIX "%.*s",
                   (int)key.len,
                   (const char *)key.data);
}

/* 0: the file has never defined it. */
static uint64_t own_until_ms(struct registry *r, struct bytes key)
{
    char name[REGISTRY_KEY_BYTES_MAX];

    mark_key(key, name);
    return registry_get_u64(r, name);
}

bool cell_entry_export(struct registry *r,
                       bool catalog,
                       struct cell_entry *e,
                       struct buffer *room)
{
    const struct kind *kind = kind_of(e->key, catalog);

    if (kind == NULL ||
        (kind->of_catalog && e->stamp >> 16 <= own_until_ms(r, e->key))) {
        return false;
    }
    /* The earlier stamp lets the exact form win in the cell that made it. */
    if (bytes_starts_with(e->key, bytes_text(ERASURE_PREFIX)) &&
        erasure_make_foreign(e->key, e->value, room)) {
        e->value = buffer_view(room);
        e->stamp--;
    }
    return true;
}

bool cell_entry_applies(struct registry *r, bool catalog, struct bytes key)
{
    const struct kind *kind = kind_of(key, catalog);

    return kind != NULL &&
           (!kind->of_catalog || own_until_ms(r, key) != MOMENT_NEVER);
}

bool cell_entry_is_guarded(const struct cell_entry *e)
{
    const struct kind *kind = kind_of(e->key, true);

    return kind != NULL && kind->guarded && e->value.len > 0;
}

void cell_entry_mark(struct registry *r,
                     uint64_t wall_ms,
                     const char *prefix,
                     bool own)
{
    char name[REGISTRY_KEY_BYTES_MAX];

    if (own != (own_until_ms(r, bytes_text(prefix)) == MOMENT_NEVER)) {
        mark_key(bytes_text(prefix), name);
        registry_put_u64(r, wall_ms, name, own ? MOMENT_NEVER : wall_ms);
    }
}
