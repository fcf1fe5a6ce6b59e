/* SPDX-License-Identifier: Apache-2.0 */
/* What one node's log knows of an event that is looked up by its name. */
#ifndef BASE_EVENT_EVENT_LOCATION_H
#define BASE_EVENT_EVENT_LOCATION_H

#include "base/event/vector.h"

enum event_location_state {
    /* The log has its record. */
    EVENT_LOCATION_RETAINED,
    EVENT_LOCATION_PENDING,    /* it waits for copies */
    EVENT_LOCATION_UNRETAINED, /* its namespace has no history */
    EVENT_LOCATION_OUT_OF_WINDOW,
    EVENT_LOCATION_TOO_OLD,
    EVENT_LOCATION_SUPERSEDED, /* its channel has a newer value or removal */
    EVENT_LOCATION_ERASED,

    /* The log has passed its sequence, and cannot say whether it existed. */
    EVENT_LOCATION_EVICTED,
    EVENT_LOCATION_DROPPED,
    EVENT_LOCATION_TRIMMED,
    EVENT_LOCATION_DAMAGED,

    EVENT_LOCATION_ABSENT, /* its origin's chain passes it by */
    EVENT_LOCATION_AHEAD,  /* its origin has not come that far here */
    EVENT_LOCATION_FOREIGN,
    EVENT_LOCATION_UNREADABLE,
};

struct event_location {
    enum event_location_state state;

    /* If trimmed: the end of the lost range, which a gap's cursor names. */
    uint64_t lost_until;

    /* The rest is set only if the log has its record. */
    uint64_t place;
    uint64_t time_ms;    /* see event_time_ms() */
    size_t bytes;        /* of its content */
    uint64_t key_digest; /* event_key_digest() */
    bool keyed;          /* it has an idempotency key */
    bool repeated;       /* another event has that key too */
    bool duplicate;      /* that one is earlier here, so this one is hidden */
    bool lost;           /* it was superseded when it arrived here */
    bool removal;        /* it has left its channel without a value */
    struct vector_entry first; /* that event; origin 0: not known */
    uint8_t channel_len;
    char channel[UINT8_MAX];
};

#endif
