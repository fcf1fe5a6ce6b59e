/* SPDX-License-Identifier: Apache-2.0 */
/* An origin's records form a chain, so the first one at or behind the sequence
 * decides: it is the event, stands in for it, or names another predecessor. */
#include "src/io/log/log_locate.h"

#include "base/larger.h"
#include "src/io/os/logger_flood.h"
#include "storage/index/index_latest.h"
#include "storage/log/log.h"
#include "storage/log/log_break.h"

/* log_seek() leads nearer than this, unless records are damaged. */
#define RECORDS_MAX ((size_t)4 * LOG_SEEK_SLACK)

struct locating {
    struct vector_entry name;
    struct event_location *location; /* NULL: `copy` is wanted instead */
    struct event *copy;
    size_t visited;
    enum event_blank blank;
};

static void take(struct locating *s,
                 uint64_t place,
                 const struct record *record)
{
    struct event_location *l = s->location;

    l->place = place;
    l->time_ms = event_time_ms(record->sequence, record->time_ms);
    l->bytes = record->content.len;
    l->channel_len = (uint8_t)record->channel.len;
    memcpy(l->channel, record->channel.data, l->channel_len);
    l->key_digest = record_key_digest(record);
    l->keyed = l->key_digest != 0;
    s->blank = record->blank;
}

static bool visit(uint64_t place, const struct record *record, void *context)
{
    struct locating *s = context;

    if (record->origin != s->name.origin ||
        record->sequence < s->name.sequence) {
        return ++s->visited < RECORDS_MAX;
    }
    if (s->location == NULL) {
        s->copy = record_event_new(record);
    } else if (record->sequence == s->name.sequence && !record->gone) {
        take(s, place, record);
    } else if (record->predecessor < s->name.sequence) {
        s->location->state = !record->gone ? EVENT_LOCATION_ABSENT
                             : record->blank != EVENT_NOT_BLANK
                                 ? EVENT_LOCATION_DROPPED
                                 : EVENT_LOCATION_EVICTED;
    }
    return false;
}

static int search(struct log *log, struct locating *s, struct why *why)
{
    uint64_t from = log_seek_after(log, s->name.origin, s->name.sequence - 1);

    return log_read_all(log, from, visit, s, why);
}

struct event *log_locate_record(void *context, struct vector_entry name)
{
    struct locating s = {.name = name};
    struct why why;

    if (name.sequence <= log_seek_last(context, name.origin) &&
        search(context, &s, &why) != 0) {
        logger_flood(LOGGER_FLOOD_LOG_READ, 1, "reason=\"%s\"", why.text);
    }
    return s.copy;
}

static enum event_location_state state_of(struct log *log,
                                          const struct locating *s,
                                          struct bytes channel)
{
    uint64_t place = s->location->place;
    struct index *index = log_index(log);
    struct log_visible visible;
    enum event_state state;

    log_visible_now(log, &visible);
    if (s->blank == EVENT_BLANK_ERASED) {
        return EVENT_LOCATION_ERASED;
    }
    if (!log_visible_covers(
            &visible, place, s->name.origin, s->name.sequence)) {
        return EVENT_LOCATION_PENDING;
    }
    state = index_state(index, channel, place, visible.place);
    if (state == EVENT_RETAINED && s->blank == EVENT_NOT_BLANK) {
        return EVENT_LOCATION_RETAINED;
    }
    if (state == EVENT_OUTDATED) {
        return EVENT_LOCATION_SUPERSEDED;
    }
    if (state == EVENT_UNRETAINED) {
        return EVENT_LOCATION_UNRETAINED;
    }
    return place < index_expired_before(index, event_namespace(channel))
               ? EVENT_LOCATION_TOO_OLD
               : EVENT_LOCATION_OUT_OF_WINDOW;
}

/* False: its namespace keeps no values. One that does hides no duplicates. */
static bool describe_value(struct log *log,
                           struct bytes channel,
                           struct event_location *l)
{
    enum index_role role = index_latest_role(log_index(log), channel, l->place);
    struct event event = {
        .channel = channel, .place = l->place, .duplicate = true};

    if (role == INDEX_OUTDATED) {
        index_latest_mark(log_index(log), (struct event *[]){&event}, 1);
        l->lost = event.duplicate;
    }
    l->removal = l->state == EVENT_LOCATION_RETAINED &&
                 (role == INDEX_REMOVAL || role == INDEX_LAST_REMOVAL);
    return role != INDEX_ORDINARY;
}

static void describe(struct log *log, const struct locating *s)
{
    struct event_location *l = s->location;
    struct bytes channel = bytes_of(l->channel, l->channel_len);
    struct vector all = {0};

    (void)vector_set(&all, VECTOR_FLOOR, UINT64_MAX);
    l->state = state_of(log, s, channel);
    if (describe_value(log, channel, l)) {
        return;
    }
    l->repeated = l->keyed && log_find_is_duplicate(log, l->place, &all);
    l->duplicate = l->repeated && l->state != EVENT_LOCATION_PENDING &&
                   log_find_is_duplicate(log, l->place, NULL);
    if (l->duplicate && (log_find_digest(log,
                                         channel,
                                         l->key_digest,
                                         &l->first.origin,
                                         &l->first.sequence,
                                         NULL) != 0 ||
                         l->first.origin == s->name.origin)) {
        l->first.origin = 0;
    }
}

void log_locate(void *context,
                struct vector_entry name,
                struct event_location *ret)
{
    struct log *log = context;
    struct locating s = {.name = name, .location = ret};
    struct vector low;
    struct why why;

    *ret = (struct event_location){.state = EVENT_LOCATION_DAMAGED};
    if (name.origin == VECTOR_FLOOR || name.sequence == 0 ||
        !log_seek_knows(log, name.origin)) {
        ret->state = EVENT_LOCATION_FOREIGN;
    } else if (name.sequence > log_seek_last(log, name.origin)) {
        ret->state = EVENT_LOCATION_AHEAD;
    } else if (search(log, &s, &why) != 0) {
        logger_flood(LOGGER_FLOOD_LOG_READ, 1, "reason=\"%s\"", why.text);
        ret->state = EVENT_LOCATION_UNREADABLE;
    } else if (ret->place > 0) {
        describe(log, &s);
    } else {
        /* Asked after the read, so it covers what left meanwhile. */
        log_seek_low_water(log, bytes_of(NULL, 0), &low);
        ret->lost_until = larger(vector_get(&low, name.origin),
                                 log_break_lost_until(log, name));
        if (name.sequence <= ret->lost_until) {
            ret->state = EVENT_LOCATION_TRIMMED;
        }
    }
}

/* A search that gives up looks like damage, so the log must have found some. */
bool log_locate_is_damaged(void *context, struct vector_entry name)
{
    struct event_location location;
    struct log_stat stat;

    log_locate(context, name, &location);
    if (location.state != EVENT_LOCATION_DAMAGED) {
        return false;
    }
    log_stat(context, &stat);
    return stat.corrupt_count > 0;
}
