/* SPDX-License-Identifier: Apache-2.0 */
/* A page for each member of a group, and what becomes of them with it. */
#include "src/node/replay/replay_give.h"

#include "base/check.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/namespace_metrics.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/reader_trace.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_cursor.h"
#include "src/node/replay/replay_gap.h"
#include "src/node/replay/replay_share.h"
#include "src/node/replay/replay_state.h"
#include "src/node/scope/downtime.h"

/* So much is a write worth, however short. */
#define GIVEN_BYTES_MIN 4096

/* A response of history is copied several times, and one short page can
 * complete a long one. Its bytes count so many times. */
#define RESPONSE_WEIGHT 4

/* The members within so many places after the cut of a shared page probably
 * meet a gap too. Finding that out for each would cost a page. */
#define CUT_PLACES 1024

/* Parsing so many bytes for a filter counts as one more record of a probe. */
#define PROBE_FILTERED_BYTES (LOG_PAGE_FILTERED_BYTES_MAX / REPLAY_PROBES_MAX)

static void go_live(struct replay *replay, struct moment now)
{
    struct subscription *s = replay->subscription;

    if (subscription_interval_ms(s) == 0) {
        metrics_took(&s->client->shard->options.metrics->replay_ms,
                     now.mono_ms - replay->began_ms);
    }
    subscription_replay(s, NULL);
    s->after_place = s->client->shard->fanout->place;
    replay_end(replay);
}

/* Whether it is paced, and the page completes a round that had events. */
static bool rests(const struct replay *replay, const struct replay_page *page)
{
    return subscription_interval_ms(replay->subscription) > 0 &&
           replay->served && !replay->tells_live && !page->waits &&
           !page->nulls_left && page->next.place > replay->stored_place;
}

/* Its client's next replay has the next page. One whose cursor was got at
 * another shard may cover events that this one has yet to walk to, which would
 * come again if it were live: it waits for them, and is not its client's next
 * meanwhile. */
static void go_on(struct replay *replay, const struct replay_page *page)
{
    const struct shard *shard = replay->subscription->client->shard;

    replay_advance(replay, page);
    replay_queue_leave(replay);
    if (page->barred) {
        replay->allowed_place = 0;
    }
    if (rests(replay, page)) {
        /* The shard's clock counts whole milliseconds, so one is added. */
        replay_queue_rest(replay,
                          shard->now.mono_ms +
                              subscription_interval_ms(replay->subscription) +
                              1);
    } else if (page->waits ||
               (!replay_mode_is_back(page->mode) && !page->nulls_left &&
                page->next.place > shard->fanout->place)) {
        replay_queue_wait(replay);
    } else {
        replay_queue_turn(replay);
    }
}

/* Tell it once that it has what was stored when it began. False: its shard has
 * not walked that far, so it must not go live yet. */
static bool tell_live(struct replay *replay, const struct replay_page *page)
{
    struct subscription *s = replay->subscription;
    bool walked = s->client->shard->fanout->place >= replay->stored_place;
    struct cursor cursor;

    if (page->finished || (walked && page->next.place > replay->stored_place)) {
        replay->tells_live = false;
        s->format->caught_up(
            s, replay_cursor(s, &page->at, &page->snapshot, &cursor));
    }
    return walked;
}

/* A paced reader gets its live updates in pages. */
static void count_paced(const struct replay *replay,
                        const struct replay_page *page)
{
    const struct subscription *s = replay->subscription;
    bool live = subscription_interval_ms(s) > 0 &&
                replay->position.place > replay->stored_place;

    for (size_t i = 0; live && i < s->link_count; i++) {
        namespace_metrics_add(&s->client->shard->options,
                              s->links[i].topic->metrics_slot,
                              namespace_deliveries,
                              page->link_counts[i]);
    }
}

/* A page that was read backwards has no events to give. */
static void give_back(struct replay *replay, const struct replay_page *page)
{
    struct subscription *s = replay->subscription;
    bool found =
        page->mode == REPLAY_MODE_LAST && page->next.mode != REPLAY_MODE_LAST;

    if (found && s->format->live) {
        reader_trace_found(s, page->next.place, &page->at);
    }
    if (found && s->format->found != NULL && !s->format->found(s, page)) {
        return;
    }
    if (page->older) {
        s->format->older(s, &page->at);
    }
    go_on(replay, page);
    replay_queue_offer(s->client);
}

static void give_one(struct replay *replay,
                     const struct replay_page *page,
                     struct moment now)
{
    struct subscription *s = replay->subscription;
    struct client *client = s->client;
    struct shard *shard = client->shard;
    bool present = page->next.place > page->until_place;
    bool live = page->next.place > shard->fanout->place &&
                scope_covers(s->scope, &shard->fanout->vector, &page->at);
    enum answer_stream outcome = ANSWER_STREAM_OPEN;

    if (s->finished) {
        s->format->finish(s, now, ANSWER_STREAM_FINISHED);
        return;
    }
    if (replay_mode_is_back(page->mode)) {
        give_back(replay, page);
        return;
    }
    if (page->gapped) {
        if (s->format->live) {
            reader_trace_gap(s, &page->gap);
        }
        if (!s->format->gap(s, now, &page->gap)) {
            return;
        }
        shard_count(shard, gaps, 1);
    }
    if (page->passes.count > 0 && s->format->live) {
        reader_trace_pass(s, &page->passes);
    }
    delivery_page_give(s, page->mark, page->bytes);
    replay->alone = page->gapped || page->passes.count > 0 ||
                    page->bytes > page->bytes_max / 2 ||
                    (page->share != NULL && replay->alone);
    if (s->latest) {
        count_paced(replay, page);
        replay->position.latest = page->next.latest;
        replay->served |= page->count > 0;
        s->incomplete = page->next.latest.incomplete != 0;
        replay->stored_place =
            larger(replay->stored_place, page->complete_place);
        present = live =
            live && page->next.place > replay->stored_place &&
            page->next.latest.ended >= shard->replays->ended.log.stamp;
    }
    if (page->waits || page->nulls_left ||
        (replay->tells_live && !tell_live(replay, page)) ||
        (s->format->lags != NULL && s->format->lags(s))) {
        live = present = false;
    }
    if (s->format->page_end != NULL &&
        !s->format->page_end(s, page, present, &outcome)) {
        s->format->finish(s, now, outcome);
        return;
    }
    if (live && !rests(replay, page)) {
        go_live(replay, now);
    } else {
        go_on(replay, page);
    }
    replay_queue_offer(client);
}

static void fail(struct replay_group *group, struct moment now, enum problem p)
{
    struct replay *replay;

    while ((replay = replay_queue_member(group)) != NULL) {
        replay_queue_leave_group(replay);
        replay->subscription->format->end(replay->subscription, now, p);
    }
}

/* As many members as may be given it now; returns the bytes. */
static size_t give(struct replay_page *page, struct moment now)
{
    size_t given = 0;

    do {
        struct replay *replay = replay_queue_member(page->group);
        const struct client *c;

        if (replay == NULL) {
            break;
        }
        c = replay->subscription->client;
        replay_queue_leave_group(replay);
        give_one(replay, page, now);
        given += larger(page->bytes, GIVEN_BYTES_MIN) +
                 (c->listed ? 0 : RESPONSE_WEIGHT * (page->bytes + c->out.len));
    } while (given < REPLAY_GIVE_BYTES_MAX);
    return given;
}

/* The way forward begins at `place`. False: the log cannot be read. */
static bool turn_at(const struct shard *shard,
                    struct replay_page *page,
                    uint64_t place)
{
    const struct shard_lookup *lookup = &shard->options.lookup;

    page->next.back.first_place = place;
    if (lookup->vector_at(lookup->context, place - 1, &page->at) != 0) {
        return false;
    }
    replay_narrow(page->representative, &page->at);
    return true;
}

/* No event is older than the start. A page of `before` then begins with the
 * window, so that it reports the erased and damaged events before its first. So
 * does a stream's reader that has found fewer events than it asked for. */
static bool none_older(const struct shard *shard, struct replay_page *page)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    const struct subscription *s = page->representative->subscription;
    struct channel_name pattern;
    uint64_t first;

    page->next.back.probes = 0;
    if (page->representative->before == NULL &&
        !(page->exhausted && s->until_end)) {
        return true;
    }
    subscription_pattern(s, &pattern);
    first = lookup->retained_from(lookup->context, &pattern, 1);
    return first >= page->next.back.first_place || turn_at(shard, page, first);
}

static bool take_probe(const struct shard *shard,
                       struct replay_page *page,
                       const struct log_page *read)
{
    struct replay_position *next = &page->next;
    size_t cost =
        read->read_count + read->filtered_bytes / PROBE_FILTERED_BYTES;
    bool readable = true;

    if (read->count == 0 && next->place == 0) {
        readable = none_older(shard, page);
    } else if (read->count > 0 || cost >= next->back.probes) {
        page->older = true;
    } else {
        next->back.probes -= cost;
        return true;
    }
    replay_position_turn(next);
    return readable;
}

/* Backwards, only places are found; the events are given on the way forward.
 * False: the log cannot be read. */
static bool take_back(struct shard *shard,
                      struct replay_page *page,
                      const struct log_page *read)
{
    struct replay_back *back = &page->next.back;
    bool full =
        page->representative->before != NULL && read->bytes > back->bytes;
    struct vector early;
    bool readable;

    page->next.place =
        read->covered_place > replay_gap_early(shard, page, &early)
            ? read->covered_place - 1
            : 0;
    if (page->mode == REPLAY_MODE_PROBE) {
        return take_probe(shard, page, read);
    }
    check(read->count <= back->last);
    if (read->count > 0) {
        back->first_place = read->records[read->count - 1].place;
        back->last -= read->count;
    }
    back->bytes -= smaller(read->bytes, back->bytes);
    back->filtered += read->filtered_bytes;
    if (back->filtered > LOG_PAGE_FILTERED_BYTES_MAX && back->last > 0 &&
        !page->representative->subscription->format->live && !full) {
        /* History's `previous` then lets the client continue the search. */
        back->first_place = read->covered_place;
        full = true;
    }
    if (back->last > 0 && page->next.place > 0 && !full) {
        return true;
    }
    page->exhausted = back->last > 0 && !full;
    readable = turn_at(shard, page, back->first_place) &&
               (!page->exhausted || none_older(shard, page));
    replay_position_turn(&page->next);
    return readable;
}

/* Give a member of a shared group its part of a page that was read forwards. */
static void give_share(struct shard *shard,
                       struct moment now,
                       struct replay *replay)
{
    struct replay_page *page = &shard->replays->page;
    struct replay_share *share = page->share;
    uint64_t place = replay->position.place;

    replay->alone = share->cut && place <= share->end + CUT_PLACES;
    if ((place > share->end && !share->present) ||
        !vector_covers(replay->at, &share->at)) {
        return;
    }
    if (!replay_share_select(share, replay)) {
        page->next = replay->position;
        page->next.place = share->end + 1;
        vector_copy(&page->at, replay->at);
        vector_merge(&page->at, &share->passed);
        replay_narrow(replay, &page->at);
        replay_advance(replay, page);
    } else if (client_takes_page(replay->subscription->client)) {
        replay_page_begin(shard, page, replay);
        if (replay_page_take(shard, page, &share->own)) {
            give_one(replay, page, now);
        }
        share->cost += larger(page->bytes, GIVEN_BYTES_MIN);
        delivery_truncate(&shard->fanout->deliveries, page->mark);
    } else {
        replay_queue_leave_group(replay);
        replay->alone = true;
    }
}

/* Members that do not fit into this turn come first in the next one. A member's
 * page can end the others of its client, which then leave the list. */
static void give_shared(struct shard *shard,
                        struct moment now,
                        const struct log_page *read)
{
    struct replay_page *page = &shard->replays->page;
    struct list *members = &page->group->members;
    struct list *node;
    struct list due;

    replay_share_take(shard, read);
    list_init(&due);
    list_splice_back(&due, members);
    while (page->share->cost < REPLAY_GIVE_BYTES_MAX &&
           (node = list_pop_front(&due)) != NULL) {
        struct replay *replay = list_entry(node, struct replay, wait_node);

        list_push_back(members, node);
        if (page->share->back) {
            replay_share_search(page->share, replay);
        } else {
            give_share(shard, now, replay);
        }
        replay_queue_stay(replay, page->group);
    }
    list_splice_back(members->next, &due);
    replay_share_free(page->share);
    page->share = NULL;
}

size_t replay_give(struct shard *shard,
                   struct moment now,
                   const struct log_page *read)
{
    struct replay_page *page = &shard->replays->page;
    const struct replay *r = page->representative;
    bool back = replay_mode_is_back(page->mode);
    size_t bytes = 0;

    check(page->group != NULL);
    shard_count(shard, replay_pages, 1);
    if (page->share != NULL) {
        /* This ends the turn, so that the members' output leaves first. */
        give_shared(shard, now, read);
        bytes = REPLAY_GIVE_BYTES_MAX;
    } else if (r->ahead && downtime_covers(&shard->options,
                                           &shard->fanout->vector,
                                           r->at,
                                           r->snapshot)) {
        fail(page->group, now, PROBLEM_CURSOR_UNKNOWN);
    } else if (read->failed || (back && !take_back(shard, page, read))) {
        fail(page->group, now, PROBLEM_STORAGE_READ);
    } else if (back || replay_page_take(shard, page, read)) {
        bytes = give(page, now);
    }
    delivery_truncate(&shard->fanout->deliveries, page->mark);
    replay_queue_served(&shard->replays->queue, page->group);
    page->group = NULL;
    return bytes;
}
