/* SPDX-License-Identifier: Apache-2.0 */
/* Whether the index agrees with itself: every channel is looked at, and summed
 * up anew. */
#include "tests/lib/index_check.h"

#include "base/check.h"
#include "storage/hold.h"
#include "storage/index/index_winner.h"

struct sum {
    const struct index_space *space; /* NULL: of all */
    uint64_t count;
    uint64_t bytes;
    uint64_t memory;
    struct usage_values values;
};

static uint64_t spans_memory(const struct index_spans *spans)
{
    return span_list_memory(&spans->lists[0]) +
           span_list_memory(&spans->lists[1]);
}

static void add_values(struct sum *sum, const struct index_space *s)
{
    sum->memory += s->values != NULL ? spans_memory(&s->values->spans) : 0;
}

static void add_space(struct map_node *node, void *context)
{
    add_values(context, map_entry(node, struct index_space, node));
}

static void add_channel(struct map_node *node, void *context)
{
    struct index_channel *c = map_entry(node, struct index_channel, node);
    struct sum *sum = context;

    if (sum->space == NULL) {
        index_channel_check(c);
    } else if (sum->space != c->space) {
        return;
    }
    sum->count += c->count;
    sum->bytes += c->bytes;
    sum->memory +=
        index_channel_memory(c, c->capacity) + index_prefix_member_memory(c);
    if (c->winner != NULL) {
        check(index_winner_end(c->space->values, c->winner->place) ==
              SPAN_OPEN);
        sum->memory += INDEX_WINNER_BYTES;
        sum->values.count += c->winner->bytes > 0;
        sum->values.bytes += c->winner->bytes;
    }
}

static void add_prefix(struct map_node *node, void *context)
{
    struct sum *sum = context;

    if (sum->space == NULL ||
        bytes_equal(sum->space->node.key, event_namespace(node->key))) {
        const struct index_prefix *p =
            map_entry(node, struct index_prefix, node);

        sum->memory += index_prefix_memory(p);
        sum->memory +=
            p->spans != NULL ? sizeof(*p->spans) + spans_memory(p->spans) : 0;
    }
}

static void check_space(struct map_node *node, void *context)
{
    const struct index_space *s = map_entry(node, struct index_space, node);
    struct index *i = context;
    struct sum sum = {.space = s};

    map_each(&i->channels, add_channel, &sum);
    map_each(&i->prefixes, add_prefix, &sum);
    add_values(&sum, s);
    check(s->values == NULL || (sum.values.count == s->values->usage.count &&
                                sum.values.bytes == s->values->usage.bytes));
    check(sum.bytes == s->bytes);
    check(sum.memory == s->memory);
}

void index_check(struct index *i)
{
    HOLD(&i->lock);
    struct sum sum = {.space = NULL};

    map_each(&i->channels, add_channel, &sum);
    map_each(&i->prefixes, add_prefix, &sum);
    map_each(&i->spaces, add_space, &sum);
    check(sum.count == i->count);
    check(sum.bytes == i->bytes);
    check(sum.memory == i->memory);
    map_each(&i->spaces, check_space, i);
}
