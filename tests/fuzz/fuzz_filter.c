/* SPDX-License-Identifier: Apache-2.0 */
/* The first line is a filter, and the rest is an event. A refused filter has a
 * message. An accepted one, which compares hashes, must agree with a direct
 * comparison of the two texts. */
#include "base/check.h"
#include "base/cleanup.h"
#include "proto/appsync/filter.h"
#include "proto/json/json_value.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

#define EXACT_DIGITS_MAX 15
#define NUMBER_BYTES_MAX 63

static struct json_token token_of(struct bytes value)
{
    struct json j;

    json_init(&j, value);
    return json_next(&j);
}

static bool strings_equal(struct json_token a, struct json_token b)
{
    CLEANUP(buffer_done) struct buffer a_text = {.cap = a.raw.len};
    CLEANUP(buffer_done) struct buffer b_text = {.cap = b.raw.len};

    return bytes_equal(json_text(a, &a_text), json_text(b, &b_text));
}

/* False: it is too long for a double, and is compared as it is written. */
static bool to_double(struct bytes number, double *ret)
{
    char text[NUMBER_BYTES_MAX + 1] = {0};

    if (number.len > NUMBER_BYTES_MAX) {
        return false;
    }
    memcpy(text, number.data, number.len);
    *ret = strtod(text, NULL);
    return strpbrk(text, ".eE") != NULL ||
           number.len - (text[0] == '-') <= EXACT_DIGITS_MAX;
}

/* `listed` is neither an array nor an object. */
static bool values_equal(struct json_token listed, struct json_token value)
{
    double a;
    double b;

    if (listed.type != value.type) {
        return false;
    }
    if (listed.type == JSON_NUMBER) {
        return to_double(listed.raw, &a) && to_double(value.raw, &b)
                   ? !(a < b || a > b)
                   : bytes_equal(listed.raw, value.raw);
    }
    return listed.type != JSON_STRING || strings_equal(listed, value);
}

/* Whether the rest of the object has a member of that name. */
static bool comes_again(struct json j, struct json_token name)
{
    struct json_token other;
    struct bytes value;

    while (json_value_member(&j, &other, &value)) {
        if (strings_equal(name, other)) {
            return true;
        }
    }
    return false;
}

/* Whether `value` has `listed` at `path`, or is `listed` if that is NULL. */
static bool has(struct bytes value,
                const struct bytes *path,
                struct json_token listed)
{
    struct json_token name;
    struct bytes inner;
    struct json j;
    bool found = false;

    if (json_value_open(&j, value, JSON_ARRAY_BEGIN)) {
        while (!found && json_value_item(&j, &inner)) {
            found = has(inner, path, listed);
        }
        return found;
    }
    if (path == NULL || !json_value_open(&j, value, JSON_OBJECT_BEGIN)) {
        return path == NULL && values_equal(listed, token_of(value));
    }
    while (!found && json_value_member(&j, &name, &inner)) {
        CLEANUP(buffer_done) struct buffer text = {.cap = name.raw.len};
        struct bytes own = json_text(name, &text);

        if (!bytes_starts_with(*path, own) || comes_again(j, name)) {
            continue;
        }
        if (own.len == path->len) {
            found = has(inner, NULL, listed);
        } else if (path->data[own.len] == '.') {
            struct bytes rest = bytes_from(*path, own.len + 1);

            found = has(inner, &rest, listed);
        }
    }
    return found;
}

static bool holds(struct bytes condition,
                  struct json_token name,
                  struct bytes event)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = name.raw.len};
    bool negated = json_value_type(condition) == JSON_OBJECT_BEGIN;
    struct bytes path = json_text(name, &text);
    struct bytes listed;
    struct json j;

    json_value_items(&j,
                     negated ? json_value_find(condition, "not") : condition);
    while (json_value_item(&j, &listed)) {
        if (json_value_type(event) == JSON_OBJECT_BEGIN &&
            has(event, &path, token_of(listed))) {
            return !negated;
        }
    }
    return negated;
}

static bool matches(struct bytes filter, struct bytes event)
{
    struct json_token name;
    struct bytes condition;
    struct json j;

    check(json_value_open(&j, filter, JSON_OBJECT_BEGIN));
    while (json_value_member(&j, &name, &condition)) {
        if (!holds(condition, name, event)) {
            return false;
        }
    }
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct bytes rest = bytes_of(data, len);
    CLEANUP(filter_event_done) struct filter_event event = {0};
    AUTO_FREE struct filter *filter = NULL;
    struct problem_words words = {0};
    struct bytes text;
    bool matched;

    if (!bytes_split(&rest, '\n', &text)) {
        return 0;
    }
    filter = filter_new(text, len, &words);
    if (filter == NULL) {
        check(words.message[0] != '\0');
        return 0;
    }
    check(filter->condition_count <= FILTER_CONDITIONS_MAX);
    check(filter_bytes(filter).len <= FILTER_BYTES_MAX);

    /* An event that is not JSON must be safe to look at, whatever the result.
     */
    event.content = rest;
    matched = filter_matches(filter, &event);
    check(matched == filter_matches(filter, &event));
    check(!json_valid(rest) || matched == matches(text, rest));
    return 0;
}
