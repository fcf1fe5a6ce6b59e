/* SPDX-License-Identifier: Apache-2.0 */
/* Makes the world's pages from its array of events, so that a test of the shard
 * can set any event's state, or remove it, between two turns.
 *
 * It only supplies the shard's input. It never jumps, and knows no pending
 * events, duplicates, breaks or notBefore. A test of what belongs in a page
 * needs a real log and log_page_read(), as in tests/unit/test_log_page.c. */
#include "base/larger.h"
#include "src/node/delivery/eligibility.h"
#include "src/node/delivery/subscription.h"
#include "src/node/scope/scope.h"
#include "tests/lib/shard_world.h"

/* The most events in a page of one channel. */
#define PLACES_MAX 256

struct making {
    struct shard_world *w;
    const struct log_page_request *q;
    bool back;
    uint64_t end_place;     /* the last that may be read */
    uint64_t last_place;    /* the last that was read; 0: none */
    uint64_t corrupt_place; /* yet to be reported; or UINT64_MAX */
    uint64_t count;         /* of the events that the reader gets */
    bool full;
    bool gaps[2]; /* the page has missed events, by whether they are erased */
};

static enum event_state window_state(const struct shard_world *w,
                                     uint64_t place)
{
    return w->states == NULL ? EVENT_RETAINED
                             : (enum event_state)w->states[place - 1];
}

static bool is_covered(const struct vector *v, const struct event *event)
{
    return vector_get(v, event->origin) >= event->sequence;
}

/* The state of an event for the reader, if its window gives it `state`. */
static enum event_state state_of(const struct making *m,
                                 const struct event *event,
                                 enum event_state state)
{
    const struct log_page_request *q = m->q;
    const struct subscription *s = q->subscription;

    if (m->back ? !scope_meets(s->scope, event->origin, event->sequence)
                : is_covered(q->at, event)) {
        return EVENT_OTHER;
    }
    if (event->gone) {
        return subscription_in(s, event->channel) ? EVENT_GONE : EVENT_OTHER;
    }
    if (subscription_hides(s,
                           (struct eligibility_event){
                               event->channel,
                               event_time_ms(event->sequence, event->time_ms),
                               NULL}) != ELIGIBILITY_VISIBLE) {
        return EVENT_OTHER;
    }
    if (state == EVENT_EXPIRED && !m->back &&
        replay_wait_covers(q->position.wait, event->place)) {
        state = EVENT_RETAINED;
    }
    return eligibility_state(
        q->erasures,
        &(struct erasure_event){
            event->channel, event->origin, event->sequence, 0, event->time_ms},
        event->blank,
        state,
        event->place <= q->position.since_place);
}

/* Every event that is listed for a page of values counts as a value. */
static enum event_state value_state(const struct making *m,
                                    const struct event *event)
{
    return is_covered(m->q->at, event) ||
                   (event_removes(event->content, false) &&
                    is_covered(m->q->known, event))
               ? EVENT_OTHER
               : EVENT_RETAINED;
}

/* Add the event in that state. False: the page is full. */
static bool add(struct making *m,
                const struct event *event,
                enum event_state state)
{
    const struct log_page_request *q = m->q;
    struct log_page *page = &m->w->page;
    const struct log_page_record record = {.place = event->place,
                                           .origin = event->origin,
                                           .sequence = event->sequence,
                                           .predecessor = event->predecessor,
                                           .time_ms = event->time_ms,
                                           .channel = event->channel,
                                           .content = event->content};

    m->last_place = event->place;
    if (state == EVENT_RETAINED || !m->back) {
        struct log_page_record *added = log_page_add(
            page, &record, state, state == EVENT_RETAINED && !m->back);

        if (m->corrupt_place < event->place) {
            added->after_corrupt = true;
            m->corrupt_place = UINT64_MAX;
        }
    }
    if (state == EVENT_RETAINED) {
        page->bytes += q->event_bytes + event->content.len;
        m->full = ++m->count >= q->count_max || page->bytes > q->bytes_max;
    } else if (state != EVENT_OTHER && !m->back &&
               log_page_is_gap(q->cursors, &q->position, state, event->place)) {
        /* The shard takes one gap from a page, before its events. */
        m->gaps[state == EVENT_ERASED] = true;
        m->full = m->count > 0 || m->gaps[state != EVENT_ERASED];
    }
    return !m->full;
}

/* A stand-in has the place of the last event that it replaces. If that is after
 * the end, add the part of it that is not. */
static void add_part(struct making *m, const struct event *gone)
{
    const struct event part = {.place = m->end_place,
                               .origin = gone->origin,
                               .sequence =
                                   vector_get(m->q->until_at, gone->origin),
                               .predecessor = gone->predecessor,
                               .channel = gone->channel,
                               .gone = true};

    if (gone->gone && part.predecessor < part.sequence) {
        (void)add(m, &part, state_of(m, &part, EVENT_GONE));
    }
}

/* Add the first event, and then others up to the world's page_bytes_max. */
static void scan(struct making *m, uint64_t from)
{
    const struct shard_world *w = m->w;
    size_t bytes = 0;

    for (uint64_t place = from; place > 0 && place <= w->log_count;
         place += m->back ? UINT64_MAX : 1) {
        const struct event *event = w->log[place - 1];

        if (event == NULL) {
            continue;
        }
        if (bytes > 0 && bytes + event->content.len > w->page_bytes_max) {
            return;
        }
        bytes += event->content.len;
        if (place > m->end_place) {
            add_part(m, event);
            return;
        }
        if (!add(m, event, state_of(m, event, window_state(w, place)))) {
            return;
        }
    }
}

/* Whether the event has left its window for this reader, as index_read() would
 * say. */
static bool is_lost(const struct making *m, uint64_t place)
{
    const struct log_page_request *q = m->q;
    enum event_state state = window_state(m->w, place);

    if (place > q->until || replay_wait_covers(q->position.wait, place)) {
        return false;
    }
    return state == EVENT_UNRETAINED ? place <= q->position.since_place
                                     : state != EVENT_RETAINED;
}

struct places {
    uint64_t list[PLACES_MAX];
    size_t count;
    bool more; /* the channel has further events */
};

/* List the channel's next events, and count the lost ones before them. */
static void find_places(struct making *m, struct places *ret)
{
    const struct bytes channel = subscription_channel(m->q->subscription);
    struct shard_world *w = m->w;
    struct log_page_missed *missed = &w->page.missed;
    size_t bytes = 0;

    for (uint64_t place = m->q->position.place;
         place <= w->log_count && !ret->more;
         place++) {
        const struct event *event = w->log[place - 1];

        if (event == NULL || !bytes_equal(event->channel, channel)) {
            continue;
        }
        if (is_lost(m, place)) {
            missed->exact = true;
            missed->count += !is_covered(m->q->at, event);
            missed->place = place;
            ret->count = bytes = 0;
            continue;
        }
        bytes += event->content.len;
        ret->more = ret->count == PLACES_MAX ||
                    (ret->count > 0 && bytes > w->page_bytes_max);
        if (!ret->more) {
            ret->list[ret->count++] = place;
        }
    }
    if (missed->count > 0) {
        shard_world_vector_at(w, missed->place, &missed->to);
    }
}

/* A page of one channel's events, or of its values. */
static void read_channel(struct making *m)
{
    struct shard_world *w = m->w;
    const bool values = m->q->position.mode == REPLAY_MODE_VALUES;
    struct places places = {0};

    if (w->corrupt_place > 0 && w->corrupt_place >= m->q->position.place) {
        m->corrupt_place = w->corrupt_place;
    }
    find_places(m, &places);
    for (size_t i = 0;
         i < places.count && places.list[i] <= m->end_place && !m->full;
         i++) {
        const struct event *event = w->log[places.list[i] - 1];

        (void)add(m,
                  event,
                  values ? value_state(m, event)
                         : state_of(m, event, EVENT_RETAINED));
    }
    if (m->full) {
        w->page.covered_place = m->last_place;
        return;
    }
    w->page.covered_place =
        places.more ? smaller(m->end_place, places.list[places.count - 1])
                    : m->end_place;
    w->page.corrupt = m->corrupt_place <= w->page.covered_place;
}

void shard_world_read(struct shard_world *w,
                      const struct log_page_request *request)
{
    const struct replay_position *p = &request->position;
    struct making m = {.w = w,
                       .q = request,
                       .back = replay_mode_is_back(p->mode),
                       .end_place = smaller(request->until, w->log_count),
                       .corrupt_place = UINT64_MAX};
    struct log_page *page = &w->page;

    log_page_clear(page);
    if (m.back) {
        m.end_place = w->log_count;
        scan(&m, smaller(p->place, m.end_place));
        page->covered_place = larger(m.last_place, 1);
    } else if (p->mode == REPLAY_MODE_VALUES) {
        page->marks = w->marks;
        read_channel(&m);
    } else if (subscription_channel(request->subscription).len > 0) {
        read_channel(&m);
    } else {
        scan(&m, p->place);
        page->covered_place = m.last_place > 0 ? m.last_place : m.end_place;
        page->corrupt = m.last_place == 0 && w->corrupt_place >= p->place &&
                        w->corrupt_place <= m.end_place;
    }
    page->failed = w->log_unreadable;
    page->damaged = request->before != NULL && !m.back;
    log_page_finish(page);
    w->pages++;
}
