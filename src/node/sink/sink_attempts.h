/* SPDX-License-Identifier: Apache-2.0 */
/* The latest requests that this node has made for one sink, in memory.
 * Successes and failures are kept apart, so that a busy sink's successes do not
 * displace its failures.
 *
 * It keeps the last 32 of each, or fewer if they had more than 4,096 events. */
#ifndef NODE_SINK_SINK_ATTEMPTS_H
#define NODE_SINK_SINK_ATTEMPTS_H

#include "base/event/vector.h"
#include "src/node/common/call.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/sink/sink_decisions.h"

/* Of the successes, and again of the failures. Fewer are kept if together they
 * had more events than the second limit, but always one. */
#define SINK_ATTEMPTS_MAX 32
#define SINK_ATTEMPTS_EVENTS_MAX 4096

#define SINK_ATTEMPTS_BODY_BYTES_MAX (CALL_EXCERPT_BYTES - 1)

/* Attempts of all nodes sort by their keys, the newest first. */
#define SINK_ATTEMPTS_KEY_BYTES (3 * 16 + 1)

enum sink_result {
    SINK_RESULT_SUCCESS,
    SINK_RESULT_FAILURE,
    SINK_RESULT_NO_RESPONSE,
    SINK_RESULTS,
};

/* A sink's totals are its requests by result, and then this number. */
enum { SINK_TOTAL_CONFIRMED = SINK_RESULTS, SINK_TOTALS };

struct sink_attempt {
    uint64_t number;
    uint64_t time_ms; /* Unix time of the request */
    uint64_t duration_ms;
    const char *kind; /* a constant */
    enum sink_result result;
    int status;
    char *reason;       /* NULL: it succeeded */
    struct buffer body; /* of the response: its start */
    bool has_body;
    bool erased;        /* one of its events is, which the response may quote */
    bool has_null;      /* which may have replaced an erased value */
    struct buffer keys; /* of each event: blob channel, u64 key digest */
    size_t count;
    struct vector_entry events[];
};

/* Begins zeroed. */
struct sink_attempts {
    struct sink_attempts_ring {
        struct sink_attempt **items; /* the oldest first */
        size_t count;
        size_t event_count;
    } rings[2];
    uint64_t added;
    struct sink_decisions decisions;

    /* The last sink_attempts_erase() saw these. */
    uint64_t checked_number;
    uint64_t checked_edition;
};

void sink_attempts_done(struct sink_attempts *all);

const char *sink_attempts_result_name(enum sink_result result);

/* Record a call that has returned. The caller fills in the times and the kind,
 * and sets the `count` events in their order. */
struct sink_attempt *sink_attempts_add(struct sink_attempts *all,
                                       const struct call *call,
                                       size_t count);

void sink_attempts_set_event(struct sink_attempt *a,
                             size_t index,
                             const struct event *event);

/* Discard the responses to requests that had an erased event. */
void sink_attempts_erase(struct sink_attempts *all,
                         const struct erasure_table *erasures);

/* Those that are kept, in no particular order. */
size_t sink_attempts_count(const struct sink_attempts *all);
const struct sink_attempt *sink_attempts_at(const struct sink_attempts *all,
                                            size_t index);

bool sink_attempts_has(const struct sink_attempt *a, struct vector_entry event);

/* The latest success, or the latest failure, that had this event; or NULL. */
const struct sink_attempt *sink_attempts_last(const struct sink_attempts *all,
                                              struct vector_entry event,
                                              bool success);

enum sink_attempts_detail {
    SINK_ATTEMPTS_REDACTED, /* for a monitor */
    SINK_ATTEMPTS_REASON,
    SINK_ATTEMPTS_BODY,
};

/* Append it as a JSON object. */
void sink_attempts_print(const struct sink_attempt *a,
                         uint64_t node,
                         enum sink_attempts_detail detail,
                         struct buffer *out);

#endif
