/* SPDX-License-Identifier: Apache-2.0 */
/* Scrubbing replaces erased and expired events with blank records
 * (base/event/event.h). It reads only the blocks that the index has marked for
 * its task. The old bytes stay in the files until a wipe (log_wipe.h).
 * Only the log thread. */
#ifndef STORAGE_UPKEEP_LOG_SCRUB_H
#define STORAGE_UPKEEP_LOG_SCRUB_H

#include "storage/index/index_window.h"
#include "storage/log/log.h"

/* One pass over the marks. */
struct log_scrub {
    enum index_task task; /* INDEX_TO_SCRUB or INDEX_TO_ERASE */
    bool (*is_erased)(void *context, const struct record *record);
    void *context;

    /* Expired events keep their content and their mark unless they are older
     * than this Unix time, and while they are owed (log_window_owe()). */
    uint64_t expired_before_ms;

    /* The pass ends at the first expired event that is not older than that
     * time, because the log stored the following events later still. */
    bool ends_at_young;

    uint64_t from;  /* the next place; UINT64_MAX: the pass has ended */
    uint64_t until; /* marks from here on are left to the next pass */
    uint64_t count; /* of the records that it has made blank */
};

/* Continue the pass in one transaction of a few megabytes. Errors as
 * log_append(); after RC_NO_SPACE, the step can be repeated. */
[[nodiscard]] int log_scrub_step(struct log *log,
                                 struct log_scrub *pass,
                                 struct why *why);

/* Whether the event has expired and no sink is owed it, for a read-only log. It
 * may have been stored after that log was opened. */
bool log_scrub_is_dead(struct log *log,
                       uint64_t place,
                       const struct record *record);

#endif
