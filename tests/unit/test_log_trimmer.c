/* SPDX-License-Identifier: Apache-2.0 */
/* Old events stay until the log has the catalog of the node's peers. */
#include "src/io/log/log_trimmer.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/tap.h"

static uint64_t left_after_a_turn(struct log_trimmer *t, bool refusing)
{
    tap_equal(log_trimmer_run(t, 0, refusing, NULL), 0);
    return fixture_stat(t->log).event_count;
}

TAP_CASE(nothing_is_trimmed_for_its_age_before_the_catalog_is_applied)
{
    static struct log_inbox inbox;
    static struct metrics metrics;
    struct registry *registry = registry_new(8, (struct guard){0});
    struct log_trimmer t = {.log = fixture_open(fixture_of_ten()),
                            .inbox = &inbox,
                            .metrics = &metrics,
                            .age_max_ms = 1000,
                            .joining = true};

    log_window_now(t.log, (struct moment){.wall_ms = UINT64_C(1) << 40});
    log_inbox_init(&inbox);
    log_inbox_join(&inbox, registry);
    tap_equal(left_after_a_turn(&t, false), 10);

    t.joining = false;
    registry_put(registry, 1, "=namespace/v/00", bytes_text("latest"));
    tap_equal(left_after_a_turn(&t, false), 10);
    tap_equal(left_after_a_turn(&t, true), 10);

    inbox.edition = registry_edition(registry);
    registry_put(registry, 2, "cursor/s/", bytes_text("no catalog key"));
    tap_equal(left_after_a_turn(&t, false), 0);

    log_inbox_done(&inbox);
    registry_free(registry);
    fixture_close(t.log);
}

TAP_CASE(one_large_event_displaces_as_many_small_ones_as_it_needs)
{
    static struct log_inbox inbox;
    static struct metrics metrics;
    struct log_trimmer t = {.log = fixture_open_small(fixture_dir()),
                            .inbox = &inbox,
                            .metrics = &metrics};
    uint64_t next = 1;

    log_inbox_init(&inbox);
    for (; next < 12000; next += FIXTURE_BATCH_MAX) {
        fixture_append(t.log, next, FIXTURE_BATCH_MAX, 1);
    }
    tap_equal(left_after_a_turn(&t, false), next - 1);
    fixture_append(t.log, next, 3, 250000);
    tap_equal(log_trimmer_run(&t, 3, false, NULL), 0);
    tap_check(fixture_stat(t.log).window_bytes <= LOG_BYTES_MIN);
    log_inbox_done(&inbox);
    fixture_close(t.log);
}

TAP_MAIN()
