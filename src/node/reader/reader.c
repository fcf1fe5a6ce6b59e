/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever can refuse a reader comes before its subscription is made. */
#include "src/node/reader/reader.h"

#include "src/node/access/access.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client_record.h"
#include "src/node/client/referral.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/presence/connection_event.h"
#include "src/node/presence/connection_record.h"
#include "src/node/presence/presence.h"
#include "src/node/reader/reader_beginning.h"
#include "src/node/replay/replay_page.h"
#include "src/node/resume/resume.h"
#include "src/node/stream/stream_end.h"

static bool reads_values(const struct reader_request *r)
{
    return apis_count_latest(r->client->shard->options.config,
                             r->patterns,
                             r->pattern_count) > 0;
}

static enum problem find_problem(struct reader_request *r, struct referral *ret)
{
    const struct reader_options *o = r->options;
    const char *wrong = NULL;

    if (o->until_end && (r->pattern_count > 1 || r->patterns->wildcard)) {
        return PROBLEM_UNTIL_WILDCARD;
    }
    if (referral_find(ret, r->client, r->patterns, r->pattern_count)) {
        return PROBLEM_WRONG_CELL;
    }
    if (o->interval_ms > REPLAY_INTERVAL_MS_MAX) {
        wrong = "intervalMs must be a whole number from 0 to 60000";
    } else if (o->has_interval && !reads_values(r)) {
        /* Also for 0, which the clients' latest() sends for this check. */
        wrong = "A reader of values, such as latest() or one with intervalMs, "
                "needs a namespace with keep = latest";
    } else if (o->filter.len > 0 && reads_values(r)) {
        wrong = "A namespace with keep = latest allows no filter: "
                "the reader would keep values that no longer match";
    } else if (o->filter.len > 0) {
        r->filter =
            filter_new(o->filter, r->client->shard->options.seed, &ret->words);
        return r->filter != NULL ? PROBLEM_NONE : PROBLEM_READER_MALFORMED;
    }
    if (wrong != NULL) {
        memcpy(ret->words.message, wrong, strlen(wrong));
        return PROBLEM_READER_MALFORMED;
    }
    return r->before_count > 0 && reads_values(r) ? PROBLEM_KEEP_BEFORE
                                                  : PROBLEM_NONE;
}

enum problem reader_check(struct reader_request *r,
                          enum right right,
                          struct referral *ret)
{
    enum problem problem = find_problem(r, ret);

    return problem == PROBLEM_NONE
               ? problem
               : client_record_refusal(
                     r->client,
                     &(struct client_refusal){
                         .right = right,
                         .problem = problem,
                         .channel = r->pattern_count == 1 ? r->patterns : NULL,
                         .grant = r->grants[r->pattern_count - 1]});
}

/* Anybody can make up a cursor, so where a namespace hides its past, a reader
 * that continues from one gets a gap in place of the events that it missed. */
static void hide_past(const struct reader_request *r, struct replay_start *ret)
{
    for (size_t i = 0; i < r->pattern_count; i++) {
        if (authorize_hides_past(
                shard_rules_of(r->client->shard, &r->patterns[i]),
                r->grants[i])) {
            ret->position.hides_past = true;
            ret->position.since_place = ret->stored_place;
        }
    }
}

enum problem reader_find(const struct reader_request *r,
                         struct replay_start *ret)
{
    struct shard *shard = r->client->shard;
    const struct replay_request *begin = r->begin;
    bool past = begin->kind != REPLAY_NONE && begin->kind != REPLAY_AFTER &&
                (begin->kind != REPLAY_LAST || begin->count > 0);
    enum problem problem =
        replay_find_scoped(shard, r->patterns, r->pattern_count, begin, ret);

    if (problem == PROBLEM_NONE && begin->kind == REPLAY_AFTER) {
        hide_past(r, ret);
    }
    /* The index can count a channel's events, but not those that match. */
    if (problem == PROBLEM_NONE && past && begin->kind == REPLAY_LAST &&
        r->filter != NULL && ret->stored_place > 0) {
        replay_find_last(&shard->options, begin->count, ret);
    }
    if (problem != PROBLEM_NONE || !past ||
        ret->position.mode == REPLAY_MODE_LAST ||
        !(r->options->until_end || begin->complete) || reads_values(r)) {
        return problem;
    }
    return reader_beginning_check(
        shard, r->patterns, r->pattern_count, begin, ret);
}

/* Runs once for each reader, when its start is known. */
static void started(struct subscription *s,
                    const struct vector *at,
                    const struct vector *snapshot)
{
    if (s->format->begun != NULL) {
        s->format->begun(s, at, snapshot);
    }
}

/* `before` receives the vector of the request's cursor, and `start` points to
 * it afterwards. */
static void find_before(const struct reader_request *r,
                        const struct subscription *s,
                        struct vector *before,
                        struct replay_start *start)
{
    const struct shard_options *o = &r->client->shard->options;
    struct vector other;

    if (s->scope != NULL) {
        vector_copy(before, &start->at);
    } else {
        (void)origin_table_expand(
            o->registry, &r->begin->after, before, &other);
        vector_merge(before, &other);
    }
    (void)o->lookup.vector(o->lookup.context, &other);
    scope_check_drop(o, s->scope, &other, before);
    replay_find_before(o, before, r->before_count, r->before_bytes, start);
}

static struct subscription *subscribe(struct reader_request *r,
                                      const struct replay_start *start)
{
    const struct reader_options *o = r->options;
    const struct format *format = r->format;
    struct subscription *s = subscriber_add(
        r->client,
        r->grants[r->pattern_count - 1],
        (struct subscriber_params){
            .format = format,
            .id = r->id,
            .patterns = r->patterns,
            .pattern_count = r->pattern_count,
            .after_place = format->live ? start->position.place - 1
                                        : r->client->shard->fanout->place,
            .ended = start->ended,
            .interval_ms = (uint16_t)o->interval_ms});

    s->observes = o->observes;
    s->progress = format->progress != NULL &&
                  (o->progress || (r->filter != NULL && !o->until_end &&
                                   !o->declines_progress));
    if (r->filter != NULL) {
        subscription_set_filter(s, r->filter);
        r->filter = NULL;
    }
    if (o->shallow && r->patterns->wildcard) {
        subscription_make_shallow(s);
    }
    if (o->until_end) {
        stream_end_begin(s);
    }
    return s;
}

enum problem reader_open(struct reader_request *r, struct replay_start *start)
{
    struct client *c = r->client;
    struct presence *presence = NULL;
    enum problem problem = !r->format->live
                               ? PROBLEM_NONE
                               : presence_enter(c,
                                                r->grants[r->pattern_count - 1],
                                                r->patterns,
                                                r->pattern_count,
                                                r->presence,
                                                &presence);
    struct resume_claim claim;
    struct subscription *s;
    struct vector before;

    if (problem != PROBLEM_NONE) {
        return problem;
    }
    /* What was noted for this client is older than the subscription. */
    delivery_render(c);
    s = subscribe(r, start);
    presence_attach(s, presence);
    access_admit(s, r->grants, r->msg, r->accept(r, s));
    if (r->format->live) {
        connection_event_subscription(s, "subscribed");
    }
    if (r->before_count > 0) {
        find_before(r, s, &before, start);
    }
    if (start->position.mode != REPLAY_MODE_LAST) {
        started(s, &start->at, &start->snapshot);
    }
    start->tells_live = r->options->live;
    start->position.back.probes =
        r->asks_older && !s->latest ? REPLAY_PROBES_MAX : 0;

    bool replays = r->begin->kind != REPLAY_NONE || start->tells_live ||
                   s->until_end || s->latest;

    if (r->resumes != NULL &&
        resume_claim_init(&claim, c, r->resumes, r->msg, r->patterns)) {
        claim.replays = replays;
        resume_begin(s, &claim, start);
    } else if (replays) {
        replay_begin(s, start);
    }
    return PROBLEM_NONE;
}

bool reader_found(struct subscription *s, const struct replay_page *page)
{
    static const struct replay_request all = {.kind = REPLAY_ALL};
    struct shard *shard = s->client->shard;
    enum problem problem = PROBLEM_NONE;
    struct channel_name channel;
    struct replay_start start;

    start.first = false; /* until the check replaces it */
    start.stored_place = s->replay->stored_place;
    if (page->exhausted && s->until_end) {
        subscription_pattern(s, &channel);
        problem = reader_beginning_check(shard, &channel, 1, &all, &start);
    }
    if (problem != PROBLEM_NONE) {
        s->format->end(s, shard->now, problem);
    } else if (start.first) {
        start.tells_live = s->replay->tells_live;
        started(s, &start.at, &start.snapshot);
        replay_begin(s, &start);
    } else {
        started(s, &page->at, &page->snapshot);
    }
    return problem == PROBLEM_NONE && !start.first;
}

void reader_cancel(struct subscription *s)
{
    if (replay_is_searching(s->replay)) {
        started(s, &s->client->shard->fanout->vector, &cursor_no_snapshot);
    }
}

void reader_close(struct subscription *s)
{
    access_drop(s);
    stream_end_drop(s);
    if (s->format->live) {
        presence_leave(s);
        connection_event_subscription(s, "unsubscribed");
        connection_record_dropped(s);
    }
}
