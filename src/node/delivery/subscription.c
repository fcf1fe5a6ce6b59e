/* SPDX-License-Identifier: Apache-2.0 */
/* The table of subscriptions and its two indices. */
#include "src/node/delivery/subscription.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/larger.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/client_msg.h"

#include <stdlib.h>

/* The time stands behind subscription_begin(), where it needs no padding. Six
 * bytes last until the year 10889. */
#define TIME_BYTES 6

#define WORD_BYTES sizeof(void *)

_Static_assert(PROBLEM_COUNT <= UINT8_MAX, "ended_by holds a problem");
_Static_assert(sizeof(struct subscription) <= 112 && sizeof(struct topic) <= 64,
               "every idle subscriber pays for these");
_Static_assert(SUBSCRIPTION_PATTERNS_MAX * sizeof(struct topic_link) <=
                   UINT8_MAX * WORD_BYTES,
               "begin_at reaches past the links");

void subscription_table_init(struct subscription_table *t, uint64_t seed)
{
    map_init(&t->exact, seed);
    map_init(&t->wildcard, seed);
    t->count = 0;
}

void subscription_table_done(struct subscription_table *t)
{
    check(t->count == 0);
    map_done(&t->exact);
    map_done(&t->wildcard);
}

static struct topic *topic_get(struct map *map, struct bytes name)
{
    struct map_node *node = map_find(map, name);

    if (node != NULL) {
        return map_entry(node, struct topic, node);
    }
    struct topic *topic = alloc_zero(sizeof(*topic) + name.len);
    topic->links = &topic->only;
    topic->capacity_bits = 1;
    memcpy(topic->name, name.data, name.len);
    map_insert(map, &topic->node, bytes_of(topic->name, name.len));
    return topic;
}

static void put(struct topic *topic, uint32_t slot, struct topic_link *link)
{
    topic->links[slot] = link;
    link->slot = slot;
}

static void swap(struct topic *topic, uint32_t a, uint32_t b)
{
    struct topic_link *link = topic->links[a];

    put(topic, a, topic->links[b]);
    put(topic, b, link);
}

/* To the live ones, which stand first, or to the others. */
static void move(struct topic_link *link, bool live)
{
    struct topic *topic = link->topic;

    check(live == (link->slot >= topic->live_count));
    if (live) {
        swap(topic, link->slot, topic->live_count++);
    } else {
        swap(topic, link->slot, --topic->live_count);
    }
}

/* An odd number of pointers fills a chunk of malloc. */
static size_t capacity_of(const struct topic *topic)
{
    return ((size_t)1 << topic->capacity_bits) - 1;
}

static void grow(struct topic *topic)
{
    topic->capacity_bits++;
    if (topic->links == &topic->only) {
        topic->links = alloc_array(capacity_of(topic), sizeof(topic->links[0]));
        topic->links[0] = topic->only;
        topic->filter_name = 0;
    } else {
        topic->links = alloc_array_resize(
            topic->links, capacity_of(topic), sizeof(topic->links[0]));
    }
}

static void topic_add(struct topic *topic, struct topic_link *link)
{
    if (topic->count == capacity_of(topic)) {
        grow(topic);
    }
    link->topic = topic;
    put(topic, topic->count++, link);
    swap(topic, link->slot, topic->live_count++);
}

static bool is_wildcard(const struct topic *topic)
{
    struct bytes name = topic->node.key;

    return name.data[name.len - 1] == '/';
}

static void topic_drop(struct subscription_table *t, struct topic_link *link)
{
    struct topic *topic = link->topic;

    check(topic->links[link->slot] == link);
    if (link->slot < topic->live_count) {
        move(link, false);
    }
    swap(topic, link->slot, --topic->count);
    if (topic->count == 0) {
        map_remove(is_wildcard(topic) ? &t->wildcard : &t->exact, &topic->node);
        if (topic->links != &topic->only) {
            free(topic->links);
        }
        free(topic);
    }
}

static void add_links(struct subscription_table *t,
                      struct subscription *s,
                      const struct channel_name *patterns)
{
    for (size_t i = 0; i < s->link_count; i++) {
        struct map *map = patterns[i].wildcard ? &t->wildcard : &t->exact;

        s->links[i].subscription = s;
        topic_add(topic_get(map, channel_name_prefix(&patterns[i])),
                  &s->links[i]);
    }
}

struct subscription *subscription_new(struct subscription_table *t,
                                      struct client *client,
                                      struct bytes id,
                                      const struct channel_name *patterns,
                                      size_t pattern_count,
                                      uint64_t after_place)
{
    CLEANUP(buffer_done) struct buffer begin = {.cap = UINT8_MAX};
    struct subscription *s;
    size_t links_bytes = pattern_count * sizeof(s->links[0]);

    check(id.len <= CLIENT_MSG_ID_BYTES_MAX);
    check(pattern_count > 0 && pattern_count <= SUBSCRIPTION_PATTERNS_MAX);
    if (id.len > 0) {
        (void)buffer_reserve(&begin, UINT8_MAX); /* one allocation */
        answer_data_begin(&begin, id);
    }
    check(!begin.overflowed);
    s = alloc_zero(sizeof(*s) + links_bytes + begin.len + TIME_BYTES);
    s->client = client;
    s->begin_at = (uint8_t)(links_bytes / WORD_BYTES);
    s->link_count = pattern_count & 63;
    s->id_len = (uint8_t)id.len;
    s->begin_len = (uint8_t)begin.len;
    s->after_place = after_place;
    if (begin.len > 0) {
        memcpy((char *)s->links + links_bytes, begin.data, begin.len);
    }
    list_init(&s->client_node);
    lease_holder_init(&s->lease);
    add_links(t, s, patterns);
    t->count++;
    return s;
}

void subscription_end(struct subscription_table *t, struct subscription *s)
{
    check(s->link_count > 0);
    for (size_t i = 0; i < s->link_count; i++) {
        topic_drop(t, &s->links[i]);
    }
    s->link_count = 0;
    list_remove(&s->client_node);
    t->count--;
}

void subscription_free(struct subscription *s)
{
    check(s->link_count == 0 && s->lease.lease == NULL);
    free(s->links[0].limits.filter);
    free(s);
}

void subscription_replay(struct subscription *s, struct replay *replay)
{
    check((s->replay == NULL) != (replay == NULL));
    s->replay = replay;
    s->replayed = true;
    for (size_t i = 0; i < s->link_count; i++) {
        move(&s->links[i], replay == NULL);
    }
}

struct bytes subscription_id(const struct subscription *s)
{
    /* The frame begins {"type":"data","id":" and then stands the id. */
    return s->id_len == 0
               ? bytes_of(NULL, 0)
               : bytes_of(subscription_begin(s).data +
                              sizeof("{\"type\":\"data\",\"id\":\"") - 1,
                          s->id_len);
}

struct bytes subscription_begin(const struct subscription *s)
{
    return bytes_of((const char *)s->links + s->begin_at * WORD_BYTES,
                    s->begin_len);
}

void subscription_set_time(struct subscription *s, uint64_t wall_ms)
{
    uint8_t *at = (uint8_t *)s->links + s->begin_at * WORD_BYTES + s->begin_len;

    for (size_t i = 0; i < TIME_BYTES; i++) {
        at[i] = (uint8_t)(wall_ms >> 8 * i);
    }
}

uint64_t subscription_time_ms(const struct subscription *s)
{
    const uint8_t *at =
        (const uint8_t *)s->links + s->begin_at * WORD_BYTES + s->begin_len;
    uint64_t wall_ms = 0;

    for (size_t i = 0; i < TIME_BYTES; i++) {
        wall_ms |= (uint64_t)at[i] << 8 * i;
    }
    return wall_ms;
}

void subscription_pattern(const struct subscription *s,
                          struct channel_name *ret)
{
    check(s->link_count == 1);
    channel_name_of(s->links[0].topic->node.key, ret);
}

size_t subscription_patterns(const struct subscription *s,
                             struct channel_name ret[SUBSCRIPTION_PATTERNS_MAX])
{
    for (size_t i = 0; i < s->link_count; i++) {
        channel_name_of(s->links[i].topic->node.key, &ret[i]);
    }
    return s->link_count;
}

struct bytes subscription_channel(const struct subscription *s)
{
    return s->link_count > 1 || is_wildcard(s->links[0].topic)
               ? bytes_of(NULL, 0)
               : s->links[0].topic->node.key;
}

void subscription_print_topics(const struct subscription *s, struct buffer *out)
{
    for (size_t i = 0; i < s->link_count; i++) {
        buffer_u64(out, (uintptr_t)s->links[i].topic);
        buffer_u64(out, s->links[i].limits.not_before_ms);
        buffer_u64(out, s->links[i].limits.shallow);
    }
    buffer_append(out, filter_words(subscription_filter(s)));
}

size_t subscription_topics(const struct subscription_table *t,
                           struct bytes channel,
                           struct topic *ret[SUBSCRIPTION_TOPICS_MAX])
{
    size_t count = 0;
    struct map_node *node = map_find(&t->exact, channel);

    if (node != NULL) {
        ret[count++] = map_entry(node, struct topic, node);
    }
    if (t->wildcard.count == 0) {
        return count;
    }
    for (size_t i = 1; i < channel.len; i++) {
        if (channel.data[i] != '/') {
            continue;
        }
        node = map_find(&t->wildcard, bytes_of(channel.data, i + 1));
        if (node != NULL) {
            check(count < SUBSCRIPTION_TOPICS_MAX);
            ret[count++] = map_entry(node, struct topic, node);
        }
    }
    return count;
}

uint64_t subscription_not_before(const struct subscription *s)
{
    uint64_t ms = UINT64_MAX;

    for (size_t i = 0; i < s->link_count; i++) {
        ms = smaller(ms, (uint64_t)s->links[i].limits.not_before_ms);
    }
    return ms;
}

void subscription_make_shallow(struct subscription *s)
{
    check(s->link_count == 1 && s->replay == NULL);
    s->links[0].limits.shallow = true;
    s->links[0].topic->shallow = true;
}

void subscription_set_filter(struct subscription *s, struct filter *filter)
{
    check(subscription_filter(s) == NULL && s->replay == NULL && !s->latest);
    for (size_t i = 0; i < s->link_count; i++) {
        struct topic *topic = s->links[i].topic;

        s->links[i].limits.filter = filter;
        topic->filtered = true;
        if (topic->links != &topic->only) {
            if (topic->filter_name == 0) {
                topic->filter_name = filter_first_name(filter);
            }
            s->links[i].excludes = filter_excludes(filter, topic->filter_name);
        }
    }
}

uint32_t subscription_event_bits(const struct subscription_table *t,
                                 const struct topic *topic,
                                 struct filter_event *content)
{
    /* After a change of `keep`, paced links have no `excludes`. */
    return topic->links != &topic->only && topic->filter_name != 0 &&
                   !topic->latest && content != NULL
               ? filter_event_bits(content, t->exact.seed, topic->filter_name)
               : UINT32_MAX;
}

static inline __attribute__((always_inline)) bool hides_at(
    const struct topic *topic,
    uint32_t slot,
    struct eligibility_event event,
    uint32_t bits)
{
    const struct topic_link *link = topic->links[slot];

    return (bits & ~link->excludes) == 0 ||
           eligibility_hides(link->limits, topic->node.key.len, event) !=
               ELIGIBILITY_VISIBLE;
}

/* Usually nearly all links hide an event, or nearly none. Working from both
 * ends moves few links in either case. */
uint32_t subscription_sort_out(const struct subscription_table *t,
                               struct topic *topic,
                               struct eligibility_event event)
{
    uint32_t hidden = 0;
    uint32_t end = topic->live_count;
    uint32_t bits = subscription_event_bits(t, topic, event.content);

    for (;;) {
        while (hidden < end && hides_at(topic, hidden, event, bits)) {
            hidden++;
        }
        while (hidden < end && !hides_at(topic, end - 1, event, bits)) {
            end--;
        }
        if (hidden == end) {
            return hidden;
        }
        swap(topic, hidden++, --end);
    }
}

static bool topic_matches(const struct topic *t, struct bytes channel)
{
    return is_wildcard(t) ? bytes_starts_with(channel, t->node.key)
                          : bytes_equal(channel, t->node.key);
}

size_t subscription_link_of(const struct subscription *s, struct bytes channel)
{
    size_t i = s->link_count - 1U;

    while (i > 0 && !topic_matches(s->links[i].topic, channel)) {
        i--;
    }
    return i;
}

struct subscription *subscription_copy_unlimited(const struct subscription *s)
{
    size_t bytes = sizeof(*s) + s->link_count * sizeof(s->links[0]);
    struct subscription *copy = memcpy(alloc_raw(bytes), s, bytes);

    copy->restricted = false;
    for (size_t i = 0; i < s->link_count; i++) {
        copy->links[i].limits = (struct eligibility_limits){0};
    }
    return copy;
}

enum eligibility_hidden subscription_hides(const struct subscription *s,
                                           struct eligibility_event event)
{
    enum eligibility_hidden reason = ELIGIBILITY_UNMATCHED;

    for (size_t i = 0; i < s->link_count && reason != ELIGIBILITY_VISIBLE;
         i++) {
        const struct topic *t = s->links[i].topic;

        if (topic_matches(t, event.channel)) {
            reason =
                eligibility_hides(s->links[i].limits, t->node.key.len, event);
        }
    }
    return reason;
}

bool subscription_matches(const struct subscription *s, struct bytes channel)
{
    return subscription_hides(
               s, (struct eligibility_event){channel, UINT64_MAX, NULL}) ==
           ELIGIBILITY_VISIBLE;
}

bool subscription_in(const struct subscription *s, struct bytes gone)
{
    for (size_t i = 0; i < s->link_count; i++) {
        if (event_gone_of(gone, s->links[i].topic->node.key)) {
            return true;
        }
    }
    return false;
}
