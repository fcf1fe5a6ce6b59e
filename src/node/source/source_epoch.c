/* SPDX-License-Identifier: Apache-2.0 */
/* A value in the registry is a stored format: the epoch, as u64. */
#include "src/node/source/source_epoch.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry_key.h"
#include "src/node/source/source_digest.h"
#include "src/node/source/source_read.h"
#include "src/node/source/source_record.h"

#define STORE_MS 2000 /* after which a dropped stand-in is made again */
#define SPAN_FACTOR 16
#define SPAN_ROUTINE_MAX 256 /* while nothing shows a divergence */

/* For all partitions of a source together: each costs a read of the log. */
#define COPIES_MAX 100000

/* Only once the log has it: a node whose log drops its stand-in would replace
 * the start of a peer's epoch. */
static void save_start(const struct source_reader *r,
                       const struct source_part *p)
{
    const struct source_search *s = &p->search;
    struct vector_entry start = {p->origin, s->start};
    struct event *had =
        s->start != 0 ? source_state_record(r, p, s->start) : NULL;

    if (had != NULL && had->sequence == s->start) {
        source_digest_start(r, start, s->digest, s->digest_ms);
    }
    event_unref(had);
}

/* Whether the log still has the record from which the epoch continues. */
static bool has_start(const struct source_reader *r,
                      const struct source_part *p)
{
    uint64_t sequence;
    struct event *had;
    bool has;

    if (p->start == 0) {
        return false;
    }
    sequence = event_engine_sequence(p->epoch - 1, p->start);
    had = source_state_record(r, p, sequence);
    has = had != NULL && had->sequence == sequence && !had->gone;
    event_unref(had);
    return has;
}

/* The node that began the epoch can crash before it saves the start in the
 * registry. The stand-in has the start's number, and an earlier epoch has its
 * time. If that event is unreadable, the next one gives an upper bound. */
static void recover_start(const struct source_reader *r, struct source_part *p)
{
    uint64_t sequence = source_state_sequence(p, 0);
    struct event *e = source_state_record(r, p, sequence);
    uint64_t number = 0;

    if (e != NULL && e->gone && event_epoch(e->sequence) == p->epoch &&
        event_epoch(e->predecessor) < p->epoch) {
        number = event_number(e->sequence);
    }
    event_unref(e);
    for (uint64_t back = 1; number != 0 && p->start == 0 &&
                            back <= smaller(p->epoch, SOURCE_DIGEST_EPOCHS_MAX);
         back++) {
        sequence = event_engine_sequence(p->epoch - back, number);
        e = source_state_record(r, p, sequence);
        if (e != NULL && !e->gone) {
            p->start = number;
            p->start_ms = e->time_ms;
            p->digest_ms = p->digest_of != 0 ? p->digest_ms : e->time_ms;
        }
        event_unref(e);
    }
}

/* The peer that began the epoch has compared only its own log, so this one can
 * have lost records before the start. A search from 1 begins at the start. */
void source_epoch_inherit(struct source_reader *r,
                          struct source_part *p,
                          uint64_t due)
{
    due = larger(due, 2);
    if (p->start == 0) {
        recover_start(r, p);
    }
    source_state_suspect(
        r, p, smaller(p->stored, due < p->start && has_start(r, p) ? due : 1));
}

void source_epoch_enter(struct source_reader *r,
                        struct source_part *p,
                        uint64_t sequence)
{
    uint64_t due = source_state_unverified(p);
    bool own = p->search.start != 0;

    save_start(r, p);
    source_read_end(r, p);
    p->epoch = event_epoch(sequence);
    p->stored = p->sent = p->passed = p->counted = event_number(sequence);
    p->begin = 1;
    p->asked = p->missed = p->absent = p->epoch_ms = p->unconfirmed = 0;
    p->digest_of = p->digest_tried = p->saved = p->saved_passed = p->start = 0;
    p->search = (struct source_search){0};
    p->stopped = false;
    p->stored_ms = p->moved_ms = r->clock_ms;
    source_digest_find(r, p);
    if (own) { /* the engine may have failed over again */
        source_state_suspect(r, p, smaller(p->stored, 1));
    } else if (due != 0) {
        source_epoch_inherit(r, p, due);
    }
}

/* Nodes that were apart can begin one epoch at different records, and the gap
 * at the later start omits those between. Returns the first of them, or 0. */
static uint64_t first_disputed(const struct source_reader *r,
                               const struct source_part *p)
{
    uint64_t saved = p->start != 0 ? source_digest_saved_start(r, p) : 0;
    uint64_t common = smaller(saved, p->start);

    return saved != p->start && common != 0 && common <= p->stored ? common + 1
                                                                   : 0;
}

/* The peer's readers have passed this log's records up to the shared one, so
 * the next epoch must begin before those, although the engine has them. */
static void follow_shared(struct source_reader *r, struct source_part *p)
{
    uint64_t due = source_state_unverified(p);
    uint64_t lost_ms = 0;
    uint64_t lost = source_digest_conflict(r, p, p->epoch, &lost_ms);

    if (lost == 0) {
        lost = first_disputed(r, p);
        lost_ms = UINT64_MAX;
    }
    if (lost != 0) {
        source_read_end(r, p);
        p->search = (struct source_search){
            .top = p->stored,
            .since_ms = r->clock_ms,
            .diverged = true,
            .suspect = due != 0 ? smaller(due, lost) : lost,
            .lost = lost,
            .lost_ms = lost_ms};
    }
}

void source_epoch_follow(struct source_reader *r, struct source_part *p)
{
    const char *key = REGISTRY_KEY("source-loss/", p->origin);
    uint64_t epoch = registry_get_u64(r->options.registry, key);

    if (p->epoch > epoch) {
        registry_put_u64(r->options.registry, r->now.wall_ms, key, p->epoch);
    }
    p->announced = source_state_stops(r) ? 0 : smaller(epoch, EVENT_EPOCH_MAX);
    if (p->search.lost == 0 && p->search.start == 0 && !source_state_stops(r) &&
        p->epoch < EVENT_EPOCH_MAX) {
        follow_shared(r, p);
    }
    if (p->announced > p->epoch && p->search.from == 0) {
        source_state_suspect(r, p, larger(p->stored, 1));
        if (p->serial != 0) {
            source_read_end(r, p);
        }
    }
}

/* The new epoch continues after the record `common`. */
static void begin(struct source_reader *r,
                  struct source_part *p,
                  uint64_t common)
{
    const struct source_reader_options *o = &r->options;
    uint64_t epoch = larger(p->epoch + 1, p->announced);
    uint64_t had = source_state_sequence(p, p->stored);
    uint64_t start = event_engine_sequence(epoch, common);
    struct source_search *s = &p->search;
    struct event *event;
    struct batch *batch;

    p->epoch_ms = r->clock_ms + STORE_MS;
    if (had == 0) { /* a new cell has lost nothing */
        uint64_t to =
            event_engine_sequence(epoch, larger(p->begin, p->first) - 1);

        source_read_store(
            r, batch_new_skip(o->intake, o->shard_count, p->origin, 0, to));
        return;
    }
    if (common != s->common) { /* the engine has trimmed that record */
        s->digest = s->digest_ms = 0;
    }
    s->start = common == s->common || common < p->first ? start : 0;
    event = event_new(bytes_text(EVENT_GONE_EPOCH), bytes_of(NULL, 0));
    event->gone = true;
    event->origin = p->origin;
    event->sequence = start;
    event->predecessor = had;
    batch = batch_new(o->intake, o->shard_count);
    batch->origin = p->origin;
    batch_add_event(batch, event);
    source_read_store(r, batch);
    source_state_tell(
        r,
        (struct source_news){
            .kind = SOURCE_NEWS_DIVERGED,
            .partition = p->index,
            .number = common + 1,
            .count = p->stored - smaller(common, p->stored),
            .reason = bytes_text(
                s->diverged
                    ? "the engine no longer has records that weir has read"
                    : "another cell has found that records were lost")});
}

static uint64_t search_end(const struct source_part *p)
{
    return smaller(p->search.top, p->last);
}

/* Compares every event from number `from` on. Lost records can be anywhere
 * among those that peers have appended, with the new history behind them. */
static void read_copies(struct source_reader *r,
                        struct source_part *p,
                        uint64_t from)
{
    struct source_search *s = &p->search;
    uint64_t end = smaller(p->stored, p->last);
    struct event *next;

    from = larger(from, end - smaller(end, COPIES_MAX / r->count));
    from = larger(from, p->first);
    next = source_state_record(
        r, p, event_engine_sequence(p->epoch - (from <= p->start), from));
    if (next == NULL) {
        from = end + 1;
    } else { /* the engine can have much that has left the log */
        uint64_t before = next->gone ? next->sequence : next->predecessor;

        from = larger(from, event_number(before) + 1);
        if (event_epoch(next->sequence) < p->epoch) {
            from = smaller(from, p->start + 1);
        }
    }
    event_unref(next);
    if (from > end) {
        *s = (struct source_search){0};
        return;
    }
    *s = (struct source_search){.top = p->stored,
                                .since_ms = s->since_ms,
                                .span = end - from,
                                .from = from,
                                .copies = from};
    source_read_from(r, p, from);
}

/* An engine that trims all the time would overtake each READ of its first
 * record, so this aims ahead by as much as it has trimmed. Old records that it
 * cannot serve must not hold up new ones, so after that failure is reported,
 * each attempt skips half of the rest. */
static void resume_copies(struct source_reader *r, struct source_part *p)
{
    const struct source_search *s = &p->search;
    uint64_t from = larger(s->copies, s->common);

    if (from < p->first) {
        from = 2 * p->first - from;
    } else if (p->failures >= SOURCE_STATE_FAILURES_MAX) {
        from += (s->top - smaller(from, s->top)) / 2 + 1;
    }
    read_copies(r, p, from);
}

static void conclude(struct source_reader *r,
                     struct source_part *p,
                     uint64_t common)
{
    if (p->serial != 0) {
        source_read_end(r, p);
    }
    if (p->search.copies != 0) {
        /* An announced epoch gets a search of its own, from the log's end. */
        p->search = (struct source_search){0};
    } else if (p->search.diverged || p->announced > p->epoch) {
        begin(r, p, common);
    } else {
        read_copies(r, p, p->search.top + 1);
    }
}

/* The search extends to the log's end. It still begins at `suspect` or before,
 * because peers may have appended the new history to lost records. */
static void extend(struct source_part *p, uint64_t suspect)
{
    struct source_search *s = &p->search;

    s->suspect = suspect;
    s->top = larger(p->stored, s->diverged ? larger(s->top, 1) : 1);
    s->span = s->copies != 0 ? 0 : s->span;
    s->copies = s->next = 0;
}

static void read_back(struct source_reader *r, struct source_part *p)
{
    struct source_search *s = &p->search;
    uint64_t end = search_end(p);

    if (end < p->first) {
        conclude(r, p, smaller(p->stored, p->last));
        return;
    }
    if (s->suspect != 0) {
        end -= smaller(end - smaller(end, larger(s->suspect, p->first)),
                       COPIES_MAX / r->count);
    }
    s->from = end - smaller(s->span, end - p->first);
    s->common = 0;
    source_read_from(r, p, s->from);
}

void source_epoch_search(struct source_reader *r, struct source_part *p)
{
    struct source_search *s = &p->search;

    source_digest_find(r, p);
    if (p->epoch > 0 && p->start == 0) {
        recover_start(r, p);
    }
    if (s->diverged || p->announced > p->epoch) {
        extend(p, source_state_unverified(p));
    } else if (s->copies != 0) {
        resume_copies(r, p);
        return;
    } else if (s->top == 1 && has_start(r, p)) {
        s->top = smaller(p->start, p->stored);
    } else if (s->top == 1 && p->stored > 1 && p->start != 1) {
        read_copies(r, p, 1); /* the node has never compared the partition */
        return;
    } else {
        s->top = smaller(s->top, p->stored); /* the log may drop a batch */
    }
    if (!s->diverged && s->top != p->start &&
        source_digest_compare(r, p, NULL, s->top) != SOURCE_DIGEST_OTHER) {
        conclude(r, p, p->stored); /* the log has no event to compare */
    } else {
        read_back(r, p);
    }
}

/* Where the log cannot tell, a record counts as read if it is no newer than the
 * last one that was, or if a new source would not begin with it. */
static bool is_old(const struct source_reader *r,
                   const struct source_part *p,
                   const struct event *event)
{
    if (p->digest_ms == 0 && r->source->options.begin == SOURCE_BEGIN_NOW) {
        return event->time_ms < r->started_wall_ms;
    }
    return event->time_ms <= larger(p->digest_ms, source_state_window_ms(r));
}

/* If peers may have appended the new history, the last record's time proves
 * nothing about a hole, or about the records up to the epoch's start. */
static bool was_read(const struct source_reader *r,
                     const struct source_part *p,
                     const struct event *event,
                     uint64_t number,
                     enum source_digest_match match)
{
    if (source_state_unverified(p) < p->stored &&
        !source_record_misplaced(r->source, event, p->index) &&
        (match == SOURCE_DIGEST_NONE ||
         (number <= p->start && event->time_ms > p->start_ms))) {
        return false;
    }
    return is_old(r, p, event);
}

/* Whether a record in a hole of the log shows a loss. An old one may be one
 * that an earlier release could not read, so it must be newer than the last
 * event to compare; peers may have added newer ones. Among copies it must be
 * newer than the next event, and since producers' clocks differ, that event
 * decides. */
static bool hole_shows_loss(const struct source_reader *r,
                            struct source_part *p,
                            uint64_t hole,
                            const struct event *event)
{
    struct source_search *s = &p->search;
    uint64_t number = s->copies != 0 ? hole : s->top;
    struct event *top =
        source_state_record(r, p, source_state_sequence(p, number));
    bool has_time = top != NULL && !top->gone;
    bool newer = event->time_ms > (has_time ? top->time_ms : p->digest_ms) &&
                 !source_record_misplaced(r->source, event, p->index);

    if (newer && has_time && s->copies != 0) {
        s->next = event_number(top->sequence);
        newer = false;
    }
    event_unref(top);
    return newer;
}

/* Whether the engine lacks the record of the digest. Only its time can then
 * tell whether the records that have left the log are of the same history. */
static bool has_only_time(const struct source_part *p)
{
    return p->search.copies == 0 && p->absent == p->search.top &&
           p->absent == p->digest_of && p->digest_ms != 0;
}

/* Notes a common record in the search. */
static enum source_digest_match compare(const struct source_reader *r,
                                        struct source_part *p,
                                        const struct engine_frame *frame)
{
    const char *reason;
    struct event *event = source_record_event(r->source, frame->body, &reason);
    enum source_digest_match match =
        source_digest_compare(r, p, event, frame->number);

    if (event == NULL) {
        return match;
    }
    if (p->search.lost != 0 && (frame->number >= p->search.lost ||
                                event->time_ms > p->search.lost_ms)) {
        event_unref(event);
        return SOURCE_DIGEST_OTHER;
    }
    if (p->search.diverged &&
        (match == SOURCE_DIGEST_UNKNOWN || match == SOURCE_DIGEST_NONE)) {
        match = was_read(r, p, event, frame->number, match)
                    ? SOURCE_DIGEST_SAME
                    : SOURCE_DIGEST_OTHER;
    } else if (match == SOURCE_DIGEST_UNKNOWN && has_only_time(p)) {
        match = event->time_ms <= p->digest_ms ? SOURCE_DIGEST_SAME
                                               : SOURCE_DIGEST_OTHER;
    } else if ((match == SOURCE_DIGEST_NONE &&
                hole_shows_loss(r, p, frame->number, event)) ||
               (match != SOURCE_DIGEST_SAME && frame->number <= p->start &&
                event->time_ms > p->start_ms)) {
        /* Up to the epoch's start, the log's events may be lost ones. */
        match = SOURCE_DIGEST_OTHER;
    }
    if (match == SOURCE_DIGEST_SAME) {
        p->unconfirmed = frame->number == p->unconfirmed ? 0 : p->unconfirmed;
        p->search.common = frame->number;
        p->search.digest = source_record_digest(event);
        p->search.digest_ms = event->time_ms;
    }
    event_unref(event);
    return match;
}

void source_epoch_frame(struct source_reader *r,
                        struct source_part *p,
                        const struct engine_frame *frame)
{
    struct source_search *s = &p->search;
    uint64_t unmatched = larger(s->common + 1, s->from);
    enum source_digest_match match =
        frame->kind == ENGINE_FRAME_RECORD && frame->number <= s->top
            ? compare(r, p, frame)
            : SOURCE_DIGEST_UNKNOWN;
    bool differs = match == SOURCE_DIGEST_OTHER;

    p->heard_ms = r->clock_ms;
    if (s->next != 0 && frame->number >= s->next) {
        differs |= frame->number > s->next || match != SOURCE_DIGEST_SAME;
        s->next = 0;
    }
    if (match == SOURCE_DIGEST_SAME && s->copies != 0 &&
        frame->number > s->copies) {
        p->failures = 0;
        r->progress_ms = p->passed < p->target ? r->clock_ms : r->progress_ms;
    }
    if (!differs && frame->number < search_end(p)) {
        return;
    }
    s->diverged |= differs;
    if (differs && (s->top < p->stored || s->copies != 0)) {
        extend(p, unmatched);
        read_back(r, p);
    } else if (s->common == 0 && s->from > p->first &&
               (s->diverged || s->span < SPAN_ROUTINE_MAX)) {
        s->span = larger(s->span, 1) * SPAN_FACTOR;
        read_back(r, p);
    } else {
        conclude(r,
                 p,
                 s->diverged || s->common > 0 ? larger(s->common, p->first - 1)
                                              : smaller(frame->number, s->top));
    }
}
