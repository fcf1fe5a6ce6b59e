/* SPDX-License-Identifier: Apache-2.0 */
/* Moves the erasures that this node has applied from its registry to its
 * archive (erasure_archive.h), so memory holds only the recent ones. No other
 * member is asked or awaited.
 *
 * A *round* begins when ERASURE_RETIRE_BYTES have gathered, or one was fetched
 * from a peer. It waits until the files have no trace of those events, moves
 * the erasures in steps, and then lets a large archive forget old ones.
 *
 * A source of values reads records of any age, so the archive never forgets the
 * erasures of a namespace that has had one. */
#ifndef NODE_ERASURE_ERASURE_RETIRE_H
#define NODE_ERASURE_ERASURE_RETIRE_H

#include "base/moment.h"
#include "base/why.h"
#include "src/node/config/config_snapshot.h"
#include "src/node/erasure/erasure_table.h"

#define ERASURE_RETIRE_BYTES ((size_t)1 << 20)

/* The caller sets the first four, and zeroes the rest. */
struct erasure_retire {
    struct registry *registry; /* with an archive */
    struct erasure_table *table;
    const struct erasure_progress *progress;
    uint64_t spare_bytes; /* see erasure_archive_limit() */

    uint64_t edition;  /* that the round covers; 0: there is no round */
    uint64_t due_ms;   /* monotonic; the round moves nothing earlier */
    size_t kept_bytes; /* of the erasures that are too large for the archive */
    uint64_t
        review_ms; /* monotonic; when the archive's ages are next checked */
    uint64_t wall_ms[2]; /* at the last two of those reviews */
    bool trimmed;        /* the archive has nothing to forget */
};

/* Write at most one transaction. `ret_wait_ms` is the time until the next step,
 * which also follows each change of the registry. Errors are the archive's. */
int erasure_retire_step(struct erasure_retire *r,
                        const struct config_snapshot *config,
                        struct moment now,
                        uint64_t *ret_wait_ms,
                        struct why *why);

#endif
