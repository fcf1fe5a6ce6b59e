/* SPDX-License-Identifier: Apache-2.0 */
/* A scan in steps, while the map changes. */
#include "base/container/map_scan.h"
#include "tests/lib/tap.h"

enum { FIRST = 100, ALL = 5000 };

static struct entry {
    struct map_node node;
    size_t key;
    unsigned visits;
} entries[ALL];

static void add(struct map *m, size_t n)
{
    entries[n] = (struct entry){.key = n};
    map_insert(m, &entries[n].node, bytes_of(&entries[n].key, sizeof(n)));
}

static void visit(struct map_node *node, void *context)
{
    (void)context;
    map_entry(node, struct entry, node)->visits++;
}

TAP_CASE(an_empty_map_takes_one_step)
{
    struct map_scan scan = {0};
    struct map m;

    map_init(&m, 1);
    tap_check(map_scan_step(&scan, &m, 1, visit, NULL));
}

TAP_CASE(what_stays_is_visited_once_while_the_map_grows)
{
    struct map_scan scan = {0};
    size_t count = 0;
    size_t steps = 0;
    struct map m;

    map_init(&m, 1);
    while (count < FIRST) {
        add(&m, count++);
    }
    while (!map_scan_step(&scan, &m, 4, visit, NULL)) {
        for (size_t i = 0; i < 50 && count < ALL; i++) {
            add(&m, count++);
        }
        if (steps < 10) {
            map_remove(&m, &entries[steps].node);
        }
        steps++;
    }
    tap_check(count > 10 * FIRST);
    for (size_t n = 0; n < count; n++) {
        tap_check(entries[n].visits <= 1);
        tap_check(entries[n].visits == 1 || n < 10 || n >= FIRST);
    }
    map_done(&m);
}

TAP_CASE(a_scan_can_begin_while_the_slots_are_being_split)
{
    struct map_scan scan = {0};
    size_t count = 0;
    size_t first;
    struct map m;

    map_init(&m, 1);
    while (count < 1030) {
        add(&m, count++);
    }
    tap_check(m.slot_count > 1024 && m.slot_count < 2048);
    first = count;
    while (!map_scan_step(&scan, &m, 4, visit, NULL)) {
        add(&m, count++);
    }
    for (size_t n = 0; n < count; n++) {
        tap_check(entries[n].visits == 1 ||
                  (entries[n].visits == 0 && n >= first));
    }
    map_done(&m);
}

TAP_MAIN()
