/* SPDX-License-Identifier: Apache-2.0 */
/* A page of the past as one answer. */
#include "src/node/http/history.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/cursor.h"
#include "src/node/access/access_call.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client_record.h"
#include "src/node/client/limit.h"
#include "src/node/client/owner.h"
#include "src/node/client/referral.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/http_query.h"
#include "src/node/reader/reader.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_cursor.h"
#include "src/node/replay/replay_gap.h"
#include "src/node/replay/replay_state.h"
#include "src/node/stream/stream_end.h"

#include <stdlib.h>

#define EVENTS_MAX 1000
#define EVENTS_INITIAL 100
#define ITEMS_BYTES_MAX ((size_t)1 << 20) /* unless the first is longer */
#define WAIT_SECONDS_MAX 60
/* Proxies give up after 50 s and more. */
#define HISTORY_WAIT_MS_DEFAULT 45000

/* A page of `before` must not be cut short, so its events are chosen to fit,
 * and its memory is reserved. If there is none, it gets a twelfth of the bytes,
 * which is the default send buffer. The request waits BEFORE_WAIT_MS for a node
 * that lacks some of the events. */
#define BEFORE_BYTES_MAX ((size_t)768 << 10)
#define BEFORE_WAIT_MS 5000

/* The event that fills a page may be the largest; its text does not grow here.
 * Five cursors follow: its own, `previous`, `next`, and the ends of a gap. */
#define WORDS_BYTES_MAX 4096 /* names of members, a channel, commas */
#define BODY_BYTES_MAX                                                    \
    (ITEMS_BYTES_MAX + CLIENT_MSG_EVENT_BYTES_MAX + 5 * CURSOR_TEXT_MAX + \
     WORDS_BYTES_MAX)

/* One answer while it is made. */
struct history {
    struct subscription *subscription;
    struct vector had;    /* what the node could show when it was asked */
    uint64_t deadline_ms; /* 0: does not wait */
    uint64_t limit;
    uint64_t count;
    size_t bytes;             /* of the log's pages before the current one */
    size_t filtered_bytes;    /* likewise; see struct log_page */
    struct limiter_cost rate; /* of its user's reading */
    struct buffer body;
    bool full;     /* it reads on only to see whether an event follows */
    bool more;     /* the current page did not fit */
    bool present;  /* no event follows the current page */
    bool backward; /* it has `before` */
    bool counted;  /* `before` or `last` has bounded its search already */
    bool begun;    /* `body` has an item */
    struct vector *previous;   /* compact; NULL: the response has none */
    struct answer_gap *gap;    /* likewise */
    struct cursor_ended ended; /* for `next`, in a namespace of values */
};

struct history_request {
    const struct client *client;
    struct channel_name pattern;
    uint64_t limit;
    uint64_t wait_s;
    struct reader_options options;
    struct bytes before; /* in the shard's text; without data if absent */
    struct replay_request begin; /* last, because its cursor is not cleared */
};

_Static_assert(offsetof(struct history_request, begin.after) +
                       sizeof(struct cursor) ==
                   sizeof(struct history_request),
               "only the cursor is left uncleared");

static enum problem take_number(struct bytes value,
                                uint64_t least,
                                uint64_t most,
                                uint64_t *ret)
{
    return text_decimal(value, ret) && *ret >= least && *ret <= most
               ? PROBLEM_NONE
               : PROBLEM_QUERY_MALFORMED;
}

static enum problem take(void *context, struct bytes name, struct bytes value)
{
    struct history_request *request = context;
    enum problem problem;

    if (replay_request_take_option(name, value, &request->options, &problem)) {
        return bytes_equal_text(name, "live") ? PROBLEM_QUERY_MALFORMED
                                              : problem;
    }
    if (bytes_equal_text(name, "before")) {
        bool first = request->before.data == NULL;

        request->before = value;
        return first ? PROBLEM_NONE : PROBLEM_BEFORE_MALFORMED;
    }
    if (bytes_equal_text(name, "channel")) {
        if (request->pattern.len > 0) {
            return PROBLEM_QUERY_MALFORMED;
        }
        return client_record_channel(
            request->client,
            RIGHT_HISTORY,
            value,
            client_channel(request->client, value, true, &request->pattern));
    }
    if (bytes_equal_text(name, "limit")) {
        return take_number(value, 1, EVENTS_MAX, &request->limit);
    }
    if (bytes_equal_text(name, "wait")) {
        return take_number(value, 0, WAIT_SECONDS_MAX, &request->wait_s);
    }
    return PROBLEM_QUERY_MALFORMED; /* misspelt: all would be sent, or none */
}

static enum problem read_query(struct client *c,
                               struct history_request *request)
{
    enum problem problem;

    memset(request, 0, offsetof(struct history_request, begin.after));
    request->client = c;
    request->limit = EVENTS_INITIAL;
    problem = http_query_read(c, &request->begin, take, request);
    if (problem != PROBLEM_NONE || request->pattern.len == 0) {
        return problem != PROBLEM_NONE ? problem : PROBLEM_QUERY_MALFORMED;
    }
    if (http_request_field(c->request, "last-event-id").len > 0) {
        return PROBLEM_HISTORY_EVENT_ID;
    }
    if (request->before.data != NULL) {
        if (request->begin.kind != REPLAY_NONE || request->wait_s > 0 ||
            request->options.until_end) {
            return PROBLEM_BEFORE_MALFORMED;
        }
        (void)replay_request_take(
            bytes_text("after"), request->before, &request->begin, &problem);
    }
    if (request->begin.kind == REPLAY_NONE) {
        request->begin.kind = REPLAY_ALL;
    }
    return problem;
}

/* The body takes all of the log's page or none of it. If there is no memory for
 * it, the response ends there (see page_end()). */
static void add(struct client *client, struct bytes item)
{
    struct history *h = client->history;
    const struct grant_terms *by = lease_terms(&h->subscription->lease);
    size_t bytes = h->bytes + client->shard->replays->page.bytes;

    h->more |= h->full || !(h->backward || owner_charge(client, by, bytes));
    if (h->more) {
        return;
    }
    if (h->begun) {
        buffer_text(&h->body, ",");
    }
    buffer_append(&h->body, item);
    check(!h->body.overflowed);
    h->begun = true;
}

static void room(const struct client *client,
                 uint64_t *ret_bytes,
                 uint64_t *ret_count)
{
    const struct history *h = client->history;

    *ret_bytes = h->full ? 1 : ITEMS_BYTES_MAX - h->body.len;
    *ret_count = h->full ? 1 : h->limit - h->count;
}

/* Whether the shard has yet to walk to what the node could show when it was
 * asked: who publishes at one connection and asks at another finds the event.
 */
static bool lags(const struct subscription *s)
{
    const struct client *c = s->client;

    return !c->history->backward &&
           !scope_covers(s->scope, &c->shard->fanout->vector, &c->history->had);
}

static void older(struct subscription *s, const struct vector *at)
{
    s->client->history->previous = vector_compact(at);
}

/* An ordinary connection again, but for the answer. */
static void leave(struct client *c,
                  struct moment now,
                  enum problem problem,
                  struct bytes answer)
{
    CLEANUP(referral_done) struct referral referral = {0};

    client_timer_stop(c);
    http_answer_finish(
        c,
        now,
        problem,
        subscriber_referral(c->history->subscription, problem, &referral),
        answer);
    subscriber_drop(c->history->subscription);
    owner_settle(c);
    client_resume(c);
}

static void dropped(struct subscription *s)
{
    struct history *h = s->client->history;

    s->client->history = NULL;
    buffer_done(&h->body);
    free(h->previous);
    free(h->gap);
    free(h);
    reader_close(s);
}

/* Answer with what it has; `next`: the cursor behind that. */
static void answer_with(struct client *client,
                        struct moment now,
                        struct cursor *next,
                        struct answer_page page)
{
    struct history *h = client->history;
    struct cursor previous;

    next->ended = h->ended;
    page.next = next;
    if (h->previous != NULL) {
        page.previous = replay_cursor(
            h->subscription, h->previous, &cursor_no_snapshot, &previous);
    }
    page.gap = h->gap;
    answer_history_end(&h->body, &page);
    check(!h->body.overflowed);
    leave(client, now, PROBLEM_NONE, buffer_view(&h->body));
}

/* The same where its subscription is, which is before a page in progress. */
static void answer(struct client *client, struct moment now, bool more)
{
    struct cursor next;

    if (more && client->history->backward) {
        /* A record was repaired after the events were counted. */
        leave(client, now, PROBLEM_BUSY, bytes_of(NULL, 0));
    } else {
        replay_cursor_now(client->history->subscription, &next);
        answer_with(client, now, &next, (struct answer_page){.more = more});
    }
}

/* Respond after the current page, or before it if that did not fit. */
static void finish(struct subscription *s,
                   struct moment now,
                   enum answer_stream outcome)
{
    struct client *c = s->client;
    const struct history *h = c->history;
    const struct replay_page *page = &c->shard->replays->page;
    struct cursor next;

    if (outcome != ANSWER_STREAM_OPEN) {
        replay_cursor_now(s, &next);
        answer_with(c, now, &next, (struct answer_page){.outcome = outcome});
    } else if (h->more && !h->full && h->deadline_ms == 0 &&
               (h->counted || !h->begun)) {
        /* Without memory, a page would look empty, or `last` would lack its
         * newest events. A long poll may be empty, and needs its cursor to miss
         * nothing. */
        leave(c, now, PROBLEM_BUSY, bytes_of(NULL, 0));
    } else if (h->more) {
        answer(c, now, true);
    } else {
        vector_copy(&next.at, &page->at);
        if (h->present && !s->latest) {
            vector_merge(&next.at,
                         h->backward ? s->replay->before
                                     : &c->shard->fanout->vector);
        }
        if (h->present && !h->backward) {
            replay_gap_shed(c->shard, &next.at);
        }
        replay_cursor(s, &next.at, &page->snapshot, &next);
        answer_with(c, now, &next, (struct answer_page){.more = !h->present});
    }
}

static bool is_erasure(const struct answer_gap *gap)
{
    return strcmp(gap->reason, "erased") == 0;
}

static bool is_reset(const struct answer_gap *gap)
{
    return strcmp(gap->reason, "reset") == 0;
}

/* Behind events, a gap is for the next request, whose page begins with it.
 * Erased events may lie anywhere in a chat, so they do not end the response.
 * Gaps in one response are one, which says damage if any does: its cursor need
 * not cover a damaged record, whose origin is not known. */
static bool gap(struct subscription *s,
                struct moment now,
                const struct answer_gap *gap)
{
    struct history *h = s->client->history;
    bool erased = is_erasure(gap);

    if (h->count > 0 && !h->backward &&
        (h->full || !erased || (h->gap != NULL && !is_erasure(h->gap)))) {
        answer(s->client, now, true);
        return false;
    }
    if (h->gap != NULL) {
        if (is_reset(gap) || is_erasure(h->gap) ||
            (strcmp(gap->reason, "corrupt") == 0 && !is_reset(h->gap))) {
            h->gap->reason = gap->reason;
        }
        h->gap->to = gap->to;
        h->gap->counted = h->gap->counted && gap->counted;
        h->gap->missed += gap->missed;
    } else {
        h->gap = alloc_raw(sizeof(*gap));
        *h->gap = *gap;
    }
    return true;
}

/* The response is complete when an event follows that does not fit, when a
 * filter has hidden too much, or when no event follows. In the last case, a
 * long poll that has nothing yet continues live. */
static bool page_end(struct subscription *s,
                     const struct replay_page *page,
                     bool present,
                     enum answer_stream *ret_outcome)
{
    struct history *h = s->client->history;
    const struct shard *shard = s->client->shard;
    bool waits = h->deadline_ms != 0 && !h->begun && h->gap == NULL;

    if (h->more) {
        return false;
    }
    h->rate.amount = page->bytes + page->filtered_bytes;
    if (h->rate.per_s > 0 && h->rate.amount > 0) {
        (void)limiter_spend(
            shard->options.limiter, shard->now, &h->rate, 1, LIMITER_OWE);
    }
    h->count += page->count;
    h->bytes += page->bytes;
    h->filtered_bytes += page->filtered_bytes;
    h->full = h->count >= h->limit || h->body.len >= ITEMS_BYTES_MAX;
    h->present = present;
    if (s->latest) { /* the end of a round, so that no channel comes twice */
        replay_ended_update(&shard->replays->ended, page, &h->ended);
        h->present = page->next.place > s->replay->stored_place &&
                     !page->waits && !page->nulls_left;
    }
    return stream_end_page(s, page, present, ret_outcome) &&
           (h->present ? waits && !s->client->peer_done
                       : h->counted ||
                             h->filtered_bytes <= LOG_PAGE_FILTERED_BYTES_MAX);
}

void history_fail(struct client *client,
                  struct moment now,
                  enum problem problem)
{
    leave(client, now, problem, bytes_of(NULL, 0));
}

static void end(struct subscription *s, struct moment now, enum problem problem)
{
    history_fail(s->client, now, problem);
}

void history_timeout(struct client *client, struct moment now)
{
    const struct replay *replay = client->history->subscription->replay;

    if (replay != NULL && replay->awaits == REPLAY_AWAITS_PERMISSION) {
        client_timer_start(client, now.mono_ms + BEFORE_WAIT_MS);
        return;
    }
    if (client->history->backward) {
        history_fail(client, now, PROBLEM_BEFORE_BEHIND);
        return;
    }
    if (replay == NULL && client->history->subscription->latest) {
        replay_ended_update(
            &client->shard->replays->ended, NULL, &client->history->ended);
    }
    answer(client, now, replay != NULL && client->history->count > 0);
}

void history_input_ended(struct client *client, struct moment now)
{
    if (client->history->subscription->replay == NULL) {
        history_timeout(client, now);
    }
}

#define FORMAT                                                        \
    .cursors = true, .add = add, .room = room, .older = older,        \
    .finish = finish, .gap = gap, .lags = lags, .page_end = page_end, \
    .found = reader_found, .end = end, .dropped = dropped

static const struct format formats[] = {
    {.print = answer_history_event, FORMAT},
    {.print = answer_batch_item, .batch = true, FORMAT},
};

static const struct lease_further *accept(const struct reader_request *reader,
                                          struct subscription *s)
{
    const struct history_request *request = reader->context;
    struct client *client = s->client;
    const struct shard *shard = client->shard;
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct history *h = alloc_zero(sizeof(*h));
    uint64_t wait_ms_max = shard->options.history_wait_ms_max;
    uint64_t wait_ms =
        smaller(request->wait_s * 1000,
                wait_ms_max != 0 ? wait_ms_max : HISTORY_WAIT_MS_DEFAULT);

    h->subscription = s;
    h->limit = request->limit;
    h->backward = request->before.data != NULL;
    h->counted = h->backward || request->begin.kind == REPLAY_LAST;
    h->rate = limit_reading(client, reader->grants[0]);
    (void)lookup->vector(lookup->context, &h->had);
    buffer_init(&h->body, BODY_BYTES_MAX);
    answer_history_begin(&h->body, request->options.batch);
    client->history = h;
    client->state = CLIENT_HISTORY;
    client_wait_stop(client);
    if (wait_ms > 0) {
        h->deadline_ms = shard->now.mono_ms + wait_ms;
        client_timer_start(client, h->deadline_ms);
    }
    return NULL;
}

static enum problem begin(struct reader_request *reader, struct moment now)
{
    struct client *c = reader->client;
    const struct subscription *s;
    struct replay_start start;
    enum problem problem = reader_find(reader, &start);

    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (reader->before_count > 0 &&
        !owner_charge(c, &reader->grants[0]->terms, reader->before_bytes)) {
        reader->before_bytes /= 12;
    }
    check(reader_open(reader, &start) == PROBLEM_NONE); /* without presence */
    s = c->history->subscription;
    if (s->latest && start.ended != NULL) {
        c->history->ended = *start.ended;
    }
    if (c->history->backward &&
        !scope_covers(s->scope, &c->shard->fanout->vector, s->replay->before)) {
        client_timer_start(c, now.mono_ms + BEFORE_WAIT_MS);
    }
    return PROBLEM_NONE;
}

enum problem history_open(struct client *client, struct moment now)
{
    struct history_request request;
    struct authorization auth;
    enum problem problem = read_query(client, &request);
    enum replay_kind kind = request.begin.kind;
    CLEANUP(reader_request_done)
    struct reader_request reader = {
        .client = client,
        .format = &formats[request.options.batch],
        .patterns = &request.pattern,
        .grants = &auth.grant,
        .pattern_count = 1,
        .begin = &request.begin,
        .options = &request.options,
        .before_count = request.before.data != NULL ? request.limit : 0,
        .before_bytes = BEFORE_BYTES_MAX,

        /* A long poll follows a channel, and must not pay for `previous`. */
        .asks_older =
            kind != REPLAY_ALL && (kind != REPLAY_AFTER || request.wait_s == 0),
        .accept = accept,
        .context = &request};

    if (problem == PROBLEM_NONE) {
        problem = authorize(client, RIGHT_HISTORY, &request.pattern, &auth);
    }
    if (problem != PROBLEM_NONE || http_query_refuses(&reader, RIGHT_HISTORY)) {
        return problem;
    }
    problem = access_call_ask(
        client,
        (struct access_request){&request.pattern, &auth.grant, .count = 1});

    /* The limit comes first, because finding the start may read the log. */
    if (problem == PROBLEM_NONE) {
        problem = limit_enter_request(
            client, auth.grant, request.wait_s > 0 ? LIMIT_POLL : LIMIT_PAGE);
    }
    return problem != PROBLEM_NONE ? problem : begin(&reader, now);
}
