/* SPDX-License-Identifier: Apache-2.0 */
/* Only a new key or a deleted one moves the entries of the array. */
#include "cluster/shared/registry_table.h"

#include "base/alloc.h"
#include "base/container/array.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "cluster/shared/registry.h"

#include <stdlib.h>
#include <string.h>

size_t registry_table_rank(const struct registry *r, struct bytes key)
{
    size_t low = 0;
    size_t high = r->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (bytes_compare(r->entries[middle]->key, key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct registry_entry *registry_table_find(const struct registry *r,
                                           struct bytes key)
{
    size_t at = registry_table_rank(r, key);

    return at < r->count && bytes_equal(r->entries[at]->key, key)
               ? r->entries[at]
               : NULL;
}

static struct registry_entry **bookmark_of(struct registry *r, uint64_t edition)
{
    return &r->bookmarks[edition % REGISTRY_TABLE_BOOKMARKS];
}

struct list *registry_table_after(struct registry *r, uint64_t edition)
{
    const struct registry_entry *marked = *bookmark_of(r, edition);
    struct list *node = &r->editions;

    if (edition == 0) {
        return node->next;
    }
    if (marked != NULL && marked->edition == edition) {
        return marked->by_edition.next;
    }
    while (node->prev != &r->editions &&
           registry_table_at(node->prev)->edition > edition) {
        node = node->prev;
    }
    return node;
}

void registry_table_bookmark(struct registry *r, struct list *node)
{
    if (node->prev != &r->editions) {
        struct registry_entry *e = registry_table_at(node->prev);

        *bookmark_of(r, e->edition) = e;
    }
}

bool registry_table_fits(const struct registry_entry *e)
{
    return e->key.len > 0 && e->key.len < REGISTRY_KEY_BYTES_MAX &&
           memchr(e->key.data, '\0', e->key.len) == NULL &&
           e->value.len <= REGISTRY_VALUE_BYTES_MAX && e->stamp < INT64_MAX;
}

uint64_t registry_table_version(const struct registry_entry *e)
{
    return e != NULL && e->value.len > 0
               ? splitmix_next(&(uint64_t){e->stamp ^ e->node}) | 1
               : 0;
}

void registry_table_write(const struct registry_entry *e, struct buffer *out)
{
    buffer_u64(out, e->stamp);
    buffer_u64(out, e->node);
    buffer_blob(out, e->key);
    buffer_blob(out, e->value);
}

/* Nodes compare these, so neither this function nor the buckets may change. */
static uint64_t digest_of(const struct registry_entry *e)
{
    return hash_seeded(e->value, hash_seeded(e->key, e->stamp) ^ e->node);
}

/* Any key may decide what happens to an event, except for fleeting keys and
 * the progress of sinks (src/node/sink/sink_record.h). */
static bool is_rule(struct bytes key)
{
    static const char *const others[] = {
        "~", "cursor/", "ledger/", "parked/", "sent/"};

    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        if (bytes_starts_with(key, bytes_text(others[i]))) {
            return false;
        }
    }
    return true;
}

static bool is_shared(const struct registry *r, const struct registry_entry *e)
{
    return r->digests != NULL && registry_table_is_told(e, true);
}

void registry_table_share(struct registry *r, struct registry_entry *e)
{
    if (!is_shared(r, e)) {
        return;
    }
    e->bucket = (uint16_t)(hash_seeded(e->key, 0) % REGISTRY_BUCKETS);
    r->digests[e->bucket] += digest_of(e);
    if (e->feed == 0) {
        r->own_edition = e->edition;
    }
    if (is_rule(e->key)) {
        r->rule_edition = e->edition;
    }
}

/* The edition of the last whole key in front of `node`, or 0. */
static uint64_t whole_before(struct registry *r, struct list *node)
{
    while ((node = node->prev) != &r->editions) {
        if (registry_table_is_whole(registry_table_at(node))) {
            return registry_table_at(node)->edition;
        }
    }
    return 0;
}

/* `sign` is 1 for a new entry, and -1 for one that is freed. */
static void account(struct registry *r,
                    const struct registry_entry *e,
                    int sign)
{
    size_t bytes = (size_t)sign * registry_table_size_of(e);

    r->bytes += bytes;
    for (size_t i = 0; e->value.len > 0 && i < r->usage_count; i++) {
        if (bytes_starts_with(e->key, r->usages[i].prefix)) {
            r->usages[i].count += (size_t)sign;
            r->usages[i].bytes += bytes;
        }
    }
}

static void release(struct registry *r, struct registry_entry *e)
{
    if (*bookmark_of(r, e->edition) == e) {
        *bookmark_of(r, e->edition) = NULL;
    }
    if (e->edition == r->whole_edition) {
        r->whole_edition = whole_before(r, &e->by_edition);
    }
    if (is_shared(r, e)) {
        r->digests[e->bucket] -= digest_of(e);
    }
    account(r, e, -1);
    r->removals[registry_table_is_whole(e)].count -= e->value.len == 0;
    list_remove(&e->by_edition);
    list_remove(&e->removal);
    free(e);
}

void registry_table_delete(struct registry *r, struct registry_entry *e)
{
    size_t at = registry_table_rank(r, e->key);

    r->deleted_edition = larger(r->deleted_edition, e->edition);
    ARRAY_REMOVE(r->entries, r->count--, at);
    release(r, e);
}

static void remember_removal(struct registry *r, struct registry_entry *e)
{
    struct registry_removals *all = &r->removals[registry_table_is_whole(e)];

    list_push_back(&all->entries, &e->removal);
    if (++all->count > REGISTRY_REMOVALS_MAX) {
        e = list_entry(all->entries.next, struct registry_entry, removal);
        all->forgotten_stamp = larger(all->forgotten_stamp, e->stamp);
        registry_table_delete(r, e);
    }
}

void registry_table_replace(struct registry *r,
                            struct registry_entry *old,
                            const struct registry_entry *given)
{
    struct registry_entry *e = alloc_raw(registry_table_size_of(given));
    uint8_t *behind = (uint8_t *)(e + 1);
    size_t at = registry_table_rank(r, given->key);

    *e = *given;
    e->key = bytes_keep(&behind, given->key);
    e->value = bytes_keep(&behind, given->value);
    e->edition = ++r->edition;
    if (registry_table_is_whole(e)) {
        r->whole_edition = e->edition;
    }
    registry_table_share(r, e);
    if (old != NULL) {
        release(r, old);
    } else {
        r->entries = ARRAY_GROW(r->entries, r->count, &r->capacity);
        ARRAY_OPEN(r->entries, r->count++, at);
    }
    r->entries[at] = e;
    account(r, e, 1);
    list_push_back(&r->editions, &e->by_edition);
    list_init(&e->removal);
    if (e->value.len == 0) {
        remember_removal(r, e);
    }
}
