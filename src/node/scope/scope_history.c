/* SPDX-License-Identifier: Apache-2.0 */
/* A lookup gives the first record at or after a position. */
#include "src/node/scope/scope_history.h"

#include "base/event/event.h"
#include "base/larger.h"
#include "src/node/config/shard_options.h"

struct scope_history_record scope_history_look(
    const struct shard_options *options, uint64_t origin, uint64_t sequence)
{
    const struct shard_lookup *lookup = &options->lookup;
    struct vector_entry name = {origin, sequence};
    struct event *e = lookup->record(lookup->context, name);
    struct scope_history_record found = {0};

    if (e != NULL && e->sequence == sequence) {
        found.time_ms = e->gone ? 0 : e->time_ms;
    } else if (e != NULL && e->predecessor < sequence) {
        found.before = e->gone ? 0 : e->predecessor;
    }
    if (e != NULL && event_epoch(e->predecessor) < event_epoch(sequence)) {
        found.start = e->sequence;
    }
    found.trimmed =
        e == NULL || e->predecessor >= sequence ||
        (e->gone && event_epoch(e->predecessor) == event_epoch(e->sequence));
    found.next_ms = e != NULL && !e->gone ? e->time_ms : 0;
    event_unref(e);
    return found;
}

uint64_t scope_history_position(const struct shard_options *options,
                                uint64_t origin,
                                uint64_t epoch,
                                uint64_t number)
{
    uint64_t at = event_engine_sequence(epoch, number);

    while (epoch > 0 && scope_history_look(options, origin, at).start > at) {
        at = event_engine_sequence(--epoch, number);
    }
    return at;
}

uint64_t scope_history_time(const struct shard_options *options,
                            struct vector_entry e)
{
    struct scope_history_record found =
        scope_history_look(options, e.origin, e.sequence);

    while (found.time_ms == 0 && found.start == e.sequence) {
        e.sequence = scope_history_position(options,
                                            e.origin,
                                            event_epoch(e.sequence) - 1,
                                            event_number(e.sequence));
        found = scope_history_look(options, e.origin, e.sequence);
    }
    return found.time_ms;
}

uint64_t scope_history_common(const struct shard_options *options,
                              struct vector_entry e,
                              uint64_t epoch)
{
    uint64_t number = event_number(e.sequence);

    for (; number > 0 && epoch > event_epoch(e.sequence); epoch--) {
        uint64_t first = event_engine_sequence(epoch, 0);
        uint64_t start = scope_history_look(options, e.origin, first).start;

        number = smaller(number, event_number(start));
    }
    return event_engine_sequence(event_epoch(e.sequence), number);
}
