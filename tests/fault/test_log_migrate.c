/* SPDX-License-Identifier: Apache-2.0 */
/* The migration of log format 1: its result for each identity, and a failure of
 * each write and sync. The tests in tests/compat open logs that the old
 * release itself wrote. */
#include "storage/log/log.h"

#include "tests/lib/fault_io.h"
#include "tests/lib/log_fixture.h"
#include "tests/lib/log_meta.h"

#include <errno.h>

#define EVENTS 8
#define VISIBLE 3 /* of the events that waited for a majority */
#define SKIPS_MAX 20

/* Both origins of `identity` have events, and some of the odd one are hidden.
 */
static const char *format_1_log(uint64_t identity)
{
    const char *dir = fixture_dir();
    const uint64_t format = 1;
    struct log *log = fixture_open(dir);
    struct log_visible visible = {.place = UINT64_MAX};

    tap_check(vector_set(&visible.vector, identity, EVENTS));
    tap_check(vector_set(&visible.vector, identity + 1, VISIBLE));
    for (uint64_t n = 0; n < UINT64_C(2) * EVENTS; n++) {
        struct event *event = fixture_event(n / 2 + 1, 300);

        event->origin = identity + n % 2;
        tap_equal(log_append(log, &event, 1, NULL), 0);
        event_unref(event);
    }
    log_visible_set(log, &visible);
    tap_equal(log_visible_save(log, NULL), 0);
    log_close(log);
    set_meta(dir, "format", &format, sizeof(format));
    set_meta(dir, "origin", &identity, sizeof(identity));
    return dir;
}

static void expect_all_visible(struct log *log, uint64_t identity)
{
    struct fixture_found found = fixture_read_all(log);
    struct log_visible visible;

    tap_equal(found.count, 2 * EVENTS);
    tap_equal(found.wrong, 0);
    log_visible_now(log, &visible);
    tap_check(visible.all);
    tap_equal(vector_get(&visible.vector, identity), EVENTS);
    tap_equal(vector_get(&visible.vector, identity + 1), EVENTS);
}

/* Returns the format that the log had before it was opened. */
static unsigned open_migrated(const char *dir, uint64_t identity)
{
    struct log *log = fixture_open(dir);
    struct log_stat stat = fixture_stat(log);

    tap_equal(stat.origin, FIXTURE_ORIGIN);
    expect_all_visible(log, identity);
    fixture_close(log);
    return stat.opened_format;
}

TAP_CASE(every_even_identity_is_migrated_once_and_keeps_its_origins)
{
    for (uint64_t low = 0; low < EVENT_COPIES_MAX; low += 2) {
        const char *dir = format_1_log(FIXTURE_ORIGIN + low);

        tap_equal(open_migrated(dir, FIXTURE_ORIGIN + low), 1);
        tap_equal(open_migrated(dir, FIXTURE_ORIGIN + low), LOG_FORMAT_VERSION);
    }
}

TAP_CASE(an_odd_identity_is_damage_in_format_1_too)
{
    struct log_options options =
        fixture_options(format_1_log(FIXTURE_ORIGIN + 1));

    fixture_open_fails(&options, RC_CORRUPT, "has no identity record");
}

TAP_CASE(a_reader_sees_every_event_and_leaves_the_format)
{
    const uint64_t identity = FIXTURE_ORIGIN + 6;
    struct log_options options = fixture_options(format_1_log(identity));
    struct log *log;

    options.read_only = true;
    log = fixture_open_with(&options);
    tap_equal(fixture_stat(log).origin, identity);
    expect_all_visible(log, identity);
    log_close(log);
    tap_equal(open_migrated(options.dir, identity), 1);
}

/* Returns false when the migration made too few calls for the fault. */
static bool migrate_with(struct fault fault, unsigned *failures)
{
    const uint64_t identity = FIXTURE_ORIGIN + 4;
    struct log_options options = fixture_options(format_1_log(identity));
    struct log *log = NULL;
    struct why why = {0};
    bool struck;
    int rc;

    fault_io_arm(&fault);
    rc = log_open(&log, &options, &why);
    struck = fault_io_struck();
    fault_io_disarm();
    log_close(log);
    tap_check(rc == 0 || (struck && why.text[0] != '\0'));
    *failures += strstr(why.text, "cannot migrate") != NULL;

    /* A sync that reports failure may have succeeded, so either is right. */
    tap_check(open_migrated(options.dir, identity) == LOG_FORMAT_VERSION ||
              rc != 0);
    return struck;
}

TAP_CASE(the_next_start_finishes_a_migration_whichever_write_or_sync_fails)
{
    static const struct fault faults[] = {
        {.error = EIO, .kind = FAULT_BEFORE, .stays = true},
        {.error = EIO, .kind = FAULT_AFTER, .stays = true},
        {.error = EIO, .kind = FAULT_HALF, .stays = true},
        {.error = ENOSPC, .kind = FAULT_BEFORE, .stays = true},
        {.error = ENOSPC, .kind = FAULT_HALF, .stays = true},
    };

    for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
        struct fault fault = faults[i];
        unsigned failures = 0;

        while (migrate_with(fault, &failures)) {
            fault.skip++;
            tap_check(fault.skip < SKIPS_MAX);
        }
        tap_check(failures >= 3); /* the pages, their sync, the meta page */
    }
}

TAP_MAIN()
