/* SPDX-License-Identifier: Apache-2.0 */
/* A batch that waits for a retry holds no slot, only its channels. */
#include "src/node/sink/sink_sender.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/text.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/shard_options.h"
#include "src/node/sink/sink_blame.h"
#include "src/node/sink/sink_call.h"
#include "src/node/sink/sink_outcome.h"

#include <stdio.h>
#include <string.h>

#define TELL_FAILURE_INTERVAL_MS 60000
#define TELL_RECOVERY_INTERVAL_MS 10000

void sink_sender_init(struct sink_sender *s,
                      const struct sink_record *record,
                      const struct sink_options *options,
                      const struct sink_cursor *cursor)
{
    uint64_t seed = record->shard->options.seed;

    *s = (struct sink_sender){
        .record = record,
        .options = options,
        .backend = backend_new(record->name, "sink", &options->backend),
        .due_ms = MOMENT_NEVER,
        .delivered = cursor->delivered,
        .gaps = cursor->gaps,
    };
    sink_record_ledger(record, options, cursor, &s->ledger);
    sink_record_totals(record, s->totals);
    sink_queue_init(&s->queue, &cursor->at, seed);
    s->queue.log = &record->shard->options.lookup;
    sink_batch_init(&s->batches, &s->queue);
    sink_pace_init(
        &s->pace, options, hash_seeded(bytes_text(record->name), seed));
}

void sink_sender_done(struct sink_sender *s)
{
    sink_batch_done(&s->batches);
    sink_queue_done(&s->queue);
    sink_check_done(&s->check);
    sink_ledger_done(&s->ledger);
    buffer_done(&s->values.late);
    backend_unref(s->backend);
}

static uint64_t now_of(const struct sink_sender *s)
{
    return s->record->shard->now.mono_ms;
}

static void tell(const struct sink_sender *s,
                 enum shard_news news,
                 const char *text)
{
    shard_tell(s->record->shard, news, s->record->name, text);
}

static enum sink_pace_kind kind_of(const struct sink_batch *b)
{
    return b->past.failures > 0 ? SINK_PACE_RETRY : SINK_PACE_FIRST;
}

static void finish(struct sink_sender *s, struct sink_batch *b)
{
    const struct sink_item *first = b->items[0];

    s->gaps += first->event->channel.len == 0 && first->number > 0;
    sink_batch_finish(&s->batches, b);
    if (list_empty(&s->batches.failed)) {
        s->failure[0] = '\0';
        s->check.unanswered = 0;
    }
}

/* Any event may be parked from an earlier try, by this node or another. */
static void deliver(struct sink_sender *s, struct sink_batch *b)
{
    struct event *last = b->items[b->count - 1]->event;
    bool any_parked = sink_record_any(s->record, SINK_RECORD_PARKED);

    for (size_t i = 0; i < b->count; i++) {
        sink_ledger_delivered(&s->ledger, b->items[i]->event);
        if (any_parked || b->items[i]->number == 0) {
            sink_record_unpark(s->record, b->items[i]->event);
        }
    }
    if (last->channel.len > 0) {
        s->delivered += b->count;
        shard_count(s->record->shard, sink_events, b->count);
        event_unref(s->check.sample);
        s->check.sample = event_ref(last);
    }
    s->success_ms = s->record->shard->now.wall_ms;
    s->parked_run = 0;
    s->check.unanswered = 0;
    finish(s, b);
    s->recovered = list_empty(&s->batches.failed);
}

static void take_success(struct sink_sender *s, struct sink_batch *b)
{
    enum sink_pace_kind kind = kind_of(b);

    s->accepted = larger(s->accepted, b->request);
    sink_pace_grow(&s->pace, b->count, now_of(s) - b->sent_ms);
    deliver(s, b);
    sink_pace_succeeded(&s->pace, kind, !s->recovered);
}

static bool can_park(const struct sink_sender *s, const struct sink_batch *b)
{
    char id[TEXT_UUID_LEN + 1];

    sink_record_id(b->items[0]->event, id);
    return sink_record_can_park(
        s->record, id, b->past.skipped ? SIZE_MAX : s->options->parked_max);
}

/* False: there is no room, or the event is erased. It is in the registry before
 * the cursor passes it. */
static bool park(struct sink_sender *s, struct sink_batch *b)
{
    const struct sink_item *item = b->items[0];
    bool skipped = b->past.skipped;
    char id[TEXT_UUID_LEN + 1];

    if (sink_batch_has_erased(b, sink_record_erasures(s->record)) ||
        (item->event->blank != EVENT_NOT_BLANK && !skipped)) {
        return false; /* the erasure would remove it from the parked events */
    }
    sink_record_id(item->event, id);
    if (item->number == 0) {
        sink_record_remove(s->record, SINK_RECORD_RETRY, id);
    } else if (can_park(s, b)) {
        sink_outcome_parked(s, b);
        s->parked_run++;
    } else {
        (void)snprintf(s->failure,
                       sizeof(s->failure),
                       "the response has status %d, and parked_max is reached",
                       b->past.status);
        return false;
    }
    tell(s, SHARD_SINK_PARKED, skipped ? "skipped by an operator" : s->failure);
    finish(s, b);
    return true;
}

/* The effects of any failed request on the sink as a whole. */
static void note_failure(struct sink_sender *s,
                         enum sink_pace_kind kind,
                         const struct call *call)
{
    shard_count(s->record->shard, sink_failures, 1);
    sink_pace_failed(&s->pace, kind, now_of(s), sink_blame_outage(call));
    s->recovered = false;
    if (!s->told_failure || now_of(s) >= s->tell_failure_ms) {
        s->told_failure = true;
        s->tell_failure_ms = now_of(s) + TELL_FAILURE_INTERVAL_MS;
        tell(s, SHARD_SINK_FAILED, s->failure);
    }
    if (call->status == 410 && !s->paused) {
        s->paused = true;
        sink_record_put(
            s->record, SINK_RECORD_PAUSED, "", bytes_text(s->failure));
        tell(s, SHARD_SINK_PAUSED, s->failure);
    }
}

/* After one failure that blames nothing, the same request is repeated. */
static void defer(struct sink_sender *s,
                  struct sink_batch *b,
                  const struct call *call)
{
    size_t parts = sink_blame_refusal(b, call) || b->past.failures > 1 ? 2 : 1;
    uint64_t due_ms = larger(now_of(s), s->pace.hold_ms);

    b->past.asked = call->retry_after_ms > 0 && sink_batch_is_lone(b);
    if (b->past.asked) {
        due_ms = now_of(s) + smaller(call->retry_after_ms, SINK_WAIT_MS_MAX);
    } else if (now_of(s) + call->retry_after_ms > due_ms) {
        parts = 2; /* to find out which channels must wait that long */
    }
    if (sink_blame_timeout(call, now_of(s) - b->sent_ms) ||
        call->status == 413) {
        sink_pace_shrink(&s->pace, b->count);
        parts = 4;
    }
    if (parts > 1 && b->count > 1) {
        b->past.waits = 0;
        b->past.suspect = false;
    }
    /* Other channels go first after Retry-After, to show whom it meant. */
    due_ms += sink_pace_backoff_ms(&s->pace, b->past.waits++);
    sink_batch_defer(&s->batches, b, parts, due_ms);
}

static void take_failure(struct sink_sender *s,
                         struct sink_batch *b,
                         const struct call *call)
{
    struct sink_batch_past *past = &b->past;
    bool lone = sink_batch_is_lone(b);
    bool checked = past->checked;
    enum sink_blame blame =
        sink_blame_event(b, call, s->options->tries_max, s->parked_run);

    note_failure(s, kind_of(b), call);
    if (s->latest) {
        sink_values_failed(s, b, call);
    }
    if (past->failures++ == 0) {
        s->first_failed = true;
    } else {
        /* Retries that hang get at most half of a contended slot's time. */
        s->retry_ms = now_of(s) + (now_of(s) - b->sent_ms);
    }
    past->lone_failures += lone;
    past->status = (uint16_t)call->status;
    past->failed_after = s->requests;
    past->suspect |= past->vouched;
    if (!lone || !past->suspect) {
        sink_pace_hold(&s->pace,
                       now_of(s),
                       call->retry_after_ms,
                       past->lone_failures == (unsigned)lone);
    }
    if (s->record->shard->options.clustered) {
        sink_check_suspect_node(&s->check, b, call, now_of(s));
    }
    if (checked && sink_blame_refusal(b, call) && can_park(s, b)) {
        sink_call_name(s, sink_queue_behind(b->items[0]));
        sink_check_look_ahead(&s->check, b);
    }
    if (blame == SINK_BLAME_CHECK) {
        sink_check_want(&s->check, b, s->options);
    }
    if ((blame != SINK_BLAME_PARK && !past->skipped) || !park(s, b)) {
        defer(s, b, call);
    }
}

static void on_answer(void *owner, const struct call *call)
{
    struct sink_batch *b = owner;
    struct sink_sender *s = b->sender;

    s->call_count--;
    if (b->request == s->pace.reserved) {
        s->pace.reserved = 0;
    }
    if (s->backend->options.engine != NULL && b->past.failures == 0) {
        sink_call_report(s->record, call);
    }
    if (sink_batch_has_erased(b, sink_record_erasures(s->record))) {
        s->erased_edition = 0; /* it was out of reach */
    }
    sink_outcome_batch(s, b, call);
    if (call_invoked(call, s->failure)) {
        take_success(s, b);
    } else {
        take_failure(s, b, call);
    }
    s->answered(s);
}

/* The look-ahead has delivered the event behind the blocking one. */
static void overtake(struct sink_sender *s, const struct event *ahead)
{
    struct sink_batch *b = sink_batch_before(&s->batches, ahead);

    if (b != NULL && park(s, b) &&
        (b = sink_batch_take_event(&s->batches, ahead)) != NULL) {
        deliver(s, b);
    }
}

/* Nothing else was sent meanwhile, so the check has the latest number. */
static void on_checked(void *owner, const struct call *call)
{
    struct sink_sender *s = owner;
    char failure[CALL_FAILURE_BYTES_MAX];
    bool accepted = call_invoked(call, failure);

    s->call_count--;
    sink_outcome_check(s, call);
    if (accepted) {
        s->accepted = s->check.empty ? s->accepted : s->requests;
        overtake(s, s->check.ahead);
        sink_pace_succeeded(&s->pace, SINK_PACE_RETRY, !s->recovered);
    } else {
        shard_count(s->record->shard, sink_failures, 1);
        sink_pace_failed(
            &s->pace, SINK_PACE_RETRY, now_of(s), sink_blame_outage(call));
        sink_pace_hold(&s->pace, now_of(s), call->retry_after_ms, false);
    }
    sink_check_end(&s->check, call, accepted, now_of(s));
    s->answered(s);
}

/* Without a batch, the request is the check. */
static void send_events(struct sink_sender *s,
                        struct sink_batch *b,
                        const struct event *const *events,
                        size_t count)
{
    struct call_table *calls = &s->record->shard->calls;
    struct call *call = b != NULL ? call_new(calls, s->backend, on_answer, b)
                                  : call_new(calls, s->backend, on_checked, s);
    enum sink_pace_kind kind = b != NULL ? kind_of(b) : SINK_PACE_RETRY;

    if (count == 0) {
        event_uuid(event_origin_new(s->pace.random),
                   event_sequence_next(0, s->record->shard->now.wall_ms),
                   call->id);
    }
    call->is_write = true;
    call->of_values = s->latest; /* a gap alone does not show that */
    sink_call_fill(s->record, s->options->format, events, count, call);
    s->call_count++;
    s->requests++;
    s->retry_next = kind == SINK_PACE_FIRST;
    sink_pace_sent(&s->pace, kind, now_of(s));
    shard_count(s->record->shard, sink_requests, 1);
}

static void send_batch(struct sink_sender *s, struct sink_batch *b)
{
    AUTO_FREE const struct event **events =
        alloc_array_zero(b->count, sizeof(const struct event *));

    for (size_t i = 0; i < b->count; i++) {
        sink_call_name(s, b->items[i]);
        events[i] = b->items[i]->event;
    }
    send_events(s, b, events, b->count);
    b->sender = s;
    b->request = s->requests;
    b->sent_ms = now_of(s);
    b->past.vouched =
        b->past.failures > 0 && s->accepted > b->past.failed_after;
}

/* Whether that time has come; else it is waited for. */
static bool is_due(struct sink_sender *s, uint64_t ms)
{
    if (ms <= now_of(s)) {
        return true;
    }
    s->due_ms = smaller(s->due_ms, ms);
    return false;
}

/* A check directly follows the failure that asked for it. It is left out while
 * its channel is in flight, which gives the same evidence. */
static void send_check(struct sink_sender *s)
{
    const struct event *event = sink_check_event(&s->check);
    bool busy = event != NULL && sink_batch_sends(&s->batches, event->channel);

    if (busy || s->queue.closing) {
        sink_check_end(&s->check, NULL, false, now_of(s));
    } else if (s->call_count < s->options->backend.concurrency_max &&
               is_due(s, sink_pace_allowed_ms(&s->pace))) {
        sink_check_sent(&s->check, now_of(s));
        send_events(s, NULL, &event, event != NULL);
    }
}

static bool send_retry(struct sink_sender *s)
{
    uint64_t due_ms = sink_batch_due_ms(&s->batches, now_of(s));
    enum sink_pace_hope hope =
        sink_batch_untried(&s->batches) ? SINK_PACE_UNTRIED : SINK_PACE_FAILED;
    struct sink_batch *b;

    due_ms = larger(due_ms, sink_pace_next_ms(&s->pace, SINK_PACE_RETRY, hope));
    if (s->queue.closing || !is_due(s, due_ms)) {
        return false;
    }
    b = sink_batch_retry(&s->batches,
                         s->pace.events_max,
                         sink_pace_probes(&s->pace, SINK_PACE_RETRY));
    send_batch(s, b);
    return true;
}

/* After a first try has failed, the next is mostly the newest channel alone,
 * which is the least likely to share the fault. */
static size_t choose_first(struct sink_sender *s, bool fresh)
{
    bool probe = sink_pace_probes(&s->pace, SINK_PACE_FIRST);
    bool detour = (fresh && probe) || s->first_failed;

    s->first_failed = false;
    if (sink_pace_in_reserve(&s->pace)) {
        s->pace.reserved = s->requests + 1;
    } else if (!detour || ++s->detours % 4 == 0) {
        return probe ? 1 : s->pace.events_max;
    }
    s->fresh_number = s->queue.last_number;
    return sink_queue_prefer_newest(&s->queue, s->pace.events_max);
}

static bool send_first(struct sink_sender *s)
{
    const struct sink_options *o = s->options;
    struct sink_queue *q = &s->queue;
    bool full = q->closing || sink_queue_full(q) ||
                q->waiting_count >= s->pace.events_max ||
                q->waiting_bytes >= o->batch_bytes_max;
    const struct sink_item *next = sink_queue_next(q);
    uint64_t due_ms;
    bool fresh;

    if (next == NULL && list_empty(&s->batches.first_tries)) {
        sink_queue_pass_gap(q);
        next = sink_queue_next(q);
    }
    if (next == NULL) {
        return false;
    }
    fresh = sink_queue_newest(q)->number > s->fresh_number;
    due_ms = sink_pace_next_ms(
        &s->pace, SINK_PACE_FIRST, fresh ? SINK_PACE_FRESH : SINK_PACE_UNTRIED);
    if (!is_due(s,
                larger(due_ms, full ? 0 : next->read_ms + o->batch_wait_ms))) {
        return false;
    }
    send_batch(s,
               sink_batch_take(
                   &s->batches, choose_first(s, fresh), o->batch_bytes_max));
    return true;
}

void sink_sender_pump(struct sink_sender *s)
{
    bool sent = !s->paused;

    s->due_ms = MOMENT_NEVER;
    s->pace.blocked = s->batches.waiting.count + s->batches.due.count;
    if (s->recovered && s->told_failure && is_due(s, s->tell_recovery_ms)) {
        s->told_failure = false;
        s->tell_recovery_ms = now_of(s) + TELL_RECOVERY_INTERVAL_MS;
        tell(s, SHARD_SINK_RECOVERED, "no retries are pending");
    }
    if (sent && s->check.state == SINK_CHECK_WANTED) {
        send_check(s);
    }
    while (sent && s->check.state == SINK_CHECK_NONE) {
        sent = s->retry_next && now_of(s) >= s->retry_ms
                   ? send_retry(s) || send_first(s)
                   : send_first(s) || send_retry(s);
    }
}

void sink_sender_wake(struct sink_sender *s)
{
    sink_pace_wake(&s->pace);
    sink_batch_wake(&s->batches);
}

void sink_sender_pause(struct sink_sender *s, bool paused)
{
    if (s->paused && !paused) {
        sink_sender_wake(s);
    }
    s->paused = paused;
}

void sink_sender_skip(struct sink_sender *s, const char *id)
{
    list_each_safe(node, &s->batches.failed)
    {
        struct sink_batch *b = sink_batch_at(node);
        char own[TEXT_UUID_LEN + 1];

        sink_record_id(b->items[0]->event, own);
        if (b->count == 1 && (id == NULL || strcmp(id, own) == 0)) {
            b->past.skipped = true;
            if (!sink_batch_in_flight(b)) {
                (void)park(s, b);
            }
        }
    }
}
