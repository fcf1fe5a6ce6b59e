/* SPDX-License-Identifier: Apache-2.0 */
/* Which of the words that there are was meant by one that there is not: the
 * nearest, when it is near and no other is as near.
 *
 *     struct meant m;
 *
 *     meant_begin(&m, typed);
 *     meant_offer(&m, word);              each that there is
 *     meant_question(&m, "", question);   "; did you mean 'serve'?" */
#ifndef BASE_INPUT_MEANT_H
#define BASE_INPUT_MEANT_H

#include "base/bytes.h"

#define MEANT_WORD_BYTES_MAX 64 /* longer ones are never meant */
#define MEANT_QUESTION_BYTES_MAX (MEANT_WORD_BYTES_MAX + 32)
#define MEANT_SEPARATORS "_-.:/ "

struct meant {
    struct bytes typed;
    struct bytes word;  /* the nearest so far */
    size_t differences; /* between the two */
    bool is_clear;      /* no other word has as few */
};

/* Both views are borrowed until the question has been made. */
void meant_begin(struct meant *m, struct bytes typed);
void meant_offer(struct meant *m, struct bytes word);

/* What stands behind a complaint: empty when no word was clearly meant. It
 * holds nothing of what was typed. `dashes` are put before the word. */
void meant_question(const struct meant *m,
                    const char *dashes,
                    char ret[MEANT_QUESTION_BYTES_MAX]);

/* For places that skip unknown names, because other tools have theirs there:
 * whether `typed` is `name` except for letter case, separators and a small
 * typo. This is stricter than a question, since it leads to a refusal. */
bool meant_is_near(struct bytes typed, const char *name);

/* The nearest such name in a list that ends with NULL. NULL if there is none,
 * or if `typed` is exactly one of them. */
const char *meant_near_miss(struct bytes typed, const char *const *names);

#endif
