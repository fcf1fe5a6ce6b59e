/* SPDX-License-Identifier: Apache-2.0 */
/* A deleted namespace has a floor with a window of no events. */
#include "src/node/erasure/floor.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/texts.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define VERSION_LATEST 0
#define VERSION_LATEST_TEXT "/0000000000000000"

/* Take the next readable floor from a registry_copy(). */
static bool take(struct bytes *copy,
                 struct bytes *ret_key,
                 struct log_floor *ret)
{
    struct log_window *w = &ret->window;
    struct bytes value;

    *ret = (struct log_floor){0};
    while (bytes_take_blob(copy, ret_key) && bytes_take_blob(copy, &value)) {
        struct bytes rest = bytes_from(*ret_key, strlen(FLOOR_PREFIX));

        if (bytes_split(&rest, '/', &w->name_space) && rest.len > 0 &&
            bytes_take_u64(&value, &ret->until_ms) &&
            bytes_take_u64(&value, &w->age_max_ms) &&
            bytes_take_u64(&value, &w->channel.events_max) &&
            bytes_take_u64(&value, &w->channel.bytes_max)) {
            (void)bytes_take_blob(&value, &ret->ends.last);
            (void)bytes_take_blob(&value, &ret->ends.aged);
            return true;
        }
    }
    return false;
}

void floor_list_done(struct floor_list *list)
{
    free(list->items);
    buffer_done(&list->names);
    *list = (struct floor_list){0};
}

void floor_list_read(struct floor_list *list, struct registry *r)
{
    struct log_floor floor;
    struct bytes key;

    floor_list_done(list);
    buffer_init(&list->names, SIZE_MAX / 4);
    registry_copy(r, FLOOR_PREFIX, &list->names);
    /* A readable floor has at least four numbers of eight bytes. */
    list->items = alloc_array(list->names.len / 32 + 1, sizeof(floor));
    for (struct bytes b = buffer_view(&list->names); take(&b, &key, &floor);) {
        list->items[list->count++] = floor;
    }
}

/* Whether `a` retains nothing that `b` does not. */
static bool is_within(const struct log_window *a, const struct log_window *b)
{
    return a->channel.events_max == 0 ||
           (a->age_max_ms <= b->age_max_ms &&
            a->channel.events_max <= b->channel.events_max &&
            a->channel.bytes_max <= b->channel.bytes_max);
}

static void remove_floor(struct registry *r, uint64_t wall_ms, struct bytes key)
{
    AUTO_FREE char *text = texts_string(key);

    registry_put(r, wall_ms, text, bytes_of(NULL, 0));
}

/* A later change can come from a node that is behind with a source, or that
 * has read it so recently that nothing there is too old. */
static bool reaches(struct bytes end, struct bytes earlier)
{
    struct vector a = {0};
    struct vector b = {0};

    (void)window_read_end(end, &a);
    (void)window_read_end(earlier, &b);
    return vector_covers(&a, &b);
}

static bool outdoes(const struct log_floor *f, const struct log_floor *old)
{
    return is_within(&f->window, &old->window) &&
           reaches(f->ends.last, old->ends.last) &&
           reaches(f->ends.aged, old->ends.aged);
}

static int print_key(struct bytes name_space,
                     uint64_t version,
                     char ret[REGISTRY_KEY_BYTES_MAX])
{
    return snprintf(ret,
                    REGISTRY_KEY_BYTES_MAX,
                    FLOOR_PREFIX "%.*s/%016" PRIx64,
                    (int)name_space.len,
                    (const char *)name_space.data,
                    version);
}

/* Of two floors with one key, the earlier wins. */
static void write_floor(struct registry *r,
                        uint64_t wall_ms,
                        struct bytes key,
                        const struct log_floor *f)
{
    CLEANUP(buffer_done) struct buffer entry = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer change = {.cap = SIZE_MAX / 4};

    buffer_u64(&change, wall_ms + 1);
    buffer_u64(&change, f->window.age_max_ms);
    buffer_u64(&change, f->window.channel.events_max);
    buffer_u64(&change, f->window.channel.bytes_max);
    buffer_blob(&change, f->ends.last);
    buffer_blob(&change, f->ends.aged);
    buffer_blob(&entry, key);
    buffer_blob(&entry, buffer_view(&change));
    registry_put_all(r, wall_ms, buffer_view(&entry), true);
}

/* Store `f`, and remove the floors up to `wall_ms` that it outdoes. False: the
 * key has a value already, or was removed.
 *
 * A peer that makes the same change can be heard between any two calls. Its
 * floor may then replace or remove `f`, so it must stay. Hence only floors that
 * were known while the key was still free are removed. */
static bool store(struct registry *r,
                  uint64_t wall_ms,
                  uint64_t version,
                  const struct log_floor *f)
{
    CLEANUP(buffer_done) struct buffer known = {.cap = SIZE_MAX / 4};
    char key[REGISTRY_KEY_BYTES_MAX];
    int len = print_key(f->window.name_space, version, key);
    AUTO_FREE char *prefix = texts_string(bytes_of(key, (size_t)len - 16));
    struct log_floor old;
    struct bytes name;

    registry_copy(r, prefix, &known);
    if (registry_get(r, key, NULL) != 0) {
        return false;
    }
    write_floor(r, wall_ms, bytes_text(key), f);
    if (registry_get(r, key, NULL) == 0) {
        return false;
    }
    for (struct bytes rest = buffer_view(&known); take(&rest, &name, &old);) {
        if (version != VERSION_LATEST && old.until_ms <= wall_ms &&
            !bytes_ends_with(name, bytes_text(VERSION_LATEST_TEXT)) &&
            outdoes(f, &old)) {
            remove_floor(r, wall_ms, name);
        }
    }
    return true;
}

void floor_put(struct registry *r,
               uint64_t wall_ms,
               uint64_t version,
               const struct log_window *before,
               struct log_floor_ends ends,
               const struct log_window *after)
{
    bool begins =
        after != NULL && after->channel.latest && !before->channel.latest;
    struct log_floor f = {.window = *before, .ends = ends};

    if (after != NULL && is_within(after, before)) {
        return;
    }
    f.window.channel.events_max =
        after != NULL ? before->channel.events_max : 0;
    if (!begins || !store(r, wall_ms, VERSION_LATEST, &f)) {
        (void)store(r, wall_ms, version, &f);
    }
}

/* A removal wins over any floor, but only a value can be removed. */
void floor_close(struct registry *r,
                 uint64_t wall_ms,
                 uint64_t version,
                 struct bytes name_space)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    (void)print_key(name_space, version, key);
    if (version != VERSION_LATEST && registry_get(r, key, NULL) == 0) {
        registry_put(r, wall_ms, key, bytes_text("-"));
        remove_floor(r, wall_ms, bytes_text(key));
    }
}

void floor_backdate(struct registry *r,
                    uint64_t edition,
                    uint64_t wall_ms,
                    bool all)
{
    CLEANUP(buffer_done) struct buffer copy = {.cap = SIZE_MAX / 4};
    struct log_floor floor;
    struct bytes key;

    if (!registry_copy_since(r, FLOOR_PREFIX, &edition, &copy)) {
        return;
    }
    for (struct bytes rest = buffer_view(&copy); take(&rest, &key, &floor);) {
        char implicit[REGISTRY_KEY_BYTES_MAX];

        (void)print_key(floor.window.name_space, floor.until_ms - 1, implicit);
        if (all || bytes_equal_text(key, implicit)) {
            floor.ends.aged.len = 0; /* it followed from the doubted clock */
            write_floor(r, wall_ms, key, &floor);
        }
    }
}

void floor_note_latest(struct registry *r,
                       uint64_t wall_ms,
                       struct bytes name_space)
{
    const struct log_window w = {
        .name_space = name_space,
        .channel = {.events_max = UINT32_MAX, .bytes_max = INDEX_UNLIMITED},
        .age_max_ms = INDEX_UNLIMITED};

    (void)store(r, wall_ms, VERSION_LATEST, &(struct log_floor){.window = w});
}

static int newest_first(const void *a, const void *b)
{
    uint64_t x = ((const struct log_floor *)a)->until_ms;
    uint64_t y = ((const struct log_floor *)b)->until_ms;

    return (x < y) - (x > y);
}

void floor_sweep(struct registry *r,
                 uint64_t wall_ms,
                 uint64_t before_ms,
                 floor_keeps_values *keeps_values,
                 const void *context)
{
    CLEANUP(floor_list_done) struct floor_list list = {0};
    struct log_floor old;
    struct bytes key;

    floor_list_read(&list, r);
    if (list.count <= FLOOR_COUNT_KEPT) {
        return;
    }
    qsort(list.items, list.count, sizeof(old), newest_first);
    before_ms = smaller(before_ms, list.items[FLOOR_COUNT_KEPT - 1].until_ms);
    for (struct bytes rest = buffer_view(&list.names);
         take(&rest, &key, &old);) {
        if (old.until_ms < before_ms &&
            !keeps_values(context, old.window.name_space)) {
            remove_floor(r, wall_ms, key);
        }
    }
}
