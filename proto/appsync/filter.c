/* SPDX-License-Identifier: Apache-2.0 */
/* Filters and events get their hashes from the same two functions. */
#include "proto/appsync/filter.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/array.h"
#include "base/hash.h"
#include "proto/json/json_value.h"

#include <stdio.h>
#include <stdlib.h>

/* A double holds every integer of so many digits. */
#define EXACT_DIGITS_MAX 15

/* Longer numbers are compared as they are written. */
#define NUMBER_BYTES_MAX 63

/* A member takes at least five bytes, as in "":0, with its comma. So a table
 * with a slot for every four bytes always has a free one. */
#define BYTES_PER_SLOT 4

/* An error message leaves out a member's name that is longer than this. */
#define NAME_SHOWN_MAX 64

/* The type enters the hash, so that "1" differs from 1. */
static uint64_t hash_typed(enum json_type type,
                           struct bytes bytes,
                           uint64_t seed)
{
    return hash_table(bytes, seed + type) | 1;
}

static uint64_t hash_number(struct bytes raw, uint64_t seed)
{
    struct bytes digits = bytes_from(raw, raw.data[0] == '-');
    char text[NUMBER_BYTES_MAX + 1] = {0};
    double number;

    if (raw.len <= NUMBER_BYTES_MAX) {
        memcpy(text, raw.data, raw.len);
    }
    if (digits.len > EXACT_DIGITS_MAX && strcspn(text, ".eE") == strlen(text)) {
        return hash_typed(JSON_INVALID, raw, seed);
    }
    number = strtod(text, NULL) + 0.0; /* the sum turns -0 into 0 */
    return hash_typed(JSON_NUMBER, bytes_of(&number, sizeof(number)), seed);
}

/* Of a name, or of the value that begins with `token`. It is 0 for an array or
 * an object. */
static uint64_t hash_token(struct json_token token, uint64_t seed)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = token.raw.len};

    if (token.type == JSON_NUMBER) {
        return hash_number(token.raw, seed);
    }
    if (token.type == JSON_STRING) {
        return hash_typed(token.type, json_text(token, &text), seed);
    }
    return token.type == JSON_NULL || token.type == JSON_TRUE ||
                   token.type == JSON_FALSE
               ? hash_typed(token.type, bytes_text(""), seed)
               : 0;
}

/* The member with that name, or else the free slot where it belongs. */
static struct filter_member *find_member(const struct filter_event *e,
                                         uint64_t name)
{
    size_t slot = (size_t)(name >> 32);

    while (e->slots[slot & e->mask].name != name &&
           e->slots[slot & e->mask].name != 0) {
        slot++;
    }
    return &e->slots[slot & e->mask];
}

static void parse_event(struct filter_event *e, uint64_t seed)
{
    struct json_token token;
    struct bytes value;
    struct json j;

    check(e->slots == NULL);
    e->mask = 1;
    while (e->mask < e->content.len / BYTES_PER_SLOT) {
        e->mask = 2 * e->mask + 1;
    }
    e->slots = alloc_zero((e->mask + 1) * sizeof(e->slots[0]));
    if (!json_value_open(&j, e->content, JSON_OBJECT_BEGIN)) {
        return;
    }
    while (json_value_member(&j, &token, &value)) {
        uint64_t name = hash_token(token, seed);
        size_t offset = (size_t)(value.data - e->content.data);

        *find_member(e, name) = (struct filter_member){name, 2 * offset};
    }
}

uint64_t filter_event_value(struct filter_event *e,
                            uint64_t seed,
                            uint64_t name)
{
    struct filter_member *m;
    struct json j;

    if (e->slots == NULL) {
        parse_event(e, seed);
    }
    m = find_member(e, name);
    if (m->value != 0 && m->value % 2 == 0) {
        json_init(&j, bytes_from(e->content, m->value / 2));
        m->value = hash_token(json_next(&j), seed);
    }
    return m->value;
}

/* A `condition` points into struct filter's `words`. */

static bool is_negated(const uint64_t *condition)
{
    return condition[1] % 2 == 1;
}

static const uint64_t *end_of(const uint64_t *condition)
{
    return condition + 2 + condition[1] / 2;
}

static bool lists(const uint64_t *condition, uint64_t value)
{
    return array_has_u64(condition + 2, condition[1] / 2, value);
}

static const uint64_t *end_of_all(const struct filter *f)
{
    return f->words + f->word_count;
}

bool filter_matches(const struct filter *f, struct filter_event *e)
{
    for (const uint64_t *c = f->words; c < end_of_all(f); c = end_of(c)) {
        if (lists(c, filter_event_value(e, f->seed, c[0])) == is_negated(c)) {
            return false;
        }
    }
    return true;
}

uint64_t filter_first_name(const struct filter *f)
{
    for (const uint64_t *c = f->words; c < end_of_all(f); c = end_of(c)) {
        if (!is_negated(c)) {
            return c[0];
        }
    }
    return 0;
}

uint32_t filter_excludes(const struct filter *f, uint64_t name)
{
    uint32_t bits = UINT32_MAX;

    for (const uint64_t *c = f->words; c < end_of_all(f); c = end_of(c)) {
        if (c[0] == name && !is_negated(c)) {
            for (const uint64_t *value = c + 2; value < end_of(c); value++) {
                bits &= ~filter_bit(*value);
            }
            return bits;
        }
    }
    return 0;
}

/* Returns what is wrong with the condition, as the end of a sentence; or NULL.
 */
static const char *add_condition(struct filter *f,
                                 struct json_token name,
                                 struct bytes condition)
{
    struct bytes negated = json_value_only(condition, "not");
    uint64_t *head = &f->words[f->word_count];
    struct json_token token;
    struct json j;

    if (f->condition_count++ == FILTER_CONDITIONS_MAX) {
        return "is one too many: a filter can have 8 members";
    }
    if (!json_value_open(
            &j, negated.len > 0 ? negated : condition, JSON_ARRAY_BEGIN)) {
        return "must be a list of values, or {\"not\":[...]} with such a list";
    }
    head[0] = hash_token(name, f->seed);
    head[1] = negated.len > 0;
    f->word_count += 2;
    for (const uint64_t *w = f->words; w < head; w = end_of(w)) {
        if (w[0] == head[0]) {
            return "occurs twice";
        }
    }
    while ((token = json_next(&j)).type != JSON_ARRAY_END) {
        if (f->word_count == 2 * f->condition_count + FILTER_VALUES_MAX) {
            return "has too many values: a filter can have 100 in all";
        }
        head[1] += 2;
        f->words[f->word_count] = hash_token(token, f->seed);
        if (f->words[f->word_count++] == 0) {
            return "can list only strings, numbers, true, false and null";
        }
    }
    return NULL;
}

struct filter *filter_new(struct bytes text,
                          uint64_t seed,
                          struct problem_words *ret_words)
{
    AUTO_FREE struct filter *f = alloc_zero(FILTER_BYTES_MAX);
    char *message = ret_words->message;
    struct bytes condition;
    struct json_token name;
    struct json j;

    if (!json_valid(text) || !json_value_open(&j, text, JSON_OBJECT_BEGIN)) {
        (void)snprintf(message,
                       sizeof(ret_words->message),
                       "The filter must be exactly one valid JSON object: no "
                       "string or list, and URL-encoded only once");
        return NULL;
    }
    f->seed = seed;
    while (json_value_member(&j, &name, &condition)) {
        const char *wrong = add_condition(f, name, condition);

        if (wrong != NULL) {
            struct bytes shown =
                name.raw.len <= NAME_SHOWN_MAX ? name.raw : bytes_text("...");

            (void)snprintf(message,
                           sizeof(ret_words->message),
                           "The filter's member \"%.*s\" %s",
                           (int)shown.len,
                           (const char *)shown.data,
                           wrong);
            return NULL;
        }
    }
    return memcpy(alloc_raw(filter_bytes(f).len), f, filter_bytes(f).len);
}
