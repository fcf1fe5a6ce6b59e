/* SPDX-License-Identifier: Apache-2.0 */
/* The last event of a channel, which shows whether its stream has ended. */
#ifndef STORAGE_LOG_LOG_NEWEST_H
#define STORAGE_LOG_LOG_NEWEST_H

#include "base/bytes.h"
#include "base/why.h"

struct log;

/* The place of the channel's last visible event that is no hidden duplicate,
 * retained or not, and whether it has the end mark. The place is 0 if there is
 * none; the mark is then that of its last deleted event. Any thread. RC_IO. */
int log_newest(struct log *log,
               struct bytes channel,
               uint64_t *ret_place,
               bool *ret_end,
               struct why *why);

/* The same among the events before `*place`, which it lowers. */
int log_newest_before(struct log *log,
                      struct bytes channel,
                      uint64_t *place,
                      bool *ret_end,
                      struct why *why);

#endif
