/* SPDX-License-Identifier: Apache-2.0 */
/* The members of an object with their names as C strings, off the event path.
 * A value that is no object has none. */
#ifndef PROTO_JSON_JSON_WALK_H
#define PROTO_JSON_JSON_WALK_H

#include "base/cleanup.h"
#include "proto/json/json_value.h"

struct json_walk {
    struct json reader;
    bool is_object;
    char *name; /* of the current member, as json_value_name() has it */
    struct bytes value;
};

/* Declares a walk that stands before the first member of `object`. */
#define JSON_WALK(w, object) \
    CLEANUP(json_walk_done) struct json_walk w = json_walk_begin(object)

static inline struct json_walk json_walk_begin(struct bytes object)
{
    struct json_walk w = {0};

    w.is_object = json_value_open(&w.reader, object, JSON_OBJECT_BEGIN);
    return w;
}

static inline void json_walk_done(struct json_walk *w)
{
    free(w->name);
}

/* Go to the next member; false at the end. */
static inline bool json_walk_next(struct json_walk *w)
{
    struct json_token name;

    if (!w->is_object || !json_value_member(&w->reader, &name, &w->value)) {
        return false;
    }
    free(w->name);
    w->name = json_value_name(name);
    return true;
}

#endif
