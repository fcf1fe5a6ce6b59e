/* SPDX-License-Identifier: Apache-2.0 */
/* A request counts as a repeat only if it certainly covers nothing new. */
#include "src/node/api/erasure_repeat.h"

#include "src/node/config/apis.h"
#include "src/node/erasure/erasure_table.h"

/* Only the newest erasures of a name or a channel are compared. */
#define CANDIDATES_MAX 8

struct repeat_search {
    const struct shard_options *options;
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

/* Nothing was published since. This log cannot vouch for a single channel,
 * because it may have lost an event that a peer still has. Other cells and
 * histories go by time, so there a later erasure covers more. */
static bool repeats_channel(const struct shard_options *o,
                            const struct erasure *e,
                            const struct erasure *old)
{
    const struct log_window *w =
        apis_window(o->config, event_namespace(e->pattern));
    bool same =
        o->config->cell_name == NULL && (w == NULL || w->channel.source == 0);
    struct vector_entry bound;

    for (struct bytes rest = e->bounds; erasure_take_pair(&rest, &bound);) {
        same &= bound.sequence == 0 ||
                erasure_existed(old, bound.origin, bound.sequence);
    }
    return same;
}

static bool compare(void *context, const struct erasure *old)
{
    struct repeat_search *s = context;
    struct erasure *e = s->request;

    s->found = !old->foreign && !erasure_replaces(e, old) &&
               bytes_equal(e->pattern, old->pattern) &&
               (e->names.len > 0 ? repeats_names(e, old)
                                 : old->names.len == 0 &&
                                       repeats_channel(s->options, e, old));
    e->id = s->found ? old->id : e->id;
    return s->found || ++s->count == CANDIDATES_MAX;
}

bool erasure_repeat_find(const struct shard_options *o,
                         struct erasure *e,
                         bool all_responded)
{
    struct repeat_search s = {.options = o, .request = e};
    struct bytes names = e->names;
    struct bytes row = erasure_prefix(e);

    erasure_table_follow(o->erasures, o->registry);
    if (erasure_table_find(o->erasures, e->id) == NULL &&
        (bytes_take(&names, sizeof(struct vector_entry), &row) ||
         all_responded)) {
        erasure_table_search(o->erasures, row, compare, &s);
    }
    return s.found;
}
