/* SPDX-License-Identifier: Apache-2.0 */
/* A hole in a log: damaged records at places in (after_place, until_place),
 * which may be events of `origin` in (after, until].
 *
 * Most holes are missing events, to be fetched from another node. But a record
 * may also be damaged whose event stands in the log again, further on: then it
 * is only set aside (storage/upkeep/log_repair.h). */
#ifndef BASE_EVENT_HOLE_H
#define BASE_EVENT_HOLE_H

#include <stddef.h>
#include <stdint.h>

struct hole {
    uint64_t origin;
    uint64_t after; /* sequences */
    uint64_t until;
    uint64_t after_place;
    uint64_t until_place; /* UINT64_MAX: it is at the origin's end */
    uint64_t whole_place; /* where the event stands whole; 0: it is missing */
};

#define HOLE_VALUES_MAX 256

/* The events of one origin in a gap that are damaged and may be values. */
struct hole_values {
    size_t count;
    uint64_t sequences[HOLE_VALUES_MAX];
};

#endif
