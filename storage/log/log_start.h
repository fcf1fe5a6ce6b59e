/* SPDX-License-Identifier: Apache-2.0 */
/* Whether a channel's retained events are its first, or begin a stream.
 *
 * Records have no start flag, so the answer comes from the event before them.
 * That is an expired record, or else the last lost event (log_loss.h).
 * Of unread events, the log knows only up to which time they are missing. */
#ifndef STORAGE_LOG_LOG_START_H
#define STORAGE_LOG_LOG_START_H

#include "base/bytes.h"
#include "base/event/channel_start.h"
#include "base/event/vector.h"
#include "base/why.h"

struct log;

/* For a reader that began when `last_place` was the last, and gets the events
 * of the origins that `origins` lists. Ask after its cursor was taken: the
 * answer then includes all that has left below that cursor. Any thread. RC_IO.
 */
[[nodiscard]] int log_start_find(struct log *log,
                                 struct bytes channel,
                                 uint64_t last_place,
                                 const struct vector *origins,
                                 struct channel_start *ret,
                                 struct why *why);

/* The place of the channel's last visible event that is no hidden duplicate,
 * retained or not, and whether it has the end mark. The place is 0 if there is
 * none; the mark is then that of its last deleted event, unless that was
 * pending. Any thread. RC_IO. */
[[nodiscard]] int log_start_newest(struct log *log,
                                   struct bytes channel,
                                   uint64_t *ret_place,
                                   bool *ret_end,
                                   struct why *why);

#endif
