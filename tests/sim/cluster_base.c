/* SPDX-License-Identifier: Apache-2.0 */
/* The real index decides what stays; this file only holds the records. */
#include "tests/sim/cluster_base.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "storage/index/index_latest.h"
#include "storage/upkeep/log_stale.h"

#include <stdlib.h>

static struct bytes channel_of(const struct disk_record *r)
{
    return bytes_of(r->channel, r->channel_len);
}

void base_done(struct disk_base *b)
{
    for (size_t i = 0; i < b->count; i++) {
        free(b->records[i].bytes);
    }
    free(b->records);
}

void base_copy(struct disk_base *to, const struct disk_base *from)
{
    *to = *from;
    to->records = alloc_raw((from->count + 1) * sizeof(to->records[0]));
    for (size_t i = 0; i < from->count; i++) {
        const struct disk_record *r = &from->records[i];

        to->records[i] = *r;
        to->records[i].bytes = memcpy(alloc_raw(r->len), r->bytes, r->len);
    }
}

void base_index(struct disk *d, const struct disk_record *r)
{
    struct record record;
    struct event *event;

    if (r->gone) {
        d->base.any_gone = true;
        check(vector_raise(&d->base.forgotten, r->origin, r->sequence));
        check(r->blank != EVENT_NOT_BLANK ||
              vector_raise(&d->base.evicted, r->origin, r->sequence));
        return;
    }
    index_add(d->index, channel_of(r), r->place, r->weight);
    if (index_latest_any(d->index)) {
        check(record_decode(bytes_of(r->bytes, r->len), &record) == 0);
        event = record_event_new(&record);
        event->place = r->place;
        index_latest_add(d->index, event, r->weight, false);
        event_unref(event);
    }
}

void base_open(struct disk *d)
{
    d->base.forgotten.count = d->base.evicted.count = 0;
    d->base.removals_from = 1;
    (void)index_latest_version(d->index, d->base.version);
    for (size_t i = 0; i < d->base.count; i++) {
        struct disk_record *r = &d->base.records[i];

        r->nameless = r->damaged;
        if (!r->damaged) {
            base_index(d, r);
        }
    }
}

enum log_latest_need base_need(struct disk *d, const struct disk_record *r)
{
    if ((r->gone && !r->nameless) || !index_latest_any(d->index)) {
        return LOG_LATEST_NONE;
    }
    if (r->damaged) {
        return r->nameless || index_latest_has(d->index, r->place)
                   ? LOG_LATEST_KEEP
                   : LOG_LATEST_NONE;
    }
    switch (index_latest_role(d->index, channel_of(r), r->place)) {
    case INDEX_ORDINARY:
    case INDEX_OUTDATED:
        return LOG_LATEST_NONE;
    case INDEX_CANDIDATE:
        return LOG_LATEST_PENDING;
    case INDEX_LAST_REMOVAL:
        return r->place < d->base.removals_from ? LOG_LATEST_FORGET
                                                : LOG_LATEST_KEEP;
    case INDEX_VALUE:
    case INDEX_REMOVAL:
        break;
    }
    return LOG_LATEST_KEEP;
}

void base_keep(struct disk *d, struct disk_record *r)
{
    struct disk_base *b = &d->base;

    b->records = alloc_resize(b->records, (b->count + 1) * sizeof(*r));
    b->records[b->count++] = *r;
    r->bytes = NULL;
    (void)index_latest_base(d->index, r->place + 1);
}

void base_forget(struct disk *d, const struct disk_record *r)
{
    check(vector_raise(&d->base.forgotten, r->origin, r->sequence));
    check(vector_raise(&d->base.removed, r->origin, r->sequence));
    index_latest_forget(d->index, channel_of(r), r->place);
    d->base.forgets(d->base.context, r);
}

void base_sweep(struct disk *d)
{
    struct disk_base *b = &d->base;
    size_t left = 0;

    for (size_t i = 0; i < b->count; i++) {
        const struct disk_record *r = &b->records[i];
        enum log_latest_need need =
            r->damaged ? LOG_LATEST_KEEP : base_need(d, r);

        if (need > LOG_LATEST_FORGET) {
            b->records[left++] = *r;
            continue;
        }
        if (need == LOG_LATEST_FORGET) {
            base_forget(d, r);
        }
        duplicates_leave(&d->duplicates, r->place);
        index_leave(d->index, channel_of(r), r->origin, r->sequence);
        index_remove(d->index, channel_of(r), r->place, r->weight);
        free(r->bytes);
    }
    b->count = left;
}

void base_drop(struct disk *d, struct disk_record *r)
{
    size_t len = 1 + event_namespace(channel_of(r)).len;
    const struct event gone = {.origin = r->origin,
                               .sequence = r->sequence,
                               .predecessor = r->predecessor,
                               .channel = bytes_of(r->channel, len),
                               .blank = EVENT_BLANK_EXPIRED,
                               .gone = true};

    names_note(d, r);
    index_remove(d->index, channel_of(r), r->place, r->weight);
    duplicates_leave(&d->duplicates, r->place);
    r->len = record_len(&gone);
    r->bytes = alloc_resize(r->bytes, r->len);
    record_encode(&gone, r->bytes);
    r->channel_len = (uint8_t)len;
    r->channel[len] = '\0';
    r->key_digest = 0;
    r->blank = gone.blank;
    r->end = false;
    r->gone = d->base.any_gone = true;
}

struct bytes base_stand_in(const struct disk *d,
                           struct replication_record *hole,
                           uint8_t room[REPLICATION_STAND_IN_BYTES_MAX])
{
    const struct gone_table_run run = names_run(d, hole);
    const struct event gone = {.origin = hole->origin,
                               .sequence = run.range.until,
                               .predecessor = hole->predecessor,
                               .channel = bytes_of(run.channel, run.len),
                               .gone = true};
    bool damaged = false;

    for (size_t i = 0; d->base.records[i].place < hole->place; i++) {
        const struct disk_record *r = &d->base.records[i];

        if (!r->nameless && r->origin == hole->origin &&
            r->sequence <= hole->predecessor) {
            damaged = false;
        } else {
            damaged |= r->damaged;
        }
    }
    hole->sequence = gone.sequence;
    record_encode(&gone, room);
    return bytes_of(room, damaged ? 0 : record_len(&gone));
}

void base_vector(const struct disk *d, struct vector *ret)
{
    ret->count = 0;
    for (size_t i = 0; i < d->base.count; i++) {
        const struct disk_record *r = &d->base.records[i];

        check(r->nameless || vector_raise(ret, r->origin, r->sequence));
    }
}

bool base_is_removed(struct disk *d, uint64_t place, const struct record *r)
{
    uint64_t value_bytes = 0;

    if (r->gone || r->blank != EVENT_NOT_BLANK ||
        index_latest_role(d->index, r->channel, place) != INDEX_OUTDATED) {
        return false;
    }
    (void)index_latest_usage(d->index, r->channel, &value_bytes);
    return value_bytes == 0;
}

void base_forgotten(struct disk *d,
                    const struct vector *heard,
                    struct vector *ret)
{
    for (size_t i = 0; i < heard->count; i++) {
        const struct vector_entry *e = &heard->entries[i];
        uint64_t had = smaller(e->sequence, vector_get(&d->have, e->origin));

        check(had == 0 || vector_raise(&d->base.removed, e->origin, had));
    }
    vector_copy(ret, &d->base.removed);
}

/* By index over the base and then the other records. */
static struct disk_record *record_at(const struct disk *d, size_t i)
{
    return i < d->base.count ? &d->base.records[i]
                             : &d->records[i - d->base.count];
}

static const struct disk_record *find_named(const struct disk *d,
                                            struct vector_entry name,
                                            bool damaged)
{
    for (size_t i = 0; i < d->base.count + d->count; i++) {
        const struct disk_record *r = record_at(d, i);

        if (r->sequence == name.sequence && r->origin == name.origin &&
            r->damaged == damaged && !r->gone) {
            return r;
        }
    }
    return NULL;
}

const struct disk_record *base_intact(const struct disk *d,
                                      uint64_t origin,
                                      uint64_t sequence)
{
    return find_named(d, (struct vector_entry){origin, sequence}, false);
}

bool base_has_damaged(const struct disk *d, uint64_t origin, uint64_t sequence)
{
    return find_named(d, (struct vector_entry){origin, sequence}, true) != NULL;
}

void base_find_damaged(const struct disk *d,
                       const struct hole *range,
                       struct hole_values *ret)
{
    struct log_placeholder_search s = {
        .range = range,
        .found = ret,
        .visible = vector_get(&d->visible.vector, range->origin),
        .end_known = !vector_knows(&d->low, range->origin) ||
                     vector_get(&d->low, range->origin) >= range->until};

    ret->count = 0;
    if (!index_latest_any(d->index)) {
        return;
    }
    for (size_t i = 0; i < d->base.count + d->count; i++) {
        const struct disk_record *r = record_at(d, i);

        if (r->damaged) {
            log_placeholder_search_add(
                &s,
                bytes_of(r->bytes, r->len),
                r->nameless || index_latest_has(d->index, r->place));
        }
    }
    log_placeholder_search_end(&s);
}

void base_judge(const struct disk *d,
                struct bytes question,
                struct buffer *verdicts)
{
    struct log_stale_view view = {.index = d->index, .lost = d->base.lost};
    struct log_visible visible;

    disk_show_now(d, &visible);
    vector_copy(&view.visible, &visible.vector);
    for (size_t i = 0; i < d->base.count + d->count; i++) {
        view.damaged |= record_at(d, i)->nameless;
    }
    log_stale_judge(&view, question, verdicts);
}

void base_drop_stale(struct disk *d, uint64_t place)
{
    for (size_t i = 0; i < d->base.count + d->count; i++) {
        struct disk_record *r = record_at(d, i);

        if (r->place == place && !r->damaged && d->fault == DISK_GOOD &&
            index_latest_role(d->index, channel_of(r), place) == INDEX_VALUE) {
            disk_blank(r, EVENT_BLANK_EXPIRED);
            index_latest_release(
                d->index, channel_of(r), place, r->sequence, 0);
        }
    }
}

const struct disk_record *base_find(const struct disk *d, uint64_t place)
{
    for (size_t i = 0; i < d->base.count; i++) {
        if (d->base.records[i].place == place) {
            return &d->base.records[i];
        }
    }
    return NULL;
}
