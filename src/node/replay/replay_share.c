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

/* What the test of one filter costs, in bytes of output. */
#define FILTER_COST 16

/* Among those at one place, the lowest cursor lets the page serve them all. */
struct replay *replay_share_first(struct replay_group *group)
{
    struct replay *first = replay_queue_member(group);

    list_each(node, &group->members)
    {
        struct replay *r = list_entry(node, struct replay, wait_node);

        if (r->position.place == first->position.place
                ? !vector_covers(r->at, first->at)
                : (r->position.place > first->position.place) ==
                      group->searches) {
            first = r;
        }
    }
    return first;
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
    request->cursors = request->shared = true;
    share->back = replay_is_searching(first);
    request->count_max = UINT64_MAX;
    request->position = (struct replay_position){.mode = first->position.mode,
                                                 .place = share->from,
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

/* Whether the record could be a gap, or follow one. */
static bool cuts(const struct replay_share *share,
                 const struct log_page_record *r)
{
    uint64_t had = vector_get(&share->passed, r->origin);
    bool scan = subscription_channel(share->unlimited).len == 0;

    return !share->back &&
           (r->after_corrupt ||
            (r->state != EVENT_RETAINED && r->state != EVENT_OTHER) ||
            (had < r->sequence &&
             ((scan && had < r->predecessor) ||
              event_epoch(had) < event_epoch(r->sequence))));
}

void replay_share_take(struct shard *shard, const struct log_page *read)
{
    struct replay_page *page = &shard->replays->page;
    struct replay_share *share = page->share;
    bool cut_after =
        read->corrupt || (read->next_break.to.sequence != 0 &&
                          read->covered_place >= read->next_break.place);

    share->cut =
        read->failed ||
        (!share->back &&
         (read->missed.count > 0 || page->gapped ||
          replay_gap_trimmed(shard, page) ||
          !vector_covers(&share->at, &page->at) ||
          read->covered_place < smaller(share->from, page->until_place)));
    share->end = share->from - 1;
    share->records = read->records;
    share->events = alloc_array_zero(read->count + 1, sizeof(share->events[0]));
    share->bits = alloc_array(read->count + 1, sizeof(share->bits[0]));
    vector_copy(&share->passed, &page->begin);
    while (!share->cut && share->count < read->count) {
        const struct log_page_record *r = &read->records[share->count];
        struct filter_event *event = &share->events[share->count];

        /* A member must not turn live before a gap at the end of the log. */
        share->cut =
            cuts(share, r) || (cut_after && r->place >= page->until_place);
        if (!share->cut) {
            event->content = r->content;
            share->end = r->place;
            (void)vector_raise(&share->passed, r->origin, r->sequence);
            share->bits[share->count++] =
                r->state != EVENT_RETAINED
                    ? 0
                    : subscription_event_bits(&shard->fanout->subscriptions,
                                              share->unlimited->links[0].topic,
                                              r->end ? NULL : event);
        }
    }
    vector_remove(&share->passed, VECTOR_FLOOR); /* a member's may be lower */
    share->cut |= cut_after;
    if (!share->cut) {
        share->end = read->covered_place;
        share->present = share->end >= page->until_place;
    }
}

/* The index of the member's next event from `i` on, or the count. */
static size_t next_match(struct replay_share *share,
                         const struct replay *replay,
                         size_t i)
{
    const struct subscription *s = replay->subscription;
    const uint32_t *bits = share->bits;
    uint64_t place = replay->position.place;
    uint32_t wanted = ~s->links[0].excludes;

    for (size_t count = share->count; i < count; i++) {
        const struct log_page_record *r = &share->records[i];

        if ((bits[i] & wanted) == 0 ||
            (share->back ? r->place > place : r->place < place)) {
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

/* The member's own page finds its last match, or the start of the log. */
void replay_share_search(struct replay_share *share, struct replay *replay)
{
    struct replay_position *p = &replay->position;
    size_t i = next_match(share, replay, 0);

    share->cost += FILTER_COST + share->count / 4;
    while (i < share->count && p->back.last > 1 &&
           share->records[i].place > 1) {
        p->back.first_place = share->records[i].place;
        p->back.last--;
        i = next_match(share, replay, i + 1);
    }
    replay->alone = i < share->count || share->end <= 1 || share->cut;
    if (!share->cut) {
        p->place = i < share->count
                       ? share->records[i].place
                       : smaller(p->place, larger(share->end, 2) - 1);
    }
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
