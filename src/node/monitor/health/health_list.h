/* SPDX-License-Identifier: Apache-2.0 */
/* The list of a cluster's problems, and the verdict that follows from it.
 * Each severity has its own room, so warnings never crowd out an error. */
#ifndef NODE_MONITOR_HEALTH_HEALTH_LIST_H
#define NODE_MONITOR_HEALTH_HEALTH_LIST_H

#include "base/buffer.h"
#include "proto/json/json_value.h"

/* Problems of one severity beyond this number are only counted. */
#define HEALTH_LIST_MAX 100

enum health_severity { HEALTH_ERROR, HEALTH_WARNING, HEALTH_SEVERITIES };

struct health_list {
    struct buffer problems[HEALTH_SEVERITIES];
    size_t counts[HEALTH_SEVERITIES];
};

/* What a problem is about: JSON strings, where they apply. */
struct health_about {
    struct bytes node;
    struct bytes peer;
    struct bytes source;
    struct bytes sink;

    /* Of a capacity entry, as plain text; or NULL. */
    const char *resource;
    const char *name;
};

/* A JSON string without its quotes, as the arguments of "%.*s". */
#define HEALTH_NAME(value)             \
    (int)json_value_inside(value).len, \
        (const char *)json_value_inside(value).data

void health_list_init(struct health_list *list);

/* A `code` is a public name, and never changes. */
__attribute__((format(printf, 5, 6))) void health_list_add(
    struct health_list *list,
    enum health_severity severity,
    const char *code,
    struct health_about about,
    const char *format,
    ...);

/* Append the verdict, and free the list. */
void health_list_end(struct health_list *list, struct buffer *out);

#endif
