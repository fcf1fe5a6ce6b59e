/* SPDX-License-Identifier: Apache-2.0 */
/* What log_page_read.c must know about records and losses, beyond the state
 * that a channel's window gives an event. "The reader" is the subscription of
 * the request, with the cursor `request->at`. */
#ifndef IO_LOG_LOG_PAGE_STATE_H
#define IO_LOG_LOG_PAGE_STATE_H

#include "src/node/delivery/eligibility.h"
#include "src/node/replay/log_page.h"
#include "storage/log/log.h"

/* subscription_hides() for the page's reader and a record. `content` is as in
 * struct eligibility_event. */
enum eligibility_hidden log_page_state_hides(
    const struct log_page_request *request,
    const struct log_page_record *record,
    struct filter_event *content);

/* The state of a stand-in, the record that replaces deleted events. It is
 * EVENT_OTHER if the reader lacks none of them, and otherwise EVENT_GONE or
 * EVENT_GONE_BEFORE. */
enum event_state log_page_state_stand_in(
    struct log *log,
    const struct log_page_request *request,
    const struct log_page_record *stand_in);

/* Whether the reader may lack evicted events, or dropped ones whose stand-ins
 * lie between the two places. If so, a scan must not skip those places. */
bool log_page_state_lost(struct log *log,
                         const struct log_page_request *request,
                         uint64_t from,
                         uint64_t to);

/* Whether the cursor or the page has the origin's events up to `sequence`. */
bool log_page_state_passed(const struct log_page_request *request,
                           const struct log_page *page,
                           uint64_t origin,
                           uint64_t sequence);

/* The place of the first corrupt record that may hold an event which `at` does
 * not cover; UINT64_MAX: there is none. */
uint64_t log_page_state_first_corrupt(struct log *log, const struct vector *at);

/* If a scan begins with a long run of erased events that hides no other gap,
 * make that run the whole page. Otherwise `page->missed.count` stays 0.
 * `visible` is the vector of the events that the reader may see. RC_IO. */
int log_page_state_skip(struct log *log,
                        const struct log_page_request *request,
                        const struct vector *visible,
                        struct log_page *page,
                        struct why *why);

/* The state of a record in a page of values: EVENT_RETAINED or EVENT_OTHER. If
 * the value is erased or expired, the record's content becomes `null`. It also
 * sets the page's `unsynced` and `stale`, and may set its `complete_place` to
 * `visible_place`, the last place that was visible when the read began. */
enum event_state log_page_state_latest(struct log *log,
                                       uint64_t visible_place,
                                       const struct log_page_request *request,
                                       struct log_page *page,
                                       struct log_page_record *record);

#endif
