/* SPDX-License-Identifier: Apache-2.0 */
/* Between two transactions of LMDB the log only appends, so most refreshes read
 * only the new records. */
#include "tests/sim/cluster_disk.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/event/rank.h"
#include "base/larger.h"
#include "storage/log/log_loss.h"
#include "storage/log/log_state.h"

#include <stdlib.h>

#define BUDGET_BYTES (4 * LOG_BYTES_MIN)
#define BASE_BYTES 32768
#define RECORD_BYTES 128
#define FEW_ROWS 16
#define OVERFLOW_ONE_IN 3 /* disks */

static size_t count_all(const struct disk *d)
{
    return d->base.count + d->count;
}

static struct bytes bytes_in(const struct disk_record *r)
{
    return bytes_of(r->bytes, r->len);
}

static uint8_t *copy_of(struct bytes bytes)
{
    return memcpy(alloc_raw(bytes.len), bytes.data, bytes.len);
}

void disk_init(struct disk *d, uint64_t identity, size_t window_max)
{
    *d = (struct disk){
        .identity = identity, .window_max = window_max, .capacity = 1};
    d->records = d->base.records = alloc_raw(sizeof(d->records[0]));
}

void disk_done(struct disk *d)
{
    check(d->log == NULL);
    for (size_t i = 0; i < count_all(d); i++) {
        free(d->base.records[i].bytes);
    }
    free(d->base.records);
    free(d->breaks);
    buffer_done(&d->registry);
    volume_done(&d->volume);
    *d = (struct disk){0};
}

void disk_copy(struct disk *to, const struct disk *from)
{
    *to = *from;
    to->log = NULL;
    to->breaks = alloc_raw(from->break_count * sizeof(*to->breaks) + 1);
    for (size_t i = 0; i < from->break_count; i++) {
        to->breaks[i] = from->breaks[i];
    }
    volume_copy(&to->volume, &from->volume);
    buffer_init(&to->registry, SIZE_MAX / 4);
    buffer_append(&to->registry, buffer_view(&from->registry));
    to->base.records = alloc_raw(to->capacity * sizeof(to->records[0]));
    to->records = to->base.records + to->base.count;
    for (size_t i = 0; i < count_all(from); i++) {
        to->base.records[i] = from->base.records[i];
        to->base.records[i].bytes = copy_of(bytes_in(&from->base.records[i]));
    }
}

bool names_overflow(uint64_t identity)
{
    return identity % OVERFLOW_ONE_IN == 0;
}

void disk_open(struct disk *d, uint64_t seed)
{
    const struct log_options options = {.dir = VOLUME_DIR,
                                        .bytes_max = BUDGET_BYTES,
                                        .index_seed = seed,
                                        .new_origin = d->identity,
                                        .windows_follow = true};

    d->fault = DISK_GOOD;
    d->volume.good_syncs = 0;
    d->transaction = 0;
    volume_mount(&d->volume, &d->fault);
    check(d->log == NULL && log_open(&d->log, &options, NULL) == 0);
    if (names_overflow(d->identity)) {
        d->log->losses.table.names.count_max =
            larger(d->log->losses.table.names.count, FEW_ROWS);
    }
}

void disk_lower_budget(struct disk *d)
{
    log_journal_create(d->log); /* its size follows the budget */
    d->log->budget.bytes_max = BASE_BYTES + d->window_max * RECORD_BYTES;
}

void disk_close(struct disk *d)
{
    d->log->failed = true; /* so it writes nothing more */
    log_close(d->log);
    d->log = NULL;
}

struct refresh {
    struct disk *disk;
    struct disk_record *old; /* those that are unchanged give up their bytes */
    size_t old_count;
    size_t count; /* of the new view */
};

/* The log may move a damaged record, and creates none but placeholders. */
static struct disk_record identify(const struct refresh *f, struct bytes bytes)
{
    struct record record = {0};
    struct disk_record r = {.damaged = record_decode(bytes, &record) != 0};

    for (size_t i = 0; r.damaged && i < f->old_count; i++) {
        if (f->old[i].bytes != NULL &&
            bytes_equal(bytes_in(&f->old[i]), bytes)) {
            r = f->old[i];
            f->old[i].bytes = NULL;
            return r;
        }
    }
    check(!r.damaged ||
          (record_is_placeholder(bytes) && record_read_head(bytes, &record)));
    r.origin = record.origin;
    r.sequence = record.sequence;
    r.predecessor = record.predecessor;
    r.len = bytes.len;
    r.bytes = copy_of(bytes);
    if (!r.damaged) {
        check(record.channel.len < sizeof(r.channel));
        r.channel_len = (uint8_t)record.channel.len;
        memcpy(r.channel, record.channel.data, r.channel_len);
        r.key_digest = record_key_digest(&record);
        r.blank = record.blank;
        r.end = record.end;
        r.gone = record.gone;
    }
    return r;
}

/* `old` was at that place, and may be NULL. */
static void add(struct refresh *f,
                const struct log_walker *w,
                struct disk_record *old)
{
    struct bytes bytes = bytes_of(w->value.mv_data, w->value.mv_size);
    struct disk *d = f->disk;
    struct disk_record *r;

    if (f->count == d->capacity) {
        d->capacity *= 2;
        d->base.records =
            alloc_resize(d->base.records, d->capacity * sizeof(*r));
    }
    r = &d->base.records[f->count++];
    if (old != NULL && bytes_equal(bytes_in(old), bytes)) {
        *r = *old;
        old->bytes = NULL;
        return;
    }
    *r = identify(f, bytes);
    r->place = w->place;
    r->stored_ms = old != NULL ? old->stored_ms : d->turn_ms;
    r->stored_at_ms = old != NULL ? old->stored_at_ms : d->turn_at_ms;
    if (old != NULL) {
        r->mended_after = old->damaged ? d->log->last_place : old->mended_after;
    }
    d->any_gone |= r->gone;
    if (r->gone && r->blank == EVENT_NOT_BLANK) {
        check(vector_raise(&d->base.evicted, r->origin, r->sequence));
    }
}

static int read_records(struct log *log, MDB_cursor *cursor, void *context)
{
    struct refresh *f = context;
    struct log_walker w = {.log = log,
                           .cursor = cursor,
                           .place =
                               f->old != NULL ? 1 : f->disk->last_place + 1};
    size_t at = 0;
    int error;

    for (error = log_read_first(&w); error == 0; error = log_read_next(&w)) {
        while (at < f->old_count && f->old[at].place < w.place) {
            at++;
        }
        add(f,
            &w,
            at < f->old_count && f->old[at].place == w.place ? &f->old[at]
                                                             : NULL);
    }
    return error;
}

/* Among the first `count` records, with those of the base. */
static const struct disk_record *find_place(const struct disk *d,
                                            size_t count,
                                            uint64_t place)
{
    size_t at = RANK_OF(d->base.records, count, place, place);

    return at < count && d->base.records[at].place == place
               ? &d->base.records[at]
               : NULL;
}

static void report(struct refresh *f, disk_change *changed, void *context)
{
    struct disk *d = f->disk;

    for (size_t i = 0; i < f->old_count; i++) {
        const struct disk_record *r = &f->old[i];
        const struct disk_record *now;

        if (r->bytes == NULL) {
            continue;
        }
        now = find_place(d, f->count, r->place);
        if (r->damaged && now == NULL) {
            check(vector_raise(&d->damaged, r->origin, r->sequence));
        }
        changed(context, r, now);
        free(r->bytes);
    }
    free(f->old);
}

static void copy_breaks(struct disk *d)
{
    d->break_count = 0;
    for (size_t i = 0; i < d->log->origin_count; i++) {
        const struct log_origin *o = &d->log->origins[i];

        for (size_t k = 0; k < o->break_count; k++) {
            d->breaks = alloc_resize(d->breaks,
                                     (d->break_count + 1) * sizeof(*d->breaks));
            d->breaks[d->break_count++] = o->breaks[k];
        }
    }
}

bool disk_counts_lost(const struct disk *d, uint64_t origin, uint64_t sequence)
{
    bool lost = sequence <= vector_get(&d->low, origin);

    for (size_t i = 0; i < d->break_count; i++) {
        const struct log_break *b = &d->breaks[i];

        lost |=
            b->origin == origin && b->after < sequence && sequence <= b->until;
    }
    return lost;
}

void disk_refresh(struct disk *d, disk_change *changed, void *context)
{
    static const struct vector none;
    struct refresh f = {.disk = d, .count = count_all(d)};
    MDB_envinfo info;

    check(mdb_env_info(d->log->env, &info) == 0);
    if (info.me_last_txnid != d->transaction) {
        f = (struct refresh){
            .disk = d, .old = d->base.records, .old_count = f.count};
        d->base.records = alloc_raw(d->capacity * sizeof(d->records[0]));
        d->transaction = info.me_last_txnid;
    }
    if (f.old != NULL || d->last_place != d->log->last_place) {
        check(log_read_events(d->log, read_records, &f) == MDB_NOTFOUND);
        d->base.count =
            RANK_OF(d->base.records, f.count, place, d->log->base_end);
        d->records = d->base.records + d->base.count;
        d->count = f.count - d->base.count;
        d->last_place = d->log->last_place;
        d->reserved = log_reserved(d->log);
        log_seek_vector(d->log, &d->have);
    }
    log_seek_low_water(d->log, bytes_of(NULL, 0), &d->low);
    copy_breaks(d);
    log_loss_forgotten(d->log, &none, &d->base.removed);
    log_visible_now(d->log, &d->visible);
    report(&f, changed, context);
}

/* The journal's image is damaged too, or it would repair the file unnoticed. */
void disk_damage(struct disk *d, struct disk_record *r, uint64_t random)
{
    uint8_t *flipped = copy_of(bytes_in(r));

    flipped[(random >> 20) % r->len] ^= (uint8_t)(1U << (random >> 40) % 8);
    check(volume_replace(&d->volume, bytes_in(r), flipped) > 0);
    if (d->log != NULL) {
        struct journal *j = &d->log->journal;

        (void)volume_replace_in(j->image, j->bytes, bytes_in(r), flipped);
    }
    free(r->bytes);
    r->bytes = flipped;
    r->damaged = true;
}

const struct disk_record *disk_flip(struct disk *d, uint64_t random)
{
    struct disk_record *r = &d->records[random % larger(d->count, 1)];

    if (d->count == 0 || r->damaged) {
        return NULL;
    }
    disk_damage(d, r, random);
    if (random >> 63 == 0) {
        disk_reveal(d);
    }
    return r;
}

static bool never_intact(uint64_t place, const struct record *r, void *context)
{
    (void)place;
    (void)r;
    (void)context;
    check_unreachable();
}

void disk_reveal(struct disk *d)
{
    for (size_t i = 0; d->log != NULL && i < count_all(d); i++) {
        const struct disk_record *r = &d->base.records[i];

        check(!r->damaged ||
              log_read_places(d->log, &r->place, 1, never_intact, NULL, NULL) ==
                  0);
    }
}

void disk_read(const struct disk *d,
               uint64_t from,
               bool (*visit)(void *visitor, const struct replication_record *r),
               void *visitor)
{
    for (size_t i = RANK_OF(d->base.records, count_all(d), place, from);
         i < count_all(d);
         i++) {
        const struct disk_record *r = &d->base.records[i];
        const struct replication_record given = {.place = r->place,
                                                 .origin = r->origin,
                                                 .sequence = r->sequence,
                                                 .predecessor = r->predecessor,
                                                 .bytes = bytes_in(r)};

        if (!r->damaged && !visit(visitor, &given)) {
            return;
        }
    }
}

size_t disk_find_place(const struct disk *d, uint64_t place)
{
    return RANK_OF(d->records, d->count, place, place);
}

/* From the record `first` on. A node that has lost track of a damaged event
 * stores it again, and the intact record then counts. */
static const struct disk_record *find_from(const struct disk *d,
                                           size_t first,
                                           uint64_t origin,
                                           uint64_t sequence)
{
    const struct disk_record *found = NULL;

    for (size_t i = count_all(d);
         i-- > first && (found == NULL || found->damaged);) {
        const struct disk_record *r = &d->base.records[i];

        if (r->sequence == sequence && r->origin == origin && !r->gone) {
            found = r;
        }
    }
    return found;
}

uint64_t disk_place(const struct disk *d, uint64_t origin, uint64_t sequence)
{
    const struct disk_record *r = find_from(d, d->base.count, origin, sequence);

    return r == NULL ? 0 : r->place;
}

bool disk_holds(const struct disk *d, uint64_t origin, uint64_t sequence)
{
    const struct disk_record *r = find_from(d, d->base.count, origin, sequence);

    return r != NULL && !r->damaged;
}

bool disk_stands_in(const struct disk *d, uint64_t origin, uint64_t sequence)
{
    for (size_t i = 0; d->any_gone && i < d->count; i++) {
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
    const struct disk_record *r = find_from(d, d->base.count, origin, sequence);

    return r != NULL && !r->damaged && r->mended_after < place;
}

const struct disk_record *base_find(const struct disk *d, uint64_t place)
{
    return find_place(d, d->base.count, place);
}

const struct disk_record *base_intact(const struct disk *d,
                                      uint64_t origin,
                                      uint64_t sequence)
{
    const struct disk_record *r = find_from(d, 0, origin, sequence);

    return r != NULL && !r->damaged ? r : NULL;
}

bool base_has_damaged(const struct disk *d, uint64_t origin, uint64_t sequence)
{
    const struct disk_record *r = find_from(d, 0, origin, sequence);

    return r != NULL && r->damaged;
}
