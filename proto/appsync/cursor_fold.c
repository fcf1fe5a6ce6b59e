/* SPDX-License-Identifier: Apache-2.0 */
/* Origins for which no run is left stay listed. */
#include "proto/appsync/cursor_fold.h"

#include "base/event/rank.h"

#define SHARED_ORIGIN (CURSOR_FOLD + 1)
#define RUNS_ORIGIN (CURSOR_FOLD + 2)
#define WORDS ((size_t)CURSOR_FOLD_ENTRIES - 2)
#define WORD_RUNS 5
#define RUN_BITS 12
#define LENGTH_BITS 10
#define LENGTH_MAX 1023

enum run_kind { RUN_UNLISTED, RUN_ZERO, RUN_LAST, RUN_SHARED, RUN_ANY };

struct folding {
    uint64_t shared;
    uint64_t words[WORDS];
    size_t run_count;
    enum run_kind kind;              /* of the last run */
    size_t length;                   /* likewise */
    bool folded[VECTOR_ORIGINS_MAX]; /* by the cursor's entries */
};

/* The second pass through the table is for the second vector. */
static struct vector_entry row_at(const struct cursor_fold_table *t, size_t i)
{
    struct vector_entry row = t->entries[i < t->count ? i : i - t->count];

    row.origin |= i < t->count ? 0 : CURSOR_SNAPSHOT;
    return row;
}

/* A replay from a point in time gives all later origins the same sequence. */
static uint64_t find_shared(const struct vector *cursor,
                            const struct cursor_fold_table *t)
{
    uint64_t floor = vector_get(cursor, VECTOR_FLOOR);
    uint64_t previous = 0;

    for (size_t i = t->count; i-- > 0;) {
        uint64_t sequence = vector_get(cursor, t->entries[i].origin);

        if (sequence == t->entries[i].sequence) {
            break;
        }
        if (sequence == previous && sequence != 0 && sequence != floor) {
            return sequence;
        }
        previous = sequence;
    }
    return 0;
}

static enum run_kind kind_of(uint64_t sequence, uint64_t last, uint64_t shared)
{
    if (sequence == 0) {
        return RUN_ZERO;
    }
    if (sequence == last) {
        return RUN_LAST;
    }
    return sequence == shared ? RUN_SHARED : RUN_ANY;
}

/* Add one origin to the runs. False: they are used up. */
static bool extend(struct folding *f, enum run_kind kind)
{
    uint64_t step = 1;
    size_t run;

    kind = kind == RUN_ANY ? f->kind : kind;
    if (f->run_count == 0 || kind != f->kind || f->length == LENGTH_MAX) {
        if (f->run_count == WORDS * WORD_RUNS) {
            return false;
        }
        f->run_count++;
        f->kind = kind;
        f->length = 0;
        step |= (uint64_t)kind << LENGTH_BITS;
    }
    f->length++;
    run = f->run_count - 1;
    f->words[run / WORD_RUNS] += step << (run % WORD_RUNS * RUN_BITS);
    return true;
}

static void find_runs(struct folding *f,
                      const struct cursor_fold_table *t,
                      const struct vector *cursor)
{
    size_t passes = cursor_first_count(cursor) < cursor->count ? 2 : 1;

    for (size_t i = 0; i < passes * t->count; i++) {
        struct vector_entry row = row_at(t, i);
        size_t at = RANK_OF(cursor->entries, cursor->count, origin, row.origin);
        bool listed =
            at < cursor->count && cursor->entries[at].origin == row.origin;
        enum run_kind kind =
            listed
                ? kind_of(cursor->entries[at].sequence, row.sequence, f->shared)
                : RUN_UNLISTED;

        if (!extend(f, kind)) {
            return;
        }
        if (listed) {
            f->folded[at] = kind != RUN_ANY;
        }
    }
}

void cursor_fold(const struct cursor_fold_table *table, struct vector *cursor)
{
    struct folding f = {.shared = find_shared(cursor, table)};
    bool floor = vector_knows(cursor, VECTOR_FLOOR) ||
                 vector_knows(cursor, CURSOR_SNAPSHOT | VECTOR_FLOOR);
    struct vector folded;

    find_runs(&f, table, cursor);
    folded.count = 0;
    for (size_t i = 0; i < cursor->count; i++) {
        struct vector_entry e = cursor->entries[i];

        /* Without a floor, a node that is not listed has 0 too. */
        bool implied = !floor && e.sequence == 0 &&
                       (e.origin & ~CURSOR_SNAPSHOT) < CURSOR_FOLD;

        if (!f.folded[i] && !implied) {
            folded.entries[folded.count++] = e;
        }
    }
    if (folded.count + CURSOR_FOLD_ENTRIES > cursor->count) {
        return;
    }
    (void)vector_set(&folded, CURSOR_FOLD, table->id);
    if (f.shared != 0) {
        (void)vector_set(&folded, SHARED_ORIGIN, f.shared);
    }
    for (size_t i = 0; i < WORDS && f.words[i] != 0; i++) {
        (void)vector_set(&folded, RUNS_ORIGIN + i, f.words[i]);
    }
    vector_copy(cursor, &folded);
}

static uint64_t take(struct vector *cursor, uint64_t origin)
{
    uint64_t value =
        vector_knows(cursor, origin) ? vector_get(cursor, origin) : 0;

    vector_remove(cursor, origin);
    return value;
}

bool cursor_fold_expand(const struct cursor_fold_table *table,
                        struct vector *cursor)
{
    uint64_t sequences[RUN_ANY] = {[RUN_SHARED] = take(cursor, SHARED_ORIGIN)};
    uint64_t words[WORDS];
    size_t at = 0;

    vector_remove(cursor, CURSOR_FOLD);
    for (size_t i = 0; i < WORDS; i++) {
        words[i] = take(cursor, RUNS_ORIGIN + i);
    }
    for (size_t i = 0; i < WORDS * WORD_RUNS; i++) {
        uint64_t run = words[i / WORD_RUNS] >> (i % WORD_RUNS * RUN_BITS);
        size_t kind = (run >> LENGTH_BITS) % RUN_ANY;
        size_t end = at + (run & LENGTH_MAX);

        if (end > 2 * table->count) {
            return false;
        }
        for (; at < end; at++) {
            struct vector_entry row = row_at(table, at);

            sequences[RUN_LAST] = row.sequence;
            if (kind != RUN_UNLISTED && !vector_knows(cursor, row.origin) &&
                !vector_set(cursor, row.origin, sequences[kind])) {
                return false;
            }
        }
    }
    return true;
}
