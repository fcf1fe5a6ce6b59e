/* SPDX-License-Identifier: Apache-2.0 */
/* A trace says "sent" of exactly the events that its client got. */
#include "src/node/delivery/reader_trace.h"

#include "base/splitmix.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "src/node/replay/replay.h"
#include "tests/lib/replay_told.h"

enum { EVENTS = 200 };

static struct subscription *subscription_of(const struct shard_peer *p)
{
    tap_check(!list_empty(&p->client->subscriptions));
    return list_entry(
        p->client->subscriptions.next, struct subscription, client_node);
}

/* Events are numbered from 0, in the order of the log. */
static struct reader_trace_event event_of(const struct shard_world *w, int n)
{
    return (struct reader_trace_event){.origin = w->log[n]->origin,
                                       .sequence = w->log[n]->sequence,
                                       .place = w->log[n]->place,
                                       .expired =
                                           index_state(log_index(w->disk),
                                                       w->log[n]->channel,
                                                       w->log[n]->place,
                                                       0) != EVENT_RETAINED,
                                       .apis_hash = w->config.apis_hash};
}

static enum reader_trace_fate fate(const struct shard_peer *p, int n)
{
    struct reader_trace_event event = event_of(p->world, n);

    return reader_trace_judge_open(
               subscription_of(p), replay_at(subscription_of(p)), NULL, &event)
        .fate;
}

static struct shard_peer *subscriber(struct shard_world *w,
                                     const char *channel,
                                     const char *members)
{
    struct shard_peer *p = replay_subscriber(w, channel, members);

    shard_world_settle(w);
    return p;
}

REPLAY_CASE(a_live_subscription_was_sent_only_what_followed_it)
{
    struct reader_trace_event event;
    struct shard_peer *p;
    struct batch *batch;

    replay_publish(w, "/default/a", 0, 2);
    p = subscriber(w, "/default/a", REPLAY_CURSORS);
    replay_publish(w, "/default/a", 2, 1);
    batch = replay_store(w, 3, 1);
    tap_equal(fate(p, 1), READER_TRACE_BEFORE_LIVE);
    tap_equal(fate(p, 2), READER_TRACE_SENT);
    tap_equal(fate(p, 3), READER_TRACE_AHEAD);
    shard_world_give(w, batch);
    shard_world_settle(w);
    tap_equal(fate(p, 3), READER_TRACE_SENT);
    event = event_of(w, 2);
    event.place = 0;
    tap_equal(
        reader_trace_judge_open(
            subscription_of(p), replay_at(subscription_of(p)), NULL, &event)
            .fate,
        READER_TRACE_PLACELESS);
}

REPLAY_CASE(a_replay_of_the_last_events_begins_with_the_first_of_them)
{
    struct shard_peer *peers[2];

    replay_publish(w, "/default/a", 0, 10);
    peers[0] = subscriber(w, "/default/a", REPLAY_LAST(3));
    peers[1] = subscriber(w, "/default/*", REPLAY_LAST(3));
    for (size_t i = 0; i < 2; i++) {
        replay_got(peers[i], 7, 10);
        tap_equal(fate(peers[i], 6), READER_TRACE_BEFORE_REPLAY);
        tap_equal(fate(peers[i], 7), READER_TRACE_SENT);
    }
}

REPLAY_CASE(a_trace_that_has_ended_keeps_its_replay_and_confirmation)
{
    struct shard_peer *p = subscriber(w, "/default/a", REPLAY_CURSORS);
    struct reader_trace_event event;
    struct vector confirmed = {0};
    struct reader_trace trace;

    shard_peer_block(p);
    replay_publish(w, "/default/a", 0, EVENTS);
    tap_check(subscription_of(p)->replay != NULL);
    event = event_of(w, 0);
    tap_check(vector_raise(&confirmed, event.origin, event.sequence));
    reader_trace_confirm(subscription_of(p), &confirmed);
    reader_trace_end(subscription_of(p), replay_at(subscription_of(p)), &trace);
    tap_equal(reader_trace_judge(&trace, &event).fate, READER_TRACE_CONFIRMED);
    event = event_of(w, 1);
    tap_equal(reader_trace_judge(&trace, &event).fate, READER_TRACE_SENT);
    event = event_of(w, EVENTS - 1);
    tap_equal(reader_trace_judge(&trace, &event).fate, READER_TRACE_AHEAD);
    tap_check(reader_trace_bytes(&trace) > 0);
    reader_trace_done(&trace);
}

/* Counts each fate, after comparing it with what the client got. */
static void compare(struct shard_peer *p, const char *lines, size_t *fates)
{
    for (int n = 0; n < EVENTS; n++) {
        enum reader_trace_fate f = fate(p, n);
        char text[32];

        (void)snprintf(text, sizeof(text), "\"event\":\"\\\"%d:", n);
        if (f != READER_TRACE_MAYBE_GAP && f != READER_TRACE_MAYBE_EXPIRED) {
            tap_equal(f == READER_TRACE_SENT, strstr(lines, text) != NULL);
        }
        fates[f]++;
    }
}

static void replay_with_losses(uint64_t random, size_t *fates)
{
    static const char *const starts[] = {NULL, REPLAY_ALL, REPLAY_LAST(20)};
    const char *start = starts[splitmix_below(&random, 3)];
    int before = 1 + (int)splitmix_below(&random, 20);
    struct shard_world *w = replay_world();
    struct shard_peer *p = subscriber(w, "/default/a", REPLAY_CURSORS);
    char cursor[1024];
    const char *lines;

    replay_publish(w, "/default/a", 0, before);
    replay_last_cursor(shard_peer_lines(p), "cursor", cursor);
    for (int n = before; n < EVENTS; n++) {
        char own[32];

        /* Only the busy channel exceeds its window. */
        (void)snprintf(own, sizeof(own), "/default/c%d", n);
        replay_publish(
            w, splitmix_below(&random, 3) > 0 ? own : "/default/a", n, 1);
    }
    shard_world_retain(w, "default", 2);
    w->config.apis_hash = 1;
    p = shard_world_websocket(w);
    if (start != NULL) {
        replay_subscribe(p, "/default/*", start);
    } else {
        replay_after(p, "/default/*", cursor);
    }
    shard_world_settle(w);
    lines = shard_peer_lines(p);
    compare(p, lines, fates);
    shard_world_retain(w, "default", EVENTS); /* it regains all */
    w->config.apis_hash++;
    compare(p, lines, fates);
    shard_world_free(w);
}

TAP_CASE(whatever_a_replay_loses_no_verdict_is_wrong)
{
    size_t fates[READER_TRACE_PLACELESS + 1] = {0};

    for (uint64_t seed = 1; seed <= 60; seed++) {
        replay_with_losses(seed, fates);
    }
    tap_check(fates[READER_TRACE_SENT] > 0);
    tap_check(fates[READER_TRACE_BEFORE_REPLAY] > 0);
    tap_check(fates[READER_TRACE_PASSED] > 0);
    tap_check(fates[READER_TRACE_GAP] > 0);
    tap_check(fates[READER_TRACE_MAYBE_GAP] > 0);
    tap_check(fates[READER_TRACE_MAYBE_EXPIRED] > 0);
}

TAP_MAIN()
