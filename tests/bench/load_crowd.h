/* SPDX-License-Identifier: Apache-2.0 */
/* The load generator's crowd: the users of an application and its backend, who
 * all reconnect when a node ends. tests/bench/crowd runs one process for each
 * share of the users. Shares have no channel in common.
 *
 * A user has a personal channel and `rooms` rooms. An event is due to each
 * subscription that had succeeded before the event was first sent, because the
 * backend retries until it is acknowledged.
 *
 * With `readers`, the users have that many subscriptions between them instead,
 * each for the orders of one customer. A user is then online when all of its
 * subscriptions have had their `live` message.
 *
 * Each line of standard input has zero or more of these words, and the response
 * is a line of JSON with the counters. The process ends with its input.
 *     nodes=MASK     the ports that a load balancer would use, one bit each
 *     join=RATE      new users a second, until all have joined
 *     publish=RATE   events a second; unless 0, it resets ack_p99_ms
 *     tabs=RATE      users a second who close their tab and open a new one
 *     hold=1         disconnected users stay away until hold=0
 *     drop=SECONDS   all users lose their connections. They stay away for this
 *                    long after the response, and return in the next second */
#ifndef TESTS_BENCH_LOAD_CROWD_H
#define TESTS_BENCH_LOAD_CROWD_H

#include "base/container/heap.h"
#include "tests/bench/load.h"

#define LOAD_CROWD_ROOMS_MAX 3

struct crowd_channel {
    unsigned sent; /* also the number of its next event */
    unsigned listeners;
};

struct crowd_subscription {
    unsigned channel;
    bool listens;   /* a subscribe of this tab has succeeded */
    unsigned first; /* the number of the first event that is due */
    unsigned received;
    struct buffer seen; /* one byte for each event from `first` on */
    char *cursor;
};

struct crowd_user {
    struct load_client client;
    struct heap_node away;
    unsigned failures;  /* connections that have ended since it was online */
    unsigned confirmed; /* subscribes on this connection */
    bool online;
    uint64_t tab; /* seeds the IDs of its subscriptions */
    unsigned subscription_count;
    struct crowd_subscription subscriptions[1 + LOAD_CROWD_ROOMS_MAX];
};

struct crowd {
    struct load load;

    /* Options; see load.c. */
    const unsigned *ports;
    unsigned port_count;
    unsigned first_user;
    unsigned rooms;
    unsigned room_size;
    bool presence;
    bool watch;
    bool cursors;
    unsigned readers;
    bool filters;

    uint64_t random;
    unsigned room_count;            /* for each of a user's rooms */
    struct crowd_channel *channels; /* the personal ones first */
    struct heap away;               /* users, by the time of their return */

    unsigned online;
    uint64_t tabs;
    uint64_t due;
    uint64_t repeated;
    uint64_t gaps;
    uint64_t errors;
    uint64_t presences;
};

/* load_crowd.c */

_Noreturn void load_crowd_run(struct crowd *all);

/* load_user.c */

void load_user_channel(const struct crowd *all,
                       unsigned channel,
                       struct buffer *out);

/* Appends an event, escaped for a JSON string. */
void load_user_event(const struct crowd *all,
                     unsigned channel,
                     unsigned number,
                     struct buffer *out);

/* The user waits in `away` after each of these two. */
void load_user_init(struct crowd *all, struct crowd_user *u, unsigned number);
void load_user_disconnected(struct crowd_user *u, uint64_t absence_ns);

void load_user_frame(struct load_client *c, struct bytes message);

/* Returns false if the user is offline or still lacks an event. A missed event
 * therefore stays in the count. */
bool load_user_close_tab(struct crowd_user *u);

#endif
