/* SPDX-License-Identifier: Apache-2.0 */
/* What readers miss of the expired or capped events that a full log has
 * dropped. Those are in no index any more, and live events of their namespaces
 * lie between them. Any thread. */
#ifndef STORAGE_UPKEEP_LOG_DROPPED_H
#define STORAGE_UPKEEP_LOG_DROPPED_H

#include "storage/log/log.h"

/* Whether the reader may lack dropped events of its channel, which has nothing
 * to deliver up to `place`. Returns 1 if so, and raises `to` to cover them; 0;
 * or RC_IO. */
[[nodiscard]] int log_dropped_missed(struct log *log,
                                     const struct log_reader *reader,
                                     uint64_t place,
                                     struct vector *to,
                                     struct why *why);

/* The stand-ins of one origin around a place, for events that this log never
 * had: an engine deleted them unread (EVENT_GONE_UNREAD), or a peer dropped
 * or evicted them. They can lie between a channel's retained events. */
struct log_dropped_unread {
    uint64_t origin;
    bool engine;
    uint64_t sequence; /* of the last one before it; 0: there is none */
    uint64_t place;
    uint64_t next_place; /* of the first one after it; UINT64_MAX: none */
};

/* Visit each origin of the reader's namespace that has such stand-ins, and
 * count those from the reader's `from` on, or for evicted events from
 * `evicted_from` on. `visit` must not use the log. */
void log_dropped_unread(struct log *log,
                        const struct log_reader *reader,
                        uint64_t evicted_from,
                        uint64_t place,
                        void (*visit)(void *context,
                                      const struct log_dropped_unread *unread),
                        void *context);

#endif
