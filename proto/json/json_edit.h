/* SPDX-License-Identifier: Apache-2.0 */
/* JSON that is put together, off the event path; values as in json_value.h. */
#ifndef PROTO_JSON_JSON_EDIT_H
#define PROTO_JSON_JSON_EDIT_H

#include "base/buffer.h"
#include "base/texts.h"

/* Before an item: a comma, unless its array or object has only just begun. */
void json_edit_next(struct buffer *out);

/* The same before a member, and its name. */
void json_edit_name(struct buffer *out, struct bytes name);

/* Whole members. One whose value is not there is left out. */
void json_edit_value(struct buffer *out, const char *name, struct bytes value);
void json_edit_text(struct buffer *out, const char *name, const char *text);
void json_edit_number(struct buffer *out, const char *name, uint64_t number);
void json_edit_string(struct buffer *out, const char *name, struct bytes text);
void json_edit_flag(struct buffer *out, const char *name, bool value);
void json_edit_uuid(struct buffer *out, const char *name, const uint8_t id[16]);
void json_edit_list(struct buffer *out,
                    const char *name,
                    const struct texts *list);

/* A string of 16 hexadecimal digits, such as a node's ID. */
void json_edit_hex(struct buffer *out, const char *name, uint64_t number);

/* Begin a member that is an object or an array, with '{' or '['. */
void json_edit_open(struct buffer *out, const char *name, char bracket);

/* Items of an array: JSON as it is, a string, a string as json_edit_hex()
 * writes it, and the beginning of an object. */
void json_edit_item(struct buffer *out, struct bytes value);
void json_edit_item_string(struct buffer *out, struct bytes text);
void json_edit_item_hex(struct buffer *out, uint64_t number);
void json_edit_item_object(struct buffer *out);

/* Each item of `array`, and return their number. */
size_t json_edit_items(struct buffer *out, struct bytes array);

/* A list of texts, as a value. */
void json_edit_texts(struct buffer *out, const struct texts *list);

/* The members of `object` that `names` lists up to its NULL, in that order. */
void json_edit_members(struct buffer *out,
                       struct bytes object,
                       const char *const *names);

/* The members of `object`, but those that `names` lists up to its NULL. If
 * `names` itself is NULL, all members. */
void json_edit_others(struct buffer *out,
                      struct bytes object,
                      const char *const *names);

/* Append a value without white space; or for people, an item a line. */
void json_edit_compact(struct bytes value, struct buffer *out);
void json_edit_pretty(struct bytes value, struct buffer *out);

#endif
