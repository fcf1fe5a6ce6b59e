/* SPDX-License-Identifier: Apache-2.0 */
/* The check of a request that erases, revokes, closes, skips, deletes or
 * forgets. A route ignores what it does not read, and the sender may have meant
 * that part to narrow the request. Other additions, such as a ticket number or
 * a proxy's parameter, stay valid. */
#ifndef NODE_HTTP_DESTRUCTIVE_H
#define NODE_HTTP_DESTRUCTIVE_H

#include <stdbool.h>
#include <stddef.h>

struct client;

#define DESTRUCTIVE_NAMES_MAX 12

/* Each list ends with NULL. */
struct destructive_rules {
    /* The body's members. They are refused if they are misspelled, have two
     * values, or are in the query instead. */
    const char *members[DESTRUCTIVE_NAMES_MAX];

    /* Restrictions that the route does not have. A dry run is always one. */
    const char *unsupported[DESTRUCTIVE_NAMES_MAX];

    /* Any other member is refused too, unless it repeats the query. */
    bool strict;
};

/* Respond with 400 if the request has such a part. Returns whether it has. */
bool destructive_refuse(struct client *client,
                        const struct destructive_rules *rules);

#endif
