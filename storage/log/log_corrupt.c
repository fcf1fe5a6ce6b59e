/* SPDX-License-Identifier: Apache-2.0 */
/* Where the records stand that do not pass their checks. */
#include "base/alloc.h"
#include "base/container/array.h"
#include "base/event/rank.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_state.h"

/* Where `place` stands, or would stand, among them. */
static size_t rank_of(const struct log *log, uint64_t place)
{
    return RANK_OF(log->damage.records, log->damage.count, place, place);
}

static bool is_at(const struct log *log, size_t rank, uint64_t place)
{
    return rank < log->damage.count && log->damage.records[rank].place == place;
}

void log_corrupt_note(struct log *log, uint64_t place)
{
    HOLD(&log->known_lock);
    size_t rank = rank_of(log, place);

    if (is_at(log, rank, place) || log->damage.count == LOG_CORRUPT_MAX) {
        return;
    }
    log->damage.records = alloc_array_resize(log->damage.records,
                                             log->damage.count + 1,
                                             sizeof(*log->damage.records));
    ARRAY_OPEN(log->damage.records, log->damage.count, rank);
    log->damage.records[rank] =
        (struct log_corrupt){.place = place, .nameless = !log->scanned};
    log->damage.count++;
}

void log_corrupt_forget(struct log *log, uint64_t place)
{
    HOLD(&log->known_lock);
    size_t rank = rank_of(log, place);

    if (is_at(log, rank, place)) {
        ARRAY_REMOVE(log->damage.records, log->damage.count--, rank);
    }
}

void log_corrupt_move(struct log *log, uint64_t from, uint64_t to)
{
    log_corrupt_forget(log, from);
    log_corrupt_note(log, to);
    HOLD(&log->known_lock);
    size_t rank = rank_of(log, to);

    if (is_at(log, rank, to)) {
        log->damage.records[rank].nameless = true;
    }
}

void log_corrupt_left(struct log *log, uint64_t place)
{
    HOLD(&log->known_lock);

    log->damage.left_count++;
    log->damage.left_place = larger(log->damage.left_place, place);
    duplicates_leave(&log->duplicates, place);
}

bool log_corrupt_between(const struct log *log, uint64_t after, uint64_t before)
{
    size_t rank = rank_of(log, after + 1);

    return rank < log->damage.count && log->damage.records[rank].place < before;
}

uint64_t log_corrupt_next(struct log *log, uint64_t from, bool nameless)
{
    HOLD(&log->known_lock);

    for (size_t rank = rank_of(log, from); rank < log->damage.count; rank++) {
        if (log->damage.records[rank].nameless || !nameless) {
            return log->damage.records[rank].place;
        }
    }
    return UINT64_MAX;
}

bool log_corrupt_may_be_value(struct log *log, uint64_t place)
{
    return index_latest_has(log->index, place) ||
           (log->spaces.latest && log_corrupt_next(log, place, true) == place);
}
