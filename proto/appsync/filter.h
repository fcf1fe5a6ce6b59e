/* SPDX-License-Identifier: Apache-2.0 */
/* A reader's filter on the content of events (doc/reference/replay.md):
 *
 *     {"region": ["eu", "us"], "sender": {"not": ["ann"]}}
 *
 * Each of its members is a *condition*, and an event matches if all conditions
 * hold. A condition's name selects values of the event, which must be an
 * object. The condition holds if it lists one of them, or with `not`, none.
 *
 * A name selects the top-level member of that name, and each nested member
 * whose path is that name when it is joined with dots. An array stands for its
 * elements, also within a path. An object is no value. If an object has a name
 * twice, the last counts.
 *
 * Values are compared by what they stand for, so escapes do not matter, and 1.0
 * equals 1. Numbers are compared as doubles, except for integers of more than
 * 15 digits. Those are often IDs, and are compared digit by digit.
 *
 * A filter compares only keyed 64-bit hashes of names and values. An event is
 * parsed into a table of such hashes, however many filters look at it. Its
 * nested members cost a second parse, once a name with a dot asks for them. */
#ifndef PROTO_APPSYNC_FILTER_H
#define PROTO_APPSYNC_FILTER_H

#include "base/bytes.h"
#include "proto/appsync/problem.h"

#include <stdlib.h>

#define FILTER_CONDITIONS_MAX 8
#define FILTER_VALUES_MAX 100 /* in all conditions together */
#define FILTER_TEXT_BYTES_MAX 256

/* Every hash is odd. A filter is one block of memory without pointers, so it
 * can be copied as bytes. */
struct filter {
    uint64_t seed;
    uint32_t word_count;
    uint16_t condition_count;
    uint16_t text_len; /* filter_text() follows the words */

    /* For each condition: the hash of its name; the number of its values, times
     * two, plus one if it has `not`; and the hash of each value. */
    uint64_t words[];
};

/* Returns a filter for free(). If `text` is none, the result is NULL, and
 * `ret_words` names the cause. All filters that look at the same
 * struct filter_event must have the same seed. */
struct filter *filter_new(struct bytes text,
                          uint64_t seed,
                          struct problem_words *ret_words);

/* The next three are empty for NULL. Two filters with the same words have the
 * same conditions. */
static inline struct bytes filter_words(const struct filter *f)
{
    return f != NULL ? bytes_of(f->words, f->word_count * sizeof(f->words[0]))
                     : bytes_of(NULL, 0);
}

/* Its JSON as the client sent it, for operators. A long one is cut between two
 * characters, and ends with "...". */
static inline struct bytes filter_text(const struct filter *f)
{
    return f != NULL ? bytes_of(f->words + f->word_count, f->text_len)
                     : bytes_of(NULL, 0);
}

/* All of its memory. */
static inline struct bytes filter_bytes(const struct filter *f)
{
    return bytes_of(
        f, f != NULL ? sizeof(*f) + filter_words(f).len + f->text_len : 0);
}

#define FILTER_BYTES_MAX                             \
    (sizeof(struct filter) + FILTER_TEXT_BYTES_MAX + \
     (2 * FILTER_CONDITIONS_MAX + FILTER_VALUES_MAX) * sizeof(uint64_t))

/* An event as filters see it. Initialize only `content`, which is borrowed. It
 * is parsed when the first filter looks at it. */
struct filter_event {
    struct bytes content;
    struct filter_slot *slots; /* NULL: not parsed yet */
    size_t mask;               /* the number of slots, minus 1 */
    size_t used;
    struct filter_member *members; /* in the order of the text */
    size_t count;
    size_t capacity;
    bool deep; /* `members` includes the nested ones */
};

/* The fan-out calls it for every event, and few have been parsed. */
static inline void filter_event_done(struct filter_event *e)
{
    if (e->slots != NULL) {
        free(e->slots);
        free(e->members);
    }
}

bool filter_matches(const struct filter *f, struct filter_event *e);

/* Many filters on one channel usually differ in the value of one member, such
 * as an ID. The functions below rule out most of them without reading them.
 * Each value has one of 32 bits. If filter_excludes() for a name has all of the
 * event's bits for that name, the filter does not match. */

/* The hash of the name of its first condition without `not`, or 0. */
uint64_t filter_first_name(const struct filter *f);

/* It never has all bits, so UINT32_MAX stands for an event that passes. */
uint32_t filter_excludes(const struct filter *f, uint64_t name);

/* The bits of the values that this hash of a name selects. It is never 0. */
uint32_t filter_event_bits(struct filter_event *e,
                           uint64_t seed,
                           uint64_t name);

#endif
