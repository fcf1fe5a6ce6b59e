/* SPDX-License-Identifier: Apache-2.0 */
/* Hubs that hear each other at once and lose nothing; what else can happen to
 * them is the simulator's (tests/sim). */
#include "tests/lib/hub_world.h"

TAP_CASE(members_are_linked_once_and_the_lower_connects)
{
    struct world w;

    begin(&w, 3);
    join(&w);
    for (size_t i = 0; i < 3; i++) {
        for (size_t k = 0; k < 3; k++) {
            tap_equal(linked(&w, i, k), i != k);
        }
        tap_equal(w.nodes[i].counts[HUB_LINKED], 2);
    }
    tap_equal(w.nodes[0].connects, 2);
    tap_equal(w.nodes[1].connects, 1);
    tap_equal(w.nodes[2].connects, 0);
    end(&w);
}

static enum issuer_set_state issuer_at(const struct world *w,
                                       size_t node,
                                       struct bytes key)
{
    return issuer_set_state(hub_issuers(w->nodes[node].hub), key.data);
}

static void start_with_issuers(struct world *w,
                               size_t node,
                               const struct issuer_set *issuers)
{
    w->nodes[node].issuers = *issuers;
    start(w, node, id(node), secret, true);
    give_seed(w, node);
    run(w);
    pass(w, 2000);
}

TAP_CASE(whom_one_node_believes_all_do_until_one_withdraws_it)
{
    static const uint8_t key[ISSUER_SET_KEY_BYTES] = {7};
    const struct bytes issuer = bytes_of(key, sizeof(key));
    const struct bytes none = bytes_of(NULL, 0);
    static struct issuer_set issuers;
    static struct world w;

    begin(&w, 1);
    tap_equal(issuer_at(&w, 0, issuer), ISSUER_SET_UNKNOWN);
    issuer_set_configure(&issuers, 0, none, issuer);
    start_with_issuers(&w, 1, &issuers);
    tap_equal(issuer_at(&w, 0, issuer), ISSUER_SET_BELIEVED);
    issuer_set_configure(&issuers, 0, issuer, none);
    start_with_issuers(&w, 2, &issuers);
    for (size_t i = 0; i < 3; i++) {
        tap_equal(issuer_at(&w, i, issuer), ISSUER_SET_WITHDRAWN);
    }
    end(&w);
}

TAP_CASE(what_a_node_hears_of_issuers_it_tells_on)
{
    static const uint8_t key[ISSUER_SET_KEY_BYTES] = {7};
    static struct world w;

    begin(&w, 2);
    join(&w);
    issuer_set_configure(
        &w.nodes[2].issuers, 0, bytes_of(NULL, 0), bytes_of(key, sizeof(key)));
    start(&w, 2, id(2), secret, true);
    connect_nodes(&w, 0, 2, id(2));
    while (carry_bytes(&w, 0) || carry_bytes(&w, 1) || carry_bytes(&w, 2)) {
    }
    tap_check(linked(&w, 2, 0) && !linked(&w, 2, 1));
    tap_equal(issuer_at(&w, 1, bytes_of(key, sizeof(key))),
              ISSUER_SET_BELIEVED);
    end(&w);
}

TAP_CASE(a_peer_with_another_secret_is_a_stranger)
{
    const uint8_t other[CLUSTER_SECRET_BYTES] = {2};
    struct world w;

    begin(&w, 1);
    start(&w, 1, id(1), other, true);
    give_seed(&w, 1);
    run(&w);
    tap_equal(membership_size(hub_membership(w.nodes[0].hub)), 1);
    connect_nodes(&w, 0, 1, id(1));
    run(&w);
    tap_equal(w.nodes[1].counts[HUB_STRANGER], 1);
    tap_equal(w.nodes[1].end, LINK_END_SECRET);
    tap_equal(hub_link_ends(w.nodes[1].hub, LINK_END_SECRET), 1);
    tap_check(!w.sockets[0].open && !w.sockets[1].open);
    end(&w);
}

/* Three nodes, of which `odd` speaks a protocol that the others do not. */
static void begin_with_incompatible(struct world *w, size_t odd)
{
    begin(w, NODES_MAX);
    w->nodes[odd].version = PEER_VERSION + 1;
    start_again(w, odd);
    join(w);
}

TAP_CASE(a_version_mismatch_isolates_only_nodes_that_lack_links_for_copies)
{
    struct world w;

    for (size_t odd = 0; odd < NODES_MAX; odd++) {
        begin_with_incompatible(&w, odd);
        for (size_t i = 0; i < NODES_MAX; i++) {
            tap_equal(hub_version_isolates(w.nodes[i].hub, 1), i == odd);
            tap_equal(hub_version_isolates(w.nodes[i].hub, 2), i == odd);
            tap_check(hub_version_isolates(w.nodes[i].hub, 3));
        }
        end(&w);
    }
}

TAP_CASE(a_version_mismatch_ends_when_the_peer_is_upgraded)
{
    struct world w;

    begin_with_incompatible(&w, 0);
    w.nodes[0].version = 0;
    start_again(&w, 0);
    pass(&w, 2000);
    tap_check(linked(&w, 1, 0));
    tap_check(!hub_version_isolates(w.nodes[1].hub, NODES_MAX + 1));
    end(&w);
}

TAP_CASE(a_version_mismatch_ends_when_the_peer_leaves)
{
    struct world w;

    begin_with_incompatible(&w, 0);
    step(&w, 0, &(struct hub_input){.kind = HUB_INPUT_LEAVE});
    pass(&w, 1000);
    tap_check(!hub_version_isolates(w.nodes[1].hub, NODES_MAX));
    end(&w);
}

TAP_CASE(a_peer_with_our_identity_is_refused)
{
    struct world w;

    begin(&w, 1);
    start(&w, 1, id(0), secret, true);
    connect_nodes(&w, 0, 1, id(1));
    run(&w);
    tap_equal(w.nodes[0].counts[HUB_LINKED], 0);
    tap_equal(w.nodes[1].counts[HUB_LINKED], 0);
    tap_check(!w.sockets[0].open && !w.sockets[1].open);
    end(&w);
}

TAP_CASE(somebody_else_at_an_address_is_not_taken_for_who_was_expected)
{
    struct world w;

    begin(&w, 2);
    connect_nodes(&w, 0, 1, id(2));
    run(&w);
    tap_equal(w.nodes[0].counts[HUB_LINKED], 0);
    tap_equal(w.nodes[0].end, LINK_END_REFUSED);
    end(&w);
}

TAP_CASE(a_second_connection_of_a_member_takes_the_place_of_the_first)
{
    struct world w;

    begin(&w, 2);
    join(&w);
    tap_check(linked(&w, 0, 1));
    connect_nodes(&w, 0, 1, id(1));
    run(&w);
    tap_check(linked(&w, 0, 1) && linked(&w, 1, 0));
    tap_check(!w.sockets[0].open && !w.sockets[1].open);
    tap_check(w.sockets[2].open && w.sockets[3].open);
    end(&w);
}

TAP_CASE(a_connection_that_opens_ends_all_others_with_that_member)
{
    struct world w;

    begin(&w, 2);
    for (size_t i = 0; i < 2; i++) {
        connect_nodes(&w, 0, 1, id(1))->other->open = false; /* silent */
    }
    connect_nodes(&w, 1, 0, id(0));
    run(&w);
    tap_check(linked(&w, 0, 1) && linked(&w, 1, 0));
    tap_check(!w.sockets[0].open && !w.sockets[2].open);
    tap_check(w.sockets[4].open && w.sockets[5].open);
    end(&w);
}

TAP_CASE(a_link_that_keeps_ending_is_made_again_after_longer_and_longer)
{
    struct world w;
    size_t before;

    begin(&w, 2);
    join(&w);
    pass(&w, 5000);
    before = w.nodes[0].connects;
    cut(&w);
    pass(&w, 50);
    tap_check(linked(&w, 0, 1)); /* at once: it had been good for long */
    for (size_t i = 0; i < 10; i++) {
        cut(&w);
        pass(&w, 50);
    }
    tap_check(w.nodes[0].connects > before + 2);
    tap_check(w.nodes[0].connects <= before + 5);
    pass(&w, 5000);
    tap_check(linked(&w, 0, 1));
    end(&w);
}

TAP_CASE(a_full_socket_is_passed_over_until_it_has_room)
{
    struct socket *s;
    struct world w;

    begin(&w, 2);
    w.nodes[0].room = 10;
    s = connect_nodes(&w, 0, 1, id(1));
    run(&w);
    tap_equal(w.nodes[0].counts[HUB_LINKED], 0);
    w.nodes[0].room = 0;
    run(&w);
    tap_equal(w.nodes[0].counts[HUB_LINKED], 0);
    hub_link_writable(s->link);
    run(&w);
    tap_equal(w.nodes[0].counts[HUB_LINKED], 1);
    tap_equal(w.nodes[1].counts[HUB_LINKED], 1);
    end(&w);
}

TAP_CASE(strangers_are_bounded_and_the_oldest_makes_room)
{
    struct hub_input in = {.kind = HUB_INPUT_ACCEPTED};
    struct world w;
    int sockets[HUB_LINKS_MAX + 1];
    void *closed;

    begin(&w, 1);
    for (size_t i = 0; i < HUB_LINKS_MAX; i++) {
        in.socket = &sockets[i];
        step(&w, 0, &in);
        tap_check(in.link != NULL);
    }
    tap_check(!hub_link_next_close(w.nodes[0].hub, &closed));
    in.socket = &sockets[HUB_LINKS_MAX];
    step(&w, 0, &in);
    tap_check(in.link != NULL);
    tap_check(hub_link_next_close(w.nodes[0].hub, &closed));
    tap_check(closed == &sockets[0]);
    tap_check(!hub_link_next_close(w.nodes[0].hub, &closed));
    /* Those that say nothing go when their time is up. */
    w.now.mono_ms += hub_settings_default().link.handshake_timeout_ms;
    step(&w, 0, &(struct hub_input){.kind = HUB_INPUT_TICK});
    for (size_t i = 0; i < HUB_LINKS_MAX; i++) {
        tap_check(hub_link_next_close(w.nodes[0].hub, &closed));
    }
    tap_check(!hub_link_next_close(w.nodes[0].hub, &closed));
    end(&w);
}

TAP_CASE(the_committer_is_told_who_is_there)
{
    struct hub_state state;
    struct world w;

    begin(&w, 3);
    tap_check(hub_next_state(w.nodes[0].hub, &state));
    tap_equal(state.reach, 1);
    tap_check(!hub_next_state(w.nodes[0].hub, &state));
    join(&w);
    tap_check(hub_next_state(w.nodes[0].hub, &state));
    tap_equal(state.reach, 3);
    w.nodes[1].deaf = true;
    w.nodes[2].deaf = true;
    pass(&w, 60000);
    tap_check(hub_next_state(w.nodes[0].hub, &state));
    tap_equal(state.reach, 1);
    tap_check(!linked(&w, 0, 1) && !linked(&w, 0, 2));
    w.nodes[1].deaf = false;
    pass(&w, 60000);
    tap_check(hub_next_state(w.nodes[0].hub, &state));
    tap_equal(state.reach, 2);
    tap_check(linked(&w, 0, 1));
    end(&w);
}

#define HOUR_MS INT64_C(3600000)

/* Whose clocks are wrong, as a letter each. */
static const char *untimely(struct world *w)
{
    static char text[NODES_MAX + 1];
    size_t len = 0;

    pass(w, 5000);
    for (size_t i = 0; i < w->count; i++) {
        struct hub_state state = {.reach = 0};

        if (hub_next_state(w->nodes[i].hub, &state)) {
            tap_equal(state.clock_is_wrong,
                      hub_clock_is_wrong(w->nodes[i].hub));
        }
        if (hub_clock_is_wrong(w->nodes[i].hub)) {
            text[len++] = (char)('a' + i);
        }
    }
    text[len] = '\0';
    return text;
}

TAP_CASE(a_clock_that_is_far_from_most_is_wrong_and_all_see_by_how_much)
{
    struct world w;
    int64_t ahead_ms;

    begin(&w, 3);
    join(&w);
    tap_equal_text(bytes_text(untimely(&w)), "");
    for (int sign = -1; sign <= 1; sign += 2) {
        w.nodes[1].clock_ms = sign * HOUR_MS;
        tap_equal_text(bytes_text(untimely(&w)), "b");
        for (size_t i = 0; i < 3; i++) {
            for (size_t k = 0; k < 3; k++) {
                tap_check(
                    hub_clock(w.nodes[i].hub, now(&w, i), id(k), &ahead_ms));
                tap_equal(ahead_ms, k == 1 ? sign * HOUR_MS : 0);
            }
        }
        w.nodes[1].clock_ms = 0;
        tap_equal_text(bytes_text(untimely(&w)), "");
    }
    end(&w);
}

TAP_CASE(of_two_clocks_the_one_behind_is_wrong)
{
    struct world w;

    begin(&w, 2);
    w.nodes[0].clock_ms = HOUR_MS;
    join(&w);
    tap_equal_text(bytes_text(untimely(&w)), "b");
    w.nodes[1].clock_ms = 2 * HOUR_MS;
    tap_equal_text(bytes_text(untimely(&w)), "a");
    w.nodes[1].deaf = true;
    pass(&w, 60000);
    tap_equal_text(bytes_text(untimely(&w)), "");
    end(&w);
}

TAP_CASE(the_committer_is_told_what_is_safe)
{
    uint64_t origin = event_origin_of(id(0), 2);
    struct hub_input committed = {.kind = HUB_INPUT_COMMITTED};
    struct hub_state state;
    struct world w;

    begin(&w, 3);
    join(&w);
    (void)vector_raise(&w.nodes[0].have, origin, 70);
    step(&w, 0, &committed);
    (void)hub_next_state(w.nodes[0].hub, &state);
    tap_equal(vector_get(&state.safe, origin), 0);
    (void)vector_raise(&w.nodes[1].have, origin, 70);
    step(&w, 1, &committed);
    run(&w);
    tap_check(hub_next_state(w.nodes[0].hub, &state));
    tap_equal(vector_get(&state.safe, origin), 70);
    end(&w);
}

TAP_CASE(a_node_that_leaves_says_so_and_is_not_counted)
{
    struct hub_input leave = {.kind = HUB_INPUT_LEAVE};
    struct hub_state state;
    struct world w;

    begin(&w, 2);
    join(&w);
    step(&w, 1, &leave);
    run(&w);
    pass(&w, 10000);
    tap_equal(w.nodes[1].counts[HUB_GONE], 1);
    tap_check(hub_next_state(w.nodes[0].hub, &state));
    tap_equal(state.reach, 1);
    end(&w);
}

TAP_CASE(a_member_whose_link_is_down_lacks_what_it_may_lack)
{
    struct hub_input committed = {.kind = HUB_INPUT_COMMITTED};
    struct world w;
    struct hub_input closed = {.kind = HUB_INPUT_CLOSED};

    begin(&w, 2);
    join(&w);
    tap_check(hub_handed_on(w.nodes[0].hub));
    for (size_t i = 0; i < 2; i++) {
        closed.link = w.sockets[i].link;
        w.sockets[i].open = false;
        step(&w, w.sockets[i].node, &closed);
    }
    tap_check(!linked(&w, 0, 1));
    (void)vector_raise(&w.nodes[0].have, id(0), 70);
    step(&w, 0, &committed);
    tap_check(!hub_handed_on(w.nodes[0].hub));
    pass(&w, 2000);
    tap_check(linked(&w, 0, 1));
    tap_equal(vector_get(&w.nodes[1].have, id(0)), 70);
    step(&w, 1, &committed);
    run(&w);
    tap_check(hub_handed_on(w.nodes[0].hub));
    end(&w);
}

TAP_CASE(a_node_that_stops_is_told_once_when_the_others_have_all)
{
    struct hub_input committed = {.kind = HUB_INPUT_COMMITTED};
    struct hub_input hand_on = {.kind = HUB_INPUT_HAND_ON};
    struct world w;

    begin(&w, 2);
    join(&w);
    tap_equal(w.nodes[0].counts[HUB_READY], 1);
    tap_equal(w.nodes[1].counts[HUB_READY], 1);
    (void)vector_raise(&w.nodes[0].have, id(0), 70);
    step(&w, 0, &committed);
    step(&w, 0, &hand_on);
    take_events(&w, 0);
    tap_equal(w.nodes[0].counts[HUB_HANDED_ON], 0);
    run(&w);
    step(&w, 1, &committed);
    run(&w);
    pass(&w, 1000);
    tap_equal(w.nodes[0].counts[HUB_HANDED_ON], 1);
    end(&w);
}

TAP_CASE(alone_a_node_is_ready_at_once)
{
    struct world w;

    begin(&w, 1);
    tap_check(hub_ready(w.nodes[0].hub, w.now));
    end(&w);
}

TAP_CASE(a_node_that_joins_waits_for_the_others_for_a_time)
{
    struct world w;

    begin(&w, 2);
    w.nodes[0].deaf = true;
    join(&w);
    tap_check(!hub_ready(w.nodes[1].hub, w.now));
    pass(&w, hub_settings_default().join_timeout_ms);
    tap_equal(w.nodes[1].counts[HUB_READY], 1);
    tap_check(hub_ready(w.nodes[1].hub, w.now));
    tap_check(!hub_met(w.nodes[1].hub));
    w.nodes[0].deaf = false;
    pass(&w, 60000);
    tap_check(hub_met(w.nodes[1].hub));
    end(&w);
}

TAP_CASE(a_node_without_a_link_waits_until_its_peer_links_or_falls_silent)
{
    uint64_t wait_ms = hub_settings_default().join_timeout_ms;
    struct world w;

    for (int dies = 0; dies < 2; dies++) {
        begin(&w, 2);
        w.nodes[1].no_tcp = true;
        join(&w);
        pass(&w, 4 * wait_ms);
        tap_check(!hub_ready(w.nodes[1].hub, w.now));
        tap_equal(w.nodes[1].counts[HUB_NO_LINK], 1);
        w.nodes[1].no_tcp = false;
        w.nodes[0].deaf = dies;
        pass(&w, wait_ms);
        tap_equal(linked(&w, 1, 0), !dies);
        tap_check(hub_ready(w.nodes[1].hub, w.now));
        end(&w);
    }
}

TAP_CASE(a_node_with_one_link_does_not_wait_for_ever_for_another)
{
    struct world w;

    begin(&w, 3);
    w.nodes[2].no_tcp = true;
    join(&w);
    pass(&w, 2 * hub_settings_default().join_timeout_ms);
    tap_check(!hub_ready(w.nodes[2].hub, w.now));
    connect_nodes(&w, 1, 2, id(2));
    pass(&w, hub_settings_default().join_timeout_ms);
    tap_check(!linked(&w, 2, 0) && hub_ready(w.nodes[2].hub, w.now));
    end(&w);
}

TAP_CASE(a_node_does_not_wait_for_links_that_its_version_rules_out)
{
    struct world w;

    begin_with_incompatible(&w, 2);
    pass(&w, hub_settings_default().join_timeout_ms);
    tap_check(hub_ready(w.nodes[2].hub, w.now));
    tap_equal(w.nodes[2].counts[HUB_NO_LINK], 0);
    end(&w);
}

/* The others still believe in the one before it, which nobody can reach. */
TAP_CASE(a_node_in_the_place_of_another_does_not_wait_for_it)
{
    struct world w;

    begin(&w, 2);
    join(&w);
    hub_free(w.nodes[1].hub);
    for (size_t i = 0; i < w.socket_count; i++) {
        struct hub_input in = {.kind = HUB_INPUT_CLOSED,
                               .link = w.sockets[i].link};

        if (w.sockets[i].open && w.sockets[i].node == 0) {
            step(&w, 0, &in);
        }
        w.sockets[i].open = false;
    }
    start(&w, 1, id(9), secret, true);
    join(&w);
    tap_equal(membership_size(hub_membership(w.nodes[1].hub)), 3);
    tap_check(hub_ready(w.nodes[1].hub, w.now));
    tap_equal(w.nodes[0].counts[HUB_LINKED], 2);
    tap_equal(w.nodes[0].counts[HUB_UNLINKED], 1);
    end(&w);
}

TAP_CASE(a_node_that_the_others_have_no_room_for_serves_nobody)
{
    struct hub_state state;
    struct world w;

    begin(&w, 0);
    w.members_max = 2;
    for (size_t i = 0; i < 3; i++) {
        start(&w, i, id(i), secret, i > 0);
    }
    give_seed(&w, 1);
    run(&w);
    give_seed(&w, 2);
    run(&w);
    pass(&w, 2 * hub_settings_default().join_timeout_ms);
    tap_check(linked(&w, 0, 1));
    tap_check(!linked(&w, 0, 2) && !linked(&w, 1, 2));
    tap_equal(w.nodes[1].counts[HUB_READY], 1);
    tap_equal(w.nodes[2].counts[HUB_READY], 0);
    tap_check(hub_next_state(w.nodes[2].hub, &state));
    tap_equal(state.reach, 1);
    end(&w);
}

TAP_CASE(a_node_is_ready_when_it_has_what_all_others_had)
{
    struct hub_input committed = {.kind = HUB_INPUT_COMMITTED};
    struct world w;

    begin(&w, 2);
    for (size_t i = 0; i < 2; i++) {
        (void)vector_raise(&w.nodes[i].have, id(0), 70 + i);
    }
    give_seed(&w, 1);
    run(&w);
    pass(&w, 1000);
    tap_check(linked(&w, 0, 1));
    /* One link is not enough while another member lives. */
    start(&w, 2, id(2), secret, true);
    connect_nodes(&w, 0, 2, id(2));
    while (!linked(&w, 2, 0)) {
        (void)carry_bytes(&w, 0);
        (void)carry_bytes(&w, 2);
    }
    (void)carry_bytes(&w, 0);
    (void)vector_raise(&w.nodes[2].have, id(0), 71);
    step(&w, 2, &committed);
    tap_check(!linked(&w, 2, 1));
    tap_check(!hub_ready(w.nodes[2].hub, w.now));
    give_seed(&w, 2);
    run(&w);
    pass(&w, 1000);
    tap_check(linked(&w, 2, 1));
    tap_check(hub_ready(w.nodes[2].hub, w.now));
    end(&w);
}

/* Set back to an older disk, it would give names away that it has given. */
TAP_CASE(a_node_whose_links_break_before_it_has_all_waits_for_them)
{
    uint64_t wait_ms = hub_settings_default().join_timeout_ms;
    struct world w;

    begin(&w, 2);
    (void)vector_raise(&w.nodes[0].have, id(1), 70);
    join(&w);
    pass(&w, 2 * wait_ms);
    tap_check(!hub_ready(w.nodes[1].hub, w.now));
    w.nodes[0].deaf = true;
    cut(&w);
    run(&w);
    tap_check(!linked(&w, 0, 1));
    tap_check(!hub_ready(w.nodes[1].hub, w.now));
    pass(&w, wait_ms);
    tap_check(hub_ready(w.nodes[1].hub, w.now));
    end(&w);
}

TAP_CASE(nothing_is_given_up_while_a_member_that_lives_has_no_link)
{
    struct world w;

    begin(&w, 2);
    join(&w);
    (void)vector_raise(&w.nodes[0].have, id(1), 70);
    start(&w, 2, id(2), secret, true);
    connect_nodes(&w, 0, 2, id(2));
    while (carry_bytes(&w, 0) || carry_bytes(&w, 2)) {
    }
    tap_check(linked(&w, 2, 0) && !linked(&w, 2, 1));
    tap_equal(vector_get(&w.nodes[2].have, id(1)), 0);
    run(&w);
    pass(&w, REPLICATION_RETRY_MS + 1000);
    tap_check(linked(&w, 2, 1));
    tap_equal(vector_get(&w.nodes[2].have, id(1)), 70);
    end(&w);
}

TAP_CASE(a_saved_table_brings_the_others_back_without_a_seed)
{
    struct world w;

    begin(&w, 2);
    join(&w);
    start_again(&w, 0);
    tap_equal(membership_size(hub_membership(w.nodes[0].hub)), 2);
    tap_check(!hub_ready(w.nodes[0].hub, w.now));
    end(&w);
}

TAP_MAIN()
