/* SPDX-License-Identifier: Apache-2.0 */
/* A gap that does not fit is left to the next page, which begins with it. */
#include "src/node/replay/replay_gap.h"

#include "base/larger.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/eligibility.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/format.h"
#include "src/node/delivery/subscription.h"
#include "src/node/replay/log_page.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_cursor.h"
#include "src/node/replay/replay_page.h"

void replay_gap_pass(struct replay_page *page, const struct vector *to)
{
    vector_merge(&page->at, to);
    replay_narrow(page->representative, &page->at);
}

/* An initializer would also fill the vectors of the gap's two cursors. */
static void open_gap(struct replay_page *page,
                     const struct vector *from,
                     const char *reason)
{
    const struct subscription *s = page->representative->subscription;

    page->gapped = true;
    page->gap.reason = reason;
    page->gap.counted = false;
    page->gap.missed = 0;
    replay_cursor(s, from, &page->snapshot, &page->gap.from);
}

void replay_gap_extend(struct replay_page *page)
{
    const struct subscription *s = page->representative->subscription;

    replay_cursor(s, &page->at, &page->snapshot, &page->gap.to);
}

void replay_gap_add(struct replay_page *page,
                    const struct vector *to,
                    const char *reason)
{
    open_gap(page, &page->at, reason);
    replay_gap_pass(page, to);
    replay_gap_extend(page);
}

bool replay_gap_fits(const struct replay_page *page)
{
    return !page->gapped && page->count == 0;
}

/* Told by a page of its own. */
void replay_gap_corrupt(struct shard *shard,
                        struct replay_page *page,
                        uint64_t covered_place)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct vector to;

    if (!page->corrupt || page->ended) {
        return;
    }
    if (!replay_gap_fits(page)) {
        page->ended = true;
        return;
    }
    to = shard->fanout->vector;
    if (covered_place < shard->fanout->place &&
        lookup->vector_at(lookup->context, covered_place, &to) != 0) {
        to = page->at;
    }
    replay_gap_add(page, &to, "corrupt");
}

void replay_gap_check(const struct shard *shard, struct replay_page *page)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    const struct subscription *s = page->representative->subscription;
    const struct scope_check_reader reader = {
        .options = &shard->options,
        .scope = s->scope,
        .now = shard->now,
        .began_ms = page->representative->began_ms,
        .rewinds = !s->latest};
    struct vector from;
    struct vector wide;

    if (scope_check_decide(&reader, &page->at, &from)) {
        open_gap(page, &from, "retention");
        replay_gap_extend(page);
    }

    /* A seek can end before the cursor, so a short page would repeat for as
     * long as a check is pending. */
    if (page->mode == REPLAY_MODE_FORWARD &&
        vector_equal(&page->at, page->representative->at)) {
        return;
    }
    vector_copy(&wide, &page->at);
    scope_widen(s->scope, &shard->fanout->vector, &wide);
    page->next.place =
        smaller(page->next.place, lookup->seek(lookup->context, &wide));
}

/* A break has no place of its own. The next page therefore reads the last place
 * again, so that a break at the end of the log precedes the live events. */
void replay_gap_break(struct replay_page *page, const struct log_page_break *b)
{
    struct vector to;

    if (b->to.sequence == 0 || page->next.place <= b->place || page->finished) {
        return;
    }
    page->next.place = smaller(page->next.place, page->until_place);
    page->ended = true;
    to.count = 1;
    to.entries[0] = b->to;
    if (!b->is_gap) {
        replay_gap_pass(page, &to);
    } else if (replay_gap_fits(page)) {
        replay_gap_add(page, &to, "retention");
    }
}

/* A reader without cursors would be closed, for a loss before it began. */
static bool began_later(const struct replay *replay, struct vector_entry to)
{
    const struct subscription *s = replay->subscription;
    const struct shard_lookup *lookup = &s->client->shard->options.lookup;
    struct vector then;

    return !s->format->cursors && replay->position.only_retained &&
           lookup->vector_at(
               lookup->context, replay->position.since_place, &then) == 0 &&
           event_epoch(vector_get(&then, to.origin)) >=
               event_epoch(to.sequence);
}

bool replay_gap_epoch(struct replay_page *page, struct vector_entry to)
{
    struct vector v;

    v.count = 1;
    v.entries[0] = to;
    if (began_later(page->representative, to)) {
        replay_gap_pass(page, &v);
        return true;
    }
    if (!replay_gap_fits(page)) {
        return false;
    }
    replay_gap_add(page, &v, "retention");
    return true;
}

void replay_gap_epochs(struct replay_page *page)
{
    const struct scope *scope = page->representative->subscription->scope;

    for (size_t i = 0; scope != NULL && !page->ended &&
                       page->next.place > page->until_place && i < scope->count;
         i++) {
        struct vector_entry e = {
            scope->partitions[i],
            vector_get(page->until_at, scope->partitions[i])};

        if (event_epoch(e.sequence) >
                event_epoch(vector_get(&page->at, e.origin)) &&
            !replay_gap_epoch(page, e)) {
            page->next.place = page->until_place;
        }
    }
}

/* A scan has been given every event up to the present, and none after its
 * origin's last shows that this one was missing: its cursor shows it, told by a
 * page of its own, which reads the last place again. */
void replay_gap_present(struct replay_page *page)
{
    const struct subscription *s = page->representative->subscription;
    bool scan = subscription_channel(s).len == 0;

    if (!scan || page->ended || page->next.place <= page->until_place ||
        scope_covers(s->scope, &page->at, page->until_at)) {
        return;
    }
    if (replay_gap_fits(page)) {
        replay_gap_add(page, page->until_at, "corrupt");
    } else {
        page->next.place = page->until_place;
    }
}

/* The engine has lost the records that such a cursor covers, and will use their
 * numbers again. So the cursor moves back to the present. */
void replay_gap_beyond(const struct shard *shard, struct replay_page *page)
{
    const struct shard_cluster *cluster = &shard->options.cluster;
    const struct replay *replay = page->representative;
    const struct subscription *s = replay->subscription;

    if (s->scope == NULL || cluster->ends_before == NULL ||
        s->format->unscoped || !s->format->cursors || !replay_gap_fits(page) ||
        page->next.place <= shard->fanout->place) {
        return;
    }
    for (size_t i = 0; i < page->at.count; i++) {
        struct vector_entry *e = &page->at.entries[i];
        uint64_t have = larger(vector_get(&shard->fanout->vector, e->origin),
                               EVENT_ENGINE_BIT);

        if (e->sequence > have &&
            !scope_check_pending(s->scope, &page->at, e->origin) &&
            cluster->ends_before(cluster->context,
                                 *e,
                                 replay->began_ms + SCOPE_CHECK_FRESH_MS)) {
            if (!page->gapped) {
                open_gap(page, &page->at, "retention");
            }
            e->sequence = have;
        }
    }
    if (page->gapped) {
        replay_gap_extend(page);
    }
}

/* What is lost of origins outside the scope is no gap. The log can have
 * partitions that the shard has yet to walk to, and gain more between two
 * questions. */
static bool lacks(const struct shard *shard,
                  const struct replay_page *page,
                  const struct vector *after)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    const struct subscription *s = page->representative->subscription;
    struct bytes channel = subscription_channel(s);
    struct vector wide;
    struct vector low;

    if (page->representative->before != NULL) {
        lookup->low_water(lookup->context, channel, &low);
        vector_limit(&low, page->representative->before);
        if (scope_covers(s->scope, after, &low)) {
            return false; /* what has left belongs to a later page */
        }
    }
    vector_copy(&wide, after);
    low.count = 0;
    scope_widen(
        s->scope, s->format->unscoped ? &low : &shard->fanout->vector, &wide);
    for (;;) {
        struct loss_report lost = lookup->lost(lookup->context, channel, &wide);
        struct vector asked;

        if (!lost.trimmed && !lost.evicted) {
            return false;
        }
        vector_copy(&asked, &wide);
        lookup->low_water(lookup->context, channel, &low);
        if (s->format->unscoped) { /* a retired source may have been its own */
            scope_remove_retired(shard->options.config, &low);
        }
        scope_widen(s->scope, &low, &wide);
        if (vector_covers(&asked, &wide)) {
            return true;
        }
    }
}

/* A scan takes a break in an origin's events for damage. So if only other
 * channels have lost events since `after`, its cursor moves past those. The
 * low water is read first, as the log notes a channel before it raises that. */
static bool pass_others(const struct shard *shard,
                        struct replay_page *page,
                        const struct vector *after)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    const struct subscription *s = page->representative->subscription;
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    size_t count = subscription_patterns(s, patterns);
    struct vector wide;
    struct vector low;

    if (subscription_channel(s).len > 0 || page->gapped ||
        (s->scope != NULL && scope_check_pending(s->scope, &page->at, 0))) {
        return false;
    }
    lookup->low_water(lookup->context, bytes_of(NULL, 0), &low);
    vector_copy(&wide, after);
    if (!s->format->unscoped) {
        scope_widen(s->scope, &low, &wide);
    }
    for (size_t i = 0; i < count; i++) {
        struct bytes name = channel_name_prefix(&patterns[i]);
        struct vector had;

        eligibility_early(s->links[i].limits.not_before_ms, &low, &had);
        vector_merge(&had, &wide);
        if (lookup->lost(lookup->context, name, &had).trimmed) {
            return false;
        }
    }

    /* The floor would also cover the old events of a node that returns. */
    vector_remove(&low, VECTOR_FLOOR);
    replay_gap_pass(page, &low);
    return true;
}

void replay_gap_shed(const struct shard *shard, struct vector *at)
{
    const struct vector *have = &shard->fanout->vector;
    uint64_t floor =
        smaller(vector_get(at, VECTOR_FLOOR), vector_get(have, VECTOR_FLOOR));

    for (size_t i = floor > 0 ? at->count : 0; i-- > 0;) {
        const struct vector_entry e = at->entries[i];

        if (e.origin < CURSOR_CHECKS && e.sequence <= floor &&
            !vector_knows(have, e.origin)) {
            vector_remove(at, e.origin);
        }
    }
}

static void add_lost(const struct shard *shard, struct replay_page *page)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    const struct subscription *s = page->representative->subscription;
    struct vector low;

    lookup->low_water(lookup->context, subscription_channel(s), &low);
    replay_gap_add(page, &low, "retention");
    replay_gap_shed(shard, &page->at);
    replay_gap_extend(page);
}

uint64_t replay_gap_early(const struct shard *shard,
                          const struct replay_page *page,
                          struct vector *ret)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    const struct subscription *s = page->representative->subscription;
    uint64_t ms = subscription_not_before(s);
    struct vector wide; /* events can be lost before they are visible */

    lookup->low_water(lookup->context, subscription_channel(s), &wide);
    vector_merge(&wide, &shard->fanout->vector);
    eligibility_early(ms, &wide, ret);
    if (ret->count == 0 || s->scope != NULL) {
        return 1;
    }
    vector_copy(&wide, ret);
    scope_widen(NULL, &shard->fanout->vector, &wide);
    return smaller(lookup->seek(lookup->context, &wide), page->until_place + 1);
}

void replay_gap_begin(const struct shard *shard, struct replay_page *page)
{
    bool rewound = page->gapped; /* by replay_gap_check() */
    struct vector early;
    struct cursor from;

    if (page->representative->subscription->restricted) {
        page->next.place =
            larger(page->next.place, replay_gap_early(shard, page, &early));
        replay_gap_pass(page, &early);
    }
    if (!lacks(shard, page, &page->at) || pass_others(shard, page, &page->at)) {
        return;
    }
    if (rewound) {
        from = page->gap.from;
    }
    add_lost(shard, page);
    if (rewound) {
        page->gap.from = from;
    }
}

/* Events that were lost during the read may be missing from the page. */
bool replay_gap_trimmed(struct shard *shard, struct replay_page *page)
{
    if (!lacks(shard, page, &page->begin) ||
        pass_others(shard, page, &page->begin)) {
        return false;
    }
    delivery_truncate(&shard->fanout->deliveries, page->mark);
    page->count = 0;
    page->bytes = 0;
    page->next.place = page->representative->position.place;
    page->ended = true;
    page->finished = false;
    vector_copy(&page->at, page->representative->at);
    add_lost(shard, page);
    return true;
}
