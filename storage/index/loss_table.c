/* SPDX-License-Identifier: Apache-2.0 */
/* A name that has moved leaves its old row behind, which by_key omits. */
#include "storage/index/loss_table.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "base/larger.h"

#include <stdlib.h>

/* The words of a name's row. A namespace's row also begins with the first two.
 */
enum { KEY, LAST, SPACE_KEY, NAME_WORDS };

/* A stream's row has ENDED below its key, and a use that is not stored. */
enum { USE = KEY + 1, STREAM_WORDS };
enum { IDLE, RECENT, PINNED };
#define ENDED UINT64_C(1)

/* So many rows at the front change in place, so that a few busy channels do not
 * push out the others. */
#define FRONT_ROWS_MAX 1024

/* A new namespace displaces the least recent of so many rows. */
#define CANDIDATES 8
#define NAMES_PER_SPACE 4

/* A pending event has raised a row from `last`. */
struct undo {
    struct vector_entry event;
    uint64_t key;
    uint64_t last;
};

/* An entry of the history. */
struct old_row {
    struct loss_rows *rows;
    size_t number;
    bool listed; /* in by_key */
    uint64_t words[sizeof(struct loss_bounds) / sizeof(uint64_t)];
};

void loss_table_init(struct loss_table *t, uint64_t seed, size_t names_max)
{
    check(names_max >= NAMES_PER_SPACE);
    *t = (struct loss_table){
        .spaces = {.width = sizeof(struct loss_bounds) / sizeof(uint64_t),
                   .chunk_rows = 126,
                   .count_max = names_max / NAMES_PER_SPACE},
        .names = {.width = NAME_WORDS,
                  .chunk_rows = 168,
                  .seed = hash_seeded(bytes_text("names"), seed),
                  .count_max = names_max},
        .streams = {.width = STREAM_WORDS,
                    .chunk_rows = 500,
                    .flag_bits = 3,
                    .seed = hash_seeded(bytes_text("streams"), seed)},
        .undo = {.cap = names_max * sizeof(struct undo)},
        .history = {.cap = SIZE_MAX / 4}};
}

void loss_table_clear(struct loss_rows *rows)
{
    free(rows->words);
    free(rows->changed);
    key_table_done(&rows->by_key);
    rows->words = NULL;
    rows->changed = NULL;
    rows->count = rows->hand = 0;
}

void loss_table_done(struct loss_table *t)
{
    loss_table_clear(&t->spaces);
    loss_table_clear(&t->names);
    loss_table_clear(&t->streams);
    buffer_done(&t->undo);
    buffer_done(&t->history);
}

/* Only admins choose these names, so the seed need not be secret. */
uint64_t loss_table_key(struct bytes name_space, uint64_t origin)
{
    return name_space.len > 0 ? hash_seeded(name_space, origin) : 0;
}

void *loss_table_row(const struct loss_rows *rows, size_t number)
{
    check(rows->words != NULL && number < rows->count);
    return rows->words + number * rows->width;
}

static size_t number_of(const struct loss_rows *rows, const uint64_t *row)
{
    return (size_t)(row - rows->words) / rows->width;
}

static void *find(const struct loss_rows *rows, uint64_t key)
{
    uint64_t number;

    return key_table_find(&rows->by_key, key >> rows->flag_bits, &number, 1) > 0
               ? loss_table_row(rows, (size_t)number - 1)
               : NULL;
}

static void remember(struct loss_rows *rows, const void *row, bool listed)
{
    if (rows->history != NULL) {
        struct old_row old = {rows, number_of(rows, row), listed, {0}};

        memcpy(old.words, row, rows->width * sizeof(uint64_t));
        buffer_append(rows->history, bytes_of(&old, sizeof(old)));
    }
}

static void unlist(struct loss_rows *rows, const uint64_t *row)
{
    remember(rows, row, true);
    key_table_remove(
        &rows->by_key, row[KEY] >> rows->flag_bits, number_of(rows, row) + 1);
}

/* Give an unlisted row to `key`. */
static void *assign(struct loss_rows *rows, uint64_t *row, uint64_t key)
{
    remember(rows, row, false);
    memset(row, 0, rows->width * sizeof(*row));
    row[KEY] = key;
    key_table_add(
        &rows->by_key, key >> rows->flag_bits, number_of(rows, row) + 1);
    return row;
}

/* A listed row is about to change. */
static void touch(struct loss_rows *rows, const void *row)
{
    remember(rows, row, true);
    rows->changed[number_of(rows, row) / rows->chunk_rows] = true;
}

void loss_table_begin(struct loss_table *t)
{
    check(t->spaces.history == NULL);
    t->spaces.history = t->names.history = t->streams.history = &t->history;
}

static void restore_size(struct loss_rows *rows, const struct loss_rows *before)
{
    rows->count = before->count;
    rows->hand = before->hand;
}

void loss_table_end(struct loss_table *t, const struct loss_table *before)
{
    const struct old_row *list = (void *)t->history.data;

    t->spaces.history = t->names.history = t->streams.history = NULL;
    if (before != NULL) {
        for (size_t n = t->history.len / sizeof(*list); n-- > 0;) {
            struct loss_rows *rows = list[n].rows;
            uint64_t *row = loss_table_row(rows, list[n].number);

            unlist(rows, row);
            if (list[n].listed) {
                (void)assign(rows, row, list[n].words[KEY]);
            }
            memcpy(row, list[n].words, rows->width * sizeof(*row));
        }
        restore_size(&t->spaces, &before->spaces);
        restore_size(&t->names, &before->names);
        restore_size(&t->streams, &before->streams);
        t->pinned_count = before->pinned_count;
        t->undo.len = smaller(t->undo.len, before->undo.len);
    }
    buffer_done(&t->history);
}

/* The other rows may move. */
static void *append(struct loss_rows *rows)
{
    size_t chunk = rows->count / rows->chunk_rows;

    if (rows->count % rows->chunk_rows == 0 && (chunk & (chunk - 1)) == 0) {
        size_t chunks = larger(2 * chunk, 1);
        size_t words = chunks * rows->chunk_rows * rows->width;

        rows->words = alloc_array_resize(rows->words, words, sizeof(uint64_t));
        rows->changed = alloc_array_resize(rows->changed, chunks, sizeof(bool));
        memset(rows->changed + chunk, 0, (chunks - chunk) * sizeof(bool));
    }
    return loss_table_row(rows, rows->count++);
}

void loss_table_load(struct loss_rows *rows, const uint64_t *row)
{
    uint64_t *added = append(rows);
    const uint64_t *other = find(rows, row[KEY]);

    if (other == NULL || other[LAST] < row[LAST]) {
        if (other != NULL) {
            unlist(rows, other);
        }
        (void)assign(rows, added, row[KEY]);
    }
    memcpy(added, row, rows->width * sizeof(*row));
}

void loss_table_merge(struct loss_bounds *into, const struct loss_bounds *loss)
{
    into->last = larger(into->last, loss->last);
    into->unknown = larger(into->unknown, loss->unknown);
    into->removal = larger(into->removal, loss->removal);
    into->evicted = larger(into->evicted, loss->evicted);
    into->dropped = larger(into->dropped, loss->dropped);
    into->dropped_place = larger(into->dropped_place, loss->dropped_place);
    into->dropped_since = larger(into->dropped_since, loss->dropped_since);
}

static uint64_t *displace_space(struct loss_rows *rows, struct loss_bounds *ret)
{
    uint64_t *oldest = loss_table_row(rows, rows->hand % rows->count);

    for (size_t n = 0; n < CANDIDATES; n++) {
        uint64_t *row = loss_table_row(rows, (rows->hand + n) % rows->count);

        oldest = row[LAST] < oldest[LAST] ? row : oldest;
    }
    rows->hand = (rows->hand + CANDIDATES) % rows->count;
    memcpy(ret, oldest, sizeof(*ret));
    unlist(rows, oldest);
    return oldest;
}

static void displace_name(struct loss_table *t, const uint64_t *row)
{
    struct loss_bounds *space = find(&t->spaces, row[SPACE_KEY]);

    if (space != NULL) {
        touch(&t->spaces, space);
        space->unknown = larger(space->unknown, row[LAST]);
    }
    unlist(&t->names, row);
}

/* Names stay while half of the rows are unused. Otherwise the moves of some
 * thousand busy channels would displace all quiet ones. */
static uint64_t *next_name(struct loss_table *t)
{
    struct loss_rows *rows = &t->names;
    uint64_t *row;

    if (rows->hand == rows->count && rows->count < rows->count_max) {
        rows->hand++;
        return append(rows);
    }
    do {
        rows->hand = rows->hand < rows->count ? rows->hand : 0;
        row = loss_table_row(rows, rows->hand++);
        if (find(rows, row[KEY]) != row) {
            return row;
        }
    } while (rows->by_key.count < rows->count / 2);
    displace_name(t, row);
    return row;
}

static bool is_at_front(const struct loss_rows *rows, const uint64_t *row)
{
    size_t number = number_of(rows, row);
    size_t newer =
        rows->hand + (number < rows->hand ? 0 : rows->count) - number;

    return newer <= smaller(FRONT_ROWS_MAX, rows->count_max / 4);
}

/* A full list starts again, which leaves some rows too high. */
static void add_undo(struct loss_table *t, struct undo undo)
{
    if (t->undo.len == t->undo.cap) {
        buffer_clear(&t->undo);
    }
    buffer_append(&t->undo, bytes_of(&undo, sizeof(undo)));
}

static void raise_name(struct loss_table *t,
                       const struct loss_bounds *loss,
                       struct bytes name,
                       bool pending)
{
    struct loss_rows *rows = &t->names;
    uint64_t key = hash_seeded(name, rows->seed ^ loss->origin);
    uint64_t *row = find(rows, key);
    uint64_t last = row != NULL ? row[LAST] : 0;

    if (last >= loss->last) {
        return;
    }
    if (pending) {
        add_undo(t, (struct undo){{loss->origin, loss->last}, key, last});
    }
    if (row == NULL || !is_at_front(rows, row)) {
        if (row != NULL) {
            unlist(rows, row);
        }
        row = assign(rows, next_name(t), key);
        row[SPACE_KEY] = loss->key;
    }
    touch(rows, row);
    row[LAST] = loss->last;
}

bool loss_table_raise(struct loss_table *t,
                      const struct loss_bounds *loss,
                      struct bytes channel,
                      bool pending,
                      struct loss_bounds *ret_displaced)
{
    const struct vector_entry event = {loss->origin, loss->last};
    struct loss_rows *rows = &t->spaces;
    struct loss_bounds *space = find(rows, loss->key);
    bool full = space == NULL && rows->count >= rows->count_max;
    size_t depth = 0;

    check(loss->key != 0 && loss->removal <= loss->last);
    check(channel.len > 0 || loss->unknown == loss->last);
    if (space == NULL) {
        void *row = full ? displace_space(rows, ret_displaced) : append(rows);

        space = assign(rows, row, loss->key);
        space->origin = loss->origin;
    }
    if (pending && space->last < loss->last) {
        add_undo(t, (struct undo){event, space->key, space->last});
    }
    touch(rows, space);
    loss_table_merge(space, loss);

    /* The namespace's row serves its own prefix. */
    for (size_t n = 1; n < channel.len; n++) {
        if (channel.data[n] == '/' && depth++ > 0) {
            raise_name(t, loss, bytes_of(channel.data, n + 1), pending);
        }
    }
    if (channel.len > 0) {
        raise_name(t, loss, channel, pending);
    }
    return full;
}

struct loss_bounds loss_table_find(const struct loss_table *t,
                                   struct bytes name_space,
                                   struct bytes name,
                                   uint64_t origin)
{
    const struct loss_bounds *space =
        find(&t->spaces, loss_table_key(name_space, origin));
    struct loss_bounds loss = space != NULL ? *space : (struct loss_bounds){0};

    if (space != NULL && name.len > 0 && name.len != name_space.len + 2) {
        const uint64_t *row =
            find(&t->names, hash_seeded(name, t->names.seed ^ origin));

        loss.last = larger(loss.unknown, row != NULL ? row[LAST] : 0);
    }
    return loss;
}

void loss_table_rewind(struct loss_table *t, struct vector_entry first)
{
    struct undo *list = (void *)t->undo.data;

    for (size_t n = t->undo.len / sizeof(*list); n-- > 0;) {
        struct undo *u = &list[n];

        if (u->event.origin == first.origin &&
            u->event.sequence >= first.sequence) {
            struct loss_bounds *s = find(&t->spaces, u->key);
            uint64_t *name = find(&t->names, u->key);

            if (s != NULL && s->last == u->event.sequence) {
                touch(&t->spaces, s);
                s->last = larger(u->last, larger(s->unknown, s->removal));
            } else if (name != NULL && name[LAST] == u->event.sequence) {
                touch(&t->names, name);
                name[LAST] = u->last;
            }
            u->event.origin = 0;
        }
    }
}

void loss_table_forget(struct loss_table *t, uint64_t origin)
{
    for (size_t n = 0; n < t->spaces.count; n++) {
        struct loss_bounds *space = loss_table_row(&t->spaces, n);

        if (space->origin == origin) {
            touch(&t->spaces, space);
            *space = (struct loss_bounds){.key = space->key, .origin = origin};
        }
    }
}

void loss_table_shrink(struct loss_table *t)
{
    check(t->names.history == NULL);
    for (size_t n = 0; n < t->names.count; n++) {
        displace_name(t, loss_table_row(&t->names, n));
    }
    loss_table_clear(&t->names);
}

static uint64_t *next_stream(struct loss_table *t)
{
    struct loss_rows *rows = &t->streams;

    check(t->pinned_count <= rows->count);
    while (rows->count - t->pinned_count >= LOSS_TABLE_UNPINNED_MAX) {
        uint64_t *row = loss_table_row(rows, rows->hand % rows->count);

        rows->hand = number_of(rows, row) + 1;
        if (row[USE] == IDLE) {
            unlist(rows, row);
            return row;
        }
        row[USE] = row[USE] == PINNED ? PINNED : IDLE;
    }
    return append(rows);
}

static void pin(struct loss_table *t, uint64_t *row, bool pinned)
{
    if (row != NULL && pinned != (row[USE] == PINNED)) {
        remember(&t->streams, row, true);
        t->pinned_count = pinned ? t->pinned_count + 1 : t->pinned_count - 1;
        row[USE] = pinned ? PINNED : RECENT;
    }
}

void loss_table_cut(struct loss_table *t, struct bytes channel, bool end)
{
    struct loss_rows *rows = &t->streams;
    uint64_t key = (hash_seeded(channel, rows->seed) & ~ENDED) | end;
    uint64_t *row = find(rows, key);

    if (row == NULL || (row[KEY] & ENDED) != end) {
        row = row != NULL ? row : assign(rows, next_stream(t), key);
        touch(rows, row);
        row[KEY] = key;
    }
    pin(t, row, true);
}

static uint64_t *find_stream(const struct loss_rows *rows, struct bytes name)
{
    return rows->count > 0 ? find(rows, hash_seeded(name, rows->seed)) : NULL;
}

enum loss_stream loss_table_stream(const struct loss_table *t,
                                   struct bytes channel)
{
    const uint64_t *row = find_stream(&t->streams, channel);

    if (row == NULL) {
        return LOSS_STREAM_NONE;
    }
    return (row[KEY] & ENDED) != 0 ? LOSS_STREAM_ENDED : LOSS_STREAM_OPEN;
}

void loss_table_pin(struct loss_table *t, struct bytes channel, bool pinned)
{
    pin(t, find_stream(&t->streams, channel), pinned);
}

void loss_table_check(const struct loss_table *t)
{
    size_t pinned_count = 0;

    for (size_t n = 0; n < t->spaces.count; n++) {
        const struct loss_bounds *space = loss_table_row(&t->spaces, n);

        check(find(&t->spaces, space->key) == space);
        check(space->removal <= space->last);
        check(space->dropped == 0 || space->dropped_place > 0);
    }
    for (size_t n = 0; n < t->streams.count; n++) {
        const uint64_t *row = loss_table_row(&t->streams, n);

        pinned_count += row[USE] == PINNED;
    }
    check(pinned_count == t->pinned_count);
    check(t->spaces.by_key.count == t->spaces.count);
    check(t->names.by_key.count <= t->names.count);
    check(t->names.hand <= t->names.count);
    check(!t->undo.overflowed && t->undo.len % sizeof(struct undo) == 0);
}
