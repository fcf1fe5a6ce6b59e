/* SPDX-License-Identifier: Apache-2.0 */
/* The index, and single records. */
#include "src/io/log/log_usage.h"

#include "base/larger.h"
#include "src/io/os/logger_flood.h"
#include "storage/index/index.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_usage.h"
#include "storage/index/log_taken.h"
#include "storage/log/log.h"
#include "storage/upkeep/log_partition.h"

_Static_assert(USAGE_RECORD_BYTES == RECORD_OVERHEAD_BYTES,
               "the quota measures records");

static bool names(void *context, struct map_scan *scan, struct buffer *out)
{
    return index_usage_names(log_index(context), scan, out);
}

static struct usage_channel channel(void *context,
                                    struct bytes name,
                                    uint64_t after)
{
    return index_usage_channel(log_index(context), name, after);
}

static void namespaces(void *context, usage_visit *visit, void *visit_context)
{
    index_usage_namespaces(log_index(context), visit, visit_context);
}

static struct usage_values values(void *context,
                                  struct bytes name,
                                  uint64_t *ret_own)
{
    return index_latest_usage(log_index(context), name, ret_own);
}

struct found {
    bool is_event;
    bool of_engine;
    struct usage_event event;
};

static bool take(uint64_t place, const struct record *record, void *context)
{
    struct found *f = context;

    (void)place;
    if (!record->gone) {
        f->is_event = true;
        f->of_engine = event_is_engine(record->sequence);
        f->event.time_ms = event_time_ms(record->sequence, record->time_ms);
        f->event.content_len = record->content.len;
        f->event.name = (struct vector_entry){record->origin, record->sequence};
        f->event.key_digest = record_key_digest(record);
        f->event.blank = record->blank;
        channel_name_of(record->channel, &f->event.channel);
    }
    return false;
}

static struct found read_one(struct log *log, uint64_t place)
{
    struct found f = {0};
    struct why why;

    if (log_read_places(log, &place, 1, take, &f, &why) != 0) {
        logger_flood(LOGGER_FLOOD_LOG_READ, 1, "reason=\"%s\"", why.text);
    }
    return f;
}

static bool event(void *context, uint64_t place, struct usage_event *ret)
{
    struct found f = read_one(context, place);

    *ret = f.event;
    return f.is_event;
}

static uint64_t next(void *context,
                     const struct channel_name *pattern,
                     uint64_t from)
{
    uint64_t place = index_prefix_nearest(
        log_index(context), channel_name_prefix(pattern), from, false);
    struct log_stat stat;

    log_stat(context, &stat);
    return place <= stat.last_place ? place : UINT64_MAX;
}

/* The log knows to a second when it took each place. Within that second, and
 * for old events that a node fetches from its peers, the events' own times
 * decide. A producer can set an engine's time, which therefore counts only up
 * to `doubtful`. */
static uint64_t last_before(struct log *log,
                            uint64_t ms,
                            uint64_t low,
                            uint64_t high)
{
    uint64_t doubtful = log_window_taken_before(log, ms + LOG_TAKEN_STEP_MS);

    while (low < high) {
        uint64_t middle = high - (high - low) / 2;
        struct found f = read_one(log, middle);

        if (f.is_event && f.event.time_ms < ms &&
            (!f.of_engine || middle <= doubtful)) {
            low = middle;
        } else {
            high = middle - 1;
        }
    }
    return low;
}

static struct usage_period period(void *context, uint64_t ms)
{
    uint64_t taken = log_window_taken_before(context, ms);
    struct usage_period p = {.from_ms = ms};
    struct log_stat stat;
    uint64_t trimmed;

    log_stat(context, &stat);
    trimmed = stat.head_place - 1;
    p.last = stat.last_place;
    p.after = last_before(context, ms, larger(taken, trimmed), p.last);
    if (trimmed > taken && p.after == trimmed) {
        struct found first = read_one(context, trimmed + 1);

        p.from_ms = larger(ms, first.event.time_ms);
    }
    return p;
}

static uint64_t dated_ms(void *context, uint64_t origin)
{
    return log_partition_dated_ms(context, origin);
}

const struct usage_lookup log_usage_lookup = {
    .names = names,
    .channel = channel,
    .namespaces = namespaces,
    .values = values,
    .event = event,
    .next = next,
    .period = period,
    .dated_ms = dated_ms,
};
