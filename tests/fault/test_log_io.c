/* SPDX-License-Identifier: Apache-2.0 */
/* The n-th write or sync fails, for every n until nothing is left to fail:
 * whatever was acknowledged is there afterwards, and of the rest each batch is
 * there as a whole or not at all. */
#include "storage/log/log.h"

#include "storage/index/index_usage.h"
#include "storage/log/log_state.h"
#include "tests/lib/fault_io.h"
#include "tests/lib/log_fixture.h"

#include <errno.h>

#define OTHER (FIXTURE_ORIGIN + 1)
#define ACKNOWLEDGED 24
#define BATCH 8
#define SKIPS_MAX 60

static const struct fault faults[] = {
    {.error = EIO, .kind = FAULT_BEFORE},
    {.error = EIO, .kind = FAULT_BEFORE, .stays = true},
    {.error = EIO, .kind = FAULT_AFTER},
    {.error = EIO, .kind = FAULT_HALF},
    {.error = ENOSPC, .kind = FAULT_BEFORE},
    {.error = ENOSPC, .kind = FAULT_BEFORE, .stays = true},
    {.error = ENOSPC, .kind = FAULT_HALF, .stays = true},
    {.error = EDQUOT, .kind = FAULT_BEFORE},
};
#define FAULT_COUNT (sizeof(faults) / sizeof(faults[0]))

/* Let every fault strike the first call, the second and so on, until there are
 * no more; there are `least` at least. */
static void strike_each(bool (*strikes)(struct fault fault, unsigned skip),
                        unsigned least)
{
    for (size_t n = 0; n < FAULT_COUNT; n++) {
        unsigned skip = 0;

        while (strikes(faults[n], skip)) {
            skip++;
            tap_check(skip < SKIPS_MAX);
        }
        tap_check(skip >= least);
    }
}

/* A log with events that were acknowledged, with free pages in its file and
 * records of both kinds, so that a commit writes here and there. */
static struct log *prepared(const char *dir)
{
    struct log *log = fixture_open_small(dir);

    fixture_append(log, 1, BATCH, 300);
    fixture_append(log, 1 + BATCH, BATCH, 9000);
    fixture_append(log, 1 + 2 * BATCH, BATCH, 300);
    tap_equal(log_trim(log, UINT64_MAX, 4, NULL), 4);
    return log;
}

/* All that was acknowledged, and the batch after it wholly or not at all. */
static void expect_whole(const char *dir, uint64_t first, uint64_t last)
{
    struct log *log = fixture_open_small(dir);
    struct fixture_found found = fixture_read_all(log);
    uint64_t next = found.last_sequence + 1;

    tap_equal(found.wrong, 0);
    tap_equal(found.gaps, 0);
    tap_equal(fixture_stat(log).corrupt_count, 0);
    tap_equal(found.first_sequence, first);
    tap_check(found.last_sequence == last ||
              found.last_sequence == last + BATCH);
    fixture_append(log, next, BATCH, 300);
    tap_equal(fixture_read_all(log).last_sequence, next + BATCH - 1);
    fixture_close(log);
}

/* After RC_IO nothing more is taken; after RC_NO_SPACE all goes on. */
static void expect_state(struct log *log, int rc)
{
    uint64_t next = ACKNOWLEDGED + 1;

    if (rc == RC_IO) {
        tap_equal(fixture_try_append(log, next, 1, 100, NULL), RC_IO);
        tap_equal(log_trim(log, 0, 1, NULL), RC_IO);
        return;
    }
    tap_equal(rc, RC_NO_SPACE);
    tap_equal(fixture_read_all(log).last_sequence, ACKNOWLEDGED);
    tap_equal(fixture_try_append(log, next, BATCH, 300, NULL), 0);
}

static size_t appended_len;

/* Returns false when there were too few calls for the fault to strike. */
static bool append_with(struct fault fault, unsigned skip)
{
    const char *dir = fixture_dir();
    struct log *log = prepared(dir);
    uint64_t last = ACKNOWLEDGED;
    struct why why = {0};
    bool struck;
    int rc;

    fault.skip = skip;
    fault_io_arm(&fault);
    rc = fixture_try_append(log, last + 1, BATCH, appended_len, &why);
    struck = fault_io_struck();
    fault_io_disarm();

    tap_check(struck || rc == 0);
    if (rc == 0) {
        last += BATCH;
    } else {
        tap_check(why.text[0] != '\0');
        expect_state(log, rc);
        last += rc == RC_NO_SPACE ? BATCH : 0;
    }
    fixture_close(log);
    expect_whole(dir, 5, last);
    return struck;
}

TAP_CASE(log_append_loses_nothing_whichever_write_or_sync_fails)
{
    appended_len = 9000; /* too much for the journal */
    strike_each(append_with, 3);
    appended_len = 300;
    strike_each(append_with, 2);
}

/* What is not on disk is not claimed: a peer would not send it any more. */
static bool skip_with(struct fault fault, unsigned skip)
{
    const char *dir = fixture_dir();
    struct log *log = prepared(dir);
    struct why why = {0};
    bool struck;
    int rc;

    fault.skip = skip;
    fault_io_arm(&fault);
    rc = log_append_skip(log, OTHER, 50, &why);
    struck = fault_io_struck();
    fault_io_disarm();

    tap_check(struck || rc == 0);
    tap_equal(log_seek_last(log, OTHER), rc == 0 ? 50 : 0);
    fixture_close(log);
    log = fixture_open_small(dir);
    tap_check(rc != 0 || log_seek_last(log, OTHER) == 50);
    fixture_close(log);
    return struck;
}

TAP_CASE(log_append_skip_claims_nothing_whichever_write_or_sync_fails)
{
    strike_each(skip_with, 2);
}

static bool trim_with(struct fault fault, unsigned skip)
{
    const char *dir = fixture_dir();
    struct log *log = prepared(dir);
    struct fixture_found found;
    bool struck;
    int rc;

    fault.skip = skip;
    fault_io_arm(&fault);
    rc = log_trim(log, UINT64_MAX, 10, NULL);
    struck = fault_io_struck();
    fault_io_disarm();

    tap_check(rc == 10 || (struck && (rc == RC_IO || rc == RC_NO_SPACE)));
    if (rc != RC_IO) {
        found = fixture_read_all(log);
        tap_equal(found.count, index_count(log_index(log)));
    }
    fixture_close(log);

    log = fixture_open_small(dir);
    found = fixture_read_all(log);
    tap_equal(found.wrong + found.gaps, 0);
    tap_equal(found.last_sequence, ACKNOWLEDGED);
    tap_check(found.first_sequence == 15 ||
              (rc < 0 && found.first_sequence == 5));
    fixture_close(log);
    return struck;
}

TAP_CASE(log_trim_takes_all_of_its_step_or_nothing_whichever_write_fails)
{
    strike_each(trim_with, 3);
}

static bool open_with(struct fault fault, unsigned skip)
{
    const char *dir = fixture_dir();
    struct log_options options = fixture_options(dir);
    struct log *log = NULL;
    struct why why = {0};
    bool struck;
    int rc;

    options.bytes_max = LOG_BYTES_MIN;
    fault.skip = skip;
    fault_io_arm(&fault);
    rc = log_open(&log, &options, &why);
    struck = fault_io_struck();
    fault_io_disarm();

    tap_check(rc == 0 || (struck && why.text[0] != '\0'));
    log_close(log);
    log = fixture_open_small(dir);
    fixture_append(log, 1, BATCH, 300);
    fixture_close(log);
    expect_whole(dir, 1, BATCH);
    return struck;
}

TAP_CASE(log_that_could_not_be_made_is_made_at_the_next_start)
{
    for (size_t n = 0; n < FAULT_COUNT; n++) {
        unsigned skip = 0;

        if (faults[n].kind == FAULT_HALF) {
            continue;
        }
        while (open_with(faults[n], skip)) {
            skip++;
            tap_check(skip < SKIPS_MAX);
        }
        tap_check(skip >= 3);
    }
}

TAP_MAIN()

static void put_next(struct log *log, const char *channel, size_t len)
{
    static char content[20000];
    struct event *event;

    memset(content, '1', len);
    event = event_new(bytes_text(channel), bytes_of(content, len));
    event->origin = FIXTURE_ORIGIN;
    event->predecessor = log_seek_last(log, FIXTURE_ORIGIN);
    event->sequence = event->predecessor + 1;
    fixture_put(log, event);
}

static bool has_gap(struct log *log, const char *channel)
{
    return log_check_lacks(log, bytes_text(channel), &(struct vector){0});
}

/* The journal is empty first, so that the next commit is the one that fails. */
static void fill_disk(struct log *log)
{
    tap_equal(log_flush_journal(log), 0);
    fault_io_arm(&(struct fault){.error = ENOSPC, .stays = true});
}

TAP_CASE(a_trim_that_finds_no_room_hides_no_event)
{
    struct log *log = fixture_open(fixture_dir());
    const struct loss_table *table = &log->losses.table;
    struct log_break b;

    put_next(log, "/a/lost", 1);
    tap_equal(fixture_trim_all(log, UINT64_MAX), 1);
    put_next(log, "/a/kept", 1);
    tap_equal(log_append_skip(log, FIXTURE_ORIGIN, 5, NULL), 0);
    put_next(log, "/b/kept", 1);
    fill_disk(log);
    tap_equal(log_trim(log, UINT64_MAX, 10, NULL), RC_NO_SPACE);
    fault_io_disarm();
    tap_equal(log_origin_low(log, FIXTURE_ORIGIN), 1);
    tap_check(
        log_break_next(log, &(struct vector){0}, &log->visible.vector, &b));
    tap_check(b.after == 2 && b.until == 5);
    tap_equal(loss_table_stream(table, bytes_text("/a/kept")),
              LOSS_STREAM_NONE);
    log_check(log);

    tap_equal(fixture_trim_all(log, UINT64_MAX), 2);
    tap_equal(log_origin_low(log, FIXTURE_ORIGIN), 6);
    tap_equal(loss_table_stream(table, bytes_text("/a/kept")),
              LOSS_STREAM_OPEN);
    fixture_close(log);
}

TAP_CASE(an_eviction_that_finds_no_room_hides_no_event)
{
    struct log *log = fixture_open_small(fixture_dir());

    put_next(log, "/loud/lost", 1);
    tap_equal(fixture_trim_all(log, UINT64_MAX), 1);
    put_next(log, "/quiet/a", 1);
    for (size_t bytes = 0; bytes <= LOG_BYTES_MIN; bytes += 20000) {
        put_next(log, "/loud/a", 20000);
    }
    fill_disk(log);
    tap_equal(log_trim(log, 0, 1000, NULL), RC_NO_SPACE);
    fault_io_disarm();
    tap_check(has_gap(log, "/loud/lost"));
    tap_check(!has_gap(log, "/loud/a") && !has_gap(log, "/quiet/a"));
    tap_equal(index_usage_evicted(log_index(log)), 0);
    log_check(log);

    tap_check(fixture_trim_all(log, 0) > 0);
    tap_check(has_gap(log, "/loud/a") && !has_gap(log, "/quiet/a"));
    tap_check(index_usage_evicted(log_index(log)) > 0);
    fixture_close(log);
}

TAP_CASE(a_skip_that_finds_no_room_causes_no_gap)
{
    struct log *log = fixture_open(fixture_dir());

    put_next(log, "/a/lost", 1);
    tap_equal(fixture_trim_all(log, UINT64_MAX), 1);
    put_next(log, "/a/kept", 1);
    fill_disk(log);
    tap_equal(log_append_skip(log, FIXTURE_ORIGIN, 5, NULL), RC_NO_SPACE);
    fault_io_disarm();
    tap_check(has_gap(log, "/a/lost") && !has_gap(log, "/a/kept"));
    fixture_close(log);
}
