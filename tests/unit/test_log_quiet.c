/* SPDX-License-Identifier: Apache-2.0 */
/* When a returning reader needs no page of the log. */
#include "src/io/log/log_view.h"
#include "tests/lib/damage.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/tap.h"

TAP_CASE(a_channel_is_quiet_behind_its_last_event_even_a_pending_one)
{
    struct log *log = fixture_open(fixture_dir());
    struct shard_lookup lookup = log_view_lookup(log);
    struct bytes channel = fixture_channel(3);
    struct log_visible visible = {.place = 5};

    fixture_append(log, 1, 11, 40);
    tap_check(vector_raise(&visible.vector, FIXTURE_ORIGIN, 5));
    log_visible_set(log, &visible);
    for (uint64_t place = 1; place <= 12; place++) {
        tap_equal(lookup.is_quiet(log, channel, place, &visible.vector),
                  place > 9);
    }
    log_close(log);
}

TAP_CASE(no_channel_is_quiet_while_a_record_is_damaged)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open(dir);
    struct vector after = {0};

    fixture_append(log, 1, 60, 40);
    tap_check(vector_raise(&after, FIXTURE_ORIGIN, 59));
    tap_check(
        log_view_lookup(log).is_quiet(log, fixture_channel(59), 60, &after));
    log_close(log);
    tap_check(damage_flip(dir, "\"60:", 1) > 0);
    log = fixture_open(dir);
    tap_check(
        !log_view_lookup(log).is_quiet(log, fixture_channel(59), 60, &after));
    log_close(log);
}

TAP_MAIN()
