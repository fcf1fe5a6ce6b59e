/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the page that a shard has requested (src/node/replay/log_page.h), on
 * that shard's thread. The log thread may change the log meanwhile.
 *
 * For one channel, and for values, the index lists the places to read
 * (log_page_places.h). Any other request scans the log. A scan *jumps* over the
 * stretches in which the index knows of no event for the subscription. The page
 * then has one EVENT_OTHER record for each origin that has events there, so
 * cursors and gaps are the same as if every record had been read. */
#ifndef IO_LOG_LOG_PAGE_READ_H
#define IO_LOG_LOG_PAGE_READ_H

#include "src/io/log/log_page_places.h"
#include "src/node/replay/log_page.h"
#include "storage/log/log.h"

/* Tests lower the first three, so that a short log has many pages and jumps. */
struct log_page_limits {
    size_t bytes_max;  /* of the records that a scan reads in one transaction */
    size_t places_max; /* that the index lists for one page */

    /* The fewest places that a scan jumps over. With 0, the page skips nothing,
     * not even runs of erased events (log_page_erased.h). */
    uint64_t jump_min;

    /* The page ends soon after this time of uv_hrtime(). */
    uint64_t late_ns;
};

/* A node's limits have LOG_SEEK_SLACK, because a shorter jump could read as
 * many records for its vectors as it saves. */
#define LOG_PAGE_LIMITS(jump_min) \
    ((struct log_page_limits){    \
        LOG_PAGE_BYTES_MAX, LOG_PAGE_PLACES_MAX, jump_min, UINT64_MAX})

/* Fill a page that is initialized or was read before. A scan reads at most
 * twice LOG_PAGE_BYTES_MAX of records. If the log cannot be read, the reason is
 * logged and `page->failed` is set. A corrupt record is no failure: the page
 * reports it in `after_corrupt` or `corrupt`. */
void log_page_read(struct log *log,
                   struct log_page_limits limits,
                   const struct log_page_request *request,
                   struct log_page *page);

#endif
