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

/* The first size of an event's table, which suits most events. */
#define SLOTS_MIN 32

/* The hash of a name has this bit if the name has a dot. */
#define NAME_DOTTED UINT64_C(2)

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

/* Of the value that begins with `token`. It is 0 for an array or an object. */
static uint64_t hash_value(struct json_token token, uint64_t seed)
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

/* Each part between dots is hashed with the hash of the parts before it. So
 * "a.b" has the same hash as "b" within "a". `outer` is the hash of the name of
 * the enclosing member, or 0. */
static uint64_t hash_path(struct json_token name, uint64_t outer, uint64_t seed)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = name.raw.len};
    struct bytes rest = json_text(name, &text);

    for (;;) {
        const uint8_t *dot = memchr(rest.data, '.', rest.len);
        size_t len = dot != NULL ? (size_t)(dot - rest.data) : rest.len;
        uint64_t hash = hash_typed(
            JSON_OBJECT_BEGIN, bytes_of(rest.data, len), seed ^ outer);

        outer = outer != 0 ? hash | NAME_DOTTED : hash & ~NAME_DOTTED;
        if (dot == NULL) {
            return outer;
        }
        rest = bytes_from(rest, len + 1);
    }
}

/* An entry of an event's table: a name, or one value of a name. */
struct filter_slot {
    uint64_t hash; /* 0: the slot is free */
    uint32_t last; /* of a name: its last member, as an index plus 1 */
    uint32_t bits; /* of a name: filter_event_bits(); 0: not yet known */
};

struct filter_member {
    uint32_t offset;   /* of its value; 0: a later member has replaced it */
    uint32_t previous; /* the member before it with that name, plus 1; or 0 */
    uint32_t first;    /* the index of the first member of its object */
};

/* The slot with that hash, or else the free one where it belongs. */
static struct filter_slot *find_slot(const struct filter_event *e,
                                     uint64_t hash)
{
    size_t at = (size_t)(hash >> 32);

    while (e->slots[at & e->mask].hash != hash &&
           e->slots[at & e->mask].hash != 0) {
        at++;
    }
    return &e->slots[at & e->mask];
}

/* The result is valid until the next call. */
static struct filter_slot *add_slot(struct filter_event *e, uint64_t hash)
{
    struct filter_slot *slot;

    if (e->used > e->mask / 2) {
        AUTO_FREE struct filter_slot *old = e->slots;
        size_t count = e->mask + 1;

        e->mask = 2 * e->mask + 1;
        e->slots = alloc_array_zero(2 * count, sizeof(old[0]));
        while (count-- > 0) {
            *find_slot(e, old[count].hash) = old[count];
        }
    }
    slot = find_slot(e, hash);
    e->used += slot->hash == 0;
    slot->hash = hash;
    return slot;
}

/* If its object has the name already, that member is replaced, and so are the
 * members within it. */
static void add_member(struct filter_event *e,
                       uint64_t name,
                       struct json_token value,
                       uint32_t first)
{
    struct filter_slot *slot = add_slot(e, name);
    size_t offset = (size_t)(value.raw.data - e->content.data);
    uint32_t same = slot->last;

    while (same > first && e->members[same - 1].first != first) {
        same = e->members[same - 1].previous;
    }
    if (same > first) {
        do {
            e->members[same - 1].offset = 0;
        } while (same < e->count && e->members[same++].first > first);
    }
    e->members = ARRAY_GROW(e->members, e->count, &e->capacity);
    e->members[e->count++] = (struct filter_member){
        (uint32_t)(offset - (value.type == JSON_STRING)), slot->last, first};
    slot->last = (uint32_t)e->count;
}

/* Add the members of the value whose first token had that type. The reader of
 * JSON bounds the depth of the recursion. */
static void add_members(struct filter_event *e,
                        struct json *j,
                        enum json_type type,
                        uint64_t outer,
                        uint64_t seed)
{
    uint32_t first = (uint32_t)e->count;
    struct json_token token;

    /* One more caller of json_next_member() would keep the compiler from
     * inlining it where publishes are parsed. */
    while ((type == JSON_ARRAY_BEGIN || type == JSON_OBJECT_BEGIN) &&
           (token = json_next(j)).type != JSON_ARRAY_END &&
           token.type != JSON_OBJECT_END && token.type != JSON_INVALID) {
        uint64_t name = outer;

        if (type == JSON_OBJECT_BEGIN) {
            name = hash_path(token, outer, seed);
            if ((token = json_next(j)).type == JSON_INVALID) {
                return;
            }
            add_member(e, name, token, first);
        }
        if (e->deep) {
            add_members(e, j, token.type, name, seed);
        } else {
            (void)json_skip(j, token);
        }
    }
}

static void parse_event(struct filter_event *e, uint64_t seed, bool deep)
{
    struct json j;

    free(e->slots);
    e->slots = alloc_array_zero(SLOTS_MIN, sizeof(e->slots[0]));
    e->mask = SLOTS_MIN - 1;
    e->used = e->count = 0;
    e->deep = deep;
    if (json_value_open(&j, e->content, JSON_OBJECT_BEGIN)) {
        add_members(e, &j, JSON_OBJECT_BEGIN, 0, seed);
    }
}

static uint32_t bit_of(uint64_t value)
{
    return UINT32_C(1) << (value >> 59);
}

/* Add the value at `offset`, or the elements of the array there. */
static uint32_t add_values(struct filter_event *e, uint64_t name, size_t offset)
{
    uint32_t bits = 0;
    struct json_token token;
    struct json j;

    json_init(&j, bytes_from(e->content, offset));
    do {
        uint64_t value = hash_value(token = json_next(&j), name);

        if (value != 0) {
            bits |= bit_of(add_slot(e, value)->hash);
        } else if (token.type == JSON_OBJECT_BEGIN && j.depth > 1) {
            (void)json_skip(&j, token);
        } else if (token.type != JSON_ARRAY_BEGIN &&
                   token.type != JSON_ARRAY_END) {
            break;
        }
    } while (j.depth > 0);
    return bits;
}

/* Few members are ever compared, so values are hashed on first use. */
uint32_t filter_event_bits(struct filter_event *e, uint64_t seed, uint64_t name)
{
    const struct filter_slot *slot;
    uint32_t bits = 0;

    if (e->slots == NULL || ((name & NAME_DOTTED) && !e->deep)) {
        parse_event(e, seed, name & NAME_DOTTED);
    }
    slot = find_slot(e, name);
    if (slot->hash == 0 || slot->bits != 0) {
        return slot->bits != 0 ? slot->bits : 1;
    }
    for (uint32_t i = slot->last; i > 0; i = e->members[i - 1].previous) {
        if (e->members[i - 1].offset != 0) {
            bits |= add_values(e, name, e->members[i - 1].offset);
        }
    }
    return find_slot(e, name)->bits = bits != 0 ? bits : 1;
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

static bool has_listed_value(struct filter_event *e,
                             uint64_t seed,
                             const uint64_t *condition)
{
    uint32_t bits = filter_event_bits(e, seed, condition[0]);

    for (const uint64_t *v = condition + 2; v < end_of(condition); v++) {
        if ((bits & bit_of(*v)) != 0 && find_slot(e, *v)->hash != 0) {
            return true;
        }
    }
    return false;
}

static const uint64_t *end_of_all(const struct filter *f)
{
    return f->words + f->word_count;
}

bool filter_matches(const struct filter *f, struct filter_event *e)
{
    for (const uint64_t *c = f->words; c < end_of_all(f); c = end_of(c)) {
        if (has_listed_value(e, f->seed, c) == is_negated(c)) {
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
    uint32_t bits = 0;

    for (const uint64_t *c = f->words; c < end_of_all(f); c = end_of(c)) {
        if (c[0] == name && !is_negated(c)) {
            for (const uint64_t *value = c + 2; value < end_of(c); value++) {
                bits |= bit_of(*value);
            }
        }
    }
    return bits != 0 ? ~bits : 0;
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
    head[0] = hash_path(name, 0, f->seed);
    head[1] = negated.len > 0;
    f->word_count += 2;
    for (const uint64_t *w = f->words; w < head; w = end_of(w)) {
        if (w[0] == head[0]) {
            return "occurs twice";
        }
    }
    while ((token = json_next(&j)).type != JSON_ARRAY_END) {
        if (f->word_count == 2U * f->condition_count + FILTER_VALUES_MAX) {
            return "has too many values: a filter can have 100 in all";
        }
        head[1] += 2;
        f->words[f->word_count] = hash_value(token, head[0]);
        if (f->words[f->word_count++] == 0) {
            return "can list only strings, numbers, true, false and null";
        }
    }
    return NULL;
}

static void keep_text(struct filter *f, struct bytes text)
{
    uint8_t *at = (uint8_t *)&f->words[f->word_count];
    size_t len = text.len;

    if (len > FILTER_TEXT_BYTES_MAX) {
        for (len = FILTER_TEXT_BYTES_MAX - 3;
             (text.data[len] & 0xc0) == 0x80;) {
            len--;
        }
        memset(at + len, '.', 3);
    }
    memcpy(at, text.data, len);
    f->text_len = (uint16_t)(len < text.len ? len + 3 : len);
}

static const char *encoding_mistake(struct bytes text)
{
    if (bytes_starts_with(text, bytes_text("\""))) {
        return ", not a string: do not stringify it again";
    }
    if (bytes_starts_with(text, bytes_text("%"))) {
        return ", but it is percent-encoded twice";
    }
    return bytes_starts_with(text, bytes_text("[object "))
               ? ": encode it with JSON.stringify()"
               : "";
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
                       "The filter must be exactly one valid JSON object%s",
                       encoding_mistake(text));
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
    keep_text(f, text);
    return memcpy(alloc_raw(filter_bytes(f).len), f, filter_bytes(f).len);
}
