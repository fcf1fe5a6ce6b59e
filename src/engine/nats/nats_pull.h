/* SPDX-License-Identifier: Apache-2.0 */
/* The pull requests of one consumer, which bound the reader's memory: a server
 * sends only the bytes that were requested, and the next request follows only
 * after the node's socket has taken them.
 *
 * Each partition keeps a small request waiting, so that a new record arrives at
 * once. A partition with a backlog or a large message borrows from a budget
 * that all share, for a request that does not wait. */
#ifndef ENGINE_NATS_NATS_PULL_H
#define ENGINE_NATS_NATS_PULL_H

#include "src/engine/nats/nats_consumer.h"
#include "src/engine/nats/nats_message.h"

enum nats_pull_size {
    NATS_PULL_SMALL,
    NATS_PULL_LARGE,
    NATS_PULL_SINGLE, /* one message of any size */
};

struct nats_pull {
    const struct nats_consumer *consumer;
    const struct nats_topic *topic;

    /* The request is over, and the owner may call nats_pull_next(). */
    void (*on_over)(struct nats_pull *pull);
    /* The consumer has had nothing to send for a second. */
    void (*on_idle)(struct nats_pull *pull);
    void (*on_failure)(struct nats_pull *pull, const char *reason);

    /* Private. */
    struct nats_call call;
    struct list link; /* among those that wait for the budget */
    enum nats_pull_size size;
    enum nats_pull_size needed; /* by the next message */
    bool backlog;
    bool delivered;
    size_t borrowed;
    size_t bytes_left;
    size_t messages_left;
};

/* The owner zeroes the pull and sets its public fields before this. */
void nats_pull_init(struct nats_pull *pull);

/* Returns the last request's budget, and sends the next request. It does
 * nothing while a request is under way. */
void nats_pull_next(struct nats_pull *pull);

/* Counts a delivered message, which may be the last of its request. */
void nats_pull_count(struct nats_pull *pull, const struct nats_message *m);

void nats_pull_stop(struct nats_pull *pull);

#endif
