/* SPDX-License-Identifier: Apache-2.0 */
/* A reader's filter on the content of events (doc/reference/replay.md):
 *
 *     {"region": ["eu", "us"], "sender": {"not": ["ann"]}}
 *
 * Each of its members is a *condition* on the event's top-level member of that
 * name, and an event matches if all conditions hold. A missing member, an array
 * and an object equal no value. If an event has a name twice, the last counts.
 *
 * Values are compared by what they stand for, so escapes do not matter, and 1.0
 * equals 1. Numbers are compared as doubles, except for integers of more than
 * 15 digits. Those are often IDs, and are compared digit by digit.
 *
 * A filter holds only keyed 64-bit hashes of its names and values. An event is
 * parsed once into a table of such hashes, however many filters look at it. */
#ifndef PROTO_APPSYNC_FILTER_H
#define PROTO_APPSYNC_FILTER_H

#include "base/bytes.h"
#include "proto/appsync/problem.h"

#include <stdlib.h>

#define FILTER_CONDITIONS_MAX 8
#define FILTER_VALUES_MAX 100 /* in all conditions together */

/* Every hash is odd. A filter is one block of memory without pointers, so it
 * can be copied and compared as bytes. */
struct filter {
    uint64_t seed;
    uint32_t word_count;
    uint32_t condition_count;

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

/* The filter's memory, which is empty for NULL. */
static inline struct bytes filter_bytes(const struct filter *f)
{
    return bytes_of(
        f, f != NULL ? sizeof(*f) + f->word_count * sizeof(f->words[0]) : 0);
}

#define FILTER_BYTES_MAX     \
    (sizeof(struct filter) + \
     (2 * FILTER_CONDITIONS_MAX + FILTER_VALUES_MAX) * sizeof(uint64_t))

struct filter_member {
    uint64_t name; /* 0: the slot is free */

    /* Few members are ever compared, so a value is hashed on first use. Until
     * then, this is twice its offset in the event. 0: it equals no value. */
    uint64_t value;
};

/* An event as filters see it. Initialize only `content`, which is borrowed. It
 * is parsed when the first filter looks at it. */
struct filter_event {
    struct bytes content;
    struct filter_member *slots; /* NULL: not parsed yet */
    size_t mask;                 /* the number of slots, minus 1 */
};

/* The hash of the event's value for that hash of a name; 0 if it has none that
 * a filter can list. */
uint64_t filter_event_value(struct filter_event *e,
                            uint64_t seed,
                            uint64_t name);

/* The fan-out calls it for every event, and few have been parsed. */
static inline void filter_event_done(struct filter_event *e)
{
    if (e->slots != NULL) {
        free(e->slots);
    }
}

bool filter_matches(const struct filter *f, struct filter_event *e);

/* Many filters on one channel usually differ in the value of one member, such
 * as an ID. The functions below rule out most of them without reading them.
 * Each value has one of 32 bits. If filter_excludes() for a name has the bit of
 * the event's value for that name, the filter does not match. */

/* The hash of the name of its first condition without `not`, or 0. */
uint64_t filter_first_name(const struct filter *f);

uint32_t filter_excludes(const struct filter *f, uint64_t name);

static inline uint32_t filter_bit(uint64_t value)
{
    return UINT32_C(1) << (value >> 59);
}

#endif
