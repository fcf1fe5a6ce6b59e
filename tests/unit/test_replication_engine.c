/* SPDX-License-Identifier: Apache-2.0 */
/* Replication of partitions: origins that have no node. No case lets time pass
 * unless it says so, so nothing here depends on a retry. */
#define RECORDS_MAX 600
#include "tests/lib/replication_world.h"

#define PARTITION UINT64_C(0x7770)
#define NUMBER(n) (EVENT_ENGINE_BIT | (n))

static struct world w;

/* The node reads `count` more records of a partition from the engine. */
static void ingest(size_t node, uint64_t origin, unsigned count)
{
    struct node *n = &w.nodes[node];

    for (unsigned i = 0; i < count; i++) {
        uint64_t last = vector_get(&n->have, origin);

        append(n, origin, NUMBER(last + 1), last);
    }
    replication_committed(n->replication, w.now_ms);
}

static uint64_t has(size_t node, uint64_t origin)
{
    return vector_get(&w.nodes[node].have, origin) & ~EVENT_ENGINE_BIT;
}

static void publish(size_t node, uint64_t origin, uint64_t sequence)
{
    append(&w.nodes[node], origin, sequence, has(node, origin));
    replication_committed(w.nodes[node].replication, w.now_ms);
}

static void begin_three(void)
{
    begin(&w, 3);
    join(&w, 0, 1);
    join(&w, 0, 2);
    join(&w, 1, 2);
    pass(&w, ORDER_PROMISE_MS_MAX); /* the earlier links' leases end */
}

TAP_CASE(a_partition_flows_at_once_from_whichever_node_reads_it)
{
    begin_three();
    for (unsigned turn = 1; turn <= 6; turn++) {
        ingest(turn % 3, PARTITION, 2);
        run(&w);
        for (size_t i = 0; i < 3; i++) {
            tap_equal(has(i, PARTITION), 2 * turn);
        }
    }
    for (size_t i = 0; i < 3; i++) {
        tap_equal(w.nodes[i].received, 8);
    }
    end(&w);
}

TAP_CASE(two_readers_that_saw_different_holes_are_no_fork)
{
    begin(&w, 2);
    join(&w, 0, 1);
    ingest(0, PARTITION, 1);
    run(&w);
    ingest(1, PARTITION, 1);
    append(&w.nodes[0], PARTITION, NUMBER(3), NUMBER(1));
    replication_committed(w.nodes[0].replication, w.now_ms);
    (void)carry(&w, 1, 0);
    unplug(&w, 0, 1);
    join(&w, 0, 1);
    tap_equal(has(1, PARTITION), 3);
    tap_equal(w.nodes[0].forked_to + w.nodes[1].forked_to, 0);
    end(&w);
}

TAP_CASE(a_new_node_skips_what_all_have_trimmed_of_256_partitions)
{
    begin(&w, 3);
    join(&w, 0, 1);
    for (uint64_t p = 0; p < 256; p++) {
        ingest(0, PARTITION + 8 * p, 2);
    }
    run(&w);
    for (uint64_t p = 0; p < 256; p++) {
        *lost(&w.nodes[0], PARTITION + 8 * p, NUMBER(1)) = true;
        *lost(&w.nodes[1], PARTITION + 8 * p, NUMBER(1)) = true;
    }
    plug(&w, 0, 2);
    plug(&w, 1, 2);
    run(&w);
    tap_check(w.nodes[2].skipped_to == NUMBER(1));
    tap_equal(w.nodes[2].count, 256);
    tap_check(replication_caught_up(w.nodes[2].replication));
    end(&w);
}

TAP_CASE(all_partitions_are_requested_in_one_frame)
{
    begin(&w, 2);
    for (uint64_t p = 0; p < 256; p++) {
        ingest(0, PARTITION + 8 * p, 1);
    }
    join(&w, 0, 1);
    tap_equal(w.nodes[1].count, 256);
    tap_equal(w.nodes[0].wants, 1);
    end(&w);
}

TAP_CASE(a_backlog_of_a_partition_does_not_delay_the_events_of_nodes)
{
    begin(&w, 2);
    w.inflight_max = 4096;
    w.nodes[1].refused = PARTITION; /* as with a slow disk */
    join(&w, 0, 1);
    ingest(0, PARTITION, 200);
    run(&w);
    publish(0, id(0), 10);
    publish(0, origin_of(0), 20);
    run(&w);
    tap_equal(has(1, id(0)), 10);
    tap_equal(has(1, origin_of(0)), 20);
    tap_check(!w.nodes[1].expected);
    end(&w);
}

static void forget(size_t node)
{
    set_back(&w.nodes[node]);
    replication_committed(w.nodes[node].replication, w.now_ms);
    run(&w);
}

TAP_CASE(a_forgotten_partition_is_not_learned_again)
{
    begin(&w, 2);
    ingest(0, PARTITION, 2);
    join(&w, 0, 1);
    w.nodes[1].no_source = true;
    forget(1);
    tap_equal(replication_peer_have(w.nodes[0].cables[1].peer)->count, 0);
    pass(&w, REPLICATION_RETRY_MS);
    pass(&w, REPLICATION_RETRY_MS);
    unplug(&w, 0, 1);
    join(&w, 0, 1);
    tap_equal(w.nodes[1].have.count, 0);
    tap_check(replication_caught_up(w.nodes[1].replication));
    w.nodes[1].no_source = false;
    replication_committed(w.nodes[1].replication, w.now_ms);
    run(&w);
    tap_equal(has(1, PARTITION), 2);
    end(&w);
}

TAP_CASE(generations_of_256_partitions_do_not_fill_the_vectors_of_a_link)
{
    begin(&w, 2);
    w.nodes[0].no_source = true;
    join(&w, 0, 1);
    for (uint64_t generation = 0; generation < 4; generation++) {
        for (uint64_t p = 0; p < 256; p++) {
            ingest(0, PARTITION + 8 * (256 * generation + p), 1);
        }
        run(&w);
        tap_equal(w.nodes[1].count, 256);
        forget(0);
        forget(1);
    }
    end(&w);
}

TAP_MAIN()
