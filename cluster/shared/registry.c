/* SPDX-License-Identifier: Apache-2.0 */
/* Stamps, news and lookups, on the entries of registry_table. */
#include "cluster/shared/registry.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/list.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/rc.h"
#include "cluster/shared/registry_archive.h"
#include "cluster/shared/registry_table.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Stamps of the clock are above this, those of what is first below. */
#define FIRST_STAMP (UINT64_C(1) << 48)

static const struct bytes more = REGISTRY_TABLE_MORE;

struct registry *registry_new(uint64_t node, struct guard guard)
{
    struct registry *r = alloc_zero(sizeof(*r));

    r->guard = guard;
    r->node = node;
    list_init(&r->editions);
    list_init(&r->removals[0].entries);
    list_init(&r->removals[1].entries);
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
    free(r->digests);
    free(r);
}

/* A removal that was forgotten is not taken again, or it would go round. One
 * node gives a stamp twice when it ended before the first was kept. */
static bool wins(const struct registry *r,
                 const struct registry_entry *e,
                 const struct registry_entry *old)
{
    if (old == NULL) {
        return e->value.len > 0 ||
               e->stamp >
                   r->removals[registry_table_is_whole(e)].forgotten_stamp;
    }
    if (e->stamp != old->stamp) {
        return e->stamp > old->stamp;
    }
    return e->node != old->node ? e->node > old->node
                                : bytes_compare(e->value, old->value) > 0;
}

/* What a change of its key has to be later than. */
static uint64_t stamp_before(const struct registry *r,
                             const struct registry_entry *e)
{
    const struct registry_entry *old = registry_table_find(r, e->key);

    check(registry_table_fits(e));
    return old != NULL
               ? old->stamp
               : r->removals[registry_table_is_whole(e)].forgotten_stamp;
}

static bool put(struct registry *r, const struct registry_entry *e)
{
    struct registry_entry *old = registry_table_find(r, e->key);
    bool changes = (e->value.len > 0 || (old != NULL && old->value.len > 0)) &&
                   wins(r, e, old);

    if (changes) {
        registry_table_replace(r, old, e);
    }
    return changes;
}

bool registry_put_if(struct registry *r,
                     uint64_t wall_ms,
                     const char *key,
                     struct bytes value,
                     const uint64_t *version)
{
    struct registry_entry e = {
        .node = r->node, .key = bytes_text(key), .value = value};
    bool same;

    guard_lock(&r->guard);
    same = version == NULL ||
           *version == registry_table_version(registry_table_find(r, e.key));
    e.stamp = event_sequence_next(stamp_before(r, &e), wall_ms);
    guard_unlock(&r->guard, same && put(r, &e));
    return same;
}

void registry_put(struct registry *r,
                  uint64_t wall_ms,
                  const char *key,
                  struct bytes value)
{
    (void)registry_put_if(r, wall_ms, key, value, NULL);
}

static bool take_change(struct bytes *rest, struct registry_entry *ret)
{
    return bytes_take_blob(rest, &ret->key) &&
           bytes_take_blob(rest, &ret->value);
}

/* A node that has lost a change may give its stamp to another. Were the node on
 * both, each key would go to the larger value, and the two would mix. */
void registry_put_all(struct registry *r,
                      uint64_t wall_ms,
                      struct bytes changes,
                      bool first)
{
    struct registry_entry e = {.node = hash_checksum(changes)};
    uint64_t before = FIRST_STAMP;
    bool changed = false;

    guard_lock(&r->guard);
    for (struct bytes rest = changes; take_change(&rest, &e);) {
        before = larger(before, stamp_before(r, &e));
    }
    e.stamp = first ? FIRST_STAMP - smaller(wall_ms, FIRST_STAMP - 1)
                    : event_sequence_next(before, wall_ms);
    while (take_change(&changes, &e)) {
        changed |= put(r, &e);
    }
    guard_unlock(&r->guard, changed);
}

uint64_t registry_get(struct registry *r, const char *key, struct buffer *out)
{
    const struct registry_entry *e;
    uint64_t version;

    guard_lock(&r->guard);
    e = registry_table_find(r, bytes_text(key));
    version = registry_table_version(e);
    if (out != NULL) {
        buffer_clear(out);
        buffer_append(out, e != NULL ? e->value : bytes_of(NULL, 0));
    }
    guard_unlock(&r->guard, false);
    return version;
}

uint64_t registry_get_u64(struct registry *r, const char *key)
{
    CLEANUP(buffer_done)
    struct buffer value = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct bytes rest;
    uint64_t number;

    (void)registry_get(r, key, &value);
    rest = buffer_view(&value);
    return bytes_take_u64(&rest, &number) ? number : 0;
}

void registry_put_u64(struct registry *r,
                      uint64_t wall_ms,
                      const char *key,
                      uint64_t number)
{
    const uint64_t stored = htole64(number);

    registry_put(r, wall_ms, key, bytes_of(&stored, sizeof(stored)));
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
    at = registry_table_rank(
        r, bytes_of(after, strlen(after) + 1)); /* its NUL: behind it */
    e = next_below(r, bytes_text(prefix), &at);
    if (e != NULL) {
        struct bytes rest = bytes_from(e->key, strlen(prefix));

        memcpy(name, rest.data, rest.len);
        name[rest.len] = '\0';
    }
    guard_unlock(&r->guard, false);
    return e != NULL;
}

static struct registry_usage measure(const struct registry *r,
                                     const char *prefix,
                                     size_t count_max)
{
    struct registry_usage u = {.prefix = bytes_text(prefix)};
    size_t at = registry_table_rank(r, u.prefix);
    const struct registry_entry *e;

    while (u.count < count_max && (e = next_below(r, u.prefix, &at)) != NULL) {
        u.count++;
        u.bytes += registry_table_size_of(e);
    }
    return u;
}

static size_t count_up_to(struct registry *r, const char *prefix, size_t count)
{
    guard_lock(&r->guard);
    count = measure(r, prefix, count).count;
    guard_unlock(&r->guard, false);
    return count;
}

size_t registry_count(struct registry *r, const char *prefix)
{
    return count_up_to(r, prefix, SIZE_MAX);
}

bool registry_reaches(struct registry *r, const char *prefix, size_t count)
{
    return count_up_to(r, prefix, count) == count;
}

struct registry_usage registry_usage(struct registry *r, const char *prefix)
{
    struct registry_usage usage;
    size_t i = 0;

    guard_lock(&r->guard);
    while (i < r->usage_count &&
           !bytes_equal_text(r->usages[i].prefix, prefix)) {
        i++;
    }
    if (i == r->usage_count) {
        check(i < REGISTRY_USAGES_MAX);
        r->usages[r->usage_count++] = measure(r, prefix, SIZE_MAX);
    }
    usage = r->usages[i];
    guard_unlock(&r->guard, false);
    return usage;
}

void registry_forget(struct registry *r, const char *key)
{
    struct registry_entry *e;

    guard_lock(&r->guard);
    e = registry_table_find(r, bytes_text(key));
    if (e != NULL) {
        registry_table_delete(r, e);
    }
    guard_unlock(&r->guard, false);
}

bool registry_forgot_since(struct registry *r, const char *key)
{
    const struct registry_entry *e;
    bool forgot = false;

    guard_lock(&r->guard);
    e = registry_table_find(r, bytes_text(key));
    for (size_t i = 0; i < 2; i++) {
        struct registry_removals *all = &r->removals[i];

        forgot |= all->count == REGISTRY_REMOVALS_MAX &&
                  (e == NULL ||
                   list_entry(all->entries.next, struct registry_entry, removal)
                           ->edition > e->edition);
    }
    guard_unlock(&r->guard, false);
    return forgot;
}

/* From edition 0, it copies all that have a value. */
static void copy_since(struct registry *r,
                       const char *prefix,
                       uint64_t edition,
                       struct buffer *out)
{
    struct bytes start = bytes_text(prefix);
    const struct registry_entry *e;

    if (edition > 0) {
        for (struct list *node = registry_table_after(r, edition);
             node != &r->editions;
             node = node->next) {
            if (bytes_starts_with(registry_table_at(node)->key, start)) {
                buffer_blob(out, registry_table_at(node)->key);
                buffer_blob(out, registry_table_at(node)->value);
            }
        }
    } else {
        for (size_t at = registry_table_rank(r, start);
             (e = next_below(r, start, &at)) != NULL;) {
            buffer_blob(out, e->key);
            buffer_blob(out, e->value);
        }
    }
}

bool registry_copy_both_since(struct registry *r,
                              const char *first,
                              const char *second,
                              uint64_t *edition,
                              struct buffer *out)
{
    bool known;

    guard_lock(&r->guard);
    known = *edition > 0 && *edition >= r->deleted_edition &&
            (second == NULL || *edition >= r->archived_edition);
    copy_since(r, first, known ? *edition : 0, out);
    if (second != NULL) {
        copy_since(r, second, known ? *edition : 0, out);
    }
    *edition = r->edition;
    guard_unlock(&r->guard, false);
    return known;
}

bool registry_copy_since(struct registry *r,
                         const char *prefix,
                         uint64_t *edition,
                         struct buffer *out)
{
    return registry_copy_both_since(r, prefix, NULL, edition, out);
}

void registry_copy(struct registry *r, const char *prefix, struct buffer *out)
{
    (void)registry_copy_since(r, prefix, &(uint64_t){0}, out);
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

bool registry_changed(struct registry *r, const char *prefix, uint64_t *edition)
{
    bool changed = false;

    if (*edition == r->edition) {
        return false;
    }
    guard_lock(&r->guard);
    for (struct list *node = r->editions.prev;
         !changed && node != &r->editions &&
         registry_table_at(node)->edition > *edition;
         node = node->prev) {
        changed =
            bytes_starts_with(registry_table_at(node)->key, bytes_text(prefix));
    }
    *edition = r->edition;
    guard_unlock(&r->guard, false);
    return changed;
}

/* The first from `node` on that one piece has no room for. */
static struct list *piece_end(struct registry *r, struct list *node, bool link)
{
    for (size_t bytes = more.len; node != &r->editions; node = node->next) {
        bytes += registry_table_is_told(registry_table_at(node), link)
                     ? registry_table_size_of(registry_table_at(node))
                     : 0;
        if (bytes > REGISTRY_NEWS_BYTES_MAX) {
            break;
        }
    }
    return node;
}

bool registry_news(struct registry *r,
                   uint64_t *edition,
                   bool link,
                   struct buffer *out)
{
    struct list *node;
    struct list *end;

    buffer_clear(out);
    if (*edition == r->edition) {
        return false;
    }
    guard_lock(&r->guard);
    node = registry_table_after(r, *edition);
    end = piece_end(r, node, link);
    if (end != &r->editions &&
        registry_table_at(end)->edition <= r->whole_edition) {
        buffer_append(out, more);
    }
    for (; node != end; node = node->next) {
        const struct registry_entry *e = registry_table_at(node);

        *edition = e->edition;
        if (registry_table_is_told(e, link)) {
            registry_table_write(e, out);
        }
    }
    registry_table_bookmark(r, end);
    guard_unlock(&r->guard, false);
    check(!out->overflowed);
    return out->len > 0;
}

/* Nodes would otherwise hand such an entry back to each other for ever. */
static bool is_archived(const struct registry *r,
                        const struct registry_entry *e)
{
    return r->archive != NULL &&
           r->archive->has(r->archive->items, e->key, e->value);
}

static int merge(struct registry *r, uint32_t feed, struct bytes news)
{
    struct registry_entry e = {.feed = feed};
    bool changed = false;
    int rc = 0;

    guard_lock(&r->guard);
    while (news.len > 0) {
        struct registry_entry *old;

        if (!bytes_take_u64(&news, &e.stamp) ||
            !bytes_take_u64(&news, &e.node) || !take_change(&news, &e) ||
            !registry_table_fits(&e) || (e.stamp == 0 && e.value.len > 0)) {
            rc = RC_MALFORMED;
            break;
        }
        old = registry_table_find(r, e.key);
        if (wins(r, &e, old) && (old != NULL || !is_archived(r, &e))) {
            registry_table_replace(r, old, &e);
            changed = true;
        }
    }
    guard_unlock(&r->guard, changed);
    return rc;
}

int registry_merge(struct registry *r, struct bytes news)
{
    return merge(r, 0, news);
}

int registry_hear(struct registry *r, struct buffer *held, struct bytes news)
{
    return registry_hear_from(r, 0, held, news);
}

int registry_hear_from(struct registry *r,
                       uint32_t feed,
                       struct buffer *held,
                       struct bytes news)
{
    int rc;

    buffer_append(held, news);
    if (!held->overflowed && bytes_starts_with(news, more)) {
        return 0;
    }
    rc = held->overflowed ? RC_TOO_LARGE : merge(r, feed, buffer_view(held));
    buffer_done(held);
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
