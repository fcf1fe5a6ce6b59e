/* SPDX-License-Identifier: Apache-2.0 */
/* One check is wanted or in flight at a time. */
#include "src/node/sink/sink_check.h"

#include "src/node/sink/sink_blame.h"

/* Channels that fail by the hundred must not each cause a duplicate. */
#define REACHED_MS 30000

void sink_check_done(struct sink_check *c)
{
    event_unref(c->sample);
    event_unref(c->ahead);
    event_unref(c->sent);
}

struct event *sink_check_event(const struct sink_check *c)
{
    return c->ahead != NULL ? c->ahead : c->sample;
}

static void want(struct sink_check *c)
{
    if (c->state == SINK_CHECK_NONE) {
        c->state = SINK_CHECK_WANTED;
    }
}

void sink_check_want(struct sink_check *c,
                     const struct sink_batch *b,
                     const struct sink_options *options)
{
    if (c->sample != NULL || (webhook_batches(options->format) &&
                              sink_queue_behind(b->items[0]) != NULL)) {
        want(c);
    }
}

void sink_check_look_ahead(struct sink_check *c, const struct sink_batch *b)
{
    const struct sink_item *next = sink_queue_behind(b->items[0]);

    if (c->empty_accepted && c->sample == NULL && next != NULL &&
        c->state == SINK_CHECK_NONE) {
        c->ahead = event_ref(next->event);
        want(c);
    }
    c->empty_accepted = false;
}

void sink_check_suspect_node(struct sink_check *c,
                             const struct sink_batch *b,
                             const struct call *call,
                             uint64_t now_ms)
{
    unsigned before = c->unanswered;
    unsigned weight = call->status == 0 || now_ms >= c->reached_ms
                          ? sink_blame_node(call)
                          : 0;

    if (b->past.suspect || (c->sample == NULL && b->count > 1 &&
                            sink_blame_timeout(call, now_ms - b->sent_ms))) {
        return;
    }
    c->unanswered = weight > 0 ? before + weight : 0;
    if (before < SINK_BLAME_NODE_MIN && c->unanswered >= SINK_BLAME_NODE_MIN &&
        c->sample != NULL) {
        want(c);
    }
}

void sink_check_erase(struct sink_check *c,
                      const struct erasure_table *erasures)
{
    const struct event *event = sink_check_event(c);

    if (c->state == SINK_CHECK_WANTED && event != NULL &&
        erasure_table_covers_event(erasures, event)) {
        sink_check_end(c, NULL, false, 0);
    }
    if (c->sample != NULL && erasure_table_covers_event(erasures, c->sample)) {
        event_unref(c->sample);
        c->sample = NULL;
    }
}

void sink_check_sent(struct sink_check *c, uint64_t now_ms)
{
    struct event *event = sink_check_event(c);

    c->state = SINK_CHECK_SENT;
    c->empty = event == NULL;
    c->sent_ms = now_ms;
    c->sent = event != NULL ? event_ref(event) : NULL;
}

void sink_check_end(struct sink_check *c,
                    const struct call *call,
                    bool accepted,
                    uint64_t now_ms)
{
    c->empty_accepted = accepted && c->empty;
    c->state = SINK_CHECK_NONE;
    event_unref(c->ahead);
    event_unref(c->sent);
    c->ahead = c->sent = NULL;
    if (call != NULL && sink_blame_node(call) == 0) {
        c->unanswered = 0;
    }
    if (accepted) {
        c->reached_ms = now_ms + REACHED_MS;
    }
}
