/* SPDX-License-Identifier: Apache-2.0 */
/* A response with Retry-After asks for a later try, so it blames no event. */
#include "src/node/sink/sink_blame.h"

#include "base/larger.h"

bool sink_blame_outage(const struct call *call)
{
    int status = call->status;

    return status == 0 || status == 429 || (status >= 502 && status <= 504);
}

/* The three statuses are how servers and proxies report a timeout. */
bool sink_blame_timeout(const struct call *call, uint64_t took_ms)
{
    int status = call->status;

    return status == 408 || status == 504 || status == 524 ||
           (status / 100 != 4 &&
            2 * took_ms >= call->backend->options.timeout_ms);
}

/* Whether the status says that the request's content is at fault. */
static bool rejects(int status)
{
    return status == 400 || status == 409 || status == 413 || status == 422;
}

/* A failure with a 2xx is the crash of a Lambda function. */
static bool crashes(int status)
{
    return status == 500 || status / 100 == 2;
}

/* Address filters and outbound proxies answer with these statuses. They are
 * weaker evidence than silence, since receivers use them too. */
unsigned sink_blame_node(const struct call *call)
{
    int status = call->status;

    if (status == 0) {
        return SINK_BLAME_NODE_MIN / 2;
    }
    return call->retry_after_ms == 0 &&
           (status == 403 || status == 407 || (status >= 502 && status <= 504));
}

/* More statuses count against a gap, which blocks every channel, and against a
 * parked event, which must not block its channel a second time. */
bool sink_blame_refusal(const struct sink_batch *b, const struct call *call)
{
    int status = call->status;
    bool gap = b->items[0]->event->channel.len == 0;

    if (b->items[0]->number == 0) {
        return b->past.vouched || (call->retry_after_ms == 0 && status != 410 &&
                                   !sink_blame_outage(call));
    }
    return call->retry_after_ms == 0 &&
           (rejects(status) || crashes(status) ||
            (gap && status / 100 == 4 && status != 408 && status != 410 &&
             status != 429));
}

/* An event that is parked already needs no evidence to stay so. */
enum sink_blame sink_blame_event(struct sink_batch *b,
                                 const struct call *call,
                                 uint64_t tries_max,
                                 unsigned parked_run)
{
    struct sink_batch_past *past = &b->past;
    bool needs_evidence =
        b->items[0]->number > 0 &&
        (!rejects(call->status) || parked_run >= SINK_BLAME_PARKED_RUN_MAX);

    if (b->count > 1 || !sink_blame_refusal(b, call)) {
        return SINK_BLAME_RETRY;
    }
    if (needs_evidence && past->vouched && !past->suspect) {
        /* The earlier tries may have met an outage: they count as one. */
        past->tries = past->tries > 0;
        past->waits = past->waits > 0;
    } else if (past->checked && !past->vouched) {
        past->tries = 0;
        past->suspect = false;
    }
    past->checked = false;
    if (++past->tries < tries_max) {
        return SINK_BLAME_RETRY;
    }
    if (!past->vouched && crashes(call->status) && needs_evidence &&
        parked_run >= SINK_BLAME_PARKED_RUN_MAX) {
        return SINK_BLAME_RETRY;
    }
    past->checked = needs_evidence && !past->vouched;
    return past->checked ? SINK_BLAME_CHECK : SINK_BLAME_PARK;
}
