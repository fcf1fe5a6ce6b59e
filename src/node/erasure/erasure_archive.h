/* SPDX-License-Identifier: Apache-2.0 */
/* The erasures that a node has applied and moved out of its registry
 * (erasure_retire.h). Whatever an archived erasure covers is blank in this
 * node's log, so only events from elsewhere are checked against the archive.
 *
 * An erasure from a peer's archive must therefore be applied first. It waits in
 * the registry under ERASURE_FETCHED_PREFIX, which no link carries.
 *
 * An item is u64 ID and the entry's value. Its time is that of the newest event
 * of a node that it can cover. Its terms are those of its rows in an
 * erasure_table. An engine's record can have any date, so each is looked up.
 *
 * An erasure takes about 400 bytes in the file, plus up to 16 for each
 * partition of a source. None expires while the file holds less than 16 MB, or
 * up to 64 MB in a cluster that has had a source. While the node cannot write
 * its files, it holds 16 MB of erasures in memory. After that only admins can
 * erase, and they get 409 at 48 MB. */
#ifndef NODE_ERASURE_ERASURE_ARCHIVE_H
#define NODE_ERASURE_ERASURE_ARCHIVE_H

#include "cluster/shared/registry_archive.h"
#include "src/node/erasure/erasure.h"

#define ERASURE_ARCHIVE_NAME "erasures.mdb" /* in the data directory */

/* This key changes after erasures have left the registry. */
#define ERASURE_ARCHIVE_KEY ".archived"

struct erasure erasure_archive_decode(struct bytes item);
uint64_t erasure_archive_describe(struct bytes item, struct buffer *keys);

/* Fill in `ret` and attach it to the registry. */
void erasure_archive_attach(struct registry *r,
                            struct archive *items,
                            struct registry_archive *ret);

/* Set the limit: room for 25 erasures a second for as long as they are kept,
 * but at most half of the bytes that the volume can spare. */
void erasure_archive_limit(struct registry_archive *a,
                           uint64_t kept_ms,
                           uint64_t spare_bytes);

/* Its bytes, and the size from which each user has only a share. */
struct erasure_archive_usage {
    uint64_t used;
    uint64_t limit;
};
struct erasure_archive_usage erasure_archive_usage(const struct registry *r);

/* Whether the registry's archive has forgotten erasures like this one. */
bool erasure_archive_has_expired(struct registry *r, const struct erasure *e);

/* The functions below accept NULL as an empty archive. */

/* Visit the erasures of a name, or those of a prefix that have no names, newest
 * first. */
void erasure_archive_search(struct archive *a,
                            struct bytes row,
                            erasure_match *match,
                            void *context);

/* Whether an erasure of the prefix, or one with the name, passes the test. */
bool erasure_archive_row_covers(struct archive *a,
                                struct bytes row,
                                erasure_test *reaches,
                                const struct erasure_event *event);
bool erasure_archive_name_covers(struct archive *a,
                                 struct vector_entry name,
                                 erasure_test *reaches,
                                 const struct erasure_event *event);

/* As the functions of erasure_table.h with these names. */
bool erasure_archive_names_retry(struct archive *a,
                                 const struct erasure_event *event);
bool erasure_archive_concerns(struct archive *a, struct bytes channel);

/* The erasure with this ID, in its form from after the survey if the archive
 * has that. Its views point into `room`. Its pattern is empty if there is none.
 */
struct erasure erasure_archive_find(struct archive *a,
                                    uint64_t id,
                                    struct buffer *room);

#endif
