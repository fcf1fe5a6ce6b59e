/* SPDX-License-Identifier: Apache-2.0 */
/* A name that has moved leaves its old row behind, which by_key omits. */
#include "storage/index/gone_table.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "base/larger.h"

#include <stdlib.h>

/* The words of a row. */
enum { KEY, LAST, NAME_SPACE_KEY, SPACE_ORIGIN = NAME_SPACE_KEY, SPACE_FLOOR };

/* An undo row has the KEY of a row that pending events have raised, its LAST
 * without them, and the sum of their sequences. */
enum { UNDO_SUM = LAST + 1, UNDO_WORDS };

/* So many rows at the front change in place, so that a few busy channels do not
 * push out the others. */
#define FRONT_ROWS_MAX 1024

/* A new namespace displaces the least recent of so many rows. */
#define CANDIDATES 8

void gone_table_init(struct gone_table *t,
                     uint64_t seed,
                     size_t names_max,
                     size_t spaces_max)
{
    check(names_max > 0 && spaces_max > 0);
    *t = (struct gone_table){
        .seed = seed,
        .names = {.width = GONE_TABLE_NAME_WORDS, .count_max = names_max},
        .spaces = {.width = GONE_TABLE_SPACE_WORDS, .count_max = spaces_max},
        .undo = {.width = UNDO_WORDS, .count_max = names_max}};
}

static void clear(struct gone_table_rows *rows)
{
    free(rows->words);
    free(rows->changed);
    key_table_done(&rows->by_key);
    *rows = (struct gone_table_rows){.width = rows->width,
                                     .count_max = rows->count_max};
}

void gone_table_done(struct gone_table *t)
{
    clear(&t->names);
    clear(&t->spaces);
    clear(&t->undo);
}

static uint64_t key_of(const struct gone_table *t,
                       struct bytes name,
                       uint64_t origin)
{
    return hash_seeded(name, t->seed ^ origin);
}

/* Only admins choose these names, so the seed need not be secret. */
uint64_t gone_table_space_key(struct bytes name_space, uint64_t origin)
{
    return hash_seeded(name_space, origin);
}

static uint64_t *row_at(const struct gone_table_rows *rows, size_t number)
{
    check(rows->words != NULL && number < rows->count);
    return rows->words + number * rows->width;
}

static size_t number_of(const struct gone_table_rows *rows, const uint64_t *row)
{
    return (size_t)(row - rows->words) / rows->width;
}

static uint64_t *find(const struct gone_table_rows *rows, uint64_t key)
{
    uint64_t number;

    return key_table_find(&rows->by_key, key, &number, 1) == 1
               ? row_at(rows, (size_t)number - 1)
               : NULL;
}

static void enlist(struct gone_table_rows *rows, const uint64_t *row)
{
    key_table_add(&rows->by_key, row[KEY], number_of(rows, row) + 1);
}

static void unlist(struct gone_table_rows *rows, const uint64_t *row)
{
    key_table_remove(&rows->by_key, row[KEY], number_of(rows, row) + 1);
}

static void raise_word(struct gone_table_rows *rows,
                       uint64_t *word,
                       uint64_t sequence)
{
    *word = larger(*word, sequence);
    rows->changed[(word - rows->words) / GONE_TABLE_CHUNK_WORDS] = true;
}

/* The other rows may move. */
static uint64_t *append(struct gone_table_rows *rows)
{
    size_t used = rows->count * rows->width;

    if (used % GONE_TABLE_CHUNK_WORDS == 0) {
        size_t chunk = used / GONE_TABLE_CHUNK_WORDS;

        if ((chunk & (chunk - 1)) == 0) {
            size_t chunks = larger(2 * chunk, 1);

            rows->words = alloc_resize(rows->words,
                                       chunks * GONE_TABLE_CHUNK_WORDS *
                                           sizeof(uint64_t));
            rows->changed = alloc_resize(rows->changed, chunks * sizeof(bool));
        }
        rows->changed[chunk] = false;
    }
    rows->count++;
    return row_at(rows, rows->count - 1);
}

void gone_table_load(struct gone_table_rows *rows, const uint64_t *row)
{
    uint64_t *added = append(rows);
    const uint64_t *other = find(rows, row[KEY]);

    memcpy(added, row, rows->width * sizeof(*row));
    if (other != NULL && other[LAST] >= row[LAST]) {
        return;
    }
    if (other != NULL) {
        unlist(rows, other);
    }
    enlist(rows, added);
}

static uint64_t *least_recent(struct gone_table_rows *rows)
{
    uint64_t *oldest = row_at(rows, rows->hand % rows->count);

    for (size_t n = 0; n < CANDIDATES; n++) {
        uint64_t *row = row_at(rows, (rows->hand + n) % rows->count);

        oldest = row[LAST] < oldest[LAST] ? row : oldest;
    }
    rows->hand = (rows->hand + CANDIDATES) % rows->count;
    return oldest;
}

/* Call it before the row of `key`, which may be NULL, is raised. */
static void prepare_undo(struct gone_table_rows *rows,
                         uint64_t key,
                         const uint64_t *row,
                         uint64_t sequence,
                         uint64_t visible)
{
    uint64_t last = row != NULL ? row[LAST] : 0;
    uint64_t *undo = rows->count > 0 ? find(rows, key) : NULL;

    if (sequence <= larger(last, visible)) {
        if (undo != NULL) {
            undo[LAST] = larger(undo[LAST], sequence);
        }
    } else if (undo == NULL) {
        if (rows->count == rows->count_max) {
            clear(rows);
        }
        gone_table_load(rows, (uint64_t[UNDO_WORDS]){key, last, sequence});
    } else if (last <= visible) {
        undo[LAST] = last;
        undo[UNDO_SUM] = sequence;
    } else {
        undo[UNDO_SUM] += sequence;
    }
}

static uint64_t *raise_space(struct gone_table *t,
                             uint64_t key,
                             struct vector_entry event,
                             uint64_t visible,
                             struct vector_entry *ret_displaced)
{
    struct gone_table_rows *rows = &t->spaces;
    uint64_t *row = find(rows, key);

    prepare_undo(&t->undo, key, row, event.sequence, visible);
    *ret_displaced = (struct vector_entry){0};
    if (row == NULL) {
        if (rows->count < rows->count_max) {
            row = append(rows);
        } else {
            row = least_recent(rows);
            *ret_displaced =
                (struct vector_entry){row[SPACE_ORIGIN], row[LAST]};
            unlist(rows, row);
        }
        row[KEY] = key;
        row[SPACE_ORIGIN] = event.origin;
        row[LAST] = row[SPACE_FLOOR] = 0;
        enlist(rows, row);
    }
    raise_word(rows, &row[LAST], event.sequence);
    return row;
}

static void forget_name(struct gone_table *t, const uint64_t *row)
{
    if (find(&t->names, row[KEY]) == row) {
        uint64_t *space = find(&t->spaces, row[NAME_SPACE_KEY]);

        if (space != NULL) {
            raise_word(&t->spaces, &space[SPACE_FLOOR], row[LAST]);
        }
        unlist(&t->names, row);
    }
}

static uint64_t *next_name(struct gone_table *t)
{
    struct gone_table_rows *rows = &t->names;
    uint64_t *row;

    if (rows->hand == rows->count && rows->count < rows->count_max) {
        rows->hand++;
        return append(rows);
    }
    rows->hand = rows->hand < rows->count ? rows->hand : 0;
    row = row_at(rows, rows->hand++);
    forget_name(t, row);
    return row;
}

static bool is_at_front(const struct gone_table_rows *rows, const uint64_t *row)
{
    size_t number = number_of(rows, row);
    size_t newer =
        rows->hand + (number < rows->hand ? 0 : rows->count) - number;

    return newer <= smaller(FRONT_ROWS_MAX, rows->count_max / 4);
}

static void raise_name(struct gone_table *t,
                       struct bytes name,
                       struct vector_entry event,
                       uint64_t visible,
                       uint64_t space_key)
{
    struct gone_table_rows *rows = &t->names;
    uint64_t key = key_of(t, name, event.origin);
    uint64_t *row = find(rows, key);

    prepare_undo(&t->undo, key, row, event.sequence, visible);
    if (row != NULL && row[LAST] >= event.sequence) {
        return;
    }
    if (row == NULL || !is_at_front(rows, row)) {
        if (row != NULL) {
            unlist(rows, row);
        }
        row = next_name(t);
        row[KEY] = key;
        row[LAST] = 0;
        row[NAME_SPACE_KEY] = space_key;
        enlist(rows, row);
    }
    raise_word(rows, &row[LAST], event.sequence);
}

struct vector_entry gone_table_note(struct gone_table *t,
                                    struct bytes channel,
                                    struct vector_entry event,
                                    uint64_t visible)
{
    struct bytes name_space = event_namespace(channel);
    struct vector_entry displaced;
    uint64_t space_key = gone_table_space_key(name_space, event.origin);

    (void)raise_space(t, space_key, event, visible, &displaced);
    /* The namespace's row serves its own prefix. */
    for (size_t n = name_space.len + 2; n < channel.len; n++) {
        if (channel.data[n] == '/') {
            raise_name(
                t, bytes_of(channel.data, n + 1), event, visible, space_key);
        }
    }
    raise_name(t, channel, event, visible, space_key);
    return displaced;
}

static void restore(struct gone_table *t,
                    struct gone_table_rows *rows,
                    uint64_t key,
                    uint64_t sequence)
{
    uint64_t *undo = find(&t->undo, key);
    uint64_t *row = undo != NULL ? find(rows, key) : NULL;

    if (row == NULL || sequence <= undo[LAST] || sequence > row[LAST]) {
        return;
    }
    undo[UNDO_SUM] -= sequence;
    if (undo[UNDO_SUM] == 0) {
        row[LAST] = 0;
        raise_word(rows, &row[LAST], undo[LAST]);
    }
}

void gone_table_restore(struct gone_table *t,
                        struct bytes channel,
                        struct vector_entry event)
{
    struct bytes name_space = event_namespace(channel);
    uint64_t key = gone_table_space_key(name_space, event.origin);

    restore(t, &t->spaces, key, event.sequence);
    for (size_t n = 1; n <= channel.len; n++) {
        if (n == channel.len || channel.data[n - 1] == '/') {
            key = key_of(t, bytes_of(channel.data, n), event.origin);
            restore(t, &t->names, key, event.sequence);
        }
    }
}

struct vector_entry gone_table_note_space(struct gone_table *t,
                                          uint64_t key,
                                          struct vector_entry last)
{
    struct vector_entry displaced;
    uint64_t *space = raise_space(t, key, last, UINT64_MAX, &displaced);

    raise_word(&t->spaces, &space[SPACE_FLOOR], last.sequence);
    return displaced;
}

void gone_table_list(const struct gone_table *t,
                     const struct hole *range,
                     struct gone_spaces *spaces)
{
    for (size_t n = 0; n < 2 * t->spaces.count; n++) {
        bool first_pass = n < t->spaces.count;
        const uint64_t *row =
            row_at(&t->spaces, first_pass ? n : n - t->spaces.count);

        if (row[SPACE_ORIGIN] != range->origin ||
            (row[LAST] > range->after) != first_pass) {
            continue;
        }
        if (spaces->count == GONE_SPACES_MAX) {
            spaces->others = larger(spaces->others, row[LAST]);
        } else {
            spaces->keys[spaces->count] = row[KEY];
            spaces->lasts[spaces->count++] = row[LAST];
        }
    }
}

void gone_table_name(const struct gone_table *t,
                     const struct bytes *names,
                     size_t count,
                     uint64_t unnamed,
                     struct gone_table_run *run)
{
    struct hole *range = &run->range;
    size_t missing = 0;

    if (unnamed > range->after) {
        range->until = smaller(range->until, unnamed);
        missing++;
    }
    for (size_t n = 0; n < t->spaces.count; n++) {
        const uint64_t *row = row_at(&t->spaces, n);

        if (row[SPACE_ORIGIN] == range->origin && row[LAST] > range->after) {
            range->until = smaller(range->until, row[LAST]);
            missing++;
        }
    }
    run->len = 0;
    for (size_t n = 0; n < count; n++) {
        const uint64_t *row =
            find(&t->spaces, gone_table_space_key(names[n], range->origin));

        if (row != NULL && row[LAST] > range->after && names[n].len > 0 &&
            run->len + 1 + names[n].len <= sizeof(run->channel)) {
            run->channel[run->len++] = '/';
            memcpy(run->channel + run->len, names[n].data, names[n].len);
            run->len += names[n].len;
            missing--;
        }
    }
    if (missing > 0 || run->len == 0) {
        run->channel[0] = EVENT_GONE_ANY[0];
        run->len = 1;
    }
}

bool gone_table_narrow(const struct gone_table *t,
                       struct bytes names,
                       struct gone_table_run *run)
{
    struct bytes rest = bytes_from(names, 1);
    struct bytes name;

    check(names.len <= sizeof(run->channel));
    run->len = 0;
    while (bytes_split(&rest, '/', &name)) {
        const uint64_t *row =
            find(&t->spaces, gone_table_space_key(name, run->range.origin));

        if (row != NULL && row[LAST] > run->range.after) {
            run->range.until = smaller(run->range.until, row[LAST]);
            memcpy(run->channel + run->len, name.data - 1, name.len + 1);
            run->len += name.len + 1;
        }
    }
    return run->len > 0;
}

void gone_table_drop_names(struct gone_table *t)
{
    for (size_t n = 0; n < t->names.count; n++) {
        forget_name(t, row_at(&t->names, n));
    }
    clear(&t->names);
}

uint64_t gone_table_last(const struct gone_table *t,
                         struct bytes name,
                         uint64_t origin)
{
    struct bytes name_space = event_namespace(name);
    const uint64_t *space =
        find(&t->spaces, gone_table_space_key(name_space, origin));
    const uint64_t *row;

    if (space == NULL) {
        return 0;
    }
    if (name.len == name_space.len + 2) {
        return space[LAST];
    }
    row = find(&t->names, key_of(t, name, origin));
    return larger(space[SPACE_FLOOR], row != NULL ? row[LAST] : 0);
}
