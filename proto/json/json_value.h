/* SPDX-License-Identifier: Apache-2.0 */
/* JSON by whole values, for what is handed on more than it is understood: a
 * value is a view of its text, quotes and brackets included.
 *
 * What reads here takes text that json_valid() has passed; of other text it
 * finds as much as stands before the fault. No value has len 0, which stands
 * for one that is not there. */
#ifndef PROTO_JSON_JSON_VALUE_H
#define PROTO_JSON_JSON_VALUE_H

#include "base/buffer.h"
#include "proto/json/json.h"

/* Of its first token; JSON_INVALID when it is not there. */
enum json_type json_value_type(struct bytes value);

/* Whether it is there, and not null. */
bool json_value_given(struct bytes value);

/* Whether it is `true`. */
bool json_value_true(struct bytes value);

/* Whether it is valid for an optional flag: true, false, null or absent. The
 * values 0, "0", "" and "false" are also valid, and count as false. */
bool json_value_is_flag(struct bytes value);

/* A whole number that is not negative; 0 for any other value. The second finds
 * the value as json_value_at() does. */
uint64_t json_value_number(struct bytes value);
uint64_t json_value_number_at(struct bytes object, const char *path);

/* A string without its quotes, and with its escapes as they are. It is empty
 * for any other value, and its data is never NULL. */
struct bytes json_value_inside(struct bytes value);

/* Begin to go through an object or an array; false: it is not of `type`. */
bool json_value_open(struct json *j, struct bytes value, enum json_type type);

/* The same for an array, where any other value counts as an empty one. */
void json_value_items(struct json *j, struct bytes array);

/* The number of items in an array; 0 for any other value. */
size_t json_value_count(struct bytes array);

/* The next member of the object, or item of the array; false at the end. */
bool json_value_member(struct json *j,
                       struct json_token *ret_name,
                       struct bytes *ret);
bool json_value_item(struct json *j, struct bytes *ret);

/* The members that `names` lists, up to its NULL, in one pass; of two with one
 * name the last, as JavaScript has it. False, and none: it is no object. */
bool json_value_pick(struct bytes object,
                     const char *const *names,
                     struct bytes *ret);

/* The same of one. */
struct bytes json_value_find(struct bytes object, const char *name);

/* The same of a member of a member: "a.b.c". */
struct bytes json_value_at(struct bytes object, const char *path);

/* The value of `name`, if the text is a valid object with no other member. */
struct bytes json_value_only(struct bytes text, const char *name);

/* Whether it is a string that stands for `text`. */
bool json_value_is(struct bytes value, const char *text);

/* Whether it is such a string, or an array with one. */
bool json_value_has(struct bytes value, const char *text);

/* Append what a string stands for; false: it is none. */
bool json_value_text(struct bytes value, struct buffer *out);

/* The same as a C string, for free(). NULL: it is none, or holds a NUL. */
char *json_value_string(struct bytes value);

/* Append the bytes of a string in base64 or base64url; false: it is not one. */
bool json_value_base64(struct bytes value, struct buffer *out);

/* json_value_string(), or a number or a truth as it is written. */
char *json_value_word(struct bytes value);

/* What a member's name stands for, up to a NUL if it has one; for free(). */
char *json_value_name(struct json_token name);

/* Append any bytes as a string; what is not UTF-8 becomes U+FFFD. */
void json_value_quote(struct bytes text, struct buffer *out);

/* Append a value as it is, but on one line: JSON has line breaks only between
 * its tokens, where a space is as good. */
void json_value_line(struct bytes value, struct buffer *out);

#endif
