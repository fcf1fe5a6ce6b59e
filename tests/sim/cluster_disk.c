/* SPDX-License-Identifier: Apache-2.0 */
/* The log's behaviour, without its speed. */
#include "tests/sim/cluster_disk.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/event/event.h"
#include "base/event/vector.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_window.h"
#include "tests/sim/cluster_base.h"

#include <stdlib.h>

/* The real log's marks point up to so many events of an origin too early. */
#define SEEK_SLACK 4

/* A seek remembers so many entries of its cursor: looking each up again would
 * take a sixth of the simulator's time. */
#define SEEK_KNOWN 61

#define SWEEP_ONE_IN 8 /* trims */

static void set(struct vector *v, uint64_t origin, uint64_t sequence)
{
    check(vector_raise(v, origin, sequence));
}

void disk_init(struct disk *d,
               uint64_t identity,
               size_t window_max,
               const struct log_window *windows,
               size_t window_count)
{
    *d = (struct disk){.identity = identity,
                       .window_max = window_max,
                       .windows = windows,
                       .window_count = window_count};
    d->random = identity;
    names_init(&d->gone, identity);
    set(&d->have, identity, 0);
    disk_open(d);
}

void disk_done(struct disk *d)
{
    for (size_t i = 0; i < d->count; i++) {
        free(d->records[i].bytes);
    }
    base_done(&d->base);
    names_done(&d->gone);
    buffer_done(&d->registry);
    free(d->room);
    index_free(d->index);
    duplicates_done(&d->duplicates);
    *d = (struct disk){0};
}

void disk_copy(struct disk *to, const struct disk *from)
{
    *to = *from;
    to->room = alloc_raw((from->count + 1) * sizeof(to->room[0]));
    to->records = to->room;
    to->capacity = from->count + 1;
    to->fault = DISK_GOOD;
    to->index = NULL;
    names_copy(&to->gone, &from->gone);
    base_copy(&to->base, &from->base);
    to->duplicates = (struct duplicates){0};
    buffer_init(&to->registry, SIZE_MAX / 4);
    buffer_append(&to->registry, buffer_view(&from->registry));
    for (size_t i = 0; i < from->count; i++) {
        to->records[i] = from->records[i];
        to->records[i].bytes = alloc_raw(from->records[i].len);
        memcpy(
            to->records[i].bytes, from->records[i].bytes, from->records[i].len);
    }
}

static struct bytes channel_of(const struct disk_record *r)
{
    return bytes_of(r->channel, r->channel_len);
}

static bool has_key_of(const struct disk_record *r,
                       const struct disk_record *other)
{
    return r->key_digest == other->key_digest && !r->damaged &&
           bytes_equal(channel_of(r), channel_of(other));
}

/* With those of the first `count` records that have its key. */
static void link_duplicates(struct disk *d,
                            const struct disk_record *r,
                            size_t count)
{
    for (size_t i = 0; r->key_digest != 0 && i < count; i++) {
        const struct disk_record *other = &d->records[i];

        if (has_key_of(other, r) && other != r) {
            duplicates_link(
                &d->duplicates,
                &(struct duplicates_event){r->place, r->origin, r->sequence},
                &(struct duplicates_event){
                    other->place, other->origin, other->sequence});
        }
    }
}

bool disk_is_duplicate(const struct disk *d,
                       uint64_t place,
                       const struct vector *after)
{
    return duplicates_hidden(&d->duplicates,
                             place,
                             d->visible.all ? &d->have : &d->visible.vector,
                             after);
}

static void open_index(struct disk *d)
{
    duplicates_done(&d->duplicates);
    index_free(d->index);
    d->index = index_new(d->identity);
    for (size_t i = 0; i < d->window_count; i++) {
        const struct index_change change = {
            d->windows[i].name_space, d->windows[i].channel, 0};

        index_window_set(d->index, &change, 1);
    }
    base_open(d);
    for (size_t i = 0; i < d->count; i++) {
        struct disk_record *r = &d->records[i];

        r->nameless = r->damaged;
        if (!r->damaged) {
            base_index(d, r);
            link_duplicates(d, r, i);
        }
    }
}

/* What is missing up to there has gone, and nobody knows of which channel. */
static void know_low(struct disk *d, uint64_t origin, uint64_t low)
{
    set(&d->low, origin, low);
    set(&d->nameless, origin, low);
}

static bool is_damaged_between(const struct disk *d, size_t from, size_t to)
{
    for (size_t i = from; i < to; i++) {
        if (d->records[i].damaged) {
            return true;
        }
    }
    return false;
}

/* The marks of one origin, as the real log's scan finds them. */
static void find_low(struct disk *d, uint64_t origin)
{
    uint64_t last = vector_get(&d->low, origin);
    size_t next = 0;

    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        if (r->damaged || r->origin != origin) {
            continue;
        }
        if (!vector_knows(&d->low, origin) ||
            (r->predecessor > last && !is_damaged_between(d, next, i))) {
            know_low(d, origin, r->predecessor);
        }
        last = larger(last, r->sequence);
        next = i + 1;
    }
    if (!vector_knows(&d->low, origin) ||
        (vector_get(&d->have, origin) > last &&
         !is_damaged_between(d, next, d->count))) {
        know_low(d, origin, vector_get(&d->have, origin));
    }
    know_low(d, origin, vector_get(&d->skipped, origin));
}

/* As log_origin_settle(). */
static void find_lows(struct disk *d)
{
    for (size_t i = 0; i < d->have.count; i++) {
        find_low(d, d->have.entries[i].origin);
    }
}

static void elect(struct disk *d)
{
    index_latest_show(
        d->index, d->visible.place, d->visible.all ? NULL : &d->visible.vector);
}

/* As log_scan(): an event that needs no copy was safe with its commit. */
static void elect_stored(struct disk *d)
{
    for (size_t i = 0; i < d->have.count; i++) {
        const struct vector_entry *e = &d->have.entries[i];

        if (event_origin_copies(e->origin) == 1) {
            set(&d->visible.vector, e->origin, e->sequence);
        }
    }
    elect(d);
}

void disk_open(struct disk *d)
{
    d->fault = DISK_GOOD;
    d->taken.runs = false;
    d->awaited.next = 0;
    names_restart(d);
    d->low = (struct vector){0};
    d->nameless = (struct vector){0};
    d->expected = (struct vector){0};
    open_index(d);
    find_lows(d);
    disk_expect(d, d->identity);
    d->visible = (struct log_visible){
        .all = !d->visible_saved, .place = d->last_place, .vector = d->kept};
    if (index_latest_any(d->index)) {
        elect_stored(d);
    }
}

void disk_expect(struct disk *d, uint64_t origin)
{
    set(&d->expected, origin, 0);
}

static uint64_t last_place(void *context)
{
    return ((const struct disk *)context)->last_place;
}

static uint64_t last_sequence(void *context, uint64_t origin)
{
    const struct disk *d = context;

    return vector_get(&d->have, origin);
}

static void keep_text(struct disk_record *r, const struct record *record)
{
    check(record->channel.len < sizeof(r->channel));
    r->channel_len = (uint8_t)record->channel.len;
    memcpy(r->channel, record->channel.data, r->channel_len);
    r->channel[r->channel_len] = '\0';
    r->weight = record_weight(record);
    r->key_digest = record_key_digest(record);
    r->blank = record->blank;
    r->end = record->end;
    r->gone = record->gone;
}

static void grow(struct disk *d)
{
    struct disk_record *room;

    d->capacity = 2 * d->count + 16;
    room = alloc_raw(d->capacity * sizeof(room[0]));
    for (size_t i = 0; i < d->count; i++) {
        room[i] = d->records[i];
    }
    free(d->room);
    d->records = d->room = room;
}

static void add(struct disk *d, struct event *event)
{
    const struct record record = record_of(event);
    struct disk_record *r;

    if (d->count == d->capacity) {
        grow(d);
    }
    event->place = ++d->last_place;
    r = &d->records[d->count++];
    *r = (struct disk_record){.place = event->place,
                              .origin = event->origin,
                              .sequence = event->sequence,
                              .predecessor = event->predecessor,
                              .len = record_len(event)};
    r->bytes = alloc_raw(r->len);
    record_encode(event, r->bytes);
    keep_text(r, &record);
    base_index(d, r);
    link_duplicates(d, r, d->count);
    if (r->gone) {
        names_note(d, r);
    }
    set(&d->have, event->origin, event->sequence);
    if (!vector_knows(&d->low, event->origin)) {
        know_low(d, event->origin, event->predecessor);
    }
}

static void keep_visible(struct disk *d)
{
    d->visible_saved = !d->visible.all;
    vector_copy(&d->kept, &d->visible.vector);
    d->base.version = index_latest_version(d->index, 0);
}

static int fails(struct disk *d, struct why *why)
{
    switch (d->fault) {
    case DISK_GOOD:
    case DISK_FAILS_AFTER:
        break;
    case DISK_FULL:
        return why_set(why, RC_NO_SPACE, "full");
    case DISK_FAILS_BEFORE:
        return why_set(why, RC_IO, "the sync failed");
    }
    return 0;
}

static int synced(const struct disk *d, struct why *why)
{
    return d->fault == DISK_FAILS_AFTER ? why_set(why, RC_IO, "the sync failed")
                                        : 0;
}

static int append(void *context,
                  struct event *const *events,
                  size_t count,
                  struct why *why)
{
    struct disk *d = context;
    int rc = fails(d, why);

    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < count; i++) {
        check(events[i]->sequence > vector_get(&d->have, events[i]->origin));
        check(events[i]->sequence > events[i]->predecessor);
        add(d, events[i]);
    }
    elect(d);
    keep_visible(d);
    if (d->reserved < d->reserve) {
        d->reserved = d->reserve;
    }
    return synced(d, why);
}

size_t disk_find_place(const struct disk *d, uint64_t place)
{
    /* No more records than places follow it. */
    uint64_t places = place > d->last_place ? 0 : d->last_place - place + 1;
    size_t at = places < d->count ? d->count - places : 0;

    while (at < d->count && d->records[at].place < place) {
        at++;
    }
    return at;
}

static void drop(struct disk *d, size_t at, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        duplicates_leave(&d->duplicates, d->records[at + i].place);
        free(d->records[at + i].bytes);
    }
    if (count > 0) { /* most go at the head, before which nothing has to move */
        memmove(d->records + count, d->records, at * sizeof(d->records[0]));
        d->records += count;
        d->count -= count;
        d->capacity -= count;
    }
}

/* Events that were trimmed while they were pending are back. */
static void rewind_low(struct disk *d, const struct event *first)
{
    uint64_t low = vector_get(&d->low, first->origin);

    if (low >= first->sequence) {
        low = first->predecessor;
        vector_set(&d->low, first->origin, low);
    }
    if (vector_get(&d->nameless, first->origin) > low) {
        vector_set(&d->nameless, first->origin, low);
    }
}

static void carry(struct disk *d, uint64_t place)
{
    size_t at = disk_find_place(d, place);
    struct disk_record r = d->records[at];

    memmove(
        d->records + at, d->records + at + 1, (d->count - at - 1) * sizeof(r));
    r.place = ++d->last_place;
    d->records[d->count - 1] = r;
}

/* As log_move(), with the damaged records that belong among the events. */
static void add_moved(struct disk *d, struct event *const *events, size_t count)
{
    uint64_t *places = alloc_zero((d->count + 1) * sizeof(*places));
    size_t carried = 0;

    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        if (r->nameless && log_move_carries(events,
                                            count,
                                            &d->have,
                                            r->place,
                                            bytes_of(r->bytes, r->len))) {
            places[carried++] = r->place;
        }
    }
    for (size_t i = 0, k = 0; i < count || k < carried;) {
        if (k < carried && (i == count || places[k] < events[i]->place)) {
            carry(d, places[k++]);
        } else {
            add(d, events[i++]);
        }
    }
    free(places);
}

static int move(void *context,
                struct event *const *events,
                size_t count,
                struct why *why)
{
    struct disk *d = context;
    struct vector moved = {0};
    int rc = fails(d, why);

    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; i < count; i++) {
        size_t at = disk_find_place(d, events[i]->place);

        check(events[i]->sequence > vector_get(&moved, events[i]->origin));
        if (!vector_knows(&moved, events[i]->origin)) {
            rewind_low(d, events[i]);
        }
        set(&moved, events[i]->origin, events[i]->sequence);
        if (!events[i]->gone) {
            gone_table_restore(
                &d->gone.table,
                events[i]->channel,
                (struct vector_entry){events[i]->origin, events[i]->sequence});
        }
        if (at < d->count && d->records[at].place == events[i]->place) {
            check(d->records[at].sequence == events[i]->sequence);
            index_remove(d->index,
                         channel_of(&d->records[at]),
                         d->records[at].place,
                         d->records[at].weight);
            drop(d, at, 1);
        }
    }
    add_moved(d, events, count);
    for (size_t i = 0; i < moved.count; i++) {
        find_low(d, moved.entries[i].origin);
    }
    keep_visible(d);
    return synced(d, why);
}

/* As log_placeholder_store(). */
static void add_placeholders(struct disk *d, const struct batch *skip)
{
    const struct hole range = {.origin = skip->origin,
                               .after = vector_get(&d->have, skip->origin),
                               .until = skip->skip_to};
    struct hole_values values;

    log_placeholder_names_in(&d->awaited, &range, &values);
    for (size_t i = 0; i < values.count; i++) {
        const struct disk_record r = {.place = ++d->last_place,
                                      .origin = skip->origin,
                                      .sequence = values.sequences[i],
                                      .predecessor = values.sequences[i] - 1,
                                      .len = RECORD_OVERHEAD_BYTES,
                                      .bytes = alloc_raw(RECORD_OVERHEAD_BYTES),
                                      .damaged = true,
                                      .nameless = true,
                                      .named = true};

        record_encode_placeholder(r.origin, r.sequence, r.bytes);
        if (d->count == d->capacity) {
            grow(d);
        }
        d->records[d->count++] = r;
    }
    if (values.count > 0) {
        keep_visible(d);
    }
}

static int skip(void *context, const struct batch *skip, struct why *why)
{
    struct disk *d = context;
    int rc = fails(d, why);

    if (rc != 0) {
        return rc;
    }
    names_skip(d, skip->origin, skip->skip_to);
    add_placeholders(d, skip);
    set(&d->have, skip->origin, skip->skip_to);
    know_low(d, skip->origin, skip->skip_to);
    set(&d->skipped, skip->origin, skip->skip_to);
    set(&d->damaged, skip->origin, skip->skip_to);
    return synced(d, why);
}

static void show(void *context,
                 bool all,
                 uint64_t place,
                 const struct vector *visible)
{
    struct disk *d = context;

    d->visible.all = all;
    d->visible.place = place;
    vector_copy(&d->visible.vector, visible);
    elect(d);
}

static int find_key(void *context,
                    struct bytes channel,
                    struct bytes key,
                    uint64_t *ret_origin,
                    uint64_t *ret_sequence)
{
    const struct disk *d = context;
    struct disk_record wanted;
    int rc = RC_NOT_FOUND;

    keep_text(&wanted, &(struct record){.channel = channel, .key = key});
    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        if (has_key_of(r, &wanted) &&
            (rc != 0 || r->sequence < *ret_sequence)) {
            *ret_origin = r->origin;
            *ret_sequence = r->sequence;
            rc = 0;
        }
    }
    return rc;
}

static bool is_duplicate(void *context, const struct event *event)
{
    return disk_is_duplicate(context, event->place, NULL);
}

static void stamp(void *context,
                  struct event *const *events,
                  size_t count,
                  size_t own_count)
{
    index_latest_stamp(
        ((struct disk *)context)->index, events, count, own_count);
}

static void mark_lost(void *context, struct event *const *events, size_t count)
{
    index_latest_mark(((struct disk *)context)->index, events, count);
}

static uint64_t reserved(void *context)
{
    const struct disk *d = context;

    return d->reserved;
}

static void reserve(void *context, uint64_t sequence)
{
    struct disk *d = context;

    d->reserve = sequence;
}

struct commit_log disk_commit_log(struct disk *d)
{
    return (struct commit_log){.context = d,
                               .last_sequence = last_sequence,
                               .last_place = last_place,
                               .append = append,
                               .move = move,
                               .skip = skip,
                               .show = show,
                               .find_key = find_key,
                               .is_duplicate = is_duplicate,
                               .stamp = stamp,
                               .mark_lost = mark_lost,
                               .reserved = reserved,
                               .reserve = reserve};
}

uint64_t disk_seek(struct disk *d, const struct vector *after)
{
    uint64_t slack = splitmix_below(&d->random, SEEK_SLACK);
    struct vector_entry known[SEEK_KNOWN] = {{0}};

    for (size_t i = 0; i < d->base.count; i++) {
        const struct disk_record *r = &d->base.records[i];

        if (!r->nameless && r->sequence > vector_get(after, r->origin)) {
            return r->place;
        }
    }
    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];
        struct vector_entry *e = &known[r->origin % SEEK_KNOWN];

        if (e->origin != r->origin) {
            *e = (struct vector_entry){r->origin, vector_get(after, r->origin)};
        }
        if (r->sequence > e->sequence) {
            return r->place > slack ? r->place - slack : 1;
        }
    }
    return d->last_place + 1;
}

void disk_read(struct disk *d,
               uint64_t from,
               size_t bytes_max,
               bool (*visit)(void *visitor, const struct replication_record *r),
               void *visitor)
{
    size_t base = d->base.count;
    size_t bytes = 0;
    size_t i = 0;

    while (i < base && d->base.records[i].place < from) {
        i++;
    }
    for (i += disk_find_place(d, from); i < base + d->count; i++) {
        const struct disk_record *r =
            i < base ? &d->base.records[i] : &d->records[i - base];
        const struct replication_record given = {
            .place = r->place,
            .origin = r->origin,
            .sequence = r->sequence,
            .predecessor = r->predecessor,
            .gone = r->gone,
            .base = i < base,
            .bytes = bytes_of(r->bytes, r->len)};

        if (r->damaged) {
            continue;
        }
        if (bytes > 0 && bytes + r->len > bytes_max) {
            return;
        }
        bytes += r->len;
        if (!visit(visitor, &given)) {
            return;
        }
    }
}

void disk_show_now(const struct disk *d, struct log_visible *ret)
{
    ret->all = d->visible.all;
    ret->place = ret->all ? d->last_place : d->visible.place;
    vector_copy(&ret->vector, ret->all ? &d->have : &d->visible.vector);
}

static const struct disk_record *find_record(const struct disk *d,
                                             uint64_t origin,
                                             uint64_t sequence)
{
    if (sequence > vector_get(&d->have, origin)) {
        return NULL;
    }
    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        if (r->origin == origin && r->sequence == sequence && !r->gone) {
            return r;
        }
    }
    return NULL;
}

uint64_t disk_place(const struct disk *d, uint64_t origin, uint64_t sequence)
{
    const struct disk_record *r = find_record(d, origin, sequence);

    return r == NULL ? 0 : r->place;
}

bool disk_holds(const struct disk *d, uint64_t origin, uint64_t sequence)
{
    const struct disk_record *r = find_record(d, origin, sequence);

    return r != NULL && !r->damaged;
}

bool disk_stands_in(const struct disk *d, uint64_t origin, uint64_t sequence)
{
    for (size_t i = 0; d->base.any_gone && i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        if (r->gone && r->origin == origin && r->predecessor < sequence &&
            sequence <= r->sequence) {
            return true;
        }
    }
    return false;
}

bool disk_held_at(const struct disk *d,
                  uint64_t origin,
                  uint64_t sequence,
                  uint64_t place)
{
    const struct disk_record *r = find_record(d, origin, sequence);

    return r != NULL && !r->damaged && r->mended_after < place;
}

static bool has_any(const struct disk *d, uint64_t origin)
{
    for (size_t i = 0; i < d->count; i++) {
        if (d->records[i].origin == origin) {
            return true;
        }
    }
    return false;
}

/* Damaged records have `left`, or one was mended, and what follows says what
 * came before it, as the real log has it. Where nothing follows, all is lost.
 */
static void note_lost(struct disk *d, bool left)
{
    struct vector met = {0};

    for (size_t i = 0; i < d->have.count; i++) {
        const struct vector_entry *e = &d->have.entries[i];

        if (vector_get(&d->low, e->origin) < e->sequence &&
            !has_any(d, e->origin)) {
            know_low(d, e->origin, e->sequence);
        }
    }

    for (size_t i = 0; i < d->count && (left || !d->records[i].damaged); i++) {
        const struct disk_record *r = &d->records[i];

        if (!r->damaged && !vector_knows(&met, r->origin) &&
            vector_raise(&met, r->origin, r->sequence) &&
            vector_get(&d->low, r->origin) < r->predecessor) {
            know_low(d, r->origin, r->predecessor);
        }
    }
}

void disk_trim_head(struct disk *d, size_t count)
{
    size_t gone = 0;
    bool lost = false;

    for (; gone < count; gone++) {
        struct disk_record *r = &d->records[gone];
        enum log_latest_need need = base_need(d, r);

        if (need == LOG_LATEST_PENDING) {
            break;
        }
        lost |= r->damaged;
        if (r->damaged) {
            set(&d->damaged, r->origin, r->sequence);
        } else {
            if (vector_get(&d->low, r->origin) < r->predecessor) {
                know_low(d, r->origin, r->predecessor);
            }
            set(&d->low, r->origin, r->sequence);
            if (!r->gone) {
                names_note(d, r);
            }
        }
        if (r->nameless) {
            vector_copy(&d->base.lost, &d->have);
        }
        if (need == LOG_LATEST_FORGET) {
            base_forget(d, r);
        }
        if (need == LOG_LATEST_KEEP) {
            base_keep(d, r);
        } else if (!r->damaged && !r->gone) {
            index_leave(d->index, channel_of(r), r->origin, r->sequence);
            index_drop_first(d->index, channel_of(r), r->place, r->weight);
        }
    }
    drop(d, 0, gone);
    if (lost) {
        note_lost(d, true);
    }
}

void disk_trim(struct disk *d)
{
    disk_trim_head(d, d->count > d->window_max ? d->count - d->window_max : 0);
    if (index_latest_any(d->index)) {
        if (d->base.count > 0 &&
            splitmix_below(&d->random, SWEEP_ONE_IN) == 0) {
            base_sweep(d);
        }
        keep_visible(d); /* so no deleted event wins after a restart */
    }
}

static bool is_in_base(const struct disk *d, const struct disk_record *r)
{
    return d->count == 0 || r->place < d->records[0].place;
}

static void unlist(struct disk *d, const struct disk_record *r)
{
    if (!r->nameless && !r->gone) {
        index_remove(d->index, channel_of(r), r->place, r->weight);
    }
    duplicates_leave(&d->duplicates, r->place);
}

void disk_delete(struct disk *d, struct disk_record *r)
{
    struct disk_base *b = &d->base;

    unlist(d, r);
    if (is_in_base(d, r)) {
        free(r->bytes);
        b->count--;
        memmove(r, r + 1, (size_t)(b->records + b->count - r) * sizeof(*r));
    } else {
        drop(d, (size_t)(r - d->records), 1);
    }
}

static void rewrite(struct disk_record *r, const struct record *record)
{
    r->origin = record->origin;
    r->sequence = record->sequence;
    r->predecessor = record->predecessor;
    r->len = record->whole.len;
    r->bytes = alloc_resize(r->bytes, r->len);
    memcpy(r->bytes, record->whole.data, r->len);
    keep_text(r, record);
}

void disk_replace(struct disk *d,
                  struct disk_record *r,
                  const struct record *stand_in)
{
    check(stand_in->gone && !r->damaged);
    names_note(d, r);
    unlist(d, r);
    rewrite(r, stand_in);
    base_index(d, r);
}

static void lower(struct vector *v, const struct record *record)
{
    if (vector_get(v, record->origin) == record->sequence) {
        vector_set(v, record->origin, record->predecessor);
    }
}

void disk_mend(struct disk *d,
               struct disk_record *r,
               const struct record *record)
{
    check(r->damaged);
    if (!r->nameless && !bytes_equal(record->channel, channel_of(r))) {
        index_remove(d->index, channel_of(r), r->place, r->weight);
        r->nameless = true;
    }
    rewrite(r, record);
    if (r->nameless) {
        base_index(d, r);
        elect(d);
    }
    index_window_mark(d->index, INDEX_TO_SCRUB, r->place);
    r->damaged = false;
    r->nameless = false;
    r->mended_after = d->last_place;
    duplicates_leave(&d->duplicates, r->place);
    link_duplicates(d, r, d->count);
    if (!is_in_base(d, r)) {
        lower(&d->nameless, record);
        lower(&d->low, record);
    } else if (!index_window_is_latest(d->index, channel_of(r))) {
        index_leave(d->index, channel_of(r), r->origin, r->sequence);
        disk_delete(d, r);
    }
    find_lows(d);
    note_lost(d, false);
}

void disk_blank(struct disk_record *r, enum event_blank blank)
{
    uint8_t *bytes = alloc_raw(RECORD_BLANK_BYTES_MAX);
    struct record record;

    check(record_decode(bytes_of(r->bytes, r->len), &record) == 0);
    r->len = record_encode_blank(&record, blank, bytes).len;
    r->blank = (uint8_t)blank;
    free(r->bytes);
    r->bytes = bytes;
}

#define CONTENT_LEN_OFFSET 4 /* in a record */

struct bytes disk_content(const struct disk_record *r)
{
    struct bytes rest =
        bytes_from(bytes_of(r->bytes, r->len), CONTENT_LEN_OFFSET);
    uint32_t len;

    check(!r->damaged && bytes_take_u32(&rest, &len));
    return bytes_of(r->bytes + RECORD_HEAD_BYTES + r->channel_len,
                    r->blank == EVENT_NOT_BLANK ? len : 0);
}

void disk_damage(struct disk_record *r, uint64_t random)
{
    size_t at = (random >> 20) % r->len;
    struct record record;

    r->damaged = true;
    r->named =
        at < RECORD_NAME_OFFSET || at >= RECORD_NAME_OFFSET + RECORD_NAME_BYTES;
    r->bytes[at] ^= (uint8_t)(1u << (random >> 40) % 8);
    check(record_decode(bytes_of(r->bytes, r->len), &record) != 0);
}

const struct disk_record *disk_flip(struct disk *d, uint64_t random)
{
    struct disk_record *r;

    if (d->count == 0) {
        return NULL;
    }
    r = &d->records[random % d->count];
    if (r->damaged) {
        return NULL;
    }
    disk_damage(r, random);
    return r;
}
