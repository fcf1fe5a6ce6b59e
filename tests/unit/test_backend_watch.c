/* SPDX-License-Identifier: Apache-2.0 */
/* When a backend has a problem, and when that ends. */
#include "base/cleanup.h"
#include "src/node/common/backend_watch.h"
#include "tests/lib/tap.h"

#include <stdio.h>
#include <string.h>

enum outcome { FAST, SLOW, FAILS, DOWN, THROWS, IGNORED };
enum state { WELL, FAILING, SLUGGISH };

static struct backend_watch watch;
static uint64_t now_ms;

static void start(void)
{
    memset(&watch, 0, sizeof(watch));
    now_ms = 1000000;
}

static void open_use(struct backend_watch_use *use, const char *name)
{
    *use = (struct backend_watch_use){0};
    backend_watch_begin(&watch, use, BACKEND_WATCH_HANDLER, name, now_ms);
}

static void call(enum outcome outcome, uint64_t caller)
{
    static const enum backend_watch_result results[] = {
        [FAILS] = BACKEND_WATCH_FAILED,
        [DOWN] = BACKEND_WATCH_FAILED,
        [THROWS] = BACKEND_WATCH_CALLER_FAILED,
        [IGNORED] = BACKEND_WATCH_IGNORED};
    struct backend_watch_use use;

    open_use(&use, "b");
    use.caller = caller;
    use.result = results[outcome];
    use.down = outcome == DOWN;
    use.took_ms = BACKEND_WATCH_SLOW_MS + (outcome == SLOW);
    backend_watch_end(&watch, &use, now_ms);
}

static enum state state(void)
{
    AUTO_FREE struct backend_watch *all = backend_watch_copy(&watch, now_ms);
    const uint64_t *values = all->entries[0].values;

    return (enum state)(values[BACKEND_WATCH_FAILING] * FAILING +
                        values[BACKEND_WATCH_SLOW] * SLUGGISH);
}

/* Call at that interval until the state is `wanted`. Returns the time taken. */
static uint64_t time_until(enum state wanted,
                           enum outcome outcome,
                           uint64_t interval_ms)
{
    uint64_t start_ms = now_ms;

    while (state() != wanted && now_ms < start_ms + 600000) {
        now_ms += interval_ms;
        call(outcome, 1);
    }
    return now_ms - start_ms;
}

static void work_for_a_minute(uint64_t interval_ms)
{
    for (uint64_t end_ms = now_ms + 60000; now_ms < end_ms;) {
        now_ms += interval_ms;
        call(FAST, 1);
    }
}

TAP_CASE(each_fault_is_named_and_cleared_in_time_at_any_rate_of_one_caller)
{
    static const uint64_t intervals_ms[] = {5, 1000, 7000, 19000};

    for (size_t i = 0; i < 4; i++) {
        for (enum outcome fault = SLOW; fault <= DOWN; fault++) {
            enum state named = fault == SLOW ? SLUGGISH : FAILING;

            start();
            work_for_a_minute(intervals_ms[i]);
            tap_check(time_until(named, fault, intervals_ms[i]) <= 40000);
            for (int more = 0; more < 100; more++) {
                now_ms += intervals_ms[i];
                tap_equal(state(), named);
                call(fault, 1);
            }
            tap_check(time_until(WELL, FAST, intervals_ms[i]) < 60000);
        }
    }
}

TAP_CASE(a_problem_ends_without_further_calls)
{
    start();
    call(DOWN, 1);
    now_ms += BACKEND_WATCH_HOLD_MS - 1;
    tap_equal(state(), FAILING);
    now_ms++;
    tap_equal(state(), WELL);
}

TAP_CASE(a_stray_bad_call_is_no_problem_also_if_it_is_the_last)
{
    for (enum outcome stray = SLOW; stray <= THROWS; stray++) {
        start();
        work_for_a_minute(1000);
        call(stray, 2);
        for (int second = 0; second < 60; second++, now_ms += 1000) {
            tap_equal(state(), WELL);
        }
    }
}

TAP_CASE(a_cold_start_is_no_problem)
{
    start();
    call(SLOW, 1);
    call(FAILS, 1);
    tap_equal(state(), WELL);
}

TAP_CASE(one_callers_flood_does_not_outvote_another_caller)
{
    for (enum outcome flood = SLOW; flood <= FAILS; flood++) {
        start();
        for (int i = 0; i < 12000; i++, now_ms += 10) {
            call(i % 1500 == 0 ? FAST : flood, i % 1500 == 0 ? 1 : 2);
            tap_equal(state(), WELL);
        }
    }
}

TAP_CASE(exceptions_are_a_problem_only_if_several_callers_get_them)
{
    start();
    tap_equal(time_until(FAILING, THROWS, 100), 600000);
    for (uint64_t caller = 2; caller < 7; caller++) {
        call(THROWS, caller);
    }
    tap_equal(state(), FAILING);
}

TAP_CASE(exceptions_are_no_problem_while_other_calls_succeed)
{
    start();
    for (uint64_t i = 1; i < 3000; i++, now_ms += 20) {
        call(i % 3 == 1 ? FAST : THROWS, i);
        tap_equal(state(), WELL);
    }
}

TAP_CASE(a_quarter_of_all_calls_is_a_problem_and_a_tenth_is_none)
{
    for (uint64_t every = 4; every <= 10; every += 6) {
        start();
        for (uint64_t i = 1; i < 3000; i++, now_ms += 20) {
            call(i % every == 0 ? FAILS : FAST, i);
            tap_check(i < 20 || state() == (every == 4 ? FAILING : WELL));
        }
    }
}

TAP_CASE(a_failing_backend_is_not_also_slow)
{
    start();
    call(SLOW, 1);
    call(SLOW, 1);
    tap_equal(state(), SLUGGISH);
    now_ms += BACKEND_WATCH_QUIET_MS;
    call(DOWN, 1);
    tap_equal(state(), FAILING);
}

TAP_CASE(an_ignored_use_is_neither_good_nor_counted)
{
    start();
    call(DOWN, 1);
    call(IGNORED, 1);
    tap_equal(state(), FAILING);
    tap_equal(watch.entries[0].values[BACKEND_WATCH_USES], 1);
}

TAP_CASE(a_hanging_backend_is_named_before_its_timeout_and_stays_so)
{
    struct backend_watch_use use;

    start();
    work_for_a_minute(1000);
    open_use(&use, "b");
    work_for_a_minute(1000);
    now_ms += BACKEND_WATCH_HANG_MS - 1;
    tap_equal(state(), WELL);
    now_ms++;
    tap_equal(state(), FAILING);
    now_ms += BACKEND_WATCH_QUIET_MS;
    use.result = BACKEND_WATCH_FAILED;
    backend_watch_end(&watch, &use, now_ms);
    tap_equal(state(), FAILING);
}

static bool is_shown_as(const char *name, const char *shown)
{
    struct backend_watch_use use;

    start();
    open_use(&use, name);
    return strcmp(use.entry->name, shown) == 0;
}

TAP_CASE(a_name_is_bounded_and_has_only_the_host_of_a_url)
{
    char name[2 * BACKEND_NAME_BYTES_MAX] = "";

    tap_check(is_shown_as("https://ann:p@w@id.test:8/key?a@b", "id.test:8"));
    tap_check(is_shown_as("https://id.test?key", "id.test"));
    tap_check(is_shown_as("a/b@\"\\\n\xff", "a/b@____"));
    memset(name, 'a', sizeof(name) - 1);
    tap_check(is_shown_as(name, name + sizeof(name) - BACKEND_NAME_BYTES_MAX));
}

TAP_CASE(a_new_backend_displaces_the_longest_idle_but_no_open_one)
{
    static struct backend_watch_use uses[BACKEND_WATCH_MAX + 1];
    struct backend_watch_use *late = &uses[BACKEND_WATCH_MAX];
    char name[16];

    start();
    for (int i = 0; i <= BACKEND_WATCH_MAX; i++) {
        (void)snprintf(name, sizeof(name), "%d", i);
        open_use(&uses[i], name);
    }
    tap_check(late->entry == NULL);
    backend_watch_end(&watch, late, now_ms);
    backend_watch_end(&watch, &uses[7], ++now_ms);
    backend_watch_end(&watch, &uses[3], ++now_ms);
    open_use(late, "late");
    tap_check(late->entry == &watch.entries[7]);
    tap_equal(late->entry->values[BACKEND_WATCH_USES], 0);
}

TAP_MAIN()
