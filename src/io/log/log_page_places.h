/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the index at which places a page's events are, so that log_page_read.c
 * reads only those. This works for a single channel, and for values. */
#ifndef IO_LOG_LOG_PAGE_PLACES_H
#define IO_LOG_LOG_PAGE_PLACES_H

#include "src/node/replay/log_page.h"
#include "storage/log/log.h"

#define LOG_PAGE_PLACES_MAX 256

struct log_page_places {
    uint64_t list[LOG_PAGE_PLACES_MAX]; /* in ascending order */
    size_t count;
    bool more; /* the reader may have events or gaps after the last of them */
};

/* List up to `count_max` places of retained events of the request's only
 * channel, from its position on. `ret_missed`, whose count must be 0, gets the
 * events that the reader misses before the first of them. The list ends early
 * where another gap follows, because a page reports only one. RC_IO. */
int log_page_places_channel(struct log *log,
                            const struct log_page_request *request,
                            size_t count_max,
                            struct log_page_places *ret,
                            struct log_page_missed *ret_missed,
                            struct why *why);

/* For a page of values: list up to `count_max` places of events that were their
 * channels' values at the request's horizon, from its position on. */
void log_page_places_latest(struct index *index,
                            const struct log_page_request *request,
                            size_t count_max,
                            struct log_page_places *ret);

#endif
