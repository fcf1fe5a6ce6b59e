/* SPDX-License-Identifier: Apache-2.0 */
/* Positions decide whether an event was sent. Times only choose the words. */
#include "src/node/monitor/explain/explain_subscription.h"

#include "base/check.h"
#include "base/event/event.h"
#include "src/node/client/client_record.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/reader_trace.h"
#include "src/node/delivery/subscription.h"
#include "src/node/presence/connection_record.h"
#include "src/node/replay/replay.h"
#include "src/node/resume/resume_session.h"

#include <string.h>

#define ERASED_MESSAGE "It was erased before the subscription reached it."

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

/* `when` relates the end to the event, and may be empty. */
static void add_end(const struct judging *q, const char *when)
{
    const struct client_record *r = q->record;
    struct explain_verdict *v = &q->finding->verdict;

    if (r->ended_ms == 0) {
        return;
    }
    explain_words_add(v,
                      "%sThe %s ended at %s%s%s%.*s.",
                      v->message[0] != '\0' ? " " : "",
                      r->kind == CLIENT_RECORD_UNSUBSCRIBED ? "subscription"
                                                            : "connection",
                      explain_words_time(r->ended_ms).text,
                      when,
                      r->message.len > 0 ? ": " : "",
                      (int)r->message.len,
                      r->message.len > 0 ? (const char *)r->message.data : "");
}

/* A replay reads only what the namespace's present source has. */
static bool source_changed(const struct explain_subject *s)
{
    const struct namespace_rules *rules = shard_rules_of(s->shard, s->channel);
    size_t partition;
    const struct source_rules *source =
        explain_event_source(s->event, s->shard->options.config, &partition);

    return (source == NULL && event_is_engine(s->event->name.sequence)) ||
           (rules != NULL && rules->source != source);
}

static void judge_unsent(const struct judging *q)
{
    const struct client_record *r = q->record;
    bool open = r->kind == CLIENT_RECORD_OPEN;

    explain_words_add(
        find(q,
             open ? "buffered" : "unknown",
             open ? EXPLAIN_WEIGHT_PENDING : EXPLAIN_WEIGHT_UNKNOWN,
             "It was either sent, or"),
        open ? " is among the %u bytes that wait for the client to read."
             : " was among the %u bytes that still waited for the client.",
        (unsigned)r->unsent_bytes);
    add_end(q, "");
}

static void judge_sent(const struct judging *q, struct reader_trace_verdict v)
{
    if (v.replayed && source_changed(q->subject)) {
        unknown(q,
                "The namespace's source has changed since the event, so a "
                "replay may have skipped it.");
    } else if (q->subject->location->removal && v.replayed &&
               q->subscription->began_ms >= q->subject->time_ms) {
        unknown(q,
                "It is a removal, which a snapshot leaves out. Only a "
                "subscription that had begun or resumed before it got it.");
    } else if (q->subscription->interval_ms > 0 &&
               q->subject->location->state != EVENT_LOCATION_RETAINED) {
        unknown(q,
                "The value has ended, and the subscription is paced. It may "
                "have got only the null.");
    } else if (q->subject->location->repeated && v.replayed) {
        (void)find(q,
                   "duplicate",
                   EXPLAIN_WEIGHT_UNKNOWN,
                   "Another event has the same idempotency key, and the "
                   "subscription may have got that one instead.");
    } else if (v.fate == READER_TRACE_CONFIRMED) {
        (void)find(q,
                   "confirmed",
                   EXPLAIN_WEIGHT_CONFIRMED,
                   "The client confirmed it by responding to a later ping.");
    } else if (q->record->unsent_bytes > 0) {
        judge_unsent(q);
    } else {
        (void)find(q,
                   "sent",
                   EXPLAIN_WEIGHT_SENT,
                   "It was written to the socket, which does not prove that "
                   "the client read it.");
        add_end(q, "");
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
               "");
    q->finding->time_ms = r->ended_ms;
    add_end(
        q, earlier ? ", before the event" : ", before the event could be sent");
}

static void judge_ahead(const struct judging *q)
{
    enum event_location_state state = q->subject->location->state;
    const struct subscription *open = q->subscription->open;
    const char *message = "The client is behind, and is being sent earlier "
                          "events as fast as it reads them.";

    if (open == NULL || !client_subscribes(open->client)) {
        judge_ended(q);
        return;
    }
    if (state == EVENT_LOCATION_ERASED) {
        (void)find(q, "erased", EXPLAIN_WEIGHT_MISSED, ERASED_MESSAGE);
        return;
    }
    if (open->replay != NULL &&
        (state == EVENT_LOCATION_OUT_OF_WINDOW ||
         state == EVENT_LOCATION_TOO_OLD) &&
        !replay_wait_covers(open->replay->position.wait,
                            q->subject->location->place)) {
        (void)find(q,
                   "gap",
                   EXPLAIN_WEIGHT_MISSED,
                   "The client is behind, and the event expired "
                   "before it could be sent.");
        return;
    }
    if (open->suspended & SUSPEND_RECHECK) {
        message = "The subscription is suspended until onSubscribe or the "
                  "authorizer responds to a recheck.";
    } else if (open->replay != NULL && open->latest &&
               open->replay->awaits == REPLAY_AWAITS_REST) {
        message = "The subscription is paced, and gets the channel's newest "
                  "value at the end of its interval.";
    } else if (open->suspended || open->replay == NULL) {
        message = "The node is about to send it.";
    }
    (void)find(q, "queued", EXPLAIN_WEIGHT_PENDING, message);
}

static void judge_gap(const struct judging *q, const char *reason)
{
    (void)find(q,
               "gap",
               EXPLAIN_WEIGHT_MISSED,
               strcmp(reason, "slow") == 0
                   ? "The client read too slowly, and the namespace keeps no "
                     "history from which to catch up."
               : strcmp(reason, "erased") == 0 ? ERASED_MESSAGE
               : strcmp(reason, "corrupt") == 0
                   ? "The node's copy of it was damaged or missing."
                   : "It was no longer retained when the subscription reached "
                     "it.");
    add_end(q, "");
}

static void judge_before(const struct judging *q, enum reader_trace_fate fate)
{
    const char *code = "before_replay";
    const char *rest = " with a replay that started after the event.";

    if (fate == READER_TRACE_BEFORE_LIVE) {
        code = "subscribed_later";
        rest = ", after the event, and asked for no replay.";
    } else if (fate == READER_TRACE_BEFORE_RESUME) {
        code = "before_resume";
        rest = ", and resumed an earlier one from a point after the event.";
    } else if (fate == READER_TRACE_PASSED) {
        rest = ", and its replay skipped the event, which was no longer "
               "retained.";
    } else if (q->subject->location->state != EVENT_LOCATION_RETAINED) {
        rest = ". Its replay did not go back far enough, or the event was no "
               "longer retained.";
    }
    q->finding->time_ms = q->subscription->began_ms;
    explain_words_add(find(q, code, EXPLAIN_WEIGHT_NOT_SUBSCRIBED, ""),
                      "The subscription began at %s%s",
                      explain_words_time(q->subscription->began_ms).text,
                      rest);
}

static void judge(const struct judging *q, struct reader_trace_verdict v)
{
    switch (v.fate) {
    case READER_TRACE_SENT:
    case READER_TRACE_CONFIRMED:
        judge_sent(q, v);
        return;
    case READER_TRACE_AHEAD:
        judge_ahead(q);
        return;
    case READER_TRACE_BEFORE_LIVE:
    case READER_TRACE_BEFORE_REPLAY:
    case READER_TRACE_BEFORE_RESUME:
    case READER_TRACE_PASSED:
        judge_before(q, v.fate);
        return;
    case READER_TRACE_EARLY:
        explain_words_add(
            find(q, "not_before", EXPLAIN_WEIGHT_MISSED, ""),
            "It precedes the notBefore that onSubscribe returned, %s.",
            explain_words_time(v.not_before_ms).text);
        return;
    case READER_TRACE_MAYBE_EARLY:
        unknown(
            q,
            "It may have been withheld: it precedes a notBefore that "
            "onSubscribe returned later, or for only some of the channels.");
        return;
    case READER_TRACE_GAP:
        judge_gap(q, v.gap_reason);
        return;
    case READER_TRACE_MAYBE_GAP:
        unknown(q,
                "The subscription lost events around that time, too often "
                "for the node to remember which.");
        return;
    case READER_TRACE_MAYBE_EXPIRED:
        unknown(q,
                "The subscription's replay skipped expired events of that "
                "time, and this may have been one of them.");
        return;
    case READER_TRACE_PLACELESS:
        unknown(q,
                "The subscription's node no longer has the event, and cannot "
                "tell whether it sent it.");
        return;
    }
    check_unreachable();
}

/* Whether a newer value took its place, or may have. It did not if the event
 * went out live, or if the subscription ended first. */
static bool is_superseded(const struct judging *q,
                          struct reader_trace_verdict v)
{
    const struct event_location *l = q->subject->location;
    bool sent = v.fate == READER_TRACE_SENT || v.fate == READER_TRACE_CONFIRMED;

    if (l->state != EVENT_LOCATION_SUPERSEDED ||
        (v.fate == READER_TRACE_AHEAD && q->record->ended_ms != 0)) {
        return false;
    }
    return l->lost || v.replayed || !sent;
}

/* False: the subscription's filter does not decide the verdict. */
static bool judge_filter(const struct judging *q, enum reader_trace_fate fate)
{
    const struct explain_subject *s = q->subject;
    const struct eligibility_event event = {.time_ms = UINT64_MAX,
                                            .content = s->content};
    uint64_t ended_ms = q->record->ended_ms;

    if (q->subscription->limits.filter == NULL || s->end ||
        (ended_ms != 0 && ended_ms < s->time_ms) ||
        (fate != READER_TRACE_SENT && fate != READER_TRACE_CONFIRMED &&
         fate != READER_TRACE_AHEAD)) {
        return false;
    }
    if (s->content == NULL) {
        unknown(q,
                "The subscription has a filter, and the node no longer has the "
                "event's content to compare it with.");
        return true;
    }
    if (eligibility_hides(q->subscription->limits, 0, event) !=
        ELIGIBILITY_FILTERED) {
        return false;
    }
    find(q,
         "filtered",
         EXPLAIN_WEIGHT_MISSED,
         "It does not match the subscription's filter.")
        ->level = EXPLAIN_INFO;
    return true;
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
    const struct reader_trace_event event = {
        .origin = subject->event->name.origin,
        .sequence = subject->event->name.sequence,
        .time_ms = l->time_ms > 0 ? l->time_ms : UINT64_MAX,
        .place = to_come ? 0 : l->place,
        .expired = l->state != EVENT_LOCATION_RETAINED,
        .apis_hash = subject->shard->options.config->apis_hash};
    struct reader_trace_verdict v =
        open != NULL
            ? reader_trace_judge_open(
                  open, replay_at(open), resume_session_confirmed(open), &event)
            : reader_trace_judge(&subscription->trace, &event);
    bool due = v.fate == READER_TRACE_AHEAD || v.fate == READER_TRACE_PLACELESS;

    ret->time_ms = subject->time_ms;
    if (l->duplicate && !v.replayed && v.fate != READER_TRACE_BEFORE_LIVE) {
        (void)find(&q,
                   "duplicate",
                   EXPLAIN_WEIGHT_MISSED,
                   "An earlier event has the same idempotency key, and the "
                   "node sends only that one.");
    } else if (!to_come && judge_filter(&q, v.fate)) {
        return;
    } else if (is_superseded(&q, v)) {
        find(&q,
             "superseded",
             EXPLAIN_WEIGHT_UNKNOWN,
             l->lost
                 ? "A newer event of its channel had reached the node first, "
                   "so it was not sent."
                 : "A newer event has superseded it. A subscription that "
                   "began later, or was behind, gets only the newest.")
            ->level = EXPLAIN_INFO;
    } else if (!to_come || !due) {
        judge(&q, v);
    } else if (record->ended_ms != 0) {
        judge_ended(&q);
    } else {
        (void)find(
            &q,
            "awaiting_node",
            EXPLAIN_WEIGHT_PENDING,
            l->state == EVENT_LOCATION_PENDING
                ? "The subscription's node is waiting for enough copies of it."
                : "The subscription's node has not received it yet.");
    }
}
