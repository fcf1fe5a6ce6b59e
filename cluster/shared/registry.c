/* SPDX-License-Identifier: Apache-2.0 */
/* Entries stand in an array by their keys, and in a list by their editions. */
#include "cluster/shared/registry.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/list.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "base/rc.h"
#include "base/splitmix.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct registry_entry {
    struct list by_edition;
    struct list removal; /* with the others that have no value */
    uint64_t edition;
    uint64_t stamp;
    uint64_t node;
    struct bytes key;
    struct bytes value; /* both behind this */
};

struct registry {
    struct guard guard;
    uint64_t node;
    struct registry_entry **entries;
    size_t count;
    size_t capacity;
    size_t bytes;
    struct list editions;
    struct list removals;
    size_t removal_count;
    uint64_t forgotten_stamp; /* the latest of removals that made room */
    atomic_uint_least64_t edition;
    atomic_uint_least64_t kept_edition;
};

struct registry *registry_new(uint64_t node, struct guard guard)
{
    struct registry *r = alloc_zero(sizeof(*r));

    r->guard = guard;
    r->node = node;
    list_init(&r->editions);
    list_init(&r->removals);
    return r;
}

void registry_free(struct registry *r)
{
    if (r == NULL) {
        return;
    }
    for (size_t i = 0; i < r->count; i++) {
        free(r->entries[i]);
    }
    free(r->entries);
    free(r);
}

/* Where the key is, or would be. */
static size_t rank(const struct registry *r, struct bytes key)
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

static struct registry_entry *find(const struct registry *r, struct bytes key)
{
    size_t at = rank(r, key);

    return at < r->count && bytes_equal(r->entries[at]->key, key)
               ? r->entries[at]
               : NULL;
}

static size_t size_of(const struct registry_entry *e)
{
    return sizeof(*e) + e->key.len + e->value.len;
}

static void take_out(struct registry *r, struct registry_entry *e)
{
    size_t at = rank(r, e->key);

    r->count--;
    memmove(r->entries + at, r->entries + at + 1, (r->count - at) * sizeof(e));
    r->bytes -= size_of(e);
    r->removal_count -= e->value.len == 0;
    list_remove(&e->by_edition);
    list_remove(&e->removal);
    free(e);
}

static void remember_removal(struct registry *r, struct registry_entry *e)
{
    list_push_back(&r->removals, &e->removal);
    if (++r->removal_count > REGISTRY_REMOVALS_MAX) {
        e = list_entry(r->removals.next, struct registry_entry, removal);
        r->forgotten_stamp = larger(r->forgotten_stamp, e->stamp);
        take_out(r, e);
    }
}

/* A copy of `given` takes the place of `old`, which may be NULL. */
static void replace(struct registry *r,
                    struct registry_entry *old,
                    const struct registry_entry *given)
{
    struct registry_entry *e = alloc_raw(size_of(given));
    uint8_t *behind = (uint8_t *)(e + 1);
    size_t at = rank(r, given->key);

    *e = *given;
    e->key = bytes_keep(&behind, given->key);
    e->value = bytes_keep(&behind, given->value);
    e->edition = ++r->edition;
    if (old != NULL) {
        take_out(r, old);
    }
    if (r->count == r->capacity) {
        r->capacity = r->capacity * 2 + 16;
        r->entries = alloc_resize(r->entries, r->capacity * sizeof(e));
    }
    memmove(r->entries + at + 1, r->entries + at, (r->count - at) * sizeof(e));
    r->entries[at] = e;
    r->count++;
    r->bytes += size_of(e);
    list_push_back(&r->editions, &e->by_edition);
    list_init(&e->removal);
    if (e->value.len == 0) {
        remember_removal(r, e);
    }
}

static bool is_bounded(const struct registry_entry *e)
{
    return e->key.len > 0 && e->key.len < REGISTRY_KEY_BYTES_MAX &&
           memchr(e->key.data, '\0', e->key.len) == NULL &&
           e->value.len <= REGISTRY_VALUE_BYTES_MAX && e->stamp < INT64_MAX;
}

void registry_put(struct registry *r,
                  uint64_t wall_ms,
                  const char *key,
                  struct bytes value)
{
    struct registry_entry e = {
        .node = r->node, .key = bytes_text(key), .value = value};
    struct registry_entry *old;
    bool changes;

    check(is_bounded(&e));
    guard_lock(&r->guard);
    old = find(r, e.key);
    changes = value.len > 0 || (old != NULL && old->value.len > 0);
    if (changes) {
        e.stamp = event_sequence_next(
            old != NULL ? old->stamp : r->forgotten_stamp, wall_ms);
        replace(r, old, &e);
    }
    guard_unlock(&r->guard, changes);
}

uint64_t registry_get(struct registry *r, const char *key, struct buffer *out)
{
    const struct registry_entry *e;
    uint64_t version = 0;

    guard_lock(&r->guard);
    e = find(r, bytes_text(key));
    if (e != NULL && e->value.len > 0) {
        uint64_t state = e->stamp ^ e->node;

        version = splitmix_next(&state) | 1;
    }
    if (out != NULL) {
        buffer_clear(out);
        buffer_append(out, e != NULL ? e->value : bytes_of(NULL, 0));
    }
    guard_unlock(&r->guard, false);
    return version;
}

/* The first from `*at` on that has a value, while keys begin with `prefix`. */
static const struct registry_entry *next_below(const struct registry *r,
                                               struct bytes prefix,
                                               size_t *at)
{
    while (*at < r->count && bytes_starts_with(r->entries[*at]->key, prefix)) {
        const struct registry_entry *e = r->entries[(*at)++];

        if (e->value.len > 0) {
            return e;
        }
    }
    return NULL;
}

bool registry_next(struct registry *r,
                   const char *prefix,
                   char name[REGISTRY_KEY_BYTES_MAX])
{
    char after[2 * REGISTRY_KEY_BYTES_MAX];
    const struct registry_entry *e;
    size_t at;

    (void)snprintf(after, sizeof(after), "%s%s", prefix, name);
    guard_lock(&r->guard);
    at = rank(r, bytes_of(after, strlen(after) + 1)); /* its NUL: behind it */
    e = next_below(r, bytes_text(prefix), &at);
    if (e != NULL) {
        struct bytes rest = bytes_from(e->key, strlen(prefix));

        memcpy(name, rest.data, rest.len);
        name[rest.len] = '\0';
    }
    guard_unlock(&r->guard, false);
    return e != NULL;
}

size_t registry_count(struct registry *r, const char *prefix)
{
    size_t count = 0;
    size_t at;

    guard_lock(&r->guard);
    at = rank(r, bytes_text(prefix));
    while (next_below(r, bytes_text(prefix), &at) != NULL) {
        count++;
    }
    guard_unlock(&r->guard, false);
    return count;
}

size_t registry_bytes(struct registry *r)
{
    size_t bytes;

    guard_lock(&r->guard);
    bytes = r->bytes;
    guard_unlock(&r->guard, false);
    return bytes;
}

uint64_t registry_edition(const struct registry *r)
{
    return r->edition;
}

static const struct registry_entry *entry_at(struct list *node)
{
    return list_entry(node, struct registry_entry, by_edition);
}

bool registry_changed(struct registry *r, const char *prefix, uint64_t *edition)
{
    bool changed = false;

    if (*edition == r->edition) {
        return false;
    }
    guard_lock(&r->guard);
    for (struct list *node = r->editions.prev;
         !changed && node != &r->editions && entry_at(node)->edition > *edition;
         node = node->prev) {
        changed = bytes_starts_with(entry_at(node)->key, bytes_text(prefix));
    }
    *edition = r->edition;
    guard_unlock(&r->guard, false);
    return changed;
}

bool registry_news(struct registry *r,
                   uint64_t *edition,
                   bool fleeting,
                   struct buffer *out)
{
    struct list *node = &r->editions;

    buffer_clear(out);
    if (*edition == r->edition) {
        return false;
    }
    guard_lock(&r->guard);
    while (node->prev != &r->editions &&
           entry_at(node->prev)->edition > *edition) {
        node = node->prev;
    }
    for (; node != &r->editions; node = node->next) {
        const struct registry_entry *e = entry_at(node);

        if (out->len + size_of(e) > REGISTRY_NEWS_BYTES_MAX) {
            break;
        }
        *edition = e->edition;
        if (fleeting || e->key.data[0] != '~') {
            buffer_u64(out, e->stamp);
            buffer_u64(out, e->node);
            buffer_blob(out, e->key);
            buffer_blob(out, e->value);
        }
    }
    guard_unlock(&r->guard, false);
    check(!out->overflowed);
    return out->len > 0;
}

/* A removal that was forgotten is not taken again, or it would go round. One
 * node gives a stamp twice when it ended before the first was kept. */
static bool wins(const struct registry *r,
                 const struct registry_entry *e,
                 const struct registry_entry *old)
{
    if (old == NULL) {
        return e->value.len > 0 || e->stamp > r->forgotten_stamp;
    }
    if (e->stamp != old->stamp) {
        return e->stamp > old->stamp;
    }
    return e->node != old->node ? e->node > old->node
                                : bytes_compare(e->value, old->value) > 0;
}

int registry_merge(struct registry *r, struct bytes news)
{
    struct registry_entry e = {0};
    bool changed = false;
    int rc = 0;

    guard_lock(&r->guard);
    while (news.len > 0) {
        struct registry_entry *old;

        if (!bytes_take_u64(&news, &e.stamp) ||
            !bytes_take_u64(&news, &e.node) ||
            !bytes_take_blob(&news, &e.key) ||
            !bytes_take_blob(&news, &e.value) || !is_bounded(&e)) {
            rc = RC_MALFORMED;
            break;
        }
        old = find(r, e.key);
        if (wins(r, &e, old)) {
            replace(r, old, &e);
            changed = true;
        }
    }
    guard_unlock(&r->guard, changed);
    return rc;
}

void registry_kept(struct registry *r, uint64_t edition)
{
    r->kept_edition = edition;
}

bool registry_is_kept(const struct registry *r, uint64_t edition)
{
    return r->kept_edition >= edition;
}
