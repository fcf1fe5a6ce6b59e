/* SPDX-License-Identifier: Apache-2.0 */
/* What is handed to other threads comes last, as all else may add to it. */
#include "src/io/server/shard_turn.h"

#include "base/container/list.h"
#include "src/io/backend/backend_loop.h"
#include "src/io/log/log_inbox.h"
#include "src/io/log/log_view.h"
#include "src/io/net/socket.h"
#include "src/io/net/stream.h"
#include "src/node/client/client.h"
#include "src/node/shard/shard.h"
#include "storage/log/log.h"

/* What pages of the log may lead to in one turn, reading included. */
#define PAGES_BYTES_PER_TURN (16 * (size_t)LOG_PAGE_BYTES_MAX)

/* What clients are owed, and what the batches of this turn add to that. */
static void send_all(const struct shard_turn *turn)
{
    struct client *client;
    struct bytes bytes;
    void *opaque;

    do {
        while (shard_next_send(turn->shard, &client, &opaque, &bytes)) {
            struct socket *s = opaque;
            size_t taken = stream_send(&s->stream, bytes);

            shard_sent(turn->shard, turn->now, client, taken);
            stream_read(&s->stream, shard_wants_read(client));
        }
    } while (shard_walk(turn->shard, turn->now));
    while (shard_next_read(turn->shard, &opaque)) {
        stream_read(&((struct socket *)opaque)->stream, true);
    }
}

/* A few pages, so that live traffic is not kept waiting; true when there were
 * any to read. */
static bool read_pages(const struct shard_turn *turn)
{
    struct log_page_request request;
    size_t bytes = 0;

    while (bytes < PAGES_BYTES_PER_TURN &&
           shard_next_page(turn->shard, &request)) {
        log_view_read(turn->options->log, &request, turn->page);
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
            socket_close(s);
            atomic_fetch_sub(turn->options->connections, 1);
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
    bool pages;

    send_all(turn);
    pages = read_pages(turn);
    if (pages) {
        send_all(turn);
    }
    close_all(turn);
    hand_over(turn);
    return pages;
}
