/* SPDX-License-Identifier: Apache-2.0 */
/* Verdicts, and the JSON helpers that this folder shares. A verdict is three
 * members of an object: a "code" that never changes, a "level" by which a
 * display can color it, and a "message" of whole sentences. */
#ifndef NODE_MONITOR_EXPLAIN_EXPLAIN_WORDS_H
#define NODE_MONITOR_EXPLAIN_EXPLAIN_WORDS_H

#include "base/buffer.h"
#include "base/text.h"

enum explain_level {
    EXPLAIN_GOOD,
    EXPLAIN_INFO,
    EXPLAIN_WAITING,
    EXPLAIN_BAD,
    EXPLAIN_UNKNOWN,
};

struct explain_verdict {
    const char *code;
    enum explain_level level;
    char message[1536];
};

/* Set a verdict, and add to its message. What does not fit is cut off. */
void explain_words_set(struct explain_verdict *v,
                       const char *code,
                       enum explain_level level,
                       const char *format,
                       ...) __attribute__((format(printf, 4, 5)));
void explain_words_add(struct explain_verdict *v, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Add the text of a JSON string, behind a space. */
void explain_words_add_json(struct explain_verdict *v, struct bytes string);

/* Append its members to an open object. */
void explain_words_write(const struct explain_verdict *v, struct buffer *out);
const char *explain_words_level(enum explain_level level);

/* Text by value, for use as an argument. */
struct explain_text {
    char text[TEXT_TIME_LEN + 1];
};
struct explain_text explain_words_time(uint64_t ms);
struct explain_text explain_words_node(uint64_t node);

/* A member of an object: empty unless it is a string, whose escapes stay as
 * they are; an array's first item, or empty. */
struct bytes explain_words_plain(struct bytes object, const char *name);
struct bytes explain_words_first(struct bytes object, const char *name);

/* The first object in `array` whose member `name` is that string, or empty;
 * and how many there are. */
struct bytes explain_words_find(struct bytes array,
                                const char *name,
                                const char *text);
size_t explain_words_count(struct bytes array,
                           const char *name,
                           const char *text);

#endif
