/* SPDX-License-Identifier: Apache-2.0 */
/* The functions of struct shard_lookup, over the log and its index. */
#include "src/io/log/log_view.h"

#include "src/io/log/log_locate.h"
#include "src/io/log/log_usage.h"
#include "src/io/os/logger_flood.h"
#include "storage/index/index.h"
#include "storage/index/index_ended.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_start.h"

/* The index does not know what is visible, so its answers about one channel are
 * corrected here. */

/* So many places are taken from the index at once. */
#define PLACES_MAX 256

/* How many events of the channel after `place` readers do not get. */
static uint64_t count_hidden(struct log *log,
                             struct bytes channel,
                             uint64_t visible_place,
                             uint64_t place)
{
    uint64_t places[PLACES_MAX];
    uint64_t hidden = 0;
    size_t count;

    do {
        count = index_after(log_index(log), channel, place, places, PLACES_MAX);
        for (size_t i = 0; i < count; i++) {
            place = places[i];
            hidden += place > visible_place ||
                      log_find_is_duplicate(log, place, NULL);
        }
    } while (count == PLACES_MAX);
    return hidden;
}

/* For shard_lookup.last: search further back by the number of hidden events. */
static uint64_t channel_last(void *log, struct bytes channel, uint64_t count)
{
    struct log_visible visible;
    uint64_t hidden;
    uint64_t place;

    log_visible_now(log, &visible);
    hidden = count_hidden(log, channel, visible.place, visible.place);
    place = index_nth_last(log_index(log), channel, count + hidden);
    while (place > 0 && log_find_any_duplicate(log)) {
        uint64_t more = count_hidden(log, channel, visible.place, place - 1);

        if (more <= hidden) {
            break;
        }
        hidden = more;
        place = index_nth_last(log_index(log), channel, count + hidden);
    }
    return place <= visible.place ? place : 0;
}

/* Namespaces with `keep = latest`. */

/* With so many damaged records, one is taken to hide a value. */
#define DAMAGED_CHECKED_MAX 64

/* As shard_lookup.ended. */
static void latest_ended(void *log, struct ended_query *query)
{
    uint64_t place = 0;
    struct log_stat stat;

    index_ended_find(log_index(log), query);
    for (size_t n = 1;
         (place = log_corrupt_next(log, place + 1, false)) != UINT64_MAX;
         n++) {
        if (n == DAMAGED_CHECKED_MAX ||
            log_corrupt_next(log, place, true) == place ||
            index_latest_has(log_index(log), place)) {
            log_stat(log, &stat);
            query->state.damage = place + stat.corrupt_count * 257;
            return;
        }
    }
}

static uint64_t vector(void *context, struct vector *ret)
{
    struct log_visible visible;

    log_visible_now(context, &visible);
    vector_copy(ret, &visible.vector);
    return visible.place;
}

static void low_water(void *context, struct bytes channel, struct vector *ret)
{
    log_seek_low_water(context, channel, ret);
}

static uint64_t seek(void *context, const struct vector *after)
{
    return log_seek(context, after);
}

static uint64_t covered(void *context, const struct vector *before)
{
    return log_seek_covered(context, before);
}

static uint64_t taken_before(void *context, uint64_t ms)
{
    return log_window_taken_before(context, ms);
}

static int read_failed(int rc, const struct why *why)
{
    if (rc != 0) {
        logger_flood(LOGGER_FLOOD_LOG_READ, 1, "reason=\"%s\"", why->text);
    }
    return rc;
}

static int seek_since(void *context, uint64_t ms, struct vector *at)
{
    struct why why;

    return read_failed(log_seek_since(context, ms, at, &why), &why);
}

static int newest(void *log, struct bytes channel, uint64_t *place, bool *end)
{
    struct why why;

    return read_failed(log_start_newest(log, channel, place, end, &why), &why);
}

static int start(void *log,
                 struct bytes channel,
                 uint64_t last_place,
                 const struct vector *origins,
                 struct channel_start *ret)
{
    struct why why;

    return read_failed(
        log_start_find(log, channel, last_place, origins, ret, &why), &why);
}

static bool knows(void *context, uint64_t origin)
{
    return log_seek_knows(context, origin);
}

static int vector_at(void *context, uint64_t place, struct vector *ret)
{
    struct log_visible visible;
    struct why why;
    int rc = log_seek_vector_at(context, place, ret, &why);

    log_visible_now(context, &visible);
    vector_limit(ret, &visible.vector);
    return read_failed(rc, &why);
}

static int passed(void *context, uint64_t place, struct vector *ret)
{
    struct why why;

    return read_failed(log_seek_passed(context, place, ret, &why), &why);
}

/* For a wildcard, only the age limit counts. */
static uint64_t retained_from(void *log,
                              const struct channel_name *patterns,
                              size_t pattern_count)
{
    struct index *index = log_index(log);
    struct log_visible visible;
    uint64_t first;

    log_visible_now(log, &visible);
    first = visible.place + 1;
    for (size_t i = 0; i < pattern_count; i++) {
        const struct channel_name *pattern = &patterns[i];
        uint64_t place =
            pattern->wildcard
                ? index_expired_before(index, channel_name_namespace(pattern))
                : index_nth_last(index, channel_name_view(pattern), UINT64_MAX);

        if (!pattern->wildcard && place == 0) {
            continue; /* it has none */
        }
        first = place < first ? place : first;
    }
    return first > 0 ? first : 1;
}

static struct loss_report lost(void *log,
                               struct bytes name,
                               const struct vector *after)
{
    return log_loss_report(log, name, after);
}

/* The order matters: a repaired record enters the index before it stops being
 * corrupt, and a loss is noted before its events leave the index. */
static bool is_quiet(void *log,
                     struct bytes channel,
                     uint64_t place,
                     const struct vector *after)
{
    struct loss_report loss;

    if (log_corrupt_next(log, 1, false) != UINT64_MAX ||
        index_on_disk(log_index(log), channel, place - 1, &place, 1) > 0) {
        return false;
    }
    loss = log_loss_report(log, channel, after);
    return !loss.any && loss.dropped_place == 0;
}

static uint64_t holds(void *context,
                      struct bytes channel,
                      uint64_t *ret_channels)
{
    return index_share_held(log_index(context), channel, ret_channels);
}

static bool find_key(void *context,
                     struct bytes channel,
                     struct bytes key,
                     struct vector_entry *ret)
{
    return log_find_key(
               context, channel, key, &ret->origin, &ret->sequence, NULL) == 0;
}

static size_t copies(void *context,
                     uint64_t key_digest,
                     struct vector_entry name,
                     size_t count_max,
                     struct vector_entry *ret)
{
    return log_find_copies(context, key_digest, name, count_max, ret);
}

static void stored(void *context, struct vector *ret)
{
    log_seek_vector(context, ret);
}

struct shard_lookup log_view_lookup(struct log *log)
{
    return (struct shard_lookup){
        .context = log,
        .vector = vector,
        .knows = knows,
        .low_water = low_water,
        .seek = seek,
        .covered = covered,
        .newest = newest,
        .start = start,
        .taken_before = taken_before,
        .since = seek_since,
        .last = channel_last,
        .vector_at = vector_at,
        .passed = passed,
        .ended = latest_ended,
        .retained_from = retained_from,
        .lost = lost,
        .is_quiet = is_quiet,
        .holds = holds,
        .find_key = find_key,
        .copies = copies,
        .stored = stored,
        .locate = log_locate,
        .record = log_locate_record,
        .usage = &log_usage_lookup,
    };
}
