/* SPDX-License-Identifier: Apache-2.0 */
/* Lets log_page_read.c skip a long run of erased events without reading their
 * records. The reader gets the same gap as if they had been read.
 *
 * `visible` is the vector of the events that the reader may see. */
#ifndef IO_LOG_LOG_PAGE_ERASED_H
#define IO_LOG_LOG_PAGE_ERASED_H

#include "src/io/log/log_page_places.h"

/* For a page of one channel, after log_page_places_channel(). If nothing is
 * missed so far and `places` begin with a run, put the run into `missed`, and
 * end `places` with it. RC_IO. */
int log_page_erased_skip(struct log *log,
                         const struct log_page_request *request,
                         const struct vector *visible,
                         struct log_page_places *places,
                         struct log_page_missed *missed,
                         struct why *why);

/* For a scan. If it begins with a run, put that into `page->missed`. Lower
 * `page->run_place` to the start of the next run. RC_IO. */
int log_page_erased_scan(struct log *log,
                         const struct log_page_request *request,
                         const struct vector *visible,
                         struct log_page *page,
                         struct why *why);

/* As index_prefix_nearest(), but it skips runs on the way back. */
uint64_t log_page_erased_nearest(struct index *index,
                                 struct bytes pattern,
                                 uint64_t from,
                                 bool back);

#endif
