/* SPDX-License-Identifier: Apache-2.0 */
/* A sink's requests: the sender makes batches of its queue, sends them, and
 * retries them until they are delivered or parked.
 *
 *     2xx                   delivered
 *     410                   the sink is paused
 *     400, 409, 413, 422    an event that fails alone tries_max times is parked
 *     500                   the same, if the receiver accepts other events
 *     anything else         retried indefinitely
 *
 * A batch that keeps failing is split, whatever the cause. */
#ifndef NODE_SINK_SINK_SENDER_H
#define NODE_SINK_SINK_SENDER_H

#include "src/node/common/backend.h"
#include "src/node/common/call.h"
#include "src/node/config/sink_options.h"
#include "src/node/sink/sink_batch.h"
#include "src/node/sink/sink_check.h"
#include "src/node/sink/sink_pace.h"
#include "src/node/sink/sink_queue.h"
#include "src/node/sink/sink_record.h"
#include "src/node/sink/sink_values.h"

struct sink_sender {
    const struct sink_record *record;
    const struct sink_options *options;
    struct backend *backend;
    struct sink_queue queue;
    struct sink_batches batches;
    struct sink_pace pace;
    size_t call_count;
    bool latest; /* its channels keep values; set by the caller */
    bool paused;
    uint64_t due_ms;       /* for sink_sender_pump() */
    uint64_t requests;     /* sent so far, which numbers them */
    uint64_t accepted;     /* the highest number that got a 2xx */
    bool first_failed;     /* a first try has, since the last was sent */
    uint64_t detours;      /* first tries that followed such a failure */
    uint64_t fresh_number; /* items above it came after the last detour */
    bool retry_next;       /* first tries and retries take turns, */
    uint64_t retry_ms;     /* but before this time first tries go first */
    struct sink_check check;
    struct sink_values values;
    unsigned parked_run;     /* events parked since the last delivery */
    uint64_t erased_edition; /* nothing that waits is erased up to it */
    uint64_t delivered;
    uint64_t gaps;
    uint64_t success_ms; /* Unix time */
    uint64_t totals[SINK_TOTALS];
    struct sink_ledger ledger;
    struct vector sent; /* covers all that this or an earlier run has sent */
    struct sink_attempts *attempts;
    char failure[CALL_FAILURE_BYTES_MAX]; /* "": no batch has any */

    /* The log has a line for each failure that follows a recovery, so it is the
     * line for the recovery that is delayed when a sink flaps. */
    bool told_failure;
    bool recovered;
    uint64_t tell_failure_ms;
    uint64_t tell_recovery_ms;
    void (*answered)(struct sink_sender *sender); /* after each call */
};

/* `record` and `options` are borrowed. The caller sets `answered`, and lends
 * `attempts`. */
void sink_sender_init(struct sink_sender *s,
                      const struct sink_record *record,
                      const struct sink_options *options,
                      const struct sink_cursor *cursor);

/* When no call is out, or none will come back. */
void sink_sender_done(struct sink_sender *s);

/* Send what is due, and set `due_ms`. */
void sink_sender_pump(struct sink_sender *s);

/* Send nothing, or continue at once. */
void sink_sender_pause(struct sink_sender *s, bool paused);

/* End the waits for retries and for Retry-After. */
void sink_sender_wake(struct sink_sender *s);

/* Park the event with this identifier if it is failing alone, or all such
 * events for NULL. One that is in flight is parked if that request fails. */
void sink_sender_skip(struct sink_sender *s, const char *id);

#endif
