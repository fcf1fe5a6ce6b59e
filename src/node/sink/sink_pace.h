/* SPDX-License-Identifier: Apache-2.0 */
/* How often a sink may send, and how much, given the responses so far.
 *
 * A few failures in a row suggest that the receiver is down, and the sink then
 * only *probes*. It may instead be that many channels fail, so the probes go on
 * at a steady, low rate until one finds a channel that works. First tries and
 * retries are paced separately: retries that keep failing delay no new event.
 * Channels that have not failed alone yet are *searched* at a higher rate.
 *
 * Retries use half of concurrency_max, and with three or more, one request is
 * reserved for new events. A search tries each channel once, newest first.
 *
 * A short Retry-After suspends the other channels too, unless they succeeded
 * while this one failed. A longer one, or a fourth in a row, only slows their
 * first tries. */
#ifndef NODE_SINK_SINK_PACE_H
#define NODE_SINK_SINK_PACE_H

#include "src/node/config/sink_options.h"

enum sink_pace_kind { SINK_PACE_FIRST, SINK_PACE_RETRY, SINK_PACE_KINDS };

/* What is known of the channel that a request would be for. */
enum sink_pace_hope {
    SINK_PACE_FAILED,  /* it has failed alone */
    SINK_PACE_UNTRIED, /* it has not */
    SINK_PACE_FRESH,   /* nor has its event waited behind others */
};

struct sink_pace {
    const struct sink_options *options;
    struct sink_pace_run {
        size_t call_count; /* in flight */
        uint64_t failures; /* since the last success of either kind */
        uint64_t probe_ms; /* the earliest time of the next probe */
    } runs[SINK_PACE_KINDS];
    uint64_t credit;    /* further failures that do not start the probing */
    uint64_t search_ms; /* the earliest time of the next step of a search */
    size_t blocked;     /* batches that await a retry; the caller sets it */
    uint64_t
        reserved; /* the request in the reserved slot, or 0; the caller's too */
    unsigned holds;    /* for Retry-After, since the last success */
    uint64_t hold_ms;  /* nothing is sent before it: Retry-After */
    uint64_t rate_ns;  /* nor before it: requests_per_second */
    size_t events_max; /* in a request */
    uint64_t grown_ms; /* what the request took that last raised it */
    unsigned steady;   /* full requests since then */
    uint64_t random;
};

/* `options` is borrowed. */
void sink_pace_init(struct sink_pace *p,
                    const struct sink_options *options,
                    uint64_t seed);

bool sink_pace_probes(const struct sink_pace *p, enum sink_pace_kind kind);

/* The earliest time that Retry-After and the rate limit allow a request. */
uint64_t sink_pace_allowed_ms(const struct sink_pace *p);

/* The earliest time for such a request; MOMENT_NEVER: after a response. */
uint64_t sink_pace_next_ms(const struct sink_pace *p,
                           enum sink_pace_kind kind,
                           enum sink_pace_hope hope);

/* While channels fail, one slot is reserved for fresh events, since the other
 * requests may all hang. Whether only that slot is free. */
bool sink_pace_in_reserve(const struct sink_pace *p);

/* Suspend the sink for a Retry-After header. A long wait may be meant for one
 * channel, so the others are only slowed. `untried`: the request's channels had
 * not failed alone before. */
void sink_pace_hold(struct sink_pace *p,
                    uint64_t now_ms,
                    uint64_t asked_ms,
                    bool untried);

/* Each request is sent, and then succeeds or fails. `others_fail`: some batch
 * awaits a retry. `outage`: the failure is typical of a receiver that is down.
 */
void sink_pace_sent(struct sink_pace *p,
                    enum sink_pace_kind kind,
                    uint64_t now_ms);
void sink_pace_succeeded(struct sink_pace *p,
                         enum sink_pace_kind kind,
                         bool others_fail);
void sink_pace_failed(struct sink_pace *p,
                      enum sink_pace_kind kind,
                      uint64_t now_ms,
                      bool outage);

/* Adapt `events_max` to a request with `count` events that took too long, or
 * that succeeded in `took_ms`. */
void sink_pace_shrink(struct sink_pace *p, size_t count);
void sink_pace_grow(struct sink_pace *p, size_t count, uint64_t took_ms);

/* The delay of a batch that has waited `waits` times before. */
uint64_t sink_pace_backoff_ms(struct sink_pace *p, unsigned waits);

/* End every wait but that of the rate limit. */
void sink_pace_wake(struct sink_pace *p);

#endif
