/* SPDX-License-Identifier: Apache-2.0 */
/* Most members have no event in a page, and cost one test of bits per event. */
#include "src/node/replay/replay_share.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/replay/replay_gap.h"
#include "src/node/replay/replay_state.h"

/* The size of a page. Each event counts as its content and EVENT_BYTES. */
#define PAGE_BYTES ((size_t)256 << 10)
#define EVENT_BYTES 64

/* Members within so many places after a cut probably meet a gap too. Finding
 * that out for one at a time would cost a pass over the group each. */
#define CUT_PLACES 1024

/* What the test of one filter costs, in bytes of output. */
#define FILTER_COST 16

/* Among those at one place, the lowest cursor lets the page serve them all. */
static bool is_behind(const struct replay *a, const struct replay *b)
{
    return a->position.place != b->position.place
               ? a->position.place < b->position.place
               : !vector_covers(a->at, b->at);
}

void replay_share_choose(struct replay_group *group)
{
    struct replay *first = replay_queue_member(group);

    if (group->page_count++ % 2 == 1) {
        return;
    }
    list_each(node, &group->members)
    {
        struct replay *r = list_entry(node, struct replay, wait_node);

        if (is_behind(r, first) && client_takes_page(r->subscription->client)) {
            first = r;
        }
    }
    list_remove(&first->wait_node);
    list_push_back(group->members.next, &first->wait_node);
}

/* With this position, the read reports whatever is a gap for any reader. */
struct replay_share *replay_share_new(const struct replay *first,
                                      struct log_page_request *request)
{
    struct replay_share *share = alloc_zero(sizeof(*share));

    share->unlimited = subscription_copy_unlimited(first->subscription);
    share->from = first->position.place;
    vector_copy(&share->at, first->at);
    log_page_init(&share->own);
    request->subscription = share->unlimited;
    request->cursors = true;
    request->position = (struct replay_position){.place = share->from,
                                                 .since_place = request->until};
    request->bytes_max = PAGE_BYTES;
    request->event_bytes = EVENT_BYTES;
    return share;
}

void replay_share_free(struct replay_share *share)
{
    for (size_t i = 0; i < share->count; i++) {
        filter_event_done(&share->events[i]);
    }
    log_page_done(&share->own);
    free(share->events);
    free(share->bits);
    free(share->unlimited);
    free(share);
}

/* The first place of `read` that could be a gap, or UINT64_MAX. */
static uint64_t find_cut(const struct replay_page *page,
                         const struct log_page *read)
{
    const struct subscription *s = page->representative->subscription;
    bool scan = subscription_channel(s).len == 0;
    struct vector at;

    vector_copy(&at, &page->begin);
    for (size_t i = 0; i < read->count; i++) {
        const struct log_page_record *r = &read->records[i];
        uint64_t had = vector_get(&at, r->origin);

        if (r->after_corrupt ||
            (r->state != EVENT_RETAINED && r->state != EVENT_OTHER) ||
            (had < r->sequence &&
             ((scan && had < r->predecessor) ||
              event_epoch(had) < event_epoch(r->sequence)))) {
            return r->place;
        }
        (void)vector_raise(&at, r->origin, r->sequence);
    }
    return read->corrupt || (read->next_break.to.sequence != 0 &&
                             read->covered_place >= read->next_break.place)
               ? read->covered_place + 1
               : UINT64_MAX;
}

void replay_share_take(struct shard *shard, const struct log_page *read)
{
    struct replay_page *page = &shard->replays->page;
    struct replay_share *share = page->share;
    const struct subscription *s = share->unlimited;
    uint64_t cut =
        read->failed || read->missed.count > 0 || page->gapped ||
                replay_gap_trimmed(shard, page) ||
                !vector_covers(&share->at, &page->at) ||
                read->covered_place < smaller(share->from, page->until_place)
            ? 0
            : find_cut(page, read);

    share->cut = cut != UINT64_MAX;
    share->end = share->cut ? share->from - 1 : read->covered_place;
    share->present = !share->cut && share->end >= page->until_place;
    share->records = read->records;
    share->events = alloc_zero((read->count + 1) * sizeof(share->events[0]));
    share->bits = alloc_zero((read->count + 1) * sizeof(share->bits[0]));

    /* A member must not turn live before a gap at the end of the log. */
    cut = share->cut ? smaller(cut, page->until_place) : cut;
    for (size_t i = 0; i < read->count && read->records[i].place < cut; i++) {
        const struct log_page_record *r = &read->records[i];

        share->count++;
        share->end = larger(share->end, r->place);
        share->events[i].content = r->content;
        (void)vector_raise(&share->passed, r->origin, r->sequence);
        if (r->state == EVENT_RETAINED) {
            share->bits[i] =
                subscription_event_bits(&shard->fanout->subscriptions,
                                        s->links[0].topic,
                                        r->end ? NULL : &share->events[i]);
        }
    }
}

bool replay_share_ends(const struct replay_share *share,
                       const struct replay *replay)
{
    return share->cut && replay->position.place >= share->from &&
           replay->position.place <= share->end + CUT_PLACES;
}

bool replay_share_serves(const struct replay_share *share,
                         const struct replay *replay)
{
    return replay->position.place >= share->from &&
           (replay->position.place <= share->end || share->present) &&
           vector_covers(replay->at, &share->at);
}

/* The index of the member's next event from `i` on, or the count. */
static size_t next_match(struct replay_share *share,
                         const struct replay *replay,
                         size_t i)
{
    const struct subscription *s = replay->subscription;
    const uint32_t *bits = share->bits;
    uint32_t wanted = ~s->links[0].excludes;

    for (size_t count = share->count; i < count; i++) {
        const struct log_page_record *r = &share->records[i];

        if ((bits[i] & wanted) == 0 || r->place < replay->position.place) {
            continue;
        }
        share->cost += FILTER_COST;
        if (subscription_hides(s,
                               (struct eligibility_event){
                                   r->channel,
                                   event_time_ms(r->sequence, r->time_ms),
                                   r->end ? NULL : &share->events[i]}) ==
            ELIGIBILITY_VISIBLE) {
            break;
        }
    }
    return i;
}

/* Hidden events only move the cursor, so the last of each run from one origin
 * stands for the run. It needs no predecessor, as the page has no hole. */
bool replay_share_select(struct replay_share *share,
                         const struct replay *replay)
{
    size_t match = next_match(share, replay, 0);

    share->cost += FILTER_COST + share->count / 4;
    if (match == share->count && !share->present) {
        return false;
    }
    log_page_clear(&share->own);
    share->own.covered_place = share->end;
    for (size_t i = 0; i < share->count; i++) {
        const struct log_page_record *r = &share->records[i];
        struct log_page_record *own;

        if (r->place < replay->position.place ||
            (i != match && i + 1 < share->count && r[1].origin == r->origin &&
             r[1].sequence > r->sequence)) {
            continue;
        }
        own = log_page_add(&share->own, r, EVENT_OTHER, false);
        if (i == match) {
            *own = *r;
            match = next_match(share, replay, i + 1);
        }
        own->predecessor = 0;
    }
    return true;
}
