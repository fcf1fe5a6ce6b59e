/* SPDX-License-Identifier: Apache-2.0 */
/* Takes erased and expired events off the disk, and keeps the log's floors. A
 * pass scrubs the log (storage/upkeep/log_scrub.h) and then wipes its files
 * (log_wipe.h), in steps between commits. An erasure starts a pass at once,
 * which reads only its own events. A pass for expired events
 * runs three times in each `log.scrub_after`, and pauses for those.
 *
 * A node that has erasures also wipes when many pages have changed, so that the
 * next erasure need not wait for them.
 *
 * It belongs to the log thread once that runs. Unless a function names other
 * errors, it returns only RC_IO, after which the process must end.
 *
 * An event that arrives after the erasure that covers it is stored blank, so
 * replays consult the table of erasures only until the pass has ended. */
#ifndef IO_LOG_LOG_SCRUBBER_H
#define IO_LOG_LOG_SCRUBBER_H

#include "src/node/common/metrics.h"
#include "src/node/config/config_snapshot.h"
#include "src/node/erasure/erasure_table.h"
#include "storage/log/log.h"

struct erasure_copies;
struct log_scrubber;

/* All that it points to is borrowed. */
struct log_scrubber_options {
    struct log *log;
    struct registry *registry;         /* NULL: no erasures, floors or sinks */
    struct erasure_progress *progress; /* may be NULL */
    struct metrics *metrics;
    uint64_t scrub_after_ms; /* 0: only erasures start a pass */
    uint64_t seed;
};

struct log_scrubber *log_scrubber_new(const struct log_scrubber_options *o);
void log_scrubber_free(struct log_scrubber *s); /* accepts NULL */

/* For the committer, which stores a covered event as a blank one. */
const struct erasure_table *log_scrubber_erasures(const struct log_scrubber *s);
struct erasure_copies *log_scrubber_copies(struct log_scrubber *s);

struct registry *log_scrubber_registry(const struct log_scrubber *s);

/* Take in new erasures and floors, and extend the floors over what has arrived.
 * Call it before and after each commit, and before the windows change. */
int log_scrubber_follow(struct log_scrubber *s, struct why *why);

/* The windows and sinks are this snapshot's from now on; it takes a reference.
 * It logs how many events each shorter window has expired. */
int log_scrubber_configure(struct log_scrubber *s,
                           struct config_snapshot *config,
                           struct why *why);

/* Blank what archived erasures cover, in a log that may be older than the
 * archive and has no readers yet. It reads every record. Errors as
 * log_append(). */
int log_scrubber_erase_archived(struct log_scrubber *s, struct why *why);

/* Whether the record has content that an erasure covers, also an archived one
 * unless `t` is a view without them. */
bool log_scrubber_is_erased(const struct erasure_table *t,
                            const struct record *r);

/* What a copy of the log must do with a record: EVENT_NOT_BLANK keeps it.
 * `context` is the scrubber. */
enum event_blank log_scrubber_judge(void *context,
                                    uint64_t place,
                                    const struct record *record);

/* Once a second or so: note what
 * peers and sinks are owed. The places are those of struct log_owed. */
int log_scrubber_review(struct log_scrubber *s,
                        uint64_t linked_from,
                        uint64_t any_from,
                        uint64_t removals_from,
                        struct why *why);

/* Note in the registry how far the sources' partitions have aged out on this
 * node (src/node/source/source_aged.h). RC_IO. */
int log_scrubber_share_aged(struct log_scrubber *s, struct why *why);

/* The last sequence of a partition that any node has noted; 0: none. `context`
 * is the scrubber. */
uint64_t log_scrubber_aged(void *context, uint64_t origin);

/* A repair is about to write records that may be erased. */
void log_scrubber_repairing(struct log_scrubber *s);

/* When log_scrubber_step() has something to do, on the monotonic clock. */
uint64_t log_scrubber_due_ms(const struct log_scrubber *s);

/* While the log is `busy`, steps leave it at least half of the time. */
int log_scrubber_step(struct log_scrubber *s, bool busy, struct why *why);

/* Add to INDEX_TO_ERASE the records that the entries after `edition` may cover.
 */
void log_scrubber_target(struct log *log,
                         const struct erasure_table *table,
                         uint64_t edition);

#endif
