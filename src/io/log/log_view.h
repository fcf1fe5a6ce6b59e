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

/* The same with a given log_page_source.jump_min. */
void log_view_read_jumping(struct log *log,
                           uint64_t jump_min,
                           const struct log_page_request *request,
                           struct log_page *page);

/* One channel in the index. */
struct log_view_channel {
    struct index *index;
    struct bytes channel;
    uint64_t visible_place;
    bool (*is_duplicate)(void *context, uint64_t place); /* NULL: none is */
    void *context;
};

/* What the index alone says, so that the simulator need not say it again: the
 * oldest of a channel's last `count` that readers get, 0: none is; where what
 * the windows hold begins, of a wildcard only by age. */
uint64_t log_view_channel_last(const struct log_view_channel *c,
                               uint64_t count);
uint64_t log_view_retained_from(struct index *index,
                                uint64_t visible_place,
                                const struct channel_name *patterns,
                                size_t pattern_count);

/* For log_page_source.find_places(): add to `missed` what the stand-ins before
 * the first of `places` mean for the channel, and end `places` where the next
 * page must tell of another. RC_IO. */
int log_view_channel_lacks(struct log *log,
                           const struct log_page_request *request,
                           struct log_page_places *places,
                           struct log_page_missed *missed,
                           struct why *why);

/* log_page_source.dropped() of a real log. */
struct log_page_dropped log_view_channel_dropped(struct log *log,
                                                 struct bytes pattern);

/* For log_page_source.find_places(): if nothing is missed and `places` begin
 * with a long run of erased events, put that into `missed`. RC_IO. */
int log_view_erased_skip(struct log *log,
                         const struct log_page_request *request,
                         const struct vector *visible,
                         struct log_page_places *places,
                         struct log_page_missed *missed,
                         struct why *why);

/* log_page_source.erased() of a real log. RC_IO. */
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

/* log_page_source.find_places() and .marks() for a page of values. */
void log_view_latest_places(struct index *index,
                            const struct log_page_request *request,
                            struct log_page_places *ret);
void log_view_latest_marks(struct index *index,
                           const struct subscription *subscription,
                           struct latest_marks *marks);

/* shard_lookup.forgot() of a real log. */
bool log_view_latest_forgot(void *log,
                            struct bytes channel,
                            const struct vector *after);

/* As shard_lookup.ended. */
void log_view_latest_ended(void *log, struct ended_query *query);

#endif
