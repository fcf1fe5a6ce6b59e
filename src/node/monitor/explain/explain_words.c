/* SPDX-License-Identifier: Apache-2.0 */
/* The readers accept any JSON, because parts come from other releases. */
#include "src/node/monitor/explain/explain_words.h"

#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void explain_words_set(struct explain_verdict *v,
                       const char *code,
                       enum explain_level level,
                       const char *format,
                       ...)
{
    va_list arguments;

    v->code = code;
    v->level = level;
    va_start(arguments, format);
    (void)vsnprintf(v->message, sizeof(v->message), format, arguments);
    va_end(arguments);
}

void explain_words_add(struct explain_verdict *v, const char *format, ...)
{
    size_t len = strlen(v->message);
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(
        v->message + len, sizeof(v->message) - len, format, arguments);
    va_end(arguments);
}

void explain_words_add_json(struct explain_verdict *v, struct bytes string)
{
    AUTO_FREE char *text = json_value_string(string);

    if (text != NULL) {
        explain_words_add(v, " %s", text);
    }
}

const char *explain_words_level(enum explain_level level)
{
    static const char *const names[] = {
        [EXPLAIN_GOOD] = "good",
        [EXPLAIN_INFO] = "info",
        [EXPLAIN_WAITING] = "waiting",
        [EXPLAIN_BAD] = "bad",
        [EXPLAIN_UNKNOWN] = "unknown",
    };

    return names[level];
}

void explain_words_write(const struct explain_verdict *v, struct buffer *out)
{
    json_edit_text(out, "code", v->code);
    json_edit_text(out, "level", explain_words_level(v->level));
    json_edit_string(out, "message", bytes_text(v->message));
}

struct explain_text explain_words_time(uint64_t ms)
{
    struct explain_text t = {{0}};

    text_time(ms, t.text);
    return t;
}

struct explain_text explain_words_node(uint64_t node)
{
    struct explain_text t;

    (void)snprintf(t.text, sizeof(t.text), "%016" PRIx64, node);
    return t;
}

struct bytes explain_words_plain(struct bytes object, const char *name)
{
    return json_value_inside(json_value_find(object, name));
}

struct bytes explain_words_first(struct bytes object, const char *name)
{
    struct bytes item;
    struct json j;

    json_value_items(&j, json_value_find(object, name));
    return json_value_item(&j, &item) ? item : bytes_of(NULL, 0);
}

static size_t scan(struct bytes array,
                   const char *name,
                   const char *text,
                   struct bytes *ret_first)
{
    size_t count = 0;
    struct bytes item;
    struct json j;

    *ret_first = bytes_of(NULL, 0);
    json_value_items(&j, array);
    while (json_value_item(&j, &item)) {
        if (json_value_is(json_value_find(item, name), text) && count++ == 0) {
            *ret_first = item;
        }
    }
    return count;
}

struct bytes explain_words_find(struct bytes array,
                                const char *name,
                                const char *text)
{
    struct bytes first;

    (void)scan(array, name, text, &first);
    return first;
}

size_t explain_words_count(struct bytes array,
                           const char *name,
                           const char *text)
{
    struct bytes first;

    return scan(array, name, text, &first);
}
