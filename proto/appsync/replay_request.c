/* SPDX-License-Identifier: Apache-2.0 */
/* One of six words, each with its own kind of value. */
#include "proto/appsync/replay_request.h"

#include "base/text.h"
#include "proto/appsync/cursor.h"
#include "proto/appsync/query.h"

static const struct {
    const char *name;
    enum replay_kind kind;
    enum json_type type; /* of its value in a message */
    uint64_t count_max;
} words[] = {
    {"after", REPLAY_AFTER, JSON_STRING, 0},
    {"last", REPLAY_LAST, JSON_NUMBER, REPLAY_LAST_MAX},
    {"seconds", REPLAY_SECONDS, JSON_NUMBER, REPLAY_SECONDS_MAX},
    {"since", REPLAY_SINCE, JSON_STRING, 0},
    {"all", REPLAY_ALL, JSON_TRUE, 0},
    {"complete", REPLAY_ALL, JSON_TRUE, 0},
};

#define WORD_COUNT (sizeof(words) / sizeof(words[0]))

static enum problem take_value(size_t word,
                               struct bytes text,
                               struct replay_request *ret)
{
    bool good;

    ret->kind = words[word].kind;
    ret->complete = strcmp(words[word].name, "complete") == 0;
    if (ret->kind == REPLAY_AFTER) {
        return cursor_decode(text, &ret->after) == 0 ? PROBLEM_NONE
                                                     : PROBLEM_CURSOR_MALFORMED;
    }
    if (ret->kind == REPLAY_SINCE) {
        return text_time_parse(text, &ret->count) ? PROBLEM_NONE
                                                  : PROBLEM_SINCE_MALFORMED;
    }
    if (ret->kind == REPLAY_ALL) {
        good = query_is_true(text);
    } else {
        good = text_decimal(text, &ret->count) &&
               ret->count <= words[word].count_max;
    }
    return good ? PROBLEM_NONE : PROBLEM_REPLAY_MALFORMED;
}

static size_t find_word(struct json_token name)
{
    size_t word = 0;

    while (word < WORD_COUNT && !json_equal_text(name, words[word].name)) {
        word++;
    }
    return word;
}

enum problem replay_request_read(struct json *reader,
                                 struct json_token first,
                                 struct buffer *scratch,
                                 struct replay_request *ret)
{
    enum problem problem = PROBLEM_NONE;
    struct json_token name;

    /* Assigning the struct would clear the cursor's 11 KB. */
    ret->kind = REPLAY_NONE;
    ret->complete = false;
    ret->count = 0;
    if (first.type != JSON_OBJECT_BEGIN) {
        (void)json_skip(reader, first);
        return PROBLEM_REPLAY_MALFORMED;
    }
    while ((name = json_next(reader)).type == JSON_STRING) {
        size_t word = find_word(name);
        struct json_token value = json_next(reader);

        /* An unknown member is a misspelt one: all would be sent, or none. */
        if (word == WORD_COUNT || ret->kind != REPLAY_NONE) {
            problem = PROBLEM_REPLAY_MALFORMED;
        } else if (value.type != words[word].type) {
            problem = words[word].kind == REPLAY_SINCE
                          ? PROBLEM_SINCE_MALFORMED
                          : PROBLEM_REPLAY_MALFORMED;
        } else if (problem == PROBLEM_NONE) {
            problem =
                take_value(word,
                           value.type == JSON_TRUE ? bytes_text("true")
                                                   : json_text(value, scratch),
                           ret);
        }
        (void)json_skip(reader, value);
    }
    return problem == PROBLEM_NONE && ret->kind == REPLAY_NONE
               ? PROBLEM_REPLAY_MALFORMED
               : problem;
}

bool replay_request_take(struct bytes name,
                         struct bytes value,
                         struct replay_request *ret,
                         enum problem *ret_problem)
{
    size_t word = 0;

    while (word < WORD_COUNT && !bytes_equal_text(name, words[word].name)) {
        word++;
    }
    if (word == WORD_COUNT) {
        return false;
    }
    if (words[word].kind == REPLAY_ALL && query_is_false(value)) {
        *ret_problem = PROBLEM_NONE;
        return true;
    }
    *ret_problem = ret->kind != REPLAY_NONE ? PROBLEM_REPLAY_MALFORMED
                                            : take_value(word, value, ret);
    return true;
}

void replay_request_take_interval(struct bytes number,
                                  struct reader_options *ret)
{
    ret->has_interval = true;
    if (!text_decimal(number, &ret->interval_ms)) {
        ret->interval_ms = UINT64_MAX;
    }
}

bool replay_request_take_option(struct bytes name,
                                struct bytes value,
                                struct reader_options *ret,
                                enum problem *ret_problem)
{
    bool *flag = bytes_equal_text(name, "live")    ? &ret->live
                 : bytes_equal_text(name, "batch") ? &ret->batch
                                                   : NULL;
    bool good;

    if (flag != NULL) {
        bool set = query_is_true(value);

        good = set || query_is_false(value);
        *flag = good ? set : *flag;
    } else if (bytes_equal_text(name, "until")) {
        good = bytes_equal_text(value, "end");
        ret->until_end |= good;
    } else if (bytes_equal_text(name, "filter")) {
        /* Two objects in a row are no JSON, so filter_new() refuses a second
         * filter, and an empty one does not pass for none. */
        ret->filter =
            ret->filter.len == 0 && value.len > 0 ? value : bytes_text("{}{}");
        good = true;
    } else {
        return false;
    }
    *ret_problem = good ? PROBLEM_NONE : PROBLEM_STREAM_MALFORMED;
    return true;
}
