/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing here affects which events a sink sends. */
#include "src/node/sink/sink_outcome.h"

#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/sink/sink_event.h"

#include <stdio.h>
#include <string.h>

static struct sink_attempt *add_attempt(struct sink_sender *s,
                                        const struct call *call,
                                        size_t count,
                                        uint64_t sent_ms)
{
    struct sink_attempt *a = sink_attempts_add(s->attempts, call, count);
    struct moment now = s->record->shard->now;

    a->duration_ms = now.mono_ms - sent_ms;
    a->time_ms = now.wall_ms - smaller(a->duration_ms, now.wall_ms);
    s->totals[a->result]++;
    return a;
}

static void set_event(const struct sink_sender *s,
                      struct sink_attempt *a,
                      size_t index,
                      const struct event *event)
{
    sink_attempts_set_event(a, index, event);
    if (s->queue.holds && a->result == SINK_RESULT_SUCCESS) {
        sink_decisions_add(
            &s->attempts->decisions, event, SINK_DECISION_DELIVERED);
    }
}

void sink_outcome_batch(struct sink_sender *s,
                        const struct sink_batch *b,
                        const struct call *call)
{
    struct sink_attempt *a = add_attempt(s, call, b->count, b->sent_ms);

    a->kind = b->items[0]->event->channel.len == 0 ? "gap"
              : b->items[0]->number == 0           ? "parked"
              : b->past.failures > 0               ? "retry"
                                                   : "first";
    for (size_t i = 0; i < b->count; i++) {
        set_event(s, a, i, b->items[i]->event);
    }
}

void sink_outcome_check(struct sink_sender *s, const struct call *call)
{
    const struct sink_check *c = &s->check;
    struct sink_attempt *a = add_attempt(s, call, !c->empty, c->sent_ms);

    a->kind = "check";
    if (!c->empty) {
        set_event(s, a, 0, c->sent);
    }
}

/* The sender's `failure` may be that of another channel. */
void sink_outcome_parked(struct sink_sender *s, const struct sink_batch *b)
{
    const struct event *event = b->items[0]->event;
    const struct sink_attempt *last = sink_attempts_last(
        s->attempts,
        (struct vector_entry){event->origin, event->sequence},
        false);
    struct sink_parking parking = {.status = b->past.status,
                                   .time_ms = s->record->shard->now.wall_ms,
                                   .skipped = b->past.skipped};

    if (last != NULL) {
        (void)snprintf(
            parking.reason, sizeof(parking.reason), "%s", last->reason);
    } else if (parking.status != 0) {
        (void)snprintf(parking.reason,
                       sizeof(parking.reason),
                       "the response has status %u",
                       parking.status);
    } else {
        (void)snprintf(parking.reason, sizeof(parking.reason), "no response");
    }
    sink_record_put_parked(s->record, event, &parking);
    sink_ledger_parked(&s->ledger, event);
}

struct event *sink_outcome_gap(struct sink_sender *s,
                               const struct answer_gap *gap,
                               struct bytes channel)
{
    struct shard *shard = s->record->shard;

    if (strcmp(gap->reason, "erased") == 0) {
        return NULL;
    }
    shard_count(shard, sink_gaps, 1);
    shard_tell(shard, SHARD_SINK_GAP, s->record->name, gap->reason);
    sink_ledger_gap(&s->ledger, &gap->from.at, &gap->to.at, channel);
    return sink_event_of_gap(gap, shard->now.wall_ms);
}

static uint64_t wall_time(const struct sink_sender *s, uint64_t mono_ms)
{
    struct moment now = s->record->shard->now;

    return s->paused || mono_ms == MOMENT_NEVER
               ? 0
               : now.wall_ms + (mono_ms - smaller(mono_ms, now.mono_ms));
}

uint64_t sink_outcome_retry_ms(const struct sink_sender *s,
                               const struct sink_batch *b)
{
    uint64_t next_ms =
        sink_pace_next_ms(&s->pace, SINK_PACE_RETRY, SINK_PACE_FAILED);

    return sink_batch_in_flight(b)
               ? 0
               : wall_time(s, larger(next_ms, b->due ? 0 : b->turn.due));
}

static struct sink_blocker blocker_of(const struct sink_batch *b)
{
    const struct event *event = b->items[0]->event;
    struct sink_blocker blocker = {.status = b->past.status,
                                   .failures = b->past.failures};

    sink_record_id(event, blocker.id);
    memcpy(blocker.channel,
           event->channel.data,
           smaller(event->channel.len, sizeof(blocker.channel) - 1));
    return blocker;
}

/* Keep the oldest, in order: identifiers sort by time. */
static void add_blocker(struct sink_lease *lease, struct sink_blocker blocker)
{
    size_t i = lease->blocker_count;

    lease->blocked_count++;
    lease->blocker_count = smaller(i + 1, SINK_RECORD_BLOCKERS_MAX);
    for (; i > 0 && strcmp(blocker.id, lease->blockers[i - 1].id) < 0; i--) {
        if (i < SINK_RECORD_BLOCKERS_MAX) {
            lease->blockers[i] = lease->blockers[i - 1];
        }
    }
    if (i < SINK_RECORD_BLOCKERS_MAX) {
        lease->blockers[i] = blocker;
    }
}

void sink_outcome_waits(const struct sink_sender *s, struct sink_lease *ret)
{
    const struct heap_node *next = heap_first(&s->batches.waiting);
    uint64_t now_ms = s->record->shard->now.mono_ms;
    uint64_t next_ms =
        sink_pace_next_ms(&s->pace, SINK_PACE_RETRY, SINK_PACE_FAILED);
    uint64_t hold_ms = s->pace.hold_ms;

    if (s->batches.due.count == 0) {
        next_ms = larger(next_ms, next != NULL ? next->due : MOMENT_NEVER);
    }
    if (next_ms != MOMENT_NEVER) {
        ret->next_try_ms = next_ms - smaller(next_ms, now_ms);
        ret->next_try_at_ms = wall_time(s, next_ms);
    }
    list_each(node, &s->batches.failed)
    {
        const struct sink_batch *b = sink_batch_at(node);

        if (b->count == 1) {
            add_blocker(ret, blocker_of(b));
        }
        if (b->past.asked && !b->due && !sink_batch_in_flight(b)) {
            hold_ms = larger(hold_ms, b->turn.due);
        }
    }
    ret->retry_after_ms = hold_ms - smaller(hold_ms, now_ms);
}
