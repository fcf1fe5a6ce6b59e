/* SPDX-License-Identifier: Apache-2.0 */
/* What a log knows of the time before a channel's first retained event. */
#ifndef BASE_EVENT_CHANNEL_START_H
#define BASE_EVENT_CHANNEL_START_H

#include <stdbool.h>
#include <stdint.h>

/* Times are in Unix milliseconds. */
struct channel_start {
    uint64_t first_ms; /* of that event; 0: none is retained */
    bool earlier;      /* the channel had earlier events */
    bool open;         /* and the last of those did not end its stream */

    /* Up to this time, events that may have been the channel's are missing, and
     * the log never learned their channels. 0: none are. */
    uint64_t unread_ms;
};

#endif
