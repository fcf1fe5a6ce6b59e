/* SPDX-License-Identifier: Apache-2.0 */
/* A page of the past as one answer. */
#include "src/node/http/history.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/cursor.h"
#include "src/node/access/access.h"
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
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_cursor.h"
#include "src/node/replay/replay_gap.h"
#include "src/node/replay/replay_state.h"
#include "src/node/stream/stream_end.h"
#include "src/node/stream/stream_start.h"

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
    bool full; /* it reads on only to see whether an event follows */
    bool more;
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
    struct stream_options options;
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

    if (replay_request_take_stream(name, value, &request->options, &problem)) {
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
    if (request->options.until_end && request->pattern.wildcard) {
        return PROBLEM_UNTIL_WILDCARD;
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

static struct history *new_history(const struct history_request *request,
                                   uint64_t wait_ms_max,
                                   struct moment now)
{
    struct history *h = alloc_zero(sizeof(*h));
    uint64_t wait_ms = request->wait_s * 1000;

    h->limit = request->limit;
    h->backward = request->before.data != NULL;
    h->counted = h->backward || request->begin.kind == REPLAY_LAST;
    if (wait_ms_max == 0) {
        wait_ms_max = HISTORY_WAIT_MS_DEFAULT;
    }
    wait_ms = smaller(wait_ms, wait_ms_max);
    h->deadline_ms = wait_ms > 0 ? now.mono_ms + wait_ms : 0;
    buffer_init(&h->body, BODY_BYTES_MAX);
    answer_history_begin(&h->body, request->options.batch);
    return h;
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
    access_drop(s);
    stream_end_drop(s);
    buffer_done(&h->body);
    free(h->previous);
    free(h->gap);
    free(h);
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

static void finish(struct subscription *s,
                   struct moment now,
                   enum answer_stream outcome)
{
    struct cursor next;

    replay_cursor_now(s, &next);
    answer_with(
        s->client, now, &next, (struct answer_page){.outcome = outcome});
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

/* A page is answered when an event follows that does not fit, or at the end,
 * also when its cursor covers what has yet to come here; one that waits does so
 * live, or until that has come. */
static bool page_end(struct subscription *s,
                     struct moment now,
                     const struct vector *at,
                     bool present)
{
    struct history *h = s->client->history;
    struct limiter *limiter = s->client->shard->options.limiter;
    const struct fanout *f = s->client->shard->fanout;
    const struct replays *all = s->client->shard->replays;
    bool waits = h->deadline_ms != 0 && !h->begun && h->gap == NULL;
    struct cursor next;

    /* Without memory, a page would look empty, or `last` would lack its newest
     * events. A long poll may be empty, and needs its cursor to miss nothing.
     */
    if (h->more && !h->full && h->deadline_ms == 0 &&
        (h->counted || !h->begun)) {
        leave(s->client, now, PROBLEM_BUSY, bytes_of(NULL, 0));
        return false;
    }
    if (h->more) {
        answer(s->client, now, true);
        return false;
    }
    h->rate.amount = all->page.bytes + all->page.filtered_bytes;
    if (h->rate.per_s > 0 && h->rate.amount > 0) {
        (void)limiter_spend(limiter, now, &h->rate, 1, LIMITER_OWE);
    }
    if (s->latest) {
        replay_ended_update(&all->ended, &all->page, &h->ended);
    }
    if (!stream_end_page(s, now, at, present)) {
        return false;
    }
    h->count += all->page.count;
    h->bytes += all->page.bytes;
    h->full = h->count >= h->limit || h->body.len >= ITEMS_BYTES_MAX;
    if (s->latest) { /* the end of a round, so that no channel comes twice */
        present = all->page.next.place > s->replay->stored_place &&
                  !all->page.waits && !all->page.nulls_left;
    }
    h->filtered_bytes += all->page.filtered_bytes;
    if (!present && !h->counted &&
        h->filtered_bytes > LOG_PAGE_FILTERED_BYTES_MAX) {
        replay_cursor(s, at, &all->page.snapshot, &next);
        answer_with(s->client, now, &next, (struct answer_page){.more = true});
        return false;
    }
    if (!present || (waits && !s->client->peer_done)) {
        return true;
    }
    vector_copy(&next.at, at);
    if (!s->latest) {
        vector_merge(&next.at, h->backward ? s->replay->before : &f->vector);
    }
    if (!h->backward) {
        replay_gap_shed(s->client->shard, &next.at);
    }
    replay_cursor(s, &next.at, &all->page.snapshot, &next);
    answer_with(s->client, now, &next, (struct answer_page){0});
    return false;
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

    if (replay != NULL && replay->parked) { /* it awaits a recheck */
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
    .end = end, .dropped = dropped

static const struct format formats[] = {
    {.print = answer_history_event, FORMAT},
    {.print = answer_batch_item, .batch = true, FORMAT},
};

static void begin(struct client *client,
                  struct moment now,
                  const struct grant *grant,
                  const struct history_request *request,
                  struct replay_start *start)
{
    struct shard *shard = client->shard;
    struct vector before;
    struct history *h =
        new_history(request, shard->options.history_wait_ms_max, now);
    struct subscription *s = subscriber_add(
        client,
        grant,
        (struct subscriber_params){.format = &formats[request->options.batch],
                                   .patterns = &request->pattern,
                                   .pattern_count = 1,
                                   .after_place = shard->fanout->place,
                                   .ended = start->ended,
                                   .options = &request->options});

    if (s->latest && start->ended != NULL) {
        h->ended = *start->ended;
    }
    access_admit(s, &grant, NULL, NULL);
    h->subscription = s;
    h->rate = limit_reading(client, grant);
    client->history = h;
    client->state = CLIENT_HISTORY;
    client_wait_stop(client);
    (void)shard->options.lookup.vector(shard->options.lookup.context, &h->had);
    if (h->deadline_ms != 0) {
        client_timer_start(client, h->deadline_ms);
    }
    if (h->backward) {
        bool fits = owner_charge(client, &grant->terms, BEFORE_BYTES_MAX);
        size_t bytes = fits ? BEFORE_BYTES_MAX : BEFORE_BYTES_MAX / 12;
        struct vector snapshot;

        if (s->scope != NULL) {
            vector_copy(&before, &start->at);
        } else {
            (void)origin_table_expand(shard->options.registry,
                                      &request->begin.after,
                                      &before,
                                      &snapshot);
            vector_merge(&before, &snapshot);
        }
        scope_check_drop(&shard->options, s->scope, &h->had, &before);
        replay_find_before(&shard->options, &before, h->limit, bytes, start);
        if (!scope_covers(s->scope, &shard->fanout->vector, &before)) {
            client_timer_start(client, now.mono_ms + BEFORE_WAIT_MS);
        }
    }
    if (request->options.until_end) {
        stream_end_begin(s);
    }
    /* A long poll follows a channel, and must not pay for `previous`. */
    if (!s->latest && request->begin.kind != REPLAY_ALL &&
        (request->begin.kind != REPLAY_AFTER || request->wait_s == 0)) {
        start->position.back.probes = REPLAY_PROBES_MAX;
    }
    replay_begin(s, start);
}

enum problem history_open(struct client *client, struct moment now)
{
    struct history_request request;
    struct authorization auth;
    struct replay_start start;
    struct problem_words words;
    enum problem problem = read_query(client, &request);

    if (problem == PROBLEM_NONE) {
        problem = authorize(client, RIGHT_HISTORY, &request.pattern, &auth);
    }
    if (problem == PROBLEM_NONE &&
        http_query_wrong_cell(
            client, RIGHT_HISTORY, auth.grant, &request.pattern, 1)) {
        return problem;
    }
    if (problem == PROBLEM_NONE &&
        !stream_start_check(
            client->shard, &request.pattern, 1, &request.options, &words)) {
        return http_answer_refuse(
            client, PROBLEM_READER_MALFORMED, "%s", words.message);
    }
    if (problem == PROBLEM_NONE) {
        problem = access_call_ask(
            client,
            (struct access_request){&request.pattern, &auth.grant, .count = 1});
    }
    if (problem == PROBLEM_NONE && request.before.data != NULL &&
        auth.rules->window.channel.latest) {
        problem = PROBLEM_KEEP_BEFORE;
    }
    /* The limit comes first, because finding the start may read the log. */
    if (problem == PROBLEM_NONE) {
        problem = limit_enter_request(
            client, auth.grant, request.wait_s > 0 ? LIMIT_POLL : LIMIT_PAGE);
    }
    if (problem == PROBLEM_NONE) {
        problem = stream_start_find(client->shard,
                                    &request.pattern,
                                    1,
                                    &request.begin,
                                    &request.options,
                                    &start);
    }
    if (problem == PROBLEM_NONE) {
        begin(client, now, auth.grant, &request, &start);
    }
    return problem;
}
