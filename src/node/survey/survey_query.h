/* SPDX-License-Identifier: Apache-2.0 */
/* The query of a monitoring route becomes a question (survey.h): a JSON object
 * with a member for each parameter that was given. A parameter that is unknown,
 * repeated, invalid or missing gets a 400 that names it. */
#ifndef NODE_SURVEY_SURVEY_QUERY_H
#define NODE_SURVEY_SURVEY_QUERY_H

#include "base/buffer.h"
#include "proto/appsync/problem.h"
#include "src/node/survey/survey_list.h"

struct client;

enum survey_query_type {
    SURVEY_QUERY_TEXT,    /* a string that `valid` accepts */
    SURVEY_QUERY_NUMBER,  /* from `min` to `max` */
    SURVEY_QUERY_HEX,     /* `max` digits; it becomes lower case */
    SURVEY_QUERY_UUID,    /* it becomes lower case */
    SURVEY_QUERY_CHANNEL, /* or a wildcard; it becomes canonical */
    SURVEY_QUERY_API,     /* an API's ID, or "default" */
    SURVEY_QUERY_USER,
};

/* A route has a table of these, which ends with a row that has no name. */
struct survey_query_parameter {
    const char *name;
    enum survey_query_type type;
    bool required;
    const char *wanted; /* follows "must be"; for TEXT, HEX and UUID */
    bool (*valid)(struct bytes value);
    uint64_t min;
    uint64_t max;
};

/* For the tables of paged lists: a row, and what "after" must be. */
#define SURVEY_QUERY_LIMIT                                                   \
    {                                                                        \
        "limit", SURVEY_QUERY_NUMBER, .min = 1, .max = SURVEY_LIST_LIMIT_MAX \
    }
#define SURVEY_QUERY_NEXT "the value of next in the previous page"

/* Write the question to a zeroed buffer, which the caller frees in any case.
 * False: the client has had its response. */
bool survey_query_read(struct client *client,
                       const struct survey_query_parameter *table,
                       struct buffer *question);

/* Add a member with this JSON value, unless the question has one. */
void survey_query_add(struct buffer *question,
                      const char *name,
                      const char *format,
                      ...) __attribute__((format(printf, 3, 4)));

/* Respond "The parameter 'NAME' FAULT". A route returns what this returns. */
enum problem survey_query_refuse(struct client *client,
                                 const char *name,
                                 const char *fault);

#endif
