/* SPDX-License-Identifier: Apache-2.0 */
/* How many bytes of shared state the links carry, and what waits for them. The
 * nodes have no logs, so a GAP stands for an event. */
#include "cluster/hub/hub_state.h"
#include "tests/lib/hub_world.h"

#include <stdio.h>

#define COUNT 2000
#define VALUE_BYTES 1000
#define STATE_BYTES ((size_t)COUNT * VALUE_BYTES)

static const char filler[VALUE_BYTES];
static struct world w;

static void put(size_t node, const char *prefix, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        char key[REGISTRY_KEY_BYTES_MAX];

        snprintf(key, sizeof(key), "%s%05zu", prefix, i);
        registry_put(w.nodes[node].registry,
                     w.now.wall_ms,
                     key,
                     bytes_of(filler, sizeof(filler)));
    }
}

static size_t keys(size_t node, const char *prefix)
{
    return registry_count(w.nodes[node].registry, prefix);
}

static void fill_roster(size_t node)
{
    for (size_t i = 0; i < COUNT; i++) {
        const struct roster_claim claim = {
            .channel = bytes_text("/a"),
            .member = bytes_of(&i, sizeof(i)),
            .text = bytes_of(filler, sizeof(filler))};

        tap_check(roster_enter(w.nodes[node].roster, &claim, SIZE_MAX) != 0);
    }
}

static size_t members(size_t node)
{
    struct roster_view view = {0};

    (void)roster_look(w.nodes[node].roster, bytes_text("/a"), 0, 0, &view);
    return view.count;
}

/* By all nodes, since the last call. */
static size_t take_sent_bytes(void)
{
    size_t sum = 0;

    for (size_t i = 0; i < w.count; i++) {
        sum += w.nodes[i].sent_bytes;
        w.nodes[i].sent_bytes = 0;
    }
    return sum;
}

static void publish(size_t node)
{
    struct vector *all = &w.nodes[node].have;

    (void)vector_raise(all, id(node), vector_get(all, id(node)) + 1);
    step(&w, node, &(struct hub_input){.kind = HUB_INPUT_COMMITTED});
}

static void exchange(void)
{
    bool any = false;

    for (size_t i = 0; i < w.count; i++) {
        any |= carry_bytes(&w, i);
    }
    tap_check(any);
}

static void await_event(size_t at, size_t of)
{
    while (vector_get(&w.nodes[at].have, id(of)) <
           vector_get(&w.nodes[of].have, id(of))) {
        exchange();
    }
}

static void save(size_t node)
{
    registry_kept(w.nodes[node].registry,
                  registry_edition(w.nodes[node].registry));
}

static void begin_linked(size_t count)
{
    begin(&w, count);
    join(&w);
}

/* Nodes 0 and 2 have links only with node 1. */
static void begin_chain(void)
{
    begin(&w, 3);
    w.nodes[2].no_tcp = true;
    connect_nodes(&w, 1, 2, id(2));
    join(&w);
    pass(&w, 6000);
    tap_check(!linked(&w, 0, 2));
}

TAP_CASE(hello_leaves_without_state)
{
    struct hub_link *link;
    struct bytes output;
    void *socket;

    begin(&w, 2);
    fill_roster(1);
    connect_nodes(&w, 0, 1, id(1));
    exchange();
    (void)carry_bytes(&w, 0);
    tap_check(linked(&w, 1, 0));
    tap_check(hub_link_next_output(w.nodes[1].hub, &link, &socket, &output));
    tap_check(output.len < VALUE_BYTES);
    end(&w);
}

TAP_CASE(a_new_link_carries_only_what_differs)
{
    begin_linked(2);
    put(0, "erased/", COUNT);
    pass(&w, 1000);
    cut(&w);
    put(0, "a/", 1);
    put(1, "b/", 1);
    (void)take_sent_bytes();
    pass(&w, 2000);
    tap_equal(keys(0, "") + keys(1, ""), 2 * (COUNT + 2));
    tap_check(take_sent_bytes() < STATE_BYTES / 40);
    end(&w);
}

TAP_CASE(each_peer_gets_a_change_once_although_the_transfer_spans_a_tick)
{
    begin_linked(3);
    put(0, "revoked/", COUNT);
    exchange();
    (void)carry_bytes(&w, 0);
    w.now.mono_ms += HUB_REPLICATION_TICK_MS;
    pass(&w, 2000);
    tap_equal(keys(1, "") + keys(2, ""), 2 * COUNT);
    tap_check(take_sent_bytes() < 2 * STATE_BYTES * 11 / 10);
    end(&w);
}

TAP_CASE(a_change_reaches_a_node_that_its_author_never_reached)
{
    begin_chain();
    put(0, "a/", 1);
    (void)carry_bytes(&w, 0);
    w.nodes[0].deaf = true;
    pass(&w, HUB_REPLICATION_TICK_MS);
    tap_equal(keys(2, "a/"), 1);
    end(&w);
}

TAP_CASE(an_own_change_leaves_at_once_behind_those_that_its_node_had_heard)
{
    begin_chain();
    put(0, "a/", 1);
    run(&w);
    put(1, "b/", 1);
    while (keys(2, "b/") == 0) {
        exchange();
    }
    tap_equal(keys(2, "a/"), 1);
    end(&w);
}

TAP_CASE(a_confirmation_covers_changes_from_a_third_node)
{
    unsigned copies;

    begin_chain();
    put(0, "a/", 1);
    run(&w);
    hub_copies_await(w.nodes[1].hub, w.now, &w);
    run(&w);
    tap_check(hub_copies_next(w.nodes[1].hub, w.now, &copies) == NULL);
    tap_equal(keys(2, "a/"), 1);
    save(2);
    run(&w);
    tap_check(hub_copies_next(w.nodes[1].hub, w.now, &copies) != NULL);
    tap_equal(copies, 2);
    end(&w);
}

TAP_CASE(events_pass_presence_and_parked_events)
{
    begin(&w, 2);
    fill_roster(0);
    put(0, "parked/", COUNT);
    publish(0);
    connect_nodes(&w, 0, 1, id(1));
    await_event(1, 0);
    tap_check(members(1) < COUNT / 2 && keys(1, "") < COUNT / 2);
    run(&w);
    tap_equal(members(1), COUNT);
    tap_equal(keys(1, ""), COUNT);
    end(&w);
}

TAP_CASE(a_new_link_does_not_repeat_the_seats_that_the_peer_has)
{
    begin_linked(2);
    fill_roster(1);
    run(&w);
    cut(&w);
    (void)take_sent_bytes();
    connect_nodes(&w, 0, 1, id(1));
    run(&w);
    tap_check(linked(&w, 0, 1));
    tap_equal(members(0), COUNT);
    tap_check(take_sent_bytes() < 4 * (size_t)VALUE_BYTES);
    end(&w);
}

TAP_CASE(old_seats_go_although_the_first_new_one_comes_before_the_greeting)
{
    const struct roster_claim claim = {.channel = bytes_text("/a"),
                                       .member = bytes_text("m"),
                                       .text = bytes_text("t")};

    begin_linked(2);
    fill_roster(1);
    run(&w);
    cut(&w);
    start_again(&w, 1);
    connect_nodes(&w, 0, 1, id(1));
    exchange();
    (void)carry_bytes(&w, 0);
    tap_check(linked(&w, 1, 0));
    tap_check(roster_enter(w.nodes[1].roster, &claim, SIZE_MAX) != 0);
    run(&w);
    tap_equal(members(0), 1);
    end(&w);
}

TAP_CASE(events_wait_for_rules)
{
    static const char *const rules[] = {"=", "erased/", "floor/", "revoked/"};

    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        begin(&w, 2);
        put(0, rules[i], COUNT);
        publish(0);
        connect_nodes(&w, 0, 1, id(1));
        await_event(1, 0);
        tap_equal(keys(1, ""), COUNT);
        end(&w);
    }
}

TAP_CASE(acknowledgements_do_not_wait_for_rules)
{
    struct hub_link_stat stat;

    begin_linked(2);
    put(0, "erased/", COUNT);
    (void)carry_bytes(&w, 0);
    publish(0);
    (void)carry_bytes(&w, 0);
    hub_link_stat(w.nodes[1].hub, id(0), &stat);
    tap_equal(vector_get(&stat.have, id(0)), 1);
    tap_check(keys(1, "") < COUNT / 2);
    end(&w);
}

TAP_CASE(a_node_is_not_ready_while_a_slow_link_still_brings_state)
{
    begin(&w, 2);
    fill_roster(0);
    connect_nodes(&w, 0, 1, id(1));
    while (!hub_ready(w.nodes[1].hub, w.now)) {
        exchange();
        w.now.mono_ms += linked(&w, 1, 0) ? 4000 : 0;
    }
    tap_equal(members(1), COUNT);
    end(&w);
}

TAP_CASE(a_stopping_node_sends_its_state_without_waiting_for_responses)
{
    begin_chain();
    put(0, "a/", COUNT);
    run(&w);
    step(&w, 1, &(struct hub_input){.kind = HUB_INPUT_HAND_ON});
    (void)carry_bytes(&w, 1);
    tap_equal(keys(2, ""), COUNT);
    end(&w);
}

TAP_MAIN()
