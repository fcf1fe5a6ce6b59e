/* SPDX-License-Identifier: Apache-2.0 */
/* Paged lists, for the topics of surveys (survey.h).
 *
 *     question  {"limit": 100, "after": KEY, ...}
 *     part      {"items": [...], "next": KEY, "total": 12, ...}
 *
 * Each item is an object whose key is a string that is not empty. Items are in
 * the byte order of their keys as JSON spells them, and begin behind "after".
 * "next" is the last item's key, and is present only if more items follow. A
 * merge adds up all other members of the parts that are whole numbers, such as
 * "total". */
#ifndef NODE_SURVEY_SURVEY_LIST_H
#define NODE_SURVEY_SURVEY_LIST_H

#include "proto/appsync/problem.h"
#include "src/node/survey/survey.h"

#define SURVEY_LIST_LIMIT_DEFAULT 100
#define SURVEY_LIST_LIMIT_MAX 1000

/* A page also ends before its items exceed this. No item may be larger. */
#define SURVEY_LIST_BYTES_MAX (SURVEY_PART_BYTES_MAX - 8192)

struct survey_list_kind {
    const char *key; /* the name of that member */

    /* Append one item for two that have the same key. NULL: the first stays. */
    void (*combine)(struct bytes a, struct bytes b, struct buffer *out);
};

/* Collects the first page from items that arrive in any order. It holds at most
 * about two pages. */
struct survey_list;

/* `question` is borrowed until survey_list_free(), which accepts NULL. */
struct survey_list *survey_list_new(const struct survey_list_kind *kind,
                                    struct bytes question);
void survey_list_free(struct survey_list *list);

/* Whether an item with this key, given without quotes, may be on the page. Ask
 * before rendering one. */
bool survey_list_wants(struct survey_list *list, struct bytes key);

/* The item is copied. */
void survey_list_add(struct survey_list *list, struct bytes item);

/* End the page at this key at the latest, because later items are unknown. */
void survey_list_end_at(struct survey_list *list, struct bytes key);

/* Append "items" and "next" to an open JSON object. */
void survey_list_write(struct survey_list *list, struct buffer *out);

/* For survey_topic.merge. */
void survey_list_merge(const struct survey_list_kind *kind,
                       struct bytes question,
                       const struct bytes *parts,
                       size_t count,
                       struct buffer *out);

#endif
