/* SPDX-License-Identifier: Apache-2.0 */
/* A request counts as a repeat only if it certainly covers nothing new. */
#include "src/node/api/erasure_repeat.h"

#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/node/erasure/erasure_table.h"

/* Only the newest erasures of a name are compared. */
#define CANDIDATES_MAX 8

struct repeat_search {
    struct erasure *request;
    size_t count;
    bool found;
};

static bool has_name(struct bytes names, struct vector_entry wanted)
{
    struct vector_entry name;

    while (erasure_take_pair(&names, &name)) {
        if (name.origin == wanted.origin && name.sequence == wanted.sequence) {
            return true;
        }
    }
    return false;
}

/* The request lacks the keys of events that have left the log since. */
static bool repeats_names(const struct erasure *e, const struct erasure *old)
{
    struct vector_entry name;
    bool same = true;

    for (struct bytes rest = old->names; erasure_take_pair(&rest, &name);) {
        same &= name.origin == ERASURE_NAME_KEY || has_name(e->names, name);
    }
    for (struct bytes rest = e->names; erasure_take_pair(&rest, &name);) {
        same &= has_name(old->names, name) &&
                (name.origin == ERASURE_NAME_KEY ||
                 erasure_existed(old, name.origin, name.sequence) ||
                 !(erasure_existed(e, name.origin, name.sequence) ||
                   event_is_engine(name.sequence)));
    }
    return same;
}

static bool compare(void *context, const struct erasure *old)
{
    struct repeat_search *s = context;
    struct erasure *e = s->request;

    s->found = !old->foreign && !erasure_replaces(e, old) &&
               bytes_equal(e->pattern, old->pattern) && repeats_names(e, old);
    e->id = s->found ? old->id : e->id;
    return s->found || ++s->count == CANDIDATES_MAX;
}

bool erasure_repeat_find(const struct shard_options *o,
                         struct erasure *e,
                         struct bytes scope)
{
    struct repeat_search s = {.request = e};
    struct bytes names = e->names;
    struct bytes row;

    if (!bytes_take(&names, sizeof(struct vector_entry), &row)) {
        return bytes_equal_text(json_value_find(scope, "missing"), "[]") &&
               text_hex_u64(
                   json_value_inside(json_value_find(scope, "repeats")),
                   &e->id);
    }
    erasure_table_follow(o->erasures, o->registry);
    if (erasure_table_find(o->erasures, e->id) == NULL) {
        erasure_table_search(o->erasures, row, compare, &s);
    }
    return s.found;
}
