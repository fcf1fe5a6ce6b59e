/* SPDX-License-Identifier: Apache-2.0 */
/* A shard's view of the log: what it may ask at once, and pages of records. */
#ifndef IO_LOG_LOG_VIEW_H
#define IO_LOG_LOG_VIEW_H

#include "src/node/shard/shard.h"
#include "storage/log/log.h"

/* Good for as long as the log is open. */
struct shard_lookup log_view_lookup(struct log *log);

/* Read a page, of at most twice LOG_PAGE_BYTES_MAX of records. */
void log_view_read(struct log *log,
                   const struct log_page_request *request,
                   struct log_page *page);

/* Lower limits give a short log many pages and jumps. */
struct log_view_limits {
    size_t bytes_max;
    size_t places_max;
    uint64_t jump_min; /* as in struct log_page_source */
};

#define LOG_VIEW_LIMITS(jump_min) \
    ((struct log_view_limits){    \
        LOG_PAGE_BYTES_MAX, LOG_PAGE_PLACES_MAX, jump_min})

void log_view_read_within(struct log *log,
                          struct log_view_limits limits,
                          const struct log_page_request *request,
                          struct log_page *page);

/* For log_page_source.find_places(): if nothing is missed and `places` begin
 * with a long run of erased events, put that into `missed`. RC_IO. */
int log_view_erased_skip(struct log *log,
                         const struct log_page_request *request,
                         const struct vector *visible,
                         struct log_page_places *places,
                         struct log_page_missed *missed,
                         struct why *why);

/* log_page_source.erased(). RC_IO. */
int log_view_erased_scan(struct log *log,
                         const struct log_page_request *request,
                         const struct vector *visible,
                         struct log_page *page,
                         struct why *why);

/* As index_prefix_nearest(), but it skips such runs on the way back. */
uint64_t log_view_erased_nearest(struct index *index,
                                 struct bytes pattern,
                                 uint64_t from,
                                 bool back);

#endif
