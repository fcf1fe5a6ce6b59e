/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the holes of a fixture's log, and fills them as a peer would. */
#ifndef TESTS_LIB_LOG_HOLES_H
#define TESTS_LIB_LOG_HOLES_H

#include "storage/upkeep/log_repair.h"
#include "tests/lib/log_fixture.h"

#define HOLES_MAX 8

struct holes {
    size_t count;
    struct hole all[HOLES_MAX];
};

static inline struct holes find_holes(struct log *log)
{
    struct log_hole_walk walk = {0};
    struct holes holes = {0};
    struct why why = {0};
    size_t count;
    int rc;

    do {
        rc = log_hole_find(log,
                           &walk,
                           holes.all + holes.count,
                           HOLES_MAX - holes.count,
                           &count,
                           &why);
        tap_check(rc >= 0);
        holes.count += count;
    } while (rc == 1 && holes.count < HOLES_MAX);
    return holes;
}

/* Repair with the events [first, first + count), each of `len` bytes. */
static inline int repair_with(struct log *log,
                              const struct hole *hole,
                              uint64_t first,
                              size_t count,
                              size_t len)
{
    struct bytes records[FIXTURE_BATCH_MAX] = {{0}};
    struct why why = {0};
    int repaired;

    for (size_t n = 0; n < count; n++) {
        struct event *event = fixture_event(first + n, len);
        uint8_t *bytes = alloc_raw(record_len(event));

        event->origin = hole->origin;
        record_encode(event, bytes);
        records[n] = bytes_of(bytes, record_len(event));
        event_unref(event);
    }
    repaired = log_repair(log, hole, records, count, &why);
    for (size_t n = 0; n < count; n++) {
        free((void *)(uintptr_t)records[n].data);
    }
    return repaired;
}

#endif
