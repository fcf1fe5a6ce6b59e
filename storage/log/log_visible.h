/* SPDX-License-Identifier: Apache-2.0 */
/* What readers of the log may see. An event can be on disk and not yet be as
 * safe as its namespace promises: then it is pending, and kept from everyone
 * but the peers. Those who read ask here, the log itself hides nothing. */
#ifndef STORAGE_LOG_LOG_VISIBLE_H
#define STORAGE_LOG_LOG_VISIBLE_H

#include "base/event/vector.h"
#include "base/why.h"

struct log;

/* An event is visible when its place is not beyond `place` and its sequence not
 * beyond its origin's in `vector`. */
struct log_visible {
    bool all; /* everything, as soon as it is appended */
    uint64_t place;
    struct vector vector;
};

/* Change it. The vector is put on disk with the next append, so that what was
 * pending is so again after a start. Without a call, all is visible. Only the
 * log thread. */
void log_visible_set(struct log *log, const struct log_visible *visible);

/* Put it on disk now, unless it is there: what was seen shall be seen after a
 * start, whoever can be asked then. RC_NO_SPACE: not now, which does no harm.
 * RC_IO. Only the log thread. */
[[nodiscard]] int log_visible_save(struct log *log, struct why *why);

/* What is visible now; `place` and `vector` are filled in also with `all`. Any
 * thread. */
void log_visible_now(struct log *log, struct log_visible *ret);

/* Whether an event is. */
bool log_visible_covers(const struct log_visible *visible,
                        uint64_t place,
                        uint64_t origin,
                        uint64_t sequence);

#endif
