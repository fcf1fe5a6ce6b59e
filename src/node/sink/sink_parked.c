/* SPDX-License-Identifier: Apache-2.0 */
/* src/node/sink/sink_record.h has the layout of a value. */
#include "src/node/sink/sink_parked.h"

#include "base/cleanup.h"
#include "base/larger.h"
#include "src/node/sink/sink_event.h"

#include <string.h>

#define PREFIX SINK_PARKED_KIND "/"

void sink_parked_print(const struct event *event,
                       const struct sink_parking *parking,
                       struct buffer *out)
{
    buffer_u16(out, parking->status);
    sink_event_print(out,
                     &(struct answer_event){.content = event->content,
                                            .channel = event->channel,
                                            .origin = event->origin,
                                            .sequence = event->sequence,
                                            .time_ms = event->time_ms});
    buffer_u64(out, parking->time_ms);
    buffer_u8(out, parking->skipped);
    buffer_blob(out, bytes_text(parking->reason));
    buffer_u64(out, event->key_digest);
    buffer_u8(out, event->end);
    buffer_u64(out, event->version);
}

struct event *sink_parked_parse(struct bytes value, struct sink_parking *ret)
{
    struct event *event;
    struct bytes reason;
    uint8_t skipped;

    *ret = (struct sink_parking){0};
    event =
        bytes_take_u16(&value, &ret->status) ? sink_event_take(&value) : NULL;
    if (event != NULL && bytes_take_u64(&value, &ret->time_ms) &&
        bytes_take_u8(&value, &skipped) && bytes_take_blob(&value, &reason)) {
        ret->skipped = skipped != 0;
        memcpy(ret->reason,
               reason.data,
               smaller(reason.len, sizeof(ret->reason) - 1));
        (void)sink_event_take_tail(value, event);
    }
    return event;
}

static bool is_erased(const struct erasure_table *erasures, struct bytes value)
{
    struct sink_parking parking;
    struct event *event = sink_parked_parse(value, &parking);
    bool erased = event != NULL && erasure_table_covers_event(erasures, event);

    event_unref(event);
    return erased;
}

/* Remove the erased ones among the entries that changed after `edition`; 0 is
 * for all. */
static void remove_erased(struct sink_parked_sweep *s,
                          const struct erasure_table *erasures,
                          struct registry *registry,
                          uint64_t wall_ms,
                          uint64_t edition)
{
    CLEANUP(buffer_done) struct buffer changes = {.cap = SIZE_MAX / 4};
    struct bytes key;
    struct bytes value;

    (void)registry_copy_since(registry, PREFIX, &edition, &changes);
    for (struct bytes rest = buffer_view(&changes);
         bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &value);) {
        char text[REGISTRY_KEY_BYTES_MAX] = "";

        if (is_erased(erasures, value)) {
            memcpy(text, key.data, key.len);
            registry_put(registry, wall_ms, text, bytes_of(NULL, 0));
            s->rewrite = true;
        }
    }
}

void sink_parked_sweep(struct sink_parked_sweep *s,
                       struct registry *registry,
                       uint64_t wall_ms,
                       uint64_t saved)
{
    uint64_t before = s->edition;
    uint64_t edition = before;
    bool changed;

    erasure_table_follow(s->erasures, registry);
    s->edition = s->erasures->edition;
    changed = registry_changed(registry, PREFIX, &edition);
    s->in_file |= changed;
    if (s->erasures->added_edition > before) {
        const struct erasure_table newer =
            erasure_table_newer(s->erasures, before);

        s->rewrite |= s->in_file;
        remove_erased(s, &newer, registry, wall_ms, 0);
    }
    if (changed && s->erasures->any) {
        /* The last save may have taken an entry that no sweep had seen, and
         * that a peer has removed since. */
        s->rewrite |= saved > before;
        remove_erased(s, s->erasures, registry, wall_ms, before);
    }
}
