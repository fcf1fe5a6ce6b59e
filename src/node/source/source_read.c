/* SPDX-License-Identifier: Apache-2.0 */
/* An event's predecessor is the last event or skip, so holes need nothing. */
#include "src/node/source/source_read.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "src/node/config/source_channel.h"
#include "src/node/source/source_digest.h"
#include "src/node/source/source_record.h"

#define RECHECK_MS 5000
#define REREAD_MAX 1000000 /* records, for the sake of one comparison */
#define BATCH_BYTES ((size_t)1 << 20)

void source_read_store(struct source_reader *r, struct batch *batch)
{
    batch->bytes += sizeof(*batch);
    intake_add(r->options.intake, batch->bytes);
    r->options.host.store(r->options.host.context, batch);
}

void source_read_flush(struct source_reader *r, struct source_part *p)
{
    if (p->batch != NULL) {
        source_read_store(r, p->batch);
        p->batch = NULL;
    }
}

void source_read_end(struct source_reader *r, struct source_part *p)
{
    if (p->serial != 0 && r->linked) {
        source_state_send(r,
                          (struct engine_frame){.kind = ENGINE_FRAME_STOP,
                                                .partition = p->index});
    }
    p->serial = 0;
    p->check = p->search.from = 0;
    p->fresh = false;
}

static void diverge(struct source_reader *r,
                    struct source_part *p,
                    uint64_t number,
                    const char *reason)
{
    source_read_end(r, p);
    p->unconfirmed = 0;
    if (!source_state_stops(r) && p->epoch < EVENT_EPOCH_MAX) {
        p->search =
            (struct source_search){.top = p->stored,
                                   .suspect = source_state_unverified(p),
                                   .since_ms = r->clock_ms,
                                   .diverged = true};
        return;
    }
    p->retry_ms = r->clock_ms + RECHECK_MS;
    p->failures = 0;
    if (!p->stopped) {
        p->stopped = true;
        source_state_tell(r,
                          (struct source_news){.kind = SOURCE_NEWS_STOPPED,
                                               .partition = p->index,
                                               .number = number,
                                               .reason = bytes_text(reason)});
    }
}

void source_read_lost(struct source_reader *r, struct source_part *p)
{
    source_read_end(r, p);
    source_digest_find(r, p);
    if (!p->stopped && p->digest_of < p->stored) {
        p->digest_of = 0; /* an earlier record proves nothing about this one */
    }
    diverge(
        r, p, p->stored, "the partition ends before a record that weir has");
}

void source_read_from(struct source_reader *r,
                      struct source_part *p,
                      uint64_t number)
{
    p->serial = source_state_serial(r);
    p->supplied = false;
    p->heard_ms = p->read_ms = p->own_ms = r->clock_ms;
    source_state_send(r,
                      (struct engine_frame){.kind = ENGINE_FRAME_READ,
                                            .partition = p->index,
                                            .serial = p->serial,
                                            .number = number});
}

static void skip_to(struct source_reader *r, struct source_part *p, uint64_t to)
{
    source_read_store(r,
                      batch_new_skip(r->options.intake,
                                     r->options.shard_count,
                                     p->origin,
                                     source_state_sequence(p, p->sent),
                                     source_state_sequence(p, to)));
    p->sent = p->passed = to;
}

/* An engine that trims all the time may overtake each READ before it starts. So
 * after two misses the next one aims ahead, by a growing share of that
 * movement. */
static uint64_t lead(const struct source_reader *r, const struct source_part *p)
{
    if (p->failures < 2 || p->missed == 0 || p->missed > p->first ||
        r->clock_ms - p->read_ms >= SOURCE_READ_LASTED_MS) {
        return 0;
    }
    return ((p->first - p->missed) << smaller(p->failures, 8)) / 32;
}

static void tell_unread(struct source_reader *r,
                        struct source_part *p,
                        uint64_t to)
{
    uint64_t from = larger(p->passed, p->counted);

    if (to > from) {
        r->stat.skipped += to - from;
        p->counted = to;
        source_state_tell(r,
                          (struct source_news){.kind = SOURCE_NEWS_GAP,
                                               .partition = p->index,
                                               .number = from + 1,
                                               .count = to - from});
    }
}

static void skip_trimmed(struct source_reader *r, struct source_part *p)
{
    uint64_t to =
        larger(p->first - 1, smaller(p->first - 1 + lead(r, p), p->last));

    p->missed = p->first;
    tell_unread(r, p, to);
    skip_to(r, p, to);
}

/* A namespace of values has no use for records that newer ones replaced. */
static bool is_loss(const struct source_reader *r,
                    const struct engine_frame *frame)
{
    return frame->kind == ENGINE_FRAME_PASSED &&
           frame->last != ENGINE_FRAME_HOLES &&
           (frame->last == ENGINE_FRAME_DELETED || !r->source->options.latest ||
            r->shares_keys);
}

void source_read_start(struct source_reader *r, struct source_part *p)
{
    source_digest_find(r, p);
    if (p->stored == 0 && p->begin > p->passed + 1) {
        /* Cursors of other clusters must learn what this one never had. */
        p->missed = p->first;
        skip_to(r, p, larger(p->begin, p->first) - 1);
    } else if (p->first > p->passed + 1) {
        skip_trimmed(r, p);
    }
    if (p->digest_of >= p->first && p->sent - p->digest_of <= REREAD_MAX) {
        p->check = p->digest_of;
    }
    if (p->search.top != p->check) {
        p->search.top = 0; /* otherwise it stays due until the record is here */
    }
    source_read_from(
        r, p, p->check > 0 ? p->check : larger(p->sent + 1, p->first));
}

void source_read_recheck(struct source_reader *r, struct source_part *p)
{
    p->retry_ms = r->clock_ms + RECHECK_MS;
    if (p->digest_of >= p->first && p->last >= p->stored) {
        p->check = p->digest_of;
        source_read_from(r, p, p->check);
    }
}

static void compare(struct source_reader *r,
                    struct source_part *p,
                    struct bytes body)
{
    const char *reason;
    struct event *event = source_record_event(r->source, body, &reason);
    bool same = event != NULL && source_record_digest(event) == p->digest;

    event_unref(event);
    p->unconfirmed = p->check == p->unconfirmed ? 0 : p->unconfirmed;
    p->check = p->search.top = 0;
    if (!same) {
        diverge(r,
                p,
                p->digest_of,
                "the record differs from the one that weir has");
    } else if (p->stopped) {
        p->stopped = false;
        source_state_tell(r,
                          (struct source_news){.kind = SOURCE_NEWS_RESUMED,
                                               .partition = p->index,
                                               .number = p->digest_of});
    }
}

static void add_event(struct source_reader *r,
                      struct source_part *p,
                      struct event *event,
                      uint64_t number)
{
    event->origin = p->origin;
    event->sequence = source_state_sequence(p, number);
    event->predecessor = source_state_sequence(p, p->sent);
    if (p->batch == NULL) {
        p->batch = batch_new(r->options.intake, r->options.shard_count);
        p->batch->origin = p->origin;
    }
    batch_add_event(p->batch, event);
    p->batch->bytes += sizeof(*event) + event->channel.len +
                       event->content.len + event->key.len;
    p->sent = number;
    p->supplied = true;
    if (p->batch->bytes >= BATCH_BYTES) {
        source_read_flush(r, p);
    }
}

/* A topic that was empty for a while may have been restored, with the records
 * from before the window that this cluster never read. */
static bool is_restored(const struct source_reader *r,
                        const struct source_part *p,
                        const struct event *event,
                        uint64_t number)
{
    struct event *start;
    bool restored = false;

    if (p->epoch == 0 || p->sent > 0 ||
        event->time_ms >= source_state_window_ms(r)) {
        return false;
    }
    start = source_state_record(r, p, source_state_sequence(p, 0));
    if (start != NULL && number <= event_number(start->predecessor)) {
        /* This node's clock can be wrong, so it does not decide alone. */
        struct event *last = source_state_record(r, p, start->predecessor);

        restored =
            last != NULL && !last->gone && event->time_ms <= last->time_ms;
        event_unref(last);
    }
    event_unref(start);
    return restored;
}

/* Whether an earlier epoch has the record. The log is asked for its end last,
 * because a peer may be adding the record to this epoch. */
static bool comes_back(const struct source_reader *r,
                       const struct source_part *p,
                       const struct event *event,
                       uint64_t number)
{
    const struct source_host *host = &r->options.host;

    return p->epoch > 0 && !p->supplied && !source_state_stops(r) &&
           p->epoch < EVENT_EPOCH_MAX &&
           source_digest_compare(r, p, event, number) == SOURCE_DIGEST_SAME &&
           host->last(host->context, p->origin) <
               source_state_sequence(p, number);
}

/* Whether a peer had another history in the previous epoch. Its readers then
 * lack records that this log has, so those must come again. */
static bool peer_differed(const struct source_reader *r, struct source_part *p)
{
    uint64_t lost_ms;

    return source_digest_conflict(r, p, p->epoch - 1, &lost_ms) != 0;
}

static bool was_erased_in(struct source_reader *r,
                          const struct source_history *h,
                          const struct event *event,
                          const struct engine_frame *frame)
{
    struct bytes body = frame->body;
    struct engine_record record;
    struct channel_name channel;

    (void)engine_record_take(&body, &record);
    record.value = event->content;
    if (source_channel_expand(h->channel[0] != '\0' ? h->channel : NULL,
                              bytes_text(h->name_space),
                              &record,
                              &channel) != NULL) {
        return false;
    }
    if (r->erasures == NULL) {
        r->erasures = erasure_table_new(r->options.members->self);
    }
    erasure_table_follow(r->erasures, r->options.registry);
    return erasure_table_covers_again(
        r->erasures,
        &(struct erasure_event){
            channel_name_view(&channel),
            h->origins[frame->partition],
            event_engine_sequence(0, frame->number),
            event_key_digest(channel_name_view(&channel), event->key),
            event->time_ms});
}

/* Whether the record is erased in the channel that another pattern gave it.
 * Only the reader can tell, because a pattern needs the whole record. */
static bool was_erased(struct source_reader *r,
                       const struct event *event,
                       const struct engine_frame *frame)
{
    const struct source_history *own;
    size_t p;

    (void)source_history_follow(&r->histories, r->options.registry);
    own = source_history_find(&r->histories,
                              bytes_text(r->source->name_space),
                              r->source->partitions[frame->partition].origin,
                              &p);
    for (size_t i = 0; own != NULL && i < r->histories.count; i++) {
        const struct source_history *h = &r->histories.items[i];

        if (h->topic == own->topic && p < h->count &&
            strcmp(h->channel, own->channel) != 0 &&
            was_erased_in(r, h, event, frame)) {
            return true;
        }
    }
    return false;
}

/* A skip would also end the history before it. A blank stand-in does not. */
static void add_gap(struct source_reader *r, struct source_part *p, uint64_t to)
{
    CLEANUP(buffer_done) struct buffer names = {.cap = UINT8_MAX};
    struct event *event;

    buffer_printf(&names, "/%s" EVENT_GONE_UNREAD, r->source->name_space);
    event = event_new(buffer_view(&names), bytes_of(NULL, 0));
    event->gone = true;
    event->blank = EVENT_BLANK_EXPIRED;
    add_event(r, p, event, to);
}

static void take_loss(struct source_reader *r,
                      struct source_part *p,
                      uint64_t to)
{
    tell_unread(r, p, to);
    add_gap(r, p, to);
}

/* Compaction keeps the last record of a key, so the first record that shows a
 * shared key can come right after the values that were lost to it. */
static void check_key(struct source_reader *r,
                      struct source_part *p,
                      const struct event *event,
                      uint64_t number)
{
    r->shares_keys =
        r->shares_keys || source_record_shares_key(r->source, event);
    if (r->shares_keys && p->replaced > p->sent && p->replaced < number) {
        take_loss(r, p, p->replaced);
    }
}

static void take_record(struct source_reader *r,
                        struct source_part *p,
                        const struct engine_frame *frame)
{
    const char *reason;
    struct event *event = source_record_event(r->source, frame->body, &reason);

    if (event != NULL && source_record_misplaced(r->source, event, p->index)) {
        event_unref(event);
        event = NULL;
        reason = "the channel belongs to another partition: check the "
                 "producer, source.partitions and source.segments";
    }
    if (event != NULL && comes_back(r, p, event, frame->number) &&
        !peer_differed(r, p)) {
        /* The log has these records from an earlier epoch. Another one begins
         * behind them, so that a peer without them reports a gap. */
        event_unref(event);
        source_read_end(r, p);
        p->search = (struct source_search){
            .top = EVENT_NUMBER_MAX, .since_ms = r->clock_ms, .diverged = true};
        return;
    }
    if (event != NULL && is_restored(r, p, event, frame->number) &&
        !peer_differed(r, p)) {
        event_unref(event);
        return;
    }
    if (event != NULL && r->source->options.latest) {
        check_key(r, p, event, frame->number);
    }
    if (event != NULL && was_erased(r, event, frame)) {
        event_make_blank(event, EVENT_BLANK_ERASED);
    }
    if (event != NULL) {
        add_event(r, p, event, frame->number);
    } else if (source_record_is_loss(reason) && !r->source->options.latest) {
        /* A reader of values could only load the older value again. */
        add_gap(r, p, frame->number);
    }
    if (frame->number <= p->counted) {
        return;
    }
    r->stat.records++;
    if (event == NULL) {
        r->stat.bad++;
        source_state_tell(r,
                          (struct source_news){.kind = SOURCE_NEWS_BAD,
                                               .partition = p->index,
                                               .number = frame->number,
                                               .reason = bytes_text(reason)});
    }
}

void source_read_frame(struct source_reader *r,
                       struct source_part *p,
                       const struct engine_frame *frame)
{
    bool is_record = frame->kind == ENGINE_FRAME_RECORD;

    p->heard_ms = r->clock_ms;
    if (frame->number < p->check) {
        return;
    }
    if (is_record && frame->number == p->check) {
        compare(r, p, frame->body);
        return;
    }
    if (p->check != 0 && p->check != p->absent && !source_state_stops(r)) {
        /* Compaction removed the record, or another history has a hole here. */
        p->absent = p->check;
        source_state_suspect(r, p, p->check);
        source_read_end(r, p);
        return;
    }
    p->check = 0;
    if (p->stopped) {
        source_read_end(r, p);
        return;
    }
    if (is_record && frame->number > p->sent) {
        take_record(r, p, frame);
    } else if (is_loss(r, frame) && frame->number > p->passed) {
        take_loss(r, p, frame->number);
    } else if (frame->last == ENGINE_FRAME_SUPERSEDED &&
               frame->number > p->passed) {
        p->replaced = frame->number;
    }
    if (frame->number > p->passed) {
        p->passed = frame->number;
        p->failures = 0;
        p->missed = 0;
    }
    if (frame->number > p->counted) {
        /* What is read again after a drop is no progress. */
        p->counted = frame->number;
        if (frame->number <= p->target) {
            r->progress_ms = r->clock_ms;
        }
    }
}
