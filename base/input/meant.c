/* SPDX-License-Identifier: Apache-2.0 */
/* Differences are letters that are missing, too many, other ones, or swapped
 * with their neighbour (optimal string alignment). Letter case and the choice
 * of a separator are no differences. */
#include "base/input/meant.h"

#include "base/check.h"
#include "base/larger.h"

#include <stdio.h>

/* Of a word's letters, at most one in so many, and so many in all. */
#define LETTERS_A_DIFFERENCE 3
#define DIFFERENCES_MAX 4
#define ABBREVIATION_MIN 3

/* A name needs this many letters for one typo, or two, to be a near miss. */
#define LETTERS_FOR_ONE 4
#define LETTERS_FOR_TWO 9

static int fold(uint8_t c)
{
    if (c != '\0' && strchr(MEANT_SEPARATORS, c) != NULL) {
        return '_';
    }
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

static size_t count_differences(struct bytes a, struct bytes b)
{
    /* [i][j]: between the first i letters of a and the first j of b. */
    uint8_t between[MEANT_WORD_BYTES_MAX + 1][MEANT_WORD_BYTES_MAX + 1];

    check(a.len <= MEANT_WORD_BYTES_MAX && b.len <= MEANT_WORD_BYTES_MAX);
    for (size_t j = 0; j <= b.len; j++) {
        between[0][j] = (uint8_t)j;
    }
    for (size_t i = 1; i <= a.len; i++) {
        between[i][0] = (uint8_t)i;
        for (size_t j = 1; j <= b.len; j++) {
            bool same = fold(a.data[i - 1]) == fold(b.data[j - 1]);
            size_t count = between[i - 1][j - 1] + (same ? 0 : 1);

            count = smaller(count, between[i - 1][j] + 1);
            count = smaller(count, between[i][j - 1] + 1);
            if (i > 1 && j > 1 && fold(a.data[i - 1]) == fold(b.data[j - 2]) &&
                fold(a.data[i - 2]) == fold(b.data[j - 1])) {
                count = smaller(count, between[i - 2][j - 2] + 1);
            }
            between[i][j] = (uint8_t)count;
        }
    }
    return between[a.len][b.len];
}

static bool take_part(struct bytes *name, struct bytes *ret)
{
    *ret = bytes_of(name->data, 0);
    while (ret->len < name->len && fold(ret->data[ret->len]) != '_') {
        ret->len++;
    }
    *name = bytes_from(*name, smaller(ret->len + 1, name->len));
    return ret->len > 0;
}

/* How many parts of `a` are not in `b`, even abbreviated or spelled out. */
static size_t count_missing(struct bytes a, struct bytes b)
{
    size_t count = 0;

    for (struct bytes x, y; take_part(&a, &x);) {
        bool found = false;

        for (struct bytes rest = b; !found && take_part(&rest, &y);) {
            size_t len = smaller(x.len, y.len);

            found = (len >= ABBREVIATION_MIN || x.len == y.len) &&
                    memcmp(x.data, y.data, len) == 0;
        }
        count += !found;
    }
    return count + a.len;
}

void meant_begin(struct meant *m, struct bytes typed)
{
    *m = (struct meant){.typed = typed, .differences = SIZE_MAX};
}

void meant_offer(struct meant *m, struct bytes word)
{
    size_t count;

    if (m->typed.len > MEANT_WORD_BYTES_MAX ||
        word.len > MEANT_WORD_BYTES_MAX || bytes_equal(word, m->word)) {
        return;
    }
    count = count_differences(m->typed, word);
    /* The same parts in any order rank behind a single typo. */
    if (m->typed.len >= ABBREVIATION_MIN &&
        count_missing(m->typed, word) == 0) {
        count = smaller(count, 2 + count_missing(word, m->typed));
    }
    m->is_clear =
        count < m->differences || (m->is_clear && count > m->differences);
    if (count < m->differences) {
        m->differences = count;
        m->word = word;
    }
}

void meant_question(const struct meant *m,
                    const char *dashes,
                    char ret[MEANT_QUESTION_BYTES_MAX])
{
    size_t letters = m->typed.len > m->word.len ? m->typed.len : m->word.len;

    ret[0] = '\0';
    if (m->is_clear && m->differences <= DIFFERENCES_MAX &&
        m->differences * LETTERS_A_DIFFERENCE <= letters) {
        (void)snprintf(ret,
                       MEANT_QUESTION_BYTES_MAX,
                       "; did you mean '%s%.*s'?",
                       dashes,
                       (int)m->word.len,
                       (const char *)m->word.data);
    }
}

bool meant_is_near(struct bytes typed, const char *name)
{
    struct bytes word = bytes_text(name);
    size_t most = (word.len >= LETTERS_FOR_ONE) + (word.len >= LETTERS_FOR_TWO);

    return typed.len <= MEANT_WORD_BYTES_MAX &&
           word.len <= MEANT_WORD_BYTES_MAX && typed.len <= word.len + most &&
           word.len <= typed.len + most &&
           count_differences(typed, word) <= most;
}

const char *meant_near_miss(struct bytes typed, const char *const *names)
{
    const char *nearest = NULL;

    for (; *names != NULL; names++) {
        if (bytes_equal_text(typed, *names)) {
            return NULL;
        }
        if (meant_is_near(typed, *names) &&
            (nearest == NULL ||
             count_differences(typed, bytes_text(*names)) <
                 count_differences(typed, bytes_text(nearest)))) {
            nearest = *names;
        }
    }
    return nearest;
}
