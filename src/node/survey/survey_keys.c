/* SPDX-License-Identifier: Apache-2.0 */
/* The shard's list of these begins with the one that was used longest ago. */
#include "src/node/survey/survey_keys.h"

#include "base/alloc.h"
#include "base/container/array.h"
#include "proto/json/json_edit.h"
#include "src/node/client/shard_state.h"

#include <stdlib.h>

/* The shard's own limits bound how many channels and connections it has. */
#define ENTRIES_BYTES_MAX (SIZE_MAX / 4)

static void forget(struct survey_keys *k)
{
    buffer_done(&k->entries);
    free(k->order);
    k->order = NULL;
    k->heap_count = k->count = k->capacity = 0;
    k->totals[0] = k->totals[1] = 0;
    k->scanned = false;
}

void survey_keys_free(struct survey_keys *keys)
{
    if (keys != NULL) {
        forget(keys);
        buffer_done(&keys->filter);
        buffer_done(&keys->after);
        free(keys);
    }
}

/* Of the lists with this filter, the one whose latest page is nearest before
 * `after`. A first page makes all of them scan again. */
static struct survey_keys *find(struct shard *shard,
                                struct bytes filter,
                                struct bytes after)
{
    struct survey_keys *best = NULL;

    list_each(node, &shard->survey_keys)
    {
        struct survey_keys *k = list_entry(node, struct survey_keys, node);
        struct bytes latest = buffer_view(&k->after);

        if (!bytes_equal(buffer_view(&k->filter), filter)) {
            continue;
        }
        if (after.len == 0) {
            forget(k);
        } else if (bytes_compare(latest, after) < 0 &&
                   (best == NULL ||
                    bytes_compare(latest, buffer_view(&best->after)) > 0)) {
            best = k;
        }
    }
    return best;
}

struct survey_keys *survey_keys_take(struct shard *shard,
                                     const struct survey_part *part)
{
    static const char *const paging[] = {"after", "limit", NULL};
    struct bytes after =
        json_value_inside(json_value_find(part->question, "after"));
    struct buffer filter = {.cap = 2 * SURVEY_QUESTION_BYTES_MAX};
    struct survey_keys *k;

    buffer_text(&filter, part->topic->name);
    json_edit_others(&filter, part->question, paging);
    k = find(shard, buffer_view(&filter), after);
    if (k != NULL) {
        list_remove(&k->node);
        buffer_done(&filter);
        k->collects = true;
    } else {
        k = alloc_zero(sizeof(*k));
        k->filter = filter;
        buffer_init(&k->after, SURVEY_QUESTION_BYTES_MAX);
        buffer_init(&k->entries, ENTRIES_BYTES_MAX);
    }
    buffer_clear(&k->after);
    buffer_append(&k->after, after);
    k->position = 0;
    return k;
}

/* Free the `count` oldest, and all that are idle. */
static void drop(struct shard *shard, size_t count)
{
    size_t i = 0;

    list_each_safe(node, &shard->survey_keys)
    {
        struct survey_keys *k = list_entry(node, struct survey_keys, node);

        if (i++ < count ||
            k->used_ms + SURVEY_KEYS_IDLE_MS <= shard->now.mono_ms) {
            list_remove(node);
            survey_keys_free(k);
        }
    }
}

void survey_keys_put(struct shard *shard, struct survey_keys *keys)
{
    size_t count = 0;

    if (!keys->collects) {
        forget(keys);
    }
    keys->scanned = keys->collects;
    keys->used_ms = shard->now.mono_ms;
    list_push_back(&shard->survey_keys, &keys->node);
    list_each(node, &shard->survey_keys)
    {
        count++;
    }
    drop(shard, count > SURVEY_KEYS_LISTS_MAX);
}

/* `ret_handle` may be NULL. */
static struct bytes key_at(const struct survey_keys *k,
                           size_t i,
                           uint64_t *ret_handle)
{
    struct bytes rest = bytes_from(buffer_view(&k->entries), k->order[i]);
    struct bytes key = {0};

    (void)bytes_take_blob(&rest, &key);
    if (ret_handle != NULL) {
        (void)bytes_take_u64(&rest, ret_handle);
    }
    return key;
}

static bool is_before(const struct survey_keys *k, size_t a, size_t b)
{
    return bytes_compare(key_at(k, a, NULL), key_at(k, b, NULL)) < 0;
}

static void swap(struct survey_keys *k, size_t a, size_t b)
{
    size_t offset = k->order[a];

    k->order[a] = k->order[b];
    k->order[b] = offset;
}

void survey_keys_add(struct survey_keys *keys,
                     struct bytes key,
                     uint64_t handle)
{
    size_t i = keys->count;

    if (bytes_compare(key, buffer_view(&keys->after)) <= 0) {
        return;
    }
    keys->order = ARRAY_GROW(keys->order, i, &keys->capacity);
    keys->order[i] = keys->entries.len;
    keys->heap_count = ++keys->count;
    buffer_blob(&keys->entries, key);
    buffer_u64(&keys->entries, handle);
    for (; i > 0 && is_before(keys, i, (i - 1) / 2); i = (i - 1) / 2) {
        swap(keys, i, (i - 1) / 2);
    }
}

/* Move the least key to the end of the heap, and out of it. */
static void pop(struct survey_keys *k)
{
    swap(k, 0, --k->heap_count);
    for (size_t i = 0, child = 1; child < k->heap_count; child = 2 * i + 1) {
        child += child + 1 < k->heap_count && is_before(k, child + 1, child);
        if (!is_before(k, child, i)) {
            break;
        }
        swap(k, i, child);
        i = child;
    }
}

bool survey_keys_next(struct survey_keys *keys,
                      struct survey_list *list,
                      struct bytes *ret_key,
                      uint64_t *ret_handle)
{
    size_t i;

    if (keys->position == keys->count) {
        return false;
    }
    i = keys->count - keys->position - 1;
    if (i < keys->heap_count) {
        pop(keys);
    }
    *ret_key = key_at(keys, i, ret_handle);
    if (bytes_compare(*ret_key, buffer_view(&keys->after)) <= 0) {
        keys->count--;
        return true;
    }
    keys->position++;
    return survey_list_wants(list, *ret_key);
}

uint64_t survey_keys_due_ms(const struct shard *shard)
{
    return list_empty(&shard->survey_keys)
               ? MOMENT_NEVER
               : list_entry(shard->survey_keys.next, struct survey_keys, node)
                         ->used_ms +
                     SURVEY_KEYS_IDLE_MS;
}

void survey_keys_tick(struct shard *shard)
{
    drop(shard, 0);
}

void survey_keys_done(struct shard *shard)
{
    drop(shard, SIZE_MAX);
}
