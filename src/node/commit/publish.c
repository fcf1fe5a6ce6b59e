/* SPDX-License-Identifier: Apache-2.0 */
/* A publish request in transit: its events, their fates, and whom to answer. */
#include "src/node/commit/publish.h"

#include "base/alloc.h"
#include "base/check.h"

#include <stdio.h>
#include <stdlib.h>

static size_t size_of(size_t count_max)
{
    return sizeof(struct publish) + count_max * sizeof(struct publish_item);
}

struct publish *publish_new(uint32_t shard,
                            uint64_t client_id,
                            struct bytes id,
                            size_t count_max)
{
    struct publish *p = alloc_raw(size_of(count_max));

    p->count_max = count_max;
    publish_init(p, shard, client_id, id);
    return p;
}

void publish_init(struct publish *p,
                  uint32_t shard,
                  uint64_t client_id,
                  struct bytes id)
{
    check(id.len <= sizeof(p->id));
    list_init(&p->node);
    p->shard = shard;
    p->user = 0;
    p->shares = NULL;
    p->client_id = client_id;
    p->bytes = size_of(p->count_max);
    p->words = NULL;
    p->done = NULL;
    p->quota.per_s = 0;
    p->chain = (struct chain_id){0};
    p->problem = PROBLEM_NONE;
    p->copies = 1;
    p->reach = 0;
    p->early = false;
    p->to_engine = false;
    p->latest = false;
    p->handled = false;
    p->end_dropped = false;
    p->metrics_slot = 0;
    p->count = 0;
    p->id_len = id.len;
    if (id.len > 0) {
        memcpy(p->id, id.data, id.len);
    }
}

void publish_empty(struct publish *p)
{
    for (size_t i = 0; i < p->count; i++) {
        event_unref(p->items[i].event);
        free(p->items[i].outcome.words);
    }
    if (p->chain.table != NULL) {
        chain_table_unref(p->chain.table);
        p->chain.table = NULL;
    }
    if (p->shares != NULL) {
        share_release(p->shares, p->user, p->bytes);
    }
    free(p->words);
    p->words = NULL;
    p->count = 0;
    p->bytes = 0;
}

void publish_free(struct publish *p)
{
    if (p != NULL) {
        publish_empty(p);
        free(p);
    }
}

void publish_free_all(struct list *publishes, struct intake *intake)
{
    struct list *node;

    while ((node = list_pop_front(publishes)) != NULL) {
        struct publish *p = list_entry(node, struct publish, node);

        intake_release(intake, p->bytes);
        publish_free(p);
    }
}

void publish_add(struct publish *p,
                 struct bytes channel,
                 struct bytes content,
                 struct bytes key,
                 enum problem problem,
                 const uint8_t identifier[16])
{
    struct publish_item *item = &p->items[p->count];

    check(p->count < p->count_max);
    item->outcome.words = NULL;
    item->outcome.problem = problem;
    if (problem == PROBLEM_NONE) {
        item->event = event_new_keyed(channel, content, key);
        p->bytes += sizeof(*item->event) + channel.len + content.len + key.len;
    } else {
        item->event = NULL;
        memcpy(item->outcome.identifier, identifier, 16);
    }
    p->count++;
}

static bool repeats_earlier(const struct publish *p, size_t index)
{
    const struct event *event = p->items[index].event;

    for (size_t i = 0; event != NULL && event->key.len > 0 && i < index; i++) {
        if (p->items[i].event != NULL &&
            bytes_equal(p->items[i].event->key, event->key)) {
            return true;
        }
    }
    return false;
}

void publish_mark_end(struct publish *p)
{
    size_t last = p->count - 1;

    while (repeats_earlier(p, last)) {
        last--;
    }
    if (p->items[last].event != NULL) {
        p->items[last].event->end = true;
    }
}

void publish_change(struct publish *p, size_t index, struct bytes content)
{
    struct event *old = p->items[index].event;

    if (bytes_equal(content, old->content)) {
        return;
    }
    p->items[index].event =
        content.len > 0 ? event_new_keyed(old->channel, content, old->key)
                        : NULL;
    if (content.len > 0) {
        p->items[index].event->end = old->end;
    }
    p->bytes = p->bytes - old->content.len + content.len;
    event_unref(old);
}

void publish_drop(struct publish_item *item)
{
    event_unref(item->event);
    item->event = NULL;
}

size_t publish_event_count(const struct publish *p)
{
    size_t count = 0;

    for (size_t i = 0; i < p->count; i++) {
        count += p->items[i].event != NULL;
    }
    return count;
}

struct bytes publish_channel(const struct publish *p)
{
    for (size_t i = 0; i < p->count; i++) {
        if (p->items[i].event != NULL) {
            return p->items[i].event->channel;
        }
    }
    return bytes_of(NULL, 0);
}

const struct problem_words *publish_words(const struct publish *p,
                                          struct problem_words *ret)
{
    static const struct problem_words shut_out = {
        .message = "The cluster tracks too many past nodes to accept events "
                   "from this one: nothing was published, use another node"};

    ret->name[0] = ret->message[0] = '\0';
    ret->urls = NULL;
    if (p->words != NULL) {
        *ret = *p->words;
    } else if (p->problem == PROBLEM_QUORUM && p->reach == 0) {
        *ret = shut_out;
    } else if (p->problem == PROBLEM_QUORUM && p->reach < p->copies) {
        (void)snprintf(ret->message,
                       sizeof(ret->message),
                       "The event needs copies on %u nodes and %u %s "
                       "reachable: nothing was published, try again later",
                       p->copies,
                       p->reach,
                       p->reach == 1 ? "is" : "are");
    }
    return ret;
}

void publish_print(const struct publish *p, struct bytes id, struct buffer *out)
{
    struct answer_outcome outcomes[CLIENT_MSG_EVENTS_MOST];
    struct problem_words words;

    if (p->problem == PROBLEM_NONE) {
        for (size_t i = 0; i < p->count; i++) {
            outcomes[i] = p->items[i].outcome;
        }
        answer_publish_result(out, id, outcomes, p->count);
        if (p->end_dropped && !out->overflowed) {
            out->len--;
            buffer_text(out, ",\"end\":false}");
        }
    } else if (id.data != NULL) {
        answer_error(
            out, "publish_error", id, p->problem, publish_words(p, &words));
    } else {
        answer_http_error(out, p->problem, publish_words(p, &words));
    }
}

struct bytes publish_id(const struct publish *p)
{
    return bytes_of(p->id, p->id_len);
}
