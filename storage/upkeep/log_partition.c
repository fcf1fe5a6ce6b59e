/* SPDX-License-Identifier: Apache-2.0 */
/* Early deletion is one walk over the log. It takes each retired partition's
 * records oldest first, so a crash leaves what a trim could have left.
 *
 * A partition's sequence is 2^63 plus the record's number, and before format
 * 7 only its records may have flag 4. In `meta`, partitions appear in
 * "vector", but not in "shown" or "pruned". The key "node_place" has the
 * place of the last event that is not from an engine, and only that counts
 * as a single node's last record. A partition's damaged last record is read
 * again from its engine, or is a gap if "vector" already covers it. */
#include "storage/upkeep/log_partition.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/container/array.h"
#include "base/larger.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_edit.h"

#include <stdlib.h>

/* One step reads so many pages and deletes so many records at most. */
#define STEP_PAGES 16
#define STEP_RECORDS 4096

void log_partition_set(struct log *log, const uint64_t *origins, size_t count)
{
    uint64_t *sorted = alloc_array(count + 1, sizeof(sorted[0]));

    for (size_t n = 0; n < count; n++) {
        sorted[n] = origins[n];
    }
    array_sort_u64(sorted, count);
    HOLD(&log->known_lock);
    free(log->configured);
    log->configured = sorted;
    log->configured_count = count;
    log->duplicates.current = sorted;
    log->duplicates.current_count = count;
    log->retire_place = 0;
}

bool log_partition_is_configured(struct log *log, uint64_t origin)
{
    HOLD(&log->known_lock);

    return log_origin_is_configured(log, origin);
}

uint64_t log_partition_dated_ms(struct log *log, uint64_t origin)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, origin);

    return o != NULL ? o->dated_ms : 0;
}

static size_t count_partitions(const struct log *log)
{
    size_t count = 0;

    for (size_t n = 0; n < log->origin_count; n++) {
        count += log_origin_is_partition(&log->origins[n]);
    }
    return count;
}

size_t log_partition_count(struct log *log)
{
    HOLD(&log->known_lock);

    return count_partitions(log);
}

bool log_partition_admit(struct log *log, uint64_t origin)
{
    HOLD(&log->known_lock);
    const struct log_origin *o = log_origin_find(log, origin);

    if (o != NULL && log_origin_is_partition(o)) {
        return true;
    }
    if (count_partitions(log) >= LOG_PARTITIONS_MAX ||
        (o == NULL &&
         log->origin_count >= VECTOR_ORIGINS_MAX - EVENT_COPIES_MAX - 1)) {
        return false;
    }
    log_origin_get(log, origin)->admitted = true;
    return true;
}

/* Of each retired partition, the place of its last record. */
static void list_retired(struct log *log, struct vector *ret)
{
    HOLD(&log->known_lock);

    ret->count = 0;
    for (size_t n = 0; log->configured != NULL && n < log->origin_count; n++) {
        const struct log_origin *o = &log->origins[n];

        if (log_origin_is_partition(o) &&
            !log_origin_is_configured(log, o->origin)) {
            (void)vector_set(ret, o->origin, o->last.place);
        }
    }
}

struct early_step {
    const struct vector *retired;
    uint64_t next_place;
    size_t count;
    uint64_t places[STEP_RECORDS];
};

static bool collect(uint64_t place, const struct record *record, void *context)
{
    struct early_step *s = context;

    s->next_place = place + 1;
    if (vector_knows(s->retired, record->origin)) {
        s->places[s->count++] = place;
    }
    return s->count < STEP_RECORDS;
}

static int read_step(struct log *log, struct early_step *s, struct why *why)
{
    for (unsigned n = 0; n < STEP_PAGES && s->count < STEP_RECORDS; n++) {
        uint64_t from = s->next_place;
        int rc = log_read(log, from, LOG_PAGE_BYTES_MAX, collect, s, why);

        if (rc != 0) {
            return rc;
        }
        if (s->next_place == from) {
            s->next_place = log->last_place + 1;
            break;
        }
    }
    return 0;
}

static int delete_early(struct log *log,
                        const struct vector *retired,
                        struct log_retired *ret,
                        struct why *why)
{
    struct early_step s = {.retired = retired,
                           .next_place = larger(log->retire_place, 1)};
    int rc = read_step(log, &s, why);

    if (rc == 0) {
        rc = log_edit_places(log, LOG_EDIT_RETIRE, s.places, s.count, why);
    }
    if (rc < 0) {
        return rc;
    }
    ret->deleted = (size_t)rc;
    log->retire_place = ret->deleted < s.count ? s.places[rc] : s.next_place;
    return 0;
}

/* Those whose last record was before `place`. Only the walk passes the base. */
static size_t forget(struct log *log,
                     const struct vector *retired,
                     uint64_t place)
{
    HOLD(&log->known_lock);
    size_t count = 0;

    for (size_t n = 0; n < retired->count; n++) {
        struct log_origin *o = log_origin_find(log, retired->entries[n].origin);

        if (retired->entries[n].sequence < place &&
            (o->base.count == 0 || log->retire_place >= log->base_end)) {
            /* A configured partition's sequence is its read position. */
            check(!log_origin_is_configured(log, o->origin));
            log_origin_remove(log, o);
            count++;
        }
    }
    return count;
}

int log_partition_retire(struct log *log,
                         struct log_retired *ret,
                         struct why *why)
{
    struct vector retired;
    struct log_stat stat;
    int error;

    check(!log->read_only);
    *ret = (struct log_retired){0};
    list_retired(log, &retired);
    if (retired.count == 0 || log->failed) {
        log->retire_place = 0;
        return 0;
    }
    if (log->retire_place > 0 ||
        log_partition_count(log) >= LOG_PARTITIONS_MAX) {
        int rc = delete_early(log, &retired, ret, why);

        if (rc != 0) {
            return rc;
        }
    }
    log_stat(log, &stat);
    ret->forgotten =
        forget(log, &retired, larger(log->retire_place, stat.head_place));
    ret->more = log->retire_place > 0 && ret->forgotten < retired.count;
    log->retire_place = ret->more ? log->retire_place : 0;
    error = ret->forgotten > 0 ? log_flush_origins(log, NULL) : 0;
    return error == 0 ? 0 : log_append_failed(log, error, 0, why);
}
