/* SPDX-License-Identifier: Apache-2.0 */
/* Positions decide whether an event was sent. Times only choose the words. */
#include "src/node/explain/explain_subscription.h"

#include "base/check.h"
#include "src/node/client/client_record.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/replay_trace.h"
#include "src/node/fanout/subscription.h"
#include "src/node/presence/connection_record.h"
#include "src/node/resume/resume_session.h"

#include <string.h>

struct judging {
    const struct explain_subject *subject;
    const struct client_record *record;
    const struct connection_subscription *subscription;
    struct explain_finding *finding;
};

static struct explain_verdict *find(const struct judging *q,
                                    const char *code,
                                    enum explain_weight weight,
                                    const char *message)
{
    static const enum explain_level levels[] = {
        [EXPLAIN_WEIGHT_UNRELATED] = EXPLAIN_INFO,
        [EXPLAIN_WEIGHT_NOT_SUBSCRIBED] = EXPLAIN_BAD,
        [EXPLAIN_WEIGHT_MISSED] = EXPLAIN_BAD,
        [EXPLAIN_WEIGHT_UNKNOWN] = EXPLAIN_UNKNOWN,
        [EXPLAIN_WEIGHT_PENDING] = EXPLAIN_WAITING,
        [EXPLAIN_WEIGHT_SENT] = EXPLAIN_GOOD,
        [EXPLAIN_WEIGHT_CONFIRMED] = EXPLAIN_GOOD,
    };

    q->finding->weight = weight;
    explain_words_set(
        &q->finding->verdict, code, levels[weight], "%s", message);
    return &q->finding->verdict;
}

static void unknown(const struct judging *q, const char *message)
{
    (void)find(q, "unknown", EXPLAIN_WEIGHT_UNKNOWN, message);
}

static void add_end(const struct judging *q)
{
    const struct client_record *r = q->record;

    if (r->ended_ms == 0) {
        return;
    }
    explain_words_add(&q->finding->verdict,
                      " The %s ended at %s (%s)%s%.*s.",
                      r->kind == CLIENT_RECORD_UNSUBSCRIBED ? "subscription"
                                                            : "connection",
                      explain_words_time(r->ended_ms).text,
                      r->reason != NULL ? r->reason : "unknown",
                      r->message.len > 0 ? ": " : "",
                      (int)r->message.len,
                      r->message.len > 0 ? (const char *)r->message.data : "");
}

/* A replay reads only what the namespace's present source has. */
static bool source_changed(const struct explain_subject *s)
{
    const struct namespace_rules *rules = shard_rules_of(s->shard, s->channel);
    size_t partition;

    return rules != NULL &&
           rules->source != explain_event_source(
                                s->event, s->shard->options.config, &partition);
}

static void judge_sent(const struct judging *q, bool confirmed)
{
    const struct client_record *r = q->record;
    bool closed = r->kind == CLIENT_RECORD_CLOSED;

    if (source_changed(q->subject)) {
        unknown(q,
                "The subscription is past the event, but the namespace's "
                "source has changed, and a replay skips earlier events.");
    } else if (confirmed) {
        (void)find(q,
                   "confirmed",
                   EXPLAIN_WEIGHT_CONFIRMED,
                   "The event was sent, and the client confirmed it by "
                   "responding to a later ping.");
    } else if (r->unsent_bytes == 0) {
        (void)find(q,
                   "sent",
                   EXPLAIN_WEIGHT_SENT,
                   "The event was written to the connection's socket, which "
                   "does not prove that the client read it.");
        add_end(q);
    } else {
        explain_words_add(
            find(q,
                 r->kind == CLIENT_RECORD_OPEN ? "buffered" : "unknown",
                 r->kind == CLIENT_RECORD_OPEN ? EXPLAIN_WEIGHT_PENDING
                                               : EXPLAIN_WEIGHT_UNKNOWN,
                 "The event was put into the connection's send buffer."),
            " It may be among the %u bytes that the client %s.",
            (unsigned)r->unsent_bytes,
            closed                          ? "never took"
            : r->kind == CLIENT_RECORD_OPEN ? "has not taken yet"
                                            : "had not taken at the end");
        add_end(q);
    }
}

static void judge_ended(const struct judging *q)
{
    const struct client_record *r = q->record;
    bool slow = r->reason != NULL && strcmp(r->reason, "slow_consumer") == 0;
    bool earlier = r->ended_ms < q->subject->time_ms;

    (void)find(q,
               slow                                    ? "slow_consumer"
               : r->kind == CLIENT_RECORD_UNSUBSCRIBED ? "ended_before"
                                                       : "closed_before",
               earlier ? EXPLAIN_WEIGHT_NOT_SUBSCRIBED : EXPLAIN_WEIGHT_MISSED,
               earlier ? "The event came after the subscription had ended."
                       : "The subscription had not reached the event yet.");
    q->finding->time_ms = r->ended_ms;
    add_end(q);
}

static void judge_ahead(const struct judging *q)
{
    enum event_location_state state = q->subject->location->state;
    const struct subscription *open = q->subscription->open;

    if (open == NULL || !client_subscribes(open->client)) {
        judge_ended(q);
    } else if (state == EVENT_LOCATION_OUT_OF_WINDOW ||
               state == EVENT_LOCATION_TOO_OLD) {
        (void)find(q,
                   "queued",
                   EXPLAIN_WEIGHT_PENDING,
                   "The subscription has not reached the event, which has "
                   "expired meanwhile. A replay will report it as a gap.");
    } else {
        (void)find(q,
                   "queued",
                   EXPLAIN_WEIGHT_PENDING,
                   open->replay != NULL
                       ? "The subscription is catching up from the log as fast "
                         "as its client reads, and has not reached the event."
                       : "The node is about to deliver the event.");
    }
}

static void judge_gap(const struct judging *q, const char *reason)
{
    (void)find(
        q,
        "gap",
        EXPLAIN_WEIGHT_MISSED,
        strcmp(reason, "slow") == 0
            ? "The event fell into a gap: the client read too slowly, and "
              "the namespace keeps no history."
        : strcmp(reason, "corrupt") == 0
            ? "The event fell into a gap: its record was damaged or missing "
              "on this node."
            : "The event fell into a gap: it was no longer retained when the "
              "subscription reached it.");
    add_end(q);
}

static void judge_before(const struct judging *q,
                         const char *code,
                         const char *rest)
{
    q->finding->time_ms = q->subscription->began_ms;
    explain_words_add(
        find(q, code, EXPLAIN_WEIGHT_NOT_SUBSCRIBED, "The subscription began"),
        " at %s, %s",
        explain_words_time(q->subscription->began_ms).text,
        rest);
}

static void judge(const struct judging *q, struct replay_trace_verdict v)
{
    switch (v.fate) {
    case REPLAY_TRACE_SENT:
    case REPLAY_TRACE_CONFIRMED:
        judge_sent(q, v.fate == REPLAY_TRACE_CONFIRMED);
        return;
    case REPLAY_TRACE_AHEAD:
        judge_ahead(q);
        return;
    case REPLAY_TRACE_BEFORE_LIVE:
        judge_before(
            q, "subscribed_later", "after the event, and asked for no replay.");
        return;
    case REPLAY_TRACE_BEFORE_REPLAY:
        judge_before(q,
                     "before_replay",
                     "with a replay that did not include the event. Its cursor "
                     "covered the event, or it did not ask far enough back.");
        return;
    case REPLAY_TRACE_BEFORE_RESUME:
        judge_before(q,
                     "before_resume",
                     "and resumed after the event. Its predecessor had "
                     "confirmed the event, or had begun after it.");
        return;
    case REPLAY_TRACE_GAP:
        judge_gap(q, v.gap_reason);
        return;
    case REPLAY_TRACE_MAYBE_GAP:
        unknown(q,
                "The subscription had more gaps than are remembered, and "
                "the event is in or between the older ones.");
        return;
    case REPLAY_TRACE_MAYBE_EXPIRED:
        unknown(q,
                "The subscription's replay has passed the event, which has "
                "expired and may have done so before the replay.");
        return;
    case REPLAY_TRACE_PLACELESS:
        unknown(q,
                "The node's log no longer has the event, so it cannot be "
                "compared with the subscription's position.");
        return;
    }
    check_unreachable();
}

static bool is_yet_to_come(enum event_location_state state)
{
    return state == EVENT_LOCATION_PENDING || state == EVENT_LOCATION_AHEAD ||
           state == EVENT_LOCATION_FOREIGN;
}

void explain_subscription(const struct explain_subject *subject,
                          const struct client_record *record,
                          const struct connection_subscription *subscription,
                          struct explain_finding *ret)
{
    const struct judging q = {subject, record, subscription, ret};
    const struct event_location *l = subject->location;
    const struct subscription *open = subscription->open;
    bool to_come = is_yet_to_come(l->state);
    const struct replay_trace_event event = {
        .origin = subject->event->name.origin,
        .sequence = subject->event->name.sequence,
        .place = to_come ? 0 : l->place,
        .expired = l->state != EVENT_LOCATION_RETAINED};
    struct replay_trace_verdict v =
        open != NULL ? replay_trace_judge_open(
                           open, resume_session_confirmed(open), &event)
                     : replay_trace_judge(&subscription->trace, &event);
    bool due = v.fate == REPLAY_TRACE_AHEAD || v.fate == REPLAY_TRACE_PLACELESS;

    ret->time_ms = subject->time_ms;
    if (l->duplicate) {
        (void)find(&q,
                   "duplicate",
                   EXPLAIN_WEIGHT_UNKNOWN,
                   "The node delivers an earlier event with the same "
                   "idempotency key in place of this one.");
    } else if (!to_come || !due) {
        judge(&q, v);
    } else if (record->ended_ms != 0) {
        judge_ended(&q);
    } else {
        (void)find(&q,
                   "awaiting_node",
                   EXPLAIN_WEIGHT_PENDING,
                   "The subscription matches, but its node cannot deliver the "
                   "event yet: it lacks the event, or waits for copies.");
    }
}
