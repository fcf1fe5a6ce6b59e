/* SPDX-License-Identifier: Apache-2.0 */
/* The order in which a backend and a shard serve their users. */
#include "src/io/backend/backend_line.h"
#include "src/node/client/client.h"
#include "tests/lib/replay_world.h"
#include "tests/lib/shard_world.h"
#include "tests/lib/tap.h"

#include <stdio.h>
#include <stdlib.h>

enum { EVE = 1, BOB = 3, FLOOD = 300, SERVICE_MS = 50, RUN_MS = 40000 };

/* An endpoint that serves `workers` calls at once, in their order. */
struct endpoint {
    size_t workers;
    bool has_bob;
    uint64_t bob_ms_max; /* in the second half of the run */
    size_t served;
    size_t open;
};

/* Eve has FLOOD calls at all times, and Bob one. */
static void run(struct endpoint *e)
{
    static struct metrics metrics;
    struct backend backend = {
        .name = "b", .options = {.timeout_ms = 60000, .concurrency_max = 256}};
    struct call *calls = calloc(FLOOD + 1, sizeof(*calls));
    struct backend_lines all;
    struct backend_line *line;
    uv_loop_t uv = {0};
    struct list open;
    struct call *call;

    list_init(&open);
    backend_line_init_all(&all, &uv, &metrics);
    for (size_t i = !e->has_bob; i <= FLOOD; i++) {
        calls[i] =
            (struct call){.backend = &backend, .user = i == 0 ? BOB : EVE};
        backend_line_add(&all, &calls[i]);
    }
    line = list_entry(all.busy.next, struct backend_line, in_busy);
    while (uv.time < RUN_MS) {
        while ((call = backend_line_next(line)) != NULL) {
            backend_line_begin(line, call);
            list_push_back(&open, &call->node);
        }
        e->open = line->open_count;
        uv.time += SERVICE_MS;
        for (size_t i = 0; i < e->workers && !list_empty(&open); i++) {
            call = list_entry(open.next, struct call, node);
            if (call->user == BOB && uv.time > RUN_MS / 2) {
                e->bob_ms_max =
                    larger(e->bob_ms_max, uv.time + 60000 - call->deadline_ms);
            }
            backend_line_end(line, call);
            list_remove(&call->node);
            backend_line_add(&all, call);
            e->served++;
        }
    }
    backend_line_free_all(&all);
    free(calls);
}

TAP_CASE(a_flood_waits_in_the_node_and_keeps_the_endpoint_busy)
{
    for (size_t workers = 1; workers <= 64; workers *= 8) {
        struct endpoint e = {.workers = workers, .has_bob = true};

        run(&e);
        tap_check(e.bob_ms_max > 0);
        tap_equal(larger(e.bob_ms_max, 3 * SERVICE_MS), 3 * SERVICE_MS);
        tap_check(e.served >= workers * RUN_MS / SERVICE_MS * 8 / 10);
    }
}

TAP_CASE(a_user_has_nearly_all_slots_if_it_delays_nobody)
{
    struct endpoint alone = {.workers = 8};
    struct endpoint fast = {.workers = 256, .has_bob = true};

    run(&alone);
    run(&fast);
    tap_equal(alone.open, 241);
    tap_equal(fast.open, 241);
}

static uint64_t accepted(struct shard_world *w, uint64_t after_ms)
{
    while (shard_world_turn(w)) {
    }
    for (uint64_t i = 0; i < after_ms; i++) {
        shard_world_wait(w, 1);
    }
    return atomic_load(&w->metrics.publishes);
}

SHARD_CASE(a_long_backlog_yields_only_while_another_user_publishes)
{
    static char large[100000];
    struct shard_peer *eve = shard_world_websocket(w);
    struct shard_peer *bob = shard_world_websocket(w);

    memset(large, '1', sizeof(large) - 1);
    for (int i = 0; i < 15; i++) {
        shard_peer_publish(eve, "p", "/default/a", large);
    }
    tap_equal(accepted(w, 0), 15);
    shard_peer_publish(bob, "p", "/default/a", "1");
    tap_equal(accepted(w, 0), 16);
    shard_peer_publish(eve, "p", "/default/a", "1");
    tap_equal(accepted(w, 1), 17);
    shard_peer_publish(eve, "p", "/default/a", "1");
    shard_peer_publish(bob, "p", "/default/a", "1");
    tap_equal(accepted(w, 5), 18);
    shard_world_commit(w);
    tap_equal(accepted(w, 2), 19);
    shard_world_settle(w);
}

SHARD_CASE(the_replays_of_one_user_take_one_turn_together)
{
    enum { SOCKETS = 20, EVENTS = 30 };
    struct shard_peer *peers[SOCKETS + 1];
    char channels[SOCKETS + 1][32];

    for (int i = 0; i <= SOCKETS; i++) {
        (void)snprintf(channels[i], sizeof(channels[i]), "/default/%d", i);
        for (int n = 0; n < EVENTS; n++) {
            shard_world_publish(w, channels[i], "1");
        }
        shard_world_settle(w);
        peers[i] = shard_world_websocket(w);
    }
    shard_world_page_events(w, 1);
    w->pages_per_turn = 1;
    for (int i = 0; i <= SOCKETS; i++) {
        replay_subscribe(peers[i], channels[i], "\"replay\":{\"all\":true}");
    }
    (void)shard_world_turn(w);
    for (int i = 1; i <= SOCKETS; i++) {
        peers[i]->client->user = EVE;
    }
    while (!list_empty(&peers[0]->client->replays) && shard_world_turn(w)) {
    }
    tap_check(w->pages >= EVENTS && w->pages < 5 * EVENTS);
    shard_world_settle(w);
    tap_check(w->pages >= (SOCKETS + 1) * EVENTS);
}

TAP_MAIN()
