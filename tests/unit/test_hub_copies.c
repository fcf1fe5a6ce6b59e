/* SPDX-License-Identifier: Apache-2.0 */
/* When a registry change has its copies. A node's disk is registry_kept(). */
#include "cluster/hub/hub_state.h"
#include "tests/lib/hub_world.h"

#define TIMEOUT_MS 5000
#define SHORT_MS 500
#define WAITS 0

static void begin_linked(struct world *w, size_t count, unsigned copies)
{
    begin(w, count);
    join(w);
    w->nodes[0].hub->options.settings.copies = copies;
}

static void await(struct world *w)
{
    hub_copies_await(w->nodes[0].hub, now(w, 0), w);
    run(w);
}

static void put(struct world *w, const char *key)
{
    registry_put(w->nodes[0].registry, w->now.wall_ms, key, bytes_text("v"));
}

static void change(struct world *w, const char *key)
{
    put(w, key);
    await(w);
}

static void save(struct world *w, size_t node)
{
    struct registry *r = w->nodes[node].registry;

    registry_kept(r, registry_edition(r));
    run(w);
}

/* Of the oldest change, or WAITS. */
static unsigned copies(struct world *w)
{
    unsigned count;
    void *done = hub_copies_next(w->nodes[0].hub, now(w, 0), &count);

    tap_check(done == NULL || done == w);
    return done != NULL ? count : WAITS;
}

TAP_CASE(a_peer_counts_when_it_has_saved_the_change_and_not_before)
{
    static struct world w;

    begin_linked(&w, 3, 2);
    change(&w, "a");
    tap_check(registry_get(w.nodes[1].registry, "a", NULL) != 0);
    tap_equal(copies(&w), WAITS);
    save(&w, 1);
    tap_equal(copies(&w), 2);
    tap_equal(copies(&w), WAITS);
    end(&w);
}

TAP_CASE(three_copies_need_two_peers)
{
    static struct world w;

    begin_linked(&w, 3, 3);
    change(&w, "a");
    save(&w, 1);
    tap_equal(copies(&w), WAITS);
    save(&w, 2);
    tap_equal(copies(&w), 3);
    end(&w);
}

TAP_CASE(an_earlier_confirmation_does_not_cover_a_later_change)
{
    static struct world w;
    uint64_t first;

    begin_linked(&w, 2, 2);
    change(&w, "a");
    first = registry_edition(w.nodes[1].registry);
    change(&w, "b");
    registry_kept(w.nodes[1].registry, first);
    run(&w);
    tap_equal(copies(&w), 2);
    tap_equal(copies(&w), WAITS);
    save(&w, 1);
    tap_equal(copies(&w), 2);
    end(&w);
}

TAP_CASE(with_too_few_peers_it_waits_only_for_those_that_are_linked)
{
    static struct world w;

    begin_linked(&w, 1, 2);
    change(&w, "a");
    tap_equal(copies(&w), 1);
    end(&w);
    begin_linked(&w, 2, 3);
    change(&w, "a");
    tap_equal(copies(&w), WAITS);
    save(&w, 1);
    tap_equal(copies(&w), 2);
    end(&w);
}

TAP_CASE(a_link_before_its_hello_is_neither_counted_nor_awaited)
{
    static struct world w;

    begin_linked(&w, 2, 2);
    hub_links_find(w.nodes[0].hub, id(1))->sync.open = false;
    change(&w, "a");
    save(&w, 1);
    tap_equal(copies(&w), 1);
    end(&w);
}

TAP_CASE(a_peer_that_cannot_save_costs_the_full_timeout_once)
{
    static struct world w;

    begin_linked(&w, 2, 2);
    change(&w, "a");
    pass(&w, TIMEOUT_MS - 50);
    tap_equal(copies(&w), WAITS);
    tap_check(hub_deadline_ms(w.nodes[0].hub) <= w.now.mono_ms + 50);
    pass(&w, 50);
    tap_equal(copies(&w), 1);

    await(&w); /* a repeated request, which changes nothing */
    pass(&w, SHORT_MS - 50);
    tap_equal(copies(&w), WAITS);
    pass(&w, 50);
    tap_equal(copies(&w), 1);

    save(&w, 1);
    await(&w);
    tap_equal(copies(&w), 2);
    change(&w, "b");
    pass(&w, TIMEOUT_MS - 50);
    tap_equal(copies(&w), WAITS);
    end(&w);
}

TAP_CASE(a_restarted_peer_confirms_again)
{
    static struct world w;

    begin_linked(&w, 2, 2);
    change(&w, "a");
    save(&w, 1);
    tap_equal(copies(&w), 2);
    for (size_t i = 0; i < w.socket_count; i++) {
        struct socket *s = &w.sockets[i];

        if (s->open) {
            s->open = false;
            step(
                &w,
                s->node,
                &(struct hub_input){.kind = HUB_INPUT_CLOSED, .link = s->link});
        }
    }
    start_again(&w, 1); /* with an empty registry */
    await(&w);
    tap_equal(copies(&w), 1);
    pass(&w, 3000);
    tap_check(linked(&w, 0, 1));
    await(&w);
    tap_equal(copies(&w), WAITS);
    save(&w, 1);
    tap_equal(copies(&w), 2);
    end(&w);
}

TAP_CASE(a_node_that_stops_waits_only_briefly)
{
    static struct world w;

    begin_linked(&w, 2, 2);
    change(&w, "a");
    hub_copies_hurry(w.nodes[0].hub);
    tap_equal(copies(&w), WAITS);
    pass(&w, SHORT_MS);
    tap_equal(copies(&w), 1);
    end(&w);
}

TAP_MAIN()
