/* SPDX-License-Identifier: Apache-2.0 */
/* A reset is in the registry until its gap is delivered, so it survives a crash
 * and a takeover. */
#include "src/node/sink/sink_values.h"

#include "base/cleanup.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/replay/replay_cursor.h"
#include "src/node/replay/replay_state.h"
#include "src/node/sink/sink_call.h"
#include "src/node/sink/sink_outcome.h"
#include "src/node/sink/sink_start.h"

#include <string.h>

static void reset(struct sink_sender *s, const char *reason)
{
    sink_record_put(s->record, SINK_RECORD_RESET, "", bytes_text(reason));
    s->values.outdated = true;
}

void sink_values_begin(struct sink_sender *s, const struct subscription *sub)
{
    CLEANUP(buffer_done) struct buffer why = {.cap = REGISTRY_VALUE_BYTES_MAX};
    const struct shard *shard = s->record->shard;
    struct answer_gap gap = {.reason = "retention"};

    s->values.late.cap = SINK_VALUES_LATE_BYTES_MAX;
    s->values.reset = sink_record_get(s->record, SINK_RECORD_RESET, "", &why);
    if (s->values.reset == 0) {
        return;
    }
    if (bytes_equal_text(buffer_view(&why), "corrupt")) {
        gap.reason = "corrupt";
    }
    s->values.reset_place = shard->fanout->place + 1;
    replay_cursor(sub, &shard->fanout->vector, &cursor_no_snapshot, &gap.from);
    gap.to = gap.from;
    sink_queue_add(&s->queue,
                   shard->now.mono_ms,
                   sink_outcome_gap(s, &gap, bytes_of(NULL, 0)),
                   &(struct vector){0});
}

/* Whether the gap that began this run stands for the page's gap too. Otherwise
 * a damaged record, or old removals that the log forgets one after the other,
 * would reset the sink for ever. */
static bool is_told(const struct sink_sender *s,
                    const struct subscription *sub,
                    const struct answer_gap *gap)
{
    const struct replay_position *was = &sub->replay->position;
    uint64_t forgotten = s->record->shard->replays->page.next.latest.forgotten;

    if (strcmp(gap->reason, "corrupt") == 0) {
        return was->place < s->values.reset_place;
    }
    return forgotten > was->latest.forgotten &&
           forgotten < s->values.reset_place;
}

void sink_values_gap(struct sink_sender *s,
                     const struct subscription *sub,
                     const struct answer_gap *gap)
{
    if (sub == NULL || !is_told(s, sub, gap)) {
        reset(s, gap->reason);
    }
}

/* When the list is full, only the version protects further channels. */
void sink_values_failed(struct sink_sender *s,
                        const struct sink_batch *b,
                        const struct call *call)
{
    struct buffer *late = &s->values.late;

    if (call->status != 0 && call->status != 504) {
        return;
    }
    for (size_t i = 0; i < b->count; i += b->items[i]->lane->taken_count) {
        struct bytes channel = b->items[i]->event->channel;

        if (channel.len > 0 &&
            late->len + 2 * sizeof(uint64_t) + channel.len <= late->cap) {
            buffer_u64(late,
                       s->record->shard->now.mono_ms + SINK_VALUES_LATE_MS);
            buffer_blob(late, channel);
        }
    }
}

bool sink_values_retry(struct sink_sender *s, const struct event *parked)
{
    const struct shard_lookup *log = &s->record->shard->options.lookup;
    struct event_location found = {.state = EVENT_LOCATION_UNREADABLE};
    char id[TEXT_UUID_LEN + 1];

    if (parked->channel.len > 0) {
        log->locate(log->context,
                    (struct vector_entry){parked->origin, parked->sequence},
                    &found);
    }
    if (found.state == EVENT_LOCATION_RETAINED) {
        return true;
    }
    if (parked->channel.len > 0) {
        sink_queue_reread(&s->queue, parked->channel);
    } else {
        reset(s, "retention");
    }
    sink_record_id(parked, id);
    sink_record_put_dropped(s->record, bytes_text(id));
    sink_record_unpark(s->record, parked);
    return false;
}

static void reread_late(struct sink_sender *s)
{
    struct buffer *late = &s->values.late;
    struct bytes rest = buffer_view(late);
    size_t left = rest.len;
    struct bytes channel;
    uint64_t due_ms;

    while (bytes_take_u64(&rest, &due_ms) &&
           due_ms <= s->record->shard->now.mono_ms &&
           bytes_take_blob(&rest, &channel)) {
        sink_queue_reread(&s->queue, channel);
        left = rest.len;
    }
    buffer_consume(late, late->len - left);
}

void sink_values_tend(struct sink_sender *s)
{
    const struct sink_record *r = s->record;
    uint64_t version = sink_record_get(r, SINK_RECORD_RESET, "", NULL);

    if (version != 0 && version != s->values.reset) {
        s->values.outdated = true;
    }
    if (sink_start_has_others(r)) {
        s->values.outdated = true;
        if (s->options->backend.engine != NULL) {
            sink_call_rewind(r); /* or the engine would drop the repeats */
        }
    }
    reread_late(s);
}

void sink_values_note(struct sink_sender *s, bool always)
{
    uint64_t activity = 2 * s->requests - s->call_count;

    if (s->values.reset != 0 && s->queue.gap == NULL &&
        sink_record_get(s->record, SINK_RECORD_RESET, "", NULL) ==
            s->values.reset) {
        sink_record_remove(s->record, SINK_RECORD_RESET, "");
    }
    if (always || activity != s->values.activity) {
        s->values.activity = activity;
        sink_start_limit(s->record, false, &s->queue.cursor);
    }
}
