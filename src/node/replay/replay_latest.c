/* SPDX-License-Identifier: Apache-2.0 */
/* Values lie below the low-water marks, and the events between them may have
 * left. So the gaps of other replays do not apply. */
#include "src/node/replay/replay_latest.h"

#include "base/larger.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/replay/replay_gap.h"
#include "src/node/replay/replay_state.h"

static const struct vector none;

/* Widened, so that origins outside the scope count as known. The log can have
 * skipped a new partition's first records before the shard hears of it. */
static void find_known(const struct shard *shard, struct replay_page *page)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct vector origins;

    lookup->low_water(lookup->context, bytes_of(NULL, 0), &origins);
    vector_merge(&origins, &shard->fanout->vector);
    vector_copy(&page->known, &page->at);
    vector_merge(&page->known, &page->snapshot);
    scope_widen(
        page->representative->subscription->scope, &origins, &page->known);
}

static bool lacks_removal(const struct shard *shard,
                          const struct subscription *s,
                          const struct vector *known)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = subscription_patterns(s, patterns);
    bool lacks = false;

    for (size_t i = 0; i < count; i++) {
        struct bytes name = channel_name_prefix(&patterns[i]);

        lacks |= lookup->lost(lookup->context, name, known).removal;
    }
    return lacks;
}

/* Such a reader gets its channel's state whenever it may have lost it. */
static bool is_plain_channel(const struct subscription *s)
{
    return !s->format->cursors && subscription_channel(s).len > 0;
}

/* A reader without cursors keeps its state, so it gets the removals that are
 * left. A sink gets only the gap here, and then restarts (sink_values.h). */
static void reset(struct shard *shard, struct replay_page *page)
{
    const struct subscription *s = page->representative->subscription;
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct fanout *f = shard->fanout;
    struct replays *all = shard->replays;

    replay_gap_add(page, &none, s->format->unscoped ? "retention" : "reset");
    if (s->format->cursors) {
        vector_copy(&page->known, &f->vector);
    } else if (is_plain_channel(s) || page->next.latest.incomplete) {
        page->known.count = 0;
    }
    page->next.latest.ended = all->ended.log.stamp;
    page->next.latest.told_ms = all->ended.behind_ms;
    page->next.latest.incomplete = 0;
    if (s->format->unscoped) {
        return;
    }
    if (is_plain_channel(s) && lacks_removal(shard, s, &none)) {
        page->bytes += delivery_page_add(
            &f->deliveries,
            s,
            &(struct answer_event){.content = bytes_text("null")});
        page->count++;
    }
    vector_limit(&page->known, &f->vector);
    page->next.latest.removals_from =
        lookup->seek(lookup->context, &page->known);
    page->next.horizon = f->place;
    page->next.wait = (struct replay_wait){0};
    page->next.place = 1;
    scope_narrow(s->scope, &f->vector, &page->known, &page->at);
    replay_find_snapshot_vectors(&page->at, &page->snapshot);
    page->gap.to.at.count = 0;
    origin_table_cursor(&f->deliveries.origins, &page->snapshot, &page->gap.to);
    replay_ended_stamp(s, &page->gap.to);
    find_known(shard, page);
}

void replay_latest_begin(const struct shard *shard, struct replay_page *page)
{
    find_known(shard, page);
    if (page->next.latest.from_cursor ||
        page->next.horizon < page->next.place) {
        page->next.horizon = shard->fanout->place;
    }
    page->until_place = smaller(page->next.horizon, shard->fanout->place);
}

const struct vector *replay_latest_known(const struct replay_page *page)
{
    return page->next.latest.from_cursor &&
                   is_plain_channel(page->representative->subscription)
               ? &none
               : &page->known;
}

/* Only removals that were forgotten since the last look can be news. */
static bool must_reset(struct shard *shard,
                       struct replay_page *page,
                       const struct latest_marks *marks)
{
    const struct subscription *s = page->representative->subscription;
    struct replay_latest was = page->next.latest;
    bool lost = replay_ended_lost(
        shard, page, marks, was.from_cursor && lacks_removal(shard, s, &none));

    page->next.latest.from_cursor = false;
    page->next.latest.forgotten = marks->forgotten;
    if (lost) {
        return true;
    }
    if (s->format->unscoped && page->next.only_retained &&
        page->next.place == 1) {
        return false; /* a new sink has nothing to remove */
    }
    if (!was.from_cursor) {
        return marks->forgotten > was.forgotten &&
               marks->forgotten >= larger(page->next.place, was.removals_from);
    }
    return lacks_removal(shard, s, &page->known) ||
           scope_check_pending(s->scope, &page->at, 0) ||
           (!s->format->unscoped &&
            replay_queue_is_ahead(page->representative));
}

static uint64_t oldest_ms(const struct log_page *read)
{
    uint64_t ms = read->corrupt || read->unsynced ? 0 : UINT64_MAX;

    for (size_t i = 0; i < read->count; i++) {
        const struct log_page_record *r = &read->records[i];

        if (r->after_corrupt) {
            ms = 0;
        } else if (r->state == EVENT_RETAINED) {
            ms = smaller(ms, event_time_ms(r->sequence, r->time_ms));
        }
    }
    return ms;
}

bool replay_latest_accept(struct shard *shard,
                          struct replay_page *page,
                          const struct log_page *read)
{
    page->waits = read->marks.unready ||
                  (read->unsynced && replay_ended_awaits_sync(shard));
    page->oldest_ms = oldest_ms(read);
    if (!page->waits &&
        (must_reset(shard, page, &read->marks) || read->stale)) {
        reset(shard, page);
    }
    page->complete_place = page->next.horizon;
    page->ended = page->waits || page->gapped;
    return !page->ended;
}

/* The cursor passes the records that the page has skipped, so that a reader who
 * continues from it need not read them again. */
static void advance(const struct shard *shard, struct replay_page *page)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    const struct fanout *f = shard->fanout;
    struct vector passed;

    if (page->next.place > page->next.horizon) {
        vector_merge(&page->at, &page->snapshot);
        page->snapshot.count = 0;
    }
    if (page->next.place > f->place) {
        replay_gap_pass(page, &f->vector);
    } else if (lookup->passed(lookup->context, page->next.place - 1, &passed) ==
               0) {
        vector_limit(&passed, &f->vector);
        replay_gap_pass(page, &passed);
    }
}

void replay_latest_end(const struct shard *shard,
                       struct replay_page *page,
                       const struct log_page *read)
{
    page->corrupt |= read->corrupt;
    if (page->corrupt && !page->ended) {
        page->ended = !replay_gap_fits(page);
        if (!page->ended) {
            replay_gap_add(page, &none, "corrupt");
        }
    }
    if (!page->ended && read->covered_place >= page->next.place) {
        page->next.place = read->covered_place + 1;
    }
    page->complete_place = larger(page->next.horizon, read->complete_place);
    if (read->marks.thinned_place >= page->representative->position.place) {
        page->complete_place =
            larger(page->complete_place, read->marks.thinned);
    }
    advance(shard, page);
}
