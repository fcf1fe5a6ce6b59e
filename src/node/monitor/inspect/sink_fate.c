/* SPDX-License-Identifier: Apache-2.0 */
/* A cursor that has passed an event proves no delivery without the ledger. */
#include "src/node/monitor/inspect/sink_fate.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/sink/sink_call.h"
#include "src/node/sink/sink_outcome.h"
#include "src/node/sink/sink_redact.h"
#include "src/node/sink/sink_table.h"

#include <string.h>

enum rank {
    RANK_NOTHING,
    RANK_UNKNOWN,
    RANK_UNWORKED,
    RANK_STORED,             /* by the registry, which may lag */
    RANK_LIVE,               /* by the node that runs the sink */
    RANK_ACCEPTED,           /* by a successful request, on whichever node */
    RANK_PARKED,             /* a later delivery would have unparked it */
    RANK_ERASED = RANK_LIVE, /* older nodes have the same numbers */
};

struct fate {
    const char *state;
    enum rank rank;
    const char *message;
    uint64_t time_ms;
    uint64_t next_try_at_ms;
    const char *reason; /* may be NULL */
};

struct fate_query {
    struct sink_record record;
    const struct config_sink *config;
    struct sink_table_view view; /* zero if the table lacks the sink */
    struct vector_entry name;
    struct vector_entry sent; /* the name under which the sink sends it */
    struct bytes channel;
    char id[TEXT_UUID_LEN + 1];
    struct sink_parking parking;
    enum sink_decision decision;
    bool erased;
    bool superseded;
};

static struct fate fate_of(const char *state,
                           enum rank rank,
                           const char *message)
{
    return (struct fate){.state = state, .rank = rank, .message = message};
}

static struct fate unknown(const char *message)
{
    return fate_of("unknown", RANK_UNKNOWN, message);
}

static bool covers(const struct vector *v, struct vector_entry event)
{
    return vector_get(v, event.origin) >= event.sequence;
}

static struct fate parked(const struct fate_query *q)
{
    return (struct fate){
        .state = q->parking.skipped ? "skipped" : "parked",
        .rank = q->view.sender != NULL ? RANK_PARKED : RANK_STORED,
        .message = sink_record_has(&q->record, SINK_RECORD_RETRY, q->id)
                       ? "The event is parked, and an operator has asked the "
                         "sink to send it again."
                   : q->parking.time_ms == 0
                       ? "The event is parked. An admin can retry it."
                   : q->parking.skipped
                       ? "An operator skipped the event, so it is parked. "
                         "An admin can retry it."
                       : "The endpoint rejected the event, so it is parked. "
                         "An admin can retry it.",
        .time_ms = q->parking.time_ms,
        .reason = q->parking.reason[0] != '\0' ? q->parking.reason : NULL};
}

/* A sink with unconfirmed_after has passed the event, and this node knows of no
 * delivery. Only the run that skipped it can tell that no later run sent it. */
static struct fate passed_unsent(const struct fate_query *q)
{
    if (q->view.sender == NULL || q->decision == SINK_DECISION_UNKNOWN) {
        return unknown("The sink has passed the event, but no longer knows "
                       "whether it sent it or a subscriber had confirmed it.");
    }
    return q->decision == SINK_DECISION_CONFIRMED
               ? fate_of("confirmed",
                         RANK_LIVE,
                         "A subscriber confirmed the event, so the sink did "
                         "not send it.")
               : fate_of("unknown",
                         RANK_UNWORKED,
                         "A subscriber confirmed the event, but the sink may "
                         "have sent it before a restart, a rewind or a move to "
                         "another node.");
}

/* The sink has passed the event, and it is not parked now. */
static struct fate passed(const struct fate_query *q,
                          const struct sink_ledger *ledger,
                          enum rank rank)
{
    enum sink_ledger_entry entry =
        sink_ledger_find(ledger, q->sent, q->channel) == SINK_LEDGER_PARKED
            ? SINK_LEDGER_PARKED
            : sink_ledger_find(ledger, q->name, q->channel);
    struct fate f = fate_of(
        "dropped", rank, "An operator dropped the event while it was parked.");

    if (q->config->options.unconfirmed_after_ms > 0 &&
        (entry == SINK_LEDGER_DELIVERED || entry == SINK_LEDGER_FORGOTTEN ||
         (entry != SINK_LEDGER_PARKED &&
          q->decision != SINK_DECISION_UNKNOWN))) {
        return passed_unsent(q);
    }
    if (entry == SINK_LEDGER_DELIVERED && q->superseded) {
        return fate_of("superseded",
                       rank,
                       "A newer event has superseded it. The sink delivered "
                       "it if it kept up, and otherwise only the newest.");
    }
    if (entry == SINK_LEDGER_DELIVERED) {
        return fate_of("delivered", rank, "The sink delivered the event.");
    }
    f.time_ms = sink_record_dropped(&q->record, q->id);
    if (f.time_ms != 0 && entry != SINK_LEDGER_FORGOTTEN) {
        return f;
    }
    switch (entry) {
    case SINK_LEDGER_BEFORE_START:
        return fate_of(
            "before_start", rank, "The event precedes the sink's start.");
    case SINK_LEDGER_GAP:
        return fate_of("gap",
                       rank,
                       "The log no longer had the event when the sink read "
                       "it, so the endpoint gets a gap instead. No earlier "
                       "delivery is recorded.");
    case SINK_LEDGER_GAP_UNSURE:
        return unknown(
            "The event lies within a gap that the sink reported. It "
            "is lost unless the sink delivered it earlier, as before "
            "a restart, a rewind or a move to another node.");
    case SINK_LEDGER_PARKED:
        return unknown("The event was parked and no longer is. No record "
                       "shows a delivery, so it was probably dropped.");
    case SINK_LEDGER_DELIVERED:
    case SINK_LEDGER_FORGOTTEN:
        break;
    }
    return unknown("The sink's cursor has passed the event, but its records "
                   "do not reach back far enough to prove a delivery.");
}

static bool is_event(const struct fate_query *q, const struct sink_item *item)
{
    const struct vector_entry *name = item->named ? &q->sent : &q->name;

    return item->event->sequence == name->sequence &&
           item->event->origin == name->origin;
}

/* A failed batch of the event's channel, or NULL. */
static const struct sink_batch *failed_batch(const struct fate_query *q,
                                             const struct sink_lane *lane,
                                             bool *ret_has_event)
{
    const struct sink_batch *found = NULL;

    list_each(node, &q->view.sender->batches.failed)
    {
        const struct sink_batch *b = sink_batch_at(node);

        for (size_t i = 0; i < b->count; i++) {
            found = b->items[i]->lane == lane ? b : found;
            *ret_has_event |= is_event(q, b->items[i]);
        }
    }
    return found;
}

static struct fate pending(const struct fate_query *q,
                           const struct sink_lane *lane)
{
    const struct sink_sender *s = q->view.sender;
    bool failed = false;
    const struct sink_batch *b = failed_batch(q, lane, &failed);
    struct fate f = fate_of(
        failed ? "retrying" : "pending",
        RANK_LIVE,
        s->paused   ? "The sink is paused. It sends the event when an admin "
                      "resumes it."
        : failed    ? "The last request with this event failed, and the sink "
                      "will send it again."
        : b != NULL ? "The event waits for a failed request of its channel to "
                      "be retried."
                    : "The event waits in the sink's queue, or its request "
                      "has no response yet.");

    f.next_try_at_ms = b != NULL ? sink_outcome_retry_ms(s, b) : 0;
    return f;
}

static const struct sink_item *find_item(const struct fate_query *q,
                                         const struct sink_lane *lane)
{
    list_each(node, &lane->items)
    {
        if (is_event(q, list_entry(node, struct sink_item, in_lane))) {
            return list_entry(node, struct sink_item, in_lane);
        }
    }
    return NULL;
}

/* A blocked channel holds the cursor back, but the queue knows what the other
 * channels have finished. */
static struct fate by_sender(const struct fate_query *q)
{
    const struct sink_sender *s = q->view.sender;
    const struct sink_lane *lane =
        (void *)map_find(&s->queue.lanes, q->channel);
    const struct sink_item *item = lane != NULL ? find_item(q, lane) : NULL;

    if (item == NULL && covers(&s->queue.read, q->name) &&
        (lane == NULL || lane->had == NULL || covers(lane->had, q->name))) {
        return passed(q, &s->ledger, RANK_LIVE);
    }
    if (item != NULL ? item->held : s->queue.holds) {
        return fate_of(
            "waiting",
            RANK_LIVE,
            "The sink has not decided yet. After unconfirmed_after, "
            "it sends the event unless a subscriber has confirmed it.");
    }
    return pending(q, lane);
}

static struct fate by_cursor(const struct fate_query *q)
{
    CLEANUP(sink_ledger_done) struct sink_ledger ledger = {0};
    struct sink_cursor cursor;
    struct sink_lease lease;

    if (!sink_record_cursor(&q->record, &cursor)) {
        return unknown("The sink has not started yet.");
    }
    if (covers(&cursor.at, q->name)) {
        sink_record_ledger(&q->record, &q->config->options, &cursor, &ledger);
        return passed(q, &ledger, RANK_STORED);
    }
    (void)sink_record_lease(&q->record, &lease);
    if (lease.node != 0 && lease.node != q->record.shard->options.node) {
        return fate_of("unknown",
                       RANK_NOTHING,
                       "The sink's saved cursor has not passed the event, and "
                       "the node that runs the sink did not report on it.");
    }
    return fate_of("pending",
                   RANK_UNWORKED,
                   "No node runs the sink at the moment, and its saved cursor "
                   "has not passed the event.");
}

static const struct sink_attempt *last_attempt(const struct fate_query *q,
                                               bool success)
{
    return q->view.attempts != NULL
               ? sink_attempts_last(q->view.attempts, q->sent, success)
               : NULL;
}

static struct fate judge(struct fate_query *q)
{
    struct event *event = sink_record_parked(&q->record, q->id, &q->parking);
    const struct sink_attempt *a = last_attempt(q, true);
    bool unconfirmed = q->decision == SINK_DECISION_DELIVERED;
    struct fate f;

    if (event != NULL) {
        event_unref(event);
        return parked(q);
    }
    if (unconfirmed || (a != NULL && !(q->erased && a->has_null))) {
        f = fate_of(
            "delivered",
            RANK_ACCEPTED,
            unconfirmed
                ? "The sink found no confirmation, so it delivered the event."
                : "The sink delivered the event.");
        f.time_ms = a != NULL ? a->time_ms + a->duration_ms : 0;
        return f;
    }
    if (q->erased) {
        return fate_of("erased",
                       RANK_ERASED,
                       "The event was erased, so the sink does not send it. "
                       "It may have delivered it before that. With keep = "
                       "latest, it sends null in its place.");
    }
    if (q->config->error != NULL) {
        return fate_of("unknown",
                       RANK_NOTHING,
                       "This release cannot read the sink's definition.");
    }
    if (event_is_engine(q->name.sequence) &&
        !vector_knows(&q->record.shard->fanout->vector, q->name.origin)) {
        return unknown("The log does not list the event's partition, so the "
                       "sink's cursor says nothing about it.");
    }
    f = q->view.sender != NULL ? by_sender(q) : by_cursor(q);
    a = last_attempt(q, false);
    if (a != NULL && strcmp(f.state, "retrying") == 0) {
        f.reason = a->reason;
    }
    return f;
}

static void print_attempts(const struct fate_query *q,
                           bool admin,
                           struct buffer *out)
{
    const struct sink_attempt *found[2 * SINK_ATTEMPTS_MAX];
    const struct sink_attempts *all = q->view.attempts;
    size_t count = 0;

    for (size_t i = 0; all != NULL && i < sink_attempts_count(all); i++) {
        const struct sink_attempt *a = sink_attempts_at(all, i);
        size_t k = count;

        if (sink_attempts_has(a, q->sent)) {
            for (count++; k > 0 && found[k - 1]->number < a->number; k--) {
                found[k] = found[k - 1];
            }
            found[k] = a;
        }
    }
    json_edit_number(out, "attempt_count", count);
    buffer_text(out, ",\"attempts\":[");
    for (size_t i = 0; i < count && i < SINK_FATE_ATTEMPTS_MAX &&
                       out->len < SINK_FATE_DETAIL_BYTES_MAX;
         i++) {
        json_edit_next(out);
        sink_attempts_print(found[i],
                            q->record.shard->options.node,
                            admin ? SINK_ATTEMPTS_REASON
                                  : SINK_ATTEMPTS_REDACTED,
                            out);
    }
    buffer_u8(out, ']');
}

static void print_fate(struct fate_query *q, bool admin, struct buffer *out)
{
    struct fate f = judge(q);

    json_edit_next(out);
    buffer_printf(out, "{\"name\":\"%s\"", q->record.name);
    json_edit_text(out, "state", f.state);
    json_edit_text(out, "message", f.message);
    json_edit_number(out, "rank", f.rank);
    if (f.time_ms != 0) {
        json_edit_number(out, "time_ms", f.time_ms);
    }
    if (f.next_try_at_ms != 0) {
        json_edit_number(out, "next_try_at_ms", f.next_try_at_ms);
    }
    if (f.reason != NULL && out->len < SINK_FATE_DETAIL_BYTES_MAX) {
        sink_redact_reason(bytes_text(f.reason), admin, out);
    }
    print_attempts(q, admin, out);
    buffer_u8(out, '}');
}

/* A definition that cannot be read may match. */
static bool matches(const struct config_sink *config, struct bytes channel)
{
    return config->error != NULL ||
           sink_options_covers(&config->options, channel);
}

bool sink_fate_next(struct shard *shard,
                    const struct sink_fate_event *event,
                    size_t *index,
                    struct buffer *out)
{
    struct fate_query q = {.name = {event->origin, event->sequence},
                           .channel = event->channel,
                           .superseded = event->superseded};
    uint8_t id[16];

    if (shard->sinks == NULL || event->channel.len == 0) {
        return false;
    }
    do {
        q.config = sink_record_each(shard, index, &q.record);
    } while (q.config != NULL && !matches(q.config, event->channel));
    if (q.config == NULL) {
        return false;
    }
    q.sent = sink_call_name_of(&q.record, event->key_digest, q.name);
    event_uuid(q.sent.origin, q.sent.sequence, id);
    text_uuid(id, q.id);
    q.erased = event->erased || erasure_table_covers_ever(
                                    sink_record_erasures(&q.record),
                                    &(struct erasure_event){event->channel,
                                                            event->origin,
                                                            event->sequence,
                                                            event->key_digest,
                                                            event->time_ms});
    (void)sink_table_find(shard, q.record.name, &q.view);
    if (q.view.attempts != NULL) {
        const struct sink_decisions *d = &q.view.attempts->decisions;

        q.decision = (enum sink_decision)larger(sink_decisions_find(d, q.name),
                                                sink_decisions_find(d, q.sent));
    }

    /* A sender with another definition is about to be replaced. */
    if (q.view.hash != q.config->hash) {
        q.view.sender = NULL;
    }
    print_fate(&q, event->admin, out);
    return true;
}
