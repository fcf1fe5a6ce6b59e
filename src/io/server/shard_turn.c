/* SPDX-License-Identifier: Apache-2.0 */
/* Responses go first, then work for other threads, then the fan-out. */
#include "src/io/server/shard_turn.h"

#include "base/container/list.h"
#include "base/larger.h"
#include "base/step.h"
#include "src/io/backend/backend_loop.h"
#include "src/io/log/log_inbox.h"
#include "src/io/log/log_page_read.h"
#include "src/io/net/socket.h"
#include "src/io/net/stream.h"
#include "src/node/client/client.h"
#include "src/node/shard/shard.h"
#include "src/node/shard/walk.h"
#include "storage/log/log.h"

/* What pages of the log may lead to in one turn, reading included. */
#define PAGES_BYTES_PER_TURN (8 * (size_t)LOG_PAGE_BYTES_MAX)

/* A fan-out lets the loop read after each slice of its writes. Short slices let
 * new events join it sooner (walk.h), but lead to more commits, and each join
 * walks the subscribers. A slice is a part of the queued writes, and takes at
 * most about 4 ms. */
#define SLICE_DIVISOR 16
#define SLICE_SENDS_MIN ((size_t)WALK_GATHER_WRITES_MIN)
#define SLICE_SENDS_MAX ((size_t)1024)

/* False: no client has output. */
static bool send_next(const struct shard_turn *turn)
{
    struct client *client;
    struct bytes bytes;
    struct socket *s;
    void *opaque;

    if (!shard_next_send(turn->shard, &client, &opaque, &bytes)) {
        return false;
    }
    s = opaque;
    shard_sent(turn->shard, turn->now, client, stream_send(&s->stream, bytes));
    stream_read(&s->stream, shard_wants_read(client));
    return true;
}

static void send_owed(const struct shard_turn *turn)
{
    while (shard_owes_output(turn->shard) && send_next(turn)) {
    }
}

/* Up to two slices are sent at once, as they end before a commit does. */
static size_t slice_sends(const struct shard *shard)
{
    size_t queued = shard_queued_writes(shard);

    return queued <= 2 * SLICE_SENDS_MIN
               ? 2 * SLICE_SENDS_MIN
               : smaller(larger(queued / SLICE_DIVISOR, SLICE_SENDS_MIN),
                         SLICE_SENDS_MAX);
}

/* False: the round is unfinished, and the next turn continues it. A chunk with
 * many writes ends the turn too, because the walk then needs the new time. A
 * slice makes up for the time that the loop took before it, so that a flood of
 * input leaves the fan-out half of the time. */
static bool fan_out(const struct shard_turn *turn)
{
    uint64_t extra =
        shard_in_round(turn->shard) ? turn->gap_ms * WALK_WRITES_PER_MS : 0;
    uint64_t sends = 0;

    do {
        uint64_t slice = slice_sends(turn->shard) + extra;

        while (sends < slice && send_next(turn)) {
            sends++;
        }
        if (sends >= WALK_GATHER_WRITES_MIN) {
            return false;
        }
    } while (shard_walk(turn->shard, turn->now));
    return true;
}

static void read_again(const struct shard_turn *turn)
{
    void *opaque;

    while (shard_next_read(turn->shard, &opaque)) {
        stream_read(&((struct socket *)opaque)->stream, true);
    }
}

/* A few pages, so that live traffic is not kept waiting; true when there were
 * any to read. Bytes do not tell what a filter or the disk costs, so the clock
 * bounds the pages too. */
static bool read_pages(const struct shard_turn *turn)
{
    struct log_page_limits limits = LOG_PAGE_LIMITS(LOG_SEEK_SLACK);
    struct log_page_request request;
    size_t bytes = 0;

    while (bytes < PAGES_BYTES_PER_TURN &&
           (bytes == 0 || uv_hrtime() < limits.late_ns) &&
           shard_next_page(turn->shard, &request)) {
        bool filters = request.filters;
        uint64_t ms = filters ? STEP_FILTERS_MS : STEP_PAGES_MS;

        limits.late_ns = smaller(limits.late_ns, uv_hrtime() + ms * 1000000);
        log_page_read(turn->options->log, limits, &request, turn->page);
        bytes += LOG_PAGE_BYTES_MAX +
                 shard_page_read(turn->shard, turn->now, turn->page);
    }
    return bytes > 0;
}

static void close_all(const struct shard_turn *turn)
{
    void *opaque;
    bool half;

    while (shard_next_close(turn->shard, &opaque, &half)) {
        struct socket *s = opaque;

        if (half) {
            stream_shut(&s->stream);
        } else {
            atomic_fetch_sub(s->stream.surplus ? turn->options->surplus
                                               : turn->options->connections,
                             1);
            socket_close(s);
        }
    }
}

static void hand_over(const struct shard_turn *turn)
{
    struct list list;

    list_init(&list);
    shard_take_publishes(turn->shard, &list);
    log_inbox_publish(turn->options->log_inbox, &list);
    shard_take_calls(turn->shard, &list);
    list_each_safe(node, &list)
    {
        struct call *call = list_entry(node, struct call, node);

        if (call->backend == NULL) {
            list_remove(node);
            mailbox_post(turn->options->server,
                         &(struct mail){.kind = MAIL_CALL, .content = call},
                         1);
        }
    }
    backend_loop_call(turn->options->backends, &list);
}

bool shard_turn_end(const struct shard_turn *turn)
{
    bool more;

    shard_acknowledge(turn->shard, turn->now);
    send_owed(turn);
    if (shard_walk_pending(turn->shard)) {
        hand_over(turn);
        shard_join(turn->shard, turn->now);
    }
    more = !fan_out(turn) || read_pages(turn);
    send_owed(turn);
    read_again(turn);
    close_all(turn);
    hand_over(turn);
    return more || shard_walk_pending(turn->shard);
}
